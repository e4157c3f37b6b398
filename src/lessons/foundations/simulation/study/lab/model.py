"""The minimal simulator, with an event queue that can be inspected and rearranged."""

import heapq
from functools import partial
from typing import Any, NamedTuple

from lessons.lab import InvalidLabRequest
from lessons.minimal.simulation import (
    Add,
    AtMostOnce,
    Counter,
    CounterClient,
    NoLostUpdates,
    Simulator,
)

CLIENTS = ("alice", "bob")


class Event(NamedTuple):
    """A pending event. It delivers a message if it has one, or else fires a timer."""

    time: float
    order: int
    client: str
    number: int
    message: object = None

    @property
    def text(self) -> str:
        """Its name in the picture."""
        name = self.client.title()
        if self.message is None:
            return f"{name}'s timer for Add no. {self.number}"
        if isinstance(self.message, Add):
            return f"Add no. {self.number} from {name}"
        return f"Ack no. {self.number} to {name}"


class ManualRun:
    """A counter and two clients. Each change returns a sentence that explains it."""

    def __init__(self, seed: Any, design: type[Counter]) -> None:
        self.sim = Simulator(seed)
        self.sim.add("counter", design)
        for name in CLIENTS:
            self.sim.add(name, partial(CounterClient, additions=0))
        self.sim.run(until=1e-6)  # Start the nodes.
        self.violated: set[str] = set()
        self.retransmissions = 0
        self.losses = 0

    @property
    def nodes(self) -> dict[str, Any]:
        """The node objects, by name."""
        return {name: each.node for name, each in self.sim.processes.items()}

    @property
    def lost(self) -> int:
        """How far the total falls short of the acknowledged additions."""
        acknowledged = sum(self.nodes[name].acknowledged for name in CLIENTS)
        return max(0, int(acknowledged - self.nodes["counter"].total))

    @property
    def extra(self) -> int:
        """How far the total exceeds the additions that the clients have begun."""
        begun = sum(self.nodes[name].begun for name in CLIENTS)
        return max(0, int(self.nodes["counter"].total - begun))

    def queue(self) -> list[Event]:
        """Return the pending events, earliest first."""
        events = []
        for time, order, action, args in sorted(self.sim.events.heap):
            if action == self.sim.deliver:
                sender, to, message = args
                client = to if sender == "counter" else sender
                events.append(Event(time, order, client, message.number, message))
            else:
                process, _method, (number, *_) = args
                events.append(Event(time, order, process.name, number))
        return events

    def add(self, name: str) -> str:
        """Let a client make one more addition."""
        client = self.nodes[name]
        client.additions += 1
        if client.begun > client.acknowledged:
            return f"{name.title()} will add again, once the earlier Ack has arrived."
        client.next_addition()
        return f"{name.title()} sends Add no. {client.begun}, and sets a timer."

    def step(self) -> str:
        """Run the earliest event."""
        event = self.queue()[0]
        counter = self.nodes["counter"]
        before = counter.total
        is_awaited = event.number > self.nodes[event.client].acknowledged
        self.sim.events.step()
        self._check()
        if isinstance(event.message, Add):
            if counter.total == before:
                return f"{event.text} is in the table, so it is only acknowledged."
            return f"{event.text} looks new, so the total becomes {counter.total}."
        if not is_awaited:
            return f"{event.text} has no effect, because an Ack has already arrived."
        if event.message:
            return f"{event.text} arrives, so that addition is complete."
        self.retransmissions += 1
        return f"{event.text} fires before any Ack, so the request is sent again."

    def reschedule(self, event: Event, time: float | None) -> str:
        """Move a delivery to another time, or lose the message if that is None."""
        if event.message is None:
            raise InvalidLabRequest(
                "the network can delay or lose a message, but not a timer"
            )
        heap = self.sim.events.heap
        heap.sort()
        _, order, action, args = heap.pop(self.queue().index(event))
        if time is None:
            self.losses += 1
            return f"{event.text} is lost: its delivery simply leaves the queue."
        heapq.heappush(heap, (time, order, action, args))
        return f"{event.text} will now arrive at {time * 1000:.0f} ms."

    def restart(self) -> str:
        """Crash the counter, and start it again at once."""
        self.sim.crash("counter")
        self.sim.start("counter")
        self._check()
        counter = self.nodes["counter"]
        table = "its table" if counter.last_applied else "an empty table"
        return f"The counter restarts from its disk: total {counter.total} and {table}."

    def _check(self) -> None:
        for invariant in (NoLostUpdates, AtMostOnce):
            if not invariant(self.nodes):
                self.violated.add(invariant.__name__)
