"""Wrong designs of the minimal module, each with a short case that exposes it."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace

from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.file_system import (
    TIMEOUT,
    Ack,
    CatchUp,
    ChunkServer,
    Fetch,
)
from lessons.node import TimedOut
from lessons.sim import Simulation, script
from lessons.storage.file_system.study.minimal_scenarios import (
    SERVERS,
    NoLeaseServer,
    cluster,
    long_pause,
    primary_crashes,
)


class IgnoresVersions(ChunkServer):
    """Takes a lease as proof that all of its replicas are current."""

    def is_current(self, handle: int) -> bool:
        has_lease = self.monotonic < self.lease_until
        return has_lease


class CopiesOnlySerial(ChunkServer):
    """Adopts the source's serial number, and leaves the data to the retry."""

    async def on_catch_up(self, sender: str, request: CatchUp) -> None:
        with suppress(TimedOut):
            fetch = Fetch(request.handle)
            theirs = await self.call(request.source, fetch, timeout=TIMEOUT)
            ours = self.load(request.handle)
            if theirs.version == ours.version and theirs.serial > ours.serial:
                self.save(request.handle, replace(ours, serial=theirs.serial))
                self.reply(Ack())


def server_returns(design: type[ChunkServer]) -> Simulation:
    """c3 misses a write, restarts, and receives a read from Bob."""
    sim = cluster(design=design, servers=SERVERS[:3])
    events = (
        "0.01 alice write 0 old; 0.08 bob read 0 3; 0.1 crash c3; 0.15 alice write 0 "
        "new; 0.8 restart c3; 0.85 bob read 0 3"
    )
    sim.apply(script(events))
    return sim


SHOWN = (
    Counterexample(
        "serves reads without a lease",
        NoLeaseServer,
        ChunkServer,
        "NoStaleReads",
        SimulationCheck(long_pause, 1.1),
        "c3 is paused during a write, and answers Bob before its next heartbeat.",
        "Ghemawat et al. 2003, section 2.7.1, where GFS accepts this risk",
    ),
    Counterexample(
        "checks the lease but not the version",
        IgnoresVersions,
        ChunkServer,
        "NoStaleReads",
        SimulationCheck(server_returns, 1.1),
        "c3 restarts and gets a new lease, which says nothing about the write "
        "that it has missed.",
        "Ghemawat et al. 2003, section 4.5",
    ),
    Counterexample(
        "catches up without copying the data",
        CopiesOnlySerial,
        ChunkServer,
        "ReplicasAreIdentical",
        SimulationCheck(primary_crashes, 0.71),
        "The primary crashes in mid-write. c3 skips the unacknowledged mutation, "
        "but c2 keeps it.",
        "GFS allows such inconsistent regions: Ghemawat et al. 2003, section 2.7",
    ),
)
