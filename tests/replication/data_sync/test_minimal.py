"""The minimal replica."""

from __future__ import annotations

from importlib import import_module

import pytest

from lessons.check import sweep
from lessons.classroom import check_edit
from lessons.minimal.data_sync import Changes, GetChanges, Replica
from lessons.replication.data_sync.study.checks import naive
from lessons.replication.data_sync.study.checks.scenarios import SWEEPS
from lessons.replication.data_sync.study.minimal_checks import busy_devices
from lessons.replication.data_sync.study.minimal_scenarios import (
    DEVICES,
    devices,
)
from lessons.sim import Simulation, script
from tests.edits import edited


def after_conflict(steps: str, design: type[Replica] = Replica) -> Simulation:
    sim: Simulation = devices(design=design)
    opening = (
        "0.1 phone write milk oat; 0.2 laptop pull phone; 0.5 phone delete milk; "
        "0.6 phone write tent small; 0.7 tablet write tent large; 1.5 phone pull tablet"
    )
    sim.apply([*script(opening), *script(steps)])
    sim.run(until=9)
    return sim


def read(sim: Simulation, device: str, key: str) -> list[str]:
    node = sim.node(device)
    assert isinstance(node, Replica)
    return node.read(key)


def test_a_write_after_a_merge_resolves_the_conflict_everywhere() -> None:
    sim = after_conflict(
        "2 phone write tent medium; 3 tablet pull phone; 4 laptop pull tablet"
    )
    assert [read(sim, device, "tent") for device in DEVICES] == [["medium"]] * 3
    assert sim.violation is None


def test_a_write_replaces_only_the_versions_that_its_device_has_seen() -> None:
    sim = after_conflict("2 tablet write tent huge; 3 phone pull tablet")
    assert read(sim, "phone", "tent") == ["small", "huge"]


def test_three_concurrent_writes_survive_a_restart() -> None:
    sim = after_conflict(
        "2 laptop write tent huge; 3 phone pull laptop; 4 crash phone; 5 restart phone"
    )
    assert read(sim, "phone", "tent") == ["small", "large", "huge"]


def test_an_edit_survives_a_concurrent_deletion() -> None:
    sim = after_conflict("2 laptop write milk soya; 3 phone pull laptop")
    assert read(sim, "phone", "milk") == ["soya"]
    assert sim.violation is None


@pytest.mark.parametrize(
    ("design", "invariant"),
    [(naive.LwwReplica, "NoLostEdits"), (naive.ErasingReplica, "NoResurrection")],
)
def test_the_naive_designs_fail(design: type[Replica], invariant: str) -> None:
    violation = after_conflict("2 phone pull laptop", design).violation
    assert violation is not None
    assert violation.invariant == invariant


def test_a_feed_that_omits_records_violates_an_invariant() -> None:
    class OmitsRecords(Replica):
        def on_get_changes(self, sender: str, request: GetChanges) -> None:
            self.reply(Changes({}, self.sequence))

    sim = busy_devices(1, OmitsRecords)
    sim.run(until=5)
    assert sim.violation is not None
    assert sim.violation.invariant in ("CheckpointIsSafe", "Convergence")


@pytest.mark.extended
def test_the_invariants_hold_under_random_faults() -> None:
    assert not sweep(SWEEPS["minimal"], range(20)).failures


@pytest.mark.extended
def test_a_failing_random_run_is_drawn_with_records_and_checkpoints() -> None:
    with edited("data_sync", "Replica", "> request.since", "> request.since + 1"):
        view = import_module("lessons.replication.data_sync.study.minimal_view")
        report = check_edit("data_sync", **view.TIMELINE_VIEW)
        html = report.html()
    assert report.outcome == "violated", report
    assert "cannot draw" not in html
    assert "up to #" in html
