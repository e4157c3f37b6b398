"""Tests of the server: group commit, write stalls, paging and deduplication."""

from __future__ import annotations

from dataclasses import replace

import pytest

from lessons.node import ErrorReply, Node, RequestId, read_pages
from lessons.sim import Constant, DiskModel, Link, Simulation
from lessons.storage.storage_engine import EngineOptions
from lessons.storage.storage_engine.server import (
    EngineServer,
    ReadRow,
    RowRead,
    ScanRows,
    WriteRows,
)
from lessons.storage.storage_engine.study.checks.scenarios import (
    AllWritesComplete,
    writers,
)
from lessons.storage.storage_engine.study.checks.workload import SMALL, Writer
from lessons.trace import Delivered, Fired

ID = RequestId("alice", 1)
SLOW = DiskModel(sync=0.005)


def served(
    options: EngineOptions | None = None, writers: int = 1, batches: int = 5
) -> Simulation:
    """A server, and writers that write without a pause."""
    sim = Simulation(1, network=Link(Constant(0.001)), disk=SLOW)
    sim.add("db", EngineServer, options=options)
    for number in range(writers):
        rows = [{f"{number}": str(value)} for value in range(batches)]
        sim.add(f"w{number}", Writer, batches=rows, timeout=9.0)
    return sim


def syncs(sim: Simulation) -> int:
    return sum(event.name == "group_commit" for event in sim.trace.only(Fired))


def test_concurrent_writers_share_a_sync() -> None:
    alone, crowd = served(), served(writers=20)
    alone.run(until=2.0), crowd.run(until=2.0)  # type: ignore[func-returns-value]
    assert syncs(alone) == 5 and syncs(crowd) <= 6, (
        "20 writers need hardly more syncs than one"
    )


def test_sync_interval_acknowledges_without_waiting() -> None:
    sim = served(EngineOptions(sync_interval=1.0))
    sim.run(until=0.1)
    assert sim.state["w0"].acked == 5 and syncs(sim) == 0
    sim.run(until=2.0)
    assert syncs(sim) == 1


def test_writes_stall_when_compaction_is_behind() -> None:
    sim = served(
        replace(SMALL, memtable_size=2, l0_stop_trigger=2), writers=5, batches=20
    )
    sim.run(until=5.0)
    assert sim.state["w4"].acked == 20
    assert "write_stall" in sim.trace.transcript()


@pytest.mark.parametrize("seed", range(3))
def test_stalled_writes_complete_when_a_full_disk_has_room_again(
    seed: int,
) -> None:
    sim = writers(seed)
    assert sim.run(until=1.2).violation is None and AllWritesComplete(sim) is None


class Caller(Node):
    """Sends one request, and stores the reply."""

    def __init__(self, payload: object) -> None:
        self.payload = payload

    async def start(self) -> None:  # type: ignore[override]
        """Send the request."""
        self.reply = await self.call("db", self.payload)


def test_invalid_requests_are_rejected() -> None:
    sim = served()
    sim.add("a", Caller, payload=WriteRows(((b"k", b"v"), (bytes(2**17), b"v")), ID))
    sim.add("b", Caller, payload=ScanRows(limit=1001))
    sim.add("c", Caller, payload=ReadRow(bytes(2**17)))
    sim.run(until=1.0)
    replies = [sim.node(name).reply for name in "abc"]  # type: ignore[attr-defined]
    assert all(isinstance(reply, ErrorReply) for reply in replies)
    assert sim.node("db").engine.get(b"k") is None  # type: ignore[attr-defined]


def test_read_waits_until_its_value_is_durable() -> None:
    sim = Simulation(1, network=Link(Constant(0.001)), disk=SLOW)
    sim.add("db", EngineServer)
    sim.add("a", Caller, payload=WriteRows(((b"k", b"v"),), ID))
    sim.add("b", Caller, payload=ReadRow(b"k"))
    trace = sim.run(until=1.0)
    (read,) = (
        event for event in trace.only(Delivered) if isinstance(event.message, RowRead)
    )
    assert read.message.value == b"v" and read.time >= 0.005


@pytest.mark.extended
def test_sweep_injects_every_fault() -> None:
    transcript = "".join(writers(seed).run(until=1.2).transcript() for seed in range(8))
    for word in ("sync_failed", "is full", "writes: ", "slow_disk", "write_stall"):
        assert word in transcript, word


@pytest.mark.parametrize("reverse", [False, True])
def test_paged_scan_returns_every_row_once(reverse: bool) -> None:
    rows = [(b"%02d" % number, b"v") for number in range(10)]
    found = []

    class Scanner(Node):
        async def start(self) -> None:  # type: ignore[override]
            await self.call("db", WriteRows(tuple(rows), ID))
            scan = ScanRows(b"01", b"09", limit=3, reverse=reverse)
            pairs = await read_pages(
                lambda cursor: self.call("db", replace(scan, cursor=cursor))
            )
            found.extend(pairs)

    sim = served(writers=0)
    sim.add("alice", Scanner)
    sim.run(until=1.0)
    assert found == sorted(rows[1:9], reverse=reverse)
