"""The failing window is small, fails alone, ends early and is explained."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping
from dataclasses import replace
from typing import Any, ClassVar

import pytest
from hypothesis import HealthCheck, assume, given, settings
from hypothesis import strategies as st

from lessons.check import (
    ConsistencyResult,
    Window,
    linearizable,
    models,
    parse_ascii_history,
)
from lessons.check.consistency import shrink
from lessons.check.consistency.calls import calls_of
from lessons.check.consistency.models import (
    Applied,
    CASRegister,
    KeyValue,
    Lock,
    Model,
    Queue,
    Register,
)
from lessons.trace import Operation
from tests.check.consistency.worlds import (
    MODELS,
    arrangements,
    brute_force,
    explains,
    in_real_time,
    mutations,
    op,
)


def failed(
    history: Iterable[Operation], model: Model
) -> tuple[ConsistencyResult, Window]:
    judgement = linearizable(history, model, unit="")
    assert judgement.holds is False and judgement.window is not None
    return judgement, judgement.window


def names(operations: Iterable[Operation]) -> list[str]:
    return [f"{each.client} {each.name}" for each in operations]


BUSY = """
    ann  [write 5] [read = 5]        [write 1]                            [read = 2]
    bob     [read = 5]                         [write 2]                        [write 3]
    cat  [write 7 ...                                      [read = 1]
    dan         [cas 9 9 = False]       [read = 1]
"""  # noqa: E501


def test_the_window_holds_the_operations_that_contradict_each_other() -> None:
    _, window = failed(parse_ascii_history(BUSY), CASRegister())
    assert names(window.core) == ["bob write", "cat read"]
    assert (window.begin, window.end) == (
        window.core[0].called,
        window.core[1].returned,
    )
    assert window.from_any_state


def test_the_explanation_lists_the_possible_results() -> None:
    _, window = failed(parse_ascii_history(BUSY), CASRegister())
    assert window.reason == (
        "After write(2) by bob, read() by cat can return 2 or 7, but not 1.",
    )


def test_a_pending_write_is_listed_among_the_other_operations() -> None:
    _, window = failed(parse_ascii_history(BUSY), CASRegister())
    assert "cat write" in names(window.others)


@pytest.mark.parametrize(
    ("drawing", "model", "core", "why"),
    [
        (
            "ann [read = 7]",
            Register(0),
            ["ann read"],
            "In every order, read() by ann can return 0, but not 7.",
        ),
        (
            "ann [acquire]\nbob           [acquire]",
            Lock(),
            ["ann acquire", "bob acquire"],
            "After acquire() by ann, acquire() by bob can't take effect.",
        ),
        (
            (
                "ann [enqueue a] [enqueue b]\nbob                             [dequeue "
                "= b]"
            ),
            Queue(),
            ["ann enqueue", "bob dequeue"],
            "After enqueue('a') by ann, dequeue() by bob can return 'a', but not 'b'.",
        ),
        (
            "ann [append k a]\nbob               [append k b] [get k = b]",
            KeyValue(),
            ["ann append", "bob get"],
            (
                "After append('k', 'a') by ann, get('k') by bob can return 'a' or "
                "'ab', but not 'b'."
            ),
        ),
        (
            "ann [cas 0 1 = True]\nbob [cas 0 2 = True]",
            CASRegister(0),
            ["ann cas", "bob cas"],
            (
                "After cas(0, 1) = True by ann, cas(0, 2) by bob can return False, but "
                "not True."
            ),
        ),
    ],
)
def test_each_kind_of_object_is_explained(
    drawing: str, model: Model, core: list[str], why: str
) -> None:
    _, window = failed(parse_ascii_history(drawing), model)
    assert names(window.core) == core
    assert why in window.reason


def test_a_window_that_depends_on_the_initial_state_is_marked() -> None:
    judgement, window = failed(
        parse_ascii_history("ann [read = 7]\nbob             [write 7] [write 0]"),
        Register(0),
    )
    assert not window.from_any_state
    assert judgement.notes[0].endswith("starting from the initial state.")


def test_the_window_stays_small_after_a_long_valid_prefix() -> None:
    past = [op("ann", f"write {n % 5}", 10 * n, 10 * n + 5) for n in range(300)]
    past += [op("bob", "read", 10 * n + 6, 10 * n + 7, n % 5) for n in range(300)]
    _, window = failed([*past, op("bob", "read", 3001, 3002, 2)], Register())
    assert names(window.core) == ["bob read", "bob read"] or names(window.core) == [
        "ann write",
        "bob read",
    ]
    assert window.begin > 2900 and not window.others


def test_the_explanation_is_limited_when_there_are_many_orders() -> None:
    history = [op("ann", f"write {n}", 0, 9) for n in range(5)] + [
        op("bob", "read", 10, 11, 9)
    ]
    _, window = failed(history, Register(9))
    assert len(window.reason) <= 5


SOME = settings(
    max_examples=30, deadline=None, suppress_health_check=[HealthCheck.filter_too_much]
)


def required_states(history: Iterable[Operation], window: Window) -> set[Any]:
    """Return the states from which the window must fail."""
    if not window.from_any_state:
        return {0}
    by_then = [
        each for each in history if each.called < window.end and each.outcome != "fail"
    ]
    seen = {
        each.value for each in by_then if each.name == "read" and each.outcome == "ok"
    }
    return {0} | seen | {each.args[0] for each in by_then if each.args}


def possible_states(history: Iterable[Operation], window: Window) -> set[Any]:
    """Return a superset of the states that the window's claim covers."""
    if not window.from_any_state:
        return {0}
    seen = {
        each.value for each in history if each.name == "read" and each.outcome == "ok"
    }
    return {0} | seen | {value for each in history for value in each.args}


def relaxed(window: Window, model: Model) -> list[Any]:
    """Return the window's calls, with only those of the core marked as required."""
    calls = calls_of([*window.core, *window.others], model)
    core = [id(each) for each in window.core]
    return [
        call if id(call.operation) in core else replace(call, required=False)
        for call in calls
    ]


@pytest.mark.extended
@SOME
@given(mutations(MODELS["CASRegister"], most=6))
def test_a_window_fails_by_itself_from_every_state(history: list[Operation]) -> None:
    model = CASRegister(0)
    judgement = linearizable(history, model)
    assume(judgement.window is not None)
    window = judgement.window
    assert window is not None
    calls = relaxed(window, model)
    orders = list(arrangements(calls, in_real_time(model)))
    assert not any(
        explains(order, model, start)
        for start in required_states(history, window)
        for order in orders
    )


@pytest.mark.extended
@SOME
@given(mutations(MODELS["CASRegister"], most=6))
def test_a_window_ends_at_the_first_failure(history: list[Operation]) -> None:
    judgement = linearizable(history, CASRegister(0))
    assume(judgement.window is not None)
    end = judgement.window.end  # type: ignore[union-attr]
    before = [
        each
        if each.returned is not None and each.returned < end
        else replace(each, outcome="unknown")
        for each in history
        if each.called < end and each.outcome != "fail"
    ]
    assert brute_force(before, CASRegister(0))


@pytest.mark.extended
@SOME
@given(mutations(MODELS["CASRegister"], most=6), st.data())
def test_every_operation_in_the_core_is_necessary(
    history: list[Operation], data: st.DataObject
) -> None:
    model = CASRegister(0)
    window = linearizable(history, model).window
    assume(window is not None)
    assert window is not None
    calls = relaxed(window, model)
    spared = data.draw(st.sampled_from([call for call in calls if call.required]))
    easier = [
        replace(call, required=False) if call is spared else call for call in calls
    ]
    orders = list(arrangements(easier, in_real_time(model)))
    assert any(
        explains(order, model, start)
        for start in possible_states(history, window)
        for order in orders
    )


def test_the_window_is_larger_when_shrinking_exceeds_its_budget(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(shrink, "MAX_TOTAL_STATES", 1)
    _, window = failed(parse_ascii_history(BUSY), CASRegister())
    assert len(window.core) > 2


def test_a_linearizable_history_has_no_window() -> None:
    assert (
        linearizable(parse_ascii_history("ann [write 1]"), models.Register()).window
        is None
    )


class Bag(Model):
    """A bag of items with a count: a model that gives the search no hints."""

    operations: ClassVar[Mapping[str, int]] = {"put": 1, "count": 0}
    silent: ClassVar[frozenset[str]] = frozenset({"put"})
    initial: Hashable = frozenset()

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        return (state | {args[0]}, None) if name == "put" else (state, len(state))


@pytest.mark.extended
def test_the_window_starts_from_the_initial_state_if_there_are_too_many_states(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(shrink, "MAX_TOTAL_STATES", 2000)
    history = [op(f"c{thing}", f"put {thing}", 0, None) for thing in range(13)] + [
        op("bob", "count", 1, 2, 99)
    ]
    judgement = linearizable(history, Bag())
    assert judgement.holds is False and judgement.window is not None
    assert [each.name for each in judgement.window.core] == [
        "count"
    ] and not judgement.window.from_any_state
    assert "is not linearizable" in judgement.text()
