"""Wrong versions of the minimal autoscaler, each with a run that exposes it."""

from functools import partial

from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.autoscaling import Autoscaler, Metrics
from lessons.operations.autoscaling.study.checks.naive import RatioOnly
from lessons.operations.autoscaling.study.checks.scenarios import minimal_fleet


class Unbounded(Autoscaler):
    """Has no maximum replica count."""

    def decide(self, metrics: Metrics, now: float) -> int:
        earlier = self.recent or {now: metrics.count}
        self.recent = {at: n for at, n in earlier.items() if now - at < self.window}
        count = self.recommendation(metrics)
        self.recent[now] = max(count, self.recent.get(now, 0))
        if count < metrics.count:
            count = min(metrics.count, max(self.recent.values()))
        return max(count, self.min_replicas)


class LowestInWindow(Autoscaler):
    """Scales down to the lowest recent recommendation."""

    def decide(self, metrics: Metrics, now: float) -> int:
        earlier = self.recent or {now: metrics.count}
        self.recent = {at: n for at, n in earlier.items() if now - at < self.window}
        count = self.recommendation(metrics)
        self.recent[now] = max(count, self.recent.get(now, 0))
        if count < metrics.count:
            count = min(metrics.count, min(self.recent.values()))
        return min(max(count, self.min_replicas), self.max_replicas)


SHOWN = (
    Counterexample(
        "apply the ratio formula to pending instances",
        RatioOnly,
        Autoscaler,
        "NoOscillation",
        SimulationCheck(partial(minimal_fleet, window=0), 250.0),
        "Instances that are still starting count as busy, so the same shortage is "
        "corrected repeatedly.",
        "Kubernetes documentation, algorithm details",
    ),
    Counterexample(
        "take the lowest recommendation in the window",
        LowestInWindow,
        Autoscaler,
        "NoOscillation",
        SimulationCheck(minimal_fleet, 400.0),
        "The first scale-down returns to a count from before the load rose.",
        "",
    ),
    Counterexample(
        "set no maximum",
        Unbounded,
        Autoscaler,
        "ReplicasWithinBounds",
        SimulationCheck(
            partial(minimal_fleet, load=lambda second: 60.0, startup=15.0), 200.0
        ),
        "A flood of requests keeps doubling the fleet, and the bill with it.",
        "",
    ),
)
