"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "With 100 tokens per node, the standard deviation of the loads is about 10% of "
    "their mean. How many tokens per node would reduce it to 5%?",
    ["141", "200", "400", "1,000"],
    answer="C",
    why="A node's share is the sum of v random ranges. The mean of such a sum grows "
    "in proportion to v, but its standard deviation only as √v. Their ratio is "
    "1/√v, so halving it takes four times as many tokens.",
)

QUESTION_1 = Quiz(
    "A ring with positions 0 to 99 has the tokens A 15, B 50 and C 80. D joins at 5. "
    "Which positions move, and from which node?",
    answer="81 to 99 and 0 to 5, from A.",
    why="D takes the range from its predecessor to itself, (80, 5], which wraps "
    "around. The successor of those positions used to be A's token at 15.",
)

QUESTION_2 = Quiz(
    "Four equal nodes store 100 GB of distinct data with a replication factor of 3. "
    "About how much must be copied when a fifth node joins?",
    ["20 GB", "25 GB", "60 GB", "240 GB"],
    answer="C",
    why="The cluster holds 300 GB including replicas. The new node takes a fifth of "
    "that, and no other node needs new data.",
)

QUESTION_3 = Quiz(
    "One key receives half of all requests, and its owner is overloaded. Will more "
    "virtual nodes help?",
    answer="No.",
    why="Virtual nodes balance the number of keys, but this key still has one owner. "
    "Its reads must be spread over replicas or cached nearer to the clients.",
)

EDITS = SuggestedEdits(
    "partitioning/hash_ring",
    Edit("Ring.successor", "self.tokens, position,", "self.tokens, position + 1,"),
    Edit("Ring.preference_list", "start + step", "start - step"),
)
