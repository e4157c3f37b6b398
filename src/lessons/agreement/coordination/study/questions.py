"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Alice, Bob and Carol have created c0, c1 and c2, so Alice leads. Bob crashes, and "
    "his session expires. What does Carol do?",
    [
        "Nothing, because she is not notified.",
        "She lists the queue again and watches c0.",
        "She becomes the leader, because her predecessor is gone.",
    ],
    answer="B",
    why="A notification only means that the queue has changed. If Carol took it as "
    "permission to lead, she and Alice would both be leaders.",
)

PREDICTION_2 = Quiz(
    "Alice changes a setting from v1 to v2, and the leader acknowledges the write. "
    "Alice and Bob then read it at a follower that has not applied the write. Bob has "
    "seen nothing newer than that follower has. Who may be given v1?",
    ["Only Bob", "Only Alice", "Both", "Neither"],
    answer="A",
    why="Reads may be stale, and v1 contradicts nothing that Bob has seen. For Alice, "
    "it would violate read-your-writes.",
)

QUESTION_1 = Quiz(
    "A client reads at zxid 20. Its server then crashes, and it moves to one that is "
    "at zxid 17. What prevents a violation of monotonic reads?",
    answer="The request carries zxid 20, and the server does not answer until it has "
    "applied write 20.",
    why="If the server cannot catch up in time, the client tries another one.",
)

QUESTION_2 = Quiz(
    "Why is a watch set by a read, instead of by a separate request afterwards?",
    answer="The znode could change between the two requests, and the client would "
    "never hear about that change.",
    why="A candidate could then wait for ever for a predecessor that has already gone.",
)

QUESTION_3 = Quiz(
    "A three-server ensemble is overloaded with writes. Will two more servers help?",
    answer="No. Every server applies every write, and the leader has more followers to "
    "send it to.",
    why="More servers add read capacity and fault tolerance, but not write capacity.",
)
