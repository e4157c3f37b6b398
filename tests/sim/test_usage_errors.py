"""Mistakes in protocol code are caught where they occur, with a helpful message."""

from __future__ import annotations

import re
from collections.abc import Callable
from decimal import Decimal
from fractions import Fraction
from typing import Any

import pytest

from lessons.node import (
    BadDelay,
    HandlerMissing,
    InvalidWatchedField,
    MessageMutated,
    Node,
    NodeNotAttached,
    ProtocolUsageError,
    UnknownMessage,
    UnknownNode,
    message,
)
from lessons.sim import Constant, Link, Simulation, State
from lessons.trace import Fired, Sent
from tests.sim.worlds import Bag, Ear, Echo, Idle, Ping, Pong


class Doing(Node):
    """Calls the given function on start."""

    def __init__(self, deed: Callable[[Any], object]) -> None:
        self.deed = deed

    def start(self) -> None:
        self.deed(self)


def doing(
    deed: Callable[[Any], object], *others: type[Node], loss: float = 0.0
) -> Simulation:
    """Build a simulation in which "a" calls ``deed``; other nodes are "b", "c", "d"."""
    sim = Simulation("some seed", network=Link(Constant(0.5), loss))
    sim.add("a", Doing, deed=deed)
    for name, kind in zip("bcd", others, strict=False):
        sim.add(name, kind)
    return sim


def refused(
    error: type[Exception],
    text: str,
    deed: Callable[[Any], object],
    *others: type[Node],
) -> Exception:
    """Assert that calling ``deed`` ends the run with this error."""
    with pytest.raises(error, match=text) as caught:
        doing(deed, *others).run(10.0)
    return caught.value


# Sending


def test_sending_to_an_unknown_node_is_an_error() -> None:
    refused(
        UnknownNode,
        "there is no node 'z'; known nodes: a, b",
        lambda a: a.send("z", Ping()),
        Idle,
    )


def test_sending_to_an_unknown_node_is_an_error_on_a_lossy_network() -> None:
    with pytest.raises(UnknownNode, match="there is no node 'z'; known nodes: a"):
        doing(lambda a: a.send("z", Ping()), loss=0.5).run()


@pytest.mark.parametrize("sent", ["hello", 42, None, {"type": "Ping"}])
def test_sending_a_value_that_is_not_a_message_is_an_error(sent: object) -> None:
    text = (
        f"a sent {re.escape(repr(sent))} of type {type(sent).__name__}, which is not a "
        "message: (?!decorate)"  # Nobody can decorate a built-in class.
    )
    refused(UnknownMessage, text, lambda a: a.send("b", sent), Echo)


def test_sending_a_class_instead_of_an_instance_is_an_error() -> None:
    refused(UnknownMessage, r"instance, Ping\(", lambda a: a.send("b", Ping), Echo)


def test_a_sleep_that_is_not_awaited_gives_a_warning() -> None:
    def forgets(node: Node) -> None:
        node.sleep(1.0)

    with pytest.warns(RuntimeWarning, match="sleep' was never awaited"):
        doing(forgets).run()


def test_sending_an_instance_of_an_undecorated_class_is_an_error() -> None:
    class Bare:
        pass

    refused(
        UnknownMessage,
        "decorate class Bare with @message and send an instance of it",
        lambda a: a.send("a", Bare()),
    )


def test_a_rejected_send_is_not_recorded_in_the_trace() -> None:
    def deed(node: Node) -> None:
        for to, what in [("z", Ping()), ("b", "no message")]:
            with pytest.raises(ProtocolUsageError):
                node.send(to, what)

    assert not doing(deed, Echo).run().only(Sent)


def test_a_message_to_oneself_needs_a_handler() -> None:
    refused(HandlerMissing, r"Doing\.on_ping", lambda a: a.send("a", Ping()), Idle)


def test_replying_outside_a_handler_is_an_error() -> None:
    text = (
        r"a replies with Pong\(number=0\), but no message is being handled: call reply "
        r"in a message handler"
    )
    refused(ProtocolUsageError, text, lambda a: a.reply(Pong()))


def test_replying_from_a_timer_is_an_error() -> None:
    class Late(Node):
        def on_ping(self, sender: str, ping: Ping) -> None:
            self.after(1.0, self.reply, Pong())

    refused(ProtocolUsageError, "b replies with", lambda a: a.send("b", Ping()), Late)


# Mutated messages


@message
class Box:
    bag: Bag


CHANGED = (
    r"a message of a changed after it was sent: it was Bag\(items=\[1\]\), it is now "
    r"Bag\(items=\[1, 2\]\)\. Send a copy: list"
)


class Sink(Node):
    def on_bag(self, sender: str, bag: Bag) -> None:
        pass

    def on_box(self, sender: str, box: Box) -> None:
        pass


@pytest.mark.parametrize(
    ("when", "noticed"),
    [(0.0, "0.500000"), (0.2, "0.500000"), (0.9, "10.000000")],
    ids=["at once", "on its way", "after its delivery"],
)
def test_mutating_a_sent_message_is_detected(when: float, noticed: str) -> None:
    def deed(node: Node) -> None:
        items = [1]
        node.send("b", Bag(items))
        node.after(when, items.append, 2)

    error = refused(MessageMutated, CHANGED, deed, Sink)
    assert error.__notes__[-1].endswith(f"virtual time {noticed} s)"), (
        "at its delivery, or else when the run ends"
    )


def test_mutation_by_the_receiver_is_detected() -> None:
    class Meddler(Node):
        def on_bag(self, sender: str, bag: Bag) -> None:
            bag.items.append(2)

    refused(MessageMutated, CHANGED, lambda a: a.send("b", Bag([1])), Meddler)


def test_mutation_of_a_lost_message_is_detected() -> None:
    def deed(node: Node) -> None:
        items = [1]
        node.send("b", Bag(items))
        items.append(2)

    with pytest.raises(MessageMutated, match=CHANGED):
        doing(deed, Sink, loss=1.0).run()


def test_mutation_of_a_nested_message_is_detected() -> None:
    def deed(node: Node) -> None:
        items = [1]
        node.send("b", Box(Bag(items)))
        items.append(2)

    refused(MessageMutated, r"it was Box\(bag=Bag\(items=\[1\]\)\)", deed, Sink)


def test_mutation_of_an_inherited_field_is_detected() -> None:
    @message
    class Numbered(Bag):
        number: int = 0

    class Receiver(Node):
        def on_numbered(self, sender: str, numbered: Numbered) -> None:
            pass

    def deed(node: Node) -> None:
        items = [1]
        node.send("b", Numbered(items))
        items.append(2)

    refused(MessageMutated, r"Numbered\(items=\[1\], number=0\)", deed, Receiver)


def test_mutation_in_the_seventh_digit_of_a_float_is_detected() -> None:
    def deed(node: Node) -> None:
        items = [1234567.0]
        node.send("b", Bag(items))
        items[0] += 1

    refused(MessageMutated, "a message of a changed", deed, Sink)


def test_an_unmodified_mutable_message_can_be_sent_repeatedly() -> None:
    bag = Bag([1])

    def deed(node: Node) -> None:
        for _ in range(3):
            node.send("b", bag)

    assert len(doing(deed, Sink).run().only(Sent)) == 3


def test_a_message_that_is_not_plain_data_is_rejected() -> None:
    text = "<object object at .* of type object is not plain data"
    refused(TypeError, text, lambda a: a.send("b", Bag([object()])), Sink)


# Timers


@pytest.mark.parametrize("delay", ["1", None, [1.0], 10**400, Decimal("NaN"), 1j])
@pytest.mark.parametrize("deed", ["after", "every", "sleep", "call"])
def test_a_non_numeric_delay_is_rejected(deed: str, delay: Any) -> None:
    if (deed, delay) == ("call", None):
        return  # no timeout
    deeds: dict[str, Callable[[Any], object]] = {
        "after": lambda a: a.after(delay, a.start),
        "every": lambda a: a.every(delay, a.start),
        "sleep": lambda a: a.spawn(a.sleep(delay)),
        "call": lambda a: a.spawn(a.call("b", Ping(), timeout=delay)),
    }
    sim = doing(deeds[deed], Idle)
    with pytest.raises(
        BadDelay,
        match=rf" is {re.escape(repr(delay))}: it must be a finite number of seconds",
    ):
        sim.run()
    assert sim.trace.only(Sent) == [], "a call that is refused sends nothing"


@pytest.mark.parametrize("delay", [1, Fraction(1), Decimal(1)])
def test_a_delay_may_be_any_kind_of_number(delay: Any) -> None:
    sim = doing(
        lambda a: [
            a.after(delay, print),
            a.every(delay, print),
            a.spawn(a.sleep(delay)),
        ]
    )
    assert [event.time for event in sim.run(1.5).only(Fired)] == [1.0, 1.0, 1.0]


@pytest.mark.parametrize(
    "deed", [lambda a: a.after(1.0, None), lambda a: a.every(1.0, None)]
)
def test_a_timer_action_that_is_not_callable_is_rejected(
    deed: Callable[[Any], object],
) -> None:
    refused(
        TypeError,
        "action is None: pass the method itself .self.tick., not the result of calling "
        "it",
        deed,
    )


def test_a_timer_whose_due_time_overflows_never_fires() -> None:
    sim = doing(
        lambda a: a.after(0.5, lambda: a.after(1e300, a.note, "never") and None)
    )
    sim.at(0.1).drift_clock("a", 1e-300)
    sim.at(0.2).drift_clock("a", 1.0)
    sim.at(0.3).drift_clock("a", 1e-300)
    assert sim.run().end == 0.5
    assert not sim.step()


@pytest.mark.parametrize("delay", [-0.1, float("nan"), float("inf")])
def test_a_negative_or_non_finite_delay_is_rejected(delay: float) -> None:
    text = (
        f"the delay of after.* is {delay!r}: it must be a finite number of seconds, 0 "
        "or more"
    )
    refused(BadDelay, text, lambda a: a.after(delay, a.start))


@pytest.mark.parametrize("interval", [0, 0.0, -1.0, float("nan"), float("inf")])
def test_an_interval_must_be_positive_and_finite(interval: float) -> None:
    refused(
        BadDelay,
        f"is {interval!r}: it must be a finite number",
        lambda a: a.every(interval, a.start),
    )


# Watched fields and node construction


class Watching(Node):
    """Watches ``field`` and sets the given fields on start."""

    watched = ("field",)

    def __init__(self, **fields: Any) -> None:
        self.fields = fields

    def start(self) -> None:
        self.__dict__.update(self.fields)


def test_a_missing_watched_field_is_an_error() -> None:
    sim = Simulation(1)
    sim.add("a", Watching)
    with pytest.raises(
        ProtocolUsageError,
        match=(
            r"Watching\.watched names 'field', which a does not have: set it in start"
        ),
    ):
        sim.run()


@pytest.mark.parametrize("value", [object(), lambda: 1, iter([1])])
def test_a_watched_field_must_hold_plain_data(value: object) -> None:
    sim = Simulation(1)
    sim.add("a", Watching, field=[value])
    with pytest.raises(
        InvalidWatchedField,
        match=rf"a\.field is watched, but .* of type {type(value).__name__} is not",
    ):
        sim.run()


def test_an_attribute_error_in_a_watched_property_propagates_unchanged() -> None:
    class Computed(Node):
        watched = ("field",)

        @property
        def field(self) -> int:
            return self.missing  # type: ignore[attr-defined, no-any-return]

    sim = Simulation(1)
    sim.add("a", Computed)
    with pytest.raises(AttributeError, match="no attribute 'missing'") as caught:
        sim.run()
    assert not isinstance(caught.value, ProtocolUsageError)


@pytest.mark.parametrize("name", ["name", "peers", "rng", "disk", "send"])
def test_using_host_attributes_in_init_is_an_error(name: str) -> None:
    class Early(Node):
        def __init__(self) -> None:
            getattr(self, name)

    sim = Simulation(1)
    sim.add("a", Early)
    text = (
        f"this Early is not attached to a host yet, so it has no '{name}': use it in "
        "start.., not in __init__"
    )
    with pytest.raises(NodeNotAttached, match=text):
        sim.run()


@pytest.mark.parametrize(
    "use",
    [
        lambda node: node.now,
        lambda node: node.note("x"),
        lambda node: node.after(1, print),
    ],
)
def test_using_the_clock_timers_or_notes_in_init_is_an_error(
    use: Callable[[Node], object],
) -> None:
    class Early(Node):
        def __init__(self) -> None:
            use(self)

    sim = Simulation(1)
    sim.add("a", Early)
    with pytest.raises(
        NodeNotAttached,
        match=(
            "this Early is not attached to a host yet, so it has no clock, timers or "
            "tasks:"
        ),
    ):
        sim.run()


def test_an_unrelated_attribute_error_in_init_propagates_unchanged() -> None:
    class Buggy(Node):
        def __init__(self) -> None:
            self.missing  # type: ignore[attr-defined]  # noqa: B018

    sim = Simulation(1)
    sim.add("a", Buggy)
    with pytest.raises(AttributeError, match="no attribute 'missing'"):
        sim.run()


def test_a_constructor_error_names_the_node() -> None:
    class Broken(Node):
        def __init__(self) -> None:
            raise TypeError("no such speed")

    sim = Simulation(1)
    sim.add("a", Broken)
    with pytest.raises(TypeError, match=r"no such speed") as caught:
        sim.run()
    assert "(in an event of node a)" in caught.value.__notes__


@pytest.mark.parametrize("name", ["name", "peers", "rng", "disk", "send"])
def test_overriding_a_host_attribute_is_an_error(name: str) -> None:
    text = f"sets {name}, which the host sets on every node: use another name"
    with pytest.raises(ProtocolUsageError, match=f"Mine {text}"):
        type("Mine", (Node,), {name: lambda self: None})
    refused(ProtocolUsageError, f"Doing {text}", lambda a: None, making(name))


def making(name: str) -> type[Node]:
    """Return a node class that sets this attribute in __init__."""

    class Doing(Node):
        def __init__(self) -> None:
            setattr(self, name, "mine")

    return Doing


def test_watched_must_be_a_tuple_not_a_string() -> None:
    with pytest.raises(
        ProtocolUsageError,
        match=r"Mine.watched is 'total': write a tuple, \('total',\)",
    ):
        type("Mine", (Node,), {"watched": "total"})


def test_a_message_field_cannot_be_called_type() -> None:
    with pytest.raises(
        ProtocolUsageError,
        match=r"Kind has a field called type, which the JSON encoding reserves",
    ):
        message(type("Kind", (), {"__annotations__": {"type": str}}))


# Handlers that would silently do nothing


def test_a_generator_handler_is_an_error() -> None:
    class Yielding(Node):
        def on_ping(self, sender: str, ping: Ping) -> Any:
            yield self.reply(Pong())

    text = "on_ping of b is a generator, which would never run: use async def and await"
    refused(ProtocolUsageError, text, lambda a: a.send("b", Ping()), Yielding)


def test_returning_a_reply_from_a_handler_is_an_error() -> None:
    class Returning(Node):
        def on_ping(self, sender: str, ping: Ping) -> Pong:
            return Pong(3)

    text = (
        r"b returns Pong\(number=3\), which would never be sent: pass it to self.reply "
        r"or self.send"
    )
    refused(ProtocolUsageError, text, lambda a: a.send("b", Ping()), Returning)


# Using the simulation from inside a run


@pytest.mark.parametrize(
    "deed",
    [
        lambda sim: sim.faults.crash("a"),
        lambda sim: sim.run(9.0),
        lambda sim: sim.step(),
    ],
)
def test_a_node_cannot_run_or_fault_its_own_simulation_directly(
    deed: Callable[[Simulation], object],
) -> None:
    sim = Simulation(1)
    sim.add("a", Doing, deed=lambda a: a.after(1.0, lambda: deed(sim) and None))
    with pytest.raises(
        ProtocolUsageError,
        match=r"already running: from inside a run, schedule faults with sim.at",
    ):
        sim.run(5.0)
    assert sim.run(5.0).end == 5.0, "it goes on from there"


def test_a_node_can_schedule_faults_in_its_own_simulation() -> None:
    sim = Simulation(1)
    sim.add("a", Doing, deed=lambda a: sim.at(2.0).crash("a"))
    assert sim.run(5.0).lines()[-1] == "    2.000  a      fault: crash(node='a')"


# Notes record values as they were at the time


def test_a_note_copies_its_values() -> None:
    def deed(node: Node) -> None:
        items = [1]
        node.note("mine", items=items)
        items.append(2)

    (event,) = (event for event in doing(deed).run() if type(event).__name__ == "Noted")
    assert event.sentence() == "notes: mine (items=[1])"


def test_a_note_must_hold_plain_data() -> None:
    refused(TypeError, "is not plain data", lambda a: a.note("mine", thing=object()))


# Error context


def explode(*args: object) -> None:
    raise ZeroDivisionError("oops")


class Handling(Node):
    def on_ping(self, sender: str, ping: Ping) -> None:
        explode()


@pytest.mark.parametrize(
    ("deed", "node", "time"),
    [
        (explode, "a", "0.000000"),
        (lambda a: a.after(1.25, explode), "a", "1.250000"),
        (lambda a: a.every(1.0, explode), "a", "1.000000"),
        (lambda a: a.send("b", Ping()), "b", "0.500000"),
    ],
    ids=["start", "timer", "repeating timer", "handler"],
)
def test_an_exception_is_annotated_with_the_node_time_and_seed(
    deed: Any, node: str, time: str
) -> None:
    error = refused(ZeroDivisionError, "oops", deed, Handling)
    assert error.__notes__ == [
        f"(in an event of node {node})",
        f"(seed 'some seed', virtual time {time} s)",
    ]


def test_an_exception_is_annotated_when_single_stepping() -> None:
    sim = doing(explode)
    with pytest.raises(ZeroDivisionError) as caught:
        sim.step()
    assert caught.value.__notes__ == [
        "(in an event of node a)",
        "(seed 'some seed', virtual time 0.000000 s)",
    ]


def test_an_exception_is_annotated_after_a_restart_or_a_resume() -> None:
    class SecondLife(Node):
        def start(self) -> None:
            if self.disk.get("lived"):
                explode()
            self.disk.put("lived", True)
            self.disk.sync()
            self.after(1.0, explode)

    for faults in (["restart"], ["pause", "resume"]):
        sim = Simulation(3)
        sim.add("a", SecondLife)
        for time, name in enumerate(faults):
            getattr(sim.at(0.5 + time), name)("a")
        with pytest.raises(ZeroDivisionError) as caught:
            sim.run()
        assert caught.value.__notes__[0] == "(in an event of node a)"


# Inspecting a run


def test_the_state_rejects_an_unknown_node() -> None:
    sim = Simulation(1)
    sim.add(["a", "b"], Ear)
    sim.run()
    with pytest.raises(UnknownNode, match="there is no node 'z'; known nodes: a, b"):
        sim.state["z"]
    assert (
        "z" not in sim.state
        and sim.state.get("z") is None
        and sim.state.get("a") is sim.state["a"]
    )


def test_looking_up_an_unknown_node_is_an_error() -> None:
    with pytest.raises(
        UnknownNode, match="there is no node 'z'; known nodes: none yet"
    ):
        Simulation(1).node("z")


def test_reading_an_unwatched_field_in_an_invariant_is_an_error() -> None:
    def Rule(state: State) -> bool:
        return bool(state["a"].secret)

    sim = Simulation(1, invariants=[Rule])
    sim.add("a", Ear)
    with pytest.raises(
        ProtocolUsageError,
        match=r"a\.secret is not watched, .* to Ear\.watched \(it has heard\)",
    ):
        sim.run()
