"""The nodes that drive the scenarios, and the records that invariants read."""

from typing import ClassVar

from lessons.agreement.paxos import MultiPaxosClient, MultiPaxosServer
from lessons.check.observing import last_observed
from lessons.minimal.paxos import Accept, Acceptor, Proposer, Reject, Vote
from lessons.node import RpcError
from lessons.sim import observer

CUSTOMERS = {"p1": "Alice", "p2": "Bob", "p3": "Carol"}


@observer
class WatchedVoter(Acceptor):
    """Also records every vote. The algorithm never reads this record."""

    watched: ClassVar[tuple[str, ...]] = ("votes",)

    def start(self) -> None:
        """Recover the record."""
        super().start()
        self.votes: tuple[Vote, ...] = last_observed(self, "votes", ())
        if self.vote is not None and self.vote not in self.votes:
            self.votes += (self.vote,)  # It survived a crash during its sync.

    def save(self, promised: int, vote: Vote | None) -> None:
        """Save the state, and record a new vote."""
        if vote is not None and vote not in self.votes:
            self.votes += (vote,)
        super().save(promised, vote)


@observer
class WatchedAcceptor(WatchedVoter):
    """Also records every promise and rejected Accept, for the pictures."""

    watched = ("promised", "promises", "votes", "rejected")

    def start(self) -> None:
        """Recover the record."""
        super().start()
        self.promises: tuple[int, ...] = last_observed(self, "promises", ())
        self.rejected: tuple[int, ...] = ()

    def save(self, promised: int, vote: Vote | None) -> None:
        """Save the state, and record a new promise."""
        if vote is self.vote:
            self.promises += (promised,)
        super().save(promised, vote)

    def on_accept(self, sender: str, request: Accept) -> None:
        """Handle the request, and record its ballot if it did not get a vote."""
        super().on_accept(sender, request)
        if Vote(request.ballot, request.value) not in self.votes:
            self.rejected += (request.ballot,)


class PlainReplica(WatchedAcceptor):
    """Acknowledges a write only to its sender, because the opening has no learners."""

    def on_accept(self, sender: str, request: Accept) -> None:
        """Store the value, and tell the writer."""
        self.learners = [sender]
        super().on_accept(sender, request)


class ExploredAcceptor(WatchedVoter):
    """Sends no Reject. It affects only retries, and would multiply the states."""

    def reply(self, message: object) -> None:
        """Send any other reply."""
        if not isinstance(message, Reject):
            super().reply(message)


@observer
class WatchedProposer(Proposer):
    """Proposes on request, and records its inputs."""

    watched: ClassVar[tuple[str, ...]] = ("ballot", "decision", "inputs")
    customers: ClassVar[dict[str, str]] = CUSTOMERS

    def start(self) -> None:
        """Recover the record."""
        super().start()
        self.inputs: tuple[str, ...] = last_observed(self, "inputs", ())

    async def propose(self, value: str) -> str:
        """Record the input, and propose it."""
        if value not in self.inputs:
            self.inputs += (value,)
        return await super().propose(value)

    async def ask_propose(self) -> None:
        """Start a ballot to give the seat to this proposer's customer."""
        await self.propose(self.customers[self.name])


class AnsweringProposer(WatchedProposer):
    """Also records the results that ``propose`` has returned to its callers."""

    watched = (*WatchedProposer.watched, "returned_values")
    returned_values: tuple[str, ...] = ()

    async def propose(self, value: str) -> str:
        """Propose a value, and record the result."""
        result = await super().propose(value)
        self.returned_values += (result,)
        return result


class EagerProposer(WatchedProposer):
    """Proposes whenever it starts, with a different value after each crash."""

    def start(self) -> None:
        """Start proposing."""
        super().start()
        value = CUSTOMERS[self.name]
        if self.inputs:
            value = f"{value} {len(self.inputs)}"
        self.spawn(self.propose(value))


class ScriptedServer(MultiPaxosServer):
    """A server that a scenario can tell to start a ballot."""

    def ask_campaign(self) -> None:
        """Try to become the leader."""
        self.campaign()


class ScriptedClient(MultiPaxosClient):
    """Submits commands on request, and records the results."""

    async def ask_submit(self, command: str) -> None:
        """Submit one command."""
        operation = self.begin("submit", command)
        try:
            operation.ok(await self.submit(command))
        except RpcError as error:
            operation.unknown(error.code)


class BusyClient(ScriptedClient):
    """Submits eight commands, with random pauses."""

    async def session(self) -> None:
        """Submit the commands one after another."""
        for number in range(8):
            await self.sleep(self.rng.uniform(0.0, 0.3))
            await self.ask_submit(f"{self.name} {number}")
