"""A lab on the minimal gateway: raise the load, limit it, and break servers."""

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Number,
    Step,
    ask,
    setting,
)
from lessons.minimal.gateway import Gateway
from lessons.operations.gateway.study.lab.board import MAX_RATE, RATE_STEP, GatewayBoard
from lessons.operations.gateway.study.lab.model import DURATION, SAMPLES
from lessons.operations.gateway.study.minimal_scenarios import NoBreakers, NoBudget

DESIGNS = {
    CORRECT: Gateway,
    "no circuit breakers": NoBreakers,
    "unbudgeted retries": NoBudget,
}
RATE = {"rate": Number(0, MAX_RATE, RATE_STEP)}
BREAK = Step("Break s1.", ask("toggle", "s1"))
REPAIR_PAGE = (lambda board: board.has_faulty_page, "Repair the page first.")
CHALLENGES = (
    Challenge(
        "Make requests time out, without breaking a server.",
        situation="Four servers each handle ten requests a second. Users wait for 1 s.",
        hint="Drag the load, and watch the slope of the dots.",
        explanation="Near capacity, queues hardly drain, and beyond it they keep "
        "growing. No load balancer can prevent that.",
        goal=lambda board: (
            board.traffic.failed and not board.broken and not board.has_faulty_page
        ),
        near_misses=[REPAIR_PAGE],
        solution=[Step("Drag the load to 70.", ask("load", MAX_RATE))],
    ),
    Challenge(
        "Serve at least 90 of these 210 requests, and let none time out.",
        situation="The servers are overloaded, and the rate limit admits everything.",
        hint="A rejection costs the servers nothing. How much can they handle?",
        explanation="Rejecting the excess at once keeps the queues short for the "
        "requests that are admitted.",
        goal=lambda board: (
            board.load == MAX_RATE
            and board.traffic.served >= 90
            and not board.traffic.failed
        ),
        setup=[("load", [MAX_RATE])],
        solution=[Step("Drag the rate limit to 30.", ask("limit", 30))],
        near_misses=[
            (
                lambda board: board.load < MAX_RATE,
                "You cannot choose the load. Put it back to 70.",
            ),
            (lambda board: board.limit < 30, "That limit leaves the servers idle."),
        ],
    ),
    Challenge(
        "Send at least 38% of the requests to one broken server.",
        situation="This gateway has no retries, and its breakers never open.",
        hint="A broken server answers at once. When does that make it attractive?",
        explanation="It has no outstanding requests, so it beats every busy server. "
        "Choose the design “Correct” to see a breaker exclude it.",
        goal=lambda board: (
            len(board.broken) == 1
            and not board.has_faulty_page
            and board.traffic.error_share >= 0.38
        ),
        solution=[BREAK, Step("Drag the load to 40.", ask("load", 40))],
        near_misses=[
            REPAIR_PAGE,
            (lambda board: len(board.broken) > 1, "Break only one server."),
            (
                lambda board: board.broken and board.attempts > 1,
                "Retries rescue some of those requests. Allow one attempt.",
            ),
            (
                lambda board: board.broken,
                "The balancer prefers the broken server only when the others are busy.",
            ),
        ],
        parameters={"design": "no circuit breakers", "attempts": 1},
    ),
    Challenge(
        "Fail ten good requests, with a load of at most 20 and no broken server.",
        situation="No budget limits retries. Half of the requests are for a faulty "
        "page, which fails on any server.",
        hint="A call that fails takes as long as any other, and counts against the "
        "server's breaker. How can there be more of them?",
        explanation="Retries multiplied the hopeless calls, whose errors "
        "opened the breakers of healthy servers, so other users failed too.",
        goal=lambda board: (
            board.traffic.good_failed >= 10 and board.load <= 20 and not board.broken
        ),
        setup=[("load", [5]), ("faulty_page", [])],
        solution=[
            Step("Allow four attempts.", setting("attempts", 4)),
            Step("Drag the load to 15.", ask("load", 15)),
        ],
        near_misses=[
            (lambda board: board.broken, "Leave the servers working."),
            (lambda board: board.load > 20, "Let the gateway add the load, not you."),
        ],
        parameters={"design": "unbudgeted retries", "attempts": 1},
        correct={"design": CORRECT},
        comparison="The budget soon stops the hopeless retries. Its benefit fades "
        "towards a load of 40, where first attempts alone fill the servers.",
    ),
)

LAB = BoardLab(
    "operations/gateway",
    GatewayBoard,
    title="Overload four servers, and then protect them.",
    caption="Twenty requests arrive per second, which is half of the capacity.",
    instructions="Set the load, the rate limit and the attempts, or break a server. "
    "The chart's handle picks the moment shown.",
    challenges=CHALLENGES,
    asks={
        "load": RATE,
        "limit": RATE,
        "moment": {"seconds": Number(0, DURATION, 1 / SAMPLES)},
    },
    parameters={
        "design": Choice(DESIGNS),
        "attempts": IntegerField(1, 4, help="The most calls for one request."),
    },
)
