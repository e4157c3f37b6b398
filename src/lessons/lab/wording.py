"""A lab's default sentences, which avoid the notation of Python."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Set
from dataclasses import fields, is_dataclass
from textwrap import shorten
from typing import Any

from lessons.node import render
from lessons.trace import Dropped, Faulted, Invoked, Noted, TraceEvent
from lessons.viz.narration import Narrator

MAX_OPERATION = 70  # Characters, which leaves room for the result.


def in_words(value: object) -> str:
    """Format a value without quotation marks, brackets or class names."""
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, bytes):
        text = value.decode("latin-1")
        return text if text.isascii() and text.isprintable() else f"{len(value)} bytes"
    if is_dataclass(value) and "__str__" not in vars(type(value)):
        given = {
            each.name.replace("_", " "): getattr(value, each.name)
            for each in fields(value)
            if getattr(value, each.name) != each.default
        }
        return in_words(given) if given else type(value).__name__
    if isinstance(value, Mapping):
        return in_words([f"{in_words(k)}: {_nested(v)}" for k, v in value.items()])
    if isinstance(value, Set):
        return in_words(sorted(map(_nested, value)))
    if isinstance(value, list | tuple):
        items = map(_nested if len(value) > 1 else in_words, value)
        return ", ".join(items) or "nothing"
    return value if isinstance(value, str) else render(value)


def _nested(value: object) -> str:
    text = in_words(value)
    return f"({text})" if ", " in text and not isinstance(value, str) else text


def _operation(name: str, args: Iterable[object]) -> str:
    given = ", ".join(_nested(arg) for arg in args if arg not in (None, ""))
    words = f"{name.replace('_', ' ')} {given}"
    return f"“{shorten(words, MAX_OPERATION, placeholder='…')}”"


class LabNarrator(Narrator):
    """Describes the events for which a chapter's style has no sentence."""

    def _default(self, event: TraceEvent) -> str:
        match event:
            case Faulted(name="ask", args=args):
                request = f"starts {_operation(args['operation'], ())}"
                given = args.get("named")
                return f"{request} ({in_words(given)})" if given else request
            case Dropped(reason="down" | "partition" as reason):
                cause = "it is down" if reason == "down" else "the link is cut"
                lost = f"{self._message(event)} from {event.sender}"
                return f"never gets {lost}, because {cause}"
            case Noted():
                facts = f" ({in_words(event.facts)})" if event.facts else ""
                return f"reports: {event.text}{facts}"
        return super()._default(event)

    def _message(self, event: Any) -> str:
        words = self.style.label(event.message) if self.style.label else ""
        return f"“{words or type(event.message).__name__}”"

    def _call(self, event: Invoked) -> str:
        return _operation(event.name, event.args)

    def _value(self, value: object) -> str:
        return in_words(value)
