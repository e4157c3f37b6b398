"""The sentences with which the player describes events."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import TYPE_CHECKING, Any

from lessons.node import render
from lessons.trace.events import (
    Changed,
    Delivered,
    Dropped,
    Faulted,
    Fired,
    Invoked,
    Returned,
    Sent,
    TraceEvent,
)
from lessons.viz.labels import bare

if TYPE_CHECKING:
    from lessons.viz.style import Style

MAX_FIELDS = 3  # The maximum number of initial field values to list.

#: What a fault does to its node or to the network. The braces name its arguments.
FAULT_WORDS = {
    "crash": "crashes",
    "restart": "restarts",
    "pause": "is paused",
    "resume": "resumes",
    "isolate": "is cut off from all other nodes",
    "step_clock": "has its clock moved by {seconds:+g} s",
    "fail_sync": "will fail its next sync",
    "heal": "all links work again",
    "cut": "messages from {sender} no longer reach {to}",
    "drop": "the message from {sender} to {to} is lost",
    "delay": "the message from {sender} to {to} will arrive {seconds:g} s later",
    "drift_clock": "has a clock that runs at {rate:g} times the true rate",
    "slow_disk": "has a disk that takes {factor:g} times the normal time",
    "corrupt_disk": "has a damaged byte at offset {offset} of {file}",
    "limit_disk": "has a disk that holds only {capacity} bytes",
    "replay_messages": "the network repeats up to {count} of its earlier messages",
}


class Narrator:
    """Describes each event of a run, without its time and node.

    Args:
        events: The events so far. ``describe`` also accepts later ones, in order.
        style: Supplies message labels, field captions and custom sentences.
        quiet: The watched fields that a panel draws, each with a sentence to use when
            no other field changes.
    """

    def __init__(
        self,
        events: Iterable[TraceEvent],
        style: Style,
        quiet: Mapping[str | None, str],
    ) -> None:
        self.style = style
        self.quiet = quiet
        self.calls: dict[int, Invoked] = {}
        self.sentences = {
            event.index: sentence
            for event in events
            if (sentence := self.describe(event))
        }

    def describe(self, event: TraceEvent) -> str:
        """Describe an event, or return "" to use the transcript's own line."""
        if isinstance(event, Invoked):
            self.calls[event.op] = event
        return (
            self.style.narrate(event) if self.style.narrate else ""
        ) or self._default(event)

    def _default(self, event: TraceEvent) -> str:
        match event:
            case Sent():
                return f"sends {event.to} {self._message(event)}"
            case Delivered():
                return (
                    f"receives {self._message(event)} from "
                    f"{event.sender}{' again' * event.copy}"
                )
            case Dropped():
                return (
                    f"never gets {self._message(event)} from {event.sender}: "
                    f"{event.reason}"
                )
            case Fired():
                return f"timer: {event.name.replace('_', ' ')}"
            case Changed():
                return "; ".join(self._changes(event)) or self._drawn_change(event)
            case Invoked():
                return f"calls {self._call(event)}"
            case Returned():
                return self._answer(event)
            case Faulted():
                return self._fault(event)
        return ""

    def _fault(self, event: Faulted) -> str:
        match event:
            case Faulted(args=args) if "missed" in event.effect:
                return (
                    f"the {event.name} has no effect, because message {args['number']} "
                    f"from {args['sender']} to {args['to']} is not in flight"
                )
            case Faulted(name="limit_disk", args={"capacity": None}):
                return "has its usual disk space again"
            case Faulted(name="set_link", args={"latency": latency, "loss": loss}) if (
                getattr(latency, "spread", 0) >= 1
            ):
                losing = f", and to lose {loss:.0%} of all" if loss else ""
                return f"the network starts to deliver some messages very late{losing}"
            case Faulted(name="set_link") if event.args:
                return f"the network now has {_settings(event.args)}"
            case Faulted(name="set_link"):
                return "the network has its usual loss and latency again"
            case Faulted() if event.name in FAULT_WORDS:
                return FAULT_WORDS[event.name].format_map(event.args)
            case Faulted(name="partition", args={"groups": groups}):
                listed = map(_group, groups)
                sides = " and ".join(f"({it})" if ", " in it else it for it in listed)
                return f"a partition cuts off {sides} from all other nodes"
            case Faulted(name="bridge", args={"left": left, "right": right}):
                sides = f"{_group(left)} | {_group(right)}"
                return f"can reach both sides of a new partition, {sides}"
        return fault_in_words(event.name, event.args)

    def _message(self, event: Any) -> str:
        """Return a message's label, or else its type and values."""
        words = self.style.label(event.message) if self.style.label else ""
        return f"“{words}”" if words else render(event.message)

    def _changes(self, event: Changed) -> Iterator[str]:
        """Describe the changed fields that no panel draws."""
        changed = {
            field: value
            for field, value in event.after.items()
            if field not in self.quiet
        }
        if not event.before and len(changed) > MAX_FIELDS:
            changed = {
                field: value
                for field, value in changed.items()
                if field == self.style.badge
            }
        for field, value in changed.items():
            shown = bare(value)
            if field == self.style.badge:
                yield f"is {shown}"
            elif field in self.style.captions:
                yield f"{self.style.captions[field]} {shown}"
            else:
                yield f"sets {field.replace('_', ' ')} to {shown}"

    def _drawn_change(self, event: Changed) -> str:
        """Describe a change that affects only fields that a panel draws."""
        return next(
            (self.quiet[field] for field in event.after if self.quiet.get(field)),
            "initialises its state",
        )

    def _answer(self, event: Returned) -> str:
        call = self.calls.get(event.op)
        description = self._call(call) if call else "its call"
        if event.outcome == "ok":
            return f"completes {description}" + (
                "" if event.value is None else f": {self._value(event.value)}"
            )
        return (
            f"fails to complete {description}"
            if event.outcome == "fail"
            else f"does not know whether {description} took effect"
        )

    def _call(self, event: Invoked) -> str:
        return f"{event.name}({', '.join(map(render, event.args))})"

    def _value(self, value: object) -> str:
        return render(value)


def fault_in_words(name: str, args: Mapping[str, Any]) -> str:
    """Describe a fault or a client request briefly, such as ``crash n2``."""
    given = dict(args)
    words: dict[str, Callable[[], str]] = {
        "ask": lambda: _request(given),
        "partition": lambda: (
            f"partition {' | '.join(map(_group, given.get('groups', ())))}".rstrip()
        ),
        "cut": lambda: f"cut the link from {given['sender']} to {given['to']}",
        "drop": lambda: (
            f"drop message {given['number']} from {given['sender']} to {given['to']}"
        ),
        "delay": lambda: (
            f"delay message {given['number']} from {given['sender']} to {given['to']} "
            f"by {given['seconds']:g} s"
        ),
    }
    if name in words:
        return words[name]()
    subject = given.pop("node", "")
    return " ".join(filter(None, [name.replace("_", " "), subject, _settings(given)]))


def _settings(args: Mapping[str, Any]) -> str:
    return ", ".join(f"{name} {render(value)}" for name, value in args.items())


def _request(args: Mapping[str, Any]) -> str:
    given = ", ".join(map(render, args.get("args", ())))
    whom = f"ask {args['client']}: " if args["client"] else ""
    return f"{whom}{args['operation'].replace('_', ' ')} {given}".rstrip()


def _group(group: Any) -> str:
    """Format a partition group, which is one name or a list of names."""
    return group if isinstance(group, str) else ", ".join(group)
