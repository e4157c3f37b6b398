"""Properties of the gateway's components, and checks on complete runs."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import permutations
from math import inf
from random import Random
from re import fullmatch
from weakref import WeakKeyDictionary

from lessons.check import invariant
from lessons.minimal import gateway as minimal
from lessons.operations.gateway import (
    Balancer,
    CircuitBreaker,
    Gateway,
    HttpRequest,
    RandomChoice,
    RateLimiter,
    Route,
    RouteTable,
)
from lessons.operations.gateway.study.checks.workload import ShopServer
from lessons.operations.gateway.study.experiments import (
    percentile,
    supermarket,
    upstreams,
)
from lessons.sim import Simulation, State
from lessons.trace import Delivered, Noted, Sent, Started, Trace

ROUTES = (Route("/", "home"), Route("/api", "api"), Route("/api/users/", "users"))
SERVICES = {
    "/": "home",
    "/api": "api",
    "/api/": "api",
    "/apikeys": "home",
    "/api/users": "users",
}
ROUNDING = 1e-6
TRACES: WeakKeyDictionary[Simulation, Trace] = WeakKeyDictionary()


def LongestPrefixWins(kind: type[RouteTable]) -> str | None:
    """The longest prefix of whole segments wins, whatever the table's order."""
    for routes in permutations(ROUTES):
        for path, service in SERVICES.items():
            route = kind(routes).match(HttpRequest("GET", path))
            if route is None or route.service != service:
                return f"{path} goes to {route and route.service}, not to {service}"
    return None


def largest_burst(times: Iterable[float], rate: float) -> float:
    """Return the largest excess of events over rate * T in any window of length T."""
    lowest = inf
    worst = 0.0
    for count, time in enumerate(times):
        lowest = min(lowest, count - rate * time)
        worst = max(worst, count + 1 - rate * time - lowest)
    return worst


def RateWithinBound(kind: type[RateLimiter]) -> str | None:
    """At most burst + rate * T requests pass, and a busy client gets the full rate."""
    rate = 10
    burst = 5
    # A request every 90 ms earns only a fraction of a token.
    times = [0.09 * step for step in range(1000)]
    limiter = kind(rate, burst)
    passed = [time for time in times if not limiter.take(time)]
    if (largest := largest_burst(passed, rate)) > burst + ROUNDING:
        return f"a burst of {largest:.1f} passes, and {burst} are allowed"
    if (achieved := len(passed) / times[-1]) < 0.99 * rate:
        return f"{achieved:.1f} pass a second, and {rate} should"
    return None


def RetryAfterIsExact(kind: type[RateLimiter]) -> str | None:
    """A rejected request passes after the advertised wait, and no sooner."""
    limiter = kind(0.7, 1)
    limiter.take(0.0)
    wait = limiter.take(0.0)
    return (
        None
        if limiter.take(wait - 0.001) and not limiter.take(wait)
        else f"the wait of {wait} s is wrong"
    )


def ProbesAreLimited(kind: type[CircuitBreaker]) -> str | None:
    """A half-open breaker limits its probes, and times them out."""
    breaker = kind(min_calls=1, probes=3)
    if permit := breaker.enter(0.0):
        permit.leave(0.0, False)
    if (admitted := sum(breaker.enter(6.0) is not None for _ in range(10_000))) != 3:
        return f"{admitted:,} probes are admitted, not 3"
    return (
        None
        if breaker.state_at(7.0 + breaker.probe_timeout) == "open"
        else "it stays half-open"
    )


def NoHerding(kind: type[Balancer]) -> str | None:
    """With load reports once a second, p99 latency is no worse than at random."""
    own, random = (
        percentile(supermarket(each, 1, 2000, age=1.0), 99)
        for each in (kind, RandomChoice)
    )
    return f"{own:.1f} s, and {random:.1f} s at random" if own > random else None


def EvenDistribution(kind: type[Balancer]) -> str | None:
    """No server gets twice its share, although the list changes every 3 requests."""
    balancer = kind(Random(1))
    servers = upstreams(*[1.0] * 10)
    got = Counter[str]()
    for away in servers * 10:
        listed = [server for server in servers if server is not away]
        balancer.update(listed)
        got.update(balancer.choose(listed).id for _ in range(3))
    return (
        f"one of 10 servers gets {max(got.values())} of 300"
        if max(got.values()) >= 60
        else None
    )


def gateways_of(sim: Simulation) -> list[Gateway]:
    """Return the gateways that are running."""
    nodes = (sim.node(state.name) for state in sim.state.values() if state.up)
    return [node for node in nodes if isinstance(node, Gateway)]


def trace_of(sim: Simulation) -> Trace:
    """Return the trace so far, decoding it only once for all checks."""
    if sim not in TRACES or TRACES[sim].end != sim.now:
        TRACES[sim] = sim.trace
    return TRACES[sim]


def incarnations(sim: Simulation) -> Iterator[dict[Delivered, list[Sent]]]:
    """Yield a map from requests to upstream calls for each gateway incarnation."""
    trace = trace_of(sim)
    for gateway in (name for name in trace.nodes if fullmatch(r"g\d+", name)):
        incarnation: dict[str, tuple[Delivered, list[Sent]]] = {}
        for event in trace.only(Started, Delivered, Sent, node=gateway):
            match event:
                case Started():
                    yield dict(incarnation.values())
                    incarnation = {}
                case Delivered(
                    message=HttpRequest(query=number)
                    | minimal.HttpRequest(query=number)
                ):
                    incarnation[number] = (event, [])
                case Sent(
                    message=HttpRequest(query=number)
                    | minimal.HttpRequest(query=number)
                ):
                    incarnation[number][1].append(event)
        yield dict(incarnation.values())


@invariant("A gateway makes at most 1.2 calls per request, plus 3 every 10 seconds.")
def RetriesWithinBudget(state: State) -> str | None:
    """Check the number of calls, counting both retries and hedges."""
    for gateway in state.watching("calls"):
        # The full gateway may end a window of 10 s up to 2% early.
        allowance = 3 * (1 + gateway.uptime // 9.8)
        if gateway.calls > 1.2 * gateway.forwarded + allowance + ROUNDING:
            return (
                f"the gateway has made {gateway.calls} calls "
                f"for {gateway.forwarded} requests"
            )
    return None


@invariant(
    "No call begins after the deadline of its request, or is given time beyond it."
)
def DeadlineRespected(state: State) -> str | None:
    """Check each call against a deadline measured from the request's arrival."""
    for gateway in state.watching("overrun"):
        if gateway.overrun > 0:
            return f"a call may outlast its deadline by {gateway.overrun:.2g} s"
    return None


@invariant(
    "A request that is not idempotent is sent once at most.", cite="RFC 9110, 9.2.2"
)
def OnlyIdempotentRetried(state: State) -> str | None:
    """Check POST requests, which carry no idempotency key in these runs."""
    for gateway in state.watching("post_calls"):
        if gateway.post_calls > 1:
            return f"a POST is sent {gateway.post_calls} times"
    return None


def PermitsReleased(sim: Simulation) -> str | None:
    """After all requests finish, no permit or outstanding count is still held."""
    for node in gateways_of(sim):
        if node.active:
            return f"{node.name} still has {node.active} active requests"
        servers = [each for pool in node.pools.values() for each in pool.servers]
        if any(each.outstanding or each.breaker.probing for each in servers):
            return f"{node.name} still holds a permit or counts an outstanding call"
    return None


def NoBlackHole(sim: Simulation) -> str | None:
    """One broken server fails no more than its share of the requests."""
    failed = [each.value.failed for each in sim.trace.history() if each.value]
    servers = sum(issubclass(kind, ShopServer) for kind in sim.kinds.values())
    return (
        f"{sum(failed)} of {len(failed)} requests fail"
        if sum(failed) * servers > len(failed)
        else None
    )


@invariant("No request ends in an exception inside the gateway.")
def NoInternalError(sim: Simulation) -> str | None:
    """Search the trace, because the gateway survives such exceptions."""
    return next(
        (
            note.sentence()
            for note in trace_of(sim).only(Noted)
            if note.text == "internal error"
        ),
        None,
    )


INVARIANTS = (RetriesWithinBudget, DeadlineRespected, OnlyIdempotentRetried)
FINAL_CHECKS = (NoInternalError, PermitsReleased)
