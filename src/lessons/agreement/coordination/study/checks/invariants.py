"""The guarantees of the coordination service and its recipes."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from functools import lru_cache
from typing import Any

from lessons.agreement.coordination.paths import ROOT, parent_of
from lessons.agreement.coordination.server import TreeServer
from lessons.agreement.coordination.state_machine import TreeMachine
from lessons.agreement.coordination.watches import to_watched_event
from lessons.agreement.coordination.znodes import DATA, counts, path_of
from lessons.agreement.replicated_kv import prefix_end
from lessons.check import invariant
from lessons.node import message
from lessons.sim import Simulation, State, observer

Nodes = tuple[tuple[str, str | bytes, int], ...]  # path, data and owner of each
Changes = tuple[tuple[str, int], ...]  # path and revision of each
LAST = 8  # Recent changes that a server exposes to the invariants.


@message
class TreeState:
    """A server's tree at one revision, with its defects and latest changes."""

    revision: int = 0
    nodes: Nodes = ()
    miscounted: str = ""
    orphans: str = ""
    changes: Changes = ()


@lru_cache(maxsize=16)
def nodes_at(machine: TreeMachine, revision: int) -> tuple[Nodes, Changes]:
    """Return all znodes and the latest changes, cached by revision."""
    keys = machine.keyspace
    records = [keys.records[key] for key in keys.keys(DATA, prefix_end(DATA))]
    nodes = tuple(
        (path_of(record.key), record.value, record.lease) for record in records
    )
    notifications = [
        notification
        for notification in map(to_watched_event, keys.events[-4 * LAST :])
        if notification and notification.kind != "child"
    ]
    return nodes, tuple(
        (notification.path, notification.revision)
        for notification in notifications[-LAST:]
    )


@lru_cache(maxsize=16)
def faults_at(
    machine: TreeMachine, revision: int, leases: frozenset[int]
) -> tuple[str, str]:
    """Return the paths with wrong child counts, and those of orphaned ephemerals."""
    nodes, _ = nodes_at(machine, revision)
    below = Counter(parent_of(path) for path, *_ in nodes if path != ROOT)
    miscounted = [
        path for path, *_ in nodes if counts(machine.keyspace, path)[1] != below[path]
    ]
    return ", ".join(miscounted), ", ".join(
        path for path, _, owner in nodes if owner not in {0, *leases}
    )


@observer
class Audited(TreeServer):
    """A mixin that exposes a server's tree without changing its behaviour."""

    watched = ("role", "grown")

    @property
    def grown(self) -> TreeState:
        """The current state of the tree."""
        machine: Any = self.machine
        revision: int = machine.keyspace.revision
        nodes, changes = nodes_at(machine, revision)
        return TreeState(
            revision,
            nodes,
            *faults_at(machine, revision, frozenset(machine.leases.all)),
            changes,
        )


@invariant(
    "Servers at the same revision have the same tree.",
    cite="Hunt et al. 2010, section 4",
)
class TotalOrder:
    """All servers apply the same changes in the same order."""

    def __init__(self) -> None:
        self.known: dict[int, Any] = {}

    def __call__(self, state: State) -> str | None:
        for node in state.watching("grown"):
            tree = node.grown
            if self.known.setdefault(tree.revision, tree.nodes) != tree.nodes:
                return f"{node.name} has a different tree at revision {tree.revision}"
        return None


@invariant("Child counts are correct.")
def ChildCounts(state: State) -> str | None:
    """The stored child counts match the tree."""
    for node in state.watching("grown"):
        if node.grown.miscounted:
            return f"{node.name} miscounts the children of {node.grown.miscounted}"
    return None


@invariant("No ephemeral node outlives its session.", cite="section 2.1")
def EphemeralCleanup(state: State) -> str | None:
    """Look for ephemeral nodes whose session has ended, on every replica."""
    for node in state.watching("grown"):
        if node.grown.orphans:
            return f"{node.name} has {node.grown.orphans}, whose session is over"
    return None


@invariant("A session reads its own writes.", cite="section 2.3")
def ReadYourWrites(state: State) -> str | None:
    """Compare the revision that each client last read with the one it last wrote."""
    for user in state.watching("wrote"):
        if user.given < user.wrote:
            name = user.name.title()
            return f"{name} wrote at zxid {user.wrote}, but then read at {user.given}"
    return None


@invariant("A session never reads an older state than before.", cite="section 2.3")
class MonotonicReads:
    """Remembers the revision that each client last read, to detect a decrease."""

    def __init__(self) -> None:
        self.given: dict[str, int] = {}

    def __call__(self, state: State) -> str | None:
        for user in state.watching("given"):
            before = self.given.get(user.name, 0)
            self.given[user.name] = user.given
            if 0 < user.given < before:
                return f"{user.name} read revision {before} and then {user.given}"
        return None


def pending_notifications(state: State) -> list[tuple[str, str, int, int]]:
    """List pending notifications as (client, path, revision, latest revision seen)."""
    newest = max(
        (node.grown for node in state.watching("grown")),
        key=lambda tree: tree.revision,
        default=TreeState(),
    )
    return [
        (user.name, path, revision, user.given)
        for user in state.watching("waits")
        for path, since in user.waits
        for changed, revision in newest.changes
        if changed == path and revision > since
    ]


@invariant(
    "A client is notified of a watched change before it sees any later state.",
    cite="section 2.3",
)
def NotificationOrder(state: State) -> str | None:
    """Look for an undelivered notification that precedes a client's latest read."""
    for name, path, revision, given in pending_notifications(state):
        if revision < given:
            return f"{name} read revision {given} but missed {path} at {revision}"
    return None


@invariant("No client reads a mixture of two configurations.", cite="section 2.3")
def AtomicConfig(state: State) -> str | None:
    """Holds for workloads in which an update gives all settings the same value."""
    for user in state.watching("settings"):
        if user.settings and len(set(user.settings.split(", "))) > 1:
            name = user.name.title()
            return f"{name} has started with mixed versions: {user.settings}"
    return None


@invariant("At most one client is the leader.", cite="section 2.4")
def OneLeader(state: State) -> str | None:
    """Count the clients that believe that they have won the election.

    A paused client does not look at its clock, so it counts again when it resumes.
    """
    leaders = [
        f"{user.name.title()} (epoch {user.leads})"
        for user in state.watching("leads")
        if user.leads and not user.paused
    ]
    return f"{' and '.join(leaders)} lead" if len(leaders) > 1 else None


@invariant(
    "Candidates lead in the order in which they joined the queue.", cite="section 2.4"
)
class FairElection:
    """An epoch is the creation revision of the znode, so it never decreases."""

    def __init__(self) -> None:
        self.term = 0

    def __call__(self, state: State) -> str | None:
        for user in state.watching("leads"):
            if user.paused:
                continue
            if user.leads and user.leads < self.term:
                return f"{user.name} leads in epoch {user.leads} after {self.term}"
            self.term = user.leads or self.term
        return None


TREE = (
    TotalOrder,
    ChildCounts,
    EphemeralCleanup,
    ReadYourWrites,
    MonotonicReads,
    NotificationOrder,
    AtomicConfig,
    OneLeader,
    FairElection,
)

# At the end of a run


@invariant("Every watch eventually fires, and a waiting candidate implies a leader.")
def Progress(sim: Simulation) -> str | None:
    """Look for undelivered notifications and leaderless candidates after a run."""
    for name, path, revision, _ in pending_notifications(sim.state):
        return f"{name} was never told that {path} changed in {revision}"
    users = sim.state.watching("waiting_for")
    waiting = [user.name for user in users if user.waiting_for]
    return (
        f"{', '.join(waiting)} wait, and nobody leads"
        if waiting and not any(each.leads for each in users)
        else None
    )


@invariant("A renewed session survives a change of leader.")
def SessionsSurviveFailover(sim: Simulation) -> str | None:
    """Holds for runs in which no client closes its session or is partitioned."""
    lost = [
        f"{user.name} has lost its session"
        for user in sim.state.watching("state")
        if user.state == "over"
    ]
    return "; ".join(lost) or None


@invariant(
    "A waiter is woken only once, provided that no other waiter leaves.",
    cite="section 2.4",
)
def NoHerdEffect(sim: Simulation) -> str | None:
    """Holds if no waiter leaves: one listing on arrival, and one after the wake-up."""
    busy = [
        f"{user.name} looked {user.listings} times"
        for user in sim.state.watching("listings")
        if user.listings > 2
    ]
    return "; ".join(busy) or None


def BarrierHolds(times: Mapping[str, Sequence[float]]) -> str | None:
    """No worker passes a double barrier before all have reached it.

    ``times`` holds the start and end of each worker's ``enter`` and ``leave``.
    """
    for asked, verb in ((0, "entered"), (2, "left")):
        reached, last = max((moments[asked], name) for name, moments in times.items())
        passed, first = min(
            (moments[asked + 1], name) for name, moments in times.items()
        )
        if passed < reached:
            return f"{first} has {verb}, and {last} was not there yet"
    return None
