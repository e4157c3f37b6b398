"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.foundations.merkle_trees.study.view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Two replicas build trees over sorted lists of the same 1,000 keys. One then adds "
    "a key that sorts before all the others. How many leaf positions now differ?",
    ["All of them", "About 10", "1"],
    answer="A",
    why="Every key moves one position to the right, so every leaf changes. No subtree "
    "can be skipped, although the replicas differ by a single key.",
)

QUESTION_1 = Quiz(
    "How many hashes are in the audit path of the last entry of a log with 9 entries?",
    ["1", "3", "4"],
    answer="A",
    why="Nine entries split into eight and one, so the last leaf is a child of the "
    "root. Its only sibling is the complete subtree of the first eight entries.",
)

QUESTION_2 = Quiz(
    "A log gives Alice valid inclusion proofs for her entry under yesterday's tree "
    "head and under today's. Does she know that the log is append-only?",
    answer="No.",
    why="The server could have changed any other entry. She needs a consistency proof "
    "between the two tree heads.",
)

QUESTION_3 = Quiz(
    "Two replicas have a million keys in 1,024 buckets, and one key differs. What "
    "causes most of the traffic for finding it, and how would you reduce that?",
    answer="The list of keys in the bucket. Use more buckets.",
    why="The descent needs only about 22 hashes, but the bucket has about 1,000 keys. "
    "With 65,536 buckets, there would be 34 hashes and about 15 keys.",
)

EDITS = SuggestedEdits(
    "foundations/merkle_trees",
    Edit("left_size", "return power", "return size // 2"),
    Edit("node_hash", 'b"\\x01" + left', "left"),
    view=VIEW,
)
