"""The base class of nodes that hold a CRDT and accept updates without coordination."""

from __future__ import annotations

from typing import Any, ClassVar

from lessons.node import (
    Deduplicator,
    DiskFull,
    Node,
    Rejected,
    Request,
    RequestId,
    message,
    rpc_handler,
)
from lessons.replication.crdts.causal_stability import Stability
from lessons.replication.crdts.codec import KINDS, dumps, loads
from lessons.replication.crdts.dots import Vector
from lessons.replication.crdts.errors import ElementNotFound
from lessons.replication.crdts.updates import logged_args, perform

#: A version vector as it appears in a message: (replica, number of updates) pairs.
Pairs = tuple[tuple[str, int], ...]


@message
class Updated:
    """The update is durable at this replica, where it has sequence ``number``."""

    number: int


@message
class ApplyUpdate(Request[Updated]):
    """A client's request to apply the update ``name`` with arguments ``args``.

    Each replica deduplicates requests separately, so a retry must go to the same
    replica. Another replica would apply it as a second update.
    """

    idempotent = True
    definite_rejection = True
    id: RequestId
    name: str
    args: tuple[Any, ...] = ()


@message
class CurrentState:
    """A replica's state, which ``codec.loads`` decodes."""

    state: str


@message
class ReadState(Request[CurrentState]):
    """A client's request for the state of one replica."""

    idempotent = True
    definite_rejection = True


@message
class LoggedUpdate:
    """A local update, with the replica's version vector just before it."""

    name: str
    args: tuple[Any, ...]
    past: Pairs

    def __str__(self) -> str:
        return " ".join([self.name, *map(str, self.args)])


Log = tuple[LoggedUpdate, ...]


class Replica(Node):
    """A node that holds one CRDT and syncs each change before revealing it.

    Subclasses decide how updates reach the other replicas. For simplicity, every
    change rewrites the whole state as one record, so it takes linear time.

    An application uses ``do`` and ``value``.

    Args:
        of: The type of the CRDT, as a key of ``codec.KINDS``, such as "or-set".

    Attributes:
        seen: The version vector: how many updates of each replica the state includes.
        log: This replica's own updates, if ``keeps_log`` is set.
        keeps_log: Whether to record the log. Only invariant checks need it, and it
            grows without bound, so it is off by default.
    """

    watched: ClassVar[tuple[str, ...]] = ("of", "value", "seen", "log")
    keeps_log: ClassVar[bool] = False

    def __init__(self, of: str) -> None:
        self.of = of

    def start(self) -> None:
        """Recover the state from disk."""
        self.state: Any = self.bottom()
        self.seen: Vector = {}
        self.log: Log = ()
        record = self.disk.get("replica")
        if record is not None:
            self.restore(record)
        self.stability = Stability([self.name, *self.peers])
        self.dedup = Deduplicator(self.disk)

    def bottom(self) -> Any:
        """Return the initial state."""
        return KINDS[self.of]()

    @property
    def value(self) -> Any:
        """The value that a read at this replica returns."""
        return self.state.value

    @rpc_handler
    def on_read_state(self, sender: str, request: ReadState) -> CurrentState:
        """Return the local state, which may lack recent updates of other replicas."""
        return CurrentState(dumps(self.state))

    # Updates

    @rpc_handler
    def on_apply_update(self, sender: str, request: ApplyUpdate) -> Updated:
        """Apply a client's update at most once.

        Merging is idempotent, but updating is not: a duplicated increment would count
        twice, and a delayed addition would undo a later removal.
        """
        return self.dedup.execute(request.id, lambda: self._execute(request))

    def _execute(self, request: ApplyUpdate) -> Updated:
        try:
            return Updated(self.do(request.name, request.args))
        except ElementNotFound as error:
            raise Rejected("not_found", str(error)) from None
        except IndexError as error:
            raise Rejected("out_of_range", str(error)) from None

    def do(self, name: str, args: tuple[Any, ...] = ()) -> int:
        """Apply a local update durably, and return its sequence number.

        If an exception is raised, nothing has changed.

        Raises:
            BadState: The type has no such update, or the arguments are invalid.
            ElementNotFound: The element or key to remove is absent.
            IndexError: A position is outside the text.
            DiskFull: There is no room for the new state.
        """
        state = self.copy()
        delta = self.perform(state, name, args)
        number = self.seen.get(self.name, 0) + 1
        seen = {**self.seen, self.name: number}
        self.persist(state, seen, self.log_with(name, args))
        self.record_delta(delta)
        return number

    def log_with(self, name: str, args: tuple[Any, ...]) -> Log:
        """Return the log as it will be after a local update."""
        if not self.keeps_log:
            return ()
        args = logged_args(self.of, self.value, name, args)
        return *self.log, LoggedUpdate(name, args, self.version())

    def version(self) -> Pairs:
        """Return the version vector in the form that messages use."""
        return tuple(self.seen.items())

    def perform(self, state: Any, name: str, args: tuple[Any, ...]) -> Any:
        """Apply an update to ``state``, and return its delta."""
        return perform(state, self.name, name, args, self.milliseconds())

    def milliseconds(self) -> int:
        """Return the wall-clock time that last-writer-wins types use."""
        return max(0, int(self.now * 1000))

    def record_delta(self, delta: Any) -> None:
        """Receive the delta of each change once it is durable. Subclasses use it."""

    # Persistence

    def copy(self) -> Any:
        """Return a copy of the state, so that a failed change has no effect."""
        return self.state.copy()

    def persist(self, state: Any, seen: Vector, log: Log) -> None:
        """Sync a new state to disk, and only then make it the current state."""
        seen = dict(sorted(seen.items()))
        self.disk.put("replica", self.snapshot(state, seen, log))
        self.disk.sync()
        self.state = state
        self.seen = seen
        self.log = log

    def snapshot(self, state: Any, seen: Vector, log: Log) -> dict[str, Any]:
        """Return the record to write to disk."""
        return {"state": dumps(state), "seen": seen, "log": log}

    def restore(self, record: dict[str, Any]) -> None:
        """Load a record that ``snapshot`` returned."""
        self.state = self.read(record["state"])
        self.seen = record["seen"]
        self.log = record["log"]

    def read(self, text: str) -> Any:
        """Parse a state of this replica's type, or raise BadState."""
        return loads(text, KINDS[self.of])

    # Garbage collection

    def collect_garbage(self) -> None:
        """Purge the tombstones that every replica has seen, if the type has any."""
        self.stability.observe(self.name, self.seen)
        purge = getattr(self.state, "purge", None)
        if purge is None:
            return
        self.stability.mark(self.seen, self.state.checkpoint())
        purged = sum(purge(checkpoint) for checkpoint in self.stability.pop_stable())
        if not purged:
            return
        self.note("purges tombstones", count=purged)
        try:
            self.persist(self.state, self.seen, self.log)
        except DiskFull:
            return  # Harmless: the tombstones stay on disk until the next write.
        self.record_delta(self.bottom())
