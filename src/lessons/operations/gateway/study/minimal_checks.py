"""Random inputs for the minimal gateway's parts, and random runs of the whole."""

from collections.abc import Iterator
from itertools import accumulate
from random import Random
from typing import Any

from lessons.check import Succeeds, Sweep, input_sweep, invariant
from lessons.check.sweeps.work import sent
from lessons.minimal.gateway import (
    ATTEMPT_TIMEOUT,
    CircuitBreaker,
    HttpRequest,
    TokenBucket,
    Upstream,
    find_service,
    two_choices,
)
from lessons.operations.gateway.study.checks.common import ClientsAreLimited
from lessons.operations.gateway.study.checks.invariants import ROUNDING, largest_burst
from lessons.operations.gateway.study.checks.random_inputs import random_path
from lessons.operations.gateway.study.checks.workload import SHOP, USERS
from lessons.operations.gateway.study.minimal_scenarios import (
    FAULTY_PAGE,
    SERVERS,
    Server,
    Users,
    faulty_shop,
    small_shop,
)
from lessons.sim import Simulation

MANY = 50  # More calls than any sensible threshold, or limit on probes.


@invariant("A request takes the most specific route that matches.")
def LongestPrefixWins(rng: Random) -> Iterator[str]:
    """Compare with a search of the whole table."""
    prefixes = rng.sample(["/", *(random_path(rng) for _ in range(5))], 4)
    for path in ("/", *(random_path(rng) for _ in range(10))):
        matching = [p for p in prefixes if p == "/" or f"{path}/".startswith(f"{p}/")]
        found = find_service({prefix: prefix for prefix in prefixes}, path)
        if found != max(matching, key=len, default=None):
            yield f"among the routes {prefixes}, {path} takes {found}"
            return


@invariant("In any T seconds, a bucket accepts at most burst + rate * T requests.")
def RateWithinBound(rng: Random) -> Iterator[str]:
    """Mix bursts with pauses that are long enough to fill the bucket."""
    rate = rng.choice((0.5, 2, 5))
    burst = rng.randint(1, 3)
    bucket = TokenBucket(rate, burst)
    passed = []
    for now in accumulate(rng.choices((0, 0, 0, 0.125, 0.25, 4), k=20)):
        if not bucket.take(now):
            passed.append(now)
        if largest_burst(passed, rate) > burst + ROUNDING:
            yield f"TokenBucket({rate}, {burst}) accepts requests at the times {passed}"
            return


def FullRateIsAvailable(rng: Random) -> Iterator[str]:
    """A client that waits as long as the bucket tells it to gets the full rate."""
    rate = rng.choice((0.5, 2, 7))
    bucket = TokenBucket(rate, 2)
    now = 0.0
    for _ in range(MANY):
        now += rng.uniform(0, 0.5 / rate)
        wait = bucket.take(now)
        now += wait
        if wait and bucket.take(now + ROUNDING):
            yield f"TokenBucket({rate}, 2) rejects it again after {wait:.2g} s"
            return
    if now > (MANY + 1) / rate:
        yield f"TokenBucket({rate}, 2) needs {now:.1f} s for {MANY} requests"


def trip(breaker: CircuitBreaker, now: float) -> bool:
    """Fail calls until the breaker opens, and return whether it did."""
    for _ in range(MANY):
        if breaker.admits(now):
            breaker.release(now, breaker.acquire(), False)
        if breaker.state == "open":
            return True
    return False


@invariant("A breaker tests an excluded server with a bounded number of calls.")
def ProbesAreLimited(rng: Random) -> Iterator[str]:
    """Answer no probe, but end calls that began before the breaker opened."""
    breaker = CircuitBreaker()
    now = 0.0
    if rng.random() < 0.5 and trip(breaker, now):  # This is not its first outage.
        now += breaker.open_for + 1
        for _ in range(MANY):
            if breaker.admits(now):
                breaker.release(now, breaker.acquire(), True)
        if breaker.state != "closed":
            return
    permits = [breaker.acquire() for _ in range(MANY)]
    for _ in range(rng.randint(1, 2)):
        if not trip(breaker, now):
            return
        now += breaker.open_for + 1
    ok = rng.choice((True, None))
    for permit in permits:
        if not breaker.admits(now):
            return
        breaker.acquire()
        breaker.release(now, permit, ok)
    yield (
        f"a breaker that has opened admits {MANY} calls before any of them ends, "
        f"while calls from before the outage end with ok={ok}"
    )


def BreakersOpenAndClose(rng: Random) -> Iterator[str]:
    """A breaker excludes a failing server for a while, and readmits a healthy one."""
    breaker = CircuitBreaker()
    now = rng.uniform(0, 100)
    for outage in ("first", "second"):
        if not trip(breaker, now) or breaker.admits(now):
            yield f"it still admits calls in the {outage} outage"
            return
        for ok in (False, None, *[True] * MANY):
            now += 10 * breaker.open_for
            if breaker.admits(now):
                breaker.release(now, breaker.acquire(), ok)
            if ok is False and breaker.state == "closed":
                yield "a failed probe closes it"
            if breaker.state == "closed":
                break
        else:
            yield f"it stays {breaker.state} after the {outage} outage"
            return
        fresh = CircuitBreaker()
        for each in (breaker, fresh):
            each.release(now, each.acquire(), False)
        if breaker.state != fresh.state:
            yield f"after the {outage} outage, one failure excludes the server again"


def RareFailuresAreTolerated(rng: Random) -> Iterator[str]:
    """A breaker that tolerates one failure tolerates others after many successes."""
    breaker = CircuitBreaker()
    period = rng.randint(10, 30)
    for call in range(10 * period):
        if not breaker.admits(call):
            return
        breaker.release(call, breaker.acquire(), call % period != 0)
        if breaker.state == "open":
            if call > 0:
                yield f"it opens although only one call in {period} fails"
            return


def BusyServersAreNotPreferred(rng: Random) -> Iterator[str]:
    """An idle server gets at least as many calls as a busy one, apart from chance."""
    servers = rng.sample([Upstream("idle"), Upstream("busy", outstanding=5)], 2)
    busy = sum(two_choices(servers, rng).name == "busy" for _ in range(200))
    if busy > 135:  # Five standard deviations above an even share.
        yield f"the busy one of two servers gets {busy} of 200 calls"


@invariant("Once all calls have ended, none is still counted as in progress.")
def PermitsReleased(sim: Simulation) -> Iterator[str]:
    """Inspect a gateway only if it is idle."""
    for each in sim.state.watching("breakers"):
        gateway: Any = sim.node(each.name)
        for server in () if gateway.in_progress else gateway.pools[SHOP]:
            if server.outstanding:
                yield f"{server.name} has {server.outstanding} outstanding calls"
            if server.breaker.probing:
                yield f"the breaker of {server.name} still waits for its probe"


def statuses(
    sim: Simulation, count: int, path: str = "/shop", timeout: float = 5.0
) -> list[int | None]:
    """Send five requests a second, and return their statuses (None without a reply)."""
    for _ in range(count):
        sim.faults.ask(USERS, "request", [path, "GET", timeout])
        sim.run(sim.now + 0.2)
    history = list(sim.run(sim.now + timeout + 1).history())
    return [each.value.status if each.value else None for each in history[-count:]]


def ServesAgain(sim: Simulation) -> Iterator[str]:
    """After an outage, requests succeed again, and an unknown path gets 404."""
    sim.run(sim.now + CircuitBreaker().open_for)
    if 200 not in (found := statuses(sim, 4)):
        yield f"requests for /shop get {found}"
    if (found := statuses(sim, 1, "/nowhere")) != [404]:
        yield f"a request for /nowhere gets {found[0] or 'no reply'}"


def OnlyFailingServersAreExcluded(sim: Simulation) -> Iterator[str]:
    """Breakers open for servers that fail or hang, but not for a client's mistakes."""
    gateway: Any = sim.node("g1")
    # Enough calls for some server's share to reach the threshold.
    count = len(SERVERS) * min(MANY, CircuitBreaker().threshold)

    def opens(path: str, timeout: float) -> bool:
        for server in gateway.pools[SHOP]:
            server.breaker.transition(gateway.monotonic, "closed")
        statuses(sim, count, path, timeout)
        return any(each.breaker.state != "closed" for each in gateway.pools[SHOP])

    if opens("/shop/missing", ATTEMPT_TIMEOUT / 2):
        yield "requests for a missing page open a breaker"
    if opens("/shop", 0.001):
        yield "requests with a deadline of 1 ms open a breaker"
    if not opens(FAULTY_PAGE, 2 * ATTEMPT_TIMEOUT):
        yield f"{count} requests get status 500, and every breaker stays closed"
    for name in SERVERS:
        sim.faults.pause(name)
    if not opens("/shop", 2 * ATTEMPT_TIMEOUT):
        yield f"{count} requests time out, and every breaker stays closed"


def faulty_page(seed: int) -> Simulation:
    """A page fails on every server, often enough to keep the retry budget empty."""
    rng = Random(seed)
    sim = small_shop(seed, utilization=0)
    for name in rng.choice(((), SERVERS)):  # Calls then fail without queueing.
        sim.at(0.01).ask(name, "fail")
        sim.at(0.5).ask(name, "recover")
    together = rng.choice((1, 1, 10))  # Requests that arrive at once.
    for number in range(30):
        path = rng.choice(("/shop", FAULTY_PAGE))
        time = 0.1 + (number - number % together) / 10
        sim.at(time).ask(USERS, "request", [path, "GET", 2.0])
    return sim


def greedy_neighbour(seed: int) -> Simulation:
    """The users exceed their rate, while Bob sends one request a second."""
    rng = Random(seed)
    sim = small_shop(seed, utilization=0, rate=2, burst=2)
    sim.add("bob", Users, gateways=("g1",))
    for second in (1, 2):
        sim.at(second).ask(USERS, "burst", [5])
        sim.at(second + rng.uniform(0, 0.2)).ask("bob", "request")
    return sim


def LimitsAreSeparate(sim: Simulation) -> str | None:
    """A client within its own rate is served, however much the others send."""
    replies = [each.value for each in sim.trace.history() if each.client == "bob"]
    if any(reply and reply.status == 429 for reply in replies):
        return "Bob gets status 429 for one request a second, when his limit is two"
    return None


def two_services(seed: int) -> Simulation:
    """Half of the shop's requests fail, while a healthy service gets many more."""
    rng = Random(seed)
    routes = {"/shop": SHOP, "/search": "search"}
    services = {SHOP: SERVERS, "search": ("s5",)}
    sim = small_shop(seed, utilization=0, routes=routes, services=services)
    sim.add("s5", Server)
    for _ in range(60):
        path = rng.choice(("/shop", FAULTY_PAGE, "/search", "/search", "/search"))
        sim.at(rng.uniform(0.1, 6.0)).ask(USERS, "request", [path, "GET", 2.0])
    return sim


@invariant("Each service gets at most 1.2 calls per request, plus 3 every 10 seconds.")
def RetriesWithinBudget(sim: Simulation) -> str | None:
    """Count the shop's calls alone. The run must last for less than 10 seconds."""
    calls = [each.message for each in sent(sim, HttpRequest) if each.to in SERVERS]
    requests = len({call.query for call in calls})
    if len(calls) > 1.2 * requests + 3 + ROUNDING:
        return f"the shop's servers get {len(calls)} calls for {requests} requests"
    return None


SERVICES_SWEEP = Sweep(two_services, 8.0, RetriesWithinBudget, work=Succeeds("GET"))
NEIGHBOUR_SWEEP = Sweep(greedy_neighbour, 3.0, LimitsAreSeparate, work=Succeeds("GET"))
FAULTS_SWEEP = Sweep(
    faulty_shop,
    8.0,
    (PermitsReleased, ClientsAreLimited),
    name="minimal",
    aimed=True,
    asynchronous=True,
    work=Succeeds("GET"),
)
ERRORS_SWEEP = Sweep(
    faulty_page, 6.0, (PermitsReleased, ServesAgain, OnlyFailingServersAreExcluded)
)
INPUT_SWEEP = input_sweep(
    LongestPrefixWins,
    RateWithinBound,
    ProbesAreLimited,
    FullRateIsAvailable,
    BreakersOpenAndClose,
    RareFailuresAreTolerated,
    BusyServersAreNotPreferred,
)
