"""A store in which the reader does the client library's job of routing and retrying."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace
from typing import Literal, NamedTuple, cast

from lessons.agreement.replicated_kv.study.lab.view import RetryPicture
from lessons.agreement.replicated_kv.study.minimal_scenarios import (
    INVARIANTS,
    SERVERS,
    WatchedServer,
)
from lessons.agreement.replicated_kv.study.minimal_view import request_label
from lessons.check import with_mixin
from lessons.lab import (
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    SteppedBoard,
    ask,
)
from lessons.minimal.raft import NotLeader, ProposalResult, Propose, Role
from lessons.minimal.replicated_kv import Command, KVServer
from lessons.node import Client, TimedOut
from lessons.sim import Constant, Link, Simulation

ServerName = Literal["n1", "n2", "n3"]
ITEMS = ("milk", "tea", "jam", "rice", "ham", "figs")
SESSION = "alice.1"


class Attempt(NamedTuple):
    """Where Alice sent a request, who got a copy, and what she heard."""

    server: str
    followers: list[str]
    is_answered: bool
    answer: str
    tone: str


class Courier(Client):
    """Makes one attempt, and keeps its response."""

    response: ProposalResult | NotLeader | None = None

    async def ask_send(self, server: str, command: str) -> None:
        """Send an encoded command to a server."""
        self.response = None
        with suppress(TimedOut):
            self.response = await self.call(server, Propose(command), 0.15)


class RetryBoard(SteppedBoard):
    """Three servers, and Alice's current request. She can reach all three.

    Attributes:
        answered_by: The servers that have returned a result for the current request.
        acknowledged: The items whose appends have returned.
    """

    def __init__(
        self, seed: int | str = 1, *, design: type[KVServer] = KVServer
    ) -> None:
        sim = Simulation(seed, network=Link(Constant(0.005)), invariants=INVARIANTS)
        for number, name in enumerate(SERVERS, start=1):
            timeout = (0.1 * number, 0.1 * number + 0.05)
            sim.add(name, with_mixin(design, WatchedServer), election_timeout=timeout)
        sim.add("alice", Courier)
        super().__init__(sim)
        self.isolated: set[str] = set()
        self.acknowledged: set[str] = set()
        self.answered_by: set[str] = set()
        self.has_read_stale = False
        self.attempt: Attempt | None = None
        self.request = Command("append", ["list", f"{ITEMS[0]} "], SESSION, 1)
        self.advance(0.3)

    def server(self, name: str) -> WatchedServer:
        """Return a server."""
        return cast(WatchedServer, self.sim.node(name))

    def items(self, name: str) -> list[str]:
        """Return the shopping list on a server."""
        return self.server(name).store.data.get("list", "").split()

    def ask_new(self, operation: Literal["append", "get", "same"]) -> None:
        """Start a request with the next sequence number."""
        sequence = self.request.sequence + 1
        lap, place = divmod(sequence - 1, len(ITEMS))
        item = f"{ITEMS[place]}{lap + 1 if lap else ''}"  # Never an earlier item.
        if operation == "same":
            self.request = replace(self.request, sequence=sequence)
        elif operation == "get":
            self.request = Command("get", ["list"], SESSION, sequence)
        else:
            self.request = Command("append", ["list", f"{item} "], SESSION, sequence)
        self.answered_by = set()
        self.attempt = None
        self.tell(
            f"Alice's next request is {_label(self.request)}. Drag it to a server."
        )

    def ask_send(self, server: ServerName) -> None:
        """Send the current request, or a retry of it."""
        lengths = {name: len(self.server(name).commands) for name in SERVERS}
        self.sim.faults.ask("alice", "send", [server, self.request.encode()])
        self.advance(0.2)
        response = cast(Courier, self.sim.node("alice")).response
        match response:
            case None:
                answer = "no answer"
                self.tell(
                    f"{server} has no majority to commit, so the outcome is unknown.",
                    "pending",
                )
            case NotLeader(leader=leader):
                answer = "not the leader"
                hint = f"suggests {leader}" if leader else "knows of none"
                self.tell(f"{server} is not the leader, and {hint}.", "pending")
            case ProposalResult(result=result):
                answer = self._receive(server, json.loads(result) or "nothing")
        grown = (n for n in SERVERS if len(self.server(n).commands) > lengths[n])
        followers = [name for name in grown if name != server]
        self.attempt = Attempt(server, followers, bool(response), answer, self.tone)

    def _executions(self, server: str) -> list[bool]:
        """Return whether a server executed each copy of the request in its log."""
        node = self.server(server)
        executed = {index for index, _, _ in node.effects}
        request = self.request.encode()
        return [index in executed for index, text in node.commands if text == request]

    def _receive(self, server: str, result: str) -> str:
        """Explain a result, and return it as Alice sees it."""
        number = f"#{self.request.sequence}"
        answer = f"answers “{result.strip()}”"
        executions = self._executions(server)
        if not executions:
            self.tell(f"{server} {answer} from its own list, without the log.")
        elif not executions[-1]:
            self.tell(
                f"{server} finds {number} in its session table, so it skips "
                f"the entry and {answer} again.",
                "ok",
            )
        elif sum(executions) > 1:
            self.tell(
                f"{server} does not recognise {number} as a retry, so it executes "
                f"it once more, and {answer}.",
                "failed",
            )
        else:
            self.tell(f"{number} is new, so {server} executes it, and {answer}.", "ok")
        self.answered_by.add(server)
        if self.request.operation == "append":
            item = str(self.request.args[-1]).strip()
            self.acknowledged.add(item)
            if (copies := self.items(server).count(item)) > 1:
                self.tell(self.caption, "failed")
                return f"“{result}”\n✕ {copies} lots of {item}"
        elif missing := self.acknowledged.difference(result.split()):
            self.has_read_stale = True
            self.tell(
                f"{server} {answer}, without the acknowledged {min(missing)}.", "failed"
            )
            return f"“{result.strip()}”\n✕ {min(missing)} is missing"
        return f"“{result.strip()}”"

    def ask_toggle(self, server: ServerName) -> None:
        """Cut a server off from the other servers, or reconnect it."""
        self.isolated ^= {server}
        self.attempt = None
        self.sim.faults.heal()
        for name in sorted(self.isolated):
            others = [other for other in SERVERS if other != name]
            self.sim.faults.bridge("alice", [name], others)
        self.advance(0.8)
        text = f"{server} is {'cut off' if server in self.isolated else 'back'}."
        for name in SERVERS:
            if self.server(name).role is Role.LEADER:
                belief = "still believes that it " * (name in self.isolated)
                text += f" {name} {belief}leads."
        self.tell(text)

    def invariants(self) -> list[InvariantStatus]:
        description = "A read includes every acknowledged append."
        return [
            *super().invariants(),
            InvariantStatus("NoStaleReads", description, not self.has_read_stale),
        ]

    def controls(self) -> list[Button | Slider]:
        return [
            Button("New append", ask("new", "append")),
            Button("New get", ask("new", "get")),
            Button("Renumber", ask("new", "same")),
        ]

    def draw(self, stage: Stage) -> Picture:
        return self.picture(RetryPicture(self, stage).draw())

    def role_of(self, name: str) -> str:
        """Return a server's role, or "old leader" if it has a successor."""
        node = self.server(name)
        leaders = [
            each for each in map(self.server, SERVERS) if each.role is Role.LEADER
        ]
        if node in leaders and any(each.term > node.term for each in leaders):
            return "old leader"
        return node.role.name.lower()


def _label(command: Command) -> str:
    return request_label(command.encode())
