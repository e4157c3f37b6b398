"""Unit tests of the dispatcher, without threads."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.foundations.simulation.pool.dispatcher import Dispatcher
from lessons.foundations.simulation.pool.job_state import (
    JobRecord,
    OverflowPolicy,
    Phase,
    Status,
)


def pool_of(
    size: int = 1, capacity: int = 2, policy: OverflowPolicy = OverflowPolicy.BLOCK
) -> Dispatcher[str]:
    dispatcher: Dispatcher[str] = Dispatcher(size, capacity, policy)
    for _ in range(size):
        dispatcher.add_worker(0.0)
    return dispatcher


def submit(
    dispatcher: Dispatcher[str], jobs: str, **facts: Any
) -> list[JobRecord[str]]:
    return [dispatcher.submit(job, dispatcher.metrics.now, **facts) for job in jobs]


def done(
    dispatcher: Dispatcher[str],
    worker: int = 1,
    now: float | None = None,
    error: str | None = None,
) -> None:
    time = dispatcher.metrics.now if now is None else now
    dispatcher.finish(worker, time, error)
    dispatcher.release_worker(worker, time)


def states(records: list[JobRecord[str]]) -> list[str]:
    return [record.status.value for record in records]


def test_jobs_run_in_fifo_order() -> None:
    pool = pool_of()
    records = submit(pool, "abc")
    assert states(records) == ["running", "queued", "queued"]
    done(pool)
    assert states(records) == ["done", "running", "queued"]
    done(pool)
    done(pool)
    assert states(records) == ["done", "done", "done"]


def test_higher_priority_goes_first_without_preemption() -> None:
    pool = pool_of(capacity=3)
    running, low = submit(pool, "ab")
    (high,) = submit(pool, "c", priority=5)
    assert states([running, low, high]) == ["running", "queued", "queued"]
    done(pool)
    assert states([running, low, high]) == ["done", "queued", "running"]


def test_exception_fails_the_job_but_not_the_worker() -> None:
    pool = pool_of()
    bad, next_one = submit(pool, "ab")
    done(pool, error="ZeroDivisionError")
    assert (bad.status, bad.reason, next_one.status) == (
        Status.FAILED,
        "ZeroDivisionError",
        Status.RUNNING,
    )


def test_worker_gets_no_job_until_it_is_released() -> None:
    pool = pool_of()
    _, waiting = submit(pool, "ab")
    pool.finish(1, 0.0)
    assert waiting.status is Status.QUEUED
    pool.release_worker(1, 0.0)
    assert waiting.status is Status.RUNNING


@pytest.mark.parametrize(
    ("policy", "newcomer", "others"),
    [
        (OverflowPolicy.BLOCK, "waiting", ["running", "queued", "queued"]),
        (OverflowPolicy.REJECT, "rejected", ["running", "queued", "queued"]),
        (OverflowPolicy.CALLER_RUNS, "handed back", ["running", "queued", "queued"]),
        (OverflowPolicy.DROP_OLDEST, "queued", ["running", "dropped", "queued"]),
        (OverflowPolicy.DROP_NEWEST, "dropped", ["running", "queued", "queued"]),
    ],
)
def test_a_full_queue_follows_the_policy(
    policy: OverflowPolicy, newcomer: str, others: list[str]
) -> None:
    pool = pool_of(policy=policy)
    before = submit(pool, "abc")
    (last,) = submit(pool, "d")
    assert (last.status.value, states(before)) == (newcomer, others)


@pytest.mark.parametrize(
    "policy", [OverflowPolicy.DROP_OLDEST, OverflowPolicy.DROP_NEWEST]
)
def test_only_lowest_priority_jobs_are_dropped(policy: OverflowPolicy) -> None:
    pool = pool_of(policy=policy)
    _, high, low = [
        pool.submit(job, 0.0, priority=priority)
        for job, priority in (("a", 0), ("b", 9), ("c", 1))
    ]
    middle = pool.submit("d", 0.0, priority=5)
    assert states([high, low, middle]) == ["queued", "dropped", "queued"]
    lowest = pool.submit("e", 0.0, priority=0)
    assert states([high, middle, lowest]) == ["queued", "queued", "dropped"]


def test_with_no_capacity_a_job_needs_an_idle_worker() -> None:
    pool = pool_of(size=2, capacity=0, policy=OverflowPolicy.REJECT)
    records = submit(pool, "abc")
    assert states(records) == ["running", "running", "rejected"]


def test_blocked_job_is_admitted_when_there_is_room() -> None:
    pool = pool_of(capacity=1)
    records = submit(pool, "abcd")
    assert states(records) == ["running", "queued", "waiting", "waiting"]
    done(pool)
    assert states(records) == ["done", "running", "queued", "waiting"]


def test_nested_submitter_is_never_blocked() -> None:
    pool = pool_of(capacity=0)
    submit(pool, "a")
    assert states(submit(pool, "b", nested=True)) == ["handed back"]


def test_only_jobs_that_have_not_started_can_be_cancelled() -> None:
    pool = pool_of()
    running, queued = submit(pool, "ab")
    assert not pool.cancel(running, 0.0)
    assert pool.cancel(queued, 0.0)
    assert pool.cancel(queued, 0.0), "asked again, it is still cancelled"
    assert states([running, queued]) == ["running", "cancelled"]


def test_cancelling_a_queued_job_makes_room() -> None:
    pool = pool_of(capacity=1)
    _, queued, held = submit(pool, "abc")
    pool.cancel(queued, 0.0)
    assert held.status is Status.QUEUED


def test_job_that_times_out_in_the_queue_never_starts() -> None:
    pool = pool_of()
    _, late = submit(pool, "ab", timeout=None)
    (hurried,) = submit(pool, "c", timeout=2.0)
    done(pool, now=2.0)
    assert (hurried.status, hurried.began) == (Status.TIMED_OUT, None)
    assert hurried.reason == "its timeout expired before it began"
    assert late.status is Status.RUNNING


def test_a_running_job_times_out_but_keeps_its_worker() -> None:
    pool = pool_of()
    (slow,) = submit(pool, "a", timeout=1.0)
    (queued,) = submit(pool, "b")
    pool.tick(1.5)
    assert states([slow, queued]) == ["timed out", "queued"]
    assert slow.reason == "its timeout expired before it ended"
    assert (slow.ended, pool.busy, pool.running) == (1.0, 1, 0)
    done(pool, now=3.0)
    assert states([slow, queued]) == ["timed out", "running"]
    assert pool.metrics.late == 1


def test_next_deadline_ignores_terminated_jobs() -> None:
    pool = pool_of()
    submit(pool, "a", timeout=5.0)
    (second,) = submit(pool, "b", timeout=3.0)
    assert pool.next_deadline == 3.0
    pool.cancel(second, 1.0)
    assert pool.next_deadline == 5.0
    done(pool, now=2.0)
    assert pool.next_deadline == float("inf")


def test_dead_worker_fails_its_job_and_counts_as_missing() -> None:
    pool = pool_of(size=2)
    first, second, third = submit(pool, "abc")
    pool.remove_worker(1, 0.0)
    assert (first.status, first.reason) == (Status.FAILED, "worker 1 was lost")
    assert (pool.missing, third.status) == (1, Status.QUEUED)
    assert pool.add_worker(0.0) == 3, "a number is never used again"
    assert states([second, third]) == ["running", "running"]


def test_waiting_worker_runs_the_awaited_job() -> None:
    pool = pool_of(capacity=3)
    parent, other, child = submit(pool, "abc")
    assert pool.help(child, 1, 0.0)
    assert states([parent, other, child]) == ["running", "queued", "running"]
    assert pool.helped == 1
    pool.finish(1, 0.0)
    assert states([parent, other, child]) == ["running", "queued", "done"]
    assert not pool.help(child, 1, 0.0)


def test_a_lost_worker_fails_all_jobs_on_its_stack() -> None:
    pool = pool_of(capacity=3)
    parent, child = submit(pool, "ab")
    pool.help(child, 1, 0.0)
    pool.remove_worker(1, 0.0)
    assert states([parent, child]) == ["failed", "failed"]


def test_closing_pool_drains_its_queue_and_rejects_new_jobs() -> None:
    pool = pool_of()
    records = submit(pool, "ab")
    pool.close(0.0)
    (late,) = submit(pool, "c")
    assert (late.status, late.reason) == (Status.REJECTED, "the pool is closing")
    done(pool)
    assert pool.phase is Phase.CLOSING
    done(pool)
    assert (states(records), pool.phase, pool.left) == (
        ["done", "done"],
        Phase.CLOSED,
        [],
    )


def test_closing_pool_rejects_blocked_jobs() -> None:
    pool = pool_of(capacity=0)
    _, held = submit(pool, "ab")
    pool.close(0.0)
    assert (held.status, pool.left) == (Status.REJECTED, [held])


def test_closing_can_cancel_what_is_queued() -> None:
    pool = pool_of()
    running, queued = submit(pool, "ab")
    pool.close(0.0, cancel=True)
    assert (states([running, queued]), pool.left) == (
        ["running", "cancelled"],
        [queued],
    )


def test_forced_shutdown_terminates_all_remaining_jobs() -> None:
    pool = pool_of(size=2)
    (overrun,) = submit(pool, "a", timeout=1.0)
    running, queued = submit(pool, "bc")
    pool.tick(1.0)
    pool.close(1.0)
    pool.end(2.0)
    assert states([overrun, running, queued]) == ["timed out", "timed out", "cancelled"]
    assert running.reason == "the shutdown timeout expired before it ended"
    assert {record.job for record in pool.left} == {"a", "b", "c"}
    pool.end(3.0)
    assert len(pool.left) == 3, "the second time there is nothing left"
    done(pool, now=4.0)
    assert (pool.metrics.late, pool.phase, pool.missing) == (1, Phase.CLOSED, 0)


def test_a_lost_worker_of_a_closing_pool_is_replaced_while_jobs_are_queued() -> None:
    pool = pool_of()
    _, queued = submit(pool, "ab")
    pool.close(0.0)
    pool.remove_worker(1, 0.0)
    assert pool.missing == 1
    pool.add_worker(0.0)
    assert queued.status is Status.RUNNING


def test_closed_pool_needs_no_workers() -> None:
    pool = pool_of()
    pool.close(0.0)
    pool.remove_worker(1, 0.0)
    assert pool.missing == 0
    with pytest.raises(ValueError, match="the pool has 0 workers of 1 and is closed"):
        pool.add_worker(0.0)


def test_changes_are_reported_once_and_in_order() -> None:
    pool = pool_of()
    first, second = submit(pool, "ab")
    assert pool.changes() == [first, second]
    done(pool)
    assert pool.changes() == [first, second]
    assert pool.changes() == []


def test_metrics_of_a_small_run() -> None:
    pool = pool_of()
    submit(pool, "ab")  # at 0 s: a runs from 0 to 2, b waits from 0 to 2 and runs to 3
    done(pool, now=2.0)
    done(pool, now=3.0)
    pool.tick(6.0)
    metrics = pool.metrics
    assert (metrics.mean_inside, metrics.arrival_rate, metrics.mean_stay) == (
        5 / 6,
        2 / 6,
        5 / 2,
    )
    assert (
        metrics.mean_queued,
        metrics.mean_wait,
        metrics.utilisation,
        metrics.peak,
    ) == (
        2 / 6,
        1.0,
        3 / 6,
        1,
    )
    assert metrics.outcomes == {Status.DONE: 2}


BAD_CALLS = {
    "size is 0: it must be an integer from 1": lambda: Dispatcher(0, 1),
    "capacity is -1: it must be an integer from 0": lambda: Dispatcher(1, -1),
    "size is 1.5: it must be an integer": lambda: Dispatcher(1.5, 1),  # type: ignore[arg-type]
    "'perhaps' is not a valid OverflowPolicy": lambda: Dispatcher(1, 1, "perhaps"),  # type: ignore[arg-type]
    "priority is 'high': it must be an integer": lambda: pool_of().submit(
        "a", 0.0, priority="high"
    ),  # type: ignore[arg-type]
    "timeout is 0: it must be over 0 seconds": lambda: pool_of().submit(
        "a", 0.0, timeout=0
    ),
    "timeout is inf: it must be": lambda: pool_of().submit(
        "a", 0.0, timeout=float("inf")
    ),
    "now is -1.0: it must be finite and at least 0.0": lambda: pool_of().tick(-1.0),
    "now is nan: it must be": lambda: pool_of().tick(float("nan")),
    "worker is 1: it must be a worker that has a job": lambda: pool_of().finish(1, 0.0),
    "worker is 1: it must be one that has finished": lambda: pool_of().release_worker(
        1, 0.0
    ),
    r"worker is 7: it must be one of \[1\]": lambda: pool_of().remove_worker(7, 0.0),
    "the pool has 1 workers of 1 and is open": lambda: pool_of().add_worker(0.0),
}


@pytest.mark.parametrize("message", BAD_CALLS)
def test_invalid_call_raises_a_descriptive_error(message: str) -> None:
    with pytest.raises(ValueError, match=message):
        BAD_CALLS[message]()


def test_invalid_call_changes_nothing() -> None:
    pool = pool_of()
    submit(pool, "ab")
    before = (pool.gauges(), pool.metrics.now)
    for call in (
        lambda: pool.submit("c", -1.0),
        lambda: pool.submit("c", 5.0, timeout=-1.0),
        lambda: pool.finish(2, 5.0),
        lambda: pool.finish(1, -5.0),
        lambda: pool.help(JobRecord(9, "z", 0, 0.0), 2, 5.0),
        lambda: pool.release_worker(1, 5.0),
    ):
        with pytest.raises(ValueError):
            call()
    assert (pool.gauges(), pool.metrics.now) == before
