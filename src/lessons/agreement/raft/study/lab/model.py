"""The lab's Alice, and the servers that keep her informed."""

from __future__ import annotations

from typing import Any

from lessons.agreement.raft.study.checks.observation import watched
from lessons.agreement.raft.study.checks.workload import Operator
from lessons.agreement.raft.study.minimal_scenarios import Writer
from lessons.minimal.raft import RaftServer, Role
from lessons.node import message
from lessons.sim import observer


@message
class Applied:
    """A leader reports a write whose request was lost with an earlier leader."""

    index: int
    command: str


@observer
class WatchedByAlice(RaftServer):
    """Reports inherited writes once they are applied, as a watch on the log would."""

    def apply(self, command: str) -> str:
        is_inherited = self.log[self.last_applied].term < self.term
        if self.role is Role.LEADER and is_inherited:
            self.send("alice", Applied(self.last_applied, command))
        return super().apply(command)


def for_lab(design: type[RaftServer]) -> type[Any]:
    """Return a minimal design whose servers can be drawn, and report to Alice."""
    return type(design.__name__, (WatchedByAlice, watched(design)), {})


class LabWriter(Writer):
    """Alice, who numbers her writes and tries the next server after a timeout."""

    watched = (*Writer.watched, "target")  # type: ignore[assignment]
    writes = 0

    def other_server(self) -> str:
        return self.servers[(self.servers.index(self.target) + 1) % len(self.servers)]

    def on_applied(self, leader: str, news: Applied) -> None:
        if news.index > self.acknowledged[0]:
            self.acknowledged = (news.index, news.command)

    async def ask_write(self, server: str = "n1") -> None:
        """Send the next write to a server, and follow its redirect."""
        self.writes += 1
        await self.ask_propose_to(server, f"{'zxy'[self.writes % 3]}={self.writes}")


class LabOperator(Operator):
    """The same Alice for the full package, whose client finds the leader by itself."""

    writes = 0

    async def ask_write(self, server: str = "n1") -> None:
        """Send the next write to the leader, whichever server is named."""
        self.writes += 1
        await self.ask_propose(f"{'zxy'[self.writes % 3]}={self.writes}")
