"""A lab in which the reader rearranges the code of a running order."""

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    Step,
    ask,
)
from lessons.operations.workflow.study.lab.board import OrderBoard
from lessons.operations.workflow.study.minimal_scenarios import (
    IgnoresKeys,
    ShopWorker,
    UncheckedReplay,
)

FINISH = Step("Press Finish.", ask("run"))
NEXT = Step("Press Next event.", ask("step"))
TOO_LATE = (
    lambda board: "complete" in board.recorded,
    "This order has ended. Start again.",
)
CHALLENGES = (
    Challenge(
        "Block the order by changing its code.",
        situation="The item is reserved, and the timer has fired.",
        hint="Move a line that is in the history, and let the worker continue.",
        explanation="Replay found a different command, and recorded nothing. Swap "
        "the lines back, and the order can continue.",
        goal=lambda board: board.blocked,
        solution=[
            Step("Drag reserve onto sleep.", ask("swap", "reserve", "timer")),
            NEXT,
        ],
        near_misses=[TOO_LATE],
    ),
    Challenge(
        "Make Alice pay twice at a bank that ignores keys.",
        situation="The charge comes next. This bank ignores idempotency keys.",
        hint="Find the moment at which the bank knows more than the history.",
        explanation="Replay protects only recorded results. An activity without one "
        "is executed again, even if it has had its effect.",
        goal=lambda board: board.paid > 30,
        solution=[NEXT, NEXT, Step("Crash the worker.", ask("crash")), FINISH],
        near_misses=[
            (
                lambda board: any(
                    each.name == "charge" for each in board.history[2::2]
                ),
                "A recorded result is safe. Undo, and crash one event earlier.",
            )
        ],
        parameters={"design": "the bank ignores keys"},
        correct={"design": CORRECT},
        comparison="The bank gets two requests with the same key, and charges once.",
    ),
    Challenge(
        "Complete the order without Alice paying.",
        situation="This worker supplies results by position, without checking them.",
        hint="Which lines will be given a result without being executed?",
        explanation="The charge was given another command's result, so it never ran.",
        goal=lambda board: "complete" in board.recorded and not board.paid,
        solution=[
            Step("Drag charge onto sleep.", ask("swap", "charge", "timer")),
            FINISH,
        ],
        near_misses=[TOO_LATE],
        parameters={"design": "no command check"},
        correct={"design": CORRECT},
        comparison="The check blocks the order, instead of skipping the charge.",
    ),
)

LAB = BoardLab(
    "operations/workflow",
    OrderBoard,
    title="Change a program while it is running.",
    caption="Two commands have their results, and the charge comes next.",
    instructions="Drag one line of code onto another to swap them. Then let the "
    "worker continue, or crash it.",
    opening=[("step", [])] * 4,
    challenges=CHALLENGES,
    parameters={
        "design": Choice(
            {
                CORRECT: ShopWorker,
                "no command check": UncheckedReplay,
                "the bank ignores keys": IgnoresKeys,
            }
        ),
    },
)
