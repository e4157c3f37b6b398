"""A ``Watched…`` class only observes, and does so under a reader's subclass too."""

from __future__ import annotations

import sys
from collections.abc import Callable
from types import FunctionType
from typing import Any

import pytest

from lessons.agreement.paxos.study.checks.workload import WatchedAcceptor
from lessons.chapters import chapters, declaration, is_listing
from lessons.check.sweeps.case import Case
from lessons.minimal.paxos import Accept, Vote
from lessons.minimal.quorums import Replica, Store, Versioned
from lessons.node import Client, Node
from lessons.replication.quorums.study.minimal_scenarios import WatchedReplica
from lessons.sim import DiskModel, Simulation
from lessons.sim.disk import SimDisk
from lessons.sim.observers import SET_UP
from lessons.trace import Sent, Trace
from tests.effort import sampled

SAMPLE = (
    "agreement/locks",
    "agreement/paxos",
    "replication/cache",
    "replication/crdts",
)
each_chapter = pytest.mark.parametrize("chapter", sampled(chapters(), SAMPLE))


def wrapped(kind: type) -> dict[str, Any]:
    """Return the listing's methods that only ``Watched…`` classes override."""
    found = {}
    for name in set(dir(kind)) - set(SET_UP):
        owners = [each for each in kind.__mro__ if name in vars(each)]
        others = [each for each in owners if not each.__name__.startswith("Watched")]
        is_wrapped = others and others[0] is not owners[0]
        if is_wrapped and is_listing(others[0].__module__):
            found[name] = vars(others[0])[name]
    return {name: each for name, each in found.items() if type(each) is FunctionType}


def runs(
    chapter: str, change: Callable[[type], type], checked: bool
) -> list[Simulation]:
    """Run one seed of each listing sweep, with every class of node changed."""
    sweeps = declaration(chapter, "checks.scenarios", "SWEEPS")
    add = Simulation.add

    def add_changed(sim: Simulation, /, names: Any, kind: type, **options: Any) -> None:
        if not checked:
            sim.set_invariants([])
        add(sim, names, change(kind) if wrapped(kind) else kind, **options)

    finished = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Simulation, "add", add_changed)
        for name in declaration(chapter, "checks.scenarios", "LISTING_SWEEPS") or ():
            sim = Case(sweeps[name], 0).build()
            if not checked:
                sim.set_invariants([])
            bases = [base for kind in sim.kinds.values() for base in kind.__mro__]
            if any(base.__name__.startswith("Watched") for base in bases):
                sim.run(sweeps[name].until)
                finished.append(sim)
    return finished


def same(kind: type) -> type:
    return kind


@each_chapter
def test_a_subclass_that_replaces_the_handlers_is_still_observed(chapter: str) -> None:
    def readers(kind: type) -> type:
        return type(kind.__name__, (kind,), wrapped(kind))

    usual, own = runs(chapter, same, True), runs(chapter, readers, True)
    for one, other in zip(usual, own, strict=True):
        assert (
            one.trace.transcript().splitlines() == other.trace.transcript().splitlines()
        )


@each_chapter
def test_the_servers_send_and_store_the_same_without_their_wrappers(
    chapter: str,
) -> None:
    def bare(kind: type) -> type:
        if issubclass(kind, Client):  # A watched client is also the workload.
            return kind
        inert = {"reply": Node.reply, "__module__": kind.__module__, "watched": ()}
        return type(kind.__name__, (kind,), wrapped(kind) | inert)

    def messages(trace: Trace) -> list[object]:
        return [(each.time, each.node, each.message) for each in trace.only(Sent)]

    def disks(sim: Simulation) -> dict[str, object]:
        return {name: each.disk.contents() for name, each in sim.world.machines.items()}

    usual, unwrapped = runs(chapter, same, False), runs(chapter, bare, False)
    for one, other in zip(usual, unwrapped, strict=True):
        assert messages(one.trace) == messages(other.trace)
        assert disks(one) == disks(other)


@each_chapter
def test_no_observer_writes_to_a_disk(
    chapter: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """This includes ``start`` and the clients, which the test above cannot unwrap."""
    change = SimDisk.change
    writers = set()

    def traced(disk: SimDisk, *args: Any) -> None:
        writers.add(sys._getframe(2).f_code.co_qualname)  # The caller of put or write.
        change(disk, *args)

    monkeypatch.setattr(SimDisk, "change", traced)
    runs(chapter, same, False)
    commands = {name for name in writers if ".ask_" in name}  # These inject faults.
    assert not {name for name in writers - commands if name.startswith("Watched")}


@pytest.mark.parametrize(
    ("syncs", "fate", "is_recorded"),
    [(False, "lost", True), (True, "lost", False), (True, "kept", True)],
)
def test_a_vote_stays_on_record_if_it_was_announced_or_stored(
    syncs: bool, fate: str, is_recorded: bool
) -> None:
    class Mine(WatchedAcceptor):
        def save(self, promised: int, vote: Vote | None) -> None:
            self.disk.put("votes", "the reader's own key")
            self.disk.put("state", (promised, vote))
            if syncs:
                self.disk.sync()

    sim = Simulation(0, disk=DiskModel(sync=10.0, keep=float(fate == "kept")))
    sim.add("a1", Mine, learners=["alice"])
    sim.add("alice", Client)
    sim.run(0)
    sim.node("alice").send("a1", Accept(1, "tea"))
    sim.at(5.0).restart("a1")
    sim.run()
    assert sim.state["a1"].votes == ((Vote(1, "tea"),) if is_recorded else ())


def test_each_way_of_calling_the_parent_runs_every_version_once() -> None:
    calls = []

    class Replaces(WatchedReplica):
        def on_store(self, sender: str, request: Store) -> None:
            calls.append("replaces")
            Replica.on_store(self, sender, request)

    class Extends(Replaces):
        def on_store(self, sender: str, request: Store) -> None:
            calls.append("extends")
            super().on_store(sender, request)

    class ByName(WatchedReplica):
        def on_store(self, sender: str, request: Store) -> None:
            calls.append("by name")
            WatchedReplica.on_store(self, sender, request)

    item = Versioned(1, "alice", "tea")
    for kind in (Extends, ByName):
        sim = Simulation(0)
        sim.add("r1", kind)
        sim.add("alice", Client)
        sim.run(0)
        sim.node("alice").send("r1", Store(item))
        sim.run()
        assert sim.state["r1"].item == item
    assert calls == ["extends", "replaces", "by name"]
