"""The exceptions that protocol code can raise or encounter."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any


class LessonsError(Exception):
    """Base class of the exceptions that this library defines."""


class ProtocolUsageError(LessonsError):
    """Protocol code used the node API incorrectly. The message says how to fix it."""


class ForgottenAwait(ProtocolUsageError, SyntaxError):
    """Code calls an ``async`` function, but neither awaits nor spawns the result."""


class UnknownNode(ProtocolUsageError, KeyError):
    """A message, fault or check referred to a node that does not exist."""

    # KeyError.__str__ would put the message in quotation marks.
    __str__ = Exception.__str__

    def __init__(self, name: object, known: list[str]) -> None:
        names = ", ".join(known) or "none yet"
        super().__init__(f"there is no node {name!r}; known nodes: {names}")


class UnknownMessage(ProtocolUsageError, TypeError):
    """A node sent an object whose class is not decorated with ``@message``."""

    def __init__(self, sender: str, sent: object) -> None:
        kind = type(sent).__name__
        text = f"{sender} sent {sent!r} of type {kind}, which is not a message"
        if isinstance(sent, type):
            name = sent.__name__
            text = f"{sender} sent the class {name}: send an instance, {name}(...)"
        elif isinstance(sent, str):
            text += ": name the receiver first, and then give an instance of a message"
        elif isinstance(sent, int | float | bytes | list | tuple | set | dict | None):
            text += ": put it in a field of a class that is decorated with @message"
        elif kind != "coroutine":
            text += f": decorate class {kind} with @message and send an instance of it"
        super().__init__(text)


class HandlerMissing(ProtocolUsageError, LookupError):
    """A node received a message for which its class has no handler."""

    def __init__(self, node: str, kind: str, message: str, handler: str) -> None:
        super().__init__(
            f"{node} received a {message}, but {kind} has no handler for it: write "
            f"{kind}.{handler}(self, sender, message), or do not send it there"
        )


class MessageMutated(ProtocolUsageError):
    """A message was modified after it was sent.

    On a real network the receiver would not see the modification, so the simulator
    reports it instead of letting two nodes share memory.
    """

    def __init__(self, sender: str, before: str, after: str) -> None:
        super().__init__(
            f"a message of {sender} changed after it was sent: it was {before}, it is "
            f"now {after}. Send a copy: list(items), dict(items), set(items) or, "
            "for nested data, deep_copy(items)"
        )


class InvalidWatchedField(ProtocolUsageError, TypeError):
    """A watched field holds something other than plain data."""

    def __init__(self, node: str, field: str, reason: str) -> None:
        super().__init__(
            f"{node}.{field} is watched, but {reason}. You can watch "
            "numbers, strings, enums, messages, and lists, tuples, sets or dicts of "
            "them, or a property that returns such data"
        )


class BadDelay(ProtocolUsageError, ValueError):
    """A delay or timeout is out of range, infinite or not a number."""

    def __init__(self, what: str, delay: object, minimum: str = "0 or more") -> None:
        super().__init__(
            f"{what} is {delay!r}: it must be a finite number of seconds, {minimum}"
        )


class NodeNotAttached(ProtocolUsageError):
    """A node used its name, disk, clock or timers before it was attached to a host."""

    def __init__(self, kind: str, missing: str) -> None:
        what = "clock, timers or tasks" if missing == "_host" else repr(missing)
        super().__init__(
            f"this {kind} is not attached to a host yet, so it has no {what}: use it "
            "in start(), not in __init__, and let a Simulation (or another "
            "environment) create it"
        )


class TimedOut(LessonsError):
    """Too few replies arrived before the timeout.

    Attributes:
        answers: The replies that did arrive, keyed by sender.
    """

    def __init__(
        self, what: str, timeout: float, answers: Mapping[str, Any] | None = None
    ) -> None:
        self.answers: dict[str, Any] = dict(answers or {})
        super().__init__(f"{what} timed out after {timeout:g} s")


class Cancelled(LessonsError):
    """Raised inside a task when it is cancelled, so that it can clean up."""


class DiskFailed(LessonsError, OSError):
    """A disk lost or corrupted data, so the process that uses it must stop.

    Attributes:
        node: The name of the node that owns the disk, or ``""`` if not yet known.
    """

    node = ""


class Corrupt(DiskFailed):
    """Data read from disk differs from the data that was written.

    Args:
        file: The name of the damaged file.
        place: The byte offset at which the damage starts.
        reason: How the damage was detected.
        remedy: What the operator should do about it.
    """

    def __init__(
        self, file: str, place: int, reason: str, remedy: str = "Restore it from a copy"
    ) -> None:
        self.file = file
        self.place = place
        super().__init__(f"{file} is damaged at byte {place:,}: {reason}. {remedy}")


class SyncFailed(DiskFailed):
    """A sync failed, so the writes since the previous sync are not durable.

    Retrying does not help: a later sync can succeed without persisting those writes.
    The process can still read them until it restarts, so its view no longer matches the
    disk.
    """

    def __init__(self, node: str) -> None:
        self.node = node
        super().__init__(
            f"a sync of {node}'s disk has failed: the writes since the previous sync "
            "are lost"
        )


class DiskFull(LessonsError, OSError):
    """A write was rejected for lack of space. None of its data was written."""

    def __init__(self, node: str, wanted: int, free: int) -> None:
        super().__init__(
            f"the disk of {node} is full: {wanted} bytes needed, {free} free"
        )


class MessageTooLarge(LessonsError, ValueError):
    """A message exceeds the size limit, so it was not sent."""

    def __init__(self, kind: str, size: int, limit: int) -> None:
        super().__init__(
            f"a {kind} message of {size:,} bytes exceeds the limit of {limit:,}: split "
            "it with batches(), first_page() or split_chunks()"
        )
