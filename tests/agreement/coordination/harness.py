"""A tree state machine that tests drive directly, with named sessions and watches."""

from __future__ import annotations

from typing import Any

from lessons.agreement.coordination import TreeMachine, WatchedEvent
from lessons.agreement.coordination.commands import (
    Change,
    ChangeNodes,
    GetNode,
    NodeDenied,
    NodeWatch,
)
from lessons.agreement.coordination.watches import Watches, notifications
from lessons.agreement.replicated_kv import Grant, Limits, Revoke
from tests.agreement.replicated_kv.harness import Harness


class Listener:
    """A session's lease, watches and unread notifications."""

    def __init__(self, lease: int) -> None:
        self.lease, self.watches = lease, Watches()
        self.heard: list[WatchedEvent] = []


class TreeHarness(Harness):
    """Wraps a tree and tracks the notifications of each session."""

    machine: TreeMachine

    def __init__(self, ttl: float = 1000.0, **limits: float) -> None:
        self.machine = TreeMachine(Limits(**limits))  # type: ignore[arg-type]
        self.time, self.ttl = 0.0, ttl
        self.sessions: dict[str, Listener] = {}

    def open(self, name: str) -> int:
        """Begin a session; returns its lease."""
        self.sessions[name] = Listener(self.do(Grant(self.ttl)).lease)
        return self.sessions[name].lease

    def close(self, name: str) -> None:
        """End a session."""
        self.do(Revoke(self.sessions.pop(name).lease))

    def change(self, session: str, *parts: Change) -> Any:
        """Have a session change something."""
        return self.do(ChangeNodes(self.sessions[session].lease, parts))

    def read(
        self, session: str, question: GetNode, watch: bool = False, absent: bool = False
    ) -> Any:
        """Ask as a session, and leave a watch; see ``TreeSession.read``."""
        answer = self.ask(question)
        if watch and (absent or not isinstance(answer, NodeDenied)):
            listener = self.sessions[session]
            left = NodeWatch(question.path, question.names, self.revision)
            listener.watches.leave(left, listener.heard.append)
        return answer

    def news(self) -> list[tuple[str, str, str]]:
        """Return the new notifications as (session, kind, path)."""
        told = []
        for name, listener in sorted(self.sessions.items()):
            listener.watches.tell(
                notifications(self.machine.keyspace, listener.watches.all)
            )
            told += [
                (name, notification.kind, notification.path)
                for notification in listener.heard
            ]
            listener.heard.clear()
        return told
