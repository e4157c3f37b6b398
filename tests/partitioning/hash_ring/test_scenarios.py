"""Adding a cache floods the database with modulo hashing, but not with a ring."""

from __future__ import annotations

from pathlib import Path

import pytest

from lessons.check import assert_invariants
from lessons.partitioning.hash_ring import HashRing, Jump, Modulo, Placement, Rendezvous
from lessons.partitioning.hash_ring.study.checks.scenarios import (
    BoundedMisses,
    Monotone,
    cache_run,
)
from lessons.trace import Sent

SEEDS = range(40)


@pytest.mark.extended
@pytest.mark.parametrize(("rule", "least"), [(Monotone, 40), (BoundedMisses, 35)])
def test_modulo_violates_both_invariants_for_most_seeds(
    rule: object, least: int
) -> None:
    traces = [
        cache_run(seed, Modulo, invariants=[rule]).run(until=30) for seed in SEEDS
    ]  # type: ignore[list-item]
    assert sum(trace.violation is not None for trace in traces) >= least


@pytest.mark.extended
@pytest.mark.parametrize("by", [HashRing, Jump, Rendezvous])
def test_consistent_placements_are_monotone_for_every_seed(
    by: type[Placement],
) -> None:
    for seed in SEEDS:
        assert_invariants(cache_run(seed, by).run(until=30))


@pytest.mark.extended
def test_the_ring_rarely_causes_too_many_misses() -> None:
    traces = [
        cache_run(seed, HashRing, invariants=[BoundedMisses]).run(until=30)
        for seed in SEEDS
    ]
    assert (
        sum(trace.violation is not None for trace in traces) <= 2
    )  # With only 12 keys, the new cache may get 7 of them by chance.


def test_every_key_is_read_twice_and_answered() -> None:
    sim = cache_run(3, HashRing)
    trace = sim.run(until=30)
    assert len(trace.only(Sent, node="web")) == 24
    assert sim.state["web"].caches == 4 and 12 <= sim.state["database"].asked <= 24


@pytest.mark.parametrize("by", [Modulo, HashRing])
def test_the_transcript_matches_the_golden_file(by: type[Placement]) -> None:
    golden = Path(__file__).with_name("golden") / f"{by.__name__.lower()}.txt"
    assert (
        cache_run(2, by, caches=2, keys=3, invariants=()).run(until=30).transcript()
        + "\n"
        == golden.read_text()
    )
