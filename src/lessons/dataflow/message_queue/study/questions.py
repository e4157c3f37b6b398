"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.dataflow.message_queue.study.minimal_view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Carol fetches A, B and C in one reply. She finishes A, crashes while working on "
    "B, and restarts. Which records does she finish in total?",
    ["A, B, C", "A, A, B, C", "Only A"],
    answer="B",
    why="She had not committed yet, so she resumes at offset 0 and repeats A.",
)

PREDICTION_2 = Quiz(
    "Suppose that followers also saved their high watermarks. One restarts with A and "
    "B in its log, and a high watermark of 1. Is it safe to discard B, and fetch it "
    "again later?",
    ["No, because B may be committed.", "Yes, because B is not committed."],
    answer="A",
    why="A follower's high watermark lags behind the leader's. If the leader crashes "
    "before B is fetched again, this follower may be elected without it.",
)

QUESTION_1 = Quiz(
    "The leader's log ends at 12. Its in-sync followers are at 11 and 9, and a "
    "follower outside the ISR is at 4. What is the lag at committed offset 6?",
    ["3", "5", "6"],
    answer="A",
    why="The high watermark is min(12, 11, 9) = 9, and 9 − 6 = 3.",
)

QUESTION_2 = Quiz(
    "Why may a leader not remove a slow follower from the ISR on its own?",
    answer="The controller could still elect that follower, which would lack the "
    "records that were committed without it.",
)

QUESTION_3 = Quiz(
    "A consumer sends an email for each order, and commits its offset in a "
    "transaction. Can a customer receive two emails?",
    answer="Yes. If the consumer crashes between sending and committing, the order is "
    "processed again, and aborting the transaction cannot recall the first email.",
)

EDITS = SuggestedEdits(
    "dataflow/message_queue",
    Edit(
        "Broker.propose_isr",
        "max(self.high_watermark, self.inherited_end)",
        "self.high_watermark",
    ),
    Edit("Broker.follow", "max(self.high_watermark, reply.high_watermark)", "0"),
    view=VIEW,
)
