"""Scenarios and naive designs for the minimal gateway."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from lessons.check import log_uniform, with_mixin
from lessons.minimal.gateway import (
    Gateway,
    HttpRequest,
    HttpResponse,
    RetryBudget,
    Upstream,
)
from lessons.node import Lock, Node
from lessons.operations.gateway.study.checks.common import LIMIT
from lessons.operations.gateway.study.checks.invariants import INVARIANTS
from lessons.operations.gateway.study.checks.workload import (
    SHOP,
    USERS,
    CountsCalls,
    ShopUsers,
)
from lessons.sim import Constant, Exponential, Link, Nemesis, Simulation, observer

SERVERS = ("s1", "s2", "s3", "s4")
SERVICE_TIME = 0.1  # Seconds, on average.
FAULTY_PAGE = "/shop/faulty"
ERROR_PAGES = {"/shop/missing": 404, FAULTY_PAGE: 500}


class Server(Node):
    """Serves one call at a time, and skips calls that expire in its queue."""

    watched = ("queue",)

    def start(self) -> None:
        self.queue = 0
        self.broken = False
        self.error_status = 500
        self.worker = Lock()
        self.service_time = Exponential(SERVICE_TIME).sampler(self.rng)

    async def on_http_request(self, gateway: str, request: HttpRequest) -> None:
        """Queue a call, or fail it at once if the server is broken."""
        if self.broken:
            self.reply(HttpResponse(self.error_status))
            return
        deadline = self.monotonic + request.timeout
        self.queue += 1
        async with self.worker:
            if self.monotonic < deadline:
                await self.sleep(self.service_time())
                self.reply(HttpResponse(ERROR_PAGES.get(request.path, 200)))
        self.queue -= 1

    def ask_fail(self, status: int = 500) -> None:
        """Answer every call at once with an error status."""
        self.error_status = status
        self.broken = True

    def ask_recover(self) -> None:
        """Work normally again."""
        self.broken = False


class Users(ShopUsers):
    """The shop's users, sending the minimal gateway's requests."""

    request_type = HttpRequest


@observer
class WatchedGateway(CountsCalls, Gateway):
    """The gateway, with the fields that pictures and invariants read."""

    watched = ("breakers", *CountsCalls.watched)
    in_progress = 0  # Requests.

    async def on_http_request(self, client: str, request: HttpRequest) -> None:
        self.in_progress += 1
        await super().on_http_request(client, request)
        self.in_progress -= 1

    @property
    def breakers(self) -> Mapping[str, str]:
        """The state of each server's breaker."""
        return {
            each.name: "probe in flight" if each.breaker.probing else each.breaker.state
            for pool in self.pools.values()
            for each in pool
        }


class NoBreakers(Gateway):
    """Keeps calling a server, however often it fails."""

    def choose(self, service: str, tried: Sequence[str]) -> Upstream | None:
        for server in self.pools[service]:
            server.breaker.threshold = 1_000_000
        return super().choose(service, tried)


class UnlimitedBudget(RetryBudget):
    """Allows every retry."""

    def withdraw(self) -> bool:
        return True


class NoBudget(Gateway):
    """Retries without a budget."""

    def start(self) -> None:
        super().start()
        self.budgets = {service: UnlimitedBudget() for service in self.pools}


def small_shop(
    seed: int | str = 1,
    *,
    design: type[Gateway] = Gateway,
    utilization: float = 0.6,
    **settings: Any,
) -> Simulation:
    """Build users, one gateway and four servers that each serve 10 calls a second.

    The settings are passed to the gateway.
    """
    sim = Simulation(seed, network=Link(Constant(0.001)), invariants=INVARIANTS)
    rate = utilization * len(SERVERS) / SERVICE_TIME
    sim.add(USERS, Users, gateways=("g1",), rate=rate)
    settings = {"routes": {"/shop": SHOP}, "services": {SHOP: SERVERS}} | settings
    sim.add("g1", with_mixin(design, WatchedGateway), **settings)
    sim.add(SERVERS, Server)
    return sim


def faulty_shop(seed: int, design: type[Gateway] = Gateway) -> Simulation:
    """Send 31 mixed requests in 4 s, with some broken servers and random faults."""
    sim = small_shop(seed, design=design, utilization=0, rate=LIMIT.rate, burst=3)
    rng = sim.world.rng_for("requests")
    broken = rng.sample(SERVERS, rng.choice((1, 2, 3, 3, 3, 4)))
    extras = sim.world.rng_for("extras")
    for server in broken:
        sim.at(0.01).ask(server, "fail", [extras.choice((500, 502, 503, 504))])
    sim.at(rng.uniform(1.0, 3.0)).ask(broken[0], "recover")
    sim.at(rng.uniform(1.0, 3.0)).step_clock("g1", rng.uniform(-5.0, 5.0))
    for _ in range(30):
        path = rng.choice(("/shop", "/shop", "/shop/missing"))
        method = rng.choice(("GET", "GET", "GET", "PUT", "POST", "PATCH"))
        timeout = round(log_uniform(rng, 0.02, 3.0), 3)
        time = round(rng.uniform(0.1, 4.0), 3)
        sim.at(time).ask(USERS, "request", [path, method, timeout])
    sim.at(extras.uniform(0.1, 4.0)).ask(USERS, "request", ["/shop", "GET", 0.0])
    outage = log_uniform(rng, 0.1, 2.0)
    faults = Nemesis(("crash", "pause", "partition"), every=0.8, duration=outage)
    sim.inject_random_faults(faults, 4.0)
    return sim
