"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.replication.consistency_models.study.view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Is this history linearizable?",
    ["Yes", "No, even without Bob's read", "No, but it would be without Bob's read"],
    answer="C",
    why="Carol reads 2 and then 1, so Bob's write took effect before Alice's. That is "
    "legal, because they overlap. From then on x is 1, so Bob cannot read 2.",
)

PREDICTION_2 = Quiz(
    "Alice writes x = 1 and receives the acknowledgement. She then phones Bob, who "
    "starts a new session and reads x from a follower. What can he get?",
    ["Only 1.", "Either 0 or 1.", "Nothing until the follower has caught up."],
    answer="B",
    why="Bob's token is 0, so any follower answers at once. The store knows nothing "
    "about the phone call. Alice would have to pass him her token.",
)

QUESTION_1 = Quiz(
    "In each history, the operations run one after another. What is the strongest "
    "model that it satisfies, if any: linearizable, sequential, causal or PRAM? "
    "(a) Alice puts x = 1 and x = 2; Bob gets 1. (b) Alice "
    "puts x = 1 and x = 2; Bob gets 2 and then 1. (c) Alice puts x = 1; Bob puts "
    "x = 2; Alice gets 2; Bob gets 1.",
    answer="(a) Sequential. (b) None of the four. (c) Causal.",
    why="In (a), Bob's read can go between the writes. In (b), he sees one client's "
    "writes out of order, which PRAM forbids. In (c), the writes are concurrent, so "
    "each client may put the other's last, but no single order satisfies both.",
)

QUESTION_2 = Quiz(
    "Carol's token is {A: 4, B: 2}. She reads from a follower of B whose last entry "
    "is stored with {A: 6, B: 3}. Can a follower of A at position 5 answer her next "
    "read at once?",
    answer="No.",
    why="Her token is now {A: 6, B: 3}. What she read may depend on entry 6 of shard "
    "A, so the follower must wait for that entry.",
)

QUESTION_3 = Quiz(
    "A vendor says that its linearizable database has beaten the CAP theorem, because "
    "it has been up 99.999% of the time. Is that a contradiction?",
    answer="No.",
    why="The theorem's availability requires every working node to complete every "
    "request, in every partition. If partitions are rare, or most clients can reach "
    "a majority, uptime can be excellent without that guarantee.",
)

EDITS = SuggestedEdits(
    "replication/consistency_models",
    Edit(
        "Leader.on_put",
        "            self.broadcast(Append(start, (request,)), self.followers)\n",
        "",
    ),
    Edit(
        "Replica.on_get",
        "Result(self.lookup(request.key), len(self.log))",
        "Result(self.lookup(request.key), request.token)",
    ),
    view=VIEW,
)
