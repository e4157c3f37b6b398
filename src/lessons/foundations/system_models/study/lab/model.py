"""Two broadcasts, under the losses and crashes that the reader has chosen."""

from collections import Counter
from typing import NamedTuple

from lessons.check import with_mixin
from lessons.foundations.system_models.study.checks.invariants import (
    BroadcastAgreement,
    FifoOrder,
    disagreement,
)
from lessons.foundations.system_models.study.checks.scenarios import Broadcast, Shop
from lessons.minimal.system_models import Packet
from lessons.sim import Constant, Link, Simulation
from lessons.trace import Changed, Sent

NODES = ("shop1", "server", "shop2")
# All times are in milliseconds.
LATENCY = 20
SENT = {4: 5, 5: 15}  # When the server broadcasts each price.
END = 120  # The end of the picture. A crash at this time does not happen.


class Flight(NamedTuple):
    """One transmission of a price."""

    sender: str
    to: str
    time: int
    price: int


def _price(text: str) -> int:
    return int(text.partition("£")[2])


class Outcome:
    """Runs the broadcasts until long after the last fault, and keeps the results."""

    def __init__(
        self, design: Broadcast, lost: set[Flight], crashes: dict[str, int]
    ) -> None:
        sim = Simulation(1, network=Link(Constant(LATENCY / 1000)))
        sim.add(NODES, with_mixin(design, Shop))
        for price, time in SENT.items():
            sim.at(time / 1000).ask("server", "set_price", ["tea", price])
        for name, time in crashes.items():
            if time < END:
                sim.at(time / 1000).crash(name)
        for flight in sorted(lost, key=lambda each: (each.time, each)):
            sim.run((flight.time + 1) / 1000)
            if number := _flights(sim).get(flight):
                sim.faults.drop(flight.sender, flight.to, number)
        trace = sim.run(0.25)
        self.lost = lost
        self.crashes = crashes
        self.flights = list(_flights(sim))
        self.missing = disagreement(sim.state)
        #: The same, but only if no retransmission can still repair it.
        self.disagreement = BroadcastAgreement(sim.world)(sim.state) and self.missing
        self.disorder = FifoOrder(sim.state)
        #: The time and price of each delivery, for each node.
        self.deliveries: dict[str, list[tuple[int, int]]] = {name: [] for name in NODES}
        for event in trace.only(Changed):
            known = self.deliveries[event.node]
            for update in event.after.get("delivered", ())[len(known) :]:
                known.append((round(event.time * 1000), _price(update.text)))

    def prices(self, name: str) -> list[int]:
        """Return the prices that a node has delivered, in order."""
        return [price for _, price in self.deliveries[name]]

    def first_arrivals(self, shop: str) -> dict[int, Flight]:
        """Return the first packet with each price that reaches a shop, in order."""
        first: dict[int, Flight] = {}
        for flight in self.flights:
            if flight.to == shop and flight not in self.lost:
                first.setdefault(flight.price, flight)
        return first


def _flights(sim: Simulation) -> dict[Flight, int]:
    """Return the packets sent to shops, each with its number on its link."""
    counts: Counter[tuple[str, str]] = Counter()
    flights = {}
    for sent in sim.trace.only(Sent):
        link = (sent.node, sent.to)
        counts[link] += 1
        if isinstance(sent.message, Packet) and sent.to != "server":
            price = _price(sent.message.update.text)
            flights[Flight(*link, round(sent.time * 1000), price)] = counts[link]
    return flights
