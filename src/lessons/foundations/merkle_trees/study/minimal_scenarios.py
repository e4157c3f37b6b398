"""Scenarios for the minimal replica, and the fields that pictures of it need."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from typing import Any

from lessons.check import Sweep, invariant, log_uniform, with_mixin
from lessons.foundations.merkle_trees.study.checks.invariants import Converged
from lessons.minimal.merkle_trees import BucketTree, GetHashes, Item, Replica, Versions
from lessons.node import TimedOut
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    State,
    Uniform,
    observer,
)
from lessons.trace import Noted, Sent

KEYS = ("egg", "ham", "jam", "nut", "fig", "tea", "yam", "soy")  # two per bucket
NEVER = 1e6  # A period so long that the replica compares only on request.


@observer
class WatchedReplica(Replica):
    """A replica that starts with ``keys``, takes requests and shows its state.

    Every key has the value 1, except for the key ``newer``.

    Attributes:
        items: The contents of the disk.
        written: The time and bucket of the latest write by a client.
        compared: The start time of the latest round, and for each node that it has
            compared, whether the hashes were equal.
        in_sync: Whether the latest comparison found no difference.
    """

    watched = ("bits", "items", "versions", "root", "hashes")
    watched += ("written", "compared", "in_sync")  # type: ignore[assignment]

    def __init__(
        self, keys: tuple[str, ...] = (), newer: str = "", **options: Any
    ) -> None:
        super().__init__(**options)
        self.keys = keys
        self.newer = newer

    def start(self) -> None:
        super().start()
        self.written = (-1.0, 0)
        self.compared: tuple[float, dict[int, bool]] = (-1.0, {})
        self.in_sync: bool | None = None
        for key in self.keys:
            self.store(Item(key, -2, "1"))  # Older than any write in the run.
        if self.newer:
            self.store(Item(self.newer, -1, "2"))
            self.written = (0.0, self.tree.bucket_of(self.newer))
        self.items = self.lookup(self.disk.keys())

    @property
    def versions(self) -> dict[str, str]:
        """The version of each key on the disk."""
        return {item.key: item.version for item in self.items}

    @property
    def root(self) -> str:
        """The first hexadecimal digits of the root hash."""
        return self.tree.hashes[1].hex()[:8]

    @property
    def hashes(self) -> dict[int, str]:
        """The first hexadecimal digits of each node's hash."""
        return {node: each.hex()[:4] for node, each in self.tree.hashes.items()}

    def store(self, item: Item) -> None:
        """Store an item, and show the result."""
        super().store(item)
        self.items = self.lookup(self.disk.keys())

    def merge(self, items: Iterable[Item]) -> None:
        """Apply a peer's items, and show the result."""
        super().merge(items)
        self.items = self.lookup(self.disk.keys())

    async def call(self, to: str, message: Any, timeout: float | None = None) -> Any:
        """Record the result of each comparison of hashes."""
        reply = await super().call(to, message, timeout)
        if isinstance(message, GetHashes):
            pairs = zip(message.nodes, reply.hashes, strict=True)
            equal = {node: self.tree.hashes[node] == each for node, each in pairs}
            started, earlier = (self.now, {}) if 1 in equal else self.compared
            self.compared = (started, earlier | equal)
            self.in_sync = self.compared[1].get(1)
        return reply

    def ask_write(self, key: str = KEYS[0], value: str = "2") -> None:
        """Write to this replica only."""
        self.store(Item(key, int(1000 * self.now), value))
        self.written = (self.now, self.tree.bucket_of(key))

    async def ask_repair(self) -> None:
        """Run one round of anti-entropy."""
        with suppress(TimedOut):
            await self.repair(self.rng.choice(self.peers))


@invariant("A replica's tree always equals a tree rebuilt from its store.")
def TreeMatchesStore(state: State) -> str | None:
    """A stale tree reports false differences and misses real ones."""
    for replica in state.watching("items"):
        if replica.root != rebuilt_root(replica.bits, frozenset(replica.items)):
            return f"the tree of {replica.name} does not match its store"
    return None


@lru_cache(1000)
def rebuilt_root(bits: int, items: frozenset[Item]) -> str:
    """Build a tree with the listing's own hashes, but without relying on ``put``."""
    tree = BucketTree(bits)
    for item in sorted(items, key=lambda item: item.key):
        tree.buckets[tree.bucket_of(item.key)][item.key] = item.version
    for node in sorted(tree.hashes, reverse=True):
        tree.rehash(node)
    return tree.hashes[1].hex()[:8]


def pair(
    seed: int | str = 1, design: type[Replica] = Replica, newer: str = ""
) -> Simulation:
    """Build two replicas that compare on request. Only n2 has updated ``newer``."""
    sim = Simulation(seed, network=Link(Constant(0.01)), invariants=[TreeMatchesStore])
    replica = with_mixin(design, WatchedReplica)
    sim.add("n1", replica, keys=KEYS, period=NEVER)
    sim.add("n2", replica, keys=KEYS, period=NEVER, newer=newer)
    return sim


def missed_write(design: type[Replica] = Replica) -> Simulation:
    """One write reaches only n2. Then n1 starts a round every second, three times."""
    sim = pair(design=design)
    sim.at(0.1).ask("n2", "write", ["fig", "2"])
    for time in (1.0, 2.0, 3.0):
        sim.at(time).ask("n1", "repair")
    return sim


def one_restart(design: type[Replica]) -> Simulation:
    """One of two equal replicas restarts."""
    sim = pair(design=design)
    sim.at(0.1).restart("n2")
    return sim


def tied_writes(design: type[Replica]) -> Simulation:
    """Both replicas write one key in the same millisecond, and then repair."""
    sim = pair(design=design)
    sim.at(0.1).ask("n1", "write", ["fig", "2"])
    sim.at(0.1).ask("n2", "write", ["fig", "3"])
    for time, name in enumerate(("n1", "n2", "n1"), start=1):
        sim.at(time).ask(name, "repair")
    return sim


def few_differences(seed: int) -> Simulation:
    """Two equal replicas take up to three writes, and then take turns to repair."""
    sim = pair(seed)
    rng = sim.world.rng_for("writes")
    for value in range(2, rng.randint(3, 5)):
        write = [rng.choice((*KEYS, "cod")), str(value)]
        sim.at(0.1).ask(rng.choice(("n1", "n2")), "write", write)
    for time, name in enumerate(("n1", "n2") * 2, start=1):
        sim.at(time).ask(name, "repair")
    return sim


@invariant("A comparison lists keys only from buckets that contain a difference.")
def OnlyDifferences(sim: Simulation) -> Iterator[str]:
    """The replicas start equal, so only a bucket that was written can differ."""
    tree = BucketTree(sim.state["n1"].bits)
    writes = [each for each in sim.actions if each.args.get("operation") == "write"]
    written = {tree.bucket_of(each.args["args"][0]) for each in writes}
    for sent in sim.trace.only(Sent):
        if isinstance(sent.message, Versions):
            for key, _version in sent.message.pairs:
                if tree.bucket_of(key) not in written:
                    yield f"{sent.node} lists {key}, whose bucket has no difference"


def random_writes(seed: int, design: type[Replica] = Replica) -> Simulation:
    """Two to four replicas accept writes during 5 s of random faults."""
    network = Link(Uniform(0.001, 0.02), loss=0.05, duplicate=0.05)
    disk = DiskModel(keep=0.0)
    sim = Simulation(seed, network=network, disk=disk, invariants=[TreeMatchesStore])
    rng = sim.world.rng_for("scenario")
    names = ("n1", "n2", "n3", "n4")[: rng.randint(2, 4)]
    sim.add(names, with_mixin(design, RandomReplica), bits=rng.randint(1, 3))
    outage = log_uniform(rng, 0.1, 5.0)
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.7, duration=outage)
    sim.inject_random_faults(nemesis, until=5.0)
    return sim


class RandomReplica(WatchedReplica):
    """Writes random keys during the first five seconds, and notes each write."""

    def start(self) -> None:
        super().start()
        self.spawn(self.write_randomly())

    async def write_randomly(self) -> None:
        """Use coarse timestamps and few values, so that writes tie in either."""
        while self.now < 5.0:
            key, value = self.rng.choice(KEYS), self.rng.choice(("", "1", "2", "3"))
            item = Item(key, 9 + int(self.now / 2), value)
            self.store(item)
            self.note("wrote", item=item)
            await self.sleep(self.rng.uniform(0.3, 1.2))


def NewestWritesWin(sim: Simulation) -> Iterator[str]:
    """Every replica ends up with the newest write of each key."""
    writes = [note.facts["item"] for note in sim.trace.only(Noted)]
    writes.sort(key=lambda item: item.timestamp)
    newest = {item.key: item.timestamp for item in writes}
    replicas = sim.state.watching("items")
    for replica in replicas:
        if {item.key: item.timestamp for item in replica.items} != newest:
            yield f"{replica.name} does not have the newest write of every key"
        elif set(replica.items) != set(replicas[0].items):
            yield f"{replica.name} and {replicas[0].name} break a tie differently"


MINIMAL_SWEEP = Sweep(
    random_writes,
    until=25.0,
    final_checks=(Converged, NewestWritesWin),
    aimed=True,
    asynchronous=True,
)
PAIR_SWEEP = Sweep(few_differences, 5.0, (OnlyDifferences, Converged))
