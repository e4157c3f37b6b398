"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.foundations.clocks.study.view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Event x has Lamport timestamp 2, and event y has 3. What can you conclude?",
    [
        "x happened before y",
        "y did not happen before x",
        "x occurred earlier in real time",
    ],
    answer="B",
    why="If y had happened before x, it would have the smaller timestamp. But x and y "
    "may be concurrent, like b and d, and then either may have occurred first.",
)

QUESTION_1 = Quiz(
    "Two clocks agree exactly. A request takes 100 ms, and the response takes 20 ms. "
    "What offset and error bound does the client compute?",
    answer="+40 ms, with an error bound of 60 ms.",
    why="The offset appears to be at most 100 ms and at least −20 ms. The true "
    "offset, zero, is within that range.",
)

QUESTION_2 = Quiz(
    "Event x is concurrent with y, and y is concurrent with z. Must x and z be "
    "concurrent?",
    answer="No.",
    why="In our space-time diagram, c is concurrent with b, and b with d, but c → d.",
)

QUESTION_3 = Quiz(
    "A store must keep both values when two clients overwrite a key without having "
    "seen each other's write. Would hybrid timestamps be enough?",
    answer="No, it needs vectors.",
    why="Hybrid timestamps, like Lamport timestamps, also order concurrent events, so "
    "one write would appear to replace the other.",
)

EDITS = SuggestedEdits(
    "foundations/clocks",
    Edit(
        "LamportClock.receive",
        "max(self.counter, timestamp)",
        "self.counter + timestamp",
    ),
    Edit("VectorClock.receive", "max(ours, theirs)", "ours + theirs"),
    view=VIEW,
)
