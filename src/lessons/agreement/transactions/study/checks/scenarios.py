"""Scripted and randomised scenarios in which clients transfer money between banks."""

from __future__ import annotations

from random import Random
from typing import Any

from lessons.agreement.replicated_kv import KVServer
from lessons.agreement.transactions import (
    Coordinator,
    RecordServer,
    ThreePhaseCoordinator,
    ThreePhaseParticipant,
    VotingCoordinator,
    VotingParticipant,
)
from lessons.agreement.transactions.study.checks.invariants import (
    SAFETY_INVARIANTS,
    CommitsAreDelivered,
    CommitsAreRemembered,
    NonTriviality,
    Termination,
    audited,
)
from lessons.agreement.transactions.study.checks.naive import ThreePhaseBank
from lessons.agreement.transactions.study.checks.workload import (
    BANKS,
    COORDINATOR,
    Accountant,
    Busy,
    Payer,
)
from lessons.agreement.transactions.study.minimal_scenarios import (
    MINIMAL_CHECKS,
    busy_banks,
    interrupted_transfers,
    restarting_coordinator,
)
from lessons.check import Sweep
from lessons.node import Node
from lessons.sim import Constant, DiskModel, Link, LogNormal, Nemesis, Simulation

DELAY = 0.002  # seconds
STEADY = Link(Constant(DELAY))
NETWORK = Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.05, reorder=0.05)
DISK = DiskModel(sync=0.001)
STORES = ("n1", "n2", "n3")
CLIENTS = ("alice", "bob", "carol")
# Virtual seconds during which faults are injected.
TRIAL = 1.2
# Virtual seconds allowed for recovery.
RECOVERY_TIME = 20.0


class VotingBank(VotingParticipant, RecordServer):
    """A bank that uses Paxos Commit."""


def scripted(
    version: type[Node] = RecordServer,
    doubt: float = 60.0,
    clients: tuple[str, ...] = ("alice",),
    seed: int | str = 1,
) -> Simulation:
    """Build a coordinator, two banks and idle clients, with 2 ms message delays.

    Args:
        version: The class of the coordinator or of the banks.
        doubt: Seconds before an in-doubt bank asks for the outcome.
        clients: The clients' names.
        seed: The seed of the simulation.
    """
    sim = Simulation(seed, network=STEADY, invariants=SAFETY_INVARIANTS)
    coordinator, bank = versions(version)
    add(sim, coordinator, bank, BANKS, {"alice": 100}, doubt)
    sim.add(clients, Payer)
    return sim


def versions(version: type[Node]) -> tuple[type[Coordinator], type[RecordServer]]:
    """Return matching coordinator and bank classes, given one of the two."""
    if issubclass(version, Coordinator):
        voting = issubclass(version, VotingCoordinator)
        return version, (VotingBank if voting else RecordServer)
    assert issubclass(version, RecordServer)
    if issubclass(version, ThreePhaseParticipant):
        return ThreePhaseCoordinator, version
    if issubclass(version, VotingParticipant):
        return VotingCoordinator, version
    return Coordinator, version


def add(
    sim: Simulation,
    coordinator: type[Coordinator],
    bank: type[RecordServer],
    banks: tuple[str, ...],
    values: dict[str, int],
    doubt: float,
) -> None:
    """Add a coordinator, its banks and, for Paxos Commit, the replicated store."""
    stores: dict[str, Any] = {}
    if issubclass(bank, VotingParticipant):
        sim.add(STORES, KVServer, voters=STORES)
        stores = {"servers": STORES}
    sim.add(COORDINATOR, audited(coordinator), participants=banks, **stores)
    sim.add(banks, audited(bank), values=values, doubt=doubt, **stores)


def opening(coordinator: type[Coordinator] = Coordinator) -> Simulation:
    """The commit to bank2 is lost, and the coordinator crashes and restarts."""
    sim = scripted(coordinator, doubt=0.3)
    sim.at(0.000).ask("alice", "transfer")
    sim.at(0.019).drop(COORDINATOR, "bank2", 2)
    sim.at(0.022).crash(COORDINATOR)
    sim.at(0.200).restart(COORDINATOR)
    return sim


def trial(
    seed: int,
    kind: type[RecordServer] = RecordServer,
    times: int = 2,
    clients: tuple[str, ...] = CLIENTS,
    doubt: float = 0.3,
) -> Simulation:
    """Build three banks and clients that make random transfers, under faults.

    A prepared bank waits for ``doubt`` seconds before it asks for the decision.
    """
    sim = Simulation(seed, network=NETWORK, disk=DISK, invariants=SAFETY_INVARIANTS)
    banks = (*BANKS, "bank3")
    accounts = ("alice", "bob")
    coordinator, bank = versions(kind)
    add(sim, coordinator, bank, banks, dict.fromkeys(accounts, 100), doubt)
    sim.add(clients, Busy, times=times, banks=banks, accounts=accounts, salt=seed)
    # Under Paxos Commit, the banks and the coordinator are clients of the store.
    servers = [name for name in sim.kinds if name not in clients]
    nemesis = Nemesis(every=0.3, duration=0.4)
    sim.apply(nemesis.plan(sim.world.rng_for("nemesis"), servers, 0.0, TRIAL))
    return sim


def patient_banks(seed: int) -> Simulation:
    """Run banks that wait for the decision, while the coordinator stays up."""
    sim = trial(seed, times=4, doubt=10 * RECOVERY_TIME)
    nemesis = Nemesis(("pause", "partition", "storm"), every=0.3, duration=0.4)
    sim.replan(())
    sim.inject_random_faults(nemesis, TRIAL)
    return sim


def unstable_coordinator(
    seed: int, kind: type[RecordServer] = RecordServer
) -> Simulation:
    """Run impatient banks and a coordinator that keeps crashing, with partitions."""
    sim = trial(seed, kind, times=8, doubt=0.05)
    sim.set_invariants((*SAFETY_INVARIANTS, CommitsAreDelivered, CommitsAreRemembered))
    rng = sim.world.rng_for("faults")
    restarts = Nemesis(("crash",), every=0.15, duration=0.02)
    partitions = Nemesis(("partition",), every=0.4, duration=0.4)
    sim.replan(restarts.plan(rng, (COORDINATOR,), 0.0, 2 * TRIAL))
    sim.apply(partitions.plan(rng, BANKS, 0.0, 2 * TRIAL))
    sim.at(0.0).set_link(loss=0.08)
    sim.at(2 * TRIAL).set_link()
    return sim


def crashes(seed: int) -> Simulation:
    """Run three-phase commit within its model: crashes and bounded delays."""
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.003, 0.2)),
        disk=DISK,
        invariants=SAFETY_INVARIANTS,
    )
    banks = (*BANKS, "bank3")
    accounts = ("alice", "bob")
    add(
        sim,
        ThreePhaseCoordinator,
        ThreePhaseBank,
        banks,
        dict.fromkeys(accounts, 100),
        0.3,
    )
    sim.add(CLIENTS, Busy, times=2, banks=banks, accounts=accounts, salt=seed)
    rng = Random(f"crashes/{seed}")
    # In some runs, all nodes are down at once.
    for name in (COORDINATOR, *banks):
        begin = TRIAL * rng.random()
        sim.at(begin).crash(name)
        sim.at(begin + 0.5 * rng.random()).restart(name)
    return sim


def all_ended(sim: Simulation) -> str | None:
    """Check that all clients finish and nothing stays in doubt after the faults."""
    while sim.now < TRIAL + RECOVERY_TIME and unfinished(sim):
        sim.run(sim.now + 0.5)
    return unfinished(sim)


def unfinished(sim: Simulation) -> str | None:
    """Describe the unfinished work, if any."""
    left = [
        f"{node.name} has {node.left} transfers left"
        for node in sim.state.watching("left")
        if node.left
    ]
    return "; ".join(left) or Termination(sim)


def voting(seed: int) -> Simulation:
    """Run Paxos Commit under faults."""
    return trial(seed, VotingBank, times=1, clients=CLIENTS[:2])


def reading(seed: int, kind: type[RecordServer] = RecordServer) -> Simulation:
    """Run transactions with read-only participants on one account, under faults."""
    sim = Simulation(seed, network=NETWORK, disk=DISK, invariants=SAFETY_INVARIANTS)
    banks = (*BANKS, "bank3")
    add(sim, Coordinator, kind, banks, {"alice": 100}, 0.1)
    sim.add(CLIENTS, Accountant, times=3, banks=banks, accounts=("alice",), salt=seed)
    sim.inject_random_faults(Nemesis(every=0.3, duration=0.4), TRIAL)
    return sim


def saw_all_money(sim: Simulation) -> str | None:
    """Check that no committed transaction saw half of a transfer."""
    wrong = [
        total
        for node in sim.state.watching("totals")
        for total in node.totals
        if total != 300
    ]
    return f"a committed transaction saw {wrong[0]} of 300" if wrong else None


PROGRESS = (all_ended, NonTriviality)
SWEEPS = {
    "minimal": Sweep(
        busy_banks, 5.5, MINIMAL_CHECKS, name="minimal", aimed=True, asynchronous=True
    ),
    "banks": Sweep(
        trial, TRIAL, PROGRESS, operations=("clients",), name="banks", aimed=True
    ),
    "votes": Sweep(voting, TRIAL, PROGRESS, name="votes", aimed=True),
    "crashes": Sweep(crashes, TRIAL, PROGRESS, name="crashes"),
    "readers": Sweep(
        reading, TRIAL, (*PROGRESS, saw_all_money), name="readers", aimed=True
    ),
    # Banks that soon ask for the decision would hide a failure to deliver it.
    "patient_banks": Sweep(
        patient_banks, TRIAL, PROGRESS, name="patient_banks", aimed=True
    ),
    "unstable": Sweep(
        unstable_coordinator, 2 * TRIAL, PROGRESS, name="unstable", aimed=True
    ),
    "minimal_unstable": Sweep(restarting_coordinator, 5.5, MINIMAL_CHECKS, aimed=True),
    "minimal_steps": Sweep(interrupted_transfers, 1.5, MINIMAL_CHECKS),
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal"].crashing_before_sync("bank?")
SWEEPS["minimal_commits"] = SWEEPS["minimal_steps"].crashing_before_sync("coordinator")
LISTING_SWEEPS = {
    "minimal_steps": 80,
    "minimal": 20,
    "minimal_unstable": 5,
    "minimal_syncs": 7,
    "minimal_commits": 4,
}
