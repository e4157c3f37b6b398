"""The client invariants detect lost acknowledged writes and stale reads."""

from __future__ import annotations

import pytest

from lessons.agreement.raft import (
    Entry,
    EntryType,
    NotLeader,
    ProposalOutcomeUnknown,
    ProposalResult,
    ProposalSuperseded,
    Propose,
    Refused,
)
from lessons.agreement.raft.messages import ClientResponse
from lessons.agreement.raft.study.checks.invariants import (
    AcknowledgedWritesSurvive,
    NoStaleReads,
)
from lessons.agreement.raft.study.checks.scenarios import raft_run
from lessons.agreement.raft.study.checks.workload import CommandWriter
from lessons.node import Node
from lessons.sim import NodeState, Simulation, State
from lessons.trace import Changed
from tests.agreement.raft.test_safety_properties import server, verdicts, world

X, Y = Entry(1, EntryType.COMMAND, "x"), Entry(2, EntryType.COMMAND, "y")


def user(
    name: str,
    acknowledged: tuple[int, str] = (0, ""),
    reads: int = 0,
    read: tuple[int, int, str] = (0, 0, ""),
) -> NodeState:
    """A user as it shows itself."""
    state = NodeState(
        name, "RaftClient", {"acknowledged": acknowledged, "reads": reads, "read": read}
    )
    state.up = True
    return state


def committed(*entries: Entry, commit: int | None = None) -> NodeState:
    """A server with these entries, all of them committed unless said otherwise."""
    return server(
        "n1", log=entries, commit_index=len(entries) if commit is None else commit
    )


# Confirmed


@pytest.mark.parametrize(
    ("entries", "commit", "broken"),
    [
        ((X,), 1, False),
        ((Y,), 1, True),
        ((Y,), 0, False),
        ((), 0, False),
        ((Entry(2, EntryType.NOOP),), 1, True),
    ],
)
def test_committing_another_entry_violates_an_acknowledgement(
    entries: tuple[Entry, ...], commit: int, broken: bool
) -> None:
    now = world(
        user("alice", acknowledged=(1, "x")), committed(*entries, commit=commit)
    )
    assert verdicts(AcknowledgedWritesSurvive, now) == [broken]


def test_acknowledgements_are_checked_against_earlier_commits() -> None:
    acknowledged, then = (
        world(user("alice", acknowledged=(1, "x"))),
        user("alice", acknowledged=(2, "y")),
    )
    assert verdicts(
        AcknowledgedWritesSurvive, acknowledged, world(then, committed(Y, Y))
    ) == [
        False,
        True,
    ]
    assert verdicts(
        AcknowledgedWritesSurvive,
        world(committed(Y)),
        world(server("n2"), user("alice", acknowledged=(1, "x"))),
    ) == [False, True]


def test_acknowledgements_to_all_clients_are_checked() -> None:
    one, other = (
        user("alice", acknowledged=(1, "x")),
        user("bob", acknowledged=(1, "y")),
    )
    assert verdicts(
        AcknowledgedWritesSurvive, world(one, other), world(one, other, committed(X))
    ) == [
        False,
        True,
    ]
    assert verdicts(
        AcknowledgedWritesSurvive, world(one, other), world(one, other, committed(Y))
    ) == [
        False,
        True,
    ]


# Fresh reads


def fresh(*moments: State) -> bool:
    """Whether no moment breaks the rule."""
    return not any(verdicts(NoStaleReads, *moments))


TOLD = user("alice", acknowledged=(3, "x"))


@pytest.mark.parametrize(("index", "kept"), [(2, False), (3, True), (4, True)])
def test_a_read_must_see_all_writes_acknowledged_before_it_began(
    index: int, kept: bool
) -> None:
    begun, ended = user("bob", reads=1), user("bob", reads=1, read=(1, index, ""))
    assert (
        fresh(world(TOLD, user("bob")), world(TOLD, begun), world(TOLD, ended)) is kept
    )


def test_a_read_may_miss_a_concurrent_write() -> None:
    begun, ended = user("bob", reads=1), user("bob", reads=1, read=(1, 0, ""))
    assert fresh(world(user("alice"), begun), world(TOLD, begun), world(TOLD, ended))


def test_a_client_must_read_its_own_writes() -> None:
    moments = [
        user("alice", acknowledged, reads, read)
        for acknowledged, reads, read in (
            ((0, ""), 0, (0, 0, "")),
            ((3, "x"), 1, (0, 0, "")),
            ((3, "x"), 1, (1, 2, "")),
        )
    ]
    assert not fresh(*map(world, moments))


def test_concurrent_reads_are_checked_against_their_own_start_times() -> None:
    first, both = user("bob", reads=1), user("bob", reads=2)
    before = (world(user("alice"), first), world(TOLD, both))
    assert fresh(*before, world(TOLD, user("bob", reads=2, read=(1, 0, ""))))
    assert not fresh(*before, world(TOLD, user("bob", reads=2, read=(2, 0, ""))))


def test_a_new_client_has_no_previous_read() -> None:
    assert fresh(world(TOLD), world(TOLD, user("bob")), world(TOLD, user("bob")))


# Users


def test_clients_expose_their_last_write_and_read() -> None:
    sim = raft_run(1, commands=3, reads=40)
    trace = sim.run(3.0)
    told = [
        event.after["acknowledged"]
        for event in trace.only(Changed, node="alice")
        if "acknowledged" in event.after
    ]
    read = [
        event.after["read"]
        for event in trace.only(Changed, node="bob")
        if "read" in event.after
    ]
    assert [text for _, text in told] == ["", "a1", "a2", "a3"]
    assert sim.state["bob"].reads == 40 and len(read) > 10
    assert all(
        number <= 40 and text in ("", "a1", "a2", "a3") for number, _, text in read
    )


class Oracle(Node):
    """Answers each proposal with the next of these."""

    def __init__(self, answers: tuple[ClientResponse, ...]) -> None:
        self.answers = iter(answers)

    def on_propose(self, client: str, propose: Propose) -> None:
        self.reply(next(self.answers))


def test_clients_record_both_known_and_unknown_outcomes() -> None:
    sim = Simulation(1)
    answers = (
        NotLeader(None),
        Refused("full"),
        ProposalSuperseded(2),
        ProposalOutcomeUnknown(3),
        ProposalResult(4, ""),
    )
    sim.add("n1", Oracle, answers=answers)
    sim.add("alice", CommandWriter, servers=("n1",), commands=("x",))
    history = sim.run(2.0).history()
    assert [operation.outcome for operation in history] == [
        "fail",
        "fail",
        "fail",
        "unknown",
        "ok",
    ]
