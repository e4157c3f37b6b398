"""A lab in which the reader performs a rolling update by hand."""

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    Step,
    ask,
)
from lessons.operations.deployment.study.lab.board import FleetBoard
from lessons.operations.deployment.study.minimal_scenarios import (
    ReadyAtOnce,
    StopsAtOnce,
    WatchedHost,
)

DESIGNS = {
    CORRECT: WatchedHost,
    "no readiness probe": ReadyAtOnce,
    "no draining": StopsAtOnce,
}
WAIT = Step("Wait.", ask("wait"))
START = Step("Drag v2 onto n4.", ask("start", "n4", "v2"))
STOP = Step("Stop n1.", ask("stop", "n1"))


def _lacked_capacity(board: FleetBoard) -> bool:
    return board.violates("CapacityMaintained")


TOO_FEW = (_lacked_capacity, "Fewer than three instances could serve. Undo that.")
CHALLENGES = (
    Challenge(
        "Fail one of Bob's requests, without stopping n1, n2 or n3.",
        situation="Three instances of v1 are serving. These hosts have no readiness "
        "probe.",
        hint="An instance needs 0.4 s to load. When does it register?",
        explanation="The gateway sent requests to an instance that could not serve.",
        goal=lambda board: board.lost and not _lacked_capacity(board),
        solution=[START, WAIT],
        near_misses=[TOO_FEW],
        parameters={"host": "no readiness probe"},
        correct={"host": CORRECT},
        comparison="With a probe, the instance registers only once it can serve.",
    ),
    Challenge(
        "Get two instances of v2 ready, with three serving at all times.",
        situation="A broken release has stalled, and occupies the only spare host.",
        hint="Which instance is not capacity? Plan for v2 runs one controller pass.",
        explanation="Each step followed from the hosts' present state alone. That is "
        "why a controller needs no record of its progress.",
        goal=lambda board: (
            board.runs.count("v2 ready") > 1 and not _lacked_capacity(board)
        ),
        setup=[("start", ["n4", "broken"]), ("wait", [])],
        solution=[
            Step("Stop n4.", ask("stop", "n4")),
            WAIT,
            START,
            WAIT,
            STOP,
            WAIT,
            Step("Drag v2 onto n1.", ask("start", "n1", "v2")),
            WAIT,
        ],
        near_misses=[TOO_FEW],
    ),
    Challenge(
        "Fail a request, although three instances are always ready.",
        situation="These hosts have a readiness probe, but do not drain.",
        hint="Replace one instance, exactly as the controller would.",
        explanation="The bounds held, but a request was already on its way to the "
        "instance that stopped.",
        goal=lambda board: board.lost and not _lacked_capacity(board),
        solution=[START, WAIT, STOP],
        near_misses=[TOO_FEW],
        parameters={"host": "no draining"},
        correct={"host": CORRECT},
        comparison="A draining instance keeps serving until the gateway has heard.",
    ),
)

LAB = BoardLab(
    "operations/deployment",
    FleetBoard,
    title="Replace a service while Bob is using it.",
    caption="Three instances of v1 are serving, and n4 is free.",
    instructions="Drag a version onto a free host, and wait for it to load. The Plan "
    "buttons run one pass of the controller.",
    opening=[("wait", [])],
    challenges=CHALLENGES,
    parameters={"host": Choice(DESIGNS)},
)
