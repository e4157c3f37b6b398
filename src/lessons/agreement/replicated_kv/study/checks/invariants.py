"""The store's invariants, and the linearizability check of its histories."""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any, ClassVar

from lessons.agreement.replicated_kv.commands import (
    Append,
    Compare,
    Delete,
    Get,
    Put,
    Step,
    Txn,
    covers,
)
from lessons.agreement.replicated_kv.responses import Event, RangeResponse, TxnResponse
from lessons.agreement.replicated_kv.study.checks.workload import SHARED
from lessons.check import ConsistencyResult, Model, invariant, linearizable, models
from lessons.check.consistency.budget import STATES
from lessons.sim import NodeState, Simulation, State
from lessons.trace import Operation, Trace


def servers(state: State) -> list[NodeState]:
    """Return the running servers that are audited (see ``audit``)."""
    return state.watching("effects")


def watchers(state: State) -> list[NodeState]:
    """Return the clients that expose the events they have received."""
    return [node for node in state.watching("received") if "interest" in node]


class NewItems:
    """Tracks the items appended to a field of each server between checks."""

    def __init__(self, field: str) -> None:
        self.field = field
        self._seen: dict[str, Any] = {}

    def of(self, node: NodeState) -> Iterator[Any]:
        """Yield the new items, or all items if the server has restarted."""
        items = getattr(node, self.field)
        known = self._seen.get(node.name, ())
        self._seen[node.name] = items
        if items is not known:
            yield from items[len(known) :] if items[: len(known)] == known else items


@invariant(
    "No request is applied twice, so a request that is retried until it succeeds "
    "is applied exactly once.",
    cite="Ongaro's thesis, section 6.3",
)
class ExactlyOnce:
    """This checks "at most once"; ``AllOperationsComplete`` checks progress."""

    def __init__(self) -> None:
        self.positions: dict[tuple[int, int], int] = {}
        self.new_items = NewItems("effects")

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            for position, session, number in self.new_items.of(node):
                first = self.positions.setdefault((session, number), position)
                if first != position:
                    return (
                        f"{node.name} applied request #{number} of session {session} "
                        "twice"
                    )
        return None


@invariant(
    "Replicas that have applied the same entries have the same state.",
    cite="Schneider 1990",
)
class SameState:
    """Compares the replicas' state digests at each log index."""

    def __init__(self) -> None:
        self.digests: dict[int, tuple[int, str]] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            digest, name = self.digests.setdefault(
                node.last_applied, (node.digest, node.name)
            )
            if digest != node.digest:
                return (
                    f"{node.name} and {name} have different states "
                    f"at index {node.last_applied}"
                )
        return None


@invariant(
    "The revision never decreases as entries are applied.", cite="etcd, data model"
)
class MonotonicRevisions:
    """Records the revision at each log index, to detect a decrease."""

    def __init__(self) -> None:
        self.revisions: dict[int, int] = {}
        self.indexes: list[int] = []

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            index, revision = node.last_applied, node.revision
            if index not in self.revisions:
                insort(self.indexes, index)
            elif self.revisions[index] == revision:
                continue
            self.revisions[index] = revision
            position = bisect_left(self.indexes, index)
            around = [
                self.revisions[other]
                for other in self.indexes[max(0, position - 1) : position + 2]
            ]
            if around != sorted(around):
                return (
                    f"{node.name} has revision {revision} at index {index}, "
                    f"so the revisions around it are out of order: {around}"
                )
        return None


@invariant(
    "A lease and its keys expire at the same command on every replica.",
    cite="thesis, section 6.3",
)
class DeterministicExpiry:
    """Compares the log positions at which the replicas expire each lease."""

    def __init__(self) -> None:
        self.ends: dict[int, int] = {}
        self.new_items = NewItems("expired")

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            for position, lease in self.new_items.of(node):
                if self.ends.setdefault(lease, position) != position:
                    return (
                        f"{node.name} expired lease {lease} at command {position}, "
                        f"but another server at {self.ends[lease]}"
                    )
            for lease in node.leases:
                if node.executed >= self.ends.get(lease, node.executed + 1):
                    return (
                        f"{node.name} still has lease {lease} at command "
                        f"{node.executed}, but it expired at {self.ends[lease]}"
                    )
        return None


@invariant(
    "A watcher receives a prefix of the matching events, without gaps or duplicates."
)
class WatchesSeePrefix:
    """A watcher may be ahead of the servers' observed state."""

    def __init__(self) -> None:
        self.log: list[Event] = []  # Every event that any server has applied.
        self.received: dict[str, int] = {}  # Events checked so far, per watcher.
        self.positions: dict[str, int] = {}  # Each watcher's position in the log.
        self.new_items = NewItems("events")

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            last = self.log[-1].revision if self.log else 0
            self.log += [
                event for event in self.new_items.of(node) if event.revision > last
            ]
        return next(
            (problem for problem in map(self.judge, watchers(state)) if problem), None
        )

    def judge(self, watcher: NodeState) -> str | None:
        """Return the first discrepancy in a watcher's new events, or None."""
        key, end, since = watcher.interest
        position = self.positions.get(watcher.name, 0)
        count = self.received.get(watcher.name, 0)
        for event in self.log[position:]:
            if count == len(watcher.received):
                break
            position += 1
            if event.revision >= since and covers(key, end, event.key):
                if watcher.received[count] != event:
                    return (
                        f"{watcher.name} received {watcher.received[count]}, "
                        f"but the next event was {event}"
                    )
                count += 1
        self.received[watcher.name] = count
        self.positions[watcher.name] = position
        return None


STORE = (
    ExactlyOnce,
    SameState,
    MonotonicRevisions,
    DeterministicExpiry,
    WatchesSeePrefix,
)


# Linearizability of the history


Values = dict[str, Any]


class MultiKeyModel(Model):
    """A sequential model of the store with range operations and transactions.

    The state is a sorted tuple of key-value pairs. Multi-key operations must stay
    within the range ``shared``, which is checked as a whole. Other keys are checked one
    by one.
    """

    operations: ClassVar[Mapping[str, int]] = {
        **models.KeyValue.operations,
        "delete_range": 2,
        "find": 2,
        "transact": 1,
    }
    readers: ClassVar[frozenset[str]] = frozenset({"get", "find"})
    silent: ClassVar[frozenset[str]] = frozenset(
        {"put", "append", "delete", "delete_range"}
    )
    initial = ()

    def __init__(self, shared: tuple[str, str] = ("", "")) -> None:
        self.shared = shared

    def key(self, name: str, args: tuple[Any, ...]) -> str:
        alone = name in models.KeyValue.operations and not covers(*self.shared, args[0])
        return str(args[0]) if alone else f"{self.shared[0]} to {self.shared[1]}"

    def apply(
        self, state: Any, name: str, args: tuple[Any, ...]
    ) -> tuple[Any, Any] | None:
        """See ``Model.apply``. An append of the wrong type is impossible."""
        values: Values = dict(state)
        try:
            answer = self.act(values, name, args)
        except TypeError:
            return None
        return tuple(sorted(values.items())), answer

    def act(self, values: Values, name: str, args: tuple[Any, ...]) -> Any:
        """Apply one operation to ``values``, and return its result."""
        match name, args:
            case "cas", (key, old, new):
                return transact(
                    values, Txn((Compare(key, "value", "=", old),), (Put(key, new),))
                )[0]
            case "transact", (txn,):
                return transact(values, txn)
            case "find", (key, end):
                return step(values, Get(key, end))
            case "get", (key,):
                return values.get(key)
            case "put" | "append", (key, value):
                return step(
                    values, Put(key, value) if name == "put" else Append(key, value)
                )
        return step(values, Delete(*args))

    def agrees(self, name: str, given: Any, answer: Any) -> bool:
        """See ``Model.agrees``. Revisions are left to the invariants."""
        return name in self.silent or values_only(given) == answer


def transact(values: Values, txn: Txn) -> tuple[bool, tuple[Any, ...]]:
    """Apply a transaction that compares only values, and return its results."""
    succeeded = all(
        (values.get(each.key) == each.to) == (each.sign == "=") for each in txn.compares
    )
    return succeeded, tuple(
        step(values, each) for each in (txn.then if succeeded else txn.otherwise)
    )


def step(values: Values, operation: Step) -> Any:
    """Apply one step, and return the result if it is a read."""
    match operation:
        case Get(key, end):
            return tuple(
                (name, values[name])
                for name in sorted(values)
                if covers(key, end, name)
            )
        case Put(key, value):
            values[key] = value
        case Append(key, value):
            values[key] = values[key] + value if key in values else value
        case Delete(key, end):
            for name in [name for name in values if covers(key, end, name)]:
                del values[name]
    return None


def values_only(answer: Any) -> Any:
    """Strip the revisions, leases and versions from a response."""
    if isinstance(answer, RangeResponse):
        return tuple((record.key, record.value) for record in answer.records)
    if isinstance(answer, TxnResponse):
        return answer.succeeded, tuple(map(values_only, answer.responses))
    return answer if isinstance(answer, str | bytes | bool) else None


def seen(history: Iterable[Operation]) -> Iterator[Operation]:
    """Yield the key-value operations of a history.

    A key with a lease may expire at any later time. That is modelled as a delete whose
    outcome is unknown.
    """
    for operation in history:
        if operation.name == "put_leased":
            key, value, _ = operation.args
            yield replace(operation, name="put", args=(key, value))
            if operation.outcome != "fail":
                yield Operation(
                    f"lease of {operation.client}",
                    operation.op,
                    "delete",
                    (key,),
                    operation.called,
                )
        elif operation.name in MultiKeyModel.operations:
            yield operation


def linearizability(
    trace: Trace, shared: tuple[str, str] = SHARED, states: int = STATES
) -> ConsistencyResult:
    """Check whether the history of a run is linearizable.

    Args:
        trace: The run. Its transactions may compare only values.
        shared: The range of keys that multi-key operations touch.
        states: The maximum number of states to search.
    """
    return check_history(trace.history(), shared, states)


def check_history(
    operations: Iterable[Operation], shared: tuple[str, str], states: int
) -> ConsistencyResult:
    """Check a list of operations, with the same options as ``linearizability``."""
    history = tuple(seen(operations))
    plain = all(operation.name in models.KeyValue.operations for operation in history)
    return linearizable(
        history, models.KeyValue() if plain else MultiKeyModel(shared), states=states
    )


@invariant(
    "Every operation appears to take effect atomically between its call and return.",
    cite="Herlihy and Wing 1990",
)
def Linearizable(sim: Simulation) -> str | None:
    """Check the history at the end of a run."""
    verdict = linearizability(sim.trace)
    return None if verdict else " ".join([verdict.sentence, *verdict.notes])
