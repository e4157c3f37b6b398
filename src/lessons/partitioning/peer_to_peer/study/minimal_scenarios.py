"""Networks of minimal peers: instrumentation, variants and scenarios."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from random import Random
from typing import Any, ClassVar

from lessons.check import invariant, with_mixin
from lessons.minimal.peer_to_peer import (
    FindNode,
    FindValue,
    Peer,
    Reply,
    closest,
    id_of,
)
from lessons.partitioning.peer_to_peer import PeerOptions
from lessons.partitioning.peer_to_peer.study.checks.common import (
    STEADY,
    UNEVEN,
    addresses,
)
from lessons.partitioning.peer_to_peer.study.checks.invariants import LiveContactsKept
from lessons.sim import Simulation, State, observer

#: The peers of the running example, in the order in which they met each other.
NAMES = ("dan", "val", "bob", "ann", "pam", "fay", "kim", "ned", "max")
KEY = "song"


class Settled(Peer):
    """A peer that starts with the contacts in ``met`` for which it has room."""

    def __init__(self, met: Sequence[str] = (), **settings: Any) -> None:
        super().__init__(**settings)
        self.met = met

    def start(self) -> None:
        super().start()
        for address in self.met:
            if address != self.name:
                self.table.add(address)


@observer
class WatchedPeer(Settled):
    """A peer that performs scripted operations, and records them for display.

    It has the attributes through which the invariants read the full package's peers.
    """

    watched: ClassVar[tuple[str, ...]] = (
        "contacts",
        "replica",
        "shortlist",
        "outcome",
        "began",
    )
    online = True
    stale_after = 1

    def start(self) -> None:
        super().start()
        self.options = PeerOptions(k=self.k)
        self.unanswered: Counter[str] = Counter()
        self.waiting: Counter[str] = Counter()
        self.query: object = None
        self.statuses: dict[str, str] = {}
        self.outcome = ""
        self.began = -1.0

    @property
    def contacts(self) -> str:
        """The addresses in the routing table."""
        return " ".join(sorted(self.table.contacts()))

    @property
    def replica(self) -> bool:
        """Whether this peer stores the song."""
        return id_of(KEY) in self.values

    @property
    def shortlist(self) -> tuple[tuple[str, str], ...]:
        """The address and status of each candidate of the latest scripted lookup."""
        ordered = closest(self.statuses, id_of(KEY), len(self.statuses))
        return tuple((address, self.statuses[address]) for address in ordered)

    async def lookup(self, query: FindNode | FindValue) -> Reply:
        if self.outcome == "searching" and self.query is None:
            self.query = query
            self.statuses = dict.fromkeys(self.table.contacts(), "not queried")
        return await super().lookup(query)

    async def request(self, address: str, request: object) -> Reply | None:
        if request is self.query:
            self.statuses[address] = "waiting"
        self.unanswered[address] += 1
        self.waiting[address] += 1
        reply = await super().request(address, request)
        self.waiting[address] -= 1
        if reply:
            self.unanswered[address] = self.waiting[address]
        if request is self.query:
            self.statuses[address] = "replied" if reply else "timed out"
            for contact in reply.contacts if reply else ():
                self.statuses.setdefault(contact, "not queried")
        return reply

    def _begin(self) -> None:
        self.query = None
        self.statuses = {}
        self.outcome = "searching"
        self.began = self.now

    async def ask_put(self) -> None:
        """Store the song at the k peers closest to its key."""
        self._begin()
        replicas = await self.put(KEY, "la")
        self.outcome = f"stored at {', '.join(map(str.title, replicas))}"

    async def ask_get(self) -> None:
        """Search for the song."""
        self._begin()
        self.outcome = "not found" if await self.get(KEY) is None else "found"

    async def ask_join(self, bootstrap: str = "ann") -> None:
        """Join the network through another peer."""
        if bootstrap != self.name and bootstrap in self.peers:
            await self.join(bootstrap)


class Sybil(Settled):
    """A malicious peer that acknowledges stores, but never returns a value."""

    def on_find_value(self, sender: str, request: FindValue) -> None:
        self.on_find_node(sender, FindNode(request.target))

    async def maintain(self) -> None:
        """Republish nothing."""


class EvictsOldest(Peer):
    """Treats a bucket as a cache, in which a new peer always replaces the oldest."""

    async def replace_if_dead(self, oldest: str, candidate: str) -> None:
        self.table.remove(oldest)
        self.table.add(candidate)


class AnswersWithAnyContacts(Peer):
    """Returns its first k contacts, however far they are from the target."""

    def on_find_node(self, sender: str, request: FindNode) -> None:
        self.observe(sender)
        others = [address for address in self.table.contacts() if address != sender]
        self.reply(Reply(contacts=tuple(others[: self.k])))


class NoRepublishing(Peer):
    """Never replaces lost replicas."""

    async def maintain(self) -> None:
        await self.refresh()


@invariant("A search finds a value that has been stored.")
class ValueAvailable:
    """Judges the searches in a run, unlike the final check of the same name."""

    stored = False

    def __call__(self, state: State) -> str | None:
        for peer in state.watching("outcome"):
            self.stored = self.stored or peer.outcome.startswith("stored")
            if self.stored and peer.outcome == "not found":
                return f"{peer.name.title()} does not find the song"
        return None


def random_network(peers: int, k: int, seed: int | str = 1) -> Simulation:
    """Start peers whose buckets each hold up to k random peers of their subtree.

    Their lookups send one request at a time.
    """
    sim = Simulation(seed, network=STEADY)
    rng = Random(seed)
    names = [f"p{number}" for number in range(peers)]
    for name in names:
        met = sorted(names, key=lambda _: rng.random())
        sim.add(name, Settled, met=met, k=k, alpha=1)
    sim.run(until=0)
    return sim


def network(
    seed: int | str = 1,
    *,
    design: type[Peer] = Peer,
    k: int = 2,
    alpha: int = 1,
    sybils: int = 0,
    key: str = KEY,
) -> Simulation:
    """Build the running example, in which maintenance runs every 2 seconds.

    An attacker runs ``sybils`` further peers, at those of 100 addresses whose
    identifiers are closest to that of ``key``.
    """
    sim = Simulation(
        seed, network=STEADY, invariants=(LiveContactsKept, ValueAvailable)
    )
    eves = closest((f"eve{number}" for number in range(100)), id_of(key), sybils)
    met = (*NAMES[:6], *eves, *NAMES[6:])
    settings = {"met": met, "k": k, "alpha": alpha, "timeout": 0.05, "interval": 2.0}
    sim.add(NAMES, with_mixin(design, WatchedPeer), **settings)
    for eve in eves:
        sim.add(eve, Sybil, **settings)
    return sim


def converged(seed: int) -> Simulation:
    """Draw k, alpha and up to 20 peers, which have met each other in any order."""
    sim = Simulation(seed, network=UNEVEN, invariants=(LiveContactsKept,))
    rng = sim.world.rng_for("peers")
    names = addresses(rng.randint(2, 20), seed)
    settings = {"k": rng.randint(2, 4), "alpha": rng.randint(1, 3)}
    for name in names:
        sim.add(name, WatchedPeer, met=tuple(rng.sample(names, len(names))), **settings)
    return sim


def turnover(seed: int, design: type[Peer] = Peer) -> Simulation:
    """Build a run of 3.5 s in which a peer joins and all three first replicas crash.

    Two crash before the maintenance at 2 s, and the third crashes after it.
    """
    sim = Simulation(seed, network=UNEVEN, invariants=(LiveContactsKept,))
    late, *names = addresses(8, seed)
    rng = sim.world.rng_for("turnover")
    replicas = rng.sample(closest(names, id_of(KEY), 3), 3)
    publisher = next(name for name in names if name not in replicas)
    settings = {"k": 3, "timeout": 0.05, "interval": 2.0}
    sim.add(names, with_mixin(design, WatchedPeer), met=tuple(names), **settings)
    sim.add(late, with_mixin(design, WatchedPeer), **settings)
    sim.at(0.1).ask(publisher, "put")
    sim.at(0.5 + rng.random()).ask(late, "join", [publisher])
    for name, time in zip(replicas, (0.5, 0.5 + rng.random(), 3.2), strict=True):
        sim.at(time).crash(name)
    return sim
