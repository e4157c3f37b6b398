"""The simulated pool: its replies, its invariants, and queueing theory."""

from __future__ import annotations

from typing import Any, cast

import pytest

from lessons.check import assert_invariants
from lessons.foundations.simulation.pool.erlang import bounded_queue, unbounded_queue
from lessons.foundations.simulation.pool.job_state import Status
from lessons.foundations.simulation.pool.messages import (
    KILLS,
    RAISES,
    Cancel,
    ClosePool,
    JobResult,
    PoolClosed,
    Submit,
)
from lessons.foundations.simulation.pool.metrics import Metrics
from lessons.foundations.simulation.pool.simulated_pool import Pool
from lessons.foundations.simulation.study.pool.scenarios import (
    POOL_INVARIANTS,
    bad_jobs,
    closing,
    flood,
    nested_jobs,
    pool_run,
)
from lessons.foundations.simulation.study.pool.workload import JobClient, ShutdownClient
from lessons.node import Client
from lessons.sim import Constant, Link, Nemesis, Simulation
from tests.effort import one_in


class Script(Client):
    """Sends messages at given times, and records when each reply arrives."""

    def __init__(self, steps: list[tuple[float, Any]]) -> None:
        self.steps, self.answers = steps, []

    async def session(self) -> None:
        for at, message in self.steps:
            self.spawn(self.say(at, message))

    async def say(self, at: float, message: Any) -> None:
        await self.sleep(at)
        if isinstance(message, Cancel):
            self.send("pool", message)
        else:
            self.answers.append((self.now, await self.call("pool", message), self.now))


def answers(steps: list[tuple[float, Any]], **pool: Any) -> list[tuple[float, Any]]:
    """Return the pool's replies and their times, on a network without delay."""
    sim = Simulation(1, network=Link(Constant(0.0)), invariants=POOL_INVARIANTS)
    sim.add("pool", Pool, **pool)
    sim.add("script", Script, steps=steps)
    assert_invariants(sim.run())
    return [(round(came, 6), answer) for _, answer, came in sim.node("script").answers]  # type: ignore[attr-defined]


def mixed_faults(seed: int, kind: type[Pool] = Pool) -> Simulation:
    """Combine all policies and kinds of job with pauses and clock faults."""
    policy = ("block", "reject", "caller runs", "drop oldest", "drop newest")[seed % 5]
    sim = pool_run(
        seed,
        kind,
        pool={"size": 1 + seed % 3, "capacity": seed % 4, "policy": policy},
        client={
            "rate": 6.0,
            "work": 0.4,
            "jobs": 30,
            "timeout": 1.5,
            "priorities": 3,
            "depth": 3,
            "bad": 0.15,
            "fatal": 0.1,
            "nested": 0.3,
            "cancelled": 0.2,
        },
        admin={"at": 5.0, "timeout": 1.0, "cancel": seed % 2 == 0, "slack": 3.0},
        title="Mixed faults",
    )
    sim.inject_random_faults(
        Nemesis(("pause", "clock_step", "clock_drift"), every=1.0, duration=0.3),
        until=5.0,
    )
    return sim


class Unwatched(Pool):
    """A pool without watched fields, which keeps the trace of a long run small."""

    watched = ()

    def show(self) -> None:
        """Record nothing."""


def queue_run(
    seed: int | str,
    *,
    servers: int,
    capacity: int,
    policy: str,
    rate: float,
    service: float,
    jobs: int,
) -> Simulation:
    """Build an M/M/c queue for measurements. No invariants are checked.

    The mean wait of 10,000 jobs at half load has a standard error of about 6%. The
    error falls with the square root of the number of jobs, and rises steeply with the
    load.
    """
    sim = Simulation(seed, network=Link(Constant(0.0)), title="M/M/c")
    sim.add("pool", Unwatched, size=servers, capacity=capacity, policy=policy)
    sim.add("client", JobClient, rate=rate, work=service, jobs=jobs)
    return sim


def metrics_of(sim: Simulation) -> Metrics:
    """Return the metrics of the simulation's pool, as of its last event."""
    return cast(Pool, sim.node("pool")).dispatcher.metrics


def test_concurrency_is_limited_by_the_pool_size() -> None:
    three = [(0.0, Submit(number, work=1.0)) for number in (1, 2, 3)]
    assert answers(three, size=2) == [
        (1.0, JobResult(1, "done")),
        (1.0, JobResult(2, "done")),
        (2.0, JobResult(3, "done")),
    ]


def test_a_bad_job_fails_and_its_worker_does_the_next() -> None:
    steps = [(0.0, Submit(1, work=1.0, ends=RAISES)), (0.0, Submit(2, work=1.0))]
    assert answers(steps, size=1) == [
        (1.0, JobResult(1, "failed", "job 1 is a bad job")),
        (2.0, JobResult(2, "done")),
    ]


def test_a_killed_worker_is_replaced_after_a_while() -> None:
    steps = [(0.0, Submit(1, work=1.0, ends=KILLS)), (0.0, Submit(2, work=1.0))]
    came = answers(steps, size=1, restart=0.5)
    assert came == [
        (1.0, JobResult(1, "failed", "worker 1 was lost")),
        (2.5, JobResult(2, "done")),
    ]


def test_nested_job_completes_on_a_single_worker() -> None:
    steps = [(0.0, Submit(1, work=1.0, depth=3)), (0.0, Submit(2, work=1.0))]
    assert answers(steps, size=1) == [
        (4.0, JobResult(1, "done")),
        (5.0, JobResult(2, "done")),
    ]


def test_a_job_fails_when_the_job_it_waits_for_does() -> None:
    came = answers([(0.0, Submit(1, work=1.0, depth=1, ends=RAISES))], size=2)
    assert came == [
        (2.0, JobResult(1, "failed", "the job that it waited for was failed"))
    ]


def test_timeout_applies_to_queued_and_running_jobs() -> None:
    steps = [
        (0.0, Submit(1, work=3.0, timeout=2.0)),
        (0.0, Submit(2, work=1.0, timeout=1.0)),
        (0.0, Submit(3, work=1.0)),
    ]
    assert answers(steps, size=1) == [
        (1.0, JobResult(2, "timed out", "its timeout expired before it began")),
        (2.0, JobResult(1, "timed out", "its timeout expired before it ended")),
        (4.0, JobResult(3, "done")),
    ]


def test_timeout_follows_a_drifting_clock() -> None:
    for percent in range(50, 150, 3):
        sim = Simulation(1, network=Link(Constant(0.0)))
        sim.add("pool", Pool, size=1)
        sim.add("script", Script, steps=[(0.3, Submit(1, work=50.0, timeout=0.7))])
        sim.at(0.0).drift_clock("pool", percent / 100)
        sim.run()
        ((_, ended, came),) = cast(Script, sim.node("script")).answers
        assert (ended.outcome, came) == (
            "timed out",
            pytest.approx(0.3 + 0.7 / (percent / 100)),
        )


def test_timer_is_cancelled_when_a_job_finishes_in_time() -> None:
    sim = Simulation(1, network=Link(Constant(0.0)))
    sim.add("pool", Pool)
    sim.add(
        "script",
        Script,
        steps=[
            (0.0, Submit(1, work=1.0, timeout=2.0)),
            (0.0, Submit(2, work=9.0, timeout=4.0)),
        ],
    )
    assert sim.run().transcript().count("deadline_expired") == 1


def test_job_can_be_cancelled_only_before_it_starts() -> None:
    steps = [
        (0.0, Submit(1, work=1.0)),
        (0.0, Submit(2, work=1.0)),
        (0.5, Cancel(1)),
        (0.5, Cancel(2)),
        (0.5, Cancel(9)),
    ]
    assert answers(steps, size=1) == [
        (0.5, JobResult(2, "cancelled", "its submitter cancelled it")),
        (1.0, JobResult(1, "done")),
    ]


@pytest.mark.parametrize(
    "invalid",
    [Submit(1, -1.0), Submit(1, 1.0, timeout=0.0), Submit(1, 0.0, depth=10**6)],
)
def test_invalid_job_is_rejected_and_the_pool_carries_on(invalid: Submit) -> None:
    sim = Simulation(1)
    sim.add("pool", Pool)
    steps = [(0.0, invalid), (1.0, Submit(2, 1.0)), (5.0, ClosePool(timeout=-1.0))]
    sim.add("script", Script, steps=steps)
    sim.run()
    assert sim.state["pool"].outcomes == {"done": 1}
    assert "rejected" in sim.trace.transcript()


def test_shutdown_reports_unfinished_jobs() -> None:
    steps = [(0.0, Submit(number, work=2.0)) for number in (1, 2)] + [
        (1.0, ClosePool(timeout=0.5)),
        (3.0, Submit(3, work=1.0)),
    ]
    came = dict(
        (answer.job, answer.outcome) if isinstance(answer, JobResult) else (0, answer)
        for _, answer in answers(steps, size=1)
    )
    assert came == {
        1: "timed out",
        2: "cancelled",
        0: PoolClosed((("script", 2), ("script", 1))),
        3: "rejected",
    }


def test_pool_tolerates_a_backward_clock_step() -> None:
    sim = pool_run(3, client={"rate": 5.0, "work": 0.3, "jobs": 20, "timeout": 1.0})
    sim.at(1.0).step_clock("pool", -10.0)
    sim.at(2.0).step_clock("pool", 20.0)
    assert_invariants(sim.run())
    assert sim.state["client"].answered == 20


@pytest.mark.extended
@pytest.mark.parametrize("builder", [bad_jobs, flood, closing, nested_jobs])
def test_invariants_hold_in_every_scenario(builder: Any) -> None:
    for seed in range(40):
        sim = builder(seed)
        assert_invariants(sim.run())
        assert sim.state["client"].answered == sim.state["client"].sent > 0


@pytest.mark.extended
def test_invariants_hold_under_mixed_faults() -> None:
    outcomes: set[str] = set()
    for seed in range(200):
        sim = mixed_faults(seed)
        assert_invariants(sim.run())
        client, pool = sim.state["client"], sim.state["pool"]
        assert client.answered == client.sent == 30
        assert pool.running == pool.queued == pool.waiting == 0
        outcomes.update(pool.outcomes)
        node = cast(Pool, sim.node("pool"))
        assert node.pending == node.awaited == {}, (
            "it remembers nothing of what is over"
        )
    assert len(outcomes) == 7, "the sweep has seen every fate"


def test_same_seed_gives_the_same_run() -> None:
    one, two, other = (mixed_faults(seed).run().transcript() for seed in (7, 7, 8))
    assert one == two != other


# Queueing theory: long runs must come within 10% of the formulas.


@pytest.mark.extended
@pytest.mark.parametrize(("servers", "rate"), one_in(2, [(1, 0.5), (3, 1.8)]))
def test_unbounded_queue_matches_erlang_c(servers: int, rate: float) -> None:
    sim = queue_run(
        2,
        servers=servers,
        capacity=100_000,
        policy="block",
        rate=rate,
        service=1.0,
        jobs=10_000,
    )
    sim.run()
    metrics, predicted = metrics_of(sim), unbounded_queue(servers, rate, 1.0)
    measured = (metrics.mean_queued, metrics.mean_wait, metrics.utilisation)
    assert measured == pytest.approx(
        (predicted.queued, predicted.wait, predicted.utilisation), rel=0.1
    )


@pytest.mark.extended
@pytest.mark.parametrize("policy", ["reject", "drop newest"])
def test_bounded_queue_rejects_the_predicted_fraction(policy: str) -> None:
    sim = queue_run(
        3, servers=2, capacity=3, policy=policy, rate=2.2, service=1.0, jobs=5_000
    )
    sim.run()
    metrics, predicted = metrics_of(sim), bounded_queue(2, 3, 2.2, 1.0)
    blocked = 1 - metrics.entered / metrics.submitted
    assert (blocked, metrics.mean_wait) == pytest.approx(
        (predicted.blocked, predicted.wait), rel=0.1
    )


@pytest.mark.extended
def test_drop_oldest_loses_as_many_jobs_but_shortens_waits() -> None:
    runs = {
        policy: queue_run(
            3, servers=2, capacity=3, policy=policy, rate=2.2, service=1.0, jobs=2_000
        )
        for policy in ("drop oldest", "drop newest")
    }
    oldest, newest = (metrics_of(sim) for sim in runs.values() if sim.run())
    assert oldest.begun == pytest.approx(newest.begun, rel=0.05)
    assert oldest.mean_wait < 0.8 * newest.mean_wait


def test_caller_runs_slows_the_client_down_and_loses_nothing() -> None:
    sim = queue_run(
        3,
        servers=2,
        capacity=3,
        policy="caller runs",
        rate=4.0,
        service=1.0,
        jobs=1_000,
    )
    sim.run()
    metrics = metrics_of(sim)
    assert metrics.submitted / metrics.now < 3.5, (
        "4 a second would come if the client were not busy"
    )
    assert set(metrics.outcomes) == {Status.DONE, Status.HANDED_BACK}


def test_littles_law_holds_in_the_simulated_pool() -> None:
    sim = queue_run(
        5,
        servers=3,
        capacity=10,
        policy="drop oldest",
        rate=4.0,
        service=1.0,
        jobs=1_000,
    )
    sim.run()
    metrics = metrics_of(sim)
    assert metrics.mean_inside == pytest.approx(
        metrics.arrival_rate * metrics.mean_stay
    )


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: JobClient(rate=0.0), "rate is 0.0: it must be a number"),
        (
            lambda: JobClient(bad=1.5),
            "bad is 1.5: it must be a number from 0 to 1",
        ),
        (
            lambda: JobClient(jobs=-1),
            "jobs is -1: it must be an integer from 0",
        ),
        (
            lambda: JobClient(priorities=0),
            "priorities is 0: it must be an integer from 1",
        ),
        (
            lambda: JobClient(depth=0),
            "depth is 0: it must be an integer from 1",
        ),
        (
            lambda: ShutdownClient(at=-1.0),
            "at is -1.0: it must be at least 0 seconds, and finite",
        ),
        (lambda: Pool(size=0), "size is 0: it must be an integer from 1"),
        (lambda: Pool(policy="hope"), "'hope' is not a valid OverflowPolicy"),
        (
            lambda: Pool(restart=-1.0),
            "restart is -1.0: it must be at least 0 seconds, and finite",
        ),
    ],
)
def test_invalid_parameters_raise_descriptive_errors(make: Any, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        make()
