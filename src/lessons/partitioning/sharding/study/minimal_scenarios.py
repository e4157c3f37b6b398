"""Scenarios for the minimal store, with their instrumentation and invariants."""

from __future__ import annotations

from contextlib import suppress
from random import Random

from lessons.check import invariant, linearizable, log_uniform, models, with_mixin
from lessons.minimal.sharding import (
    ConfigManager,
    Record,
    Server,
    Shard,
    StoreClient,
    find_shard,
    position,
    start_move,
)
from lessons.node import Client, TimedOut, message
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Network,
    Simulation,
    State,
    Uniform,
    observer,
    script,
)
from lessons.sim.world import World
from lessons.trace.decode import Decoder
from lessons.trace.history import Operation, history

SHARDS = {
    "A": Shard("A", 0, 64, "s1"),
    "B": Shard("B", 64, 128, "s1"),
    "C": Shard("C", 128, 256, "s2"),
}
SERVERS = ("s1", "s2")
#: Alice adds eggs just after s1 has sent its snapshot.
WRITE_DURING_COPY = (
    "0.01 alice write milk; 0.1 operator move s2; 0.143 alice write milk+eggs; "
    "0.3 bob read"
)


def key_in(shard: str, name: str) -> str:
    """Return ``name``, with a number if that is needed to put it in this shard."""
    for key in (name, *(f"{name} {number}" for number in range(100))):
        # This runs on import. A run reports a broken listing better than we could.
        with suppress(Exception):
            if find_shard(SHARDS, key).name == shard:
                return key
    return name


CART = key_in("B", "Alice's cart")
OTHER_KEYS = (key_in("B", "list"), key_in("A", "note"), key_in("C", "address"))


@message
class Delete:
    """Ask the primary to delete a key. An exercise adds the handler."""

    shard: Shard
    key: str


@observer
class WatchedManager(ConfigManager):
    """Shows the map to pictures and invariants."""

    watched = ("shards",)


@observer
class WatchedServer(Server):
    """Shows the stored values, and the entry of the cart's shard."""

    watched = ("values", "known")

    def start(self) -> None:
        """Show what survived on disk."""
        self.show()
        super().start()

    def show(self) -> None:
        """Update the watched fields."""
        self.known = self.entry("B")
        self.values = {
            key: record.value
            for name in self.initial
            for key, record in self.records(name).items()
        }

    def store(self, name: str, records: tuple[Record, ...]) -> None:
        """Store the records, and show the result."""
        super().store(name, records)
        self.show()

    def learn(self, shard: Shard) -> None:
        """Adopt the entry, and show the result."""
        super().learn(shard)
        self.show()


@observer
class WatchedClient(StoreClient):
    """Records its operations. ``steps`` counts their calls and returns."""

    watched = ("steps",)
    steps = 0

    async def execute(self, key: str, value: str | None = None) -> str | None:
        """Read or write a key, and record the outcome."""
        if value is None:
            operation = self.begin("get", key)
        else:
            operation = self.begin("put", key, value)
        self.steps += 1
        try:
            result = await super().execute(key, value)
        except TimedOut:
            operation.unknown("timeout")
            raise
        finally:
            self.steps += 1
        operation.ok(result if value is None else None)
        return result


class Shopper(WatchedClient):
    """Reads and writes on request."""

    async def perform(self, key: str, value: str | None) -> None:
        """Read or write a key, and give up after a timeout."""
        with suppress(TimedOut):
            await self.execute(key, value)

    async def ask_read(self) -> None:
        """Read the cart."""
        await self.perform(CART, None)

    async def ask_write(self, value: str = "tea") -> None:
        """Replace the contents of the cart."""
        await self.perform(CART, value)


class Operator(Client):
    """Moves the cart's shard on request."""

    async def ask_move(self, target: str = "s1") -> None:
        """Move shard B to the server s1 or s2."""
        if target in SERVERS:
            await start_move(self, "B", target)
        else:
            self.note("operation failed", why=f"{target!r} is neither s1 nor s2")


class BusyShopper(Shopper):
    """Reads and writes the cart and other keys at random."""

    async def session(self) -> None:
        """Perform ten operations, writing a distinct value each time."""
        for number in range(10):
            await self.sleep(self.rng.uniform(0.0, 0.05))
            value = self.rng.choice((None, f"{self.name} {number}"))
            await self.perform(self.rng.choice((CART, CART, CART, *OTHER_KEYS)), value)


class BusyOperator(Operator):
    """Moves the cart's shard back and forth."""

    async def session(self) -> None:
        """Request six moves."""
        for target in ("s2", "s1") * 3:
            await self.ask_move(target)
            await self.sleep(self.rng.uniform(0.05, 0.15))


class RacingOperator(Operator):
    """Makes competing requests to move shards among three servers."""

    async def session(self) -> None:
        """Do not wait for one request before making the next."""
        for _ in range(6):
            for target in self.rng.sample((*SERVERS, "s3"), 2):
                self.spawn(start_move(self, "B", target))
            self.spawn(start_move(self, self.rng.choice("AC"), target))
            await self.sleep(self.rng.uniform(0.0, 0.3))


@invariant("In every map, each position belongs to exactly one shard.")
def FullCoverage(rng: Random) -> str | None:
    """Look a key up in maps that have a boundary on either side of it."""
    key = f"key {rng.randrange(1000)}"
    for end in (position(key) % 256, position(key) % 256 + 1):
        shards = {"A": Shard("A", 0, end, "s1"), "B": Shard("B", end, 256, "s2")}
        try:
            find_shard(shards, key)
        except StopIteration:
            return f"position {position(key)} is in no shard if 256 are split at {end}"
    return None


@invariant("Each epoch of a shard has exactly one entry.")
class OneEntryPerEpoch:
    """Remembers the entries of shard B that the manager and the servers have held."""

    def __init__(self) -> None:
        self.entries: dict[int, Shard] = {}

    def __call__(self, state: State) -> str | None:
        held = {node.name: node.shards["B"] for node in state.watching("shards")}
        held |= {node.name: node.known for node in state.watching("known")}
        for name, entry in held.items():
            if self.entries.setdefault(entry.epoch, entry) != entry:
                return f"{name} has a second, different entry for epoch {entry.epoch}"
        return None


class HistoryInvariant:
    """An invariant that depends on what the clients asked and were told."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.steps: list[int] = []
        self.decoder = Decoder()

    def history(self) -> tuple[Operation, ...]:
        """Return the operations so far, without decoding the whole trace again."""
        self.decoder.follow(self.world.kernel.log)
        return history(self.decoder.events)

    def has_news(self, state: State) -> bool:
        """Return whether an operation has begun or ended since the last check."""
        before = self.steps
        self.steps = [client.steps for client in state.watching("steps")]
        return self.steps != before


class Linearizable(HistoryInvariant):
    """Checks the history whenever it grows."""

    name = "Linearizable"
    description = "Each operation appears to take effect at one instant while it runs."

    def __call__(self, state: State) -> str | None:
        """Return an explanation if the history is not linearizable."""
        if not self.has_news(state):
            return None
        history = self.history()
        has_read = any(op.name == "get" and op.outcome == "ok" for op in history)
        if not has_read or linearizable(history, models.KeyValue()):
            return None
        return "no order of the operations explains the latest read"


def overwritten(writes: list[Operation]) -> set[str | None]:
    """Return the values of a key that an acknowledged write has certainly replaced."""
    acknowledged = [write for write in writes if write.outcome == "ok"]
    if not acknowledged:
        return set()
    latest = max(write.called for write in acknowledged)
    old = [write for write in acknowledged if (write.returned or 0) < latest]
    possible = {write.args[1] for write in writes if write not in old}
    return {None, *(write.args[1] for write in old)} - possible


class NoLostWrites(HistoryInvariant):
    """Compares the primary's values with the acknowledged writes."""

    name = "NoLostWrites"
    description = (
        "The primary in the current map has every acknowledged write or a later one."
    )

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.stale: dict[str, set[str | None]] = {}

    def __call__(self, state: State) -> str | None:
        """Return an explanation if a primary holds an overwritten value."""
        if self.has_news(state):
            writes = [op for op in self.history() if op.name == "put"]
            for key in dict.fromkeys(write.args[0] for write in writes):
                self.stale[key] = overwritten([w for w in writes if w.args[0] == key])
        values = {server.name: server.values for server in state.watching("values")}
        for manager in state.watching("shards"):
            for key, stale in self.stale.items():
                primary = find_shard(manager.shards, key).primary
                if primary in values and values[primary].get(key) in stale:
                    return f"the primary, {primary}, lacks the latest write to {key}"
        return None


def cluster(seed: int | str = 1, *, design: type[Server] = Server) -> Simulation:
    """Build two servers, the manager and three clients. A message takes 10 ms."""
    sim = Simulation(seed, network=Link(Constant(0.01)), disk=DiskModel(keep=0.0))
    sim.set_invariants([NoLostWrites, Linearizable])
    sim.add("config", WatchedManager, initial=SHARDS)
    sim.add(SERVERS, with_mixin(design, WatchedServer), initial=SHARDS)
    sim.add(("alice", "bob"), Shopper)
    sim.add("operator", Operator)
    return sim


def write_during_copy(design: type[Server] = Server) -> Simulation:
    """Alice adds eggs while the snapshot is in transit, and then Bob reads."""
    sim = cluster(design=design)
    sim.apply(script(WRITE_DURING_COPY))
    return sim


def opening(design: type[Server]) -> Simulation:
    """Like ``write_during_copy``, but runs on until a client notices the loss."""
    sim = write_during_copy(design)
    sim.set_invariants([Linearizable])
    return sim


def late_snapshot(design: type[Server] = Server) -> Simulation:
    """The snapshot is lost, and its retransmission follows Alice's write."""
    sim = cluster(design=design)
    sim.apply(
        script(
            "0.01 alice write milk; 0.1 operator move s2; 0.145 cut s1 s2; 0.17 heal; "
            "0.18 alice write milk+eggs; 0.4 bob read"
        )
    )
    return sim


def unnoticed_cutover(design: type[Server] = Server) -> Simulation:
    """s1 misses the cutover. Alice writes to s2, and then Bob reads from s1."""
    sim = cluster(design=design)
    sim.apply(
        script(
            "0.01 bob write milk; 0.05 cut config s1; 0.1 operator move s2; "
            "0.25 alice write milk+eggs; 0.35 bob read"
        )
    )
    return sim


def busy_store(
    seed: int, design: type[Server] = Server, operator: type[Operator] = BusyOperator
) -> Simulation:
    """Three clients use a moving shard, with 10% message loss and random crashes."""
    sim = Simulation(seed, network=Link(Uniform(0.001, 0.03), loss=0.1))
    sim.set_invariants([NoLostWrites, OneEntryPerEpoch])
    sim.add("config", WatchedManager, initial=SHARDS)
    sim.add(SERVERS, with_mixin(design, WatchedServer), initial=SHARDS)
    sim.add(("alice", "bob", "carol"), BusyShopper)
    sim.add("operator", operator)
    outage = log_uniform(sim.world.rng_for("outages"), 0.01, 0.5)
    sim.inject_random_faults(Nemesis(("crash",), every=0.5, duration=outage), until=1.5)
    return sim


def broken_links(seed: int) -> Simulation:
    """Like ``busy_store``, but links between the servers fail instead of servers."""
    sim = busy_store(seed)
    sim.replan(())
    sim.at(0.0).set_link(loss=0.0, latency=LogNormal(0.005, 1.5))
    nemesis = Nemesis(("one_way", "partition"), every=0.3, duration=0.3)
    sim.inject_random_faults(nemesis, until=1.5)
    return sim


def interrupted_moves(seed: int) -> Simulation:
    """Shard B moves back and forth, and its source often misses the cutover.

    Meanwhile Alice uses her old map, and Bob, who has restarted, fetches the new one.
    """
    rng = Random(seed)
    sim = cluster(seed)
    sim.set_invariants([NoLostWrites])  # The sweep checks the history at the end.
    sim.at(0.001).ask("alice", "write", ["milk"])
    writing = rng.randint(1, 3)  # Later writes would cover up an outdated record.
    for number in range(5):
        start = 0.05 + 0.4 * number
        source, target = SERVERS[number % 2], SERVERS[1 - number % 2]
        sim.at(start).ask("operator", "move", [target])
        if rng.random() < 0.7:
            sim.at(start).cut("config", source)
        if rng.random() < 0.5:  # Between two steps of the migration.
            node = rng.choice((source, source, target, "config"))
            sim.at(start + 0.01 * rng.randint(4, 9) + 0.005).restart(node)
        sim.at(start + 0.09).restart("bob")
        for name in ("alice", "bob"):
            time = start + rng.uniform(0.1, 0.2)
            if number < writing:
                sim.at(time).ask(name, "write", [f"{name} {number}"])
            else:
                sim.at(time).ask(name, "read")
        sim.at(start + 0.25).heal()
    return sim


class BatchShopper(Shopper):
    """Sends several requests before the first reply can correct its map."""

    def ask_use(self, writes: float) -> None:
        """Use three keys of shard B, and write each with probability ``writes``."""
        for key in (CART, OTHER_KEYS[0], key_in("B", "gifts")):
            value = f"{self.name} {self.steps}" if self.rng.random() < writes else None
            self.spawn(self.perform(key, value))


def power_cuts(seed: int) -> Simulation:
    """A shard starts empty, and the target of each move crashes during some sync."""
    rng = Random(seed)
    sim = Simulation(seed, network=Link(Constant(0.01)), disk=DiskModel(sync=0.002))
    sim.add("config", WatchedManager, initial=SHARDS)
    sim.add(SERVERS, WatchedServer, initial=SHARDS)
    sim.add(("alice", "bob"), BatchShopper)
    sim.add("operator", Operator)
    sim.at(0.01).ask("alice", "read")  # Only Bob will fetch a newer map.
    sim.at(1.0).cut("config", "s1")
    for name in ("alice", "bob"):
        sim.at(rng.uniform(1.2, 1.5)).ask(name, "use", [rng.uniform(0.4, 1.0)])
    sim.at(1.6).heal()
    delay = 0.064 + log_uniform(rng, 0.0005, 0.006)  # After the snapshot's arrival.
    for start in range(1, rng.randint(3, 10)):
        target = SERVERS[start % 2]
        sim.at(start).ask("operator", "move", [target])
        sim.at(start + delay).restart(target)
        sim.at(start + 0.9).ask("bob", "use", [0.0])
    return sim


def racing_moves(seed: int) -> Simulation:
    """Like ``busy_store``, but moves compete, and have a third server to choose."""
    sim = busy_store(seed, operator=RacingOperator)
    sim.add("s3", WatchedServer, initial=SHARDS)
    sim.at(0.0).set_link(loss=0.05, latency=LogNormal(0.005, 1.0))
    return sim


def hot_cart(seed: int) -> Simulation:
    """Clients have fast links, and overtake the retries between unreliable servers."""
    rng = Random(seed)
    lossy = Link(Uniform(0.001, 0.01), loss=rng.choice((0.2, 0.4)), duplicate=0.1)
    links = {("s1", "s2"): lossy, ("s2", "s1"): lossy}
    network = Network(Link(Uniform(0.001, 0.004)), links)
    sim = Simulation(seed, network=network, invariants=[OneEntryPerEpoch])
    sim.add("config", WatchedManager, initial=SHARDS)
    sim.add(SERVERS, WatchedServer, initial=SHARDS)
    clients = ("alice", "bob", "carol")
    sim.add(clients, Shopper)
    sim.add("operator", BusyOperator)
    for number in range(rng.randint(30, 60)):
        faults, client = sim.at(rng.uniform(0.0, 0.7)), rng.choice(clients)
        if rng.random() < 0.35:
            faults.ask(client, "write", [f"{client} {number}"])
        else:
            faults.ask(client, "read")
    return sim


def stalled_move(seed: int) -> Simulation:
    """A node is down or cut off for up to 30 s, from some step of a migration on."""
    rng = Random(seed)
    sim = cluster(seed)
    sim.set_invariants([NoLostWrites])
    sim.apply(script("0.01 alice write milk; 0.1 operator move s2"))
    start = rng.uniform(0.12, 0.19)
    end = start + log_uniform(rng, 0.2, 30.0)
    node, other = rng.sample((*SERVERS, "config"), 2)
    if rng.random() < 0.4:
        sim.at(start).crash(node)
        sim.at(end).restart(node)
    else:
        sim.at(start).cut(node, other)
        sim.at(end).heal()
    for number, time in enumerate((start, end - 0.2, end + 0.3), 1):
        writer, reader = rng.sample(("alice", "bob"), 2)
        if rng.random() < 0.6:
            sim.at(time).ask(writer, "write", [f"{writer} {number}"])
        sim.at(time + 0.1).ask(reader, "read")
    return sim
