"""The invariants, and the checks that apply once a run has settled."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from itertools import accumulate, groupby
from typing import TypeVar, cast

from lessons.check import invariant
from lessons.operations.monitoring.alerting.dispatch import RECEIVER_FAILING
from lessons.operations.monitoring.alerting.receivers import title
from lessons.operations.monitoring.study.checks.observation import (
    MonitorProbe,
    NotifierProbe,
    RuleResult,
)
from lessons.operations.monitoring.study.checks.workload import (
    OnCall,
    WatchedAlertManager,
    WatchedMonitor,
    WebHost,
)
from lessons.sim import Simulation, State
from lessons.sim.world import World
from lessons.storage.time_series import SeriesStore

N = TypeVar("N")


def live_nodes(world: World, kind: Callable[..., N]) -> list[N]:
    """Return the running nodes of a class."""
    return world.running(cast("type[N]", kind))


class AfterEvaluation:
    """An invariant checked after each evaluation. Its state survives crashes."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.evaluated = 0.0
        self.clock_steps = 0.0
        self.answers: dict[str, list[tuple[float, set[str], bool]]] = {}
        self.missed: Counter[str] = Counter()

    def __call__(self, state: State) -> str | None:
        for monitor in live_nodes(self.world, MonitorProbe):
            # The time is 0 after a restart, and decreases if the clock is set back.
            if monitor.evaluated not in (0, self.evaluated):
                self.evaluated = monitor.evaluated
                self.clock_steps += monitor.clock_step
                return self.violation(monitor)
        return None

    def violation(self, monitor: MonitorProbe) -> str | None:
        """Describe a violation, or return None."""


def should_fire(rule: RuleResult, history: list[tuple[float, bool]]) -> bool:
    """The specification: the latest long enough run of equal results decides.

    A run's length is the most by which the clock has advanced during it, which differs
    from the time between its ends if the clock was set back while the monitor was down.
    """
    for holds, stretch in groupby(reversed(history), lambda each: each[1]):
        times = [time for time, _ in stretch]  # The last evaluation comes first.
        pairs = zip(accumulate(times, max), times, strict=True)
        length = max(later - time for later, time in pairs)
        if round(length, 3) >= (rule.for_duration if holds else rule.keep_firing_for):
            return bool(holds)
    return False


@invariant(
    "An alert starts firing once its condition has held for as long as the rule "
    "requires, and stops only when the rule allows.",
    cite="Prometheus, Alerting rules",
)
class FiresAfterForDuration(AfterEvaluation):
    """Compares alerts with query results, ignoring absence in incomplete data."""

    def violation(self, monitor: MonitorProbe) -> str | None:
        firing = set(monitor.firing_titles().values())
        for rule in monitor.results():
            answers = self.answers.setdefault(rule.name, [])
            if rule.found is not None:
                elapsed = self.evaluated - self.clock_steps
                answers.append((elapsed, rule.found, rule.complete))
            for alert in sorted({alert for _, found, _ in answers for alert in found}):
                history = [
                    (time, alert in found)
                    for time, found, complete in answers
                    if alert in found or complete
                ]
                due = should_fire(rule, history)
                if due != (alert in firing):
                    return f"{alert} should {'fire' if due else 'not fire'}"
        return None


@invariant("A target that is down for three evaluations has a firing alert.")
class DownTargetAlerts(AfterEvaluation):
    """Counts only the evaluations that succeed."""

    def is_down(self, host: str) -> bool:
        """Return whether a host has crashed, or its web server is failing."""
        process = self.world.machines[host].process
        return not process or bool(getattr(process.node, "failure", ""))

    def __call__(self, state: State) -> str | None:
        self.missed = Counter(
            {host: n for host, n in self.missed.items() if self.is_down(host)}
        )
        return super().__call__(state)

    def violation(self, monitor: MonitorProbe) -> str | None:
        firing = monitor.firing_titles().values()
        for host in monitor.hosts():
            if self.is_down(host) and not monitor.failed():
                self.missed[host] += 1
            if self.missed[host] >= 3 and f"TargetDown {host}" not in firing:
                return f"host {host} was down for 3 evaluations without an alert"
        return None


@invariant("A load that is scraped from a URL is one that the URL has sent in full.")
class ScrapedValuesWereServed(AfterEvaluation):
    """Compares the latest stored sample with the web server's complete responses."""

    def violation(self, monitor: MonitorProbe) -> str | None:
        if not isinstance(monitor, WatchedMonitor):
            return None
        time = round(1000 * monitor.evaluated)
        for host in live_nodes(self.world, WebHost):
            # This bypasses the recording store, whose queries may be made to fail.
            found = SeriesStore.query(
                monitor.store, f'load{{instance="{host.name}"}}', time
            )
            assert isinstance(found, dict)
            if wrong := set(found.values()) - host.served:
                return f"{host.name} never had the load {wrong.pop():g}"
        return None


@invariant("No alert is active without its rule.")
class NoAlertWithoutRule(AfterEvaluation):
    """Compares the active alerts with the current rules."""

    def violation(self, monitor: MonitorProbe) -> str | None:
        if not isinstance(monitor, WatchedMonitor):
            return None  # The minimal monitor's rules never change.
        active = {
            *monitor.engine.states,
            *(dict(labels)["alertname"] for labels in monitor.engine.firing),
        }
        return (
            "; ".join(
                f"{name} has no rule"
                for name in sorted(active - monitor.engine.rules.keys())
            )
            or None
        )


@invariant("A notification considered sent was delivered or is in a durable outbox.")
class DeliveredOrQueued:
    """Compares each replica's view with the receivers' inboxes and its own disk."""

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        for person in live_nodes(self.world, OnCall):
            received = set(person.received())
            for replica in live_nodes(self.world, NotifierProbe):
                for id, status in replica.considered_sent(person.name):
                    if (id, status == "firing") in received:
                        continue
                    if not replica.is_queued(person.name, id, status):
                        return (
                            f"a {status} notification to {person.name.title()} "
                            "is neither delivered nor queued on disk"
                        )
        return None


INVARIANTS = (
    FiresAfterForDuration,
    DownTargetAlerts,
    NoAlertWithoutRule,
    DeliveredOrQueued,
)


@invariant("A receiver is notified of a resolution only after the alert itself.")
def ResolutionFollowsAlert(sim: Simulation) -> str | None:
    """The half of ``ResolutionIsNotified`` that holds at every moment."""
    for person in live_nodes(sim.world, OnCall):
        received = person.received()
        if any(
            (id, True) not in received[: at + 1] for at, (id, _) in enumerate(received)
        ):
            return f"{person.name.title()} got a resolution without its alert"
    return None


def ResolutionIsNotified(sim: Simulation) -> str | None:
    """Exactly the receivers of a firing alert are notified of its resolution."""
    firing = {
        id
        for monitor in live_nodes(sim.world, MonitorProbe)
        for id in monitor.firing_titles()
    }
    for person in live_nodes(sim.world, OnCall):
        if over := [
            title(each) for id, each in person.open_alerts().items() if id not in firing
        ]:
            return f"{person.name.title()} got no resolution of {', '.join(over)}"
    return ResolutionFollowsAlert(sim)


def FiringAlertIsNotified(sim: Simulation) -> str | None:
    """Every firing alert is eventually notified once nothing mutes it."""
    known = {
        id for person in live_nodes(sim.world, OnCall) for id in person.open_alerts()
    }
    missed = [
        f"no receiver was notified of {name}"
        for monitor in live_nodes(sim.world, MonitorProbe)
        for id, name in monitor.firing_titles().items()
        if id not in known
    ]
    return "; ".join(missed) or None


def NoResolvedAlertReturns(sim: Simulation) -> str | None:
    """Eventually, no alert manager considers an alert firing that has been resolved."""
    if not sim.world.has(WatchedAlertManager):  # The listing has no such state.
        return None
    for monitor in live_nodes(sim.world, MonitorProbe):
        for replica in live_nodes(sim.world, WatchedAlertManager):
            for id, alert in replica.cluster_state.firing.items():
                from_monitor = RECEIVER_FAILING not in alert.labels
                if from_monitor and id not in monitor.firing_titles():
                    return f"{title(alert)} was resolved, but fires at {replica.name}"
    return None


@invariant("Without faults or reminders, every notification contains something new.")
def NoDuplicateNotifications(sim: Simulation) -> str | None:
    """Compare each mail with the earlier ones to the same person."""
    for person in live_nodes(sim.world, OnCall):
        received: set[tuple[str, bool]] = set()
        for time, mail in person.inbox:
            said = {(each.id, each.firing) for each in mail.alerts}
            if said <= received:
                return f"the mail to {person.name} at {time:.0f} s has nothing new"
            received |= said
    return None


FINAL_CHECKS = (ResolutionIsNotified, FiringAlertIsNotified, NoDuplicateNotifications)
