"""Checks that the messages of a simulated run would also work over TCP."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from enum import Enum
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from lessons.node import LessonsError
from lessons.node.compact_json import compact
from lessons.node.message import is_message, message_fields
from lessons.node.untrusted_json import parse
from lessons.sim import Simulation
from lessons.trace.decode import send_entries

if TYPE_CHECKING:
    from lessons.net import MessageRegistry

_SAMPLES_PER_SHAPE = 6


def messages_have_handlers(sim: Simulation) -> Iterator[str]:
    """Report the messages that a node dropped because it has no handler for them."""
    for machine in sim.world.machines.values():
        for handler, count in machine.unhandled.items():
            yield (
                f"{machine.name} dropped {count} message(s), "
                f"because {machine.kind} has no method {handler}"
            )


def messages_survive_the_codec(sim: Simulation) -> Iterator[str]:
    """Report the sampled messages that the TCP codec rejects or changes."""
    for sender, message in sample_messages(sim):
        registry = _registry(frozenset(message_types(message)))
        try:
            decoded = registry.unpack(*parse(compact(registry.pack(message))))
        except (LessonsError, ValueError) as error:
            yield f"{sender} sent a message that cannot cross a network: {error}"
            continue
        # A NaN is unequal to its copy, but prints the same.
        if decoded != message and repr(decoded) != repr(message):
            yield f"{sender} sent {message!r}, which would arrive as {decoded!r}"


def sample_messages(sim: Simulation) -> Iterator[tuple[str, Any]]:
    """Yield the sender and content of a few messages of each shape in the run.

    A shape is a message class together with the types of its field values, so a
    rare None is sampled too. Encoding every message would slow a sweep down.
    """
    by_shape: dict[tuple[type, ...], list[tuple[str, Any]]] = defaultdict(list)
    for _, _, _, sender, message, _, _ in send_entries(sim.world.kernel.log):
        shape = (type(message), *map(type, message_fields(message).values()))
        by_shape[shape].append((sender, message))
    for sent in by_shape.values():
        stride = 1 + len(sent) // _SAMPLES_PER_SHAPE
        yield from sent[::-stride]


def message_types(value: object) -> Iterator[type]:
    """Yield the classes of all messages and enums in ``value``, at any depth."""
    children: Collection[object] = ()
    if isinstance(value, Enum):
        yield type(value)
    elif is_message(value):
        yield type(value)
        children = message_fields(value).values()
    elif isinstance(value, Mapping):
        children = [*value, *value.values()]
    elif isinstance(value, Collection) and not isinstance(value, str | bytes):
        children = value
    for child in children:
        if type(child) not in (str, int, float):
            yield from message_types(child)


@lru_cache(maxsize=1024)
def _registry(kinds: frozenset[type]) -> MessageRegistry:
    from lessons.net import MessageRegistry  # Imports asyncio, which is slow.

    return MessageRegistry(kinds)
