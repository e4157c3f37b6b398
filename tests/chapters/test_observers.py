"""A ``Watched…`` class only observes, and does so under a reader's subclass too."""

from __future__ import annotations

from collections.abc import Callable
from types import FunctionType
from typing import Any

import pytest

from lessons.chapters import chapters, declaration, is_listing
from lessons.check.sweeps.case import Case
from lessons.minimal.quorums import Replica, Store, Versioned
from lessons.node import Client, Node
from lessons.replication.quorums.study.minimal_scenarios import WatchedReplica
from lessons.sim import Simulation
from lessons.sim.observers import SET_UP
from lessons.trace import Sent, Trace
from tests.effort import LONG

SAMPLE = ("agreement/locks", "agreement/paxos", "replication/cache")
each_chapter = pytest.mark.parametrize("chapter", chapters() if LONG else SAMPLE)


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


def runs(chapter: str, change: Callable[[type], type], checked: bool) -> list[Trace]:
    """Run one seed of each listing sweep, with every class of node changed."""
    sweeps = declaration(chapter, "checks.scenarios", "SWEEPS")
    add = Simulation.add

    def add_changed(sim: Simulation, /, names: Any, kind: type, **options: Any) -> None:
        if not checked:
            sim.set_invariants([])
        add(sim, names, change(kind) if wrapped(kind) else kind, **options)

    traces = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Simulation, "add", add_changed)
        for name in declaration(chapter, "checks.scenarios", "LISTING_SWEEPS") or ():
            sim = Case(sweeps[name], 0).build()
            if not checked:
                sim.set_invariants([])
            if any(map(wrapped, (b for k in sim.kinds.values() for b in k.__mro__))):
                traces.append(sim.run(sweeps[name].until))
    return traces


def same(kind: type) -> type:
    return kind


@each_chapter
def test_a_subclass_that_replaces_the_handlers_is_still_observed(chapter: str) -> None:
    def readers(kind: type) -> type:
        return type(kind.__name__, (kind,), wrapped(kind))

    usual, own = runs(chapter, same, True), runs(chapter, readers, True)
    for one, other in zip(usual, own, strict=True):
        assert one.transcript().splitlines() == other.transcript().splitlines()


@each_chapter
def test_the_servers_send_the_same_messages_without_their_wrappers(
    chapter: str,
) -> None:
    def bare(kind: type) -> type:
        if issubclass(kind, Client):  # A watched client is also the workload.
            return kind
        inert = {"reply": Node.reply, "__module__": kind.__module__, "watched": ()}
        return type(kind.__name__, (kind,), wrapped(kind) | inert)

    def messages(trace: Trace) -> list[object]:
        return [(each.time, each.node, each.message) for each in trace.only(Sent)]

    usual, unwrapped = runs(chapter, same, False), runs(chapter, bare, False)
    for one, other in zip(usual, unwrapped, strict=True):
        assert messages(one) == messages(other)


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
