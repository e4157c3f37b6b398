"""For each naive design, a small case that it fails and the correct design passes."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.operations.gateway import (
    CircuitBreaker,
    Gateway,
    LeastOutstanding,
    PowerOfTwoChoices,
    RateLimiter,
    RoundRobin,
    RouteTable,
    ServicePolicy,
)
from lessons.operations.gateway.study.checks import invariants, naive
from lessons.operations.gateway.study.checks.scenarios import ONCE, STRICT, shop
from lessons.operations.gateway.study.minimal_naive import SHOWN

PROBE = (
    "0.1 s1 fail; 0.2 users burst 2; 1 s1 recover; "
    "2 users request /shop/missing; 3 users request"
)
ONE_BROKEN = partial(
    shop,
    faults="0 s1 fail",
    servers=10,
    route=ONCE,
    policy=ServicePolicy(LeastOutstanding),
    load=0.8,
)


def scripted_check(faults: str, **options: Any) -> SimulationCheck:
    """Return a check that runs a gateway for 4 seconds under a fault script."""
    return SimulationCheck(
        partial(shop, faults=faults, **options), 4.0, invariants.FINAL_CHECKS
    )


COUNTEREXAMPLES = (
    Counterexample(
        "shortest queue by stale reports",
        naive.ShortestQueue,
        PowerOfTwoChoices,
        "NoHerding",
        PropertyCheck(invariants.NoHerding),
        "Until the next load report, every request goes to the same server.",
        "Mitzenmacher 2000",
    ),
    Counterexample(
        "string prefix matching",
        naive.StringPrefix,
        RouteTable,
        "LongestPrefixWins",
        PropertyCheck(invariants.LongestPrefixWins),
        "The route /api also matches /apikeys.",
        "nginx/nginx-gateway-fabric#817",
    ),
    Counterexample(
        "first matching route wins",
        naive.FirstMatch,
        RouteTable,
        "LongestPrefixWins",
        PropertyCheck(invariants.LongestPrefixWins),
        "The route for /api/users depends on the order of the table.",
        "Gateway API, HTTPRoute",
    ),
    Counterexample(
        "round robin restarts on updates",
        naive.ResetsRoundRobin,
        RoundRobin,
        "EvenDistribution",
        PropertyCheck(invariants.EvenDistribution),
        "The server list changes often during a deployment, so the first servers "
        "receive 3 times their share.",
        "grpc/grpc-java#4462",
    ),
    Counterexample(
        "fractional tokens are dropped",
        naive.DropsFractions,
        RateLimiter,
        "RateWithinBound",
        PropertyCheck(invariants.RateWithinBound),
        "With a rate of 10 and a request every 90 ms, only 5.6 pass per second.",
        "compare ITU-T I.371",
    ),
    Counterexample(
        "retry-after is rounded",
        naive.RoundsRetryAfter,
        RateLimiter,
        "RetryAfterIsExact",
        PropertyCheck(invariants.RetryAfterIsExact),
        "The client retries at the advertised time and is rejected again.",
        "brandur/redis-cell#56",
    ),
    Counterexample(
        "fast errors count as successes",
        naive.IgnoresFastErrors,
        Gateway,
        "NoBlackHole",
        SimulationCheck(ONE_BROKEN, 2.5, invariants.NoBlackHole),
        "A server that fails immediately has the fewest outstanding requests, so it "
        "attracts more.",
        "discussed in kubernetes/ingress-nginx#5540",
    ),
    Counterexample(
        "unlimited probes",
        naive.UnlimitedProbes,
        CircuitBreaker,
        "ProbesAreLimited",
        PropertyCheck(invariants.ProbesAreLimited),
        "When the open interval ends, 10,000 requests hit a server that has just "
        "recovered.",
        "Nygard 2007",
    ),
    Counterexample(
        "leaked probe permit",
        naive.LeaksPermits,
        Gateway,
        "PermitsReleased",
        scripted_check(PROBE, servers=1, route=ONCE, policy=STRICT),
        "The only probe ends in a client error, which is not recorded, so the breaker"
        " stays half-open.",
        "resilience4j/resilience4j#544",
    ),
    Counterexample(
        "retries are counted late",
        naive.CountsRetriesLate,
        Gateway,
        "RetriesWithinBudget",
        scripted_check("0 s1 fail; 0 s2 fail; 0.2 users burst 50"),
        "50 requests fail together. No retry has been sent yet, so all of them appear"
        " to fit the budget.",
        "our own run",
    ),
    Counterexample(
        "a POST is retried",
        naive.RetriesEverything,
        Gateway,
        "OnlyIdempotentRetried",
        scripted_check("0.1 cut s1 g1; 0.2 users request /shop POST", servers=1),
        "The server places the order but its response is lost, so the gateway orders "
        "again.",
        "RFC 9110, 9.2.2",
    ),
    Counterexample(
        "a retry ignores the deadline",
        naive.IgnoresDeadline,
        Gateway,
        "DeadlineRespected",
        scripted_check("0.1 crash s1; 0.2 users request /shop GET 1.5", servers=1),
        "The client waits for 1.5 s, but a retry that starts after 1 s is given a "
        "whole second.",
        "Beyer et al. 2016, chapter 22",
    ),
    *SHOWN,
)
