"""Tests of sagas and the transactional outbox."""

from __future__ import annotations

from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.agreement.transactions import BadTransaction, Inbox, Outbox, Saga, SagaStep
from lessons.agreement.transactions.study.checks.invariants import ExactlyOnce
from lessons.agreement.transactions.study.checks.workload import Shop, Warehouse
from lessons.node import deep_copy
from lessons.sim import Link, LogNormal, Nemesis, Simulation

TRIP = Saga(
    (
        SagaStep("flight", "no flight"),
        SagaStep("hotel", "no hotel", beside=True),
        SagaStep("car", "no car"),
        SagaStep("pay"),
    )
)


def test_steps_run_in_parallel_and_are_compensated_in_reverse() -> None:
    assert TRIP.next({}) == ("flight", "hotel")
    assert TRIP.next({"flight": True, "hotel": None}) == ("hotel",)
    log: dict[str, bool | None] = {
        "flight": True,
        "hotel": True,
        "car": True,
        "pay": False,
    }
    assert TRIP.next(log) == ("no car",)
    assert TRIP.next(log | {"no car": False}) == ("no car",)
    assert TRIP.next(log | {"no car": True}) == ("no flight", "no hotel")
    assert TRIP.next(log | {"no car": True, "no flight": True, "no hotel": True}) == ()


def test_stop_waits_for_started_steps() -> None:
    assert TRIP.next({"flight": True, "hotel": None}, stop=True) == ("hotel",)
    assert TRIP.next({"flight": True}, stop=True) == ("no flight",)
    assert TRIP.next({}, stop=True) == ()
    paid = dict.fromkeys(("flight", "hotel", "car", "pay"), True)
    assert TRIP.next(paid, stop=True) == () and TRIP.complete(paid)


def test_refusal_waits_for_parallel_steps() -> None:
    saga = Saga(
        (
            SagaStep("a", "no a"),
            SagaStep("b", "no b"),
            SagaStep("c", "no c", beside=True),
        )
    )
    assert saga.next({"a": True, "b": False, "c": None}) == ("c",)
    assert saga.next({"a": True, "b": False, "c": True}) == ("no c",)


def test_compensation_continues_after_a_crash() -> None:
    assert TRIP.next({"flight": True, "hotel": True, "no flight": True}) == (
        "no hotel",
    )


def test_saga_ends_completed_or_compensated() -> None:
    for seed in range(300):
        rng = Random(seed)
        log = dict[str, bool | None]()
        effects = set[str]()
        stop = False
        while todo := TRIP.next(log, stop):
            for name in todo:
                log.setdefault(name, None)
            for name in todo:
                if rng.random() < 0.3:
                    break  # a crash: what comes next stands in the log as begun
                fine = name.startswith("no ") or name in effects or rng.random() < 0.8
                if fine:
                    effects.add(name)
                if rng.random() < 0.7:
                    log[name] = fine  # else the answer is lost, and it is done again
                elif not fine:
                    log[name] = False
            stop = stop or rng.random() < 0.05
        steps = {"flight", "hotel", "car", "pay"}
        undone = {name.removeprefix("no ") for name in effects - steps}
        assert (effects == steps) if TRIP.complete(log) else (effects & steps == undone)


def test_invalid_steps_are_rejected() -> None:
    for steps in (
        (),
        (SagaStep("pay"), SagaStep("fly", "no fly")),
        (SagaStep("a", "b"), SagaStep("a", "c")),
        (SagaStep("a", "b"), SagaStep("pay", beside=True)),
    ):
        with pytest.raises(BadTransaction, match="steps"):
            Saga(steps)
    with pytest.raises(BadTransaction, match="answers has 0 for 'flight'"):
        # SQLite stores False as 0.
        TRIP.next({"flight": 0})  # type: ignore[dict-item]


def test_each_order_is_packed_once_under_faults() -> None:
    for seed in range(20):
        sim = Simulation(
            seed, network=Link(LogNormal(0.005, 0.5), loss=0.2, duplicate=0.2)
        )
        sim.add("shop", Shop)
        sim.add("warehouse", Warehouse)
        for number in range(8):
            sim.at(0.1 * number).ask("shop", "order", [f"thing {number}", 0.05])
        sim.inject_random_faults(Nemesis(every=0.2, duration=0.2), 1.0)
        sim.run(3.0)
        assert ExactlyOnce(sim) is None


def test_outbox_and_inbox_survive_serialisation() -> None:
    outbox = Outbox()
    for thing in ("lamp", "book"):
        outbox.add(thing)
    with pytest.raises(BadTransaction, match="id is True"):
        outbox.done(True)
    outbox.done(1)
    outbox.done(1)
    outbox = Outbox.of(deep_copy(outbox.data()))
    assert (
        [letter.id for letter in outbox.pending()] == [2]
        and outbox.add("pen").id == 3
        and len(outbox) == 2
    )
    inbox = Inbox(max_size=2)
    assert [inbox.first_time(id) for id in (1, 1, 2)] == [True, False, True]
    inbox = Inbox.of(deep_copy(inbox.data()))
    assert not inbox.first_time(2) and inbox.first_time(3) and inbox.first_time(1)
    with pytest.raises(BadTransaction, match="id is True"):
        inbox.first_time(True)


@given(st.lists(st.tuples(st.booleans(), st.integers(1, 4))))
def test_a_restart_after_any_step_changes_nothing(
    steps: list[tuple[bool, int]],
) -> None:
    outbox, restored_outbox = Outbox(), Outbox()
    inbox, restored_inbox = Inbox(max_size=2), Inbox(max_size=2)
    for is_sending, number in steps:
        if is_sending:
            assert restored_outbox.add(number) == outbox.add(number)
        else:
            assert restored_inbox.first_time(number) == inbox.first_time(number)
            outbox.done(number)
            restored_outbox.done(number)
        restored_outbox = Outbox.of(deep_copy(restored_outbox.data()))
        restored_inbox = Inbox.of(deep_copy(restored_inbox.data()))
        assert restored_outbox.pending() == outbox.pending()
