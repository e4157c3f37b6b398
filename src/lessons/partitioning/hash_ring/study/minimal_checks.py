"""Checks of the minimal ring on random clusters and tokens."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from inspect import unwrap
from random import Random
from typing import Any

from lessons.check import input_sweep, invariant
from lessons.check.salted_hashes import in_process
from lessons.minimal.hash_ring import Ring, modulo_owner, stable_hash
from lessons.partitioning.hash_ring.hashing import Key, bytes_of
from lessons.partitioning.hash_ring.placement import Member, Placement
from lessons.partitioning.hash_ring.study.checks import invariants


class MinimalPlacement(Placement):
    """Answers every lookup with ``minimal.Ring``. It ignores zones."""

    def __init__(
        self,
        nodes: Iterable[str | Member],
        vnodes: int | None = None,
        design: type[Ring] = Ring,
    ) -> None:
        super().__init__(nodes)
        self.vnodes = vnodes
        self.ring = design()
        options = {} if vnodes is None else {"vnodes": vnodes}
        for member in self.members.values():
            self.ring.add_node(member.name, weight=member.weight, **options)

    def _options(self) -> dict[str, Any]:
        return {"vnodes": self.vnodes, "design": type(self.ring)}

    def owner(self, key: Key) -> str:
        return self.ring.owner(bytes_of(key).decode())

    def replicas(self, key: Key, count: int) -> list[str]:
        return self.ring.preference_list(stable_hash(bytes_of(key).decode()), count)

    def preference(self, key: Key) -> Iterator[str]:
        return iter(self.replicas(key, len(self.members)))

    @property
    def entries(self) -> int:
        return 2 * len(self.ring.tokens)

    def cost(self, key: Key) -> int:
        return len(self.ring.tokens).bit_length()


Build = Callable[[list[Member]], Placement]
KEYS = [f"user:{number}" for number in range(1000)]


def random_members(rng: Random) -> list[Member]:
    """Return three to six nodes with random names and weights."""
    numbers = rng.sample(range(10_000), rng.randint(3, 6))
    return [Member(f"n{number}", rng.choice([1, 2])) for number in numbers]


def weights(placement: Placement) -> str:
    """Describe a cluster."""
    found = {name: member.weight for name, member in placement.members.items()}
    return f"the weights {found}"


@invariant("All processes with the same membership list agree on every key's owner.")
def deterministic(rng: Random, build: Build = MinimalPlacement) -> Iterator[str]:
    """Vary the order in which nodes join, and the seed of Python's own ``hash``."""
    members = random_members(rng)
    keys = rng.sample(KEYS, 100)
    one, other = build(members), build(members[::-1])
    for key in keys:
        if (owner := one.owner(key)) not in list(one.members):
            yield f"with {weights(one)}, the owner of {key!r} is {owner!r}, not a node"
            return
    if found := invariants.deterministic(one.owners(keys), other.owners(keys), keys):
        yield f"with {weights(one)}, added in opposite orders, {found}"
    # A browser cannot start a second process, so imitate one.
    uncached = unwrap(stable_hash)
    with in_process("elsewhere", uncached):
        elsewhere = uncached(keys[0])
    if elsewhere != uncached(keys[0]):
        yield f"stable_hash({keys[0]!r}) differs from one process to the next"


@invariant("A key never moves between two unchanged nodes.")
def monotone(rng: Random, build: Build = MinimalPlacement) -> Iterator[str]:
    """Let a node join, leave or change its weight."""
    before = build(random_members(rng))
    node = rng.choice(list(before.members))
    joined = before.with_node("new")
    for after in (joined, before.without(node), before.with_weight(node, 1.5)):
        if found := invariants.monotone(before, after, rng.sample(KEYS, 200)):
            yield f"from {weights(before)} to {weights(after)}, {found}"


@invariant("No node owns more than twice its fair share of the keys.")
def balanced(rng: Random, build: Build = MinimalPlacement) -> Iterator[str]:
    """Include a large node, so that ignoring the weights overloads the others."""
    placement = build([*random_members(rng), Member("large", 6)])
    if found := invariants.balanced(placement, KEYS, max_load=2):
        yield f"with {weights(placement)}, {found}"
    nodes = list(placement.members)
    owners = [modulo_owner(key, nodes) for key in KEYS]
    if strangers := [owner for owner in owners if owner not in nodes]:
        yield f"modulo_owner returns {strangers[0]!r}, which is not one of {nodes}"
    if (most := max(map(owners.count, nodes))) > 2 * len(KEYS) / len(nodes):
        yield f"modulo_owner gives {most} of {len(KEYS)} keys to one of {nodes}"


@invariant("The replicas of a key are on different nodes.")
def distinct_replicas(rng: Random, build: Build = MinimalPlacement) -> Iterator[str]:
    """Ask for any number of replicas, up to one on every node."""
    placement = build(random_members(rng))
    keys = rng.sample(KEYS, 100)
    count = rng.randint(2, len(placement.members))
    if found := invariants.distinct_replicas(placement, keys, count):
        yield f"with {weights(placement)}, {found}"


@invariant("Nodes with fractional weights own at most twice their fair share.")
def weighted(rng: Random) -> Iterator[str]:
    """Add up the loads of the small nodes, because each alone is too noisy."""
    small = [Member(f"n{n}", rng.randint(1, 4) / 10) for n in rng.sample(range(999), 4)]
    large = Member("large", rng.randint(25, 45) / 10)
    vnodes = rng.randint(100, 300)
    placement = MinimalPlacement([*small, large], vnodes)
    weight = sum(member.weight for member in small)
    fair = round(len(KEYS) * weight / (weight + large.weight))
    load = sum(placement.owner(key) != large.name for key in KEYS)
    if load > 2 * fair:
        yield (
            f"with {weights(placement)}, the small nodes own {load} of {len(KEYS)} "
            f"keys, but their fair share is {fair}"
        )


@invariant("Every node can hold a replica, however few tokens its weight is worth.")
def every_node_placed(rng: Random) -> Iterator[str]:
    """Use so few virtual nodes that rounding matters."""
    members = [Member(name, rng.choice((0.01, 0.5, 1, 1.5))) for name in "ABC"]
    placement = MinimalPlacement(members, vnodes := rng.randint(1, 4))
    if missing := set("ABC") - {token.node for token in placement.ring.tokens}:
        yield f"with {weights(placement)} and {vnodes=}, {min(missing)} has no token"


def violations(build: Build, seed: int) -> list[str]:
    """Check the four core properties on a random cluster, and describe any failures."""
    return [found for check in PROPERTIES for found in check(Random(seed), build)]


PROPERTIES = (deterministic, monotone, balanced, distinct_replicas)
CLUSTER_SWEEP = input_sweep(*PROPERTIES)
WEIGHT_SWEEP = input_sweep(weighted, every_node_placed)
