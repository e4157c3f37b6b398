"""Random routes, rate limits and circuit breakers."""

from __future__ import annotations

from collections import Counter
from random import Random

from lessons.check import input_sweep
from lessons.check.check_result import CheckResult
from lessons.operations.gateway import (
    CircuitBreaker,
    HttpRequest,
    RateLimiter,
    RoundRobin,
    Route,
    RouteTable,
)
from lessons.operations.gateway.study.experiments import upstreams


def random_path(rng: Random) -> str:
    """Return a short path, in which one segment may be a prefix of another."""
    return "".join(rng.choices(("/a", "/ab", "/b"), k=rng.randint(1, 3)))


def the_longest_prefix_wins(rng: Random) -> CheckResult:
    """A request takes the route that matches most of its whole path segments."""
    prefixes = list(dict.fromkeys(random_path(rng) for _ in range(5)))
    table = RouteTable([Route(prefix, "shop") for prefix in prefixes])
    for path in (random_path(rng) for _ in range(10)):
        matching = [each for each in prefixes if f"{path}/".startswith(f"{each}/")]
        route = table.match(HttpRequest("GET", path))
        found = route.prefix if route else None
        if found != max(matching, key=len, default=None):
            return f"among {prefixes}, {path} goes to {found}"
    return None


def retry_after_is_exact(rng: Random) -> CheckResult:
    """A rejected request passes after the advertised wait, and no earlier."""
    burst = rng.randint(1, 5)
    limiter = RateLimiter(rng.uniform(0.1, 20), burst)
    *_, wait = (limiter.take(0.0) for _ in range(burst + 1))
    is_exact = limiter.take(wait - 0.001) and not limiter.take(wait)
    return None if is_exact else f"the wait of {wait} s is wrong"


def probes_are_limited(rng: Random) -> CheckResult:
    """An open breaker admits nothing at first, and then only its probes."""
    probes = rng.randint(1, 5)
    breaker = CircuitBreaker(min_calls=1, probes=probes, open_for=1.0)
    if permit := breaker.enter(0.0):
        permit.leave(0.0, False)
    now = rng.uniform(0, 3)
    admitted = sum(breaker.enter(now) is not None for _ in range(10))
    expected = probes if now >= 1 else 0
    return None if admitted == expected else f"{admitted} calls pass, not {expected}"


def round_robin_survives_updates(rng: Random) -> CheckResult:
    """No server gets twice its share, however often the list of servers changes."""
    balancer = RoundRobin(rng)
    servers = upstreams(*[1.0] * rng.randint(5, 10))
    chosen = Counter[str]()
    for away in rng.choices(servers, k=200):
        listed = [server for server in servers if server is not away]
        balancer.update(listed)
        chosen.update(balancer.choose(listed).id for _ in range(rng.randint(1, 3)))
    is_even = max(chosen.values()) < 2 * chosen.total() / len(servers)
    return None if is_even else f"the requests are divided as {dict(chosen)}"


INPUT_SWEEP = input_sweep(
    round_robin_survives_updates,
    the_longest_prefix_wins,
    retry_after_is_exact,
    probes_are_limited,
)
