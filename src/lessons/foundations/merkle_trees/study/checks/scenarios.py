"""Scenarios: two ledgers that compare roots, and stores that run anti-entropy."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from lessons.check import Succeeds, Sweep, with_mixin
from lessons.foundations.merkle_trees import (
    AntiEntropyStore,
    MerkleLog,
    TreeHead,
    common_prefix_size,
)
from lessons.foundations.merkle_trees.anti_entropy import PutValue, StoredValue
from lessons.foundations.merkle_trees.study.checks.invariants import (
    AGREE,
    Converged,
    EqualRootsEqualEntries,
    TreeMatchesStore,
)
from lessons.foundations.merkle_trees.study.checks.naive import DuplicatesOddNode
from lessons.foundations.merkle_trees.study.checks.random_inputs import MINIMAL_INPUTS
from lessons.foundations.merkle_trees.study.minimal_scenarios import (
    MINIMAL_SWEEP,
    PAIR_SWEEP,
)
from lessons.node import (
    Client,
    Node,
    RetryPolicy,
    RpcClient,
    RpcError,
    TimedOut,
    message,
)
from lessons.sim import Constant, DiskModel, Link, Nemesis, Simulation, Uniform, script

# A ledger


@message
class AppendEntry:
    """Appends an entry to the ledger."""

    entry: str


@message
class EntryAppended:
    """Acknowledges an append."""


@message
class GetTreeHead:
    """Asks for the tree head of the first ``size`` entries, or of all if None."""

    size: int | None


class LedgerReplica(Node):
    """A replica of a ledger, which compares roots with ``other`` every 2 s."""

    watched = ("entries", "root", "result", "rows", "duplicates")

    def __init__(self, tree: type[MerkleLog], other: str = "") -> None:
        self.log = tree(())
        self.duplicates = issubclass(tree, DuplicatesOddNode)
        self.other = other
        self.entries: tuple[str, ...] = ()

    def start(self) -> None:
        self.result: str | None = None
        if self.other:
            self.every(2.0, self.compare)

    @property
    def root(self) -> str:
        """The first hexadecimal digits of the root hash."""
        return self.log.root.hex()[:4]

    @property
    def rows(self) -> list[list[str]]:
        """The abbreviated hashes of each level, starting with the leaves."""
        return [[each.hex()[:4] for each in row] for row in rows(self.log)]

    def on_append_entry(self, sender: str, request: AppendEntry) -> None:
        """Append an entry, without detecting duplicate requests."""
        self.ask_append(request.entry)
        self.reply(EntryAppended())

    def ask_append(self, entry: str = "dave 40") -> None:
        """Append an entry to this replica only. The picture has room for four."""
        if len(self.entries) == 4:
            self.note("is full")
            return
        self.entries += (entry,)
        self.log.append(entry.encode())

    def on_get_tree_head(self, replica: str, asked: GetTreeHead) -> None:
        """Reply with the requested tree head."""
        self.reply(self.log.head(asked.size))

    async def compare(self) -> None:
        """Find the first entry at which the two replicas differ."""
        walk = common_prefix_size(self.log)
        size = next(walk)
        requests = 1
        while True:
            remote_head: TreeHead = await self.call(self.other, GetTreeHead(size))
            try:
                size = walk.send(remote_head)
                requests += 1
            except StopIteration as end:
                self.result = AGREE if requests == 1 else f"entry {end.value} differs"
                return


def rows(log: MerkleLog) -> list[list[bytes]]:
    """Return the hashes of each level, starting with the leaves."""
    if isinstance(log, DuplicatesOddNode):
        return log.rows(len(log))
    heights = range(max(0, len(log) - 1).bit_length() + 1)
    return [
        [log.subtree_hash(level, number) for number in range(-(-len(log) >> level))]
        for level in heights
    ]


class LedgerClient(Client):
    """Appends each entry to every replica, and retries after a timeout."""

    def __init__(self, entries: tuple[str, ...], replicas: tuple[str, ...]) -> None:
        self.entries = entries
        self.replicas = replicas

    async def session(self) -> None:
        for entry in self.entries:
            for replica in self.replicas:
                await self.write(replica, entry)

    async def write(self, replica: str, entry: str) -> None:
        """Send the entry until it is acknowledged."""
        try:
            await self.request(replica, AppendEntry(entry), 0.2)
        except TimedOut:
            await self.write(replica, entry)


ENTRIES = ("alice 10", "bob 20", "carol 30")


def ledger_run(tree: type[MerkleLog] = MerkleLog, seed: int = 1) -> Simulation:
    """The last acknowledgement from n2 is lost, so a retry duplicates the entry."""
    sim = Simulation(
        seed,
        network=Link(Constant(0.05)),
        invariants=[EqualRootsEqualEntries],
        title="A ledger with two replicas",
    )
    sim.add("n1", LedgerReplica, tree=tree, other="n2")
    sim.add("n2", LedgerReplica, tree=tree)
    sim.add("alice", LedgerClient, entries=ENTRIES, replicas=("n1", "n2"))
    sim.at(0.52).cut("n2", "alice")
    sim.at(0.65).heal()
    return sim


# Stores


class ScriptedStore(AntiEntropyStore):
    """A replica with initial keys and a short grace period, for scripts.

    If ``diverged``, each replica starts with its own version of every key.
    """

    def __init__(
        self, keys: tuple[str, ...] = (), diverged: bool = False, **options: Any
    ) -> None:
        super().__init__(**({"grace_period": 10.0} | options))
        self.keys = keys
        self.diverged = diverged

    def start(self) -> None:
        super().start()
        if self.values:
            return
        for key in self.keys:
            self.store(StoredValue(key, "1", 0, self.name if self.diverged else "all"))

    def ask_write(self, key: str = "alice", value: str = "2", ttl: float = 0.0) -> None:
        """Write to this replica. The value expires after ``ttl`` s, unless 0."""
        self.write(key, value, ttl or None)

    def ask_remove(self, key: str = "alice") -> None:
        """Delete a key on this replica."""
        self.write(key, None)


def store_run(
    store_class: type[AntiEntropyStore] = AntiEntropyStore,
    seed: int = 1,
    **options: Any,
) -> Simulation:
    """Build two replicas, of which only n1 starts anti-entropy, once a second."""
    disk = DiskModel(sync=0.001, keep=0.0)
    sim = Simulation(seed, network=Link(Constant(0.01)), disk=disk, title="Two stores")
    sim.add("n1", with_mixin(store_class, ScriptedStore), bits=2, **options)
    sim.add(
        "n2", with_mixin(store_class, ScriptedStore), bits=2, period=3600.0, **options
    )
    return sim


NAMES = ("alice", "bob", "carol", "dave")


def one_difference(
    store_class: type[AntiEntropyStore] = AntiEntropyStore,
) -> Simulation:
    """The key bob is written at n2 only, and n1 finds it."""
    sim = store_run(store_class, keys=NAMES)
    sim.apply(script("0.3 n2 write bob"))
    return sim


def crash_after_write(store_class: type[AntiEntropyStore]) -> Simulation:
    """A write at n1 reaches n2. Then n1 crashes and loses its unsynced data."""
    sim = store_run(store_class)
    sim.apply(script("0.1 n1 write alice; 1.5 crash n1; 1.6 restart n1"))
    return sim


def expiring_value(store_class: type[AntiEntropyStore]) -> Simulation:
    """A value with a TTL of 2 s is written at n1, replicated and then purged."""
    sim = store_run(store_class, grace_period=1.0)
    sim.set_invariants([TreeMatchesStore])
    sim.apply(script("0.1 n1 write session alice 2.0"))
    return sim


# Sweeps


class RandomWriter(Client):
    """Sends writes, expiring writes and deletions to random replicas."""

    def __init__(self, stores: tuple[str, ...], writes: tuple[str, ...]) -> None:
        self.stores = stores
        self.writes = writes
        self.attempted: list[StoredValue] = []
        self.acknowledged: list[StoredValue] = []

    async def session(self) -> None:
        policy = RetryPolicy(timeout=0.1, max_attempts=2)
        timestamp = 0
        for key in self.writes:
            await self.sleep(0.2 * self.rng.random())
            value = self.rng.choice(["1", "2", None])
            timestamp = max(timestamp + 1, int(1000 * self.now))
            ttl = self.rng.choice([None, 500, 2000])  # milliseconds
            expires_at = None if ttl is None else timestamp + ttl
            write = StoredValue(key, value, timestamp, self.name, expires_at)
            self.attempted.append(write)
            rpc = RpcClient(self, self.rng.choice(self.stores), policy)
            operation = self.begin("put", key, value)
            try:
                await rpc.call(PutValue(write))
            except RpcError:
                operation.unknown()
            else:
                operation.ok()
                self.acknowledged.append(write)


KEYS = tuple("abcabcde")
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm", "clock_step"),
    every=0.3,
    duration=0.3,
)


def random_faults(
    seed: int,
    store_class: type[AntiEntropyStore] = AntiEntropyStore,
    writes: tuple[str, ...] = KEYS,
    **options: Any,
) -> Simulation:
    """Build three replicas that suffer random faults for 2 s while Alice writes."""
    network = Link(Uniform(0.001, 0.02), loss=0.05, duplicate=0.05)
    disk = DiskModel(sync=0.001)
    sim = Simulation(seed, network=network, disk=disk, invariants=[TreeMatchesStore])
    stores = ("n1", "n2", "n3")
    sim.add(
        stores, store_class, bits=2, period=0.5, timeout=0.1, max_age=0.2, **options
    )
    sim.add("alice", RandomWriter, stores=stores, writes=writes)
    sim.inject_random_faults(NEMESIS, until=2.0)
    return sim


def NoLostWrites(sim: Simulation) -> Iterator[str]:
    """Every replica ends up with each acknowledged write, or with a later one.

    A key may be absent only if such a write was due to be purged.
    """
    client = sim.node("alice")
    assert isinstance(client, RandomWriter)
    for state in sim.state.watching("versions"):
        replica = sim.node(state.name)
        assert isinstance(replica, AntiEntropyStore)
        for write in client.acknowledged:
            purged = write.key not in replica.values and any(
                later.key == write.key
                and later.precedence >= write.precedence
                and replica.time_to_purge(later) == 0
                for later in client.attempted
            )
            if replica.is_newer(write) and not purged:
                yield f"{replica.name} has lost the acknowledged write {write}"


#: The sweeps that ``lessons sweep foundations/merkle_trees`` runs.
SWEEPS = {
    "stores": Sweep(
        random_faults,
        until=6.5,
        final_checks=(Converged, NoLostWrites),
        operations=("writes",),
        aimed=True,
        work=Succeeds("put"),
    ),
    "minimal": MINIMAL_SWEEP,
    "purges": Sweep(
        random_faults,
        until=6.5,
        final_checks=NoLostWrites,
        parameters={"grace_period": 1.0},
        operations=("writes",),
        aimed=True,
        work=Succeeds("put"),
    ),
    "minimal_pair": PAIR_SWEEP,
    "minimal_inputs": MINIMAL_INPUTS,
}
LISTING_SWEEPS = {"minimal_inputs": 200, "minimal_pair": 40, "minimal": 45}
