"""The state, terms and election timer that a Raft server has in every role."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from enum import Enum
from functools import wraps
from math import inf
from typing import ClassVar, Concatenate, ParamSpec, TypeVar

from lessons.agreement.raft.configuration import ClusterConfiguration
from lessons.agreement.raft.log import Entry, EntryType
from lessons.agreement.raft.state_machine import Register, StateMachine
from lessons.agreement.raft.storage import Snapshot, Storage
from lessons.node import (
    MAX_MESSAGE_SIZE,
    DiskFull,
    ImmutableList,
    Node,
    Timer,
    check_int,
    check_seconds,
    require,
)

P = ParamSpec("P")
S = TypeVar("S", bound="Server")

#: The largest payload of a message, in bytes. The rest is reserved for its encoding.
MAX_PAYLOAD = MAX_MESSAGE_SIZE * 2 // 3


class Role(Enum):
    """The role of a server (paper, Figure 4; thesis 9.6 adds the pre-candidate)."""

    FOLLOWER = "follower"
    PRECANDIDATE = "pre-candidate"
    CANDIDATE = "candidate"
    LEADER = "leader"


@dataclass(frozen=True)
class RaftConfig:
    """The timeouts, size limits and optional features of a Raft server.

    Attributes:
        heartbeat_interval: Seconds between heartbeats. It should be well below the
            election timeout.
        election_timeout: The range, in seconds, from which each timeout is drawn.
        max_batch_entries: The maximum number of entries in one AppendEntries.
        max_batch_bytes: The maximum size of their commands, encoded as JSON. This is
            also the size limit of a single command.
        max_inflight: The maximum number of unacknowledged batches per follower.
        compact_after: Take a snapshot after applying this many entries. A leader
            postpones it while a follower is catching up from an earlier snapshot.
        compact_size: Also take one when the log reaches this many bytes and is at
            least as large as the previous snapshot.
        chunk_size: The number of snapshot bytes in one InstallSnapshot.
        max_clock_drift: The fraction by which the leader's clock may run slower than
            a follower's. Only reads that rely on clocks depend on it.
        pre_vote: Whether to ask for pre-votes before starting a term (thesis 9.6).
        check_quorum: Whether a leader steps down when it loses contact with a
            majority (thesis 6.2), and servers ignore candidates while they have a
            leader (thesis 4.2.3).
        lease: Whether the leader serves reads under a lease (thesis 6.4.1).

    Raises:
        ValueError: If a setting is out of range or contradicts another.
    """

    heartbeat_interval: float = 0.05
    election_timeout: tuple[float, float] = (0.15, 0.3)
    max_batch_entries: int = 64
    max_batch_bytes: int = 2_100_000
    max_inflight: int = 8
    compact_after: int = 1000
    compact_size: int = 16_000_000
    chunk_size: int = 4096
    max_clock_drift: float = 0.1
    pre_vote: bool = True
    check_quorum: bool = True
    lease: bool = False

    def __post_init__(self) -> None:
        check_seconds("heartbeat_interval", self.heartbeat_interval)
        timeout = self.election_timeout
        is_pair = isinstance(timeout, Sequence) and len(timeout) == 2
        require(
            is_pair and all(isinstance(end, int | float) for end in timeout),
            "election_timeout",
            timeout,
            "a range in seconds, such as (0.15, 0.3)",
        )
        shortest, longest = timeout
        require(
            self.heartbeat_interval < shortest <= longest < inf,
            "election_timeout",
            self.election_timeout,
            f"a finite range above the heartbeat interval of {self.heartbeat_interval}",
        )
        check_int("max_batch_entries", self.max_batch_entries, 1)
        check_int("max_batch_bytes", self.max_batch_bytes, 1, MAX_PAYLOAD)
        check_int("max_inflight", self.max_inflight, 1)
        check_int("compact_after", self.compact_after, 1)
        check_int("compact_size", self.compact_size, 1)
        check_int("chunk_size", self.chunk_size, 1, MAX_PAYLOAD)
        drift = self.max_clock_drift
        is_fraction = isinstance(drift, int | float) and 0 <= drift < 1
        require(is_fraction, "max_clock_drift", drift, "at least 0 and below 1")
        for name in ("pre_vote", "check_quorum", "lease"):
            value = getattr(self, name)
            require(value in (True, False), name, value, "True or False")
        if self.lease and not self.check_quorum:
            raise ValueError(
                "lease requires check_quorum: without it, another leader could be "
                "elected before the lease expires"
            )


def drop_on_disk_full(
    handler: Callable[Concatenate[S, P], None], /
) -> Callable[Concatenate[S, P], None]:
    """Decorate a handler so that a full disk has the same effect as a lost message.

    This is safe because handlers write to disk before they update memory or reply.
    Writes that succeeded before the disk filled up are synced, since later replies
    may depend on them. The sender will retry, and by then there may be space.
    """

    @wraps(handler)
    def wrapper(server: S, /, *args: P.args, **kwargs: P.kwargs) -> None:
        try:
            handler(server, *args, **kwargs)
        except DiskFull as error:
            server.storage.sync()
            server.note("disk full", reason=str(error))
            server.reclaim_space()

    return wrapper


class Server(Node, ABC):
    """The state and rules common to all servers (paper, Figure 2)."""

    watched: ClassVar[tuple[str, ...]] = (
        "role",
        "term",
        "voted_for",
        "leader",
        "commit_index",
        "last_applied",
        "entries",
        "base",
        "voters",
    )

    def __init__(
        self,
        voters: tuple[str, ...] = (),
        machine: Callable[[], StateMachine] = Register,
        options: RaftConfig | None = None,
    ) -> None:
        is_sequence = isinstance(voters, tuple | list)
        are_names = is_sequence and all(isinstance(name, str) for name in voters)
        require(are_names, "voters", voters, 'a tuple of names, such as ("n1",)')
        rule = "a class or function that creates a state machine"
        require(callable(machine), "machine", machine, rule)
        is_config = isinstance(options, RaftConfig | None)
        require(is_config, "options", options, "a RaftConfig")
        require(len(set(voters)) == len(voters), "voters", voters, "free of duplicates")
        self.initial_members = ClusterConfiguration(voters).to_text() if voters else ""
        self.machine_factory = machine
        self.options = options or RaftConfig()

    def load_persistent_state(self) -> None:
        """Recover the term, vote, log and snapshot, and start as a follower."""
        self.storage = Storage(self.disk)
        saved = self.storage.load()
        self.term = saved.term
        self.voted_for = saved.voted_for
        self.log = saved.log
        self.snapshot: Snapshot = saved.snapshot
        self.reload_members()

        self.machine = self.machine_factory()
        if self.snapshot.index:
            self.machine.restore(self.snapshot.data)
        self.commit_index = self.last_applied = self.snapshot.index

        self.role = Role.FOLLOWER
        self.leader: str | None = None
        self.election_timer: Timer | None = None
        # We may have acknowledged a heartbeat just before crashing, and the leader's
        # lease relies on our not voting for an election timeout after that.
        self.last_leader_contact = self.monotonic

    # State that invariants and figures observe

    @property
    def entries(self) -> ImmutableList[Entry]:
        """The log entries that have not been compacted."""
        return self.log.entries

    @property
    def base(self) -> int:
        """The index of the last entry included in the snapshot."""
        return self.log.base

    @property
    def voters(self) -> tuple[str, ...]:
        """The voters in the current configuration."""
        return self.members.voters

    # Cluster configuration

    def reload_members(self) -> None:
        """Adopt the latest configuration, whether committed or not (section 6)."""
        self.members_index, _ = self.log.latest(EntryType.MEMBERS, self.log.last_index)
        text = self.members_at(self.members_index)
        if text:
            self.members = ClusterConfiguration.from_text(text)
        else:
            self.members = ClusterConfiguration(())

    def members_at(self, index: int) -> str:
        """Return the encoded configuration as of ``index``, or "" if there is none."""
        _, text = self.log.latest(EntryType.MEMBERS, index)
        return text or self.snapshot.members or self.initial_members

    @property
    def others(self) -> list[str]:
        """The other servers in the current configuration, including learners."""
        return [server for server in self.members.all_servers if server != self.name]

    # Terms and the election timer

    def update_term(self, term: int) -> None:
        """Move to a higher term as a follower. The caller must sync before replying."""
        self.storage.save_vote(term, None)
        self.term = term
        self.voted_for = None
        self.become_follower(None)

    def reset_election_timer(self) -> None:
        """Restart the election timer with a new random timeout (section 5.2)."""
        self.cancel_election_timer()
        timeout = self.rng.uniform(*self.options.election_timeout)
        self.election_timer = self.after(timeout, self.election_timeout)

    def cancel_election_timer(self) -> None:
        """Stop the election timer if it is running."""
        if self.election_timer is not None:
            self.election_timer.cancel()

    # Hooks that subclasses implement

    @abstractmethod
    def election_timeout(self) -> None:
        """Handle the expiry of the election timer. See ``Raft``."""

    @abstractmethod
    def become_follower(self, leader: str | None) -> None:
        """Switch to the follower role. See ``Raft``."""

    @abstractmethod
    def become_leader(self) -> None:
        """Switch to the leader role. See ``Raft``."""

    @abstractmethod
    def reclaim_space(self) -> bool:
        """Try to free disk space, and return whether that worked. See ``Applier``."""
