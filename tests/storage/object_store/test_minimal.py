"""The minimal object store, and the tasks that the labs set."""

from __future__ import annotations

from dataclasses import replace
from itertools import combinations
from random import Random

import pytest

from lessons.check import sweep
from lessons.minimal import object_store as minimal
from lessons.sim import Simulation, script
from lessons.storage.object_store.data import gf256
from lessons.storage.object_store.study.checks.invariants import DisksMatchMetadata
from lessons.storage.object_store.study.checks.observation import DISKS
from lessons.storage.object_store.study.minimal_scenarios import (
    SWEEP,
    cluster,
    interrupted_put,
    stalled_put,
)


def violated(sim: Simulation) -> str | None:
    return sim.violation.invariant if sim.violation else None


def damaged_store(events: str, design: str = "correct") -> Simulation:
    sim = cluster(design=design)
    sim.apply(script("0.01 alice put v1; 0.1 d2 wipe; 0.12 d3 corrupt; 0.15 bob get"))
    sim.apply(script(events))
    sim.run(until=5.0)
    return sim


def test_field_arithmetic_agrees_with_the_full_package() -> None:
    for a in range(1, 256):
        assert minimal.reciprocal(a) == gf256.power(a, -1)
        for b in range(0, 256, 5):
            assert minimal.multiply(a, b) == gf256.multiply(a, b)


@pytest.mark.parametrize("size", [0, 1, 4, 13])
def test_any_four_fragments_suffice_and_three_do_not(size: int) -> None:
    data = Random(size).randbytes(size)
    fragments = minimal.encode(data)
    for kept in combinations(range(6), 4):
        assert minimal.decode({i: fragments[i] for i in kept}, size) == data
    with pytest.raises(minimal.TooFewFragments):
        minimal.decode(dict(enumerate(fragments[:3])), size)


def test_an_interrupted_put_destroys_the_object_only_if_it_overwrites() -> None:
    naive = interrupted_put("overwrites in place")
    naive.run(until=0.3)
    assert violated(naive) == "ObjectsAreIntact"
    assert interrupted_put("correct").run(until=0.3).history()[-1].value == "v1"


def test_the_epoch_check_rejects_a_put_whose_files_were_collected() -> None:
    naive = stalled_put("no epoch check")
    correct = stalled_put("correct")
    naive.run(until=0.3)
    correct.run(until=0.3)
    assert violated(naive) == "ObjectsAreIntact"
    assert violated(correct) is None
    assert correct.state["alice"].status[0] == "commit rejected"


def test_only_one_of_two_concurrent_conditional_puts_succeeds() -> None:
    sim = cluster()
    sim.apply(script("0.1 alice create v1; 0.101 bob create v2"))
    assert [op.value for op in sim.run(until=0.5).history()] == ["ok", "exists"]


def test_the_invariants_hold_under_random_faults() -> None:
    assert not sweep(SWEEP, range(10)).failures


@pytest.mark.extended
@pytest.mark.parametrize("design", ["overwrites in place", "no epoch check"])
def test_the_sweep_finds_the_naive_designs(design: str) -> None:
    assert sweep(replace(SWEEP, parameters={"design": design}), range(15)).failures


def test_a_crash_makes_the_report_unavailable_but_a_wipe_loses_it() -> None:
    sim = damaged_store("0.3 crash d1; 0.6 bob get; 0.9 restart d1; 1.2 bob get")
    assert [op.outcome for op in sim.trace.history()[-2:]] == ["fail", "ok"]
    assert violated(sim) is None
    assert violated(damaged_store("0.3 d1 wipe")) == "ObjectsAreIntact"


def test_every_disk_can_be_wiped_if_repairs_keep_up() -> None:
    events = [
        f"{i}.3 repair round; {i}.7 {DISKS[i]} wipe; {i}.8 {DISKS[i + 3]} wipe"
        for i in range(3)
    ]
    sim = damaged_store("; ".join(events) + "; 4 repair round")
    assert violated(sim) is None
    assert DisksMatchMetadata(sim) is None


@pytest.mark.parametrize(
    ("design", "expected"), [("correct", None), ("no epoch check", "ObjectsAreIntact")]
)
def test_a_round_between_upload_and_commit(design: str, expected: str | None) -> None:
    sim = damaged_store(
        "0.3 alice upload v2; 0.6 repair round; 0.9 alice commit", design
    )
    assert violated(sim) == expected


def test_the_shared_invariant_sees_a_missing_file_of_the_minimal_store() -> None:
    sim = cluster()
    sim.apply(script("0.01 alice put v1; 0.2 bob get"))
    sim.run(until=0.15)
    disk = sim.world.machines["d1"].disk
    disk.remove(*disk.files())
    sim.run(until=0.3)
    assert violated(sim) == "FragmentsAreStored"
