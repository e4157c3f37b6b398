"""The minimal types obey the merge laws, and the minimal replica converges."""

from __future__ import annotations

from functools import partial
from itertools import product
from typing import Any

import pytest

from lessons.chapters import declaration
from lessons.check import sweep
from lessons.minimal.crdts import LWWRegister, ORSet, TombstoneSet
from lessons.replication.crdts.study.checks.naive import UnionSet
from lessons.replication.crdts.study.checks.scenarios import (
    MINIMAL_TYPES,
    EventualConvergence,
    converged,
    merges_something,
    minimal_trial,
    phones,
    random_exchanges,
    shopping,
)
from lessons.trace import Changed, Sent
from tests.edits import defined_on_page, edited


def states_of(crdt: type, seed: int) -> list[tuple[str, Any]]:
    trace = minimal_trial(seed, crdt).run(until=2.0)
    changes = trace.only(Changed)
    return [(e.node, e.after["crdt"]) for e in changes if "crdt" in e.after]


@pytest.mark.parametrize("crdt", MINIMAL_TYPES)
def test_merge_obeys_the_three_laws_on_reachable_states(crdt: type) -> None:
    states = [state for _, state in states_of(crdt, seed=1)][::2][:14]
    assert len(states) > 5
    for x, y, z in product(states, repeat=3):
        assert x.merge(x) == x
        assert x.merge(y) == y.merge(x)
        assert x.merge(y).merge(z) == x.merge(y.merge(z))


@pytest.mark.parametrize("crdt", MINIMAL_TYPES)
def test_each_state_of_a_replica_includes_its_previous_one(crdt: type) -> None:
    previous: dict[str, Any] = {}
    for name, state in states_of(crdt, seed=2):
        assert previous.get(name, state).merge(state) == state
        previous[name] = state


def test_the_sweep_detects_a_set_merged_by_union() -> None:
    build = partial(minimal_trial, crdt=UnionSet)
    assert sweep(build, range(3), until=6.0, final_checks=EventualConvergence).failures


@pytest.mark.parametrize("crdt", [TombstoneSet, ORSet])
def test_a_removed_element_stays_removed(crdt: type) -> None:
    sim = shopping(crdt)
    sim.run(until=0.7)
    assert converged(sim)
    assert sim.state["bob"].value == {"eggs", "tea"}


@pytest.mark.parametrize("crdt", [TombstoneSet, ORSet])
def test_an_addition_wins_over_a_concurrent_removal(crdt: Any) -> None:
    shared = crdt().add("alice", "milk")
    assert shared.remove("milk").merge(shared.add("bob", "milk")).value == {"milk"}


def test_a_write_replaces_any_value_that_it_has_seen() -> None:
    first = LWWRegister().write("bob", "old")
    assert first.merge(first.write("alice", "new")).value == "new"


def test_a_restarted_replica_does_not_reuse_a_dot() -> None:
    sim = phones(
        ORSet,
        "0.1 alice add milk; 0.2 alice send bob; 0.3 crash alice; 0.4 restart alice; "
        "0.5 alice add tea; 0.6 alice send bob",
    )
    sim.run(until=0.7)
    assert sim.state["bob"].value == {"milk", "tea"}


def test_the_traffic_exercise_imports_the_names_that_its_task_uses() -> None:
    answer = defined_on_page("crdts", "bytes_per_update")
    assert {"Sent", "Changed", "Merge"} <= set(answer.__globals__)


def test_the_observer_lets_equal_replicas_stop_answering_each_other() -> None:
    old = "if merged != self.state:"
    answer = "if merged != gossip.state: self.send(sender, Gossip(merged))"
    plain = len(minimal_trial(0).run(until=3.0).only(Sent))
    with edited("crdts", "Replica.on_gossip", old, f"{answer}\n        {old}"):
        build = declaration("replication/crdts", "checks.scenarios", "minimal_trial")
        assert plain < len(build(0).run(until=3.0).only(Sent)) <= 3 * plain


def test_a_merge_that_changes_nothing_does_not_count_as_work(monkeypatch):
    def idleness():
        sim = random_exchanges(0)
        sim.set_invariants(())
        sim.run(1.0)
        return merges_something(sim), type(sim.state.watching("crdt")[0].crdt)

    problem, crdt = idleness()
    assert problem is None
    monkeypatch.setattr(crdt, "merge", lambda self, other: self)
    problem, _ = idleness()
    assert problem
