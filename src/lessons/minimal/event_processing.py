"""A linear pipeline with bounded queues and credit-based flow control.

It tolerates lost, duplicated and reordered messages, but not crashes.
``lessons.dataflow.event_processing`` adds durable sources, fan-out, joins and
end-to-end acknowledgements.
"""

from collections import Counter, deque
from collections.abc import Callable
from typing import Any, Literal

from lessons.node import Node, message

Policy = Literal["reject", "drop newest", "drop oldest"]


class BoundedQueue:
    """A first-in, first-out queue that holds at most ``capacity`` events."""

    def __init__(self, capacity: int, policy: Policy = "reject") -> None:
        self.capacity = capacity
        self.policy = policy
        self.entries: deque[tuple[float, Any]] = deque()  # (arrival time, event)
        self.counts: Counter[str] = Counter()

    @property
    def level(self) -> int:
        """The number of queued events."""
        return len(self.entries)

    def put(self, event: Any, now: float) -> bool:
        """Offer an event. Return False if it is rejected; drops are silent."""
        self.counts["offered"] += 1
        if self.level == self.capacity:
            if self.policy == "reject":
                self.counts["rejected"] += 1
                return False
            self.counts["dropped"] += 1
            if self.policy == "drop newest":
                return True
            self.entries.popleft()
        self.entries.append((now, event))
        return True

    def take(self, now: float) -> Any:
        """Remove and return the oldest event, or None if there is none."""
        if not self.entries:
            return None
        self.counts["delivered"] += 1
        _, event = self.entries.popleft()
        return event


class ExpiringQueue(BoundedQueue):
    """A queue that drops events that have waited for over ``max_wait`` seconds."""

    def __init__(self, capacity: int, policy: Policy, max_wait: float) -> None:
        super().__init__(capacity, policy)
        self.max_wait = max_wait

    def take(self, now: float) -> Any:
        """Return the oldest event that has not expired, or None."""
        while self.entries:
            arrived, _ = self.entries[0]
            if now - arrived <= self.max_wait:
                break
            self.entries.popleft()
            self.counts["dropped"] += 1
        return super().take(now)


@message
class Item:
    """An event with its sequence number. Each edge counts from 0."""

    number: int
    event: Any


@message
class Grant:
    """Items below ``limit`` may be sent, and all below ``received`` have arrived."""

    limit: int
    received: int


class Receiver:
    """The receiving end of an edge. It yields each event once, in order."""

    def __init__(self, capacity: int) -> None:
        self.capacity = capacity
        self.consumed = 0
        self.buffer: dict[int, Any] = {}  # Events by sequence number.

    def accept(self, item: Item) -> None:
        """Buffer an item. A duplicate is ignored, or overwrites its own copy."""
        if item.number >= self.consumed:
            self.buffer[item.number] = item.event

    def ready(self) -> bool:
        """Return whether the next event in sequence has arrived."""
        return self.consumed in self.buffer

    def take(self) -> Any:
        """Consume the next event, which frees one slot."""
        event = self.buffer.pop(self.consumed)
        self.consumed += 1
        return event

    def grant(self) -> Grant:
        """Describe the current state, counted from the start of the edge."""
        received = self.consumed
        while received in self.buffer:
            received += 1
        return Grant(limit=self.consumed + self.capacity, received=received)


class Sender:
    """The sending end of an edge. It keeps each item until it is acknowledged."""

    def __init__(self) -> None:
        self.limit = 0
        self.sent = 0
        self.unacked: deque[Item] = deque()

    @property
    def credit(self) -> int:
        """The number of new items that may be sent now."""
        return self.limit - self.sent

    def add(self, event: Any) -> Item:
        """Spend one credit, and return the item to send."""
        item = Item(self.sent, event)
        self.sent += 1
        self.unacked.append(item)
        return item

    def update(self, grant: Grant) -> None:
        """Apply a grant. An old or duplicated one changes nothing."""
        self.limit = max(self.limit, grant.limit)
        while self.unacked and self.unacked[0].number < grant.received:
            self.unacked.popleft()


RETRANSMIT_INTERVAL = 0.2  # Seconds.


class Source(Node):
    """The first stage. Its queue decides what happens under overload."""

    def __init__(self, downstream: str, queue: Callable[[], BoundedQueue]) -> None:
        self.downstream = downstream
        self.queue = queue()
        self.output = Sender()

    def start(self) -> None:
        """Start the retransmission timer."""
        self.every(RETRANSMIT_INTERVAL, self.retransmit)

    def submit(self, event: Any) -> bool:
        """Offer an event from a local producer. Return False if it is rejected."""
        accepted = self.queue.put(event, self.monotonic)
        self.flush()
        return accepted

    def on_grant(self, sender: str, grant: Grant) -> None:
        """Use any new credit."""
        self.output.update(grant)
        self.flush()

    def flush(self) -> None:
        """Send queued events for as long as there is credit."""
        while self.output.credit > 0:
            event = self.queue.take(self.monotonic)
            if event is None:
                break
            self.send(self.downstream, self.output.add(event))

    def retransmit(self) -> None:
        """Resend every item that may have been lost."""
        for item in self.output.unacked:
            self.send(self.downstream, item)


class Stage(Node):
    """Applies ``operator`` to each event, which takes ``service_time`` seconds.

    A stage whose ``downstream`` is None is a sink.
    """

    def __init__(
        self,
        upstream: str,
        downstream: str | None,
        operator: Callable[[Any], Any],
        capacity: int,
        service_time: float,
    ) -> None:
        self.upstream = upstream
        self.downstream = downstream
        self.operator = operator
        self.service_time = service_time
        self.input = Receiver(capacity)
        self.output = Sender()
        self.busy = False

    def start(self) -> None:
        """Grant the initial credit, and start the retransmission timer."""
        self.retransmit()
        self.every(RETRANSMIT_INTERVAL, self.retransmit)

    def retransmit(self) -> None:
        """Repeat the current grant, and resend unacknowledged items."""
        self.send(self.upstream, self.input.grant())
        if self.downstream is not None:
            for item in self.output.unacked:
                self.send(self.downstream, item)

    async def on_item(self, sender: str, item: Item) -> None:
        """Buffer an item from upstream."""
        self.input.accept(item)
        await self.process()

    async def on_grant(self, sender: str, grant: Grant) -> None:
        """Record credit from downstream."""
        self.output.update(grant)
        await self.process()

    def may_read(self) -> bool:
        """Return whether there is an input event, and credit for its result."""
        has_credit = self.downstream is None or self.output.credit > 0
        return self.input.ready() and has_credit

    async def process(self) -> None:
        """Process one event at a time, until input or credit runs out."""
        if self.busy:
            return  # Another handler is already running the loop.
        self.busy = True
        while self.may_read():
            event = self.input.take()
            self.send(self.upstream, self.input.grant())
            await self.sleep(self.service_time)
            result = self.operator(event)
            if self.downstream is not None:
                self.send(self.downstream, self.output.add(result))
        self.busy = False
