"""A lab in which the reader takes the decisions that a seed normally takes."""

from lessons.foundations.simulation.study import minimal_naive
from lessons.foundations.simulation.study.lab.board import QueueBoard
from lessons.foundations.simulation.study.lab.model import CLIENTS
from lessons.foundations.simulation.study.lab.view import ROWS
from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Step,
    ask,
)
from lessons.minimal.simulation import Counter

DESIGNS = {
    CORRECT: Counter,
    "no deduplication": minimal_naive.NoDeduplication,
    "no sync": minimal_naive.NoSync,
    "table only in memory": minimal_naive.VolatileTable,
}
ALICE = [("add", ["alice"])]
NEXT = Step("Press Next event.", ask("step"))
FINISH = Step("Press Run all.", ask("finish"))
CRASH = Step("Press Crash counter.", ask("restart"))
LOSE_ACK = Step("Drag the Ack out of the queue, to lose it.", ask("lose", 0))
ALL_DONE = (
    lambda board: not board.run.queue(),
    "That addition went through safely. Undo, or click Alice for another.",
)
CHALLENGES = (
    Challenge(
        "Make Alice retransmit, although no message is lost.",
        situation="Alice has sent Add and set a timer. The top event runs next.",
        hint="Drag her message onto her timer, and then press Next event.",
        explanation="To Alice, a slow message looks just like a lost one. A timeout "
        "does not tell her whether her request will be applied.",
        goal=lambda board: board.run.retransmissions and not board.run.losses,
        near_misses=[
            (lambda board: board.run.losses, "Undo that loss, and delay it instead."),
            ALL_DONE,
        ],
        solution=[Step("Drag the Add onto the timer.", ask("move", 0, 1)), NEXT],
        setup=ALICE,
    ),
    Challenge(
        "Make an acknowledged addition disappear.",
        situation="This counter writes to its disk, but never syncs.",
        hint="Let Alice receive her Ack, and compare the memory with the disk.",
        explanation="Alice was told that her addition was saved, but a crash keeps "
        "only what has been synced.",
        goal=lambda board: board.run.lost > 0,
        solution=[FINISH, CRASH],
        setup=ALICE,
        parameters={"design": "no sync"},
        correct={"design": CORRECT},
        comparison="This counter syncs before it replies, so it recovers the addition.",
    ),
    Challenge(
        "Make one addition count twice.",
        situation="This counter syncs its total, but keeps its table of applied "
        "requests only in memory.",
        hint="The request must arrive twice, and the counter must forget in between.",
        explanation="It took two faults, in the right order. Ordinary tests rarely "
        "meet such a combination, which is why we try thousands of seeds.",
        goal=lambda board: board.run.extra > 0,
        near_misses=[ALL_DONE],
        solution=[NEXT, LOSE_ACK, CRASH, FINISH],
        setup=ALICE,
        parameters={"design": "table only in memory"},
        correct={"design": CORRECT},
        comparison="The table is recovered with the total, so the copy is recognised.",
    ),
)

PLACE = IntegerField(0, ROWS - 1)
LAB = BoardLab(
    "foundations/simulation",
    QueueBoard,
    title="Be the simulator: decide what happens next.",
    caption="The event queue holds a request and a timer for each of two clients.",
    instructions="Drag a message onto another event to reorder it, or click it. "
    "Click Alice or Bob to add 1.",
    opening=[*ALICE, ("add", ["bob"])],
    challenges=CHALLENGES,
    asks={
        "add": {"client": Choice(CLIENTS)},
        "lose": {"place": PLACE},
        "move": {"place": PLACE, "target": PLACE},
    },
    parameters={"design": Choice(DESIGNS)},
)
