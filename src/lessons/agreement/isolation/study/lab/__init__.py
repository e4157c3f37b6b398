"""A lab in which the reader interleaves two transactions by dragging their steps."""

from __future__ import annotations

from lessons.agreement.isolation.study.checks import naive
from lessons.agreement.isolation.study.lab.board import ScheduleBoard
from lessons.agreement.isolation.study.lab.model import (
    OTHER,
    PROGRAMS,
    ROWS,
    STEPS,
)
from lessons.agreement.isolation.study.schedules import LEVELS
from lessons.lab import (
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Number,
    Step,
    ask,
    setting,
)


def _has_abort(board: ScheduleBoard) -> bool:
    return len(board.result.committed) < 2


def _has_waited_and_committed(board: ScheduleBoard) -> bool:
    return any(each.waited for each in board.result.outcomes) and not _has_abort(board)


EARLY_READ = Step("Drag Bob's read above Alice's write.", ask("move", "bob", 1, 3))
TOO_STRONG = (_has_abort, "This level aborts one of them. Try a weaker one.")
CHALLENGES = (
    Challenge(
        "Make the bank lose one of two deposits.",
        situation="Alice deposits 10, and then Bob deposits 20, so account #1 ends "
        "at 130.",
        hint="Both must read the balance before either commits.",
        explanation="Both read 100, so the second commit erases the first deposit. "
        "Read committed allows this lost update.",
        goal=lambda board: board.has_loss("Deposit"),
        near_misses=[TOO_STRONG],
        solution=[EARLY_READ],
        setup=[],
        correct={"level": "snapshot"},
        comparison="Under snapshot isolation, the first committer wins. The other "
        "is aborted, and can retry with the new balance.",
    ),
    Challenge(
        "Make Alice's audit find money that does not exist.",
        situation="Alice adds up two accounts, and Bob moves 10 between them. The "
        "total is always 200.",
        hint="Bob's writes become visible when he commits. Where must that happen?",
        explanation="Alice reads 100 before the commit and 110 after it. Both values "
        "are committed, but they never existed together: read skew.",
        goal=lambda board: board.has_loss("Audit"),
        near_misses=[
            (
                lambda board: board.level is not naive.ReadsLatest,
                "Only read committed lets two reads see different moments.",
            )
        ],
        solution=[
            Step(
                "Drag Alice's second read below Bob's commit.",
                ask("move", "alice", 2, 6),
            )
        ],
        setup=[("choose", ["Audit"])],
        correct={"level": "snapshot"},
        comparison="With a snapshot, both reads see the moment at which Alice began. "
        "Neither transaction waits or aborts.",
    ),
    Challenge(
        "Make one transaction wait for a lock, and let both commit.",
        situation="The shards now use two-phase locking, with wait-die.",
        hint="Only the older transaction may wait. Let Alice begin first, but let Bob "
        "lock #1 before she reads it.",
        explanation="The transaction that began first comes second in the serial "
        "order. With locks, that order is decided by who gets the lock.",
        goal=_has_waited_and_committed,
        near_misses=[
            (
                _has_abort,
                "The younger one asked for the older one's lock. Reverse that.",
            )
        ],
        solution=[
            Step(
                "Drag Alice's first read below Bob's first write.",
                ask("move", "alice", 1, 3),
            )
        ],
        setup=[("choose", ["Audit"])],
        parameters={"level": "locking"},
    ),
    Challenge(
        "Empty both accounts, at the strongest level that allows it.",
        situation="Each withdraws only if the total is 200, so Bob declines. The tabs "
        "choose the level.",
        hint="Let both read before either commits. Which level checks only writes?",
        explanation="They write different keys, so snapshot isolation sees no "
        "conflict. A cycle of two rw edges is write skew.",
        goal=lambda board: (
            board.has_loss("Withdraw") and board.level is not naive.ReadsLatest
        ),
        near_misses=[
            TOO_STRONG,
            (
                lambda board: board.has_loss("Withdraw"),
                "Both accounts are empty, but a stronger level allows that too.",
            ),
        ],
        solution=[EARLY_READ, Step("Choose Snapshot.", setting("level", "snapshot"))],
        setup=[("choose", ["Withdraw"])],
        correct={"level": "validation"},
        comparison="Validation also checks the reads, so it aborts the second "
        "committer, and the cycle never forms.",
    ),
)

LAB = BoardLab(
    "agreement/isolation",
    ScheduleBoard,
    title="Interleave two transactions, and look for a cycle.",
    caption="Alice and Bob both read a balance of 100, so one deposit is lost.",
    instructions="Time runs downwards. Drag a step up or down. Choose a level at the "
    "top, and the transactions at the bottom.",
    opening=[("move", ["bob", 1, 3])],
    challenges=CHALLENGES,
    asks={
        "move": {
            "client": Choice(tuple(OTHER)),
            "step": IntegerField(0, STEPS - 1),
            "row": Number(-0.5, ROWS - 0.5, 0.5, help="The first row is 0."),
        },
        "choose": {"transactions": Choice(tuple(PROGRAMS))},
    },
    alternatives=LEVELS,
    parameters={"level": Choice(LEVELS)},
)
