"""The chapter's checks and scenarios follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, verdict_on
from tests.effort import one_in

pytestmark = pytest.mark.extended


@pytest.mark.parametrize(
    ("definition", "old", "new", "verdict"),
    one_in(
        8,
        [
            (
                "find_service",
                'path.rpartition("/")[0]',
                "path[:-1]",
                "violated Longest",
            ),
            ("TokenBucket", "tokens -= 1", "tokens -= 0", "violated RateWithinBound"),
            ("CircuitBreaker", "permit != self.generation", "False", "violated Probes"),
            ("CircuitBreaker", "generation += 1", "generation = 1", "violated Probes"),
            ("Gateway", "outstanding -= 1", "outstanding -= 0", "violated Permits"),
            ("TokenBucket", "tokens -= 1", "tokens -= 2", "stalled FullRate"),
            ("CircuitBreaker", '"closed" if ok else ', "", "stalled Breakers"),
            (
                "CircuitBreaker.transition",
                "self.failures = 0",
                "pass",
                "stalled Breakers",
            ),
            ("two_choices", " < ", " > ", "stalled Busy"),
            ("Gateway", "timeout == ATTEMPT_TIMEOUT", "True", "stalled OnlyFailing"),
            (
                "Gateway",
                "HttpResponse(404)",
                "HttpResponse(200)",
                "stalled ServesAgain",
            ),
            (
                "Gateway",
                "forward(client,",
                "forward('all',",
                "stalled LimitsAreSeparate",
            ),
            ("CircuitBreaker", "int = 3", "int = 5", "passed"),
        ],
    ),
)
def test_the_verdict_on_an_edit(
    definition: str, old: str, new: str, verdict: str
) -> None:
    report = verdict_on("gateway", definition, old, new)
    assert f"{report.outcome} {report.name}".startswith(verdict), report


def test_a_scenario_keeps_the_listings_defaults() -> None:
    with edited("gateway", "Gateway", "attempts: int = 3", "attempts: int = 2"):
        scenarios = import_module("lessons.operations.gateway.study.minimal_scenarios")
        sim = scenarios.small_shop()
        sim.run(0.01)
        assert sim.node("g1").attempts == 2


def test_the_lab_uses_a_smaller_burst() -> None:
    with edited("gateway", "Gateway", "burst: float = 100.0", "burst: float = 2.0"):
        lab = import_module("lessons.operations.gateway.study.lab.board")
        samples = lab.GatewayBoard().traffic.samples
    assert max(each.tokens for each in samples) == 2
