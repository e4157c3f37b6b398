"""The naive designs and their counterexamples."""

from __future__ import annotations

import inspect
from functools import partial
from typing import Any

import pytest

from lessons.agreement.raft import RaftConfig, Role
from lessons.agreement.replicated_kv.server import KVServer
from lessons.agreement.replicated_kv.study.checks import naive
from lessons.agreement.replicated_kv.study.checks.audit import audited
from lessons.agreement.replicated_kv.study.checks.counterexamples import (
    N1_LEADS,
    STORE_COUNTEREXAMPLES,
    cluster,
    slow_clock,
)
from lessons.agreement.replicated_kv.study.checks.invariants import (
    ExactlyOnce,
    linearizability,
)
from lessons.check import Counterexample, Explorer
from lessons.sim import Faults, Simulation
from lessons.sim.actions import Planner
from lessons.trace import Changed, Faulted, Operation, Trace

OF = {broken.naive.__name__: broken for broken in STORE_COUNTEREXAMPLES}
EACH = pytest.mark.parametrize("broken", STORE_COUNTEREXAMPLES, ids=list(OF))
VISIBLE = [
    broken
    for broken in STORE_COUNTEREXAMPLES
    if broken.naive is not naive.WatchWithoutHistory
]  # which only cheats watchers


def single_append(kind: type[KVServer]) -> Simulation:
    """Alice appends once, without faults. The explorer takes over at 0.26 s."""
    sim = cluster(kind, N1_LEADS, {"alice": "n1"})
    sim.at(0.200).ask("alice", "append", ["list", "milk "])
    return sim


@EACH
def test_history_reveals_every_bug_except_the_watch_bug(
    broken: Counterexample,
) -> None:
    assert broken.check.linearizability(broken.naive).holds is (broken not in VISIBLE)
    assert broken.check.linearizability(KVServer).holds is True


@EACH
def test_the_run_that_is_shown_violates_the_stated_invariant(
    broken: Counterexample,
) -> None:
    failure = broken.failure()
    assert failure is not None and failure.name == broken.invariant


@pytest.mark.parametrize("broken", VISIBLE, ids=lambda broken: broken.naive.__name__)
def test_two_operations_suffice_for_a_violation(broken: Counterexample) -> None:
    judgement = broken.check.linearizability(broken.naive)
    assert judgement.window is not None and len(judgement.window.core) <= 2
    assert "not linearizable" in judgement.text()


@pytest.mark.extended
def test_slow_response_alone_causes_a_duplicate() -> None:
    bounds: dict[str, Any] = {
        "after": 0.26,
        "invariants": [ExactlyOnce],
        "timers": {"alice.on_timeout": 2},
    }
    found = Explorer(
        partial(single_append, audited(naive.NoDeduplication)), **bounds
    ).run()
    assert (found.invariant, len(found.schedule)) == ("ExactlyOnce", 8)
    assert (
        Explorer(partial(single_append, audited()), depth=8, **bounds).run().outcome
        == "bounded"
    )


@EACH
def test_naive_designs_override_only_a_few_lines(broken: Counterexample) -> None:
    parts = [broken.naive, broken.naive.state_machine]
    assert issubclass(broken.naive, KVServer)
    assert (
        sum(
            len(inspect.getsource(part).splitlines())
            for part in parts
            if part.__module__ == naive.__name__
        )
        <= 40
    )


@EACH
def test_correct_store_completes_every_operation(
    broken: Counterexample,
) -> None:
    assert {operation.outcome for operation in broken.run(KVServer).history()} == {"ok"}


@EACH
def test_counterexamples_are_minimal(
    broken: Counterexample, monkeypatch: pytest.MonkeyPatch
) -> None:
    done = broken.run(broken.naive).only(Faulted)
    needed = [
        at
        for at, each in enumerate(done)
        if each.name != "heal" and each.args.get("operation") != "get"
    ]
    assert len(needed) >= 2
    for left_out in needed:
        with monkeypatch.context() as patched:
            leave_out(left_out, patched)
            assert broken.invariant not in broken.verdict(broken.naive), done[left_out]


def leave_out(number: int, patched: pytest.MonkeyPatch) -> None:
    """Let simulations schedule all but one of the actions that they are told to."""
    at, told = Simulation.at, iter(range(1000))

    def most_at(sim: Simulation, time: float) -> Faults:
        return (
            Planner(lambda name, args: None).as_faults()
            if next(told) == number
            else at(sim, time)
        )

    patched.setattr(Simulation, "at", most_at)


def run(name: str, kind: type[KVServer] | None = None) -> tuple[Simulation, Trace]:
    """Run a naive design's scenario, by default with the correct server."""
    broken = OF[name]
    sim = broken.check.build(audited(kind or KVServer))
    sim.set_invariants(())
    return sim, sim.run(broken.check.until)


def got(trace: Trace) -> list[tuple[str, object]]:
    """What clients did, and what it gave."""
    return [(operation.name, operation.value) for operation in trace.history()]


def leaders(trace: Trace) -> list[str]:
    """Who has been elected, in order."""
    return [
        event.node
        for event in trace.only(Changed)
        if event.after.get("role") is Role.LEADER
    ]


def values(sim: Simulation, name: str) -> dict[str, object]:
    """The keys and values of a server."""
    server = sim.node(name)
    assert isinstance(server, KVServer)
    return {
        key: record.value for key, record in server.machine.keyspace.records.items()
    }


# Sessions


def test_retried_request_is_logged_twice_in_both_designs() -> None:
    for kind, milk in ((naive.NoDeduplication, "milk milk "), (KVServer, "milk ")):
        sim, trace = run("NoDeduplication", kind)
        requests = [
            entry.data for entry in sim.state["n1"].entries if "Append" in entry.data
        ]
        assert len(requests) == 2
        assert got(trace) == [("append", None), ("get", milk)]


def test_successful_cas_is_reported_as_failed_without_a_response_cache() -> None:
    assert got(run("NoResponseCache", naive.NoResponseCache)[1]) == [
        ("cas", False),
        ("get", "alice"),
    ]
    assert got(run("NoResponseCache")[1]) == [("cas", True), ("get", "alice")]


def test_replica_diverges_after_losing_its_sessions() -> None:
    sim, _ = run("SnapshotOmitsSessions", naive.SnapshotOmitsSessions)
    assert [values(sim, name)["list"] for name in ("n1", "n2", "n3")] == [
        "milk milk ",
        "milk ",
        "milk ",
    ]
    sim, trace = run("SnapshotOmitsSessions")
    assert [values(sim, name)["list"] for name in ("n1", "n2", "n3")] == ["milk "] * 3
    assert leaders(trace) == ["n1", "n1"] and sim.state["n1"].base >= 3


# Answers and reads


def test_write_acknowledged_before_commit_is_lost() -> None:
    _, early = run("RepliesBeforeCommit", naive.RepliesBeforeCommit)
    _, late = run("RepliesBeforeCommit")
    assert got(early) == [("put", None), ("get", None)] and got(late) == [
        ("put", None),
        ("get", "1"),
    ]
    assert returned(early, 0) < 0.3 < 0.45 < returned(late, 0)


def returned(trace: Trace, number: int) -> float:
    operation: Operation = trace.history()[number]
    assert operation.returned is not None
    return operation.returned


def test_deposed_leader_serves_a_stale_read() -> None:
    for name in ("ReadsLocally", "IgnoresClockDrift"):
        _, draft = run(name, OF[name].naive)
        _, store = run(name)
        assert [client.value for client in draft.history()] == [None, None]
        assert [client.value for client in store.history()] == [None, "1"]
        assert leaders(draft)[-2:] == ["n1", "n2"]


def test_sufficient_drift_bound_makes_the_leader_lease_safe() -> None:
    class Careful(KVServer):
        def __init__(self, voters: tuple[str, ...], options: RaftConfig) -> None:
            super().__init__(
                voters,
                RaftConfig(
                    options.heartbeat_interval,
                    options.election_timeout,
                    lease=True,
                    max_clock_drift=0.85,
                ),
            )

    sim = slow_clock(Careful)
    assert linearizability(sim.run(1.5)).holds is True


# Leases and watches


def test_local_expiry_makes_replicas_disagree() -> None:
    _, trace = run("ExpiresByLocalClock", naive.ExpiresByLocalClock)
    assert [value for name, value in got(trace) if name == "get"] == [None, "alice"]
    sim, trace = run("ExpiresByLocalClock")
    assert [value for name, value in got(trace) if name == "get"] == [None, None]
    assert values(sim, "n1") == values(sim, "n2") == {}


def test_watch_without_history_misses_the_first_event() -> None:
    def heard(kind: type[KVServer]) -> list[str]:
        sim, _ = run("WatchWithoutHistory", kind)
        return [event.record.value for event in sim.state["bob"].received]

    assert heard(naive.WatchWithoutHistory) == ["2"] and heard(KVServer) == ["1", "2"]
