"""Naive variants of the minimal store. Each omits one rule."""

from __future__ import annotations

import json

from lessons.minimal.raft import ProposalResult, Propose, Role
from lessons.minimal.replicated_kv import Command, KVServer, Result


class NoSessions(KVServer):
    """Assumes that applying each entry once executes each request once."""

    def apply_once(self, command: Command) -> Result:
        """Execute every entry."""
        return self.store.execute(command)


class LocalReads(KVServer):
    """Answers reads from the leader's own store, without consulting the others."""

    async def on_propose(self, client: str, request: Propose) -> None:
        """Skip the log if the command is a read and we believe that we lead."""
        command = Command.decode(request.command)
        if command.operation == "get" and self.role is Role.LEADER:
            result = json.dumps(self.store.execute(command))
            self.reply(ProposalResult(self.last_applied, result))
        else:
            await super().on_propose(client, request)


class NoSavedResults(KVServer):
    """Skips duplicates, but works out their results from the current state."""

    def apply_once(self, command: Command) -> Result:
        """Repeat the comparison of a duplicate compare-and-set."""
        latest = self.sessions.get(command.session)
        is_retry = latest is not None and latest.sequence == command.sequence
        if is_retry and command.operation == "cas":
            key, expected, _ = command.args
            return self.store.data.get(str(key)) == expected
        return super().apply_once(command)
