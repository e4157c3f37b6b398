"""The minimal MapReduce, and the tasks that the labs set."""

from __future__ import annotations

from functools import partial
from typing import Any

import pytest

from lessons.check import sweep
from lessons.dataflow.compute.study.minimal_scenarios import (
    AcceptsDuplicates,
    AllJobsFinish,
    KeepsLostOutput,
    StaticShares,
    job,
    lost_output,
    random_faults,
    slow_worker,
)
from lessons.dataflow.compute.study.view import end_of, map_bars
from lessons.minimal.compute import Master
from lessons.sim import Simulation


def crash_and_straggler(slowdown: int = 5, **settings: Any) -> Simulation:
    sim = job(durations=(1, 1, 1, slowdown), faults="1.2 crash w1", **settings)
    sim.run(until=12.0)
    return sim


def repeated(sim: Simulation) -> set[str]:
    tasks = [task for _, _, _, task, _, _ in sim.state["master"].bars]
    return {task for task in tasks if tasks.count(task) > 1}


@pytest.mark.parametrize(
    ("design", "speculation", "seconds"),
    [(StaticShares, False, 18), (Master, False, 6), (Master, True, 4)],
)
def test_the_makespan_with_a_slow_worker(
    design: type[Master], speculation: bool, seconds: int
) -> None:
    sim = slow_worker(design, speculation)
    sim.run(until=18.2)
    assert end_of(map_bars(sim.state["master"].bars)) == seconds


def test_a_crash_repeats_only_the_map_tasks_of_that_worker() -> None:
    sim = lost_output()
    assert AllJobsFinish(sim) is None
    assert repeated(sim) == {"m0", "m3"}


def test_a_failed_fetch_reveals_output_lost_in_a_quick_restart() -> None:
    sim = job(durations=(1, 2), faults="1.2 restart w1", maps=2)
    assert AllJobsFinish(sim) is None
    assert "m0" in repeated(sim)


def test_the_result_of_a_zombie_attempt_is_ignored() -> None:
    sim = job(faults="1.7 pause w1; 9 resume w1", durations=(1, 1), maps=1)
    sim.run(until=12.0)
    assert AllJobsFinish(sim) is None
    assert "r0" in repeated(sim)
    assert sim.state["master"].accepted.count("r0") == 1


@pytest.mark.extended
@pytest.mark.parametrize(
    ("design", "fails"), [(Master, False), (AcceptsDuplicates, True)]
)
def test_random_faults_break_only_the_naive_master(
    design: type[Master], fails: bool
) -> None:
    build = partial(random_faults, design=design)
    result = sweep(build, range(20), until=6.0, final_checks=AllJobsFinish)
    assert bool(result.failures) == fails


def test_lab_speculation_shortens_the_job() -> None:
    assert repeated(crash_and_straggler()) == {"m0"}
    assert end_of(crash_and_straggler().state["master"].bars) == 10
    assert end_of(crash_and_straggler(speculation=True).state["master"].bars) == 5.5


def test_lab_a_stuck_job_violates_no_invariant() -> None:
    sim = crash_and_straggler(design=KeepsLostOutput)
    assert sim.violation is None
    assert sim.state["master"].remaining == ("r0", "r1")


def test_lab_a_backup_duplicates_the_output() -> None:
    sim = crash_and_straggler(design=AcceptsDuplicates, speculation=True, slowdown=2)
    assert sim.violation
    assert sim.violation.invariant == "OneCommittedOutput"


def test_lab_a_crash_after_the_job_repeats_nothing() -> None:
    sim = crash_and_straggler()
    before = sim.state["master"].bars
    sim.at(12.1).crash("w2")
    sim.run(until=16.0)
    assert sim.state["master"].bars == before


@pytest.mark.parametrize(
    ("tamper", "time", "invariant"),
    [
        (lambda master: master.assign("w3", "r0"), 0.5, "ParentsFinishFirst"),
        (lambda master: master.unfinished.append("r0"), 6.0, "OutcomeIsFinal"),
        (lambda master: master.output.append(("x", 1)), 6.0, "MatchesSequentialRun"),
    ],
)
def test_the_shared_invariants_see_the_minimal_master(tamper, time, invariant) -> None:
    sim = job()
    sim.run(until=time)
    tamper(sim.node("master"))
    sim.run(until=time + 0.5)
    assert sim.violation.invariant == invariant
