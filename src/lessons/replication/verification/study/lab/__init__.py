"""A lab in which the reader does the work of the checker, explorer and shrinker."""

from __future__ import annotations

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Step,
    ask,
)
from lessons.minimal.verification import (
    ServerModel,
)
from lessons.replication.verification.study.checks.naive import EagerModel
from lessons.replication.verification.study.lab.board import (
    FAULTY,
    VerificationBoard,
)
from lessons.replication.verification.study.lab.model import (
    HISTORIES,
    MAX_STEPS,
    STEPS,
)
from lessons.replication.verification.study.lab.view import (
    TABS,
)

LONG_RUN = ["write", "sync", "read", "write", "read", "write", "crash", "sync", "read"]
NOT_BY_HAND = (
    lambda board: not board.by_hand,
    "That was the program's answer. Start again, and find it yourself.",
)
CHALLENGES = (
    Challenge(
        "Be the checker: finish a legal order.",
        situation="Bob's write is placed first, so the register holds 2.",
        hint="Carol's read began after both writes had ended, so it must be last.",
        explanation="Alice called first, but the writes overlap, so hers may take "
        "effect second. Only that order explains Carol's 1.",
        goal=lambda board: board.has_ordered("Two writes"),
        near_misses=[NOT_BY_HAND],
        setup=[("place", [1])],
        parameters={"server": CORRECT},
        solution=[
            Step("Click Alice's write.", ask("place", 0)),
            Step("Click Carol's read.", ask("place", 2)),
        ],
    ),
    Challenge(
        "Find a legal order for a history with a pending write.",
        situation="Alice never got a response. Dave's compare-and-set found 2, and "
        "replaced it with 3.",
        hint="Who reads Alice's 1? Keep her write until it is needed.",
        explanation="The write that was called first took effect almost last. A "
        "pending operation stays a candidate for ever.",
        goal=lambda board: board.has_ordered("Four clients"),
        near_misses=[
            NOT_BY_HAND,
            (
                lambda board: board.ordering.is_dead_end,
                "Backtrack: click Alice's write to take it back, and use it later.",
            ),
        ],
        setup=[("choose", ["Four clients"])],
        parameters={"server": CORRECT},
        solution=[
            Step("Click Bob's write.", ask("place", 1)),
            Step("Click Dave's compare-and-set.", ask("place", 3)),
            Step("Click Carol's read.", ask("place", 2)),
            Step("Click Dave's read.", ask("place", 4)),
            Step("Click Alice's write.", ask("place", 0)),
            Step("Click Bob's read.", ask("place", 5)),
        ],
    ),
    Challenge(
        "Be the model checker: make a value appear and vanish.",
        situation="This server answers reads from memory, even before a sync.",
        hint="Let the reader see a value that is not on disk, and then destroy it.",
        explanation="One read shows that the pending write took effect, and a later "
        "one that it did not. No order has both.",
        goal=lambda board: board.by_hand and board.run.fails,
        near_misses=[
            NOT_BY_HAND,
            (
                lambda board: board.run.steps[-3:] == ["write", "crash", "read"],
                "That write was neither acknowledged nor read, so losing it is legal.",
            ),
        ],
        setup=[("open", ["model"])],
        solution=[
            Step(f"Under Next states, click {step}.", ask("take", step))
            for step in ("write", "read", "crash", "read")
        ],
        correct={"server": CORRECT},
        comparison="Reads now come from the disk, so the lost write was never seen. "
        "Press Explore to try every other run.",
    ),
    Challenge(
        "Be the shrinker: cut this failing run down to four steps.",
        situation="These nine steps fail, but most have nothing to do with the bug.",
        hint="Remove any step. If the run then passes, put that step back.",
        explanation="Write, read, crash, read. Shrinking needs no understanding of "
        "the bug, only a test that can be repeated.",
        goal=lambda board: board.by_hand and board.run.fails and board.run.length <= 4,
        near_misses=[
            NOT_BY_HAND,
            (
                lambda board: not board.run.fails,
                "The failure is gone. Click the step again to restore it.",
            ),
        ],
        setup=[("take", [step]) for step in LONG_RUN],
        solution=[
            Step(
                f"Remove step {number + 1}, a {LONG_RUN[number]}.",
                ask("toggle", number),
            )
            for number in (0, 1, 2, 5, 7)
        ],
        correct={"server": CORRECT},
        comparison="The repaired server passes these four steps, which now make a "
        "good regression test.",
    ),
)

LAB = BoardLab(
    "replication/verification",
    VerificationBoard,
    title="Do the work of the three tools by hand.",
    caption="Four clients have used a register, and two operations have been placed.",
    instructions="In a history, click operations to order them. In the model, click "
    "states to build a run, and steps to remove them.",
    opening=[("choose", ["Four clients"]), ("place", [1]), ("place", [3])],
    challenges=CHALLENGES,
    asks={
        "open": {"tab": Choice(tuple(TABS))},
        "choose": {"history": Choice(tuple(HISTORIES))},
        "place": {"operation": IntegerField(0, 5)},
        "take": {"step": Choice(STEPS)},
        "toggle": {"number": IntegerField(0, MAX_STEPS - 1)},
    },
    parameters={"server": Choice({FAULTY: EagerModel, CORRECT: ServerModel})},
)
