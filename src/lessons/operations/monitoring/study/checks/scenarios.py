"""Scripted and random scenarios with two hosts, a monitor and alert managers."""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

from lessons.check import Sweep, variant
from lessons.operations.monitoring import (
    TARGET_DOWN,
    AlertingConfig,
    AlertingRule,
    AlertRoute,
    Exporter,
    Inhibition,
    ReceiverSpec,
    RuleEngine,
)
from lessons.operations.monitoring.alerting.dispatch import AlertManagerOptions
from lessons.operations.monitoring.study import minimal_checks
from lessons.operations.monitoring.study.checks.dashboard_viewer import (
    VIEWER,
    DashboardChangesAreDurable,
    DashboardViewer,
    GraphsAreAccurate,
)
from lessons.operations.monitoring.study.checks.invariants import (
    FINAL_CHECKS,
    INVARIANTS,
    FiringAlertIsNotified,
    NoResolvedAlertReturns,
    ResolutionIsNotified,
    ScrapedValuesWereServed,
)
from lessons.operations.monitoring.study.checks.workload import (
    LoadedHost,
    OnCall,
    WatchedAlertManager,
    WatchedMonitor,
    WebHost,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    script,
)

HOSTS = ("a", "b")
PAIR = ("s1", "s2")
PEOPLE = ("alice", "bob")
HIGH_LOAD = AlertingRule("HighLoad", "load > 80", for_duration=60)
CONFIG = AlertingConfig(
    AlertRoute("alice", group_wait=10, group_interval=60),
    tuple(map(ReceiverSpec, PEOPLE)),
    (Inhibition('alertname="TargetDown"', 'alertname="HighLoad"', ("instance",)),),
    fallbacks=PEOPLE,
)
STEADY = Link(Constant(0.01))
LOSSY = Link(LogNormal(0.05, 2.0), loss=0.05, duplicate=0.05)
FAULT_PERIOD = 420  # Seconds.
QUIET_PERIOD = 240
MAX_DURATION = 1800


def scripted(
    events: str = "",
    version: Any = WatchedAlertManager,
    *,
    alertmanagers: tuple[str, ...] = ("s1",),
    rule: AlertingRule = HIGH_LOAD,
    config: AlertingConfig = CONFIG,
    seed: int | str = 1,
    network: Link = STEADY,
    sync: float = 0.0,
    first_host: type[Exporter] = LoadedHost,
    retention: float = AlertManagerOptions.retention,
    **options: Any,
) -> Simulation:
    """Build a simulation that follows a script.

    Args:
        events: The script, such as "0 crash b; 80 restart b".
        version: A class that replaces the rule engine, monitor or alert manager.
        alertmanagers: The names of the replicas.
        rule: The rule to evaluate in addition to TargetDown.
        config: The alerting configuration.
        seed: The random seed.
        network: The model of every link.
        sync: The seconds that a disk sync takes, during which a node can crash.
        first_host: The class of the host "a".
        retention: The seconds for which the alert managers keep resolved alerts.
        options: Further arguments for the monitor.
    """
    if issubclass(version, RuleEngine):
        version = variant(WatchedMonitor, version.__name__, engine_class=version)
    monitor, sender = (
        version if issubclass(version, kind) else kind
        for kind in (WatchedMonitor, WatchedAlertManager)
    )
    sim = Simulation(seed, network=network, disk=DiskModel(sync), invariants=INVARIANTS)
    sim.add("a", first_host)
    sim.add("b", LoadedHost)
    sim.add(
        "monitor",
        monitor,
        alertmanagers=alertmanagers,
        **{"targets": HOSTS, "rules": (TARGET_DOWN, rule), **options},
    )
    timing = AlertManagerOptions(retention=retention)
    sim.add(alertmanagers, sender, config=config, cluster=alertmanagers, options=timing)
    sim.add(PEOPLE, OnCall)
    sim.apply(script(events) if events else ())
    return sim


def random_faults(
    seed: int, faults: bool = True, version: Any = WatchedAlertManager, **options: Any
) -> Simulation:
    """Run random events, with or without faults. One host is scraped through a URL.

    ``options`` are passed to ``scripted``.
    """
    rule = replace(
        HIGH_LOAD, for_duration=30 * (seed % 2), keep_firing_for=45 * (seed % 3)
    )
    sim = scripted(
        "",
        version,
        alertmanagers=PAIR,
        rule=rule,
        seed=seed,
        network=LOSSY if faults else STEADY,
        **{"first_host": WebHost, **options},
    )
    sim.set_invariants((*INVARIANTS, ScrapedValuesWereServed))
    rng = sim.world.rng_for("trial")
    plan_events(sim, rng, PEOPLE[seed // 6 % 2], faults)
    if faults:
        plan_faults(sim, rng)
    return sim


def dashboards(seed: int) -> Simulation:
    """Edit and view a dashboard during the events and faults of ``random_faults``."""
    sim = random_faults(seed, sync=0.05)
    sim.add(VIEWER, DashboardViewer)
    return sim


def plan_events(sim: Simulation, rng: Random, new_receiver: str, faults: bool) -> None:
    """Vary the load, crash a host, silence alerts and reroute them."""
    actions = [f"{host} load {load}" for host in HOSTS for load in (95, 95, 10, 10)]
    actions += [
        "alice silence a 90",
        "alice silence b 60",
        "alice acknowledge",
        "monitor overload 50",
    ]
    actions += ["alice away 100"] * faults + ["alice delete HighLoad"] * (
        rng.random() < 0.2
    )
    death, shift, *times = (
        10 * rng.randrange(FAULT_PERIOD // 10 - 9) for _ in range(2 + len(actions))
    )
    lines = [f"{time} {action}" for time, action in zip(times, actions, strict=True)]
    lines += [f"{shift} {name} reroute {new_receiver} instance" for name in PAIR]
    sim.apply(
        script("; ".join([*lines, f"{death} crash b", f"{death + 100} restart b"]))
    )


def plan_faults(sim: Simulation, rng: Random) -> None:
    """Schedule faults of the servers, of the network and of the scraped URL."""
    for nemesis, targets in (
        (Nemesis(("crash", "pause", "clock_drift"), 80, 60), PAIR),
        (Nemesis(("partition", "one_way"), 150, 60), (*PAIR, "alice", "monitor")),
        (Nemesis(("crash",), 200, 30), ("monitor",)),
    ):
        sim.apply(nemesis.plan(rng, targets, 0, FAULT_PERIOD))
    failure = rng.choice(("refused", "truncated"))
    sim.at(rng.randrange(FAULT_PERIOD - 130)).ask("a", "fail", [failure, 130])


def eventually_notified(sim: Simulation) -> str | None:
    """The receivers are notified of every firing alert, and of its resolution."""
    while (
        (
            violation := ResolutionIsNotified(sim)
            or FiringAlertIsNotified(sim)
            or NoResolvedAlertReturns(sim)
        )
        and sim.now < MAX_DURATION
        and not sim.violation
    ):
        sim.run(sim.now + 30)
    return violation


def single_manager(seed: int) -> Simulation:
    """Crash the only alert manager, which has no peer to restore its state from."""
    sim = scripted(seed=seed)
    rng = sim.world.rng_for("trial")
    for host in HOSTS:
        start = rng.randrange(100)
        sim.at(start).ask(host, "load", [95])
        sim.at(start + rng.randrange(60, 250)).ask(host, "load", [10])
    sim.apply(Nemesis(("crash",), 80, 20).plan(rng, ("s1",), 0, FAULT_PERIOD))
    return sim


SWEEPS = {
    "faults": Sweep(
        random_faults, FAULT_PERIOD + 60, eventually_notified, name="faults", aimed=True
    ),
    "no_faults": Sweep(
        random_faults,
        FAULT_PERIOD + QUIET_PERIOD,
        FINAL_CHECKS,
        {"faults": False},
        name="no_faults",
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "dashboards": Sweep(
        dashboards,
        FAULT_PERIOD + 60,
        (DashboardChangesAreDurable, GraphsAreAccurate),
        aimed=True,
    ),
    "single": Sweep(
        single_manager,
        FAULT_PERIOD + 60,
        eventually_notified,
        name="single",
        aimed=True,
    ),
    "minimal_calm": minimal_checks.CALM_SWEEP,
    "minimal_syncs": minimal_checks.SYNC_SWEEP,
}
LISTING_SWEEPS = {"minimal": 60, "minimal_calm": 20, "minimal_syncs": 6}
