"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.replication.quorums.study.view import LOSSY_VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "The register holds 1. Alice is writing 2, and so far only replica 1 has received "
    "it. Bob reads from replicas 1 and 2. After Bob has finished, Carol reads from "
    "replicas 2 and 3. What do they see?",
    ["Both see 1.", "Bob sees 2 and Carol sees 1.", "Both see 2."],
    answer="B",
    why="Each reader returns the highest version in its own quorum, and only Bob's "
    "quorum includes replica 1.",
)

QUESTION_1 = Quiz(
    "With N = 5 and W = 4, what is the smallest R that rules out stale reads? How many "
    "failed replicas can our register then tolerate?",
    answer="R = 2, and one failure.",
    why="R + W must exceed 5. Every operation needs both quorums, so the register "
    "tolerates N − max(R, W) = 1 failure.",
)

QUESTION_2 = Quiz(
    "N = 3 and R = W = 2. A replica's disk dies, and the replica rejoins with an empty "
    "one. All other nodes are healthy. Can a read now be stale?",
    answer="Yes.",
    why="If the last write was acknowledged by that replica and one other, only one "
    "copy remains. A read from the empty replica and the third one misses it. The "
    "replica must recover the data before it counts towards a read quorum.",
)

QUESTION_3 = Quiz(
    "Alice and Bob each increment a counter in our linearizable register, by reading "
    "it and writing the result plus one. It starts at 5. Must it end at 7?",
    answer="No, it can end at 6.",
    why="Both can read 5 before either writes. Each operation is atomic, but a read "
    "followed by a write is not. That would need compare-and-set.",
)

EDITS = SuggestedEdits(
    "replication/quorums",
    Edit("Replica.on_store", "version > self", "version >= self"),
    Edit("RegisterClient.load_newest", "item.version", "item.counter"),
    view=LOSSY_VIEW,
)
