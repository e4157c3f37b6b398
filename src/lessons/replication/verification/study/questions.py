"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Alice's write of 1 times out. Afterwards, Bob reads 0, and then reads 1. Should "
    "the checker report a bug?",
    ["Yes: the write failed", "Yes: it took effect too late", "No"],
    answer="C",
    why="A timeout only means that Alice stopped waiting. Her request may still have "
    "been in the network, and reached the server between Bob's reads.",
)

QUESTION_1 = Quiz(
    "Which history is likely to take longer to reject?",
    ["500 operations by two clients", "60 operations, with 25 writes that timed out"],
    answer="B",
    why="With two clients, there are at most two candidates at a time. Each pending "
    "write stays a candidate, and can double the number of configurations.",
)

QUESTION_2 = Quiz(
    "To save memory, a model checker treats two of our states as the same if their "
    "memory and disk are equal. Does it still find the bug?",
    answer="No.",
    why="A read changes only the history, so the state after it would count as seen. "
    "A state must include everything on which the invariant depends.",
)

QUESTION_3 = Quiz(
    "A bug shows up in 1% of random runs. After a change, 100 new runs pass. How "
    "likely is that if the bug is still there?",
    ["About 1%", "About 37%", "It is impossible"],
    answer="B",
    why="Each run passes with probability 0.99, and 0.99 to the power of 100 is 0.37. "
    "Replay the shrunk counterexample as well.",
)

EDITS = SuggestedEdits(
    "replication/verification",
    Edit("shrink", "size //= 2", "size //= 3"),
    Edit("shrink", "len(kept) // 2", "len(kept) // 3"),
)
