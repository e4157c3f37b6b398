"""Raft's safety properties (Figure 3) and its guarantees to clients."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from lessons.agreement.raft import ClusterConfiguration, EntryType
from lessons.agreement.raft.log import Entry
from lessons.check import invariant
from lessons.sim import NodeState, State
from lessons.sim.world import World


def servers(state: State) -> list[NodeState]:
    """Return the Raft servers that are running."""
    return state.watching("entries")


def clients(state: State) -> list[NodeState]:
    """Return the clients that expose their acknowledged writes."""
    return state.watching("acknowledged")


def is_leader(node: NodeState) -> bool:
    """Return whether a server, minimal or full, believes that it is the leader."""
    return bool(node.role.value == "leader")


def leader_of(state: State) -> str | None:
    """Return the leader with the highest term, or None if there is no leader."""
    leaders = [(node.term, node.name) for node in servers(state) if is_leader(node)]
    return max(leaders)[1] if leaders else None


def entry_at(node: NodeState, index: int) -> Entry | None:
    """Return a server's entry at ``index``, or None if compacted or absent."""
    position = index - node.base - 1
    return node.entries[position] if 0 <= position < len(node.entries) else None


@invariant("At most one leader is elected in a given term.", cite="Raft, Figure 3")
class ElectionSafety:
    """Remembers the first leader seen in each term."""

    def __init__(self) -> None:
        self.leaders: dict[int, str] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            if is_leader(node):
                first = self.leaders.setdefault(node.term, node.name)
                if first != node.name:
                    return f"{first} and {node.name} both lead term {node.term}"
        return None


@invariant(
    "A leader never overwrites or deletes entries in its log.", cite="Raft, Figure 3"
)
class LeaderAppendOnly:
    """Compares each leader's log with its log after the previous event."""

    def __init__(self) -> None:
        self.logs: dict[tuple[str, int], tuple[int, tuple[Entry, ...]]] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            if not is_leader(node):
                continue
            base, entries = self.logs.get((node.name, node.term), (0, ()))
            self.logs[node.name, node.term] = node.base, node.entries
            kept = max(0, base + len(entries) - node.base)
            if (
                entries is not node.entries
                and entries[node.base - base :] != node.entries[:kept]
            ):
                return f"{node.name}, leader of term {node.term}, changed its log"
        return None


@invariant(
    "Logs that have the same term at an index are identical up to that index.",
    cite="Raft, Figure 3",
)
class LogMatching:
    """Checked by induction: the entries and their predecessors' terms must match."""

    def __init__(self) -> None:
        self.entries: dict[tuple[int, int], tuple[Entry, int | None]] = {}
        self.checked: dict[str, Any] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            if self.checked.get(node.name) is node.entries:
                continue
            self.checked[node.name] = node.entries
            before: int | None = None
            for index, entry in enumerate(node.entries, start=node.base + 1):
                known = self.entries.setdefault((index, entry.term), (entry, before))
                if known[0] != entry or (
                    before is not None and known[1] not in (None, before)
                ):
                    return (
                        f"{node.name} has another entry of term {entry.term} "
                        f"at {index}, or before it"
                    )
                before = entry.term
        return None


class CommitTracker:
    """Records each committed entry, and the term in which it was committed."""

    def __init__(self) -> None:
        self.entries: dict[int, Entry] = {}
        self.terms: dict[int, int] = {}
        self.reached: dict[str, int] = {}

    def observe(self, node: NodeState) -> str | None:
        """Record a server's newly committed entries, and describe any conflict."""
        start, commit = self.reached.get(node.name, 0), node.commit_index
        if start == commit:
            return None
        self.reached[node.name] = commit
        for index in range(min(start, commit) + 1, commit + 1):
            entry = entry_at(node, index)
            if entry is None:
                continue
            self.terms.setdefault(index, node.term)
            if self.entries.setdefault(index, entry) != entry:
                return (
                    f"{node.name} has committed {entry} at {index}, "
                    f"another server {self.entries[index]}"
                )
        return None


@invariant(
    "No two servers apply different commands at the same index.", cite="Raft, Figure 3"
)
class StateMachineSafety(CommitTracker):
    """Compares the entries that the servers have committed."""

    def __call__(self, state: State) -> str | None:
        return next(
            (violation for violation in map(self.observe, servers(state)) if violation),
            None,
        )


@invariant(
    "Servers that have applied the same index have the same state.",
    cite="Raft, section 5.3",
)
class AppliedStateMatches:
    """Compares state machines, which also covers entries compacted immediately.

    The servers must expose a digest (see ``audit.with_digest``).
    """

    def __init__(self) -> None:
        self.digests: dict[int, int] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            if self.digests.setdefault(node.last_applied, node.digest) != node.digest:
                return f"{node.name} has a different state at index {node.last_applied}"
        return None


@invariant(
    "An entry committed in a term is in the logs of the leaders of all later terms.",
    cite="Raft, Figure 3",
)
class LeaderCompleteness(CommitTracker):
    """Checks each new leader's log against the committed entries."""

    def __init__(self) -> None:
        super().__init__()
        self.checked: set[tuple[str, int]] = set()

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            self.observe(node)
            if is_leader(node) and (node.name, node.term) not in self.checked:
                self.checked.add((node.name, node.term))
                for index, entry in self.entries.items():
                    if (
                        index > node.base
                        and self.terms[index] < node.term
                        and entry_at(node, index) != entry
                    ):
                        return (
                            f"{node.name} leads term {node.term} "
                            f"without the entry committed at index {index}"
                        )
        return None


@invariant(
    "A server's term never decreases, and its vote in a term never changes.",
    cite="Raft, Figure 2, persistent state",
)
class Persistence:
    """Compares each server's term and vote over time, including across crashes."""

    def __init__(self) -> None:
        self.known: dict[str, tuple[int, str | None]] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            term, vote = self.known.get(node.name, (0, None))
            self.known[node.name] = node.term, node.voted_for
            if node.term < term:
                return f"{node.name} went back from term {term} to {node.term}"
            if node.term == term and vote not in (None, node.voted_for):
                return (
                    f"{node.name} voted for {vote} in term {term}, "
                    f"and now for {node.voted_for or 'nobody'}"
                )
        return None


@invariant(
    "An acknowledged write is never replaced by another committed entry.",
    cite="Raft, section 5.3",
)
class AcknowledgedWritesSurvive(CommitTracker):
    """Compares each acknowledgement with the entry committed at its index."""

    def __init__(self) -> None:
        super().__init__()
        # Acknowledged commands, by client and index, not yet seen to be committed.
        self.unchecked: dict[tuple[str, int], str] = {}

    def __call__(self, state: State) -> str | None:
        for node in servers(state):
            self.observe(node)
        for client in clients(state):
            index, command = client.acknowledged
            self.unchecked[client.name, index] = command
        for name, index in [key for key in self.unchecked if key[1] in self.entries]:
            command = self.unchecked.pop((name, index))
            if self.entries[index].data != command:
                return (
                    f"{name.title()}'s write {command} was acknowledged, but "
                    f"a different entry is committed at index {index}"
                )
        return None


@invariant(
    "A read reflects every write that was acknowledged before the read began.",
    cite="Raft, section 8",
)
class NoStaleReads:
    """Compares each read with the highest index acknowledged before it began."""

    def __init__(self) -> None:
        self.confirmed = 0
        # The minimum index that each read must reflect, by client and read number.
        self.min_index: dict[tuple[str, int], int] = {}

    def __call__(self, state: State) -> str | None:
        self.confirmed = max(
            [self.confirmed, *(client.acknowledged[0] for client in clients(state))]
        )
        for client in clients(state):
            number, index, text = client.read
            min_index = self.min_index.get((client.name, number), 0)
            if number and index < min_index:
                return (
                    f"{client.name} reads {text!r} as of index {index}, but index "
                    f"{min_index} was acknowledged before the read began"
                )
            self.min_index.setdefault((client.name, client.reads), self.confirmed)
        return None


@invariant(
    "A server that lacks a committed entry cannot win an election.",
    cite="Raft, section 5.4.3",
)
class CommitsAreSafe(CommitTracker):
    """Reports a commit after which some election would violate Leader Completeness.

    A random run rarely goes on to hold that very election.
    """

    def __init__(self, world: World) -> None:
        super().__init__()
        self.world = world
        self.checked = (0, 0)

    def __call__(self, state: State) -> str | None:
        """Check the latest committed entry, whenever it is new or may be lost."""
        for node in servers(state):
            self.observe(node)
        index = max(self.entries, default=0)
        # A restart resets a server's commit index, and drops any unsaved entries.
        progress = (index, sum(self.reached.values()))
        before, self.checked = self.checked, progress
        if progress[0] == before[0] and progress[1] >= before[1]:
            return None
        # Watched fields lag behind a server that has replied and is saving a snapshot.
        processes = (self.world.machine(each.name).process for each in servers(state))
        nodes: list[Any] = [process.node for process in processes if process]
        for node in nodes:
            lacks_it = (
                index > node.base and entry_at(node, index) != self.entries[index]
            )
            if lacks_it and could_be_elected(node, nodes):
                return f"{node.name} could be elected without committed entry {index}"
        return None


@invariant(
    "The quorums of the leader and of any possible successor intersect.",
    cite="Ongaro 2014, section 4.1",
)
def QuorumsOverlap(state: State) -> str | None:
    """Check a cluster whose servers stay up, and which changes one voter at a time."""
    name = leader_of(state)
    if name is None or any(node.term > state[name].term for node in servers(state)):
        return None
    for node in servers(state):
        difference = set(node.voters) ^ set(state[name].voters)
        if len(difference) > 1 and could_be_elected(node, servers(state)):
            return f"{name} and {node.name} disagree about {sorted(difference)}"
    return None


def could_be_elected(candidate: NodeState, nodes: Sequence[NodeState]) -> bool:
    """Return whether the visible logs show that a quorum would vote for a server."""
    changes = [each for each in candidate.entries if each.kind is EntryType.MEMBERS]
    if changes:
        members = ClusterConfiguration.from_text(changes[-1].data)
    elif candidate.entries and not candidate.base:
        members = ClusterConfiguration(candidate.voters)
    else:
        return False  # Its snapshot may hold a joint configuration.
    ends = {
        node.name: (node.entries[-1].term, node.base + len(node.entries))
        for node in nodes
        if node.entries
    }
    votes = {name for name, end in ends.items() if end <= ends[candidate.name]}
    return members.is_voter(candidate.name) and members.is_quorum(votes)


SAFETY = (
    ElectionSafety,
    LeaderAppendOnly,
    LogMatching,
    LeaderCompleteness,
    StateMachineSafety,
    Persistence,
)
CLIENT_GUARANTEES = (AcknowledgedWritesSurvive, NoStaleReads)
