"""One sale: the buyers, the network, the fault, and the judge of each answer."""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from functools import reduce
from itertools import product
from random import Random
from statistics import median
from typing import Any, NamedTuple

from lessons.cases.last_ticket import designs
from lessons.minimal import quorums
from lessons.minimal.replicated_kv import OutcomeUnknown
from lessons.node import Client, Node, TimedOut
from lessons.sim import Constant, Link, Network, Simulation

REGIONS = ("Virginia", "Dublin", "Sydney")
#: Round figures in seconds, not measurements.
ROUND_TRIPS = {
    frozenset({"Virginia", "Dublin"}): 0.07,
    frozenset({"Virginia", "Sydney"}): 0.20,
    frozenset({"Dublin", "Sydney"}): 0.26,
}
LOCAL_ROUND_TRIP = 0.002
BUYERS = 48
OPENS = 1  # Raft has elected its leader by then. Other times count from here.
DURATION = 24
PATIENCE = 3
FAULTS = (
    "No fault",
    *(f"{region} is cut off" for region in REGIONS),
    *(f"{region} server down" for region in REGIONS),
)
PLACEMENTS = ("Raft in 3 regions", "Raft in Virginia")
#: Each design's server and buyer.
DESIGNS: dict[str, tuple[type[Node], type[Client]]] = {
    "One server": (designs.BoxOffice, designs.Buyer),
    "Quorum register": (quorums.Replica, designs.RegisterBuyer),
    "Raft": (designs.TicketServer, designs.RaftBuyer),
    "CRDT counter": (designs.CounterServer, designs.Buyer),
    "Escrow": (designs.EscrowOffice, designs.EscrowBuyer),
}


@dataclass(frozen=True)
class Sale:
    """The conditions of a sale.

    Attributes:
        fault: One of `FAULTS`.
        start: When the fault begins, in seconds.
        length: How long it lasts, in seconds.
        in_sydney: The number of buyers in Sydney. Virginia has two thirds of the rest.
        placement: One of `PLACEMENTS`.

    Raises:
        ValueError: The fault or the placement is unknown.
    """

    fault: str = "Sydney is cut off"
    start: float = 8
    length: float = 12
    in_sydney: int = 12
    placement: str = PLACEMENTS[0]

    def __post_init__(self) -> None:
        for value, known in ((self.fault, FAULTS), (self.placement, PLACEMENTS)):
            if value not in known:
                raise ValueError(f"{value!r} is not one of {known}")


class Purchase(NamedTuple):
    """When a buyer arrived, how many seconds they waited, and with what outcome."""

    region: str
    arrival: float
    latency: float
    outcome: str


class Takings(NamedTuple):
    """All purchases, and the number of tickets that the servers consider sold."""

    purchases: Sequence[Purchase]
    recorded: int

    def total(self, *outcomes: str) -> int:
        """Count the buyers who had one of these outcomes."""
        return sum(each.outcome in outcomes for each in self.purchases)

    @property
    def stranded(self) -> int:
        """How many more tickets were recorded as sold than reached a buyer."""
        return max(0, self.recorded - self.total("sold", "oversold"))

    @property
    def unsold(self) -> int:
        """The tickets that were wanted, but were neither sold nor stranded."""
        wanted = min(designs.STOCK, len(self.purchases))
        return wanted - self.total("sold") - self.stranded

    def wait(self, region: str) -> int | None:
        """Return a region's median time to get a ticket in milliseconds, if any."""
        own = [each for each in self.purchases if each.region == region]
        waits = [each.latency for each in own if each.outcome in ("sold", "oversold")]
        return round(1000 * median(waits)) if waits else None


class Visit(Client):
    """Makes a buyer arrive, try until there is an answer, and eventually leave."""

    buy: Callable[[], Awaitable[bool | None]]

    def __init__(self, region: str, arrival: float, **arguments: Any) -> None:
        super().__init__(**arguments)
        self.purchase = Purchase(region, arrival, PATIENCE, "unanswered")

    async def session(self) -> None:
        await self.sleep(OPENS + self.purchase.arrival)
        self.after(PATIENCE, self.spawn(self._keep_trying()).cancel)

    async def _attempt(self) -> bool | None:
        try:
            return await self.buy()
        except (TimedOut, OutcomeUnknown):
            return None

    async def _keep_trying(self) -> None:
        began = self.now
        while (sold := await self._attempt()) is None:
            await self.sleep(0.01)
        outcome = "sold" if sold else "sold out"
        self.purchase = self.purchase._replace(
            latency=self.now - began, outcome=outcome
        )


def round_trip(one: str, other: str) -> float:
    """Return the round-trip time between two regions, in seconds."""
    return ROUND_TRIPS.get(frozenset({one, other}), LOCAL_ROUND_TRIP)


def arrivals(sale: Sale, seed: int | str) -> dict[str, tuple[str, float]]:
    """Return each buyer's region and time, which is random within an equal slot."""
    rng = Random(seed)
    in_dublin = (BUYERS - sale.in_sydney) // 3
    counts = (BUYERS - sale.in_sydney - in_dublin, in_dublin, sale.in_sydney)
    return {
        f"{region}{slot}": (region, (slot + rng.random()) * DURATION / count)
        for region, count in zip(REGIONS, counts, strict=True)
        for slot in range(count)
    }


def sell(design: str, sale: Sale, seed: int | str = 1) -> Takings:
    """Run a sale on one of the `DESIGNS`. The seed decides when the buyers arrive."""
    server, buyer = DESIGNS[design]
    servers = {region: region for region in REGIONS}
    if design == "One server":
        servers = {"Virginia": "Virginia"}
    elif design == "Raft" and sale.placement == "Raft in Virginia":
        servers = dict.fromkeys(("Virginia", "zone2", "zone3"), "Virginia")
    buyers = arrivals(sale, seed)
    places = servers | {name: region for name, (region, _) in buyers.items()}
    sim = Simulation(seed, network=_network(list(servers), places))
    sim.add(list(servers), server)
    visit = type(buyer.__name__, (Visit, buyer), {})
    leader = _first_leader(server, servers, seed) if design == "Raft" else None
    for name, (region, arrival) in buyers.items():
        origin = servers.get(leader or "", region)  # Try the leader's region first.
        order = sorted(servers, key=lambda each: round_trip(origin, servers[each]))
        sim.add(name, visit, region=region, arrival=arrival, servers=tuple(order))
    _inject(sim, sale, places)
    sim.run(until=OPENS + DURATION + PATIENCE + 1)
    nodes: dict[str, Any] = {name: sim.node(name) for name in places}
    recorded = _recorded(design, [nodes[name] for name in servers])
    return Takings(judge([nodes[name].purchase for name in buyers], recorded), recorded)


def judge(purchases: Sequence[Purchase], recorded: int) -> list[Purchase]:
    """Mark the sales beyond the stock, and the refusals while tickets remained."""
    sales = [each for each in purchases if each.outcome == "sold"]
    sales.sort(key=lambda each: each.arrival + each.latency)
    stranded = Takings(purchases, recorded).stranded
    judged = []
    for purchase in purchases:
        outcome = purchase.outcome
        answered = purchase.arrival + purchase.latency
        # A purchase that is still in progress may already have taken its ticket.
        taken = stranded + sum(each.arrival <= answered for each in sales)
        if purchase in sales[designs.STOCK :]:
            outcome = "oversold"
        elif outcome == "sold out" and taken < designs.STOCK:
            outcome = "refused early"
        judged.append(purchase._replace(outcome=outcome))
    return judged


def _first_leader(server: type[Node], places: dict[str, str], seed: int | str) -> Any:
    """Rehearse the time before the sale, and return the leader, if there is one."""
    sim = Simulation(seed, network=_network(list(places), places))
    sim.add(list(places), server)
    sim.run(until=OPENS)
    return vars(sim.node("Virginia"))["leader"]


def _network(servers: list[str], places: dict[str, str]) -> Network:
    between = {
        pair: Link(Constant(round_trip(*pair) / 2))
        for pair in product(REGIONS, REGIONS)
    }
    pairs = [*product(servers, places), *product(places, servers)]
    return Network(links={(a, b): between[places[a], places[b]] for a, b in pairs})


def _inject(sim: Simulation, sale: Sale, places: dict[str, str]) -> None:
    region, _, kind = sale.fault.partition(" ")
    start = OPENS + sale.start
    end = OPENS + min(sale.start + sale.length, DURATION + PATIENCE)
    if kind == "is cut off":
        inside = [name for name in places if places[name] == region]
        sim.at(start).partition(inside, [name for name in places if name not in inside])
        sim.at(end).heal()
    elif kind == "server down" and region in places:
        sim.at(start).crash(region)
        sim.at(end).restart(region)


def _recorded(design: str, servers: list[Any]) -> int:
    match design:
        case "Raft":
            return max(len(each.store.data) for each in servers)
        case "CRDT counter":
            states = [each.state for each in servers]
            return int(reduce(lambda one, other: one.merge(other), states).value)
        case "Quorum register":
            items = [each.current() for each in servers]
            return int(max(items, key=lambda item: item.version).value or 0)
    return sum(len(each.disk.get("holders", ())) for each in servers)
