"""The thread pool. Tests wait for events, with timeouts that only a bug can reach."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from concurrent.futures import CancelledError, Future, wait
from threading import Barrier, Event, Thread
from typing import Any

import pytest

from lessons.foundations.simulation.pool.futures import (
    JobDropped,
    JobFuture,
    JobRejected,
    JobTimedOut,
    WorkerLost,
)
from lessons.foundations.simulation.pool.job_state import OverflowPolicy, Status
from lessons.foundations.simulation.pool.thread_pool import ThreadPool

TIMEOUT = 20.0


class Gate:
    """A job that signals when it has started, and blocks until it is released."""

    def __init__(self) -> None:
        self.entered, self.opened = Event(), Event()

    def __call__(self) -> str:
        self.entered.set()
        assert self.opened.wait(TIMEOUT)
        return "through"


class Clock:
    """A clock that the test sets by hand."""

    def __init__(self) -> None:
        self.time = 0.0

    def __call__(self) -> float:
        return self.time


@pytest.fixture
def gate() -> Iterator[Gate]:
    gate = Gate()
    yield gate
    gate.opened.set()


def held(pool: ThreadPool, gate: Gate, **facts: Any) -> JobFuture[str]:
    """Occupy one worker."""
    handle = pool.submit(gate, **facts)
    assert gate.entered.wait(TIMEOUT)
    return handle


def at_the_door(pool: ThreadPool, number: int = 1) -> bool:
    """Wait until this many submitters are blocked."""
    with pool._changed:
        return pool._changed.wait_for(
            lambda: len(pool._dispatcher.blocked) == number, TIMEOUT
        )


def alive_together(pool: ThreadPool, number: int) -> bool:
    """Return whether this many workers can run jobs concurrently."""
    barrier = Barrier(number + 1)
    handles = [pool.submit(barrier.wait, TIMEOUT) for _ in range(number)]
    barrier.wait(TIMEOUT)
    return all(handle.result(TIMEOUT) >= 0 for handle in handles)


def in_thread(function: Callable[[], Any]) -> Future[Any]:
    """Call a function in a thread of its own."""
    future: Future[Any] = Future()

    def run() -> None:
        try:
            future.set_result(function())
        except BaseException as error:
            future.set_exception(error)

    Thread(target=run, daemon=True).start()
    return future


def fail(error: BaseException) -> None:
    raise error


# Results


def test_future_returns_the_result() -> None:
    with ThreadPool(2, 4) as pool:
        handle = pool.submit(pow, 2, 10)
        assert (
            handle.result(),
            handle.exception(),
            handle.done(),
            handle.running(),
        ) == (1024, None, True, False)


def test_future_of_a_fast_job_is_completed_once() -> None:
    """Regression test: completing a future twice raised InvalidStateError."""
    handles: list[JobFuture[Any]] = []

    class SlowSubmitter(ThreadPool):
        def _notify(self, changes: Any) -> None:
            handles.extend(record.job for record in changes)
            super()._notify(changes)

        def _settle(self, ended: Any) -> None:
            if not self._is_own_thread():
                assert not wait(handles, TIMEOUT).not_done
            super()._settle(ended)

    with SlowSubmitter(1, 1) as pool:
        assert pool.submit(pow, 2, 10).result() == 1024


def test_map_keeps_the_order_of_the_inputs() -> None:
    with ThreadPool(3, 2) as pool:
        assert list(pool.map(pow, range(50), [2] * 50)) == [
            number**2 for number in range(50)
        ]


def test_map_propagates_an_error_and_cancels_the_rest(gate: Gate) -> None:
    with ThreadPool(1, 10) as pool:
        ran: list[int] = []

        def job(number: int) -> None:
            fail(
                KeyError(number)
            ) if number == 0 else gate() if number == 1 else ran.append(number)

        results = pool.map(job, range(5))
        with pytest.raises(KeyError):
            next(results)
        gate.opened.set()
    assert ran == []
    assert pool.metrics().outcomes[Status.CANCELLED] >= 3


def test_rejected_map_cancels_its_submitted_jobs(gate: Gate) -> None:
    with ThreadPool(1, 2, OverflowPolicy.REJECT) as pool:
        held(pool, gate)
        with pytest.raises(JobRejected):
            pool.map(abs, range(5))
        gate.opened.set()
    assert pool.metrics().outcomes == {
        Status.DONE: 1,
        Status.CANCELLED: 2,
        Status.REJECTED: 1,
    }


def test_future_works_with_the_standard_library(gate: Gate) -> None:
    with ThreadPool(1, 4) as pool:
        first, second, third = held(pool, gate), pool.submit(int), pool.submit(int)
        second.cancel()
        gate.opened.set()
        assert wait([first, second, third], TIMEOUT).not_done == set()


# Bad jobs


ERRORS = (
    ValueError("bad"),
    SystemExit(1),
    KeyboardInterrupt(),
    GeneratorExit(),
    BaseException("worst"),
)


@pytest.mark.parametrize("error", ERRORS, ids=lambda error: type(error).__name__)
def test_any_exception_is_stored_in_the_future(error: BaseException) -> None:
    with ThreadPool(1, 4) as pool:
        handle = pool.submit(fail, error)
        assert handle.exception(TIMEOUT) is error
        assert handle.record.reason == type(error).__name__


def test_after_a_hundred_exceptions_four_workers_are_alive() -> None:
    with ThreadPool(4, 200) as pool:
        threads = set(pool._workers)
        handles = [pool.submit(fail, ERRORS[number % 5]) for number in range(100)]
        assert all(handle.exception(TIMEOUT) for handle in handles)
        assert alive_together(pool, 4)
        assert set(pool._workers) == threads, "not one of them had to be replaced"


ends_threads = pytest.mark.filterwarnings(
    "ignore::pytest.PytestUnhandledThreadExceptionWarning"
)


class Fragile(ThreadPool):
    """A pool whose worker threads die when they are given the function ``exit``."""

    def _perform(self, worker: int, handle: JobFuture[Any]) -> None:
        if handle._function is exit:
            raise SystemExit
        super()._perform(worker, handle)


@ends_threads
def test_dead_thread_is_replaced() -> None:
    with Fragile(3, 50) as pool:
        handles = [pool.submit(exit) for _ in range(10)]
        errors = [handle.exception(TIMEOUT) for handle in handles]
        assert all(
            isinstance(error, WorkerLost) and "was lost" in str(error)
            for error in errors
        )
        assert alive_together(pool, 3)


@ends_threads
def test_failed_thread_start_is_retried(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("lessons.foundations.simulation.pool.workers._RETRY", 0.001)
    refusals = [RuntimeError("can't start new thread")] * 3
    start = Thread.start

    def reluctant(thread: Thread) -> None:
        if refusals:
            raise refusals.pop()
        start(thread)

    with Fragile(1, 4) as pool:
        monkeypatch.setattr(Thread, "start", reluctant)
        assert isinstance(pool.submit(exit).exception(TIMEOUT), WorkerLost)
        assert pool.submit(pow, 2, 2).result(TIMEOUT) == 4
        assert refusals == []


def test_constructor_cleans_up_if_threads_cannot_start(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    started: list[Thread] = []
    start = Thread.start

    def scarce(thread: Thread) -> None:
        if len(started) == 2:
            raise RuntimeError("can't start new thread")
        start(thread)
        started.append(thread)

    monkeypatch.setattr(Thread, "start", scarce)
    with pytest.raises(RuntimeError, match="can't start"):
        ThreadPool(5, 5)
    for thread in started:
        thread.join(TIMEOUT)
        assert not thread.is_alive()


# Callbacks


def test_callback_error_is_reported_and_the_worker_survives(
    monkeypatch: pytest.MonkeyPatch, gate: Gate
) -> None:
    reported: list[Any] = []
    monkeypatch.setattr(
        threading, "excepthook", lambda args: reported.append(args.exc_value)
    )
    with ThreadPool(1, 4) as pool:
        handle = held(pool, gate)
        handle.add_done_callback(lambda _: fail(KeyboardInterrupt("callback")))
        worker = set(pool._workers)
        gate.opened.set()
        assert pool.submit(pow, 2, 3).result(TIMEOUT) == 8
        assert set(pool._workers) == worker
    assert [str(error) for error in reported] == ["callback"]


def test_a_callback_may_wait_for_another_job(gate: Gate) -> None:
    with ThreadPool(1, 4) as pool:
        first, second = held(pool, gate), pool.submit(pow, 2, 5)
        seen: list[int] = []
        first.add_done_callback(lambda _: seen.append(second.result()))
        gate.opened.set()
        second.result(TIMEOUT)
    assert seen == [32]


# Jobs that wait for jobs


@pytest.mark.parametrize("policy", [OverflowPolicy.BLOCK, OverflowPolicy.CALLER_RUNS])
@pytest.mark.parametrize(("size", "capacity"), [(1, 0), (1, 100), (4, 2), (4, 0)])
def test_nested_jobs_never_deadlock(
    size: int, capacity: int, policy: OverflowPolicy
) -> None:
    with ThreadPool(size, capacity, policy) as pool:

        def fibonacci(number: int) -> int:
            if number < 2:
                return number
            one, two = (
                pool.submit(fibonacci, number - 1),
                pool.submit(fibonacci, number - 2),
            )
            return one.result() + two.result()

        assert pool.submit(fibonacci, 9).result(TIMEOUT) == 34


def test_waiting_worker_runs_only_the_awaited_job(gate: Gate) -> None:
    with ThreadPool(2, 4) as pool:
        slow = held(pool, gate)
        waits_for_slow = pool.submit(lambda: slow.result())
        waits_for_waiter = pool.submit(
            lambda: waits_for_slow.result()
        )  # a greedy helper would run this one
        gate.opened.set()
        assert waits_for_waiter.result(TIMEOUT) == "through"


def test_a_worker_that_waits_with_a_timeout_does_not_run_the_job() -> None:
    with ThreadPool(1, 4) as pool:

        def outer() -> JobFuture[int]:
            inner = pool.submit(int)
            with pytest.raises(TimeoutError):
                inner.result(timeout=0.001)
            return inner

        assert pool.submit(outer).result(TIMEOUT).result(TIMEOUT) == 0


# Cancellation and timeouts


def test_only_jobs_that_have_not_started_can_be_cancelled(gate: Gate) -> None:
    with ThreadPool(1, 4) as pool:
        running, queued = held(pool, gate), pool.submit(fail, AssertionError("it ran"))
        assert (running.cancel(), queued.cancel(), queued.cancelled()) == (
            False,
            True,
            True,
        )
        with pytest.raises(CancelledError):
            queued.result(TIMEOUT)
        gate.opened.set()
        assert running.result(TIMEOUT) == "through"


def test_job_that_times_out_in_the_queue_never_starts(gate: Gate) -> None:
    clock, ran = Clock(), Event()
    with ThreadPool(1, 4, clock=clock) as pool:
        held(pool, gate)
        late = pool.submit(ran.set, timeout=5.0)
        clock.time = 5.0
        pool.metrics()
        assert isinstance(late.exception(TIMEOUT), JobTimedOut)
        gate.opened.set()
    assert not ran.is_set()


def test_running_job_times_out_and_its_result_is_discarded(
    gate: Gate,
) -> None:
    clock = Clock()
    with ThreadPool(1, 4, clock=clock) as pool:
        slow = held(pool, gate, timeout=5.0)
        clock.time = 6.0
        pool.metrics()
        with pytest.raises(
            JobTimedOut,
            match="job 1 was timed out: its timeout expired before it ended",
        ):
            slow.result(TIMEOUT)
        gate.opened.set()
    assert (pool.metrics().late, isinstance(slow.exception(0), JobTimedOut)) == (
        1,
        True,
    )


def test_late_result_is_discarded_before_the_supervisor_notices() -> None:
    clock = Clock()
    with ThreadPool(1, 4, clock=clock) as pool:
        late = pool.submit(setattr, clock, "time", 6.0, timeout=5.0)
        assert isinstance(late.exception(TIMEOUT), JobTimedOut)


class Sleepy(ThreadPool):
    """A pool whose worker threads wake up only after their job's deadline."""

    def _perform(self, worker: int, handle: JobFuture[Any]) -> None:
        self._clock.time = 6.0  # type: ignore[attr-defined]
        self.metrics()
        super()._perform(worker, handle)


def test_a_thread_that_wakes_up_too_late_does_not_begin_its_job() -> None:
    ran = Event()
    with Sleepy(1, 4, clock=Clock()) as pool:
        late = pool.submit(ran.set, timeout=5.0)
        assert isinstance(late.exception(TIMEOUT), JobTimedOut)
    assert not ran.is_set()


def test_the_supervisor_ends_a_job_in_real_time(gate: Gate) -> None:
    with ThreadPool(1, 4) as pool:
        held(pool, gate)
        far, near = pool.submit(int, timeout=1000.0), pool.submit(int, timeout=0.001)
        assert isinstance(near.exception(TIMEOUT), JobTimedOut)
        assert not far.done()
        gate.opened.set()


# A full queue


def test_block_policy_waits_until_there_is_room(gate: Gate) -> None:
    with ThreadPool(1, 1) as pool:
        held(pool, gate)
        pool.submit(int)
        submitted = in_thread(lambda: pool.submit(pow, 2, 4))
        assert at_the_door(pool)
        assert not submitted.done()
        gate.opened.set()
        assert submitted.result(TIMEOUT).result(TIMEOUT) == 16


def test_interrupted_submitter_cancels_its_job(
    monkeypatch: pytest.MonkeyPatch, gate: Gate
) -> None:
    with ThreadPool(1, 0) as pool:
        held(pool, gate)
        with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
            patch.setattr(
                pool._changed, "wait_for", lambda _: fail(KeyboardInterrupt())
            )
            pool.submit(int)
        gate.opened.set()
    assert pool.metrics().outcomes == {Status.DONE: 1, Status.CANCELLED: 1}


def test_blocked_submitter_is_rejected_at_shutdown(gate: Gate) -> None:
    pool = ThreadPool(1, 0)
    held(pool, gate)
    submitted = in_thread(lambda: pool.submit(int))
    assert at_the_door(pool)
    closed = in_thread(pool.shutdown)
    assert isinstance(submitted.exception(TIMEOUT), JobRejected)
    gate.opened.set()
    assert [handle.record.status for handle in closed.result(TIMEOUT)] == [
        Status.REJECTED
    ]


def test_reject_policy_raises_with_a_reason(gate: Gate) -> None:
    with ThreadPool(1, 1, OverflowPolicy.REJECT) as pool:
        held(pool, gate)
        pool.submit(int)
        with pytest.raises(
            JobRejected, match="job 3 was rejected: the queue is full with 1 jobs"
        ):
            pool.submit(int)
        gate.opened.set()


def test_caller_runs_runs_the_job_in_the_submitting_thread(gate: Gate) -> None:
    with ThreadPool(1, 0, OverflowPolicy.CALLER_RUNS) as pool:
        held(pool, gate)
        assert pool.submit(threading.get_ident).result(0) == threading.get_ident()
        assert isinstance(pool.submit(fail, ValueError()).exception(0), ValueError)
        with pytest.raises(SystemExit):
            pool.submit(fail, SystemExit())
        gate.opened.set()
    assert pool.metrics().outcomes[Status.HANDED_BACK] == 3


def test_drop_policies_fail_the_future_of_the_dropped_job(gate: Gate) -> None:
    for policy, dropped in (
        (OverflowPolicy.DROP_OLDEST, 0),
        (OverflowPolicy.DROP_NEWEST, 2),
    ):
        own = Gate()
        with ThreadPool(1, 2, policy) as pool:
            held(pool, own)
            handles = [pool.submit(pow, 2, number) for number in range(3)]
            assert isinstance(handles.pop(dropped).exception(0), JobDropped)
            own.opened.set()
            assert all(handle.result(TIMEOUT) for handle in handles)


# Shutdown


def test_leaving_the_with_statement_drains_the_queue() -> None:
    done: list[int] = []
    with ThreadPool(2, 100) as pool:
        for number in range(100):
            pool.submit(done.append, number)
    assert sorted(done) == list(range(100))


def test_an_error_in_the_with_statement_cancels_the_queue(gate: Gate) -> None:
    with pytest.raises(KeyError), ThreadPool(1, 4) as pool:
        held(pool, gate)
        queued = pool.submit(int)
        queued.add_done_callback(lambda _: gate.opened.set())
        raise KeyError
    assert queued.cancelled()


def test_shutdown_is_bounded_though_a_job_blocks_for_ever(gate: Gate) -> None:
    pool = ThreadPool(2, 4)
    stuck, other = held(pool, gate), pool.submit(gate)
    queued = pool.submit(int)
    left = pool.shutdown(timeout=0.01)
    assert set(left) == {stuck, other, queued}
    assert isinstance(stuck.exception(0), JobTimedOut)
    assert "the shutdown timeout expired" in str(other.exception(0))
    assert queued.cancelled()
    with pytest.raises(JobRejected, match="the pool is closed"):
        pool.submit(int)


def test_after_shutdown_no_thread_is_left() -> None:
    pool = ThreadPool(3, 10)
    threads = [*pool._workers, pool._supervisor]
    pool.submit(int)
    assert pool.shutdown() == ()
    assert not any(thread.is_alive() for thread in threads)
    assert pool.shutdown() == (), "a second time does no harm"


class Lingering(ThreadPool):
    """A pool whose worker threads exit only when the test releases them."""

    def __init__(self, gate: Gate) -> None:
        super().__init__(1, 4)
        self.gate = gate

    def _leave(self, worker: int) -> None:
        self.gate()
        super()._leave(worker)


def test_shutdown_waits_for_its_threads_too(gate: Gate) -> None:
    closing = in_thread(Lingering(gate).shutdown)
    assert gate.entered.wait(TIMEOUT)
    with pytest.raises(TimeoutError):
        closing.result(0.01)
    gate.opened.set()
    assert closing.result(TIMEOUT) == ()


def test_a_job_cannot_shut_its_own_pool_down() -> None:
    with ThreadPool(1, 4) as pool:
        error = pool.submit(pool.shutdown).exception(TIMEOUT)
    assert isinstance(error, RuntimeError)
    assert str(error) == "pool cannot be shut down by one of its own threads"


# Many threads


@pytest.mark.parametrize("policy", OverflowPolicy)
def test_concurrent_submitters_lose_no_jobs(policy: OverflowPolicy) -> None:
    pool = ThreadPool(4, 8, policy)
    start = Barrier(8)

    def hammer(seed: int) -> list[JobFuture[int] | JobRejected]:
        start.wait(TIMEOUT)
        return [once(seed, number) for number in range(150)]

    def once(seed: int, number: int) -> JobFuture[int] | JobRejected:
        try:
            handle = pool.submit(
                job, number, priority=number % 3, timeout=60.0 if number % 7 else None
            )
        except JobRejected as refusal:
            return refusal
        if (seed + number) % 11 == 0:
            handle.cancel()
        return handle

    def job(number: int) -> int:
        if number % 5 == 0:
            raise ValueError(number)
        return pool.submit(abs, -number).result() if number % 4 == 0 else number

    answers = [
        answer
        for each in [in_thread(lambda seed=seed: hammer(seed)) for seed in range(8)]
        for answer in each.result(TIMEOUT)
    ]
    assert pool.shutdown() == ()
    handles = [answer for answer in answers if isinstance(answer, JobFuture)]
    assert len(answers) == 1200
    assert all(handle.done() for handle in handles)
    assert all(
        handle.exception(0) is None
        for handle in handles
        if handle.record.status is Status.DONE
    )
    metrics = pool.metrics()
    assert sum(metrics.outcomes.values()) == metrics.submitted >= 1200
    assert (metrics.left, metrics.peak <= 8, pool._dispatcher.running) == (
        metrics.entered,
        True,
        0,
    )
    assert metrics.mean_inside == pytest.approx(
        metrics.arrival_rate * metrics.mean_stay
    ), "Little's law"


# Bad calls


@pytest.mark.parametrize(
    ("call", "message"),
    [
        (lambda pool: pool.submit(3), "function is 3: it must be callable"),
        (
            lambda pool: pool.submit(int, timeout=-1),
            "timeout is -1: it must be over 0 seconds",
        ),
        (
            lambda pool: pool.submit(int, priority="x"),
            "priority is 'x': it must be an integer",
        ),
        (
            lambda pool: pool.shutdown(timeout=-1),
            "timeout is -1: it must be 0 seconds or more, or None",
        ),
        (lambda pool: ThreadPool(0, 1), "size is 0: it must be an integer from 1"),
    ],
)
def test_invalid_call_raises_a_descriptive_error(
    call: Callable[[ThreadPool], object], message: str
) -> None:
    with ThreadPool(1, 4) as pool:
        with pytest.raises((ValueError, TypeError), match=message):
            call(pool)
        assert pool.metrics().submitted == 0
