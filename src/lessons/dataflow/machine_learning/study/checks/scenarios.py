"""Scripted and randomised simulations of training and of model releases."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any

from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import KVMachine, KVServer
from lessons.check import Sweep, variant
from lessons.dataflow.machine_learning import (
    LeastSquares,
    ParameterServer,
    PushWorker,
    RingWorker,
    TrainingPlan,
)
from lessons.dataflow.machine_learning.registry import RegisteredModel
from lessons.dataflow.machine_learning.study import minimal_scenarios
from lessons.dataflow.machine_learning.study.checks import invariants as rules
from lessons.dataflow.machine_learning.study.checks import training_job
from lessons.dataflow.machine_learning.study.checks.random_inputs import INPUT_SWEEP
from lessons.dataflow.machine_learning.study.checks.workload import (
    NORRIS,
    ModelOperator,
    TimedWorker,
)
from lessons.dataflow.machine_learning.study.view import (
    WatchedCoordinator,
    WatchedMember,
    WatchedServer,
)
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, script

STEADY = Link(Constant(0.02))
ROUGH = Link(LogNormal(0.005, 1.0), loss=0.02, duplicate=0.03)
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "clock_drift"), every=0.5, duration=0.8
)
FULL_BATCH = TrainingPlan(LeastSquares(), NORRIS, steps=40, learning_rate=0.5)
# The sixth batch of each epoch has a single row.
BATCHES = TrainingPlan(
    LeastSquares(), NORRIS, steps=12, learning_rate=0.1, momentum=0.5, batch=7
)
TRIAL = 2.5  # Virtual seconds of faults in a trial.


@cache
def with_mixins(kind: Any, *mixins: type, shows: tuple[str, ...] = ()) -> Any:
    """Return a node class with mixins, watching the first's fields and ``shows``."""
    base, *rest = mixins if issubclass(mixins[0], kind) else (kind, *mixins)
    watched = (*mixins[0].watched, *shows)  # type: ignore[attr-defined]
    return variant(base, kind.__name__, mixins=reversed(rest), watched=watched)


def _add_ring(
    sim: Simulation,
    kind: Any,
    shares: dict[str, int],
    plan: TrainingPlan,
    period: float,
    timing: dict[str, float],
) -> None:
    """Add a coordinator, and one ring worker for each entry of ``shares``."""
    sim.add(
        "coordinator",
        WatchedCoordinator,
        plan=plan,
        period=period,
        worker_timeout=3 * period,
    )
    for name, share in shares.items():
        sim.add(name, kind, plan=plan, share=share, interval=2, period=period, **timing)


def training(
    version: Any = RingWorker,
    shares: Sequence[int] = (1, 1, 1),
    faults: str = "",
    *,
    plan: TrainingPlan = BATCHES,
    staleness: int = 0,
    seed: int | str = 1,
    link: Link = STEADY,
    shows: tuple[str, ...] = (),
    period: float = 0.25,
    **timing: float,
) -> Simulation:
    """Build a ring or a parameter server, with one worker per entry of ``shares``.

    Args:
        version: The worker or server class under test.
        shares: The relative shard sizes.
        faults: A fault script.
        plan: The training plan.
        staleness: The parameter server's staleness bound.
        seed: The simulation's seed.
        link: The network model.
        shows: Further fields to watch.
        period: Seconds between heartbeats or retransmissions.
        **timing: Arguments of ``TimedWorker``.
    """
    sim = Simulation(
        seed,
        network=link,
        invariants=rules.TRAINING
        + (() if staleness else (rules.MatchesSingleMachine,)),
    )
    named = {f"w{number}": share for number, share in enumerate(shares, 1)}
    if issubclass(version, RingWorker):
        kind = with_mixins(version, WatchedMember, TimedWorker, shows=shows)
        _add_ring(sim, kind, named, plan, period, timing)
    else:
        server, worker = (
            (ParameterServer, version)
            if issubclass(version, PushWorker)
            else (version, PushWorker)
        )
        kind = with_mixins(server, WatchedServer, shows=shows)
        sim.add(
            "server", kind, plan=plan, shares=named, staleness=staleness, period=period
        )
        sim.add(named, with_mixins(worker, TimedWorker), plan=plan, **timing)
    sim.apply(script(faults) if faults else ())
    return sim


def without_invariants(sim: Simulation) -> Simulation:
    """Disable the invariants, so that a run continues after a violation."""
    sim.set_invariants(())
    return sim


def stale_path(staleness: int, seed: int = 1) -> list[tuple[float, float]]:
    """Return the time and slope after each step, with 4 workers that straggle."""
    plan = TrainingPlan(LeastSquares(), NORRIS, steps=80, learning_rate=0.15)
    sim = training(
        PushWorker,
        (1,) * 4,
        plan=plan,
        staleness=staleness,
        seed=seed,
        period=100.0,
        straggle_probability=0.1,
    )
    without_invariants(sim).run(99.0)
    server: Any = sim.node("server")
    return [(round(time, 2), round(slope, 3)) for time, _, slope in server.path]


class EntryHistory(KVMachine):
    """A state machine that records every revision of the model "ozone"."""

    entries: tuple[RegisteredModel, ...] = ()

    def apply(self, command: str) -> str:
        revision = self.keyspace.revision
        answer = super().apply(command)
        if self.keyspace.revision > revision:
            self.entries += (
                RegisteredModel.of(self.keyspace.find("models/ozone").records[0].value),
            )
        return answer


class EntryStore(KVServer):
    """A store that uses that state machine."""

    state_machine = EntryHistory


def releases(
    version: Any = ModelOperator, seed: int = 1, link: Link = STEADY, changes: int = 0
) -> Simulation:
    """Build a run in which Alice and Bob each release a version.

    On the steady link, Bob starts after Alice has finished.
    """
    sim = Simulation(
        seed,
        network=link,
        invariants=(rules.ValidTransitions, rules.OneProductionVersion),
    )
    sim.add(
        "store",
        EntryStore,
        voters=("store",),
        options=RaftConfig(election_timeout=(0.3, 0.3), heartbeat_interval=0.2),
    )
    sim.add(("alice", "bob"), version, changes=changes)
    if link is STEADY:
        sim.apply(script("0 pause bob; 1.5 resume bob"))
    return sim


def trial(seed: int, *, ring: bool = True) -> Simulation:
    """Build a random run with three unequal workers and injected faults."""
    shares = (1, 1 + seed % 3, 2)
    version = RingWorker if ring else PushWorker
    sim = training(
        version,
        shares,
        staleness=0 if ring else seed % 4,
        seed=seed,
        link=ROUGH,
        pace=0.15,
    )
    sim.apply(NEMESIS.plan(sim.world.rng_for("trial"), list(sim.state), 0.3, TRIAL))
    return sim


def race(seed: int) -> Simulation:
    """Build a run in which two operators change a model while the store fails."""
    sim = releases(ModelOperator, seed, ROUGH, changes=3)
    sim.apply(
        Nemesis(("crash", "pause"), every=0.3, duration=0.1).plan(
            sim.world.rng_for("race"), ["store"], 0.3, 1.0
        )
    )
    return sim


def finishes_eventually(sim: Simulation) -> str | None:
    """Check that training finishes after the faults have stopped."""
    while sim.now < 60 and not sim.violation and rules.TrainingFinishes(sim):
        sim.run(sim.now + 0.5)
    return str(sim.violation) if sim.violation else rules.TrainingFinishes(sim)


def both_done(sim: Simulation) -> str | None:
    """Check that both operators finish."""
    operators: list[Any] = [sim.node("alice"), sim.node("bob")]
    while (
        sim.now < 60 and not sim.violation and not all(each.done for each in operators)
    ):
        sim.run(sim.now + 0.5)
    return (
        str(sim.violation or "an operator is stuck")
        if sim.violation or sim.now >= 60
        else None
    )


SWEEPS = {
    "ring": Sweep(trial, TRIAL + 0.1, finishes_eventually, name="ring", aimed=True),
    "server": Sweep(
        trial,
        TRIAL + 0.1,
        finishes_eventually,
        {"ring": False},
        name="server",
        aimed=True,
    ),
    "registry": Sweep(race, 2.0, both_done, name="registry", aimed=True),
    "job": Sweep(
        training_job.failing_workers,
        training_job.FAULTS_END,
        training_job.JobMatchesOneWorker,
        name="job",
        aimed=True,
    ),
    "minimal": minimal_scenarios.SWEEP,
    "inputs": INPUT_SWEEP,
    "sharded": minimal_scenarios.SHARDED_SWEEP,
    "line": minimal_scenarios.LINE_SWEEP,
}
LISTING_SWEEPS = {"minimal": 100, "sharded": 50, "line": 10}
