"""A saga on a running service, which retries its activities."""

from typing import Any

import pytest

from lessons.agreement.transactions import Saga, SagaStep
from lessons.node import Client
from lessons.operations.delayed_tasks import NonRetryableError
from lessons.operations.workflow import (
    WorkflowClient,
    WorkflowService,
    WorkflowStatus,
    WorkflowWorker,
    run_saga,
)
from lessons.sim import Simulation

TRIP = Saga((SagaStep("flight", "no flight"), SagaStep("hotel", "no hotel")))


SIDE_BY_SIDE = Saga(
    (
        SagaStep("visa", "no visa"),
        SagaStep("flight", "no flight"),
        SagaStep("hotel", "no hotel", beside=True),
        SagaStep("pay"),
    )
)


def run_trip(
    saga: Saga, failures: dict[str, list[Exception]]
) -> tuple[list[str], WorkflowStatus]:
    """Run a saga whose activities first raise these errors, and return their calls."""
    calls: list[str] = []

    def activity(name: str) -> Any:
        async def run(*_: Any) -> None:
            calls.append(name)
            if failures.get(name):
                raise failures[name].pop()

        return run

    steps = [step for group in saga.groups for step in group]
    names = [name for step in steps for name in (step.do, step.undo) if name]
    sim = Simulation(seed=1)
    sim.add("service", WorkflowService)
    sim.add(
        "w1",
        WorkflowWorker,
        service="service",
        programs={"trip": lambda flow, _: run_saga(flow, saga)},
        activities={name: activity(name) for name in names},
    )
    sim.add("alice", Client)
    sim.run(until=0.1)
    workflows = WorkflowClient(sim.node("alice"), "service")
    sim.complete("alice", workflows.define("trip"))
    sim.complete("alice", workflows.start("trip 7", "trip"))
    sim.run(until=50)
    return calls, sim.complete("alice", workflows.status("trip 7"))


def test_compensations_outlast_the_outage_that_failed_the_step() -> None:
    outage: list[Exception] = [ConnectionError("no reply")] * 5  # The default attempts.
    calls, status = run_trip(TRIP, {"hotel": [*outage], "no hotel": [*outage]})
    assert list(dict.fromkeys(calls)) == ["flight", "hotel", "no hotel", "no flight"]
    assert (status.state, status.last_error) == ("failed", "")


@pytest.mark.parametrize(
    ("refused", "slow"), [("no flight", "no hotel"), ("no hotel", "no flight")]
)
def test_a_refused_compensation_waits_for_its_neighbour(
    refused: str, slow: str
) -> None:
    failures: dict[str, list[Exception]] = {
        "pay": [NonRetryableError("declined")],
        refused: [NonRetryableError("too late")],
        slow: [ConnectionError("no reply")] * 2,
    }
    calls, status = run_trip(SIDE_BY_SIDE, failures)
    assert [calls.count(name) for name in (refused, slow, "no visa")] == [1, 3, 0]
    assert status.state == "failed"
    assert "too late" in status.result


def test_the_status_says_why_each_activity_is_being_retried() -> None:
    failures: dict[str, list[Exception]] = {
        "pay": [NonRetryableError("declined")],
        "no flight": [KeyError("ticket")] * 100,
        "no hotel": [KeyError("room")] * 100,
    }
    _, status = run_trip(SIDE_BY_SIDE, failures)
    assert status.state == "running"
    for word in ("no flight", "ticket", "no hotel", "room"):
        assert word in status.last_error
