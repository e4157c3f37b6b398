"""Comparisons with recorded server sessions and with Brooker's simulator."""

from __future__ import annotations

from csv import DictReader
from statistics import fmean
from typing import Any

import pytest

from lessons.operations.delayed_tasks import (
    Claim,
    ClaimLost,
    DelayedTask,
    DelayQueue,
    TaskState,
)
from lessons.operations.delayed_tasks.study.experiments import backoff_policy, contend
from tests.oracles import documents, files, needs


class Session:
    """A queue, the claims on it by name, and one kind of task."""

    def __init__(self) -> None:
        self.queue = DelayQueue()
        self.claims: dict[str, Claim] = {}

    def step(self, step: dict[str, Any]) -> Any:
        """What the queue answers to a step."""
        now = step["at"]
        task = step.get("task", "")
        priority = step.get("priority")
        match step["do"]:
            case "put":
                given = {name: step[name] for name in ("priority", "delay", "lease")}
                self.queue.add(
                    DelayedTask("work", id=task, attempts=10**6, **given), now
                )
                return None
            case "claim":
                claim = self.queue.claim(["work"], now)
                if claim is not None:
                    self.claims[step["claim"]] = claim
                return claim and claim.id
            case "revive" | "cancel" as name:
                return getattr(self.queue, name)(task, now)
            case "state":
                return self.state(task, now)
        return self.reported(
            step["do"],
            self.claims.get(step["claim"]),
            now,
            step.get("delay", 0),
            priority,
        )

    def reported(
        self,
        do: str,
        claim: Claim | None,
        now: float,
        delay: float,
        priority: int | None,
    ) -> bool:
        """Whether a worker's word counts."""
        if claim is None:
            return False
        try:
            match do:
                case "complete" | "extend":
                    getattr(self.queue, do)(claim, now)
                case "release":
                    self.queue.release(claim, now, delay, priority)
                case "give_up":
                    self.queue.fail(claim, now, non_retryable=True, priority=priority)
                case other:
                    raise ValueError(f"do is {other!r}: this queue has no such step")
        except ClaimLost:
            return False
        return True

    def state(self, task: str, now: float) -> str:
        """Where a task is; one that is forgotten is gone."""
        record = self.queue.get(task, now)
        return record.state.value if record else TaskState.GONE.value

    def counts(self, task: str, now: float) -> dict[str, Any]:
        """A task at the end, as the cases have it."""
        record = self.queue.get(task, now)
        state = self.state(task, now)
        if record is None or state == "gone":
            return {"state": state}
        told = {
            name: getattr(record, name)
            for name in ("claims", "expired", "releases", "given_up")
        }
        return {"state": state, **told}


@pytest.mark.parametrize(
    "script",
    list(documents("delayed_tasks", "*.jsonl")),
    ids=lambda script: script["name"],
)
def test_queue_matches_recorded_server_sessions(script: dict[str, Any]) -> None:
    session = Session()
    for number, step in enumerate(script["steps"]):
        assert session.step(step) == step.get("gives"), f"step {number}: {step}"
    end = script["end"]
    assert {task: session.counts(task, end["at"]) for task in end["tasks"]} == end[
        "tasks"
    ]


JITTERS = {
    "Exponential": "plain",
    "EqualJitter": "equal",
    "FullJitter": "full",
    "Decorr": "decorrelated",
}
STRATEGIES = {name: backoff_policy(jitter) for name, jitter in JITTERS.items()} | {
    "None": lambda *_: 0.0
}


def rows() -> list[dict[str, str]]:
    """All rows of all tables, as texts."""
    return [
        row
        for path in files("delayed_tasks", "*backoff*.csv")
        for row in DictReader(path.open(encoding="utf8"))
    ]


@pytest.mark.long
@pytest.mark.extended
@needs("delayed_tasks")
def test_backoff_costs_match_brookers_simulator() -> None:
    measured: dict[str, dict[str, float]] = {}
    for row in rows():
        clients = int(row["clients"])
        runs = [
            contend(clients, STRATEGIES[row["strategy"]], run)
            for run in range(max(20, 1000 // clients))
        ]
        time, writes = (fmean(each) for each in zip(*runs, strict=True))
        assert writes == pytest.approx(float(row["calls_mean"]), rel=0.05), row
        assert 1000 * time == pytest.approx(float(row["time_mean"]), rel=0.15), row
        measured.setdefault(row["clients"], {})[row["strategy"]] = writes
    for number, found in measured.items():
        theirs = {
            row["strategy"]: float(row["calls_mean"])
            for row in rows()
            if row["clients"] == number
        }
        clear = [
            (one, two)
            for one in theirs
            for two in theirs
            if theirs[one] > 1.05 * theirs[two]
        ]
        assert all(found[one] > found[two] for one, two in clear), (
            f"the order for {number} clients"
        )
