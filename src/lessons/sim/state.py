"""The state that invariants inspect: every node's watched fields after an event."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, ValuesView
from dataclasses import dataclass
from typing import Any

from lessons.node import ProtocolUsageError, UnknownNode


@dataclass(frozen=True)
class NotChecked:
    """The result of an invariant or a final check that found nothing to examine.

    It is no failure, but the property is not shown as holding either, unless another
    call in the same run has a different result. A check need not return it if it finds
    its subject through the ``State``, ``World.running`` or ``Simulation.history``,
    which notice this themselves.

    Attributes:
        reason: What was missing, such as "no client has read anything".
    """

    reason: str

    def __bool__(self) -> bool:
        return False  # Like None, so that `a(sim) or b(sim)` goes on to b.


#: A watched field, the names of some classes, a class, or the lack of anything else.
Query = str | tuple[str, ...] | type | NotChecked


class Misses:
    """Collects the queries that find nothing, for whichever check is running."""

    def __init__(self) -> None:
        self.queries: set[Query] = set()


class NodeState:
    """The state of one node, with its watched fields as attributes.

    A node that is down keeps its last values, so most invariants check ``up`` first.
    ``"term" in node`` tests whether a field is watched, and reading a field that is not
    watched raises ``ProtocolUsageError``.

    Attributes:
        name: The name of the node.
        kind: The name of its class.
        up: Whether its process is running.
        paused: Whether that process is paused. Its fields then keep their values,
            even those that are computed from its clock.
    """

    __slots__ = ("_fields", "_misses", "kind", "name", "paused", "up")

    def __init__(self, name: str, kind: str, fields: dict[str, Any]) -> None:
        self.name = name
        self.kind = kind
        self.up = False
        self.paused = False
        self._fields = fields
        self._misses = Misses()

    def __getattr__(self, field: str) -> Any:
        try:
            return self._fields[field]
        except KeyError:
            watched = ", ".join(self._fields) or "nothing yet"
            raise ProtocolUsageError(
                f"{self.name}.{field} is not watched, so invariants cannot read it: "
                f"add {field!r} to {self.kind}.watched (it has {watched})"
            ) from None

    def __contains__(self, field: str) -> bool:
        if field in self._fields:
            return True
        self._misses.queries.add(field)
        return False

    def __repr__(self) -> str:
        return (
            f"{self.name}({', '.join(f'{k}={v!r}' for k, v in self._fields.items())})"
        )


class State(Mapping[str, NodeState]):
    """A mapping from node names to ``NodeState``, in the order the nodes were added.

    Looking up a name that does not exist raises ``UnknownNode``.

    Attributes:
        misses: The queries that found nothing. If no node of the run could match
            one of a check's queries, its property is reported as not checked.
    """

    def __init__(self) -> None:
        self._nodes: dict[str, NodeState] = {}
        self.misses = Misses()

    def add(self, node: NodeState) -> None:
        """Add a node."""
        self._nodes[node.name] = node
        node._misses = self.misses

    def of(self, *kinds: str) -> list[NodeState]:
        """Return the nodes whose class has one of the given names.

        Raises:
            TypeError: An argument is not a string, for example the class itself.
        """
        for kind in kinds:
            if not isinstance(kind, str):
                raise TypeError(f"State.of takes class names as strings, not {kind!r}")
        found = [node for node in self._nodes.values() if node.kind in kinds]
        if not found:
            self.misses.queries.add(kinds)
        return found

    def watching(self, field: str) -> list[NodeState]:
        """Return the nodes that are up and watch ``field``."""
        found = [
            node for node in self._nodes.values() if node.up and field in node._fields
        ]
        if not found:
            self.misses.queries.add(field)
        return found

    def has(self, field: str) -> bool:
        """Return whether any node watches a field that a check can also do without."""
        return any(field in node._fields for node in self._nodes.values())

    def values(self) -> ValuesView[NodeState]:
        """Return all nodes. Overridden because invariants call it after every event."""
        return self._nodes.values()

    def __getitem__(self, name: str) -> NodeState:
        try:
            return self._nodes[name]
        except KeyError:
            raise UnknownNode(name, list(self._nodes)) from None

    def __iter__(self) -> Iterator[str]:
        return iter(self._nodes)

    def __len__(self) -> int:
        return len(self._nodes)
