"""The register's guarantees, checked whenever a read returns.

They depend only on what the clients asked and were told.
"""

from __future__ import annotations

from dataclasses import replace

from lessons.check import invariant, linearizable, models
from lessons.node import message
from lessons.sim import State
from lessons.trace.history import Operation


@message
class Call:
    """A client's read or write.

    Attributes:
        name: "read" or "write".
        value: The value that is being written, or the one that was read.
        started: The time of the call in seconds, which identifies it.
        done: Whether it has succeeded.
    """

    name: str
    value: str | None
    started: float
    done: bool = False


def precedes(first: Operation, second: Operation) -> bool:
    """Return whether ``first`` had returned before ``second`` was called."""
    return first.returned is not None and first.returned < second.called


def describe(read: Operation) -> str:
    """Say who read which value."""
    value = "nothing" if read.value is None else read.value
    return f"{read.client.title()} read “{value}”"


class HistoryInvariant:
    """Assembles a history from the clients' latest calls, and judges each read."""

    def __init__(self) -> None:
        self.history: dict[tuple[str, str, float], Operation] = {}
        self.seen: dict[str, Call] = {}
        self.step = 0  # Only the order of calls and returns matters.

    def __call__(self, state: State) -> str | None:
        """Record new calls and results, and return a violation if there is one."""
        for client in state.watching("latest"):
            call = client.latest
            if call is None or call == self.seen.get(client.name):
                continue
            self.seen[client.name] = call
            operation = self.record(client.name, call)
            if call.done and call.name == "read" and (found := self.judge(operation)):
                return found
        return None

    def record(self, client: str, call: Call) -> Operation:
        """Add a call or its result to the history."""
        self.step += 1
        key = (client, call.name, call.started)
        args = (call.value,) if call.name == "write" else ()
        called = Operation(client, self.step, call.name, args, self.step)
        operation = self.history.get(key, called)
        if call.done:
            value = call.value if call.name == "read" else None
            operation = replace(
                operation, returned=self.step, outcome="ok", value=value
            )
        self.history[key] = operation
        return operation

    def judge(self, read: Operation) -> str | None:
        """Describe what is wrong with a read that has just returned, if anything."""
        raise NotImplementedError


@invariant("A read returns the latest acknowledged write, or a newer one.")
class ReadsLatestWrite(HistoryInvariant):
    """No read returns a value that had definitely been overwritten when it began."""

    def judge(self, read: Operation) -> str | None:
        """Look for a write that lies between the value's own write and the read."""
        writes = [each for each in self.history.values() if each.name == "write"]
        sources = [write for write in writes if write.args == (read.value,)]
        for write in writes:
            if precedes(write, read) and all(precedes(old, write) for old in sources):
                return (
                    f"{describe(read)} after "
                    f"the write of “{write.args[0]}” had been acknowledged"
                )
        return None


@invariant("Every operation appears to take effect at a single instant.")
class Linearizable(HistoryInvariant):
    """The history so far is linearizable with respect to a single register."""

    def judge(self, read: Operation) -> str | None:
        """Search for an order of the operations that explains every result."""
        if linearizable(self.history.values(), models.Register()):
            return None
        return f"{describe(read)}, which a single copy could not have returned"
