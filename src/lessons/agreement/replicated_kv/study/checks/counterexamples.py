"""For each naive design, a short scripted run that breaks it."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any

from lessons.agreement.raft.study.checks.counterexamples import NEVER
from lessons.agreement.raft.study.checks.scenarios import scripted_cluster
from lessons.agreement.replicated_kv.server import KVServer
from lessons.agreement.replicated_kv.study import (
    minimal_invariants,
    minimal_naive,
    minimal_scenarios,
)
from lessons.agreement.replicated_kv.study.checks import naive
from lessons.agreement.replicated_kv.study.checks.audit import audited
from lessons.agreement.replicated_kv.study.checks.invariants import (
    STORE,
    Linearizable,
    linearizability,
)
from lessons.agreement.replicated_kv.study.checks.workload import (
    ScriptedClient,
    ScriptedWatcher,
)
from lessons.check import Counterexample, SimulationCheck
from lessons.minimal import replicated_kv as minimal

if TYPE_CHECKING:
    from lessons.check import ConsistencyResult
    from lessons.check.counterexamples import Failure
    from lessons.check.sweeps.case import Seed
    from lessons.sim import Simulation
    from lessons.trace import Trace

N1_LEADS = {"n1": 0.150, "n2": NEVER, "n3": NEVER}


class StoreCheck(SimulationCheck):
    """Checks a run with audited servers, and displays it with ordinary ones."""

    def __call__(self, version: type[KVServer]) -> tuple[str, ...]:
        """Return the violated invariants, including linearizability."""
        return super().__call__(audited(version))

    def failure(self, version: type[KVServer]) -> Failure | None:
        """Return the run with the first of those violations, or None."""
        return super().failure(audited(version))

    def run(
        self,
        version: type[KVServer],
        seed: Seed | None = None,
        *,
        to_the_end: bool = True,
    ) -> Trace:
        """Run the scenario, by default past any violation, to show its effect."""
        return super().run(version, seed, to_the_end=to_the_end)

    def linearizability(self, version: type[KVServer]) -> ConsistencyResult:
        """Check the history of the run for linearizability."""
        return linearizability(self.run(version))


def store_check(
    build: Callable[[type[KVServer]], Simulation], until: float
) -> StoreCheck:
    """Return a check that runs a scenario for ``until`` seconds."""
    return StoreCheck(build, until, Linearizable)


def cluster(
    kind: type[KVServer],
    timeouts: Mapping[str, float],
    users: Mapping[str, str],
    timeout: float = 0.1,
    **options: Any,
) -> Simulation:
    """Build servers with fixed election timeouts, and scripted clients.

    ``users`` maps each client to the server that it contacts first.
    """
    sim = scripted_cluster(kind, timeouts, STORE, **options)
    for user, first in users.items():
        sim.add(
            user, ScriptedClient, servers=tuple(timeouts), first=first, timeout=timeout
        )
    return sim


def lost_response(kind: type[KVServer]) -> Simulation:
    """Alice appends to a list. The response is lost, and she retries."""
    sim = cluster(kind, N1_LEADS, {"alice": "n1"})
    sim.at(0.200).ask("alice", "append", ["list", "milk "])
    sim.at(0.260).cut("n1", "alice")
    sim.at(0.300).heal()
    sim.at(0.450).ask("alice", "get", ["list"])
    return sim


def lost_cas_response(kind: type[KVServer]) -> Simulation:
    """Alice claims a free name. The response is lost, and she retries."""
    sim = cluster(kind, N1_LEADS, {"alice": "n1"})
    sim.at(0.200).ask("alice", "cas", ["name", None, "alice"])
    sim.at(0.260).cut("n1", "alice")
    sim.at(0.300).heal()
    sim.at(0.450).ask("alice", "get", ["name"])
    return sim


def lost_session(kind: type[KVServer]) -> Simulation:
    """A response is lost, and n1 restarts from a snapshot before Alice retries."""
    sim = cluster(kind, N1_LEADS, {"alice": "n1"}, compact_after=3)
    sim.at(0.200).ask("alice", "append", ["list", "milk "])
    sim.at(0.260).cut("n1", "alice")
    sim.at(0.285).restart("n1")
    sim.at(0.290).heal()
    sim.at(0.700).ask("alice", "get", ["list"])
    return sim


def early_reply(kind: type[KVServer]) -> Simulation:
    """The leader is partitioned while Alice writes. She then reads the key."""
    sim = cluster(kind, {"n1": 0.150, "n2": NEVER, "n3": 0.200}, {"alice": "n1"})
    sim.at(0.195).ask("alice", "put", ["x", "1"])
    sim.at(0.245).bridge("alice", ["n1"], ["n2", "n3"])
    sim.at(0.450).heal()
    sim.at(0.600).ask("alice", "get", ["x"])
    return sim


def stale_read(kind: type[KVServer]) -> Simulation:
    """Bob writes at the new leader, n2. Alice then reads at the deposed leader, n1."""
    sim = cluster(
        kind, {"n1": 0.150, "n2": 0.200, "n3": NEVER}, {"alice": "n1", "bob": "n2"}
    )
    sim.at(0.195).bridge("alice", ["n1"], ["n2", "n3"])
    sim.at(0.430).ask("bob", "put", ["x", "1"])
    sim.at(0.540).ask("alice", "get", ["x"])
    sim.at(0.700).heal()
    return sim


def slow_clock(kind: type[KVServer]) -> Simulation:
    """Like ``stale_read``, but with check-quorum enabled and a slow clock on n1."""
    timeouts = {"n1": 0.150, "n2": 0.200, "n3": 0.300}
    sim = cluster(
        kind,
        timeouts,
        {"alice": "n1", "bob": "n2"},
        check_quorum=True,
        heartbeat_interval=0.05,
    )
    sim.at(0.395).bridge("alice", ["n1"], ["n2", "n3"])
    sim.at(0.395).drift_clock("n1", 0.2)
    sim.at(0.820).ask("bob", "put", ["x", "1"])
    sim.at(0.920).ask("alice", "get", ["x"])
    sim.at(1.000).heal()
    return sim


def fast_clock(kind: type[KVServer]) -> Simulation:
    """n1's clock runs at double speed while Alice holds a key with a 0.5 s lease."""
    sim = cluster(kind, N1_LEADS, {"alice": "n1", "bob": "n1"})
    sim.at(0.195).ask("alice", "put_with_lease", ["lock", "alice", 0.5])
    sim.at(0.195).drift_clock("n1", 2.0)
    sim.at(0.560).ask("bob", "get", ["lock", "linearizable", "n1"])
    sim.at(0.640).ask("bob", "get", ["lock", "linearizable", "n2"])
    return sim


def lost_watch_response(kind: type[KVServer]) -> Simulation:
    """A watch response to Bob is lost, and he polls again before the next write."""
    sim = cluster(kind, N1_LEADS, {"alice": "n1"})
    sim.add("bob", ScriptedWatcher, servers=tuple(N1_LEADS), first="n2", timeout=0.1)
    sim.at(0.195).ask("alice", "put", ["x", "1"])
    sim.at(0.200).ask("bob", "watch", ["", 1, "n2", 0.2])
    sim.at(0.260).cut("n2", "bob")
    sim.at(0.390).heal()
    sim.at(0.560).ask("alice", "put", ["x", "2"])
    return sim


STORE_COUNTEREXAMPLES = (
    Counterexample(
        "no deduplication",
        naive.NoDeduplication,
        KVServer,
        "ExactlyOnce",
        store_check(lost_response, 0.52),
        "The response to Alice is lost and she retries, so her request is in the log "
        "twice. Both entries are applied, and milk is on her list twice.",
        "thesis, section 6.3",
    ),
    Counterexample(
        "no saved responses",
        naive.NoResponseCache,
        KVServer,
        "Linearizable",
        store_check(lost_cas_response, 0.52),
        "Alice claims a free name with compare-and-set, but the response is lost. "
        "Her retry is evaluated against the current state, so she is told that it "
        "failed.",
        "thesis, section 6.3; Lee and others 2015",
    ),
    Counterexample(
        "snapshot without sessions",
        naive.SnapshotOmitsSessions,
        KVServer,
        "ExactlyOnce",
        store_check(lost_session, 0.78),
        "n1 applies Alice's request, takes a snapshot and restarts from it. It has "
        "lost her session, so it applies her retry a second time.",
        "thesis, section 6.3",
    ),
    Counterexample(
        "response before commit",
        naive.RepliesBeforeCommit,
        KVServer,
        "Linearizable",
        store_check(early_reply, 0.8),
        "n1 is partitioned, appends Alice's write and acknowledges it. The others "
        "elect n3, which overwrites the entry, so Alice's read finds nothing.",
        "Raft, section 5.3",
    ),
    Counterexample(
        "read from a deposed leader",
        naive.ReadsLocally,
        KVServer,
        "Linearizable",
        store_check(stale_read, 0.75),
        "n1 is partitioned and does not know that n2 has been elected. Bob's write at"
        " n2 is acknowledged, but Alice's later read at n1 misses it.",
        "Raft, section 8; thesis, section 6.4",
    ),
    Counterexample(
        "leader lease ignores clock drift",
        naive.IgnoresClockDrift,
        KVServer,
        "Linearizable",
        store_check(slow_clock, 1.15),
        "n1's clock is slow, so it relies on its leader lease for too long. Bob's "
        "write at the new leader is acknowledged, but Alice's later read at n1 misses"
        " it.",
        "thesis, section 6.4.1",
    ),
    Counterexample(
        "expiry by local clocks",
        naive.ExpiresByLocalClock,
        KVServer,
        "SameState",
        store_check(fast_clock, 0.72),
        "n1's clock is fast, so Alice's lock expires there before it does on n2. Bob "
        "sees the lock free and then held, although nobody has acquired it.",
        "thesis, section 6.3",
    ),
    Counterexample(
        "watch without event history",
        naive.WatchWithoutHistory,
        KVServer,
        "WatchesSeePrefix",
        store_check(lost_watch_response, 0.75),
        "The response that tells Bob about x = 1 is lost. His next request only "
        "returns new events, so he receives x = 2 and never x = 1.",
        "etcd, watch API",
    ),
)


def _claim(design: type[minimal.KVServer]) -> Simulation:
    return minimal_scenarios.failover(design, "cas", "owner", None, "alice")


SHOWN = (
    Counterexample(
        "executes every entry",
        minimal_naive.NoSessions,
        minimal.KVServer,
        "ExactlyOnce",
        SimulationCheck(minimal_scenarios.lost_response, 0.5),
        "Alice's retry becomes a second entry, and adds milk again.",
        "Ongaro 2014, section 6.3",
    ),
    Counterexample(
        "recomputes the result of a retry",
        minimal_naive.NoSavedResults,
        minimal.KVServer,
        "Linearizable",
        SimulationCheck(_claim, 0.55, minimal_invariants.Linearizable),
        "Alice's compare-and-set succeeds, but her retry is told that it failed.",
        "Ongaro 2014, section 6.3",
    ),
    Counterexample(
        "answers reads without the log",
        minimal_naive.LocalReads,
        minimal.KVServer,
        "Linearizable",
        SimulationCheck(
            minimal_scenarios.deposed_leader, 0.8, minimal_invariants.Linearizable
        ),
        "A deposed leader returns 1 after Bob has written 2.",
        "etcd, issue 741",
    ),
)
COUNTEREXAMPLES = (*STORE_COUNTEREXAMPLES, *SHOWN)
