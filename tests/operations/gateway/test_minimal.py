"""The minimal gateway satisfies the chapter's invariants."""

from dataclasses import replace
from functools import partial
from random import Random
from typing import Any

import pytest

from lessons.check import sweep
from lessons.minimal import gateway as minimal
from lessons.operations.gateway.study.checks import invariants
from lessons.operations.gateway.study.minimal_checks import FAULTS_SWEEP
from lessons.operations.gateway.study.minimal_scenarios import (
    NoBreakers,
    NoBudget,
    faulty_shop,
    small_shop,
)
from lessons.operations.gateway.study.view import meters
from lessons.sim import script
from tests.effort import FURTHER


@pytest.mark.parametrize(
    "seeds", [range(10), pytest.param(range(10, 200), marks=FURTHER)]
)
def test_invariants_hold_under_faults(seeds: range) -> None:
    assert not sweep(FAULTS_SWEEP, seeds).failures


def test_sweep_detects_unlimited_retries() -> None:
    naive = replace(FAULTS_SWEEP, build=partial(faulty_shop, design=NoBudget))
    assert any(sweep(naive, [seed]).failures for seed in range(20))


def test_longest_prefix_of_whole_segments_wins() -> None:
    routes = {"/": "home", "/api": "api", "/api/users": "users"}
    for path, service in invariants.SERVICES.items():
        assert minimal.find_service(routes, path) == service
    assert minimal.find_service({"/api": "api"}, "/apikeys") is None


def test_token_bucket_gives_exact_rate_and_wait() -> None:
    bucket: Any = minimal.TokenBucket
    assert invariants.RateWithinBound(bucket) is None
    assert invariants.RetryAfterIsExact(bucket) is None


def test_two_choices_takes_the_busier_server_only_if_drawn_twice() -> None:
    servers = [minimal.Upstream("idle"), minimal.Upstream("busy", outstanding=5)]
    rng = Random(1)
    chosen = [minimal.two_choices(servers, rng).name for _ in range(1000)]
    assert 200 < chosen.count("busy") < 300


def test_breaker_admits_one_probe_and_ignores_late_results() -> None:
    breaker = minimal.CircuitBreaker(threshold=1)
    late = breaker.acquire()
    breaker.release(0.0, breaker.acquire(), False)
    assert not breaker.admits(0.9)
    assert breaker.admits(1.0)
    probe = breaker.acquire()
    breaker.release(1.1, late, True)
    assert not breaker.admits(1.1)
    breaker.release(1.2, probe, None)
    assert breaker.admits(1.2)
    breaker.release(1.3, breaker.acquire(), True)
    assert breaker.state == "closed"


def test_each_defence_has_its_effect() -> None:
    def run(actions: str = "", until: float = 1.5, **settings: Any) -> dict[str, Any]:
        sim = small_shop(**settings)
        sim.apply(script(f"0.3 s1 fail{actions}"))
        return meters(sim.run(until))

    assert run(attempts=1)["errors"] == 3
    assert run(attempts=1, design=NoBreakers)["errors"] == 15
    assert run(utilization=1.5)["p99, ms"] == 747
    assert run(utilization=1.5, rate=20, burst=5)["p99, ms"] == 282
    burst = partial(run, "; 1.5 users burst 50", 3.0, utilization=0)
    assert burst()["calls"] == 53
    sim = small_shop(design=NoBudget, utilization=0)
    sim.apply(script("0.3 s1 fail; 1.5 users burst 50"))
    assert "64 calls for 50 requests" in str(sim.run(3.0).violation)
