"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.partitioning.sharding.study.view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "The snapshot contains “milk”, but is delayed. The forwarded write “milk+eggs” "
    "reaches s2 first, and the snapshot arrives after it. What does s2 hold?",
    ["milk", "milk+eggs", "nothing, until the cutover"],
    answer="B",
    why="The snapshot's record has version 1 and the forwarded record has version 2, "
    "so `store` ignores the snapshot's record.",
)

QUESTION_1 = Quiz(
    "Orders are range-partitioned by an increasing order number. The last shard is "
    "overloaded with inserts. Does splitting it help?",
    answer="No.",
    why="All new orders go to the upper half. Hash the order number, or use the "
    "customer as the shard key.",
)

QUESTION_2 = Quiz(
    "The source requests the cutover, and the request times out. May it assume that "
    "the move has failed, and stop forwarding?",
    answer="No.",
    why="Only the reply may have been lost, so the target may already be the primary. "
    "The source must keep forwarding until it learns of a newer epoch.",
)

QUESTION_3 = Quiz(
    "A shard has three replicas. Two of them crash, one after the other. Can the "
    "third serve requests?",
    answer="Yes, provided that the configuration manager is reachable.",
    why="It has every acknowledged write, but must first remove the others from the "
    "map. Without that step, it could not tell their crash from its own replacement.",
)

EDITS = SuggestedEdits(
    "partitioning/sharding",
    Edit("Server.store", "record.version >", "record.version >="),
    Edit("Server.learn", "shard.epoch <=", "shard.epoch <"),
    view=VIEW,
)
