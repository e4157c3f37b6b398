"""Simulated clients, for demonstrations, the lab and the randomised scenarios."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import cycle
from typing import ClassVar

from lessons.agreement.raft.messages import (
    ChangeMembers,
    ClientRequest,
    ClientResponse,
    NotLeader,
    ProposalOutcomeUnknown,
    ProposalResult,
    Propose,
    Query,
    TransferLeadership,
)
from lessons.node import Client, TimedOut
from lessons.node.message import message_fields


class RaftClient(Client):
    """A client that sends each request to the server that it believes to be the leader.

    Args:
        servers: The servers to try, starting with the first.
        timeout: Seconds to wait for each response.

    Attributes:
        acknowledged: The index and text of the last acknowledged command.
        reads: The number of reads started.
        read: The number, index and result of the last completed read.
    """

    watched: ClassVar[tuple[str, ...]] = ("acknowledged", "reads", "read")

    def __init__(self, servers: tuple[str, ...], timeout: float = 0.3) -> None:
        self.servers = servers
        self.timeout = timeout

    def start(self) -> None:
        """Start with the first server and no results."""
        self.target = self.servers[0]
        self.acknowledged = (0, "")
        self.reads = 0
        self.read = (0, 0, "")
        super().start()

    async def ask(self, request: ClientRequest) -> ClientResponse | None:
        """Make one attempt and record it in the history. Return None on a timeout."""
        operation = self.begin(
            type(request).__name__, *message_fields(request).values()
        )
        self.reads += isinstance(request, Query)
        number = self.reads
        try:
            response: ClientResponse = await self.call(
                self.target, request, timeout=self.timeout
            )
        except TimedOut:
            operation.unknown("timeout")
            self.target = self.rng.choice(self.servers)
            return None
        if isinstance(response, ProposalResult):
            operation.ok(
                response.result
                if isinstance(request, Query)
                else response.result or response.index
            )
            self.record_success(request, number, response)
        else:
            end = (
                operation.unknown
                if isinstance(response, ProposalOutcomeUnknown)
                else operation.fail
            )
            end(response)
            named = response.leader if isinstance(response, NotLeader) else None
            self.target = named or self.rng.choice(self.servers)
        return response

    def record_success(
        self, request: ClientRequest, number: int, done: ProposalResult
    ) -> None:
        """Expose a successful write or read to the invariants."""
        if isinstance(request, Propose):
            self.acknowledged = done.index, request.command
        elif isinstance(request, Query):
            self.read = number, done.index, done.result


class CommandWriter(RaftClient):
    """Proposes commands in order, retrying each until it is acknowledged."""

    watched = ("confirmed", *RaftClient.watched)

    def __init__(
        self, servers: tuple[str, ...], commands: tuple[str, ...], timeout: float = 0.3
    ) -> None:
        super().__init__(servers, timeout)
        self.commands = commands

    def start(self) -> None:
        """Reset the count of acknowledged commands."""
        self.confirmed = 0
        super().start()

    async def session(self) -> None:
        """Propose each command until it succeeds."""
        for command in self.commands:
            while not isinstance(await self.ask(Propose(command)), ProposalResult):
                await self.sleep(0.02 + 0.05 * self.rng.random())
            self.confirmed += 1


class Reader(RaftClient):
    """Makes a given number of reads, pausing for up to 50 ms before each."""

    def __init__(
        self, servers: tuple[str, ...], times: int, timeout: float = 0.3
    ) -> None:
        super().__init__(servers, timeout)
        self.times = times

    async def session(self) -> None:
        """Send each read to a random server."""
        for _ in range(self.times):
            await self.sleep(0.05 * self.rng.random())
            self.target = self.rng.choice(self.servers)
            await self.ask(Query(""))


ATTEMPTS = 5  # The maximum number of attempts when following redirects.


class Operator(RaftClient):
    """A client that acts only when a script or the lab tells it to."""

    async def ask_propose(self, command: str) -> None:
        """Propose a command."""
        await self.submit(Propose(command))

    async def ask_query(self, query: str = "") -> None:
        """Read from the state machine."""
        await self.submit(Query(query))

    async def ask_change_members(
        self, voters: Sequence[str], learners: Sequence[str] = (), joint: bool = True
    ) -> None:
        """Change the voters and learners, by joint consensus or in a single step."""
        await self.submit(ChangeMembers(tuple(voters), tuple(learners), joint))

    async def ask_transfer_leadership(self, to: str) -> None:
        """Make another server the leader."""
        await self.submit(TransferLeadership(to))

    async def submit(self, request: ClientRequest) -> None:
        """Send a request, following redirects. A timeout is not safe to retry."""
        for _ in range(ATTEMPTS):
            if not isinstance(await self.ask(request), NotLeader):
                return


@dataclass
class Operation:
    """One attempt at a request, with its start and end times and its outcome."""

    name: str
    text: str
    asked: float
    answered: float = float("inf")
    outcome: str = "unknown"
    result: str = ""

    @property
    def reach(self) -> int:
        """The number of applied commands that the response reflects."""
        return (
            int(self.result or 0)
            if self.name == "propose"
            else len(self.result.split())
        )


class RecordingClient(Client):
    """A client that records every attempt for the checks in ``audit``."""

    def __init__(self, servers: tuple[str, ...]) -> None:
        self.servers = servers

    def start(self) -> None:
        """Choose a random order in which to try the servers."""
        self.operations: list[Operation] = []
        self.ring = cycle(self.rng.sample(self.servers, len(self.servers)))
        self.target = next(self.ring)
        super().start()

    async def ask(self, name: str, text: str, timeout: float) -> bool:
        """Make one attempt, and return whether it succeeded."""
        operation = Operation(name, text, self.now)
        self.operations.append(operation)
        message = Propose(text) if name == "propose" else Query(text)
        try:
            response = await self.call(self.target, message, timeout=timeout)
        except TimedOut:
            self.target = next(self.ring)
            return False
        operation.answered, operation.outcome = self.now, type(response).__name__
        if isinstance(response, ProposalResult):
            operation.result = response.result
            return True
        named = response.leader if isinstance(response, NotLeader) else None
        self.target = named or next(self.ring)
        return False


class SequentialWriter(RecordingClient):
    """Writes each command and then reads. Every attempt has a unique text."""

    watched = ("confirmed",)

    def __init__(self, servers: tuple[str, ...], commands: tuple[str, ...]) -> None:
        super().__init__(servers)
        self.commands = commands

    def start(self) -> None:
        """Reset the count of acknowledged commands."""
        self.confirmed = 0
        super().start()

    async def session(self) -> None:
        """Retry each command until it is acknowledged."""
        for command in self.commands:
            attempt = 0
            while not await self.ask("propose", f"{command}.{attempt}", timeout=0.25):
                attempt += 1
                await self.sleep(0.05 * self.rng.random())
            self.confirmed += 1
            await self.ask("query", "", timeout=0.25)
            await self.sleep(0.2 * self.rng.random())


class OpenLoopWriter(RecordingClient):
    """Proposes to random servers until time ``end``, without awaiting responses."""

    def __init__(self, servers: tuple[str, ...], pause: float, end: float) -> None:
        super().__init__(servers)
        self.pause = pause
        self.end = end

    async def session(self) -> None:
        """Send a proposal after each random pause."""
        number = 0
        while self.now < self.end:
            await self.sleep(self.pause * self.rng.random())
            self.spawn(self.ask("propose", f"{self.name}{number}.0", timeout=5.0))
            self.target = self.rng.choice(self.servers)
            number += 1


class RandomReader(RecordingClient):
    """Reads from random servers until time ``end``, ignoring redirects."""

    def __init__(self, servers: tuple[str, ...], end: float) -> None:
        super().__init__(servers)
        self.end = end

    async def session(self) -> None:
        """Make one read at a time."""
        while self.now < self.end:
            await self.sleep(0.06 * self.rng.random())
            self.target = self.rng.choice(self.servers)
            await self.ask("query", "", timeout=0.06)


class Administrator(Client):
    """Transfers leadership, and optionally changes members, until time ``end``.

    It never asks for fewer than ``min_voters`` voters.
    """

    def __init__(
        self,
        servers: tuple[str, ...],
        voters: tuple[str, ...],
        changes: bool,
        end: float,
        min_voters: int = 1,
    ) -> None:
        self.servers = servers
        self.voters = set(voters)
        self.changes = changes
        self.min_voters = min_voters
        self.end = end

    async def session(self) -> None:
        """Send one random request at a time."""
        self.target = self.servers[0]
        while self.now < self.end:
            await self.sleep(0.1 * self.rng.random())
            await self.ask(self.next_request())

    def next_request(self) -> ChangeMembers | TransferLeadership:
        """Return a random request. Servers that are not voters become learners."""
        if not self.changes or self.rng.random() < 0.2:
            return TransferLeadership(self.rng.choice(self.servers))
        joint = self.rng.random() < 0.3
        changed = self.rng.sample(self.servers, self.rng.randint(1, 3) if joint else 1)
        voters = self.voters.symmetric_difference(changed)
        if len(voters) < self.min_voters:
            voters = self.voters
        return ChangeMembers(
            tuple(sorted(voters)), tuple(sorted(set(self.servers) - voters)), joint
        )

    async def ask(self, request: ChangeMembers | TransferLeadership) -> None:
        """Make one attempt, and choose the server for the next."""
        try:
            response = await self.call(self.target, request, timeout=0.15)
        except TimedOut:
            response = None
        if isinstance(response, ProposalResult) and isinstance(request, ChangeMembers):
            self.voters = set(request.voters)
        elif isinstance(response, NotLeader) and response.leader:
            self.target = response.leader
        elif not isinstance(response, ProposalResult):
            self.target = self.rng.choice(self.servers)


class HastyAdministrator(Client):
    """Asks all servers at once to remove or restore a voter, again and again."""

    async def session(self) -> None:
        """Contact each server independently, so that a new leader is asked at once."""
        for server in self.peers:
            self.spawn(self.request_changes(server))

    async def request_changes(self, server: str) -> None:
        """Request random configurations, and rest only after a success."""
        while True:
            learners = tuple(self.rng.sample(self.peers, self.rng.choice((0, 1, 1))))
            voters = tuple(name for name in self.peers if name not in learners)
            with suppress(TimedOut):
                change = ChangeMembers(voters, learners, False)
                response = await self.call(server, change, timeout=0.2)
                if isinstance(response, ProposalResult):
                    await self.sleep(self.rng.uniform(0.1, 0.5))
