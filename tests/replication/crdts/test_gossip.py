"""State-based and delta-state anti-entropy."""

from __future__ import annotations

from itertools import count
from pathlib import Path
from typing import Any

import pytest

from lessons.check import assert_invariants
from lessons.node import Client, ErrorReply, RequestId
from lessons.replication.crdts.codec import KINDS, dumps
from lessons.replication.crdts.counters import GCounter
from lessons.replication.crdts.errors import BadState
from lessons.replication.crdts.gossip import DeltaGossip, Merge, StateGossip
from lessons.replication.crdts.orset import ORSet
from lessons.replication.crdts.replica import ApplyUpdate, Updated
from lessons.replication.crdts.study.checks.scenarios import (
    INVARIANTS,
    NAMES,
    NEMESIS,
    NETWORK,
    converged,
    crdt_run,
)
from lessons.replication.crdts.updates import perform
from lessons.sim import Constant, DiskModel, Link, Nemesis, Simulation
from lessons.trace import Noted, Sent

EVERY = list(KINDS)
TIMESTAMPS = count(1)
GOLDEN = Path(__file__).with_name("golden")
CALM = Link(Constant(0.01))


def sweep(node: Any, seeds: range, nemesis: Nemesis = NEMESIS) -> None:
    """Check the invariants and convergence, with a different type for each seed."""
    for seed in seeds:
        kind = EVERY[seed % len(EVERY)]
        sim = crdt_run(seed, node, kind, nemesis=nemesis)
        assert_invariants(sim.run(until=6))
        assert converged(sim), f"seed {seed}, {kind}"


@pytest.mark.extended
def test_state_gossip_converges_under_random_faults() -> None:
    sweep(StateGossip, range(len(EVERY)))


@pytest.mark.extended
def test_five_replicas_converge_under_every_kind_of_fault() -> None:
    everything = Nemesis(every=0.15, duration=0.3)
    for seed in range(6):
        sim = crdt_run(
            seed,
            DeltaGossip,
            "or-set",
            names=("a", "b", "c", "d", "e"),
            nemesis=everything,
        )
        assert_invariants(sim.run(until=8))
        assert converged(sim), f"seed {seed}"


def test_a_single_replica_works_without_peers() -> None:
    sim = crdt_run(1, DeltaGossip, "text", names=("alice",))
    assert_invariants(sim.run(until=5))
    assert len(sim.state["alice"].log) == 5


SCRIPT = {
    "alice": ((0.10, "add", ("milk",)), (0.50, "remove", ("milk",))),
    "bob": ((0.52, "add", ("milk",)),),
}


@pytest.mark.parametrize("node", [StateGossip, DeltaGossip])
def test_transcript_matches_the_golden_file(node: Any) -> None:
    sim = crdt_run(
        7, node, "or-set", names=("alice", "bob"), network=CALM, script=SCRIPT
    )
    transcript = assert_invariants(sim.run(until=1)).transcript() + "\n"
    assert sim.state["alice"].value == sim.state["bob"].value == {"milk"}
    path = GOLDEN / f"{node.__name__.lower()}.txt"
    assert transcript == path.read_text(encoding="utf8")


def test_a_delta_is_resent_until_it_is_acknowledged() -> None:
    sim = crdt_run(
        1,
        DeltaGossip,
        "g-counter",
        names=("alice", "bob"),
        network=CALM,
        script={"alice": ((0.0, "increment", ()),)},
    )
    sim.at(0.05).partition(["alice"], ["bob"])
    sim.at(0.45).heal()
    trace = assert_invariants(sim.run(until=3))
    assert converged(sim)
    sent = [event for event in trace.only(Sent) if isinstance(event.message, Merge)]
    assert len(sent) >= 4 and max(event.time for event in sent) < 1


def test_deltas_are_small_and_the_whole_state_is_sent_after_a_crash() -> None:
    script = {
        "alice": tuple(
            (0.02 * number, "add", (f"thing {number}",)) for number in range(40)
        )
    }
    sim = crdt_run(
        1, DeltaGossip, "or-set", names=("alice", "bob"), network=CALM, script=script
    )
    sim.at(1.5).crash("alice")
    sim.at(1.6).restart("alice")
    trace = assert_invariants(sim.run(until=1.55))
    sizes = [
        len(event.message.state)
        for event in trace.only(Sent, node="alice")
        if isinstance(event.message, Merge)
    ]
    whole = len(dumps(sim.node("bob").state))  # type: ignore[attr-defined]
    assert max(sizes) < whole / 3
    trace = assert_invariants(sim.run(until=3))
    later = [
        e
        for e in trace.only(Sent, node="alice")
        if isinstance(e.message, Merge) and e.time > 1.6
    ]
    assert len(later[0].message.state) == whole


def request(name: str, args: tuple[Any, ...]) -> ApplyUpdate:
    return ApplyUpdate(RequestId("client", next(TIMESTAMPS)), name, args)


class User(Client):
    """Sends requests to Alice one at a time, and collects the replies."""

    def __init__(self, asks: tuple[Any, ...]) -> None:
        self.asks = asks

    async def session(self) -> None:
        self.answers = [await self.call("alice", ask) for ask in self.asks]


class LoggingGossip(DeltaGossip):
    keeps_log = True


def asked(
    *asks: ApplyUpdate, of: str = "or-set", disk: DiskModel | None = None
) -> tuple[Simulation, list[Any]]:
    sim = Simulation(1, network=CALM, disk=disk, invariants=INVARIANTS)
    sim.add("alice", LoggingGossip, of=of)
    sim.add("user", User, asks=asks)
    assert_invariants(sim.run(until=2))
    return sim, sim.node("user").answers  # type: ignore[attr-defined]


def test_a_client_gets_an_acknowledgement_or_an_error() -> None:
    sim, answers = asked(
        request("add", ("milk",)),
        request("remove", ("beer",)),
        request("drink", ()),
        request("add", ()),
        request("add", ("tea",)),
    )
    assert answers[0] == Updated(1) and answers[4] == Updated(2)
    assert [answer.detail for answer in answers[1:3]] == [
        "element is 'beer': it is not in the set",
        "name is 'drink': or-set supports add, remove",
    ]
    assert isinstance(answers[3], ErrorReply) and answers[3].detail.startswith(
        "args is []: they do not fit add"
    )
    assert (
        sim.state["alice"].value == {"milk", "tea"} and len(sim.state["alice"].log) == 2
    )


@pytest.mark.parametrize("name", [None, ["increment"], "drink"])
def test_an_unknown_update_name_is_rejected(name: Any) -> None:
    counter = GCounter()
    with pytest.raises(BadState, match=r"name is .*: g-counter supports increment"):
        perform(counter, "alice", name, ())
    assert counter == GCounter()


@pytest.mark.parametrize("of", ["text", "graph-text"])
def test_a_deletion_at_an_invalid_position_is_rejected(
    of: str,
) -> None:
    sim, answers = asked(
        request("insert", (0, "abc")),
        request("delete", ("b", 1)),
        request("delete", (1, 1)),
        of=of,
    )
    assert answers[0] == Updated(1) and answers[2] == Updated(2)
    assert answers[1].detail == "position is 'b', count is 1: the text has 3 characters"
    assert sim.state["alice"].value == "ac" and sim.state["alice"].log[-1].args == (
        1,
        1,
        "b",
    )


def test_an_increment_that_overflows_the_digit_limit_is_rejected() -> None:
    sim, answers = asked(
        request("increment", (10**999,)),
        request("increment", (9 * 10**999,)),
        of="g-counter",
    )
    assert answers[0] == Updated(1) and "1,000 digits at most" in answers[1].detail
    assert sim.state["alice"].value == 10**999


def test_a_full_disk_rejects_the_update_and_changes_nothing() -> None:
    sim, answers = asked(request("add", ("milk",)), disk=DiskModel(capacity=10))
    assert (
        isinstance(answers[0], ErrorReply)
        and "disk of alice is full" in answers[0].detail
    )
    assert sim.state["alice"].value == set() and sim.state["alice"].seen == {}


@pytest.mark.extended
def test_updates_survive_a_crash_at_any_moment() -> None:
    for moment in range(60):
        sim = crdt_run(
            1,
            DeltaGossip,
            "g-counter",
            names=("alice", "bob"),
            network=CALM,
            updates=6,
            max_pause=0.05,
        )
        sim.at(0.005 * moment).crash("alice")
        sim.at(0.005 * moment + 0.02).restart("alice")
        assert_invariants(sim.run(until=3))
        assert converged(sim)


class Stranger(Client):
    """Sends Alice invalid states."""

    def __init__(self, states: tuple[str, ...]) -> None:
        self.states = states

    async def session(self) -> None:
        for state in self.states:
            self.send("alice", Merge(state, (("carol", 9),), 1))
            await self.sleep(0.1)


def test_an_invalid_state_is_rejected_and_changes_nothing() -> None:
    states = (
        "",
        "{",
        dumps(GCounter({"carol": 3})),
        dumps(ORSet()).replace("{}", '{"carol":-1}'),
    )
    sim = Simulation(1, network=CALM, invariants=INVARIANTS)
    sim.add("alice", DeltaGossip, of="or-set")
    sim.add("carol", Stranger, states=states)
    trace = assert_invariants(sim.run(until=1))
    notes = trace.only(Noted, node="alice")
    assert len(notes) == 4 and all(note.text == "rejects a state" for note in notes)
    assert sim.state["alice"].value == set() and sim.state["alice"].seen == {}


@pytest.mark.extended
@pytest.mark.parametrize(
    ("kind", "left"), [("tagged-set", "tombstones"), ("text", "deleted")]
)
def test_tombstones_are_purged_once_they_are_stable(kind: str, left: str) -> None:
    forgot = 0
    for seed in range(8):
        sim = crdt_run(
            seed, StateGossip, kind, updates=8, max_pause=0.2, nemesis=NEMESIS
        )
        trace = assert_invariants(sim.run(until=8))
        assert converged(sim)
        notes = [note for note in trace.only(Noted) if note.text == "purges tombstones"]
        forgot += len(notes)
        if kind == "tagged-set":
            assert all(not getattr(sim.node(name).state, left) for name in NAMES), (
                f"seed {seed}"
            )  # type: ignore[attr-defined]
    assert forgot > 8


def test_a_partitioned_replica_delays_purging_and_revives_nothing() -> None:
    script = {
        "alice": (
            (0.1, "add", ("milk",)),
            (1.0, "remove", ("milk",)),
            (1.2, "add", ("tea",)),
        ),
        "carol": ((1.5, "add", ("jam",)),),
    }
    sim = crdt_run(3, StateGossip, "tagged-set", network=NETWORK, script=script)
    sim.at(0.9).isolate("carol")
    sim.at(4.0).heal()
    assert_invariants(sim.run(until=3.9))
    assert sim.node("alice").state.tombstones == {("alice", 1)}  # type: ignore[attr-defined]
    assert_invariants(sim.run(until=8))
    assert converged(sim) and sim.state["carol"].value == {"tea", "jam"}
    assert sim.node("alice").state.tombstones == set()  # type: ignore[attr-defined]
