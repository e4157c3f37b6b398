"""Scenarios for the minimal regions, and the instrumentation that they need."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from math import ceil, inf
from random import Random
from typing import Any

from lessons.agreement.multi_region.study.checks.invariants import (
    MonotonicReads,
    OnePrimary,
    ReadYourWrites,
)
from lessons.agreement.multi_region.study.datacenters import PLACES, globe, round_trip
from lessons.check import invariant, log_uniform, with_mixin
from lessons.check.sweeps.early_sends import last_messages
from lessons.minimal.multi_region import (
    START,
    TIMEOUT,
    Ack,
    Entry,
    Fence,
    Fenced,
    HistoryLost,
    LeaseServer,
    Log,
    Refused,
    Region,
    RequestLease,
    Result,
    Session,
    Ship,
    Write,
    last,
)
from lessons.node import Client, TimedOut
from lessons.sim import (
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    State,
    Uniform,
    observer,
    script,
)
from lessons.sim.world import World
from lessons.trace import Changed

REGIONS = ("east", "west", "europe")
FIVE_REGIONS = tuple(PLACES)[:5]
FAULTS_END = 12.0  # Seconds.
HOMES = {"alice": "east", "bob": "west", "carol": "europe"}


@observer
class WatchedRegion(Region):
    """Shows the log and the role to pictures and invariants."""

    watched = ("log", "epoch", "is_primary", "accepted")
    accepted = START

    def append(self, key: str, value: str) -> Entry:
        """Append an entry, and show its position."""
        entry = super().append(key, value)
        self.accepted = entry.position
        return entry


@observer
class WatchedLeases(LeaseServer):
    """Shows a countdown of the lease in whole seconds."""

    watched = ("epoch", "lease", "remaining")

    def start(self) -> None:
        """Wake up regularly, so that the countdown is recorded."""
        super().start()
        self.every(0.5, lambda: None)

    @property
    def remaining(self) -> int:
        """The seconds until the lease expires, rounded up."""
        return ceil(max(0.0, round(self.expires - self.monotonic, 6)))


class ExpiringLeases(LeaseServer):
    """Shows the exact moment at which the lease becomes free."""

    watched = ("is_free",)

    @property
    def is_free(self) -> bool:
        """Whether another region could obtain the lease now."""
        return self.monotonic > self.expires

    def on_request_lease(self, sender: str, request: RequestLease) -> None:
        before = self.expires
        super().on_request_lease(sender, request)
        if self.expires != before:
            self.wake_at_expiry()

    def start(self) -> None:
        super().start()
        self.wake_at_expiry()

    def wake_at_expiry(self) -> None:
        """Cause an event, so that ``is_free`` is recorded as soon as it changes."""
        if 0 <= (remaining := self.expires - self.monotonic) < inf:
            self.after(remaining + 0.0001, lambda: None)


@observer
class WatchedSession(Session):
    """Reads and writes on request, and records the operations."""

    watched = ("acknowledged",)
    acknowledged: Log = ()
    writes = 0
    busy = False

    async def ask_write(self) -> None:
        """Write the next value: a1, a2 and so on for Alice."""
        if not self.busy:
            self.writes += 1
        await self.perform("write", "cart", f"{self.name[0]}{self.writes}")

    async def ask_read(self) -> None:
        """Read the value."""
        await self.perform("read", "cart")

    async def perform(self, name: str, *args: str) -> None:
        """Run an operation, unless the previous one is still in progress."""
        if self.busy:
            self.note("is still waiting for a reply")
            return
        self.busy = True
        operation = self.begin(name, *args)
        try:
            entry = await (self.write(*args) if name == "write" else self.read(*args))
        except (HistoryLost, TimedOut) as error:
            operation.unknown(type(error).__name__)
        else:
            operation.ok(entry)
            if name == "write" and entry:
                self.acknowledged += (entry,)
        self.busy = False


class BusySession(WatchedSession):
    """Reads and writes at random, and sometimes travels to another region."""

    def __init__(self, regions: tuple[str, ...], until: float) -> None:
        super().__init__(regions)
        self.until = until

    async def session(self) -> None:
        """Draw a pace, some keys and a share of reads, and work until ``until``."""
        pause = log_uniform(self.rng, 0.2, 1.5)
        keys = "xyz"[: self.rng.randint(1, 3)]
        reads = self.rng.choice((0.2, 0.5, 0.9))
        while self.now < self.until:
            await self.sleep(self.rng.uniform(0, pause))
            if self.rng.random() < 0.5:
                self.regions = tuple(self.rng.sample(self.regions, len(self.regions)))
            key = self.rng.choice(keys)
            if self.rng.random() < reads:
                await self.perform("read", key)
            else:
                self.writes += 1
                await self.perform("write", key, f"{self.name[0]}{self.writes}")


def lost_writes(acknowledged: Iterable[Entry], logs: Iterable[Log]) -> list[Entry]:
    """Return the acknowledged writes that a log of a later epoch lacks."""
    # This runs after every event, and comparing identities is much faster.
    later = [(log[-1].epoch, set(map(id, log)), log) for log in logs if log]
    lost = (
        entry
        for entry in acknowledged
        for epoch, identities, log in later
        if epoch > entry.epoch and id(entry) not in identities and entry not in log
    )
    return list(dict.fromkeys(lost))


@invariant("Every acknowledged write is in the log of every later primary.")
def AcknowledgedWritesSurvive(state: State) -> str | None:
    """Holds only if writes wait for at least one replica."""
    writes = [e for user in state.watching("acknowledged") for e in user.acknowledged]
    lost = lost_writes(writes, (region.log for region in state.watching("log")))
    return f"{lost[0].value} was acknowledged, but is lost" if lost else None


def cluster(
    seed: int | str = 1,
    *,
    design: Any = Region,
    sync_replicas: int = 0,
    lease: float = 4,
    clients: tuple[str, ...] = ("alice", "bob"),
) -> Simulation:
    """Build three regions at real distances, a lease server in europe, and clients.

    ``design`` is a subclass of either ``Region`` or ``Session``.
    """
    region = design if issubclass(design, Region) else Region
    session = design if issubclass(design, Session) else Session
    homes = {name: name for name in REGIONS} | {"leases": "europe"}
    homes |= {name: HOMES[name] for name in clients}
    sim = Simulation(seed, network=globe(homes), invariants=promised(sync_replicas))
    watched = with_mixin(region, WatchedRegion)
    sim.add(REGIONS, watched, regions=REGIONS, sync_replicas=sync_replicas, lease=lease)
    sim.add("leases", WatchedLeases, lease=lease)
    for name in clients:
        sim.add(name, with_mixin(session, WatchedSession), regions=nearest_first(name))
    return sim


def promised(sync_replicas: int) -> list[Any]:
    """Return the invariants that a replication mode promises."""
    return [OnePrimary, AcknowledgedWritesSurvive] if sync_replicas else [OnePrimary]


def nearest_first(client: str) -> tuple[str, ...]:
    """Return the regions in order of their round-trip time from a client."""
    return tuple(sorted(REGIONS, key=lambda name: round_trip(HOMES[client], name)))


def split_brain(design: Any = Region, sync_replicas: int = 0) -> Simulation:
    """East and Alice are cut off at 2 s, and both clients go on writing."""
    sim = cluster(design=design, sync_replicas=sync_replicas)
    sim.at(2).partition(["east", "alice"])
    sim.apply(script("1 alice write; 3 alice write; 8 bob write; 9 alice write"))
    return sim


def lagging_replica(design: Any = Session) -> Simulation:
    """Carol writes and then reads, while europe receives nothing from east."""
    sim = cluster(design=design, clients=("carol",))
    sim.apply(script("0.9 cut east europe; 1 carol write; 2 carol read"))
    return sim


def stale_successor(design: Any = Region) -> Simulation:
    """A write reaches europe but not west. East crashes, and west takes over."""
    sim = cluster(design=design, sync_replicas=1)
    sim.apply(script("0.9 cut east west; 1 alice write; 2 crash east"))
    sim.at(2).cut("europe", "leases")
    return sim


def five_regions(design: type[Region] = Region) -> Simulation:
    """Build five regions whose writes wait for one replica, and Alice in east."""
    homes = {name: name for name in FIVE_REGIONS}
    homes |= {"leases": "europe", "alice": "east"}
    sim = Simulation(1, network=globe(homes), invariants=promised(1))
    watched = with_mixin(design, WatchedRegion)
    sim.add(FIVE_REGIONS, watched, regions=FIVE_REGIONS, sync_replicas=1, lease=4)
    sim.add("leases", WatchedLeases, lease=4)
    sim.add("alice", WatchedSession, regions=FIVE_REGIONS)
    return sim


def random_cluster(
    seed: int, design: type[Region], size: int, waits_for: int, lease: float
) -> tuple[Simulation, tuple[str, ...]]:
    """Build regions whose clocks drift within the bound, and name the servers."""
    rng = Random(f"cluster {seed}")
    regions = tuple(PLACES)[:size]
    network = Link(Uniform(0.02, 0.09), loss=0.02, duplicate=0.02)
    disk = DiskModel(keep=rng.choice((0.0, 0.5)))
    sim = Simulation(seed, network=network, disk=disk, invariants=promised(waits_for))
    watched = with_mixin(design, WatchedRegion)
    sim.add(regions, watched, regions=regions, sync_replicas=waits_for, lease=lease)
    sim.add("leases", ExpiringLeases, lease=lease)
    sim.add(["alice", "bob"], BusySession, regions=regions, until=FAULTS_END)
    for name in regions:
        sim.at(0).drift_clock(name, rng.choice((0.901, 0.901, 1.09)))
    return sim, (*regions, "leases")


def busy_regions(seed: int, design: type[Region] = Region) -> Simulation:
    """Two busy clients, with message loss, clock drift and random faults."""
    rng = Random(seed)
    size = rng.randint(2, 5)
    sim, servers = random_cluster(seed, design, size, rng.randrange(size), lease=1.5)
    kinds = ("crash", "pause", "partition", "one_way")
    faults = Nemesis(kinds, every=1, duration=log_uniform(rng, 0.3, 5))
    sim.apply(faults.plan(rng, servers, 0.0, 9.0))
    return sim


def split_repeatedly(sim: Simulation, servers: tuple[str, ...], lease: float) -> None:
    """Break links between the servers, while the clients can reach all of them."""
    rng = sim.world.rng_for("splits")
    restarts = rng.choice((0.0, 0.0, 0.3, 0.8))
    time = rng.uniform(0.3, 1.5)
    while time < FAULTS_END:
        order = rng.sample(servers, len(servers))
        size = rng.randint(1, len(servers) // 2)
        between = rng.choice((0, 0, 1))  # Servers that still reach both sides.
        left, right = sorted(order[:size]), sorted(order[size + between :])
        end = min(FAULTS_END, time + (1 + lease) * log_uniform(rng, 0.6, 2.0))
        sim.at(time).bridge("alice", left, right)
        sim.at(end).heal()
        power_cut = rng.uniform(time, end)
        for name in servers:
            if rng.random() < restarts:
                sim.at(power_cut).restart(name)
        time = end + log_uniform(rng, 0.001, 1.0)


@invariant("A primary stops before the lease server regards its lease as expired.")
class HolderStopsFirst:
    """``OnePrimary`` rests on this, but fails only if a successor is quick enough."""

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        claimed = {it.name for it in state.watching("is_primary") if it.is_primary}
        if any(server.is_free for server in state.watching("is_free")) and claimed:
            # A watched field dates from its node's last event, so ask the node itself.
            for region in self.world.running(Region):
                if region.name in claimed and region.is_primary:
                    return f"the lease is free, but {region.name} is still primary"
        return None


def failovers(seed: int, design: type[Region] = Region) -> Simulation:
    """Split a few regions, often asynchronous ones, for about as long as a lease."""
    rng = Random(seed)
    lease = rng.choice((1.5, 1.5, 3.0, 8.0))
    size = rng.randint(3, 4)
    waits_for = rng.choice((0, 0, 1))
    sim, servers = random_cluster(seed, design, size, waits_for, lease)
    sim.set_invariants([*promised(waits_for), HolderStopsFirst])
    split_repeatedly(sim, servers, lease)
    for split in sim.planned:  # The lease server also restarts on its own.
        if split.name == "bridge" and rng.random() < 0.4:
            time = split.at + lease * log_uniform(rng, 0.01, 1.0)
            sim.at(min(time, FAULTS_END)).restart("leases")
    return sim


@invariant("A session starts afresh only if a failover has dropped one of its entries.")
def SessionsAreKept(sim: Simulation) -> Iterator[str]:
    """Without this check, a needless ``HistoryLost`` would excuse any stale read."""
    trace = sim.trace
    logs = [each.after["log"] for each in trace.only(Changed) if "log" in each.after]
    seen: dict[str, list[Entry]] = defaultdict(list)
    for each in sim.history():
        if isinstance(each.value, Entry):
            seen[each.client].append(each.value)
        elif each.value == "HistoryLost" and not lost_writes(seen[each.client], logs):
            yield f"{each.client.title()} is told of a loss, but nothing was dropped"


SESSION_CHECKS = (ReadYourWrites, MonotonicReads, SessionsAreKept)


class Importer(Client):
    """Writes in bursts without waiting, so that the lengths of logs differ widely."""

    def ask_import(self, count: int) -> None:
        """Send some writes to every region. Only a primary accepts them."""
        regions = [name for name in self.peers if name != "leases"]
        for number in range(count):
            self.broadcast(Write("import", f"c{number + 1}", START), regions)

    def on_result(self, sender: str, result: Result) -> None:
        """Ignore an acknowledgement."""

    def on_refused(self, sender: str, refusal: Refused) -> None:
        """Ignore a refusal."""


def wrong_clocks(seed: int, design: type[Region] = Region) -> Simulation:
    """Let leases expire far too early, so that only fencing protects the writes."""
    rng = Random(seed)
    size = rng.randint(3, 6)
    sim, servers = random_cluster(seed, design, size, rng.choice((1, 1, 1, 2)), 4.0)
    sim.set_invariants([AcknowledgedWritesSurvive])
    rate = log_uniform(rng, 3.0, 20.0)
    sim.at(0).drift_clock("leases", rate)
    split_repeatedly(sim, servers, 4.0 / rate)
    sim.add("carol", Importer)
    for split in sim.planned:
        if split.name == "bridge" and rng.random() < 0.3:
            sim.at(split.at).ask("carol", "import", [rng.randint(4, 12)])
    return sim


@invariant("A region that has been fenced never returns to an older epoch.")
class EpochsNeverDecrease:
    """Otherwise, it would again acknowledge the writes of a deposed primary."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.highest: dict[str, int] = {}
        self.granted: set[tuple[str, int]] = set()

    def __call__(self, state: State) -> str | None:
        self.granted |= {(it.name, it.lease_epoch) for it in self.world.running(Region)}
        for region in state.watching("log"):
            before = self.highest.get(region.name, 0)
            if region.epoch < before:
                return f"{region.name} goes back from epoch {before} to {region.epoch}"
            # A region's own epoch is not a promise that it has made to another.
            if (region.name, region.epoch) not in self.granted:
                self.highest[region.name] = region.epoch
        return None


@invariant("A region keeps the epochs and entries that it has acknowledged.")
def AcknowledgementsAreDurable(sim: Simulation) -> Iterator[str]:
    """A failover quorum may contain only one of the regions that have a write."""
    for sent, request, recovered in last_messages(sim, Fenced, Ack, Result):
        match request, sent.message:
            case Fence(epoch=epoch), Fenced() if recovered["epoch"] < epoch:
                lost = f"epoch {epoch}"
            case Ship(log=log), Ack() if last(recovered["log"]) < last(log):
                lost = f"entry {log[-1].index}"
            case Write(), Result(entry=Entry() as entry) if (
                last(recovered["log"]) < entry.position
            ):
                lost = entry.value
            case _:
                continue
        yield f"{sent.node} acknowledges {lost}, but restarts without it"


def rival_takeovers(seed: int, design: type[Region] = Region) -> Simulation:
    """Let leases expire within a round trip, so that takeovers and restarts overlap."""
    rng = Random(seed)
    regions = tuple(PLACES)[: rng.randint(3, 5)]
    network = Link(Uniform(0.0, TIMEOUT / 2))
    sim = Simulation(seed, network=network, invariants=[EpochsNeverDecrease])
    watched = with_mixin(design, WatchedRegion)
    sim.add(regions, watched, regions=regions, sync_replicas=rng.randrange(2), lease=4)
    sim.add("leases", ExpiringLeases, lease=4)
    sim.at(0).drift_clock("leases", log_uniform(rng, 30.0, 300.0))
    for name in regions:
        sim.at(rng.uniform(2.0, 4.0)).restart(name)
    return sim
