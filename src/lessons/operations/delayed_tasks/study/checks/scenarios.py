"""Scripted and randomised simulations of the queue."""

from __future__ import annotations

from random import Random
from typing import Any

from lessons.check import Changes, Sweep, variant, with_mixin
from lessons.operations.delayed_tasks import DelayQueue, TaskStore
from lessons.operations.delayed_tasks.study import minimal_checks
from lessons.operations.delayed_tasks.study.checks.invariants import (
    INVARIANTS,
    EveryTaskCompletes,
    ExpiredLeaseIsReleased,
)
from lessons.operations.delayed_tasks.study.checks.observation import WatchedStore
from lessons.operations.delayed_tasks.study.checks.workload import (
    ALICE,
    SHOP,
    STORE,
    InvoiceShop,
    Mailbox,
    Mailer,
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

MAILERS = ("w1", "w2")
STEADY = Link(Constant(0.010))
TRIAL = 4.0  # Simulated seconds during which faults occur.
RECOVERY_TIME = 60.0  # Simulated seconds allowed for recovery.


def node_classes(version: Any) -> tuple[type[TaskStore], type[Mailer]]:
    """Return the store and mailer classes for a variant of queue, store or mailer."""
    if issubclass(version, DelayQueue):
        return variant(WatchedStore, version.__name__, queue_class=version), Mailer
    if issubclass(version, TaskStore):
        return with_mixin(version, WatchedStore), Mailer
    return WatchedStore, version


def scripted(
    version: Any = DelayQueue, story: str = "", effort: float = 1.0, broken: str = ""
) -> Simulation:
    """Build a deterministic simulation that follows the script ``story``.

    Messages take 10 ms and an invoice takes ``effort`` seconds. The mailer named
    ``broken`` always fails.
    """
    store, mailer = node_classes(version)
    sim = Simulation(1, network=STEADY, invariants=INVARIANTS)
    sim.add(STORE, store)
    sim.add(SHOP, InvoiceShop)
    for name in MAILERS:
        sim.add(name, mailer, effort=effort, faulty=float(name == broken))
    sim.add(ALICE, Mailbox)
    if story:
        sim.apply(script(story))
    return sim


def trial(
    seed: int, invoices: int = 8, store: type[TaskStore] = WatchedStore, **options: Any
) -> Simulation:
    """Build a simulation with failing tasks, crashes, pauses and partitions.

    ``options`` are passed to the ``store``.
    """
    network = Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.02)
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.001), invariants=INVARIANTS
    )
    rng = sim.world.rng_for("trial")
    sim.add(STORE, store, **options)
    sim.add(SHOP, InvoiceShop)
    sim.add(("w1", "w2", "w3"), Mailer, effort=0.3, faulty=0.2)
    sim.add(ALICE, Mailbox)
    for number in range(invoices):
        arguments = [
            f"i{number}",
            round(2 * rng.random(), 3),
            rng.choice((0.2, 0.5, 1.0)),
            100,
            0.1,
        ]
        sim.at(round(TRIAL * rng.random(), 3)).ask(SHOP, "schedule", arguments)
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.5, duration=0.4)
    sim.apply(nemesis.plan(rng, (STORE, "w1", "w2", "w3"), 0.0, TRIAL))
    return sim


def all_done(sim: Simulation) -> str | None:
    """Every task completes after the last fault."""
    while (
        sim.now < TRIAL + RECOVERY_TIME
        and not sim.violation
        and EveryTaskCompletes(sim)
    ):
        sim.run(sim.now + 1.0)
    return ExpiredLeaseIsReleased(sim) or EveryTaskCompletes(sim)


def dying_workers(seed: int) -> Simulation:
    """Tasks have few attempts, and workers keep crashing until none is left."""
    sim = scripted()
    rng = Random(seed)
    for number in range(rng.randint(1, 3)):
        arguments = [
            f"i{number}",
            rng.randint(0, 2),
            rng.randint(1, 3),
            rng.randint(1, 3),
            0.1,
        ]
        sim.at(1.0).ask(SHOP, "schedule", arguments)
    for name in MAILERS:
        crashes = range(rng.randint(1, 4))
        *restarts, end = sorted(rng.uniform(1, TRIAL + 1) for _ in crashes)
        for time in restarts:
            sim.at(time).restart(name)
        sim.at(end).crash(name)
    return sim


SWEEPS = {
    "invoices": Sweep(
        trial, TRIAL + 2.0, all_done, name="invoices", aimed=True, work=Changes("got")
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "stalls": minimal_checks.STALL_SWEEP,
    "dying_workers": Sweep(
        dying_workers, TRIAL + 20.0, ExpiredLeaseIsReleased, work=Changes("accepted")
    ),
    "calm": minimal_checks.CALM_SWEEP,
    "stale_reports": minimal_checks.STALE_SWEEP,
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal"].crashing_before_sync("store", "mail")
LISTING_SWEEPS = {
    "minimal": 70,
    "stalls": 25,
    "calm": 15,
    "stale_reports": 20,
    "minimal_syncs": 4,
}
