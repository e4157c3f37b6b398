"""Record calls of a listing's functions, to compare their results for one input."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator
from contextlib import redirect_stdout, suppress
from dataclasses import dataclass
from inspect import CO_ASYNC_GENERATOR, CO_COROUTINE, CO_GENERATOR, getargvalues
from io import StringIO
from types import FrameType
from typing import Any

from lessons.classroom.explanation.quoting import written
from lessons.classroom.explanation.steps import (
    Reaction,
    Tracer,
    has_returned,
    tracing,
)
from lessons.classroom.explanation.values import Copier, Record
from lessons.classroom.printed import Printed
from lessons.node.disk import Store

MAX_COPIED = 150_000  # Values, after which a recording ends.
MAX_RIVALS = 20  # Calls with the same input that are compared.
WRITES = ("put", "delete", "write", "append", "truncate", "rename", "remove", "sync")


@dataclass(frozen=True)
class Call:
    """A function's qualified name, copies of its arguments, and what it did."""

    name: str
    arguments: dict[str, Any]
    reaction: Reaction
    printed: str

    @property
    def input(self) -> tuple[str, str]:
        """Everything that the call was given, without the names of its parameters."""
        return self.name, written(list(self.arguments.values()))


class CallRecorder:
    """Records the calls of some functions of a module, in the order of their ends.

    Attributes:
        skip: The number of calls to leave out at the start.
        seen: The number of calls so far, whether or not they were recorded.
        missed: The number left out at the end, because the recording was full.
    """

    def __init__(self, module: str, names: Container[str], skip: int = 0) -> None:
        self.skip = skip
        self.seen = 0
        self.missed = 0
        self.module = module
        self.names = names
        self.copier = Copier()
        self.calls: list[Call] = []
        self.disk: list[str] = []
        self.output = StringIO()

    def record(self, run: Callable[[], object]) -> list[Call]:
        """Return the calls that ``run`` makes."""
        with tracing(self._enter), redirect_stdout(self.output), suppress(Exception):
            run()  # The calls up to an error are still valid.
        return self.calls

    def _enter(self, frame: FrameType, event: str, _: object) -> Tracer | None:
        code = frame.f_code
        if code.co_name in WRITES:
            self._note_write(frame)
        is_listed = frame.f_globals.get("__name__") == self.module
        if not is_listed or code.co_qualname not in self.names:
            return None
        if code.co_flags & (CO_COROUTINE | CO_ASYNC_GENERATOR):
            return None  # Its result depends on more than its arguments.
        frame.f_trace_lines = False
        if frame.f_trace:  # A generator is resuming.
            return frame.f_trace
        self.seen += 1
        self.missed += self.copier.copied > MAX_COPIED
        is_wanted = self.seen > self.skip and not self.missed
        return self._follower(frame) if is_wanted else _ignore

    def _note_write(self, frame: FrameType) -> None:
        disk, *arguments = _arguments(frame).values() or [None]
        caller = frame.f_back and frame.f_back.f_locals.get("self")
        if isinstance(disk, Store) and caller is not disk:
            names = ", ".join(repr(each) for each in arguments if isinstance(each, str))
            self.disk.append(f"`{frame.f_code.co_name}({names})`")

    def _follower(self, frame: FrameType) -> Tracer:
        copy = self.copier.copy
        given = _arguments(frame)
        arguments = {name: copy(each) for name, each in given.items()}
        first_write = len(self.disk)
        first_printed = self.output.tell()
        yielded: list[Any] = []

        def follow(frame: FrameType, event: str, value: Any) -> Tracer:
            code = frame.f_code
            if event != "return":
                return follow
            if not has_returned(frame):
                yielded.append(copy(value))
                return follow
            result = yielded if code.co_flags & CO_GENERATOR else copy(value)
            after = {name: copy(each) for name, each in given.items()}
            reaction = Reaction(_variables(arguments), _variables(after))
            reaction.results.append(result)
            reaction.operations = self.disk[first_write:]
            self.output.seek(first_printed)
            printed = Printed()
            printed.write(self.output.read())
            self.calls.append(
                Call(code.co_qualname, arguments, reaction, printed.take())
            )
            return follow

        return follow


def _ignore(frame: FrameType, event: str, value: object) -> Tracer:
    return _ignore


def _arguments(frame: FrameType) -> dict[str, Any]:
    found = getargvalues(frame)
    names = filter(None, [*found.args, found.varargs, found.keywords])
    return {name: found.locals.get(name) for name in names}


def _variables(arguments: dict[str, Any]) -> dict[str, Any]:
    """Replace the argument ``self`` with its fields."""
    others = dict(arguments)
    owner = others.pop("self", None)
    return others | dict(owner.items if isinstance(owner, Record) else ())


def differing_calls(
    yours: list[Call], books: list[Call]
) -> Iterator[tuple[Call, Call]]:
    """Yield the calls with equal inputs and different effects, latest first.

    A check stops at its failing input, so the latest calls are about that input.
    """
    known: dict[object, list[Call]] = {}
    for call in books:
        known.setdefault(call.input, []).append(call)
    for index, call in reversed(list(enumerate(yours))):
        rivals = known.get(call.input, [])[:MAX_RIVALS]
        if index < len(books) and books[index].input == call.input:
            rivals = [books[index]]
        # If the book's own results vary, they depend on something that we did not copy.
        is_certain = all(each.reaction == rivals[0].reaction for each in rivals)
        if rivals and is_certain and call.reaction != rivals[0].reaction:
            yield call, rivals[0]
