"""Tests of the heap and of jitter."""

from __future__ import annotations

from math import inf
from random import Random

from lessons.operations.delayed_tasks import Schedule
from lessons.operations.delayed_tasks.study.experiments import arrivals


def test_ids_are_returned_once_when_they_are_due() -> None:
    for seed in range(50):
        rng = Random(seed)
        schedule = Schedule()
        now = 0
        due: dict[str, int] = {}
        for _ in range(200):
            id = str(rng.randrange(20))
            if rng.random() < 0.7:
                due[id] = now + rng.randrange(300)
                schedule.add(id, due[id])
            else:
                due.pop(id, None)
                schedule.remove(id)
            now += rng.choice((0, 1, 7, 60))
            first = schedule.next_due()
            came = schedule.take_due(now)
            assert all(due[id] <= now for id in came) and len(set(came)) == len(came)
            assert bool(came) == (first <= now)
            for id in came:
                del due[id]
            assert all(now < time for time in due.values()) and len(schedule) == len(
                due
            )
        schedule.take_due(now + 1000)
        assert schedule.next_due() == inf


def test_heap_orders_by_due_time_then_insertion() -> None:
    schedule = Schedule()
    for number, due in enumerate((5, 3, 5, 1, 3)):
        schedule.add(str(number), due)
    assert schedule.take_due(5) == ["3", "1", "4", "0", "2"]


def test_jitter_prevents_a_thundering_herd() -> None:
    assert max(arrivals("plain").values()) == 1000
    came = arrivals("full")
    assert (
        max(came.values()) < 200 and max(came[tenth] for tenth in range(20, 200)) < 80
    )
