"""Property tests of the dispatcher: invariants, a reference model and Little's law."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.foundations.simulation.pool.dispatcher import Dispatcher
from lessons.foundations.simulation.pool.job_state import JobRecord, OverflowPolicy
from lessons.foundations.simulation.study.pool.scenarios import POOL_INVARIANTS
from lessons.sim import NodeState, State
from tests.effort import examples
from tests.foundations.simulation.pool_model import Model

NAMES = (
    "submit",
    "submit",
    "submit",
    "finish",
    "finish",
    "cancel",
    "help",
    "remove_worker",
    "add_worker",
    "close",
    "end",
    "tick",
)
Call = tuple[str, int, int, int]
CALLS = st.tuples(
    st.sampled_from(NAMES), st.integers(0, 2), st.integers(0, 9), st.integers(0, 3)
)
POOLS = st.tuples(st.integers(1, 3), st.integers(0, 3), st.sampled_from(OverflowPolicy))


class Pair:
    """A dispatcher and its reference model, which receive the same calls."""

    def __init__(self, size: int, capacity: int, policy: OverflowPolicy) -> None:
        self.real: Dispatcher[int] = Dispatcher(size, capacity, policy)
        self.model = Model(size, capacity, policy)
        self.records: list[JobRecord[int]] = []
        self.changes: list[tuple[int, str]] = []
        self.now = 0.0
        for _ in range(size):
            self.add_worker(0, 0)

    def play(self, call: Call) -> None:
        """Advance the time by 0 to 2 s, and make a call on a chosen worker or job."""
        name, passed, pick, extra = call
        self.now += passed
        getattr(self, name)(pick, extra)
        self.changes += [
            (record.number, record.status.value)
            for record in self.real.changes()
            if record.status.is_terminal
        ]

    def busy(self) -> list[int]:
        return [worker for worker, stack in self.real.workers.items() if stack]

    def submit(self, pick: int, extra: int) -> None:
        timeout, nested = (None if pick < 5 else pick - 4.0), pick == 0
        self.records.append(
            self.real.submit(
                pick, self.now, priority=extra, timeout=timeout, nested=nested
            )
        )
        self.model.submit(self.now, extra, timeout, nested)

    def finish(self, pick: int, extra: int) -> None:
        if busy := self.busy():
            worker, error = busy[pick % len(busy)], "error" if extra == 0 else None
            self.real.finish(worker, self.now, error)
            self.model.finish(self.now, worker, error)
            if not self.real.workers[worker]:
                self.real.release_worker(worker, self.now)
                self.model.release_worker(self.now, worker)

    def cancel(self, pick: int, extra: int) -> None:
        if self.records:
            index = pick % len(self.records)
            self.real.cancel(self.records[index], self.now)
            self.model.cancel(self.now, self.model.jobs[index])

    def help(self, pick: int, extra: int) -> None:
        if busy := self.busy():
            index = -1 - extra % len(self.records)
            self.real.help(self.records[index], busy[pick % len(busy)], self.now)
            self.model.help(self.now, self.model.jobs[index], busy[pick % len(busy)])

    def remove_worker(self, pick: int, extra: int) -> None:
        if workers := list(self.real.workers):
            self.real.remove_worker(workers[pick % len(workers)], self.now)
            self.model.remove_worker(self.now, workers[pick % len(workers)])

    def add_worker(self, pick: int, extra: int) -> None:
        if self.real.missing:
            self.model.add_worker(self.now, self.real.add_worker(self.now))

    def close(self, pick: int, extra: int) -> None:
        self.real.close(self.now, cancel=extra == 0)
        self.model.close(self.now, cancel=extra == 0)

    def end(self, pick: int, extra: int) -> None:
        if pick == 0:  # rarely: little happens afterwards
            self.real.end(self.now)
            self.model.end(self.now)

    def tick(self, pick: int, extra: int) -> None:
        self.real.tick(self.now)
        self.model.tick(self.now)


def played(pool: tuple[int, int, OverflowPolicy], calls: list[Call]) -> Pair:
    pair = Pair(*pool)
    for call in calls:
        pair.play(call)
    return pair


def state_of(pool: Dispatcher[Any]) -> State:
    node = NodeState(
        "pool", "Pool", {**pool.gauges(), "starting": pool.missing, "stuck": 0}
    )
    node.up = True
    state = State()
    state.add(node)
    return state


@pytest.mark.extended
@given(POOLS, st.lists(CALLS, max_size=40))
@settings(max_examples=examples(300), deadline=None)
def test_the_dispatcher_agrees_with_the_model(
    pool: tuple[int, int, OverflowPolicy], calls: list[Call]
) -> None:
    pair = Pair(*pool)
    for call in calls:
        pair.play(call)
        assert [record.status.value for record in pair.records] == [
            job.state for job in pair.model.jobs
        ]
        assert list(pair.real.idle) == pair.model.idle
        assert pair.real.phase.value == pair.model.phase
        stacks = {
            worker: [record.number for record in stack]
            for worker, stack in pair.real.workers.items()
        }
        assert stacks == {
            worker: [job.number for job in stack]
            for worker, stack in pair.model.stacks.items()
        }


@given(POOLS, st.lists(CALLS, max_size=40))
@settings(max_examples=examples(200), deadline=None)
def test_invariants_hold_after_every_call(
    pool: tuple[int, int, OverflowPolicy], calls: list[Call]
) -> None:
    pair = Pair(*pool)
    for call in calls:
        pair.play(call)
        state = state_of(pair.real)
        assert [rule.__name__ for rule in POOL_INVARIANTS if rule(state)] == []


@given(POOLS, st.lists(CALLS, max_size=40))
@settings(max_examples=examples(100), deadline=None)
def test_every_job_terminates_exactly_once(
    pool: tuple[int, int, OverflowPolicy], calls: list[Call]
) -> None:
    pair = played(pool, calls)
    pair.real.end(pair.now)
    pair.play(("tick", 0, 0, 0))
    assert sorted(pair.changes) == [
        (record.number, record.status.value) for record in pair.records
    ]
    assert (
        Counter(record.status for record in pair.records) == pair.real.metrics.outcomes
    )


@given(POOLS, st.lists(CALLS, max_size=40))
@settings(max_examples=examples(100), deadline=None)
def test_no_job_starts_after_its_deadline(
    pool: tuple[int, int, OverflowPolicy], calls: list[Call]
) -> None:
    for record in played(pool, calls).records:
        assert record.began is None or record.began < record.deadline
        assert record.ended is None or record.ended <= record.deadline


@pytest.mark.extended
@given(POOLS, st.lists(CALLS, min_size=5, max_size=40))
@settings(max_examples=examples(100), deadline=None)
def test_littles_law_holds_whenever_the_pool_is_empty(
    pool: tuple[int, int, OverflowPolicy], calls: list[Call]
) -> None:
    pair = played(pool, calls)
    pair.real.end(pair.now)
    pair.real.tick(pair.now + 1.0)
    metrics = pair.real.metrics
    assert metrics.mean_inside == pytest.approx(
        metrics.arrival_rate * metrics.mean_stay
    )
    if all(
        record.began is not None or record.ended == record.arrived
        for record in pair.records
    ):
        direct = sum(
            (record.ended or 0) - record.arrived
            for record in pair.records
            if record.began is not None
        )
        assert metrics.stayed == pytest.approx(direct)


def test_a_job_that_changes_twice_in_one_call_is_reported_once() -> None:
    pool: Dispatcher[str] = Dispatcher(size=1, capacity=1)
    queued = pool.submit("queued", 0.0, timeout=1.0)
    blocked = pool.submit("blocked", 0.0)
    pool.changes()
    pool.end(2.0)  # The timeout admits the blocked job, which is then cancelled.
    assert pool.changes() == [queued, blocked]
