"""Add bulkheads to the minimal gateway.

Override `forward` so that at most `self.limit` requests per service are being
forwarded at once. Up to `self.max_waiting` more per service wait, and proceed in order
of arrival. Any further request gets status 503 immediately. One service's requests must
never delay another's.

To wait, create a `lessons.node.Future()` and `await` it. Another task wakes you by
calling its `set(None)`. Create your state in `start`.
"""

from collections import Counter, defaultdict, deque
from collections.abc import Callable, Iterator
from random import Random

from lessons.classroom import expect_equal
from lessons.minimal.gateway import Gateway, HttpRequest, HttpResponse
from lessons.node import Client, Future, Node
from lessons.sim import Constant, Link, Simulation

LEVEL = 2
MINUTES = 30
HINTS = [
    "For each service, keep a count of active requests and a queue of futures.",
    "In a `finally` block, pass your slot to the oldest waiter, or else free it.",
]


class BulkheadGateway(Gateway):
    limit = 2
    max_waiting = 2

    async def forward(
        self, client: str, service: str, request: HttpRequest, deadline: float
    ) -> HttpResponse: ...


class Bulkheads(Gateway):
    limit = 2
    max_waiting = 2

    def start(self) -> None:
        self.active = Counter[str]()
        self.waiting: dict[str, deque[Future[None]]] = defaultdict(deque)

    async def forward(
        self, client: str, service: str, request: HttpRequest, deadline: float
    ) -> HttpResponse:
        waiting = self.waiting[service]
        if self.active[service] < self.limit:
            self.active[service] += 1
        elif len(waiting) < self.max_waiting:
            turn = Future[None]()
            waiting.append(turn)
            await turn
        else:
            return HttpResponse(503)
        try:
            return await super().forward(client, service, request, deadline)
        finally:
            if waiting:
                waiting.popleft().set(None)  # The slot passes to this request.
            else:
                self.active[service] -= 1


class NeverWaits(Bulkheads):
    def start(self) -> None:
        super().start()
        self.max_waiting = 0


class SharesOneQueue(Bulkheads):
    def start(self) -> None:
        super().start()
        shared = deque[Future[None]]()
        self.waiting = defaultdict(lambda: shared)


stub = BulkheadGateway
solution = Bulkheads
BUGS = {"rejects instead of waiting": NeverWaits, "shares one queue": SharesOneQueue}


STATUSES = {"/a": 200, "/b": 404}  # An error must free its slot too.


class SlowServer(Node):
    async def on_http_request(self, gateway: str, request: HttpRequest) -> None:
        await self.sleep(0.5)
        self.reply(HttpResponse(STATUSES[request.path]))


class Visitor(Client):
    async def ask_get(self, path: str) -> None:
        operation = self.begin("get", path)
        response = await self.call("gateway", HttpRequest("GET", path))
        operation.ok(getattr(response, "status", None))


def run(kind: type[Gateway], paths: list[str]) -> list[tuple[int, float] | None]:
    """Send the requests twice, 5 s apart. Return each status and latency."""
    sim = Simulation(1, network=Link(Constant(0.0001)))
    services = {"a": ("s1",), "b": ("s2",)}
    sim.add("gateway", kind, routes={"/a": "a", "/b": "b"}, services=services)
    sim.add(["s1", "s2"], SlowServer)
    sim.add("alice", Visitor)
    for start in (1, 6):
        for number, path in enumerate(paths):
            sim.at(start + number / 1000).ask("alice", "get", [path])
    return [
        (each.value, round(each.returned - each.called, 1)) if each.returned else None
        for each in sim.run(11.0).history()
    ]


def samples(attempt: type[Gateway], rng: Random) -> Iterator[Callable[[], None]]:
    def each_service_has_its_own_limit_and_queue() -> None:
        limit = rng.randint(1, 3)
        waiting = limit + rng.randint(1, 2)  # Enough to reveal their order.
        settings = {"limit": limit, "max_waiting": waiting}
        paths = ["/a", "/b"] * (limit + waiting + 1)
        rng.shuffle(paths)
        expected = []
        for number, path in enumerate(paths):
            ahead = paths[:number].count(path)
            admitted = ahead < limit + waiting
            latency = 0.5 * (1 + ahead // limit)
            expected.append((STATUSES[path], latency) if admitted else (503, 0.0))
        results = run(type("Configured", (attempt,), settings), paths)
        for number, result in enumerate(results):
            burst, position = divmod(number, len(paths))
            expect_equal(
                result,
                expected[position],
                given=f"{settings}, calls that take 0.5 s and return {STATUSES}, "
                f"and two bursts of requests for {' '.join(paths)}; the result is "
                f"(status, seconds) for request {position + 1} of burst {burst + 1}",
            )

    yield each_service_has_its_own_limit_and_queue
