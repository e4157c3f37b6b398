"""Tests of scheduling, speculation, cancellation and master failover."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.agreement.locks import LockServer
from lessons.dataflow.compute import (
    ComputeMaster,
    ComputeSettings,
    ComputeWorker,
    DataRef,
    SingleMaster,
    TaskFailed,
    TaskSpec,
)
from lessons.dataflow.compute.messages import (
    MAX_ASSIGNMENT_LENGTH,
    SLOTS,
    AttemptAssignment,
    WorkerAssignments,
)
from lessons.dataflow.compute.study.checks.counterexamples import (
    lost_map,
    small_task_stream,
)
from lessons.dataflow.compute.study.checks.naive import LeaksResources, StaticAssignment
from lessons.dataflow.compute.study.checks.scenarios import (
    MASTERS,
    STEADY,
    finished,
    makespan,
    opening,
    scripted,
)
from lessons.dataflow.compute.study.checks.workload import (
    JobOwner,
    PacedWorker,
    sign,
    timed_tasks,
    word_count,
)
from lessons.dataflow.compute.tasks import as_json
from lessons.dataflow.compute.worker import TaskFunction
from lessons.net import frames
from lessons.net.message_registry import MessageRegistry
from lessons.node.compact_json import compact
from lessons.sim import Simulation
from tests.dataflow.compute.world import begun, do


def task(id: str, **fields: Any) -> TaskSpec:
    return TaskSpec(id, "sign", **fields)


def test_dynamic_assignment_and_speculation_shorten_the_makespan() -> None:
    assert [
        round(makespan(sim), 1)
        for sim in (opening(StaticAssignment), opening(speculation=0), opening())
    ] == [30, 10, 4]


def test_speculation_is_capped_and_prefers_the_latest_finisher() -> None:
    first, second = (
        each
        for each in begun(finished(scripted(timed_tasks(4), (10, 20, 1, 1))))
        if each.speculative
    )
    assert (first.spec.id, second.spec.id) == (
        "t1",
        "t0",
    ) and second.began >= first.heard


def test_slow_worker_gets_no_speculative_attempt() -> None:
    sim = scripted(timed_tasks(4), (1, 1, 3, 50), faults="0.5 w1 drain; 0.5 w2 drain")
    sim.run(8)
    assert len(begun(sim)) == 4


def test_worker_that_lost_a_race_gets_no_speculative_attempt() -> None:
    attempts = begun(finished(scripted(timed_tasks(4), (10, 20, 1, 1))))
    assert [each.worker for each in attempts if each.speculative] == ["w3", "w3"]


def test_worker_with_a_straggler_gets_no_speculative_attempt() -> None:
    job = *timed_tasks(3, cores=2), *timed_tasks(1, "small")
    sim = scripted(job, (10, 10, 1), cores=3)
    assert {each.worker for each in begun(finished(sim)) if each.speculative} == {"w3"}


def test_worker_with_a_new_disk_loses_its_attempts() -> None:
    sim = scripted(timed_tasks(1, seconds=9), (1,), faults="1.1 pause w1", period=10)
    sim.run(4)
    vars(sim.node("w1"))["heartbeats_sent"] = (
        0  # The same incarnation, with a reset counter.
    )
    sim.faults.resume("w1")
    sim.run(5)
    assert [each.end for each in begun(sim)] == ["lost", ""]


def test_slots_limit_tasks_that_need_no_resources() -> None:
    sim = scripted(timed_tasks(SLOTS + 1, cores=0), (1,), shown=False)
    sim.run(0.5)
    assert len(begun(sim)) == SLOTS and not finished(sim).state["alice"].left


@pytest.mark.extended
def test_largest_assignments_fit_in_a_message() -> None:
    ref = DataRef("task", "a", hosts=("w1",), version="1.1")
    one, two = (len(as_json(task("a", inputs=(ref,) * count))) for count in (1, 2))
    spec = task("a", inputs=(ref,) * (MAX_ASSIGNMENT_LENGTH // (two - one)))
    assignments = WorkerAssignments(
        (1, 1), 1, (AttemptAssignment("1.1", spec, True),) * SLOTS
    )
    assert (
        len(compact(MessageRegistry([WorkerAssignments]).pack(assignments)))
        < 0.9 * frames.MAX_FRAME_SIZE
    )


def running(function: TaskFunction) -> Simulation:
    sim = scripted((), (), shown=False)
    sim.add(
        "w1",
        ComputeWorker,
        master="master",
        capacity={"cores": 1},
        kinds={"sign": function},
    )
    return sim


def test_task_fails_if_its_inline_inputs_are_too_large() -> None:
    async def long(worker: ComputeWorker, task: TaskSpec) -> str:
        return "x" * 40_000

    with pytest.raises(TaskFailed, match="its size with its parents' values is 120,"):
        do(
            running(long),
            lambda alice: alice.cluster.run(
                [task("a"), task("b", inputs=(DataRef("task", "a"),) * 3)]
            ),
        )


async def awaits_what_it_cancelled(worker: Any, task: TaskSpec) -> None:
    async def nap() -> None:
        await worker.sleep(1)

    helper = worker.spawn(nap())
    helper.cancel()
    await helper


async def counts_halves(worker: Any, task: TaskSpec) -> None:
    worker.count(task, "halves", 0.5)  # Counters must be integers.


@pytest.mark.parametrize(
    ("function", "words"),
    [(awaits_what_it_cancelled, "Cancelled"), (counts_halves, "is 0.5")],
)
def test_faulty_function_fails_its_task(function: TaskFunction, words: str) -> None:
    with pytest.raises(TaskFailed, match=words):
        do(running(function), lambda alice: alice.cluster.run([task("a")]))


def test_leak_of_any_resource_is_detected() -> None:
    sim = scripted([task("a", needs=(("memory", 1),))], (), LeaksResources)
    sim.add(
        "w1",
        ComputeWorker,
        master="master",
        capacity={"cores": 1, "memory": 1},
        kinds={"sign": sign},
    )
    assert "NoOvercommit" in str(finished(sim).violation)


def test_reexecuted_map_counts_once_and_finished_reduce_is_not_rerun() -> None:
    sim = finished(lost_map(SingleMaster))
    ids = [each.spec.id for each in begun(sim)]
    assert [ids.count(id) for id in ("m0", "m1", "m2")] == [2, 1, 1]
    outcome = do(sim, lambda alice: alice.cluster.result("m0"))
    assert (outcome.attempt, outcome.counters) == ("1.1", (("lines", 1),))
    for worker in ("w2", "w3"):
        sim.faults.restart(worker)
    sim.run(sim.now + 3)
    assert len(begun(sim)) == len(ids)


def test_status_reports_progress_duration_and_reservation() -> None:
    sim = scripted(timed_tasks(1, cores=2, seconds=4), (1,), cores=2)
    sim.run(2.1)
    assert do(sim, lambda alice: alice.cluster.status("t0")).progress == pytest.approx(
        0.5, abs=0.01
    )
    outcome = do(sim, lambda alice: alice.cluster.result("t0"))
    assert (outcome.seconds, dict(outcome.reserved)["cores"]) == pytest.approx(
        (4, 8), abs=0.01
    )
    assert not do(sim, lambda alice: alice.cluster.cancel("t0"))


def test_cancellation_is_final_and_fails_descendants() -> None:
    sim = scripted(
        [task("a"), task("b", after=("a",))], (1,), faults="0.005 cut master w1"
    )
    assert do(sim, lambda alice: alice.cluster.cancel("a"))
    sim.run(2)
    assert (
        sim.state["w1"].running == "a done"
        and do(sim, lambda alice: alice.cluster.status("a")).state == "cancelled"
    )
    with pytest.raises(TaskFailed, match="a was cancelled"):
        do(sim, lambda alice: alice.cluster.run([task("c", after=("b",))]))


@pytest.mark.parametrize(
    ("spec", "words"),
    [(task("a", timeout=0.2), "timed out"), (TaskSpec("a", "x"), "kind is")],
)
def test_retries_are_bounded_and_use_another_worker(spec: TaskSpec, words: str) -> None:
    sim = scripted((), (1, 1), max_failures=2)
    with pytest.raises(TaskFailed, match=words):
        do(sim, lambda alice: alice.cluster.run([spec]))
    assert [each.worker for each in begun(sim)] == ["w1", "w2"]


def test_unrecoverable_output_fails_its_reader() -> None:
    sim = scripted(word_count(1, 1), (1,), faults="1.5 restart w1; 1.6 w1 break_disk")
    with pytest.raises(TaskFailed, match="the output of m0 is lost"):
        do(sim, lambda alice: alice.cluster.result("r0"))


@pytest.mark.parametrize(
    ("bad", "words"),
    [
        ([task("b", needs=(("cores", 9),))], "the largest has {'cores': 1}"),
        ([task("b", labels=("tpu",))], "labels of b"),
        ([task("b", after=("nobody",))], "a parent of b is 'nobody'"),
        ([task("b", after=("c",)), task("c", after=("b",))], "b -> c -> b"),
        ([task("b", inputs=(DataRef("task", "a", 1),))], "part is 1"),
        ([task("a", priority=1)], "id is 'a'"),
        ([task("b", argument="1" * 60_000)], "at most 50,000"),
        (timed_tasks(2, output="/f"), "output of t1 is '/f'"),
        (timed_tasks(3), "the number of tasks is 4"),
    ],
)
def test_rejected_job_changes_nothing(bad: list[TaskSpec], words: str) -> None:
    sim = scripted((), (1,), tasks=3)
    with pytest.raises(ValueError, match=words):
        do(sim, lambda alice: alice.cluster.submit(task("a"), *bad))
    assert sim.state["master"].tasks == "0 attempts"


def test_labels_select_workers_and_best_effort_tasks_shrink() -> None:
    sim = scripted((), (1,), cores=4)
    sim.add("w2", PacedWorker, cores=8, labels=("gpu",))
    do(
        sim,
        lambda alice: alice.cluster.run(
            [task("a", labels=("gpu",)), *timed_tasks(1, cores=99, strict=False)]
        ),
    )
    assert [(each.worker, each.spec.demand["cores"]) for each in begun(sim)] == [
        ("w2", 1),
        ("w2", 8),
    ]


@pytest.mark.parametrize(
    ("policy", "order"),
    [("fifo", "abcd"), ("priority", "dabc"), ("fair", "acbd"), ("smallest", "bcda")],
)
def test_each_policy_orders_tasks(policy: str, order: str) -> None:
    job = (
        task("a", needs=(("cores", 2),)),
        task("b"),
        task("c", owner="bob"),
        task("d", priority=1),
    )
    assert [
        each.spec.id
        for each in begun(finished(scripted(job, (1,), cores=5, policy=policy)))
    ] == [*order]


def test_ageing_raises_priority() -> None:
    sim = scripted([task("a", argument="16"), task("old")], (1,), policy="priority")
    sim.run(15)
    do(
        sim,
        lambda alice: alice.cluster.run(
            [task("high", priority=1), task("higher", priority=2)]
        ),
    )
    assert [each.spec.id for each in begun(sim)] == ["a", "higher", "old", "high"]


def test_reservation_prevents_starvation() -> None:
    *before, large = begun(finished(small_task_stream(SingleMaster)))[
        : 2 + ComputeSettings().overtakes
    ]
    assert large.spec.id == "large0" and large.began == max(
        each.heard for each in before
    )


def test_draining_worker_finishes_and_leaving_worker_is_replaced() -> None:
    sim = scripted(
        timed_tasks(4),
        (1, 1, 1),
        faults="0.5 w1 drain; 0.5 w2 leave",
        worker_timeout=60,
        speculation=0,
    )
    ends = [(each.worker, each.end) for each in begun(finished(sim))]
    assert ends == [("w1", "done"), ("w2", "lost"), *[("w3", "done")] * 3]


def test_full_cluster_admits_a_new_worker_only_after_a_failure() -> None:
    sim = finished(
        scripted(timed_tasks(2), (1, 1), faults="0.5 restart w1; 2 crash w1", workers=1)
    )
    assert [each.worker for each in begun(sim)] == ["w1", "w1", "w1", "w2"]


def two_masters(**settings: Any) -> Simulation:
    sim = Simulation(1, network=STEADY)
    sim.add("store", LockServer, voters=("store",))
    sim.add(
        MASTERS,
        ComputeMaster,
        servers=("store",),
        ttl=1.0,
        settings=ComputeSettings(**settings),
    )
    sim.add("w1", PacedWorker, master=MASTERS)
    sim.add("alice", JobOwner, master=MASTERS)
    return sim


def in_charge(sim: Simulation) -> Any:
    masters: list[Any] = [sim.node(name) for name in MASTERS if sim.state[name].up]
    return next(each for each in masters if each.active)


def test_standby_recovers_the_journal_and_finishes_the_job() -> None:
    sim = two_masters(tasks=4)
    job = word_count(2, 1)
    do(sim, lambda alice: alice.cluster.run([task("old")]))
    do(sim, lambda alice: alice.cluster.submit(*job, task("x")))
    do(sim, lambda alice: alice.cluster.cancel("x"))
    told = do(sim, lambda alice: alice.cluster.result("m0"))
    sim.faults.crash(in_charge(sim).name)
    assert '["the", 2]' in do(sim, lambda alice: alice.cluster.result("r0")).value
    tasks = in_charge(sim).tracker.tasks
    assert {each.spec for each in tasks.values()} == {*job, task("x")}
    assert tasks["m0"].outcome == told and tasks["x"].state == "cancelled"


def test_standby_recovers_several_pages_of_tasks() -> None:
    sim = two_masters()
    job = timed_tasks(25, owner="o" * 45_000)
    do(sim, lambda alice: alice.cluster.submit(*job))
    sim.faults.crash(in_charge(sim).name)
    assert do(sim, lambda alice: alice.cluster.status("t24")).state == "waiting"


def test_deposed_master_acknowledges_nothing() -> None:
    sim = two_masters()
    do(sim, lambda alice: alice.cluster.submit())
    old = in_charge(sim)
    sim.faults.drift_clock(old.name, 0.01)
    sim.run(sim.now + 3)
    assert old.active and do(sim, lambda alice: alice.cluster.run([task("a")])).split(
        "."
    )[0] != str(old.tracker.token)
    assert not old.active
