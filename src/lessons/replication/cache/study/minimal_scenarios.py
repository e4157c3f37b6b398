"""Scenarios for the minimal cache, and the instrumentation that they need."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from random import Random
from typing import Any, cast

from lessons.check import invariant, log_uniform, with_mixin
from lessons.minimal.cache import (
    CacheAsideClient,
    CacheNode,
    Database,
    Get,
    Query,
    Record,
    Update,
)
from lessons.node import TimedOut, message
from lessons.replication.cache.study.checks import invariants
from lessons.replication.cache.study.checks.invariants import (
    NoStaleReads,
    SingleLoad,
    WithinCapacity,
)
from lessons.replication.cache.study.checks.workload import PriceOperation
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    Uniform,
    observer,
    script,
)

KEY = "price"
PAGE_KEYS = (KEY, "title", "stock")
CLIENTS = ("alice", "bob", "carol")
#: In seconds. They are short, so that entries and leases expire during a random run.
SHORT_TTL = 0.3
SHORT_LEASE = 0.15


@message
class Expiring:
    """A cached value or the holder of a lease, and when it expires."""

    text: str
    expires: float


@observer
class WatchedDatabase(Database):
    """Shows the price and the number of queries to the pictures."""

    watched = ("price", "queries", "loads", "replies")
    queries = 0
    replies: tuple[tuple[str, str], ...] = ()  # Those that are not yet sent.

    @property
    def price(self) -> str:
        """The value that the pictures show."""
        return self.current(KEY).value

    @property
    def loads(self) -> int:
        """The number of queries in progress."""
        return len(self.replies)

    def on_query(self, sender: str, request: Query) -> None:
        """Answer and count a query."""
        super().on_query(sender, request)
        self.queries += 1


class SlowDatabase(WatchedDatabase):
    """Starts with a price of 10, and takes time to reply to a query or to update."""

    held: list[Record] | None = None

    def __init__(self, query_time: float, update_time: float = 0.0) -> None:
        super().__init__()
        self.query_time = query_time
        self.update_time = update_time

    def current(self, key: str) -> Record:
        """Return the stored record, or the initial price."""
        record = super().current(key)
        return record if record.version else Record("10", version=0)

    def reply(self, message: Any) -> None:
        """Send a reply, unless ``on_query`` is going to send it later."""
        if self.held is None:
            super().reply(message)
        else:
            self.held.append(message)

    async def on_query(  # type: ignore[override]
        self, sender: str, request: Query
    ) -> None:
        """Read the record immediately, and reply after a delay."""
        records: list[Record] = []
        self.held = records
        super().on_query(sender, request)
        self.held = None
        for record in records:
            self.replies += ((sender, record.value),)
            await self.sleep(self.query_time)
            self.replies = self.replies[1:]
            self.reply(record)

    async def on_update(  # type: ignore[override]
        self, sender: str, request: Update
    ) -> None:
        """Apply the update after a delay."""
        if self.update_time:
            await self.sleep(self.update_time)
        super().on_update(sender, request)


@observer
class WatchedCache(CacheNode):
    """Shows the price's entry and lease to the pictures, and the bytes left."""

    watched = ("entry", "lease", "free_bytes")
    holder = ""

    def on_get(self, sender: str, request: Get) -> None:
        """Handle the request, and remember who was granted a lease."""
        before = self.valid_token(KEY)
        super().on_get(sender, request)
        if self.valid_token(KEY) != before:
            self.holder = sender

    def expiring(self, text: str, expires: float) -> Expiring:
        """Convert a deadline from the monotonic clock to the time of the run."""
        return Expiring(text, round(expires - self.monotonic + self.now, 4))

    @property
    def entry(self) -> Expiring | None:
        """The cached price."""
        entry = self.cache.entries.get(KEY)
        return self.expiring(entry.record.value, entry.expires) if entry else None

    @property
    def lease(self) -> Expiring | None:
        """The holder of the price's lease."""
        lease = self.leases.get(KEY)
        return self.expiring(self.holder, lease.expires) if lease else None

    @property
    def free_bytes(self) -> int:
        """The capacity less the sizes of all entries."""
        return self.capacity - sum(entry.size for entry in self.cache.entries.values())


@observer
class WatchedClient(CacheAsideClient):
    """Reads and writes on request, and records its operations for the invariants."""

    watched = ("status", "completed")
    status = "idle"
    completed: tuple[PriceOperation, ...] = ()
    written: Record | None = None
    value_read: str | None = None
    successes = 0

    async def call(self, to: str, message: Any, timeout: float | None = None) -> Any:
        """Remember the record that an update has created."""
        reply = await super().call(to, message, timeout)
        if isinstance(message, Update):
            self.written = reply
        return reply

    async def read(self, key: str) -> Record:
        """Read a key and record the result."""
        begun = self.now
        self.status = "reading"
        try:
            record = await super().read(key)
        except TimedOut:
            self.status = "timed out"
            raise
        self.status = f"read {record.value}"
        self.value_read = record.value
        self.successes += 1
        self.completed += (
            PriceOperation("read", key, record.version, begun, self.now),
        )
        return record

    async def write(self, key: str, value: str) -> None:
        """Write a key, and record whether its invalidation was acknowledged."""
        begun = self.now
        self.status = f"writing {value}"
        self.written = None
        try:
            await super().write(key, value)
        except TimedOut:
            self.status = "timed out"
            self.record_write(key, begun, done=False)
            raise
        self.status = f"wrote {value}"
        self.successes += 1
        self.record_write(key, begun, done=True)

    def record_write(self, key: str, begun: float, done: bool) -> None:
        """Record a write, if the database has confirmed its update."""
        if self.written is not None:
            version = self.written.version
            self.completed += (
                PriceOperation("write", key, version, begun, self.now, done),
            )

    async def read_key(self, key: str) -> None:
        """Read a key, and give up after a timeout."""
        with suppress(TimedOut):
            await self.read(key)

    async def write_key(self, key: str, value: str) -> None:
        """Write a key, and give up after a timeout."""
        with suppress(TimedOut):
            await self.write(key, value)

    async def ask_read(self) -> None:
        """Read the price."""
        await self.read_key(KEY)

    async def ask_write(self, value: str = "12") -> None:
        """Change the price."""
        await self.write_key(KEY, str(value))  # A script passes a number.


class BusyClient(WatchedClient):
    """Reads and writes three keys at random."""

    async def session(self) -> None:
        """Perform fifteen operations, about a third of them writes."""
        for number in range(15):
            await self.sleep(self.rng.uniform(0.001, 0.03))
            key = self.rng.choice("aaaabc")
            if self.rng.random() < 0.3:
                await self.write_key(key, str(number))
            else:
                await self.read_key(key)


def shop(
    seed: int | str = 1,
    *,
    design: type[CacheNode] = CacheNode,
    client: type[CacheAsideClient] = CacheAsideClient,
    query_time: float = 1.0,
    update_time: float = 0.0,
    **options: float,
) -> Simulation:
    """Build a database, a cache with these options and three clients, 10 ms apart."""
    sim = Simulation(seed, network=Link(Constant(0.01)), invariants=(NoStaleReads,))
    sim.add("database", SlowDatabase, query_time=query_time, update_time=update_time)
    sim.add("cache", with_mixin(design, WatchedCache), **options)
    sim.add(CLIENTS, with_mixin(client, WatchedClient))
    return sim


def stale_set(design: type[CacheNode] = CacheNode) -> Simulation:
    """Bob changes the price while Alice loads it, and then Carol reads it."""
    sim = shop(design=design, query_time=0.15)
    sim.apply(script("0.01 alice read; 0.08 bob write 12; 0.3 carol read"))
    return sim


def slow_update(client: type[CacheAsideClient] = CacheAsideClient) -> Simulation:
    """Alice loads the price during Bob's slow update, and then Carol reads it."""
    sim = shop(client=client, query_time=0.01, update_time=0.15)
    sim.apply(script("0.01 bob write 12; 0.05 alice read; 0.3 carol read"))
    return sim


def three_misses(design: type[CacheNode] = CacheNode) -> Simulation:
    """Three clients read an uncached price at almost the same time."""
    sim = shop(design=design, query_time=0.15)
    if design().lease_time >= 0.2:  # The guarantee assumes that a load ends in time.
        sim.set_invariants((SingleLoad,))
    sim.apply(script("0.01 alice read; 0.04 bob read; 0.07 carol read"))
    return sim


def busy_shop(seed: int | str, design: type[CacheNode] = CacheNode) -> Simulation:
    """Three busy clients, a cache for two entries, and random faults."""
    network = Link(Uniform(0.001, 0.02), loss=0.03, duplicate=0.03)
    sim = Simulation(seed, network=network, invariants=(NoStaleReads, WithinCapacity))
    sim.add("database", SlowDatabase, query_time=0.04)
    cache = with_mixin(design, WatchedCache)
    sim.add("cache", cache, capacity=6, ttl=SHORT_TTL, lease_time=SHORT_LEASE)
    sim.add(CLIENTS, BusyClient, timeout=0.1, retry_delay=0.03)
    outage = log_uniform(sim.world.rng_for("outages"), 0.01, 1.0)
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.5, duration=outage)
    sim.inject_random_faults(nemesis, until=1.5)
    return sim


def random_reads(seed: int) -> Simulation:
    """Clients read a price that keeps expiring. No write or fault ends a lease."""
    rng = Random(seed)
    sim = shop(
        seed,
        query_time=log_uniform(rng, 0.02, 1.8),
        ttl=rng.uniform(0.1, 1.0),
        lease_time=2.0,
    )
    sim.set_invariants((SingleLoad,))
    for client in CLIENTS * 4:
        sim.at(rng.uniform(0.01, 2.0)).ask(client, "read")
    return sim


class Browser(WatchedClient):
    """Reads three keys, in an order of its own."""

    async def session(self) -> None:
        """Pause briefly before each read."""
        for key in self.rng.sample(PAGE_KEYS, len(PAGE_KEYS)):
            await self.sleep(self.rng.uniform(0.0, 0.1))
            await self.read_key(key)


def several_keys(seed: int) -> Simulation:
    """Loads of different keys overlap. Nothing expires, fails or is written."""
    sim = Simulation(seed, network=Link(Uniform(0.001, 0.01)))
    sim.add("database", SlowDatabase, query_time=log_uniform(Random(seed), 0.02, 0.5))
    sim.add("cache", WatchedCache, capacity=1000, ttl=300.0, lease_time=2.0)
    sim.add(CLIENTS, Browser, timeout=3.0)
    return sim


def OneQueryPerKey(sim: Simulation) -> Iterator[str]:
    """A key that fits in the cache is loaded once, until it expires or changes."""
    for database in sim.state.watching("queries"):
        if database.queries > len(PAGE_KEYS):
            yield f"{len(PAGE_KEYS)} keys were loaded with {database.queries} queries"


@invariant("A read returns the value of the last write, if no other is in progress.")
def ReadsReturnLastWrite(sim: Simulation) -> Iterator[str]:
    """Let clients take turns to write and read values that repeat or are empty."""
    rng = sim.world.rng_for("values")
    for value in rng.choices(("", "10", "12"), k=8):
        writer, reader = rng.choices(CLIENTS, k=2)
        _, wrote = take_turn(sim, writer, "write", value)
        client, has_read = take_turn(sim, reader, "read")
        if not (wrote and has_read):
            return  # A write that has timed out may take effect at any time.
        if (found := client.value_read) != value:
            yield f"{reader.title()} reads “{found}” after a write of “{value}”"


def take_turn(
    sim: Simulation, name: str, operation: str, *arguments: str
) -> tuple[WatchedClient, bool]:
    """Give a client a second for an operation, and say whether it has succeeded."""
    client = cast(WatchedClient, sim.node(name))
    successes = client.successes
    sim.at(sim.now).ask(name, operation, list(arguments))
    sim.run(sim.now + 1)
    return client, client.successes > successes


def racing_writes(seed: int) -> Simulation:
    """Bob's writes race with loads and restarts, and his last delete is lost."""
    rng = Random(seed)
    sim = Simulation(
        seed,
        network=Link(Constant(0.01)),
        disk=DiskModel(keep=0.0),
        invariants=(NoStaleReads,),
    )
    sim.add("database", SlowDatabase, query_time=0.09)
    sim.add("cache", WatchedCache, ttl=SHORT_TTL, lease_time=SHORT_LEASE)
    sim.add(CLIENTS, WatchedClient, timeout=0.2)
    for start in (1, 2, 3):
        sim.at(start).ask("alice", "read")
        sim.at(start + rng.uniform(0, 0.1)).ask("bob", "write", [10 + start])
        restarted = rng.choice(("cache", "database"))
        sim.at(start + log_uniform(rng, 0.02, 0.3)).restart(restarted)
        if rng.random() < 0.5:
            sim.at(start - 0.001).restart(restarted)
        sim.at(start + rng.uniform(0.05, 0.15)).ask("carol", "read")
        sim.at(start + log_uniform(rng, 0.15, 0.9)).ask("alice", "read")
    sim.at(3).cut("bob", "cache")
    sim.at(4).heal()
    return sim


def lost_deletes(seed: int) -> Simulation:
    """A writer cannot reach the cache, while others read at any rate and speed.

    A load may outlast its lease, and the cache's time of day may jump.
    """
    rng = Random(seed)
    sim = Simulation(seed, network=Link(Constant(0.005)), invariants=(NoStaleReads,))
    sim.add("database", SlowDatabase, query_time=log_uniform(rng, 0.01, 1.0))
    sim.add("cache", WatchedCache, ttl=SHORT_TTL, lease_time=SHORT_LEASE)
    writer = rng.choice(CLIENTS)
    for name in CLIENTS:
        sim.add(name, WatchedClient, timeout=0.03 if name == writer else 3.0)
    readers = [name for name in CLIENTS if name != writer]
    sim.at(0.0).cut(writer, "cache")
    time, pause = 0.01, log_uniform(rng, 0.1, 1.5)
    for number in range(12):
        sim.at(time).ask(rng.choice(readers), "read")
        if number % 4 == 0:
            sim.at(time + rng.uniform(0, 0.1)).ask(writer, "write", [11 + number])
        if rng.random() < 0.1:
            sim.at(time + 0.1).step_clock("cache", rng.uniform(-5, 5))
        time += pause * rng.uniform(0.3, 1.0)
    return sim


@invariant("A replaced value is served for at most the TTL plus the lease time.")
def BoundedStaleness(sim: Simulation) -> Iterator[str]:
    """Apply the bound to a cache with the short TTL and lease time."""
    return invariants.BoundedStaleness(sim, SHORT_TTL, SHORT_LEASE)


def WriteCompletes(sim: Simulation) -> str | None:
    """A write completes once the faults are over."""
    sim.at(sim.now).ask("bob", "write", [99])
    sim.run(sim.now + 2)
    status = sim.state["bob"].status
    return None if status == "wrote 99" else f"Bob's status is “{status}”"


def ReadsReturn(sim: Simulation) -> Iterator[str]:
    """A read returns, even if the cache does not keep the value that it has loaded."""
    for client in sim.state.watching("status"):
        if client.status == "reading":
            yield f"{client.name.title()} is still reading"


def LoadIsTakenOver(sim: Simulation) -> str | None:
    """When a lease holder crashes, one query gives the other readers the new price."""
    start = sim.now  # ``WriteCompletes`` has just written 99.
    sim.at(start + 0.2).ask("alice", "read")
    sim.at(start + 0.215).crash("alice")
    before = sim.state["database"].queries
    readers = ("bob", "carol")
    for name in readers:
        sim.at(start + 0.25).ask(name, "read")
    sim.run(start + 5)
    for name in readers:
        if (status := sim.state[name].status) != "read 99":
            return f"{name.title()}'s status is “{status}” after a write of 99"
    queries = sim.state["database"].queries - before
    return f"two readers made {queries} queries" if queries > 1 else None


@invariant("A write completes only if the database has its update.")
def CompletedWritesAreStored(sim: Simulation) -> str | None:
    """Let Bob write while he cannot reach the database."""
    sim.at(sim.now).cut("bob", "database")
    sim.at(sim.now).ask("bob", "write", [77])
    sim.run(sim.now + 2)
    if sim.state["bob"].status == "wrote 77" and sim.state["database"].price != "77":
        return "Bob's write of 77 completed, although its update was lost"
    return None
