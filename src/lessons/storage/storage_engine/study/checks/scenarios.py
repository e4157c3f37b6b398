"""Simulations of an engine server and its clients."""

from __future__ import annotations

from dataclasses import replace

from lessons.check import Sweep
from lessons.sim import Constant, DiskModel, Link, Nemesis, Simulation
from lessons.storage.storage_engine import Engine
from lessons.storage.storage_engine.study.checks.invariants import INVARIANTS
from lessons.storage.storage_engine.study.checks.random_inputs import INPUT_SWEEP
from lessons.storage.storage_engine.study.checks.workload import (
    SMALL,
    EngineClass,
    Reader,
    Writer,
)
from lessons.storage.storage_engine.study.minimal_checks import SCRIPT_SWEEP
from lessons.storage.storage_engine.study.minimal_scenarios import power_cuts
from lessons.storage.storage_engine.study.view import OpenEngine, WatchedEngine

NEMESIS = Nemesis(
    ("crash", "pause", "slow_disk", "full_disk", "failed_sync"),
    every=0.1,
    duration=0.05,
)
LINK = Link(Constant(0.001))


def transfer(engine_class: EngineClass, seed: int = 5) -> Simulation:
    """alice moves 10 between two accounts in two writes, and the power fails."""
    sim = Simulation(
        seed, network=LINK, disk=DiskModel(sync=0.001, tear=0.0), invariants=INVARIANTS
    )
    sim.add("db", WatchedEngine, engine=engine_class)
    batches = ({"bank": "100", "cash": "100"}, {"bank": "90"}, {"cash": "110"})
    sim.add("alice", Writer, batches=batches, timeout=0.02, read_at=0.12)
    sim.at(0.020).crash("db")
    sim.at(0.100).restart("db")
    return sim


def writers(
    seed: int, engine_class: EngineClass = Engine, *, until: float = 0.6
) -> Simulation:
    """Three writers and a reader use a tiny engine under random faults."""
    sim = Simulation(
        seed, network=LINK, disk=DiskModel(sync=0.002), invariants=INVARIANTS
    )
    rng = sim.world.rng_for("workload")
    options = replace(
        SMALL, compaction=rng.choice(["leveled", "tiered"]), l0_stop_trigger=3
    )
    sim.add("db", OpenEngine, engine=engine_class, options=options)
    for name in ("alice", "bob"):
        keys = [f"{name}{number}" for number in range(4)]
        batches = [
            {
                key: rng.choice([None, str(number)])
                for key in rng.sample(keys, rng.randint(1, 3))
            }
            for number in range(8)
        ]
        sim.add(name, Writer, batches=batches, pause=0.01, timeout=0.05)
    sim.add(
        "carol",
        Writer,
        batches=[{"n": str(number)} for number in range(1, 20)],
        pause=0.005,
        timeout=0.05,
    )
    sim.add("reader", Reader, key="n", pause=0.02)
    sim.inject_random_faults(NEMESIS, until)
    return sim


def sync_errors(seed: int) -> Simulation:
    """Syncs fail without stopping the process, so the engine has to deal with that."""
    disk = DiskModel(sync=0.002, fail_stop=False)
    sim = Simulation(seed, network=LINK, disk=disk, invariants=INVARIANTS)
    size = sim.world.rng_for("options").choice((66, 500, 10_000))
    sim.add("db", OpenEngine, options=replace(SMALL, memtable_size=size))
    batches = [{"n": str(number)} for number in range(1, 20)]
    sim.add("alice", Writer, batches=batches, pause=0.02, timeout=0.05)
    sim.inject_random_faults(replace(NEMESIS, kinds=("failed_sync",)), until=0.5)
    return sim


def AllWritesComplete(sim: Simulation) -> str | None:
    """Every writer finishes, and reads back its final state."""
    unfinished = [
        writer.name
        for writer in sim.state.watching("states")
        if writer.final_reads != writer.states[-1]
    ]
    return f"{', '.join(unfinished)} did not finish" if unfinished else None


SWEEPS = {
    "writers": Sweep(writers, until=1.2, final_checks=AllWritesComplete, aimed=True),
    "minimal": Sweep(power_cuts, until=1.0, final_checks=AllWritesComplete),
    "sync_errors": Sweep(sync_errors, 1.5, AllWritesComplete, aimed=True),
    "inputs": INPUT_SWEEP,
    "minimal_inputs": SCRIPT_SWEEP,
}
LISTING_SWEEPS = {"minimal_inputs": 30}
