"""Checks of the minimal ring on random clusters and tokens."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from inspect import unwrap
from random import Random
from types import FunctionType
from typing import Any

from lessons.check import input_sweep, invariant
from lessons.minimal.hash_ring import Ring, modulo_owner, stable_hash, transfers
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
POSITIONS = range(20)  # So few that tokens often collide.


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
    # A browser cannot start a second process, so give a copy another built-in hash.
    here = unwrap(stable_hash)
    names = {**here.__globals__, "hash": lambda value: hash((value, "salt"))}
    elsewhere = FunctionType(here.__code__, names, argdefs=here.__defaults__)
    if elsewhere(keys[0]) != here(keys[0]):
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


def violations(build: Build, seed: int) -> list[str]:
    """Check the four core properties on a random cluster, and describe any failures."""
    return [found for check in PROPERTIES for found in check(Random(seed), build)]


def random_tokens(rng: Random) -> list[tuple[int, str]]:
    """Return the positions and nodes of a few tokens."""
    nodes = rng.choices(("A", "B", "C", "E2"), k=rng.randint(1, 6))  # E2 is not E.
    return [(rng.choice(POSITIONS), node) for node in nodes]


def ring_of(tokens: Iterable[tuple[int, str]]) -> Ring:
    """Add tokens to an empty ring, in this order."""
    ring = Ring()
    for position, node in tokens:
        ring.add_token(position, node)
        ring.owner(KEYS[0])  # If the ring caches its answers, they must not go stale.
    return ring


@invariant("Lookups depend only on the tokens, and not on earlier joins and leaves.")
def history_independent(rng: Random) -> Iterator[str]:
    """Compare two clients, of which only one has seen node E come and go."""
    tokens = random_tokens(rng)
    history = [*((at, "E") for at in rng.sample(POSITIONS, 2)), *reversed(tokens)]
    one, other = ring_of(tokens), ring_of(history)
    other.remove_node("E")
    if (mine := one.owner(KEYS[0])) != (theirs := other.owner(KEYS[0])):
        yield (
            f"{KEYS[0]!r} is on {mine} after adding {tokens}, but on {theirs} after "
            f"adding {history} and removing E"
        )
    count = len({node for _, node in tokens})
    for at in POSITIONS:
        first, second = (ring.preference_list(at, count) for ring in (one, other))
        if first != second:
            yield (
                f"position {at} is on {first} after adding {tokens}, but on {second} "
                f"after adding {history} and removing E"
            )


@invariant("A preference list has the requested number of nodes, including the owner.")
def complete_replicas(rng: Random) -> Iterator[str]:
    """Try every replication factor that a small ring allows."""
    tokens = sorted(random_tokens(rng))
    ring = ring_of(tokens)
    nodes = {node for _, node in tokens}
    at = rng.choice(POSITIONS)
    owner = ring.owner_at(at)
    for count in range(1, len(nodes) + 1):
        found = ring.preference_list(at, count)
        if len(found) != count or len(nodes & set(found)) < count or owner not in found:
            yield (
                f"with the tokens {tokens}, position {at} belongs to {owner}, and "
                f"preference_list({at}, {count}) returns {found}"
            )


@invariant("A transfer plan moves exactly the positions whose owner changes.")
def exact_transfers(rng: Random) -> Iterator[str]:
    """Follow the plan between two small rings, position by position."""
    old, new = sorted(random_tokens(rng)), sorted(random_tokens(rng))
    before, after = ring_of(old), ring_of(new)
    planned = {}
    size = len(POSITIONS)
    for move in transfers(before, after):
        for offset in range((move.end - move.start) % size or size):
            planned[(move.end - offset) % size] = f"from {move.source} to {move.target}"
    for at in POSITIONS:
        source, target = before.owner_at(at), after.owner_at(at)
        needed = f"from {source} to {target}" if source != target else "nowhere"
        if (found := planned.get(at, "nowhere")) != needed:
            yield (
                f"when the tokens {old} become {new}, position {at} should move "
                f"{needed}, but the plan moves it {found}"
            )


PROPERTIES = (deterministic, monotone, balanced, distinct_replicas)
CLUSTER_SWEEP = input_sweep(*PROPERTIES)
TOKEN_SWEEP = input_sweep(history_independent, exact_transfers, complete_replicas)
