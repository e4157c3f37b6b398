"""A task store whose queue is kept in Valkey or Redis instead of on a local disk."""

from __future__ import annotations

import json
from typing import Any

from lessons.node import LessonsError
from lessons.operations.delayed_tasks.store import TaskStore
from lessons.operations.delayed_tasks.task import dumps, loads

# Both scripts run atomically. KEYS[1] is the hash of settings, KEYS[2] that of tasks.
TAKE_OVER = """
local epoch = redis.call('HINCRBY', KEYS[1], 'epoch', 1)
local settings = redis.call('HGET', KEYS[1], 'settings') or '{}'
return {epoch, settings, redis.call('HVALS', KEYS[2])}"""
WRITE = """
if redis.call('HGET', KEYS[1], 'epoch') ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[1], 'settings', ARGV[2])
for i = 3, #ARGV, 2 do
    if ARGV[i + 1] == '' then redis.call('HDEL', KEYS[2], ARGV[i])
    else redis.call('HSET', KEYS[2], ARGV[i], ARGV[i + 1]) end
end
return 1"""


class ValkeyTaskStore(TaskStore):
    """A ``TaskStore`` that can be replaced by one on another machine.

    One store serves a queue at a time. On start-up it increments an epoch number,
    which fences off its predecessor. A store stops if it is fenced or if a command
    fails, because its memory may then differ from the server's contents. Tasks are
    as durable as the server: use ``appendfsync always``. Only the table of duplicate
    requests stays on the local disk.

    Args:
        server: A ``redis.Redis`` connection. Calls to it block the node.
        namespace: The prefix of the queue's keys.
        max_tasks: As for ``TaskStore``.
        retention: As for ``TaskStore``.
    """

    def __init__(
        self,
        server: Any,
        namespace: str = "tasks",
        max_tasks: int = 100_000,
        retention: float = 3600.0,
    ) -> None:
        super().__init__(max_tasks, retention)
        # The braces put both keys into the same slot of a cluster.
        self.keys = [f"{{{namespace}}}:settings", f"{{{namespace}}}:tasks"]
        self.take_over_script = server.register_script(TAKE_OVER)
        self.write_script = server.register_script(WRITE)

    def recover(self) -> None:
        """Fence off the previous store and load the queue."""
        self.epoch, text, rows = self.take_over_script(self.keys)
        settings = json.loads(text)
        records = [record for row in rows for record in loads(row)]
        self.stored_ids = {record.task.id for record in records}
        self.queue = self.queue_class(records, self.max_tasks, self.retention)
        self.queue.retention_lag = self.retention_clock.lag
        self.queue.claim_offset = settings.get("claim_offset", 0)
        self.queue.paused = settings.get("paused", False)
        self.queue.renew_leases(self.now)

    def persist(self) -> None:
        """Write the changed records, and now and then delete the expired ones."""
        rows = {record.task.id: dumps([record]) for record in self.queue.changes()}
        self.stored_ids.update(rows)
        if len(self.stored_ids) > 2 * len(self.queue.records):
            rows |= dict.fromkeys(self.stored_ids - self.queue.records.keys(), b"")
            self.stored_ids = set(self.queue.records)
        if rows:
            self._write(rows, self.queue.paused)

    def persist_paused(self, paused: bool) -> None:
        """Record whether delivery is suspended."""
        self._write({}, paused)

    def _write(self, rows: dict[str, bytes], paused: bool) -> None:
        settings = {"claim_offset": self.queue.claim_offset, "paused": paused}
        arguments = [self.epoch, json.dumps(settings)]
        for id, row in rows.items():
            arguments += [json.dumps(id), row]  # Not every string is valid UTF-8.
        if not self.write_script(self.keys, arguments):
            raise LessonsError("another store has taken over this queue")
