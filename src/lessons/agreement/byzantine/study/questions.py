"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.agreement.byzantine.study.view import VIEW
from lessons.classroom import Edit, SuggestedEdits
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "All four replicas are correct. Only r3 becomes prepared for “pay Bob” in slot 0, "
    "and is then cut off. The other three change view. Would it have been safe for "
    "r3 to execute the payment?",
    [
        "Yes, because no other request can be prepared for slot 0.",
        "No, because the next view may put something else in slot 0.",
    ],
    answer="B",
    why="None of the other three holds a certificate, so the new primary has no "
    "proof that slot 0 is taken. Uniqueness applies only within a view.",
)

QUESTION_1 = Quiz(
    "Why is f + 1 enough for a client's replies, when the replicas need 2f + 1 votes?",
    answer="One correct reply is enough to vouch for a decided result.",
    why="Two quorums of votes, in contrast, must share a correct replica.",
)

QUESTION_2 = Quiz(
    "Where does the proof of Theorem 2 use the lack of a known bound on delay?",
    answer="Messages between A and C are delayed until both have decided.",
    why="Neither group can tell that delay from a crash of the other.",
)

QUESTION_3 = Quiz(
    "Why does our view change need signatures, when Bracha's broadcast does not?",
    answer="Reports and certificates are passed on as evidence.",
    why="Bracha's nodes count only the messages that they receive directly.",
)

QUESTION_4 = Quiz(
    "What could go wrong if a replica kept voting in view v after reporting for view "
    "v + 1?",
    answer="It could help to decide a request that its report omits.",
    why="The new view could then fill that slot differently.",
)

EDITS = SuggestedEdits(
    "agreement/byzantine",
    Edit("Replica.quorum", "(len(self.replicas) + self.f) // 2 + 1", "2 * self.f + 1"),
    Edit(
        "Replica.quorum",
        "(len(self.replicas) + self.f) // 2 + 1",
        "len(self.replicas) - self.f",
    ),
    view=VIEW,
)
