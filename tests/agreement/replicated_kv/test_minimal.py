"""The minimal store, its naive variants, and the chapter's worked examples."""

from __future__ import annotations

from dataclasses import replace

import pytest

from lessons.agreement import replicated_kv as full
from lessons.agreement.replicated_kv.cluster_time import ClusterClock
from lessons.agreement.replicated_kv.study import minimal_scenarios as scenarios
from lessons.agreement.replicated_kv.study.checks.invariants import linearizability
from lessons.agreement.replicated_kv.study.minimal_naive import (
    LocalReads,
    NoSavedResults,
    NoSessions,
)
from lessons.check import sweep
from lessons.minimal.replicated_kv import Command, KVServer, Store


def test_invalid_command_changes_nothing() -> None:
    store = Store()
    assert store.execute(Command("put", ["x"])) == "invalid command"
    assert store.data == {}


def test_retry_is_executed_twice_only_without_sessions() -> None:
    violation = scenarios.lost_response(NoSessions).run(0.5).violation
    assert violation is not None and violation.invariant == "ExactlyOnce"
    sim = scenarios.lost_response(KVServer)
    assert sim.run(0.5).violation is None
    assert len(sim.state["n1"].commands) == 3
    assert sim.state["n1"].contents == (("list", "eggs milk "),)


@pytest.mark.parametrize(
    ("design", "result"), [(KVServer, True), (NoSavedResults, False)]
)
def test_new_leader_repeats_the_result(design: type[KVServer], result: bool) -> None:
    trace = scenarios.failover(design, "cas", "owner", None, "alice").run(0.7)
    assert trace.history()[0].value is result
    assert bool(linearizability(trace)) is result


@pytest.mark.parametrize(("design", "value"), [(KVServer, "2"), (LocalReads, "1")])
def test_read_at_a_deposed_leader(design: type[KVServer], value: str) -> None:
    trace = scenarios.deposed_leader(design).run(0.8)
    assert trace.history()[-1].value == value
    assert bool(linearizability(trace)) is (design is KVServer)


def test_delayed_duplicate_does_not_overwrite_a_later_write() -> None:
    server = KVServer()
    server.store = Store()
    server.sessions = {}
    for sequence in (1, 2, 1):
        server.apply_once(Command("put", ["x", str(sequence)], "alice.1", sequence))
    assert server.store.data == {"x": "2"}


def test_restarted_client_uses_a_new_session() -> None:
    sim = scenarios.lost_response(KVServer)
    sim.at(0.5).restart("alice")
    sim.at(0.6).ask("alice", "execute", ["get", ["list"]])
    assert sim.run(0.8).history()[-1].value == "eggs milk "


def test_write_with_unknown_outcome_can_take_effect() -> None:
    sim = scenarios.lost_response(KVServer)
    sim.at(0.31).cut("n1", "alice")
    assert sim.run(2.5).history()[-1].outcome == "unknown"
    assert sim.state["n1"].contents == (("list", "eggs milk "),)


@pytest.mark.extended
def test_invariants_hold_under_random_faults() -> None:
    assert not sweep(scenarios.MINIMAL_SWEEP, range(15)).failures


def test_random_faults_expose_missing_sessions() -> None:
    naive = replace(scenarios.MINIMAL_SWEEP, parameters={"design": NoSessions})
    assert sweep(naive, range(5)).failures


def test_lease_outlives_its_ttl_across_an_election() -> None:
    machine = full.KVMachine()
    machine.apply(full.to_text(full.Command(full.Grant(10.0), time=100.0)))
    machine.advance_time(104.0)
    clock = ClusterClock()
    clock.begin(machine.time, local=9.0)
    for real_time, stamp, leases in ((12.0, 107.0, 1), (15.0, 110.0, 0)):
        machine.advance_time(clock.read(machine.time, real_time))
        assert (machine.time, len(machine.leases.all)) == (stamp, leases)
