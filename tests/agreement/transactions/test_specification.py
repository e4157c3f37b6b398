"""Aborting everything is not atomic commit, and 3PC survives crashes at any point."""

from dataclasses import replace
from random import Random

import pytest

from lessons.agreement import transactions
from lessons.agreement.transactions.messages import FINAL, PRE_COMMITTED, WorkIs
from lessons.agreement.transactions.study.checks.naive import ThreePhaseBank
from lessons.agreement.transactions.study.checks.scenarios import SWEEPS
from lessons.check import sweep
from lessons.minimal import transactions as minimal
from lessons.node import Client
from lessons.sim import DiskModel, Link, Simulation, Uniform
from lessons.trace import Sent
from tests.effort import LONG

BANKS = ("bank1", "bank2", "bank3", "bank4")
NODES = ("coordinator", *BANKS)


class AlwaysAborts(minimal.Coordinator):
    def commit(self, tx, participants):
        self.broadcast(minimal.Decision(tx, minimal.ABORTED), to=participants)


def test_minimal_sweep_rejects_a_coordinator_that_always_aborts():
    runs = replace(SWEEPS["minimal"], parameters={"design": AlwaysAborts})
    (failure,) = sweep(runs, range(1)).failures
    assert "NonTriviality" in str(failure)


@pytest.mark.extended
@pytest.mark.parametrize("name", ["banks", "crashes", "readers", "votes"])
def test_full_sweeps_reject_banks_that_always_vote_no(name, monkeypatch):
    async def refuse(self, tx, work):
        return "no"

    monkeypatch.setattr(transactions.RecordServer, "vote", refuse)
    assert sweep(SWEEPS[name], range(1)).failures


class Alice(Client):
    async def session(self):
        transfer = await transactions.Transaction.begin(self, "coordinator")
        for bank in BANKS:
            await transfer.read(bank, "x")
            transfer.write(bank, "x", 1)
        await transfer.commit()


def states(sim, banks):
    return {state for bank in banks for state in sim.state[bank].states.values()}


def crash_while_sending(sim, name, rng):
    """Crash a node, and lose its messages in flight to a random set of receivers."""
    for other in NODES:
        if other != name and rng.random() < 0.8:
            sim.faults.cut(name, other)
    sim.faults.crash(name)


def first_pre_commit(seed):
    """Run a transaction until exactly one bank is pre-committed."""
    sim = Simulation(seed, network=Link(Uniform(0.001, 0.003)), disk=DiskModel(keep=0))
    sim.add("coordinator", transactions.ThreePhaseCoordinator, participants=BANKS)
    sim.add(BANKS, ThreePhaseBank, values={"x": 0}, doubt=0.3)
    sim.add("alice", Alice)
    sim.run(0.0005)
    while PRE_COMMITTED not in states(sim, BANKS):
        sim.step()
    sim.faults.crash("alice")
    return sim


@pytest.mark.parametrize("seed", range(8))
def test_survivors_agree_if_only_one_hears_of_the_pre_committed_bank(seed):
    sim = first_pre_commit(seed)
    (ahead,) = (bank for bank in BANKS if PRE_COMMITTED in states(sim, [bank]))
    *survivors, silent = (bank for bank in BANKS if bank != ahead)
    sim.faults.isolate("coordinator")
    sim.faults.crash("coordinator")
    sim.faults.crash(silent)
    sim.run(0.5)  # The banks have not yet given up on the coordinator.

    def replies():
        sent = sim.trace.only(Sent)
        return sum(each.node == ahead and type(each.message) is WorkIs for each in sent)

    before = replies()
    while replies() == before:
        sim.step()
    sim.faults.crash(ahead)
    sim.run(5.0)
    assert states(sim, survivors) in ({"committed"}, {"aborted"})


def interrupted_pre_commit(seed):
    """Crash the coordinator during PreCommit, and banks during termination."""
    rng = Random(seed)
    sim = first_pre_commit(seed)
    crash_while_sending(sim, "coordinator", rng)
    victims = rng.sample(BANKS, rng.randint(1, 4))
    for bank in victims:
        for _ in range(rng.randrange(25)):
            sim.step()
        crash_while_sending(sim, bank, rng)
        if rng.random() < 0.3:
            sim.run(sim.now + 0.004)
            sim.faults.heal()
            sim.faults.restart(bank)
    return sim, [bank for bank in BANKS if bank not in victims]


@pytest.mark.extended
def test_three_phase_commit_neither_blocks_nor_splits_when_nodes_crash():
    outcomes = set()
    for seed in range(2000 if LONG else 80):
        sim, survivors = interrupted_pre_commit(seed)
        sim.run(sim.now + 4.0)
        assert states(sim, survivors) <= set(FINAL), seed
        sim.faults.heal()
        for name in NODES:
            sim.faults.restart(name)
        sim.run(sim.now + 2.0)
        assert len(states(sim, BANKS)) == 1, seed
        outcomes |= states(sim, BANKS)
    assert outcomes == set(FINAL)
