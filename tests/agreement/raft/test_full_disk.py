"""A server whose disk is full or corrupt acknowledges only durable state."""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise
from typing import Any

import pytest

from lessons.agreement.raft import Propose, Raft, Refused
from lessons.agreement.raft.messages import (
    AppendEntriesResponse,
    RequestVote,
    TimeoutNow,
)
from lessons.agreement.raft.storage import Storage
from lessons.agreement.raft.study.checks.audit import Ledger
from lessons.agreement.raft.study.checks.invariants import leader_of
from lessons.agreement.raft.study.checks.workload import CommandWriter, Operator, Reader
from lessons.sim import Constant, DiskModel, Link, Simulation
from lessons.trace import Faulted
from tests.agreement.raft.stage import QUIET, Stage, append, entries, piece
from tests.agreement.raft.test_storage import filling

#: Who says what to the server, one after the other: it votes, follows, overwrites,
#: commits, compacts and installs.
CONVERSATION: list[tuple[str, Any]] = [
    ("n2", RequestVote(1, 0, 0)),
    ("n2", append(1, 0, 0, *entries(1, 1, 1))),
    ("n3", append(2, 1, 1, *entries(2, 2, start=2), commit=2)),
    ("n2", RequestVote(4, 3, 2)),
    ("n2", append(4, 3, 2, *entries(4, 4, start=4), commit=5)),
    ("n3", piece(5, 9, 5, 0, b"theirs", True)),
    ("n3", append(5, 9, 5, *entries(5, start=10), commit=10)),
    ("n2", RequestVote(6, 10, 5)),
]
OPTIONS = replace(QUIET, compact_after=4)


def full_at(stage: Stage, at: int) -> Any:
    """Let write number ``at`` of the server fail, once."""
    disk = filling(stage.server.disk, at)
    stage.server.storage = Storage(disk)
    stage.server.storage.load()
    return disk


def told(stage: Stage) -> tuple[Any, ...]:
    """What must not be forgotten."""
    server = stage.server
    return (
        server.term,
        server.voted_for,
        server.log.base,
        server.log.entries,
        server.snapshot,
    )


def writes() -> int:
    """How many writes the conversation takes."""
    stage = Stage(options=OPTIONS, machine=Ledger)
    disk = full_at(stage, 10**6)
    for sender, message in CONVERSATION:
        stage.say(sender, message)
    done: int = disk.done
    return done


@pytest.mark.parametrize("at", range(writes()))
def test_memory_and_disk_agree_after_a_failed_write(at: int) -> None:
    stage = Stage(options=OPTIONS, machine=Ledger, disk=DiskModel(keep=0.0))
    full_at(stage, at)
    for sender, message in CONVERSATION:
        stage.say(sender, message)
    before = told(stage)
    stage.crash()
    assert told(stage) == before


def promises(answers: list[Any]) -> list[Any]:
    """The answers, without those that only say who leads."""
    return [
        each
        for each in answers
        if getattr(each, "success", getattr(each, "done", True))
    ]


@pytest.mark.parametrize("at", range(writes()))
def test_a_message_that_cannot_be_persisted_is_treated_as_lost(at: int) -> None:
    stage, undisturbed = (
        Stage(options=OPTIONS, machine=Ledger),
        Stage(options=OPTIONS, machine=Ledger),
    )
    disk = full_at(stage, at)
    for sender, message in CONVERSATION:
        expected, answers, was_full = (
            undisturbed.say(sender, message),
            stage.say(sender, message),
            disk.done > at,
        )
        taken = AppendEntriesResponse(
            stage.server.term, True, stage.server.log.last_index, 0
        )  # the first entries of a batch may fit
        assert answers == expected or (was_full and promises(answers) in ([], [taken]))
        if answers != expected:
            assert stage.say(sender, message) == expected  # it is sent again
    assert told(stage)[:2] == told(undisturbed)[:2]
    assert stage.server.machine.commands == undisturbed.server.machine.commands


def test_a_new_term_is_durable_before_the_reply_even_if_entries_do_not_fit() -> None:
    stage = Stage(disk=DiskModel(keep=0.0))
    stage.say("n2", append(1, 0, 0))
    full_at(stage, 1)
    assert stage.say("n3", append(5, 0, 0, *entries(5))) == [
        AppendEntriesResponse(5, False, 0, 0)
    ]
    answers = stage.say("n2", append(1, 0, 0))
    stage.crash()
    assert answers == [AppendEntriesResponse(5, False, 0, 0)] and stage.server.term == 5


def test_a_leader_with_a_full_disk_transfers_to_an_up_to_date_follower() -> None:
    stage = Stage(machine=Ledger)
    stage.lead(term=1)
    stage.say("n3", AppendEntriesResponse(1, True, 1, 0))
    stage.sim.faults.limit_disk("n1", 0)
    (answer,) = stage.say("alice", Propose("y"))
    assert isinstance(answer, Refused)
    assert (stage.heard("n2", TimeoutNow), stage.heard("n3", TimeoutNow)) == (
        [],
        [TimeoutNow(1)],
    )


NAMES = ("n1", "n2", "n3")
COMMANDS = tuple(f"{number:>100}" for number in range(200))


def served(
    capacity: dict[str, int], at: float = 0, restart: bool = False
) -> list[float]:
    """When commands were done, on servers whose disks have this many bytes from the
    second ``at`` on.
    """
    sim = Simulation(5, network=Link(Constant(0.002)), disk=DiskModel(sync=0.001))
    sim.add(NAMES, Raft, voters=NAMES)
    sim.add("alice", CommandWriter, servers=NAMES, commands=COMMANDS)
    for name, size in capacity.items():
        sim.at(at).limit_disk(name, size)
    if restart:
        for name in NAMES:
            sim.at(6).restart(name)
    return [
        each.returned
        for each in sim.run(until=12).history()
        if each.outcome == "ok" and each.returned
    ]


@pytest.mark.extended
@pytest.mark.parametrize("full", NAMES)
def test_as_long_as_a_majority_has_disk_space_its_clients_are_served(full: str) -> None:
    assert len(served({full: 0}, at=1)) == len(COMMANDS)


def test_followers_with_full_disks_still_confirm_the_leader_for_reads() -> None:
    sim = Simulation(5, network=Link(Constant(0.002)), disk=DiskModel(sync=0.001))
    sim.add(NAMES, Raft, voters=NAMES)
    sim.add("alice", CommandWriter, servers=NAMES, commands=COMMANDS)
    sim.add("bob", Reader, servers=NAMES, times=2000)
    sim.run(until=1)
    leader = leader_of(sim.state)
    for name in {*NAMES} - {leader}:
        sim.faults.limit_disk(name, 0)
    reads = [
        each
        for each in sim.run(until=5).history()
        if each.client == "bob" and each.outcome == "ok"
    ]
    assert leader_of(sim.state) == leader
    assert (
        max(
            later.returned - each.returned
            for each, later in pairwise(reads)
            if later.returned
        )
        < 0.5
    )


def test_an_early_snapshot_frees_disk_space_and_survives_a_restart() -> None:
    assert len(served(dict.fromkeys(NAMES, 10_000), restart=True)) == len(COMMANDS)


def test_a_follower_catches_up_though_its_disk_is_smaller_than_a_batch() -> None:
    sim = Simulation(5, network=Link(Constant(0.002)))
    sim.add(NAMES, Raft, voters=NAMES)
    sim.add("alice", CommandWriter, servers=NAMES, commands=COMMANDS[:70])
    sim.at(0).limit_disk("n3", 5000)
    sim.at(0.01).crash("n3")
    sim.at(2).restart("n3")
    sim.run(until=4)
    assert sim.state["n3"].last_applied == sim.state["n1"].last_applied > 70


@pytest.mark.parametrize("clients", [("alice", "bob"), ("bob", "alice")])
def test_a_command_that_is_too_large_for_the_disk_does_not_spoil_its_batch(
    clients: tuple[str, str],
) -> None:
    sim = Simulation(5, network=Link(Constant(0.002)), disk=DiskModel(capacity=20_000))
    sim.add(NAMES, Raft, voters=NAMES)
    sim.add(clients, Operator, servers=NAMES)
    for user in clients:
        sim.at(1).ask(user, "propose", ["finds the leader"])
        sim.at(2).ask(user, "propose", ["x" * 30_000 if user == "alice" else "small"])
    outcomes = {each.client: each.outcome for each in sim.run(until=4).history()}
    assert outcomes == {"alice": "fail", "bob": "ok"}


def test_a_leader_serves_reads_even_if_all_disks_are_full() -> None:
    sim = Simulation(5, network=Link(Constant(0.002)))
    sim.add(
        NAMES, Raft, voters=NAMES, machine=Ledger
    )  # its state is as long as its log
    sim.add("alice", CommandWriter, servers=NAMES, commands=COMMANDS)
    sim.add("bob", Reader, servers=NAMES, times=2000)
    for name in NAMES:
        sim.at(0).limit_disk(name, 10_000)
    reads = [
        each
        for each in sim.run(until=12).history()
        if each.client == "bob" and each.outcome == "ok"
    ]
    late = [each for each in reads if each.called > 6]
    assert len(late) > 30


def test_a_snapshot_is_postponed_while_the_disk_is_full() -> None:
    stage = Stage(options=OPTIONS, machine=Ledger)
    stage.say("n2", append(1, 0, 0, *entries(*[1] * 5)))
    stage.sim.faults.limit_disk("n1", 0)
    stage.say("n2", append(1, 5, 1, commit=4))
    assert (stage.server.last_applied, stage.server.base, len(stage.terms)) == (4, 0, 5)
    stage.sim.faults.limit_disk("n1", None)
    stage.say("n2", append(1, 5, 1, commit=5))
    assert (stage.server.last_applied, stage.server.base, len(stage.terms)) == (5, 5, 0)


def test_a_follower_with_a_full_disk_ignores_timeout_now() -> None:
    stage = Stage()
    stage.say("n2", append(3, 0, 0))
    stage.sim.faults.limit_disk("n1", 0)
    assert stage.say("n2", TimeoutNow(3))[1:] == []
    assert (stage.server.role.value, stage.server.term) == ("follower", 3)


@pytest.mark.parametrize("offset", [0, 9, 30, 4000])
def test_a_corrupt_server_stops_with_an_error_and_the_others_continue(
    offset: int,
) -> None:
    sim = Simulation(5, network=Link(Constant(0.002)), disk=DiskModel(sync=0.001))
    sim.add(NAMES, Raft, voters=NAMES)
    sim.add("alice", CommandWriter, servers=NAMES, commands=COMMANDS)
    sim.at(1.0).corrupt_disk("n1", "raft.log", offset)
    sim.at(1.0).restart("n1")
    trace = sim.run(until=6)
    (found,) = [event for event in trace.only(Faulted) if event.name == "found_damage"]
    assert (
        found.args["file"] == "raft.log"
        and found.args["place"] <= offset < found.args["place"] + 200
    )
    assert sim.active_faults == ("n1 is down",) and sim.state["alice"].confirmed == len(
        COMMANDS
    )
