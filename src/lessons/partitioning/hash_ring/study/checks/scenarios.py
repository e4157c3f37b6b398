"""A cache cluster in front of a database, to show the effect of adding a node."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable
from math import ceil

from lessons.check import invariant
from lessons.node import Client, Node, message
from lessons.partitioning.hash_ring.jump_hash import Modulo
from lessons.partitioning.hash_ring.placement import Placement
from lessons.partitioning.hash_ring.study import minimal_checks
from lessons.partitioning.hash_ring.study.checks import small_rings
from lessons.sim import Simulation, State


@message
class Fetch:
    """A request for the value of ``key``."""

    key: str


@message
class Value:
    """The reply to ``Fetch``."""

    key: str


class Database(Node):
    """The backing store, which counts the reads that reach it."""

    watched = ("asked",)

    def start(self) -> None:
        """Reset the counter."""
        self.asked = 0

    def on_fetch(self, cache: str, fetch: Fetch) -> None:
        """Count and answer a read."""
        self.asked += 1
        self.reply(Value(fetch.key))


class Cache(Node):
    """A read-through cache."""

    watched = ("held",)

    def start(self) -> None:
        """Start with an empty cache."""
        self.held: tuple[str, ...] = ()

    async def on_fetch(self, web: str, fetch: Fetch) -> None:
        """Answer a read, fetching the key from the database on a miss."""
        if fetch.key not in self.held:
            await self.call("database", fetch)
            self.held = (*self.held, fetch.key)
        self.reply(Value(fetch.key))


class Web(Client):
    """A web server that reads its keys, adds a cache and reads them again."""

    watched = ("keys", "owners", "caches", "joined", "finished")

    def __init__(
        self,
        placement_class: type[Placement],
        caches: tuple[str, ...],
        joining: str,
        keys: int,
    ) -> None:
        self.placement = placement_class(caches)
        self.joining = joining
        self.key_count = keys

    def start(self) -> None:
        """Choose random keys."""
        self.joined = ""
        self.finished = False
        self.keys = tuple(
            f"k{number}"
            for number in sorted(self.rng.sample(range(1000), self.key_count))
        )
        super().start()

    @property
    def caches(self) -> int:
        """The number of caches in use."""
        return len(self.placement.members)

    @property
    def owners(self) -> tuple[str, ...]:
        """The cache that owns each key."""
        return tuple(self.placement.owner(key) for key in self.keys)

    async def session(self) -> None:
        """Read every key before and after the new cache joins."""
        await self.read_all()
        self.placement = self.placement.with_node(self.joining)
        self.joined = self.joining
        self.note(f"{self.joining} joins")
        await self.read_all()
        self.finished = True

    async def read_all(self) -> None:
        """Read every key from the cache that owns it."""
        for key in self.keys:
            await self.call(self.placement.owner(key), Fetch(key))


@invariant(
    "Adding a cache causes misses for at most twice one cache's share of the keys."
)
def BoundedMisses(state: State) -> str | None:
    """Count the database reads beyond the first one for each key, at the end."""
    web = state["web"]
    keys = len(web.keys)
    again = state["database"].asked - keys
    if web.finished and again > ceil(2 * keys / web.caches):
        return f"{again} of {keys} keys missed after growing to {web.caches} caches"
    return None


@invariant(
    "A key moves only to the cache that joined.",
    cite="Karger et al. 1997, monotonicity",
)
def Monotone(state: State) -> str | None:
    """Check that no key is in two of the original caches."""
    copies = Counter(
        key
        for cache in state.of("Cache")
        if cache.name != state["web"].joined
        for key in cache.held
    )
    for key, count in copies.most_common(1):
        if count > 1:
            return f"{key} is in {count} of the original caches"
    return None


def cache_run(
    seed: int,
    placement_class: type[Placement] = Modulo,
    *,
    caches: int = 3,
    keys: int = 12,
    invariants: Iterable[Callable[..., object]] = (Monotone,),
) -> Simulation:
    """Build a database, a web server, ``caches`` caches and one more that joins."""
    names = tuple(f"c{number}" for number in range(1, caches + 2))
    sim = Simulation(seed, invariants=invariants)
    sim.add("database", Database)
    sim.add(names, Cache)
    sim.add(
        "web",
        Web,
        placement_class=placement_class,
        caches=names[:-1],
        joining=names[-1],
        keys=keys,
    )
    return sim


#: The sweeps that ``lessons sweep partitioning/hash_ring`` runs.
SWEEPS = {
    "minimal": minimal_checks.CLUSTER_SWEEP,
    "minimal_tokens": small_rings.TOKEN_SWEEP,
    "minimal_weights": minimal_checks.WEIGHT_SWEEP,
}
LISTING_SWEEPS = {"minimal": 50, "minimal_tokens": 500, "minimal_weights": 10}
