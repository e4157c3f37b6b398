"""A lab in which the reader is a faulty primary, and tries to spend a coin twice."""

from lessons.agreement.byzantine.study.checks.naive import AcceptsTwice, MajorityQuorum
from lessons.agreement.byzantine.study.checks.scenarios import names
from lessons.agreement.byzantine.study.lab.board import LiarBoard
from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Step,
    ask,
    setting,
)
from lessons.minimal.byzantine import Replica

DESIGNS = {
    CORRECT: Replica,
    "majority quorums": MajorityQuorum,
    "accepts two proposals": AcceptsTwice,
}


def _tell(payee: str, *replicas: str) -> list[Step]:
    payment = f"pay {payee}"
    return [
        Step(f"Drag “{payment}” to {to}.", ask("support", payment, to))
        for to in replicas
    ]


def _disagree(board: LiarBoard) -> bool:
    return board.violates("ByzantineAgreement")


def _is_resized(board: LiarBoard) -> bool:
    return (len(board.correct), len(board.liars)) != (3, 1)


def _is_outvoted(board: LiarBoard) -> bool:
    executed = board.executed().items()
    return any(board.accepted(name) not in ("", it) for name, it in executed)


SPLIT = [("support", ["pay Bob", "r1"]), ("support", ["pay Carol", "r2"])]
ALL_AGREE = (
    lambda board: len(board.executed()) == len(board.correct),
    "All have executed the same payment. Undo, and keep one for the other payment.",
)
CHALLENGES = (
    Challenge(
        "Spend one coin twice: get both payments executed.",
        situation="You are the faulty primary. These three replicas use majorities.",
        hint="Your vote and a replica's own make a majority.",
        explanation="The two majorities overlap only in you, and you voted for both.",
        goal=_disagree,
        near_misses=[ALL_AGREE],
        solution=_tell("Bob", "r1") + _tell("Carol", "r2"),
        setup=[],
        parameters={"n": 3, "design": "majority quorums"},
        correct={"n": 4, "liars": 1, "design": CORRECT},
        comparison="With four replicas, any two quorums share a correct one, which "
        "votes for only one payment.",
    ),
    Challenge(
        "Make a replica execute a payment that it did not vote for.",
        situation="This is PBFT. You have told r1 “pay Bob”, and r2 “pay Carol”.",
        hint="Let r3 break the tie. Whose Commit is the loser still missing?",
        explanation="Three Commits prove that the slot is decided, whatever the "
        "replica accepted. A liar can delay it, but not mislead it.",
        goal=_is_outvoted,
        near_misses=[
            (LiarBoard.executed, "One replica has only two Commits for that payment.")
        ],
        solution=_tell("Bob", "r3", "r2"),
        setup=SPLIT,
    ),
    Challenge(
        "With four replicas and one liar, get both payments executed.",
        situation="These backups let the primary replace its proposal.",
        hint="Both payments are one vote short. Who could vote twice?",
        explanation="Two quorums share a correct replica, but that helps only if it "
        "votes once per view and slot.",
        goal=lambda board: _disagree(board) and not _is_resized(board),
        near_misses=[(_is_resized, "Set Replicas to 4 and Liars to 1."), ALL_AGREE],
        solution=_tell("Bob", "r3") + _tell("Carol", "r3"),
        setup=SPLIT,
        parameters={"design": "accepts two proposals"},
        correct={"design": CORRECT},
        comparison="A PBFT backup keeps its first proposal, so the other stays one "
        "vote short.",
    ),
    Challenge(
        "Make correct PBFT disagree, by breaking its assumption.",
        situation="Four replicas run PBFT with f = 1.",
        hint="Two quorums of three share two replicas. Look at the sliders.",
        explanation="With f + 1 liars, the whole overlap can be faulty. Two liars "
        "call for seven replicas and quorums of five.",
        goal=_disagree,
        near_misses=[
            ALL_AGREE,
            (
                lambda board: len(board.correct) + len(board.liars) == 3,
                "Three replicas still need three votes, so you can stall them, but not "
                "split them. Go back to four.",
            ),
        ],
        solution=[
            Step("Set Liars to 2.", setting("liars", 2)),
            *_tell("Bob", "r1"),
            *_tell("Carol", "r2"),
        ],
        setup=[],
        correct={"liars": 1, "design": CORRECT},
        comparison="With one liar, at most one payment can gather a quorum.",
    ),
)

LAB = BoardLab(
    "agreement/byzantine",
    LiarBoard,
    title="You are the faulty primary. Try to spend one coin twice.",
    caption="You have told r1 “pay Bob” and r2 “pay Carol”. Neither has a quorum.",
    instructions="Drag a payment onto a replica to send it your proposal and your "
    "Commit. A full row of votes is a quorum.",
    opening=SPLIT,
    challenges=CHALLENGES,
    asks={"support": {"to": Choice(names(5)[1:])}},
    parameters={
        "n": IntegerField(3, 5, help="The number of replicas. They expect one liar."),
        "liars": IntegerField(1, 2, help="The number of replicas that you control."),
        "design": Choice(DESIGNS, help="PBFT, or a naive design."),
    },
)
