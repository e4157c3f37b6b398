"""Runs in which the replicas of one chunk fail together, and their final checks."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from itertools import cycle, permutations
from random import Random
from string import ascii_lowercase

from lessons.check import Delivers, Sweep, input_sweep, invariant
from lessons.check.observing import visible_writes
from lessons.check.scripted_peers import Scripted
from lessons.check.sweeps.liveness import eventually
from lessons.check.sweeps.phases import plan_phases
from lessons.minimal.file_system import (
    Ack,
    CatchUp,
    Chunk,
    ChunkServer,
    Fetch,
    FileClient,
    Replica,
)
from lessons.node import message
from lessons.sim import (
    DiskModel,
    Link,
    LogNormal,
    Network,
    Simulation,
    State,
    Uniform,
    script,
)
from lessons.storage.file_system.study.minimal_scenarios import (
    INVARIANTS,
    SERVERS,
    AuditedUser,
    WatchedMaster,
    WatchedServer,
    cluster,
)

PHASES_END = 2.0  # Seconds.
NETWORKS = (
    Link(Uniform(0.001, 0.005)),
    Link(Uniform(0.008, 0.016)),
    Link(LogNormal(0.002, 1.8), loss=0.03),
)


class BusyUser(AuditedUser):
    """Keeps using the first chunk. ``write_share`` of its operations are writes."""

    def __init__(self, nearest: str, write_share: float) -> None:
        super().__init__(nearest)
        self.write_share = write_share

    async def session(self) -> None:
        """Read and write until just after the last fault."""
        letters = cycle(self.rng.sample(ascii_lowercase, 26))
        end = self.monotonic + PHASES_END + 0.1
        while self.monotonic < end:
            if self.rng.random() < self.write_share:
                await self.ask_write(self.rng.randrange(3), 2 * next(letters))
            else:
                await self.ask_read()
            await self.sleep(self.rng.uniform(0, 0.15))


@message
class LeftOut:
    """The replicas on ``chunk.servers`` have just become stale."""

    name: str
    chunk: Chunk


class TellingMaster(WatchedMaster):
    """Tells Carol when it leaves servers out. A random read would rarely ask them."""

    def save(self, name: str, chunk: Chunk) -> None:
        """Save the metadata, and report any server that it no longer lists."""
        old = self.chunks.get(name, chunk)
        super().save(name, chunk)
        if stale := tuple(each for each in old.servers if each not in chunk.servers):
            self.send("carol", LeftOut(name, replace(old, servers=stale)))


class OutdatedReader(FileClient):
    """Stands for the clients that have cached the location of a stale replica."""

    async def on_left_out(self, sender: str, news: LeftOut) -> None:
        """Keep trying to read from it. ``NoStaleReads`` judges any reply."""
        for _ in range(20):
            self.cache[news.name] = news.chunk
            attempt = self.spawn(self.read_chunk(news.name, 0, 4))
            await self.sleep(0.08)
            attempt.cancel()


def failing_replicas(seed: int) -> Simulation:
    """Several servers fail at once in each phase. Their clocks are slow, and jump."""
    rng = Random(seed)
    network = rng.choice(NETWORKS)
    disk = DiskModel(keep=0.0)
    sim = Simulation(seed, network=network, disk=disk, invariants=INVARIANTS)
    servers = SERVERS[: rng.choice((2, 3, 3))]
    sim.add("master", TellingMaster, servers=servers)
    sim.add(servers, WatchedServer)
    sim.add("carol", OutdatedReader)
    for name, share in (("alice", 0.8), ("bob", rng.choice((0.2, 0.8)))):
        sim.add(name, BusyUser, nearest=rng.choice(servers), write_share=share)
    for name in servers:
        sim.at(0.0).drift_clock(name, 0.905)
        sim.at(rng.uniform(0, PHASES_END)).step_clock(name, -1.0)
    period = (rng.uniform(0.1, 0.25), PHASES_END)
    plan_phases(sim, rng, servers, "master", period, timeout=0.5)
    return sim


@invariant("A server that the master lists for a chunk never holds a stale replica.")
def ListedReplicasAreCurrent(state: State) -> str | None:
    """Report the first such replica. Clients would notice only when none is left."""
    for master in state.watching("chunks"):
        for name, chunk in master.chunks.items():
            for server in state.watching("replicas"):
                replica = server.replicas.get(chunk.handle)
                is_stale = replica and replica.version < chunk.version
                if is_stale and server.name in chunk.servers:
                    return (
                        f"the master lists {server.name} for version {chunk.version} "
                        f"of {name}, but {server.name} has version {replica.version}"
                    )
    return None


def lossy_pipeline(seed: int, late_master: bool = False) -> Simulation:
    """No node fails, but any step of a write may be lost between the chunkservers.

    With ``late_master``, the master's messages to them may also arrive long after it
    has timed out. Fewer writes then complete, so both kinds of run are needed.
    """
    rng = Random(seed)
    servers = SERVERS[: rng.choice((2, 3))]
    lossy = replace(NETWORKS[0], loss=rng.uniform(0.05, 0.3))
    links = dict.fromkeys(permutations(servers, 2), lossy)
    if late_master:
        erratic = Link(LogNormal(0.01, rng.uniform(1.5, 3.0)))
        links |= {("master", name): erratic for name in servers}
    invariants = (*INVARIANTS, ListedReplicasAreCurrent)
    sim = Simulation(seed, network=Network(NETWORKS[0], links), invariants=invariants)
    sim.add("master", WatchedMaster, servers=servers)
    sim.add(servers, WatchedServer)
    for name, share in (("alice", 0.6), ("bob", 0.0)):
        sim.add(name, BusyUser, nearest=rng.choice(servers), write_share=share)
    for name in sim.kinds:  # Either end of a call may be the first to time out.
        sim.at(0.0).drift_clock(name, rng.choice((0.905, 1.0)))
    return sim


#: Races that random faults rarely produce. Each follows Alice's write of "old", and a
#: read by which Bob caches the chunk's locations. Heartbeats are 108 ms apart.
RACES = (
    # A lease reaches c3 during a pause, and has expired when c3 resumes.
    "0.11 pause c3; 0.15 alice write; 0.9 bob read; 0.92 resume c3",
    # c3's clock is slow, and the master leaves it out as early as it may.
    "0.1 drift_clock c3 0.905; 0.12 cut c3 master; 0.12 cut c2 c3; 0.513 alice write;"
    "0.63 bob read",
    # c3 renews its lease while the master is leaving it out.
    "0.09 pause c3; 0.5 alice write; 0.604 resume c3; 0.65 bob read",
    # The master forgets c3's lease in a crash.
    "0.12 cut c3 master; 0.12 cut c2 c3; 0.13 restart master; 0.2 alice write;"
    "0.45 bob read",
    # c3 is stale, and restarts without hearing from the master.
    "0.1 crash c3; 0.15 alice write; 0.8 cut c3 master; 0.8 restart c3; 0.81 bob read",
    # c3 misses a mutation, and then receives the next one of the same version.
    "0.1 alice write; 0.125 cut c1 c3; 0.125 cut alice master; 0.14 heal;"
    "0.14 cut alice master; 0.2 bob write 4 x; 0.5 heal",
    # Alice's first attempt arrives after her retry and her next write.
    "0.1 alice write; 0.126 delay alice c1 4 0.4; 0.35 alice write 0 two; 0.6 bob read",
    # Bob has to look the chunk up again at a master that has lost power.
    "0.15 restart master; 0.3 restart bob; 0.35 bob read",
    # Only c3 adopts version 2, and is left out when the master tries again.
    "0.1 cut c3 master; 0.1 cut master c1; 0.1 cut master c2; 0.1 cut c2 c3;"
    "0.3 alice write; 0.45 isolate c3; 0.46 restart master; 0.46 pause alice;"
    "0.47 heal; 0.47 isolate c3; 1 resume alice; 1.1 heal; 1.35 bob read",
    # Every server loses power after an acknowledged write.
    "0.1 alice write; 0.2 restart c1; 0.2 restart c2; 0.2 restart c3;"
    "0.2 restart master; 0.3 alice write 4 x; 0.6 bob read",
    # Two servers fail for good, one after the other.
    "0.1 crash c1; 0.1 alice write; 0.8 crash c3; 0.8 alice write 0 two; 0.9 bob read",
)


def race(seed: int) -> Simulation:
    """Run one of ``RACES``. Later seeds repeat them with slightly different timing."""
    repetition, index = divmod(seed, len(RACES))
    rng = Random(seed)
    sim = cluster(seed, servers=SERVERS[:3])
    sim.apply(script("0.01 alice write 0 old; 0.08 bob read 0 3"))
    delay = 0.0
    for action in script(RACES[index]):
        delay += rng.uniform(0, 0.01) if repetition else 0
        sim.apply([replace(action, at=action.at + delay)])
    return sim


@invariant("A read finds the writes that were acknowledged before it began.")
def AcknowledgedWritesSurvive(sim: Simulation) -> Iterator[str]:
    """Judge each byte separately. A concurrent write may or may not be visible."""
    history = sim.history()
    writes = [op for op in history if op.name == "write"]
    written = {op.op: dict(enumerate(op.args[1], op.args[0])) for op in writes}
    for read in history:
        if read.name != "read" or read.outcome != "ok":
            continue
        offset, _ = read.args
        for at, letter in enumerate(read.value, offset):
            visible = visible_writes([w for w in writes if at in written[w.op]], read)
            allowed = [written[op.op][at] if op else "·" for op in visible]
            if letter not in allowed:
                yield (
                    f"{read.client.title()} reads “{read.value}”, but byte {at} should "
                    f"be “{allowed[0]}”"
                )


def OperationsComplete(sim: Simulation) -> list[str]:
    """Reads and writes complete while the master and a current replica are up."""

    def waiting() -> list[str]:
        pending = [op for op in sim.trace.history() if op.returned is None]
        return [f"{op.client}'s {op.name} is still waiting" for op in pending]

    eventually(sim, lambda: not waiting(), within=15.0, every=0.5)
    return waiting()


@invariant("Catching up never takes a replica back, and is acknowledged once durable.")
def CatchUpMovesForward(rng: Random) -> Iterator[str]:
    """Delayed messages can bring any earlier state of the source."""
    disk = DiskModel(sync=0.01)
    run = Scripted(ChunkServer, ("master", "c2"), "c1", disk)
    ours = Replica(2, 2, b"ours")
    theirs = Replica(rng.randint(1, 2), rng.choice((1, 3)), b"theirs")
    run.node.after(0.0, run.node.save, 1, ours)
    run.wait(3 * disk.sync)
    run.send(CatchUp(1, "c2"), "master")
    if not run.received("c2", Fetch):
        return
    run.answer("c2", Fetch, theirs)
    run.wait(rng.choice((0.0, 3 * disk.sync)))
    run.cut_power()
    kept = run.node.load(1)
    is_ahead = theirs.version == ours.version and theirs.serial > ours.serial
    if kept.version < ours.version or kept.serial < ours.serial:
        yield (
            f"a late copy takes a replica from version {ours.version}, serial number "
            f"{ours.serial} to version {kept.version}, serial number {kept.serial}"
        )
    elif is_ahead and run.received("master", Ack) and kept.serial < theirs.serial:
        yield f"a replica acknowledges mutation {theirs.serial}, but a crash loses it"


CATCH_UP_SWEEP = input_sweep(CatchUpMovesForward)
RACE_SWEEP = Sweep(race, 1.5, (AcknowledgedWritesSurvive, OperationsComplete))
LOSS_SWEEP = Sweep(
    lossy_pipeline, PHASES_END + 0.2, (AcknowledgedWritesSurvive, OperationsComplete)
)
# The delays never end, so these runs are judged only for safety.
DELAY_SWEEP = Sweep(
    partial(lossy_pipeline, late_master=True),
    PHASES_END + 0.2,
    AcknowledgedWritesSurvive,
    work=Delivers("Apply"),
)
PHASES_SWEEP = Sweep(
    failing_replicas, PHASES_END + 0.2, (AcknowledgedWritesSurvive, OperationsComplete)
)
