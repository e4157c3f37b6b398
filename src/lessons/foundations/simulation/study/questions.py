"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.foundations.simulation.study.view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Alice sends Add, and her timer expires without an Ack. What does she know?",
    [
        "The server has not applied the addition.",
        "The server has applied it, but the Ack was lost.",
        "The server may or may not have applied it.",
    ],
    answer="C",
    why="The request may have been lost, the reply may have been lost, or either may "
    "still be on its way. All of these look the same to Alice.",
)

PREDICTION_2 = Quiz(
    "A colleague makes the clients send one extra message for monitoring. NoSync now "
    "passes with seed 43. Has the bug gone?",
    ["No.", "Yes, because the run is deterministic."],
    answer="A",
    why="The extra message consumes random numbers, so seed 43 now describes a "
    "different run. The server still does not sync, and other seeds will fail. A seed "
    "reproduces a run only together with the same code, so confirm a fix with a sweep.",
)

QUESTION_1 = Quiz(
    "A counter stores its total and its table with two separate puts, followed by one "
    "sync. Which invariant can a crash violate?",
    ["Only NoLostUpdates", "Only AtMostOnce", "Neither", "Either"],
    answer="D",
    why="A crash before the sync completes can keep either write without the other. If "
    "only the total survives, the retransmission is counted again. If only the table "
    "survives, the retransmission is acknowledged without being counted.",
)

QUESTION_2 = Quiz(
    "An async handler copies self.total into a local variable, awaits a call to "
    "another node, and then sets self.total to the copy plus 1. Is that safe?",
    answer="No, it can lose an update.",
    why="While the handler is suspended, a second request can run the same handler and "
    "copy the same total. This is the opening's bug, inside a single node.",
)

QUESTION_3 = Quiz(
    "The server ignores duplicates without replying to them. Does that violate safety "
    "or liveness?",
    answer="Liveness.",
    why="The total stays correct, but a client whose first Ack is lost retransmits for "
    "ever and never completes its addition.",
)

EDITS = SuggestedEdits(
    "foundations/simulation",
    Edit("CounterClient.__init__", "0.05", "0.005"),
    Edit(
        "CounterClient.on_ack",
        "ack.number > self.acknowledged",
        "ack.number >= self.acknowledged",
    ),
    view=VIEW,
)
