"""Two replicas with one key in each of eight buckets."""

from copy import deepcopy

from lessons.check import with_mixin
from lessons.foundations.merkle_trees.study.minimal_scenarios import (
    NEVER,
    WatchedReplica,
)
from lessons.minimal import merkle_trees as minimal
from lessons.minimal.merkle_trees import BucketTree, Replica, verify_inclusion
from lessons.sim import Constant, Link, Simulation

BITS = 3
KEYS = ("ham", "egg", "cod", "jam", "fig", "tea", "yam", "soy")  # One per bucket.
REPLICAS = ("n1", "n2")
PROVED = "fig"  # The key for which the reader assembles a proof.


def _entry(tree: BucketTree, leaf: int) -> bytes:
    """Return a bucket in the listing's own encoding, by leaving out its hash."""
    tree = deepcopy(tree)
    leaf_hash = minimal.leaf_hash
    minimal.leaf_hash = lambda entry: entry
    try:
        tree.rehash(leaf)
    finally:
        minimal.leaf_hash = leaf_hash
    return tree.hashes[leaf]


class ReplicaPair:
    """The replicas, and the results of the latest action.

    Attributes:
        compared: Whether each hash that the action fetched was equal to n1's.
        edited: The replica and the nodes that the action rehashed.
        proof: The nodes of n1's tree that the reader has chosen.
    """

    def __init__(self, design: type[Replica]) -> None:
        self.sim = Simulation(1, network=Link(Constant(0.01)))
        self.sim.add(
            REPLICAS,
            with_mixin(design, WatchedReplica),
            keys=KEYS,
            bits=BITS,
            period=NEVER,
        )
        self.sim.run(until=1.0)
        self.compared: dict[int, bool] = {}
        self.edited: set[tuple[str, int]] = set()
        self.proof: set[int] = set()

    def tree(self, name: str) -> BucketTree:
        """Return a replica's tree."""
        replica = self.sim.node(name)
        assert isinstance(replica, Replica)
        return replica.tree

    def keys(self) -> list[str]:
        """Return the keys in the order of their buckets."""
        return sorted(KEYS, key=self.tree("n1").bucket_of)

    def path(self) -> list[int]:
        """Return the nodes from the proved key's leaf up to the root."""
        leaf = self.tree("n1").bucket_of(PROVED)
        return [leaf >> level for level in range(BITS + 1)]

    def value(self, name: str, key: str) -> str:
        """Return a replica's value for a key."""
        values = {item.key: str(item.value) for item in self.sim.state[name].items}
        return values.get(key, "0")

    def differing(self) -> list[str]:
        """Return the keys whose stored versions differ."""
        ours, theirs = (self.sim.state[name].versions for name in REPLICAS)
        return [key for key in KEYS if ours.get(key) != theirs.get(key)]

    def overlooked(self) -> dict[str, str]:
        """Return each key that a round has just missed, with its stale replica."""
        return {
            key: min(REPLICAS, key=lambda name: int(self.value(name, key)))
            for key in self.differing()
            if self.compared
        }

    def restart(self, name: str) -> None:
        """Crash a replica, and start it again."""
        self.sim.faults.restart(name)
        self._settle()

    def edit(self, name: str, key: str) -> None:
        """Give a key a new value on one replica."""
        before = dict(self.tree(name).hashes)
        value = max(int(self.value(each, key)) for each in REPLICAS) + 1
        self._ask(name, "write", key, str(value))
        after = self.tree(name).hashes
        self.edited = {(name, node) for node in after if after[node] != before[node]}

    def repair(self) -> None:
        """Let n1 run one round of anti-entropy."""
        self._ask("n1", "repair")
        _started, self.compared = self.sim.state["n1"].compared

    def pick(self, node: int) -> None:
        """Add a hash to the proof, or remove it."""
        self.compared = {}
        self.edited = set()
        self.proof ^= {node}

    def is_proved(self) -> bool:
        """Return whether the verifier accepts the chosen hashes, lowest first."""
        tree = self.tree("n1")
        entry = _entry(tree, tree.bucket_of(PROVED))
        path = [tree.hashes[node] for node in sorted(self.proof, reverse=True)]
        index = tree.bucket_of(PROVED) - len(tree.buckets)
        return verify_inclusion(entry, index, path, len(KEYS), tree.hashes[1])

    def _ask(self, name: str, operation: str, *arguments: str) -> None:
        self.sim.faults.ask(name, operation, arguments)
        self._settle()

    def _settle(self) -> None:
        self.sim.run(self.sim.now + 1)
        self.compared = {}
        self.edited = set()
        self.proof = set()
