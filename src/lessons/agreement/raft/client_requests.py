"""Proposals from clients (section 8) and leadership transfer (thesis 3.10)."""

from __future__ import annotations

from math import inf

from lessons.agreement.raft.apply import Outcome
from lessons.agreement.raft.log import Entry, EntryType, exceeds_size, json_size
from lessons.agreement.raft.membership import Membership
from lessons.agreement.raft.messages import (
    ChangeMembers,
    NotLeader,
    ProposalOutcomeUnknown,
    ProposalResult,
    Propose,
    Refused,
    TimeoutNow,
    TransferLeadership,
)
from lessons.agreement.raft.read_index import Reads
from lessons.agreement.raft.server import Role
from lessons.node import DiskFull, Future, MessageTooLarge, require
from lessons.node.message_columns import from_columns
from lessons.node.untrusted_json import SURROGATE_PAIR


class ClientRequests(Membership, Reads):
    """Handles proposals and requests to transfer leadership."""

    def init_client_requests(self) -> None:
        """Initialise the volatile state for proposals and leadership transfer."""
        self.proposed: list[tuple[str, Outcome]] = []  # Queued for the next flush.
        self.transferee: str | None = None
        self.transferred: Future[bool] = Future()
        self.next_handover = -inf  # See Raft.handle_disk_full.

    async def on_propose(self, client: str, request: Propose) -> None:
        """Propose a client's command and reply with the outcome."""
        response = await self.propose(request.command)
        try:
            self.reply(response)
        except MessageTooLarge:
            # The command has been applied, so it would be wrong to report a failure.
            assert isinstance(response, ProposalResult)
            self.reply(ProposalOutcomeUnknown(response.index))

    def propose(self, command: str) -> Outcome:
        """Submit a command to the replicated state machine.

        A deposed leader learns the outcome only when it finds out what was committed
        at the command's index. That may never happen, so callers need a timeout.

        Returns:
            A future that resolves to ProposalResult once the command is applied; to
            NotLeader, Refused or ProposalSuperseded if it will never be applied; or
            to ProposalOutcomeUnknown if this server cannot tell.

        Raises:
            ValueError: If the command is not a string.
        """
        require(isinstance(command, str), "command", command, "a string")
        outcome: Outcome = Future()
        if self.role is not Role.LEADER or self.transferee is not None:
            outcome.set(NotLeader(self.transferee or self.leader))
        elif reason := self.validate_command(command):
            outcome.set(Refused(reason))
        else:
            self.proposed.append((command, outcome))
            self.schedule_flush()
        return outcome

    def validate_command(self, command: str) -> str:
        """Return the reason why a command cannot be replicated, or "" if it can."""
        limit = self.options.max_batch_bytes
        if exceeds_size(command, limit):
            return (
                f"command has {json_size(command)} bytes as JSON; the limit is {limit}"
            )
        # JSON decoding merges the pair, so replicas would apply a different command.
        if not command.isascii() and SURROGATE_PAIR.search(command):
            return "command contains a surrogate pair; use the character it encodes"
        return ""

    def append_proposed(self) -> None:
        """Append all queued commands with a single disk write (group commit)."""
        proposed = self.proposed
        self.proposed = []
        if proposed:
            self.append_batch(proposed)

    def append_batch(self, proposed: list[tuple[str, Outcome]]) -> None:
        """Append commands to the log, refusing those that do not fit on the disk."""
        commands, outcomes = zip(*proposed, strict=True)
        entries = from_columns(Entry, [[self.term], [EntryType.COMMAND], commands])
        try:
            first = self.append(*entries)
        except DiskFull as error:
            if len(proposed) == 1:
                outcomes[0].set(Refused(str(error)))
                return
            for proposal in proposed:
                self.append_batch([proposal])
        else:
            self.track_proposals(first, outcomes)

    def reject_proposed(self) -> None:
        """Reject the queued commands, which are not in any log yet."""
        proposed = self.proposed
        self.proposed = []
        for _, outcome in proposed:
            outcome.set(NotLeader(None))

    # Leadership transfer

    def rejection_reason(self, change: ChangeMembers) -> str:
        """Also refuse membership changes while the transferee is catching up."""
        if self.transferee is not None:
            return "a leadership transfer is in progress"
        return super().rejection_reason(change)

    async def on_transfer_leadership(
        self, client: str, request: TransferLeadership
    ) -> None:
        """Transfer leadership to another voter, giving up after an election timeout."""
        if self.role is not Role.LEADER:
            self.reply(NotLeader(self.leader))
            return
        if request.to == self.name or not self.members.is_voter(request.to):
            self.reply(Refused(f"the target must be another voter: {request.to:.100}"))
            return
        if self.transferee is not None:
            self.reply(Refused(f"a transfer to {self.transferee} is in progress"))
            return
        self.transferee = request.to
        self.transferred = Future()
        timeout = self.options.election_timeout[1]
        timer = self.after(timeout, self.transferred.set, False)
        self.maybe_transfer()
        try:
            if await self.transferred:
                self.reply(ProposalResult(self.commit_index, request.to))
            else:
                self.reply(Refused(f"{request.to} did not become the leader in time"))
        finally:
            self.transferee = None
            timer.cancel()

    def maybe_transfer(self) -> None:
        """Tell the transferee to start an election once it has our whole log."""
        if self.transferee is None or self.proposed:
            return
        if self.can_take_over(self.transferee):
            self.send_timeout_now(self.transferee)

    def can_take_over(self, server: str) -> bool:
        """Return whether ``server`` is a voter and has our whole log."""
        caught_up = self.match_index_of(server) == self.log.last_index
        return caught_up and self.members.is_voter(server)

    def send_timeout_now(self, transferee: str) -> None:
        """Give up our lease, and tell ``transferee`` to start an election."""
        self.transfer_term = self.term
        self.end_lease()
        self.send(transferee, TimeoutNow(self.term))

    def finish_transfer(self, leader: str) -> None:
        """Complete the pending transfer now that we know the new leader."""
        self.transferred.set(leader == self.transferee)
