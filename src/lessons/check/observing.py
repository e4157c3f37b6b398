"""Help for checks that judge a node by its requests and replies."""

from __future__ import annotations

from collections.abc import Sequence
from math import inf
from typing import Any, TypeVar

from lessons.node import Node, deep_copy
from lessons.sim.event_loop import MESSAGE, SENDER
from lessons.sim.process import Process
from lessons.sim.world import World
from lessons.trace import Operation

T = TypeVar("T")


def last_observed(node: Node, field: str, default: T) -> T:
    """Return a watched field as the simulator last saw it, even before a crash.

    An observer calls this in ``start`` to continue its record. On the node's disk, the
    record could be lost through the very bug that it should reveal. A step that crashed
    while waiting for a sync was never observed. On the first start, and outside the
    simulator, the result is ``default``.
    """
    machine = getattr(node._host, "machine", None)
    value: T = (
        deep_copy(machine.state._fields.get(field, default)) if machine else default
    )
    return value


def world_of(node: Node) -> World:
    """Return a node's simulation, for an observer whose record spans several nodes.

    Raises:
        TypeError: The node is not running in the simulator.
    """
    if not isinstance(node._host, Process):
        raise TypeError(f"{type(node).__name__} runs only in the simulator")
    return node._host.machine.world


def request_in_hand(node: Node) -> tuple[str, Any]:
    """Return the sender and the message that ``node.reply`` would now answer.

    An observer that noted them in a handler would see nothing once a subclass replaced
    that handler. Outside any handler, the result is ``("", None)``.
    """
    delivery = getattr(node._host, "current", None)
    return (delivery[SENDER], delivery[MESSAGE]) if delivery else ("", None)


def visible_writes(
    writes: Sequence[Operation], read: Operation
) -> list[Operation | None]:
    """Return the writes that a read of a regular register may see (Lamport 1986).

    These are the concurrent writes, and the earlier ones that no completed write has
    followed. None stands for the initial value.
    """

    def end(operation: Operation) -> float:
        is_done = operation.outcome == "ok"
        return operation.returned if is_done and operation.returned is not None else inf

    starts = [each.called for each in writes if end(each) < read.called]
    latest = max(starts, default=-inf)
    visible = [
        each for each in writes if each.called <= end(read) and end(each) >= latest
    ]
    return [*visible] if starts else [None, *visible]
