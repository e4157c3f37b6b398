"""Tests of the compacted log, its transfer in pages, and full disks."""

from random import Random

import pytest

from lessons.agreement.multi_region import RegionEntry, RegionLog
from lessons.agreement.multi_region.messages import RegionWrite
from lessons.agreement.multi_region.study.checks.invariants import confirmed, lost
from lessons.node import MemoryDisk, RequestId
from tests.agreement.multi_region.test_failover import node, primary, ran
from tests.effort import one_in


def test_compaction_keeps_exactly_the_entries_that_are_needed():
    rng = Random(1)
    disk = MemoryDisk()
    history = []
    for _ in range(40):
        start = len(history)
        for index in range(start + 1, start + rng.randint(2, 9)):
            id = RequestId(f"s{rng.randrange(8)}", index)
            value = rng.choice([None, "v"])
            history.append(RegionEntry(1, index, rng.choice("abcdefg"), value, id))
        log = RegionLog(disk, "log", retention=5)
        log.append(history[start:])
        by_key = {entry.key: entry for entry in history}
        by_session = {entry.id.session: entry for entry in history}
        needed = {*by_key.values(), *by_session.values(), *history[-5:]}
        assert set(log.entries()) == needed
        assert all(log.find(key) == entry for key, entry in by_key.items())


def test_deleted_key_is_absent_after_a_failover():
    sim = ran("2 alice write; 2.5 alice delete; 3 crash east", 8.0)
    alice = node(sim, "alice")
    read = alice.spawn(alice.regions.read("alice"))
    sim.run(12.0)
    assert len(confirmed(sim)) == 2 and read.result() is None


def test_late_duplicate_does_not_overwrite_a_newer_write():
    old = RegionWrite("x", "old", RequestId("a", 1), (0, 0))
    new = [RegionWrite("x", "new", RequestId("b", n), (0, 0)) for n in range(1, 6)]
    writes = [(2.0, "east", write) for write in (old, *new, old)]
    sim = ran("", 4.0, writes, retention=2)
    assert len(node(sim, "post").answers) == 7
    assert node(sim, "east").log.find("x").value == "new"


def test_primary_with_a_full_disk_hands_over():
    sim = ran("2 limit_disk east 0; 2.1 alice write", 10.0)
    assert primary(sim) == "west 2"
    assert len(confirmed(sim)) == 1 and not lost(sim)


@pytest.mark.extended
@pytest.mark.parametrize("retention", one_in(2, [10, 10_000]))
@pytest.mark.parametrize("failover", [False, True])
def test_log_larger_than_a_message_is_shipped_in_pages(retention, failover):
    sim = ran("1.9 crash west", 2.0, retention=retention, users=())
    east = node(sim, "east")
    for number in range(200):
        east.add_entry(f"key{number % 90}", f"{number:050000}", None)
    sim.run(4.0)
    if failover:  # Only west can take over, and it must fetch the log from europe.
        sim.faults.crash("east")
        sim.faults.cut("europe", "store")
    sim.faults.restart("west")
    sim.run(16.0)
    assert primary(sim).startswith("west" if failover else "east")
    for number in range(110, 200):
        assert int(node(sim, "west").log.find(f"key{number % 90}").value[-9:]) == number


@pytest.mark.extended
@pytest.mark.long
def test_100_000_keys_are_replicated_and_survive_a_failover():
    sim = ran("", 2.0, users=())
    east = node(sim, "east")
    expected = {f"key{number}": f"value{number}" for number in range(100_000)}
    for count, (key, value) in enumerate(expected.items(), start=1):
        east.add_entry(key, value, None)
        if count % 500 == 0:
            sim.run(sim.now + 0.2)
    sim.run(sim.now + 2.0)
    sim.faults.crash("east")
    assert sim.run(sim.now + 10.0).violation is None
    assert primary(sim) == "west 2"
    for name in ("west", "europe"):
        log = node(sim, name).log
        held = {entry.key: entry.value for entry in log.entries() if entry.key}
        assert held == expected
        assert all(log.find(key).value == held[key] for key in list(held)[::1000])
