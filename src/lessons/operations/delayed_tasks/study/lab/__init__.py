"""A lab on the minimal queue, in which an invoice can be lost or sent twice."""

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    Step,
    ask,
)
from lessons.minimal.delayed_tasks import QueueServer
from lessons.operations.delayed_tasks.study.lab.board import KeyPerAttempt, QueueBoard
from lessons.operations.delayed_tasks.study.minimal_scenarios import (
    WORKERS,
    DeletingServer,
    UnfencedServer,
)

DESIGNS = {
    CORRECT: QueueServer,
    "deletes on claim": DeletingServer,
    "no fencing token": UnfencedServer,
    "a new key per attempt": KeyPerAttempt,
}
CRASH = Step("Crash w1.", ask("crash", "w1"))
REDELIVER = (
    Step("Drag the task to w2.", ask("claim", "w2")),
    Step("Drag w2's invoice to the inbox.", ask("continue", "w2", "send")),
)


CHALLENGES = (
    Challenge(
        "Lose Alice's invoice.",
        situation="This server deletes a task when a worker claims it.",
        hint="After the claim, where is the only copy?",
        explanation="The only copy was in a worker's memory. This is at-most-once "
        "delivery.",
        goal=lambda board: board.is_lost,
        setup=[],
        solution=[Step("Drag the task to w1.", ask("claim", "w1")), CRASH],
        near_misses=[(lambda board: board.copies, "Alice has it already. Undo that.")],
        parameters={"design": "deletes on claim"},
        correct={"design": CORRECT},
        comparison="The record is only leased. Wait, and it becomes ready again.",
    ),
    Challenge(
        "Make Alice receive the invoice twice.",
        situation="w1 has sent the email, but has not acknowledged. Each attempt uses "
        "a new idempotency key.",
        hint="The lease expires only if w1 stops extending it.",
        explanation="The queue cannot tell whether the email was sent, so it must "
        "deliver the task again. This is at-least-once delivery.",
        goal=lambda board: board.copies > 1,
        setup=[("claim", ["w1"]), ("continue", ["w1", "send"])],
        solution=[
            CRASH,
            Step("Wait for the lease to expire.", ask("wait")),
            *REDELIVER,
        ],
        near_misses=[
            (
                lambda board: board.status == "done",
                "A finished task never returns. Undo that.",
            )
        ],
        parameters={"design": "a new key per attempt"},
        correct={"design": CORRECT},
        comparison="With the task's ID as the key, the task runs twice, but its "
        "effect happens once.",
    ),
    Challenge(
        "Make a worker repeat a task that was already done.",
        situation="w1 has stalled, and its lease has expired. This server ignores "
        "tokens.",
        hint="Let w2 finish. Then click w1's invoice: what else could it report?",
        explanation="The server believed a report whose lease had ended, and revived "
        "a finished task.",
        goal=lambda board: any(map(board.is_repeating, WORKERS)),
        setup=[("claim", ["w1"]), ("stall", ["w1"]), ("wait", [])],
        solution=[
            *REDELIVER,
            Step("Drag w2's invoice to the queue.", ask("continue", "w2", "ack")),
            Step("Resume w1.", ask("stall", "w1")),
            Step("Let w1 report a failure.", ask("continue", "w1", "fail")),
            Step("Wait for the backoff to end.", ask("wait")),
            REDELIVER[0],
        ],
        near_misses=[
            (
                lambda board: board.status == "done" and board.token_of("w1"),
                "The task is done. Once w1 is running, click its old invoice.",
            ),
            (
                lambda board: board.status == "done" and board.token_of("w2"),
                "The task is done, but w2 can still report on it. Click its invoice.",
            ),
            (
                lambda board: board.status == "done",
                "Nobody has an old attempt left. Undo, and make another report.",
            ),
        ],
        parameters={"design": "no fencing token"},
        correct={"design": CORRECT},
        comparison="Token 1 no longer holds a lease, so its report is ignored.",
    ),
)

LAB = BoardLab(
    "operations/delayed_tasks",
    QueueBoard,
    title="Deliver one invoice, despite crashes and stalls.",
    caption="w1 has stalled with Alice's invoice, and its lease is running out.",
    opening=[("claim", ["w1"]), ("stall", ["w1"]), ("wait", [1])],
    instructions="Wait until the task is ready. Drag it to a worker, from there to "
    "the inbox, and back to the queue. Or click it.",
    challenges=CHALLENGES,
    parameters={
        "design": Choice(DESIGNS),
    },
)
