"""Random loads, silences and faults for the minimal monitor and notifier."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random
from typing import Any, cast

from lessons.check import Sweep, invariant, log_uniform
from lessons.check.sweeps.liveness import eventually
from lessons.check.sweeps.work import sent
from lessons.minimal.monitoring import Alert, Notification, Push, Silence
from lessons.operations.monitoring.study.checks import invariants
from lessons.operations.monitoring.study.checks.invariants import (
    NoDuplicateNotifications,
    ResolutionFollowsAlert,
)
from lessons.operations.monitoring.study.minimal_scenarios import (
    STEADY,
    Engineer,
    Host,
    cluster,
)
from lessons.sim import Link, LogNormal, Nemesis, Simulation
from lessons.trace import Delivered

CHANGES_END = 420  # Seconds.


def random_loads(seed: int, network: Link) -> Simulation:
    """Draw the rule's duration, the group wait, changes of load, and silences."""
    rng = Random(seed)
    duration = rng.choice((0, 30, 45, 60, 120))
    # A group may wait for longer than the interval between two pushes.
    settings: dict[str, Any] = rng.choice(({}, {}, {}, {"group_wait": 45}))
    sim = cluster(
        "0 a load 95", for_duration=duration, seed=seed, network=network, **settings
    )
    for _ in range(rng.randint(1, 10)):
        load = [rng.choice((10, 95))]
        sim.at(rng.uniform(0, CHANGES_END)).ask(rng.choice("ab"), "load", load)
    for host in rng.choices("ab", k=rng.randint(0, 4)):
        silence = [host, log_uniform(rng, 30, 400)]
        sim.at(rng.uniform(0, 300)).ask("alice", "silence", silence)
    if rng.random() < 0.3:
        sim.at(CHANGES_END + 1).crash(rng.choice("ab"))
    return sim


def without_faults(seed: int) -> Simulation:
    """Vary the loads while the monitoring system itself works perfectly."""
    return random_loads(seed, STEADY)


def with_faults(seed: int) -> Simulation:
    """Add crashes, partitions, a failing mail server, and lost or late messages."""
    sim = random_loads(seed, Link(LogNormal(0.05, 2.0), loss=0.05, duplicate=0.05))
    rng = sim.world.rng_for("faults")
    sim.at(rng.uniform(0, 300)).ask("alice", "away", [log_uniform(rng, 10, 400)])
    for _ in range(rng.choice((0, 3, 15))):
        sim.at(rng.uniform(60, CHANGES_END)).replay_messages(rng.randint(1, 15))
    for kind, every, nodes in (
        ("crash", 70, (rng.choice("ab"), "monitor", "notifier")),
        ("partition", 150, ("monitor", "notifier", "alice")),
    ):
        nemesis = Nemesis((kind,), every, log_uniform(rng, 2, 200))
        sim.apply(nemesis.plan(rng, nodes, 0, CHANGES_END))
    return sim


def in_the_end(
    sim: Simulation, check: Callable[[Simulation], str | None]
) -> str | None:
    """Wait for up to half an hour until a check passes."""
    eventually(sim, lambda: not check(sim), within=1800, every=30)
    return check(sim)


def FiringAlertIsNotified(sim: Simulation) -> str | None:
    """Every firing alert is eventually notified once nothing mutes it."""
    return in_the_end(sim, invariants.FiringAlertIsNotified)


def ResolutionIsNotified(sim: Simulation) -> str | None:
    """Exactly the receivers of a firing alert are notified of its resolution."""
    return in_the_end(sim, invariants.ResolutionIsNotified)


def AlertsMatchTargets(sim: Simulation) -> str | None:
    """Alice's open alerts come to be those of the hosts that are down or overloaded."""

    def difference(sim: Simulation) -> str | None:
        true = []
        for name in "ab":
            if not sim.state[name].up:
                true.append(f"TargetDown {name}")
            elif min(cast(Host, sim.node(name)).loads) > 80:
                true.append(f"HighLoad {name}")
        alerts = cast(Engineer, sim.node("alice")).open_alerts()
        told = sorted(id.rpartition(" ")[0] for id in alerts)
        return None if told == sorted(true) else f"she has {told}, and needs {true}"

    return in_the_end(sim, difference)


@invariant("An alert is reported as resolved only after it has stopped firing.")
def ResolutionsAreTrue(sim: Simulation) -> Iterator[str]:
    """Compare each notification with the monitor's latest push."""
    firing: tuple[Alert, ...] = ()
    for event in sent(sim, Push, Notification):
        match event.message:
            case Push():
                firing = event.message.firing
            case Notification(resolved=resolved):
                for each in resolved:
                    if each in firing:
                        yield f"{each.rule} {each.target} is resolved, but still fires"


@invariant("An alert that begins during a silence is not notified before its end.")
def SilencesAreRespected(sim: Simulation) -> Iterator[str]:
    """Take the silences from the messages that the notifier received."""
    silences = [
        (each.time, each.message)
        for each in sim.trace.only(Delivered)
        if isinstance(each.message, Silence)
    ]

    def is_muted(target: str, begin: float, end: float) -> bool:
        own = [(at, each.until) for at, each in silences if each.target == target]
        earlier = [until for at, until in own if at < begin]
        # Each silence replaces the previous one, and so may shorten it.
        later = [until for at, until in own if begin <= at <= end]
        return bool(earlier) and end < min([earlier[-1], *later])

    pushed: dict[Alert, float] = {}
    for event in sent(sim, Push, Notification):
        match event.message:
            case Push(firing=firing):
                pushed = dict.fromkeys(firing, event.time) | pushed
            case Notification(firing=firing):
                for alert in firing:
                    if is_muted(alert.target, pushed[alert], event.time):
                        yield f"{alert.rule} {alert.target} is sent while it is muted"


CHECKS = (
    ResolutionFollowsAlert,
    ResolutionsAreTrue,
    SilencesAreRespected,
    FiringAlertIsNotified,
    ResolutionIsNotified,
    AlertsMatchTargets,
)
MINIMAL_SWEEP = Sweep(
    with_faults, CHANGES_END + 60, CHECKS, name="minimal", aimed=True, asynchronous=True
)
CALM_SWEEP = Sweep(
    without_faults, CHANGES_END + 60, (*CHECKS, NoDuplicateNotifications)
)


@invariant("Pushes with different alerts have different numbers, even after a crash.")
def PushesAreDistinct(sim: Simulation) -> Iterator[str]:
    """The notifier would discard the later one as a duplicate."""
    first: dict[int, Push] = {}
    for push in (event.message for event in sent(sim, Push)):
        if first.setdefault(push.number, push).firing != push.firing:
            yield f"two pushes with different alerts have the number {push.number}"


SYNC_SWEEP = Sweep(
    with_faults, CHANGES_END + 60, (*CHECKS, PushesAreDistinct)
).crashing_before_sync("monitor", "notifier")
