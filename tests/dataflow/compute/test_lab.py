"""What the lab says about a job that runs on after a violation."""

from lessons.dataflow.compute.study.lab.model import Plan, Schedule
from lessons.dataflow.compute.study.minimal_scenarios import AcceptsDuplicates
from lessons.minimal.compute import Master


def test_repeated_output_is_not_reported_as_a_success() -> None:
    schedule = Schedule(AcceptsDuplicates, Plan(slowdown=2, speculation=True))
    text, tone = schedule.explain()
    assert "appear twice" in text
    assert tone == "failed"


def test_a_repeated_map_task_is_reported_as_harmless() -> None:
    plan = Plan(slowdown=3, speculation=True)
    assert "harmless" in Schedule(AcceptsDuplicates, plan).explain()[0]
    assert "harmless" not in Schedule(Master, plan).explain()[0]


def test_the_sentence_counts_the_copies_in_the_output() -> None:
    schedule = Schedule(
        AcceptsDuplicates, Plan(crashes={"w2": 1.75}, slowdown=4, speculation=True)
    )
    assert max(schedule.output.values()) == 4
    assert "4 times" in schedule.explain()[0]
