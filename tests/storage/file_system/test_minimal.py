"""The minimal file system, and the tasks that the labs set."""

from __future__ import annotations

import pytest

from lessons.check import sweep
from lessons.minimal.file_system import ChunkServer, split
from lessons.sim import Simulation, script
from lessons.storage.file_system.study.minimal_scenarios import (
    SERVERS,
    SWEEP,
    NoLeaseServer,
    NoPrimaryServer,
    cluster,
    long_pause,
    primary_crashes,
    two_writers,
)


def after_missed_write(
    actions: str, until: float, design: str = "correct"
) -> Simulation:
    sim = cluster(design=ChunkServer if design == "correct" else NoLeaseServer)
    sim.apply(script("0.01 alice write 0 bluebirdsong; 0.15 bob read; 0.2 crash c3"))
    sim.apply(script(f"0.25 alice write 0 grey; {actions}"))
    sim.run(until)
    return sim


def reads(sim: Simulation) -> list[str]:
    history = sim.trace.history()
    return [op.value for op in history if op.name == "read" and op.outcome == "ok"]


def violated(sim: Simulation) -> str | None:
    return sim.violation.invariant if sim.violation else None


def test_a_range_is_split_at_chunk_boundaries() -> None:
    assert list(split("/a", 6, 5)) == [("/a#0", 6, 2), ("/a#1", 0, 3)]
    assert list(split("/a", 0, 8)) == [("/a#0", 0, 8)]
    assert list(split("/a", 3, 0)) == []


def test_unwritten_bytes_read_as_zeros() -> None:
    sim = cluster()
    sim.apply(script("0.01 alice write 7 ab; 0.3 bob read 5 13"))
    sim.run(until=0.5)
    assert reads(sim) == ["··ab" + "·" * 9]


@pytest.mark.parametrize(
    ("design", "expected", "invariant"),
    [
        (ChunkServer, ["BBBB", "BBBB"], None),
        (NoPrimaryServer, ["BBBB", "AAAA"], "ReadersAgree"),
    ],
)
def test_concurrent_writes_need_a_primary(
    design: type[ChunkServer], expected: list[str], invariant: str | None
) -> None:
    sim = two_writers(design)
    sim.run(until=0.2)
    assert reads(sim) == expected
    assert violated(sim) == invariant


def test_a_lagging_replica_catches_up_before_the_next_write() -> None:
    sim = primary_crashes()
    sim.run(until=1.0)
    assert sim.state["c2"].replicas == sim.state["c3"].replicas
    assert sim.state["c3"].replicas[1].serial == 3
    assert violated(sim) is None


@pytest.mark.parametrize(
    ("design", "invariant"), [(ChunkServer, None), (NoLeaseServer, "NoStaleReads")]
)
def test_a_paused_server_needs_its_lease(
    design: type[ChunkServer], invariant: str | None
) -> None:
    sim = long_pause(design)
    sim.run(until=1.1)
    assert violated(sim) == invariant


def test_a_version_is_not_confirmed_if_an_excluded_server_renews_its_lease() -> None:
    # At 0.6 s the master starts a version without c3, which returns just then.
    for delay in range(8):
        sim = cluster(servers=SERVERS[:3])
        sim.apply(script("0.01 alice write 0 old; 0.08 bob read 0 3; 0.09 pause c3"))
        sim.apply(script("0.5 alice write 0 new; 0.7 bob read 0 3"))
        sim.at(0.604 + delay / 500).resume("c3")
        sim.run(until=1.0)
        assert violated(sim) is None


def test_a_write_under_an_old_version_is_fenced() -> None:
    sim = long_pause()
    sim.at(1.2).ask("bob", "write", [0, "bob"])  # Bob has cached version 1.
    sim.run(until=1.6)
    replica = sim.state["c1"].replicas[1]
    assert (replica.data, replica.serial) == (b"bob", 3)


def test_a_restarted_master_keeps_its_metadata() -> None:
    sim = cluster()
    sim.apply(script("0.01 alice write 0 text; 0.1 crash master; 0.2 restart master"))
    sim.at(0.3).ask("bob", "read")
    sim.run(until=0.6)
    assert reads(sim) == ["text"]


@pytest.mark.extended
def test_the_invariants_hold_under_random_faults() -> None:
    assert not sweep(SWEEP, range(15)).failures


@pytest.mark.parametrize(
    ("design", "invariant"), [("correct", None), ("no heartbeat lease", "NoStaleReads")]
)
def test_a_stale_server_that_cannot_reach_the_master(
    design: str, invariant: str | None
) -> None:
    actions = "1 cut c3 master; 2 restart c3; 3 bob read"
    sim = after_missed_write(actions, 4, design=design)
    assert violated(sim) == invariant
    if invariant is None:
        assert reads(sim) == ["blue", "grey"]


def test_a_stale_replica_does_not_replace_the_current_ones() -> None:
    sim = after_missed_write("1 restart c3; 2 crash c1; 3 crash c2; 4 bob read", 5)
    assert reads(sim) == ["blue"]
    sim.at(5).restart("c2")
    sim.run(until=6)
    assert reads(sim) == ["blue", "grey"]


def test_cached_locations_outlive_the_master_only_briefly() -> None:
    sim = after_missed_write("1 crash master; 2 alice write 0 more; 3 alice read", 4)
    assert sim.state["c1"].replicas[1].data == b"morebird"
    assert reads(sim) == ["blue"]
