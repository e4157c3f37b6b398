"""The minimal cache and its figures."""

from __future__ import annotations

from functools import partial
from typing import Any

import pytest

from lessons.check import sweep
from lessons.minimal.cache import CacheNode, LRUCache, Record
from lessons.replication.cache.study.checks.naive import LeasePerMiss, PlainCache
from lessons.replication.cache.study.checks.scenarios import SWEEPS
from lessons.replication.cache.study.figures import interleavings, replay
from lessons.replication.cache.study.minimal_scenarios import (
    busy_shop,
    shop,
    three_misses,
)
from lessons.replication.cache.study.traces import best, hits, zipf
from lessons.sim import Simulation, script


def during_load(actions: str, until: float, **settings: Any) -> Simulation:
    sim: Simulation = shop(**settings)
    sim.apply([*script("0.01 alice read"), *script(actions)])
    sim.run(until=until)
    return sim


def test_lru_agrees_with_the_full_package() -> None:
    trace = zipf(100, 2000)
    cache = LRUCache(capacity=6 * 20)
    count = 0
    for key in trace:
        if cache.get(key, now=0) is None:
            cache.put(key, Record("", 1), expires=1)
        else:
            count += 1
    assert count == hits(trace, 20, "lru")


def test_sizes_are_counted_through_overwrites_evictions_and_expiry() -> None:
    cache = LRUCache(capacity=6)
    for key in "aabc":
        cache.put(key, Record("1", 1), expires=5)
    cache.put("d", Record("123", 1), expires=5)
    assert list(cache.entries) == ["c", "d"]
    cache.put("c", Record("too large", 2), expires=5)
    assert list(cache.entries) == ["d"]
    assert cache.get("d", now=5) is None
    assert cache.used == 0


@pytest.mark.parametrize(("design", "queries"), [(CacheNode, 1), (LeasePerMiss, 3)])
def test_one_lease_per_key_prevents_a_stampede(
    design: type[CacheNode], queries: int
) -> None:
    sim = three_misses(design)
    sim.set_invariants(())
    sim.run(until=1)
    assert sim.state["database"].queries == queries
    assert sim.state["carol"].status == "read 10"


def test_another_reader_takes_over_when_the_lease_holder_crashes() -> None:
    sim = shop()
    sim.apply(script("0.01 alice read; 0.1 crash alice; 0.2 bob read"))
    sim.run(until=4)
    assert sim.state["bob"].status == "read 10"
    assert sim.state["database"].queries == 2


def test_a_lost_delete_leaves_the_old_price() -> None:
    sim = during_load("0.1 cut bob cache; 1.3 bob write 12; 2.5 carol read", 5)
    assert sim.state["carol"].status == "read 10"
    assert sim.state["bob"].status == "timed out"
    assert sim.violation is None


def test_a_short_lease_never_fills_the_cache() -> None:
    sim = during_load("1.3 bob read; 2.5 carol read", 4, lease_time=0.5)
    assert sim.state["database"].queries == 3
    assert sim.state["cache"].entry is None


@pytest.mark.extended
def test_the_sweep_separates_the_plain_cache_from_the_leased_one() -> None:
    assert not sweep(SWEEPS["minimal"], range(20)).failures
    assert sweep(partial(busy_shop, design=PlainCache), range(10), until=4.0).failures


def test_the_figures_match_the_text() -> None:
    policies = ("FIFO", "LRU", "OPT")
    totals = [sum(hit for _, hit in replay("ABCADABC", 3, p)) for p in policies]
    assert totals == [1, 2, best(list("ABCADABC"), 3)]
    stale = [row[0] for row in interleavings().rows if "stale" in str(row[1])]
    assert stale == ["query, UPDATE, DELETE, set"]
