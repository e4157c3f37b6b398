"""The workload: shop servers that can be slow or broken, and their users."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from random import Random
from typing import Any, ClassVar

from lessons.minimal import gateway as minimal
from lessons.node import Client, Node, TimedOut, message
from lessons.operations.gateway import (
    Backend,
    Balancer,
    Gateway,
    HttpRequest,
    HttpResponse,
    Route,
    Upstream,
)
from lessons.sim import Exponential, observer

REGISTRIES = ("registry",)
SHOP = "shop"
USERS = "users"
READY = 0.1  # seconds after which the gateways know the servers
REQUESTS = (HttpRequest, minimal.HttpRequest)


@message
class QueueReport:
    """A server tells the gateways how long its queue is."""

    length: int


class ShopServer(Backend):
    """A server with exponential service times of ``mean`` seconds.

    It reports its queue length every ``age`` seconds, unless ``age`` is 0.
    """

    def __init__(
        self,
        mean: float = 0.1,
        age: float = 0.0,
        gateways: tuple[str, ...] = (),
        ttl: float = 30.0,
    ) -> None:
        super().__init__(REGISTRIES, SHOP, ttl=ttl)
        self.mean = mean
        self.age = age
        self.gateways = gateways
        self.broken = False
        self.slowdown = 1

    def start(self) -> None:
        super().start()
        self.service_time = Exponential(self.mean).sampler(self.rng)
        if self.age:
            self.every(self.age, self.report)

    def report(self) -> None:
        """Tell all gateways the length of the queue."""
        self.broadcast(QueueReport(self.queue), self.gateways)

    async def serve(self, request: HttpRequest) -> HttpResponse:
        if self.broken:
            return HttpResponse(500, self.name.encode())
        await self.sleep(self.slowdown * self.service_time())
        return HttpResponse(
            404 if request.path.endswith("/missing") else 200, self.name.encode()
        )

    def ask_fail(self) -> None:
        """Answer every request at once with an error."""
        self.broken = True

    def ask_slow_down(self) -> None:
        """Take 10 times as long for each request."""
        self.slowdown = 10

    def ask_recover(self) -> None:
        """Work normally again."""
        self.broken = False
        self.slowdown = 1


class UsesLoadReports(Balancer):
    """Mixin that makes a balancer use the servers' latest load reports."""

    def __init__(self, rng: Random) -> None:
        super().__init__(rng)
        self.reports: dict[str, int] = {}

    def load(self, server: Upstream) -> float:
        return self.reports.get(server.id, 0)


@observer
class CountsCalls(Node):
    """Mixin that exposes either gateway's calls to the invariants.

    It tells requests apart by their queries, and starts afresh after a crash.

    Attributes:
        forwarded: The number of requests for which a server was called.
        calls: The number of calls to servers, including retries and hedges.
        uptime: The seconds from the gateway's start to its latest call.
        overrun: The most seconds by which a call could outlast its request's deadline.
        post_calls: The most calls that were made for one POST or PATCH request.
    """

    watched: ClassVar[tuple[str, ...]] = (
        "forwarded",
        "calls",
        "uptime",
        "overrun",
        "post_calls",
    )

    def start(self) -> Any:
        self.forwarded = self.calls = self.post_calls = 0
        self.uptime = self.overrun = 0.0
        self.started_at = self.monotonic
        self.deadline_of: dict[str, float] = {}
        self.calls_for: dict[str, int] = {}
        return super().start()

    async def on_http_request(self, client: str, request: Any) -> None:
        """Note a request's deadline, independently of the gateway."""
        self.deadline_of[request.query] = self.monotonic + request.timeout
        self.calls_for[request.query] = 0
        await super().on_http_request(client, request)  # type: ignore[misc]

    async def call(self, to: str, message: Any, timeout: float | None = None) -> Any:
        if isinstance(message, REQUESTS):
            query = message.query
            self.forwarded += not self.calls_for[query]
            self.calls_for[query] += 1
            self.calls += 1
            self.uptime = round(self.monotonic - self.started_at, 3)
            overrun = self.monotonic + message.timeout - self.deadline_of[query]
            self.overrun = max(self.overrun, round(overrun, 6))
            if message.method in ("POST", "PATCH"):
                self.post_calls = max(self.post_calls, self.calls_for[query])
        return await super().call(to, message, timeout)


class ShopGateway(CountsCalls, Gateway):
    """Mixin that exposes a gateway's breakers and accepts load reports."""

    watched = ("breakers", *CountsCalls.watched)

    @property
    def breakers(self) -> Mapping[str, str]:
        """The state of each server's breaker after the latest request."""
        servers = self.pools[SHOP].servers
        return {
            each.id: "probe in flight" if each.breaker.probing else each.breaker.state
            for each in servers
        }

    def on_queue_report(self, server: str, report: QueueReport) -> None:
        """Keep the newest report of each server."""
        balancer = self.pools[SHOP].balancer
        assert isinstance(balancer, UsesLoadReports)
        balancer.reports[server] = report.length

    def ask_reload(self, routes: int = 1000) -> None:
        """Reload the table with its first route and ``routes`` additional ones."""
        self.replace(
            [
                self.table.routes[0],
                *(Route(f"/page/{number}", SHOP) for number in range(routes)),
            ]
        )


class ShopUsers(Client):
    """Sends ``rate`` requests per second to random gateways, numbered in the query."""

    watched = ("status",)
    request_type: Callable[..., object] = HttpRequest

    def __init__(self, gateways: tuple[str, ...], rate: float = 0.0) -> None:
        self.gateways = gateways
        self.rate = rate
        self.sent = 0
        self.status: int | None = None  # of the last response

    async def session(self) -> None:
        """Generate open-loop load, which does not slow down when the shop does."""
        if self.rate:
            gap = Exponential(1 / self.rate).sampler(self.rng)
            await self.sleep(READY)
            while True:
                self.spawn(self.ask_request())
                await self.sleep(gap())

    async def ask_request(
        self, path: str = "/shop", method: str = "GET", timeout: float = 60.0
    ) -> None:
        """Send one request. The shop has no page /shop/missing."""
        self.sent += 1
        request = self.request_type(method, path, f"n={self.sent}", timeout=timeout)
        operation = self.begin(method, path)
        with suppress(TimedOut):  # then the outcome stays unknown
            response = await self.call(
                self.rng.choice(self.gateways), request, timeout + 1.0
            )
            operation.ok(response)
            self.status = response.status

    def ask_burst(self, requests: int = 20) -> None:
        """Send several requests at once."""
        for _ in range(requests):
            self.spawn(self.ask_request())
