"""Causal broadcast for operation-based CRDTs (Birman et al. 1991).

Each operation carries a dotted version vector (Preguiça et al. 2012): its own dot,
and the version vector of its author. A replica buffers an operation until it has
delivered all of those dependencies. To recover lost operations, each replica
periodically sends its version vector to a peer, which retransmits from its log.
"""

from __future__ import annotations

from itertools import islice
from typing import Any, ClassVar

from lessons.node import MAX_MESSAGE_SIZE, DiskFull, encoded_size, message, render
from lessons.replication.crdts.causal_stability import covers
from lessons.replication.crdts.dots import DottedVersion, Vector
from lessons.replication.crdts.errors import BadState
from lessons.replication.crdts.op_based import OpBasedCRDT, op_based_crdt
from lessons.replication.crdts.replica import Log, Pairs, Replica
from lessons.replication.crdts.validation import Dot

#: Number of operations to retransmit in response to one ``Progress`` message.
MAX_RETRANSMISSIONS = 100


@message
class Operation:
    """Operation ``number`` of ``author``, whose version vector was ``past``."""

    author: str
    number: int
    past: Pairs
    body: tuple[Any, ...]

    @property
    def dot(self) -> Dot:
        """The operation's unique identifier."""
        return self.author, self.number

    def is_in(self, version: Vector) -> bool:
        """Return whether a version vector includes this operation."""
        return self.number <= version.get(self.author, 0)

    def __str__(self) -> str:
        after = f" after {_format_version(self.past)}" if self.past else ""
        body = " ".join(
            part if isinstance(part, str) else render(part) for part in self.body
        )
        return f"Operation({self.author} {self.number}{after}: {body})"


@message
class Progress:
    """The sender's version vector, which requests the operations that it lacks."""

    seen: Pairs

    def __str__(self) -> str:
        return f"Progress({_format_version(self.seen)})"


def _format_version(version: Pairs) -> str:
    return ", ".join(f"{name} {number}" for name, number in version)


class CausalBroadcast(Replica):
    """A replica that delivers every operation exactly once, in causal order.

    An application uses ``do``.

    Args:
        of: The type of the CRDT.
        period: Seconds between requests for missing operations.

    Attributes:
        operations: The durable log of delivered operations that a peer may still
            need, in delivery order.
        buffer: Operations that arrived before their dependencies.
    """

    watched: ClassVar[tuple[str, ...]] = (*Replica.watched, "retained")

    def __init__(self, of: str, period: float = 0.1) -> None:
        super().__init__(of)
        self.period = period

    def start(self) -> None:
        """Recover the state and the log, and start the periodic repair."""
        self.operations: dict[Dot, Operation] = {}
        self.buffer: dict[Dot, Operation] = {}
        super().start()
        self.every(self.period, self.repair)

    @property
    def retained(self) -> int:
        """The number of operations kept for retransmission."""
        return len(self.operations)

    # Sending

    def do(self, name: str, args: tuple[Any, ...] = ()) -> int:
        """Prepare an operation, deliver it locally and broadcast it."""
        body = self.state.prepare(self.name, name, args, self.milliseconds())
        number = self.seen.get(self.name, 0) + 1
        operation = Operation(self.name, number, self.version(), body)
        # An operation that cannot be sent would block all of its successors.
        if encoded_size(operation) > MAX_MESSAGE_SIZE:
            raise BadState(f"the operation exceeds {MAX_MESSAGE_SIZE:,} bytes")
        self.deliver(operation, self.log_with(name, args))
        self.broadcast(operation)
        return number

    def repair(self) -> None:
        """Discard stable operations, and ask a random peer for missing ones."""
        self.stability.observe(self.name, self.seen)
        stable = self.stability.stable()
        self.operations = _not_in(stable, self.operations)
        if self.peers:
            self.send(self.rng.choice(self.peers), Progress(self.version()))

    def on_progress(self, sender: str, progress: Progress) -> None:
        """Retransmit the oldest operations that the sender lacks."""
        theirs = dict(progress.seen)
        if covers(self.seen, theirs):
            self.stability.observe(sender, theirs)
        missing = _not_in(theirs, self.operations)
        for operation in islice(missing.values(), MAX_RETRANSMISSIONS):
            self.send(sender, operation)

    # Receiving

    def on_operation(self, sender: str, operation: Operation) -> None:
        """Buffer a new operation, and deliver all those that are ready."""
        if not operation.is_in(self.seen):
            self.buffer[operation.dot] = operation
        while (ready := self.next_ready()) is not None:
            del self.buffer[ready.dot]
            try:
                self.deliver(ready, self.log)
            except BadState as error:
                self.note("rejects an operation", reason=str(error))
            except DiskFull:
                return  # Nothing has changed, and a peer will retransmit it.

    def next_ready(self) -> Operation | None:
        """Return a buffered operation that can be delivered, if there is one."""
        for _, operation in sorted(self.buffer.items()):
            if self.is_ready(operation):
                return operation
        return None

    def is_ready(self, operation: Operation) -> bool:
        """Return whether all dependencies of an operation have been delivered."""
        is_next = operation.number == self.seen.get(operation.author, 0) + 1
        return is_next and covers(self.seen, dict(operation.past))

    def deliver(self, operation: Operation, log: Log) -> None:
        """Apply an operation to the state, and persist both."""
        state = self.copy()
        state.effect(DottedVersion(operation.dot, dict(operation.past)), operation.body)
        self.operations[operation.dot] = operation
        try:
            self.persist(state, {**self.seen, operation.author: operation.number}, log)
        except DiskFull:
            del self.operations[operation.dot]
            raise

    # Persistence

    def bottom(self) -> OpBasedCRDT:
        return op_based_crdt(self.of)

    def copy(self) -> OpBasedCRDT:
        return self._from_snapshot(self.state.snapshot())

    def _from_snapshot(self, snapshot: object) -> OpBasedCRDT:
        state = self.bottom()
        state.restore(dict(snapshot) if isinstance(snapshot, dict) else snapshot)
        return state

    def snapshot(self, state: OpBasedCRDT, seen: Vector, log: Log) -> dict[str, Any]:
        return {
            "state": state.snapshot(),
            "seen": seen,
            "log": log,
            "operations": tuple(self.operations.values()),
        }

    def restore(self, record: dict[str, Any]) -> None:
        self.state = self._from_snapshot(record["state"])
        self.seen = record["seen"]
        self.log = record["log"]
        self.operations = {each.dot: each for each in record["operations"]}


def _not_in(version: Vector, operations: dict[Dot, Operation]) -> dict[Dot, Operation]:
    """Return the operations that a version vector does not include."""
    return {dot: each for dot, each in operations.items() if not each.is_in(version)}
