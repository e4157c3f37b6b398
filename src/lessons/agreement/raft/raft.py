"""The Raft server: its role transitions, and how its components fit together.

A client's proposal takes this path through the modules:

1. ``client_requests``: on the leader, ``propose`` queues the command and schedules a
   flush, so that commands which arrive together share one disk write.
2. ``raft``: ``flush`` appends the queued commands to the log, sends them to the
   followers with ``replicate``, and then syncs the leader's own disk.
3. ``replication``: on each follower, ``on_append_entries`` checks that the logs match,
   stores the entries durably and replies.
4. ``replication``: on the leader, ``on_append_entries_response`` records the follower's
   progress, and ``maybe_commit`` finds the last entry that a majority has stored. It
   commits that entry only if it is from the current term.
5. ``apply``: ``commit_to`` applies the committed commands to the state machine, and
   ``resolve_proposals`` passes each result to ``on_propose``, which replies to the
   client. Followers learn the commit index from a later AppendEntries.

Comments cite the extended paper (Ongaro and Ousterhout 2014) as "section" or "Figure",
and Ongaro's dissertation (2014) as "thesis". The components are:

- ``server``: common state, terms and the election timer
- ``log`` and ``storage``: the log in memory, and the persistent state on disk
- ``election``: pre-votes and votes
- ``replication`` and ``progress``: AppendEntries, InstallSnapshot and the commit rule
- ``apply``: applying committed entries, and log compaction
- ``client_requests``: proposals and leadership transfer
- ``read_index``: linearizable reads
- ``membership`` and ``configuration``: membership changes and quorums
"""

from __future__ import annotations

from lessons.agreement.raft.client_requests import ClientRequests
from lessons.agreement.raft.election import Election
from lessons.agreement.raft.log import Entry, EntryType
from lessons.agreement.raft.progress import Progress
from lessons.agreement.raft.server import Role, drop_on_disk_full
from lessons.node import DiskFull, RoleReport

#: Election timeouts between attempts to hand over leadership because of a full disk.
#: Without a pause, leadership would circulate constantly when every disk is full.
HANDOVER_BACKOFF = 10


class Raft(ClientRequests, Election):
    """A complete Raft server.

    An application uses ``propose`` and ``read_index``.

    Args:
        voters: The initial members of the cluster, used until the log or a snapshot
            contains a configuration. A server that will join later starts with no
            voters and waits for a leader to contact it.
        machine: A function that creates an empty state machine.
        options: The server's settings.

    Raises:
        ValueError: If an argument has the wrong type, or a voter is listed twice.
    """

    def start(self) -> None:
        """Recover the persistent state, reset all other state and await a leader."""
        self.load_persistent_state()
        self.init_applier()
        self.init_replication()
        self.init_election()
        self.init_reads()
        self.init_membership()
        self.init_client_requests()
        self.reset_election_timer()

    def report_role(self) -> RoleReport:
        """Report the role, the term and the length of the log."""
        role = self.role.value
        positions = {" ".join(sorted(self.voters)): self.log.last_index}
        return RoleReport(role, role == "leader", self.term, positions)

    # Role transitions

    @drop_on_disk_full
    def election_timeout(self) -> None:
        """Start an election, or a pre-vote, because no leader has been heard from."""
        self.reset_election_timer()
        if not self.promotable():
            self.become_follower(None)
        elif self.options.pre_vote:
            self.become_pre_candidate()
        else:
            self.campaign()

    def become_leader(self) -> None:
        """Become the leader after winning an election (section 5.2)."""
        self.role = Role.LEADER
        self.leader = self.name
        self.cancel_election_timer()
        self.start_replication()
        try:
            # Entries from earlier terms can only be committed through an entry of the
            # current term, so append one immediately (sections 5.4.2 and 8).
            self.term_start_index = self.append(Entry(self.term, EntryType.NOOP))
        except DiskFull:
            self.become_follower(None)

    def become_follower(self, leader: str | None) -> None:
        """Become a follower of ``leader``, which is None if the leader is unknown."""
        was_leader = self.role is Role.LEADER
        self.role = Role.FOLLOWER
        self.leader = leader
        if was_leader:
            self.clear_leader_state()
            self.reset_election_timer()
        if self.transferee is not None and leader is not None:
            self.finish_transfer(leader)

    def clear_leader_state(self) -> None:
        """Stop replicating, and reject the requests that need a leader."""
        self.stop_replication()
        self.end_lease()
        self.reject_queries()
        self.reject_proposed()

    # The leader's events

    def broadcast_heartbeat(self, retransmit: bool = True) -> None:
        """Start a round of heartbeats, or step down if the quorum is lost (thesis 6.2).

        Args:
            retransmit: Whether to resend unacknowledged probes and snapshot chunks.
        """
        if self.options.check_quorum and not self.quorum_active():
            self.become_follower(None)
            return
        self.round += 1
        if self.can_extend_lease():
            self.sent_at[self.round] = self.monotonic
        self.send_heartbeats(retransmit)
        if self.members.joint and self.members_index <= self.commit_index:
            self.leave_joint()  # The previous attempt failed on a full disk.

    def flush(self) -> None:
        """Append the queued proposals, replicate them and make them durable."""
        self.append_proposed()
        self.flush_scheduled = False
        if self.role is Role.LEADER:
            # Send first, so that the followers write in parallel (thesis 10.2.1).
            self.replicate(self.progress)
            self.storage.sync()
            self.durable_index = self.log.last_index
            self.maybe_commit()

    def record_response(self, follower: str, term: int, round: int) -> Progress | None:
        """Do the bookkeeping common to all responses from a follower.

        Returns:
            The follower's progress, or None if the response must be ignored.
        """
        if term > self.term:
            self.update_term(term)
            self.storage.sync()
        if self.role is not Role.LEADER or term != self.term:
            return None
        progress = self.progress.get(follower)
        if progress is None:  # The server has been removed from the cluster.
            return None
        progress.record_contact(round, self.monotonic)
        self.extend_lease()
        self.release_queries()
        if follower == self.transferee:
            # Deferred until the caller has updated the follower's match index.
            self.after(0, self.maybe_transfer)
        return progress

    def after_commit(self) -> None:
        """Resume the reads and membership changes that were waiting for a commit."""
        self.release_queries()
        if self.members_index <= self.commit_index:
            self.members_committed()

    def handle_disk_full(self) -> None:
        """Hand leadership to an up-to-date follower, whose disk may have space.

        If there is no such follower we remain the leader, and can still serve reads.
        """
        candidates = [server for server in self.others if self.can_take_over(server)]
        if candidates and self.monotonic >= self.next_handover:
            backoff = HANDOVER_BACKOFF * self.options.election_timeout[1]
            self.next_handover = self.monotonic + backoff
            self.send_timeout_now(self.rng.choice(candidates))
