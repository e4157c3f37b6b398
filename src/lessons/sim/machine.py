"""A simulated machine: a process, and the name, disk and clock that outlive it."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Sequence
from itertools import compress, zip_longest
from operator import attrgetter, is_
from random import Random
from typing import TYPE_CHECKING, Any
from zlib import crc32

from lessons.node import (
    InvalidWatchedField,
    Node,
    NodeNotAttached,
    ProtocolUsageError,
    SyncFailed,
    deep_copy,
)
from lessons.node.message import CONSTANT
from lessons.node.plain_data import is_copy_of
from lessons.sim.clock import Clock
from lessons.sim.disk import SimDisk
from lessons.sim.event_loop import MESSAGE, NUMBER, SENDER, SUBJECT, Entry
from lessons.sim.process import Process
from lessons.sim.state import NodeState
from lessons.trace.decode import Shape

if TYPE_CHECKING:
    from lessons.sim.world import World


def is_delivery(event: Entry) -> bool:
    """Return whether a queued event is a message delivery rather than a timer."""
    return len(event) == 7


def reader(fields: tuple[str, ...]) -> Callable[[Node], tuple[Any, ...]]:
    """Return a fast function that reads the given fields of a node as a tuple."""
    if len(fields) > 1:
        return attrgetter(*fields)
    return lambda node: tuple([getattr(node, field) for field in fields])


class Machine:
    """Runs one node: starts, pauses and crashes it, and records its watched fields."""

    def __init__(
        self, world: World, name: str, kind: type[Node], make: Callable[[], Node]
    ) -> None:
        self.world = world
        self.name = name
        self._make = make
        self._log = world.kernel.log
        self.kind = kind.__name__
        self.watched = tuple(dict.fromkeys(kind.watched))
        self._read_watched = reader(self.watched)
        self.fixed_seed = crc32(name.encode())  # See reseed.
        self.clock = Clock()
        self.disk = SimDisk(
            name, world.disk_model, world.rng_for(f"disk of {name}"), self
        )
        if world.disk_model.fail_stop:
            self.disk.on_sync_failure = self._stop_after_failed_sync
        self.unhandled: Counter[str] = Counter()  # Summed over all incarnations.
        self.process: Process | None = None
        # While paused or waiting for the disk, events queue up in the backlog.
        self.stalled = False
        self.paused = self.catching_up = False
        # Deliveries take the slow path if the node is down or stalled, or a link is
        # cut.
        self.unreachable = True
        self.backlog: deque[Entry] = deque()
        self._held: list[Entry] = []  # sends that became due during a pause
        self._busy_until = 0.0
        self.lives = 0
        self._seen: dict[str, Any] = {}
        self._shown: tuple[Any, ...] = ()  # the values of _seen, in field order
        self._shapes: dict[bytes, Shape] = {}
        self.state = NodeState(name, self.kind, self._seen)

    # Time

    def time(self) -> float:
        """Return the current virtual time in seconds."""
        return self.world.kernel.now

    def spend(self, seconds: float) -> float:
        """Block the process for ``seconds`` more and return when it will be free."""
        process = self.process
        now = self.world.kernel.now
        if process is None:
            return now
        process.lag += seconds
        process.leave_fast_path()
        return now + process.lag

    def drift(self, rate: float) -> None:
        """Change the rate of the clock (see ``Clock.drift``)."""
        self.clock.drift(self.time(), rate)
        if self.process is not None:
            self.process.leave_fast_path()

    # Process lifecycle

    def begin(self, event: Entry) -> None:
        """Start the node for the first time."""
        self.start()

    def start(self) -> None:
        """Start a new process with empty memory and the existing disk."""
        self.lives += 1
        self.disk.off = False
        node = self._make_node()
        rng = self.new_rng()
        self.process = Process(self, node, self.world.peers_of(self.name), rng)
        self.review()
        self.world.put("start", self.name)
        node.attach_to_host(self.process)
        self.process.handle_result(node.start())
        self.leave()

    def _make_node(self) -> Node:
        try:
            return self._make()
        except AttributeError as error:
            if isinstance(error.obj, Node) and error.name in Node.__annotations__:
                raise NodeNotAttached(self.kind, error.name) from None
            raise

    def crash(self, fates: Sequence[str] | None = None) -> dict[str, int]:
        """Kill the process and return the result of ``SimDisk.crash``."""
        self.disk.off = True
        if self.process is not None:
            self.process.die()
        self.process = None
        self._busy_until = 0.0
        self.state.up = self.state.paused = False
        self.stalled = self.paused = self.catching_up = False
        self.review()
        return self.disk.crash(fates)

    def _stop_after_failed_sync(self, error: SyncFailed) -> None:
        """Cut the process off from disk and network. ``leave`` then crashes it."""
        if self.process is not None:
            self.disk.failure = error
            self.process.silence()

    def drop_backlog(self) -> None:
        """Drop the events that a crashed process had not yet handled."""
        for event in self.backlog:
            if is_delivery(event):
                self.world.put("drop", self.name, event[NUMBER], "down")
        self.backlog.clear()
        self._held.clear()

    def remove_from_backlog(self, number: int) -> list[Entry]:
        """Remove a message from the backlog and return its delivery events."""
        waiting = [event for event in self.backlog if event[NUMBER] == number]
        self.backlog = deque(event for event in self.backlog if event[NUMBER] != number)
        return waiting

    def new_rng(self) -> Random:
        """Return the random generator with which the current incarnation starts."""
        return self.world.rng_for(f"{self.name}, life {self.lives}")

    def reseed(self) -> None:
        """Reset the random generators, making future draws independent of the past."""
        self.disk.rng.seed(self.fixed_seed)
        if self.process is not None:
            self.process.rng.seed(self.fixed_seed)

    def pause(self) -> None:
        """Stop handling events while time passes, as in a long garbage collection."""
        if self.process is None:
            return
        self.paused = self.state.paused = self.stalled = True
        self.process.leave_fast_path()
        self.review()

    def hold(self, departure: Entry) -> bool:
        """Defer a send until the pause ends. Return False if not paused."""
        if self.paused:
            self._held.append(departure)
        return self.paused

    def resume(self) -> None:
        """End a pause and handle the events that have queued up."""
        self.paused = self.state.paused = False
        for departure in self._held:
            departure[2](departure)
        self._held.clear()
        if self.time() >= self._busy_until:
            self._catch_up()

    def review(self) -> None:
        """Decide whether deliveries must take the slow path."""
        cut = bool(self.world.traffic.cuts)
        self.unreachable = self.process is None or self.stalled or cut

    # Events

    def receive(self, event: Entry) -> None:
        """Handle ``(time, number, receive, sender, message, answers, sent)``."""
        _, number, _, sender, message, answers, _ = event
        if not self.unreachable:
            self._log.append(number)
        elif not self._admits(event):
            return
        process: Process = self.process  # type: ignore[assignment]
        process.current = event
        if answers is None or not process.answered(event):
            try:
                handler = process.handlers[type(message)]
            except KeyError:
                handler = process.find_handler(type(message))
            result = handler(sender, message)
            if result is not None:
                process.handle_result(result)
        if process.slow_path:
            self.leave()

    def _admits(self, event: Entry) -> bool:
        """Return whether a message can be delivered now. If not, drop or queue it."""
        number = event[NUMBER]
        sender = event[SENDER]
        message = event[MESSAGE]
        if not self.catching_up and (sender, self.name) in self.world.traffic.cuts:
            self.world.put("drop", self.name, number, "partition")
        elif self.process is None:
            self.world.put("drop", self.name, number, "down")
        elif self.stalled:
            self.backlog.append(event)
        else:
            world = self.world
            world.guard.check(sender, message)
            self._log.append(("deliver", world.kernel.now, self.name, number))
            return True
        return False

    def receive_slow_path(self, event: Entry) -> None:
        """Deliver a late, duplicate or mutable message on the slow path."""
        self.unreachable = True
        self.receive(event)
        self.review()

    def receive_again(self, event: Entry) -> None:
        """Deliver a duplicate, given an event ``(time, number, action, original)``."""
        self.receive_slow_path(event[SUBJECT])

    def leave(self) -> None:
        """Finish an event: wait for any sync, and then record the changed fields."""
        if self.disk.failure is not None:
            raise self.disk.failure
        if self.world.after_step is not None:
            self.world.after_step(self)
        if self.process is not None and self.process.lag:
            self._wait_for_disk(self.process)
        else:
            self._observe()

    def _wait_for_disk(self, process: Process) -> None:
        kernel = self.world.kernel
        self.stalled = self.unreachable = True
        self._busy_until = kernel.now + process.lag
        process.lag = 0.0
        kernel.schedule(self._busy_until, self._disk_done, process)

    def _disk_done(self, event: Entry) -> None:
        if (
            event[SUBJECT] is self.process
            and not self.paused
            and self.time() >= self._busy_until
        ):
            self._catch_up()

    def _catch_up(self) -> None:
        """Handle the backlog until it is empty or the machine stalls again."""
        self.stalled = False
        self.catching_up = True
        self.unreachable = True  # deliveries from the backlog are late
        self._observe()
        while self.backlog and not self.stalled:
            event = self.backlog.popleft()
            if is_delivery(event):
                self.receive(event)
            else:
                self.world.kernel.perform((self.time(), *event[1:]))
        self.catching_up = False
        self.review()

    def _observe(self) -> None:
        """Record the watched fields that changed, and check the invariants."""
        starting = not self.state.up
        if starting:
            self._mark_up()
        try:
            values = self._read_watched(self.process.node)  # type: ignore[union-attr]
        except AttributeError as error:
            self._explain_missing_field(error)
            raise
        if values != self._shown or not (
            all(map(is_, values, self._shown)) or is_copy_of(self._shown, values)
        ):
            self._record_changes(values)
        elif starting:
            self.world.check()

    def _mark_up(self) -> None:
        """Mark the node as up, now that ``start`` has set its watched fields."""
        self._seen.clear()
        self._shown = ()
        self.state.up = True
        self.world.not_started.discard(self.name)

    def _record_changes(self, values: tuple[Any, ...]) -> None:
        """Record the new values of the watched fields and check the invariants."""
        changes = bytes(
            [
                not is_copy_of(*pair)
                for pair in zip_longest(self._shown, values, fillvalue=self)
            ]
        )
        shape = self._shapes.get(changes) or self._shape(changes)
        new_values = [*compress(values, changes)]
        if not CONSTANT.issuperset(map(type, new_values)):
            new_values = [*map(self._copy, shape.fields, new_values)]
        self._seen.update(zip(shape.fields, new_values, strict=True))
        self._shown = tuple(self._seen.values())
        world = self.world
        self._log.extend((shape, world.kernel.now, *new_values))
        world.check()

    def _shape(self, changes: bytes) -> Shape:
        """Create and cache the log header for the fields flagged in ``changes``."""
        self._shapes[changes] = shape = Shape(
            self.name, tuple(compress(self.watched, changes))
        )
        return shape

    def _explain_missing_field(self, error: AttributeError) -> None:
        """Raise a clearer error if the missing attribute is a watched field."""
        if error.obj is self.process.node and error.name in self.watched:  # type: ignore[union-attr]
            raise ProtocolUsageError(
                f"{self.kind}.watched names {error.name!r}, which {self.name} does not "
                "have: set it in start()"
            ) from None

    def _copy(self, field: str, value: Any) -> Any:
        try:
            return deep_copy(value)
        except TypeError as error:
            raise InvalidWatchedField(self.name, field, str(error)) from None
