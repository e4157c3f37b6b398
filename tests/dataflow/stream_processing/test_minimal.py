"""The minimal job, and the tasks that the lab sets."""

from functools import partial

import pytest

from lessons.check import sweep
from lessons.dataflow.stream_processing.study import minimal_scenarios
from lessons.dataflow.stream_processing.study.checks import naive
from lessons.dataflow.stream_processing.study.checks.invariants import AllResultsArrive
from lessons.dataflow.stream_processing.study.lab import DESIGNS
from lessons.minimal.stream_processing import Count, Record, Windows
from lessons.sim import script


def with_slow_source(faults="", design="correct", **settings):
    sim = minimal_scenarios.clicks(design=DESIGNS[design], **settings)
    sim.apply(
        [*script(minimal_scenarios.SLOW_SOURCE), *(script(faults) if faults else ())]
    )
    sim.run(3.3)
    return sim


def dropped(sim):
    return sum(isinstance(item, Record) for item in sim.state["sink"].published)


def test_a_window_fires_once_when_the_watermark_reaches_its_end():
    windows = Windows()
    assert windows.add(Record("a", 999))
    assert windows.add(Record("a", 1000))
    assert windows.advance(999) == []
    assert windows.advance(1000) == [Count("a", 0, 1)]
    assert windows.advance(0) == []
    assert not windows.add(Record("a", 999))


def test_the_tunnel_does_not_change_the_counts():
    sim = minimal_scenarios.tunnel()
    sim.run(3.4)
    assert [result.count for result in sim.state["sink"].published] == [20, 20, 20]


def test_results_survive_random_crashes_and_pauses():
    assert not sweep(
        minimal_scenarios.faulty, range(10), until=5.0, final_checks=AllResultsArrive
    ).failures


@pytest.mark.extended
@pytest.mark.parametrize("design", [naive.NeverBlocks, naive.PublishesAtOnce])
def test_the_sweep_detects_naive_designs(design):
    assert sweep(
        partial(minimal_scenarios.faulty, design=design), range(8), until=5.0
    ).failures


@pytest.mark.parametrize("task", ["s1", "c1", "sink"])
def test_a_restart_rolls_the_job_back_without_changing_its_output(task):
    sim = with_slow_source(f"1.851 restart {task}")
    assert not sim.violation
    assert sim.state["sink"].epoch == 2
    assert (
        sim.state["sink"].published[:2]
        == with_slow_source().state["sink"].published[:2]
    )


def test_without_alignment_the_checkpoint_is_inconsistent():
    sim = with_slow_source(design="no alignment")
    assert sim.violation.invariant == "CheckpointsAreConsistent"


def test_clicks_are_dropped_unless_the_bound_covers_the_delay():
    assert dropped(with_slow_source(max_delay=2000)) > 0
    assert dropped(with_slow_source(max_delay=2000, out_of_orderness=2000)) == 0


def test_publishing_at_once_duplicates_results_after_a_restart():
    sim = with_slow_source("1.851 restart c1", design="publishes at once")
    assert sim.violation.invariant == "NoDuplicateOutput"


def test_the_shared_invariant_sees_a_minimal_watermark_fall():
    sim = minimal_scenarios.clicks()
    sim.run(1.0)
    sim.node("c1").windows.watermark = 0
    sim.node("c1").windows.advance = lambda watermark: []
    assert "WatermarksAreMonotonic" in str(sim.run(1.5).violation)
