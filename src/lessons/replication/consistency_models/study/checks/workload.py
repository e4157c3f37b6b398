"""Clients that record their operations, and a random workload for them."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from typing import Literal, TypeVar

from lessons.minimal.consistency_models import (
    Append,
    Follower,
    Leader,
    SessionClient,
)
from lessons.node import Client, Lock, RpcError, TimedOut
from lessons.replication.consistency_models import ShardedClient
from lessons.replication.consistency_models.study.checks.invariants import Completed
from lessons.sim import Simulation, observer

CLIENTS = ("alice", "bob", "carol")
OPERATIONS_PER_CLIENT = 8
T = TypeVar("T", bound=int | str | None)


@observer
class WatchedLeader(Leader):
    """Shows the log to invariants and pictures."""

    watched = ("log",)


@observer
class WatchedFollower(Follower):
    """Shows the log, and the leader from which it is copied."""

    watched = ("log", "leader")


class SlowToApply(Follower):
    """Applies entries late, although its other messages are handled promptly."""

    def on_append(self, sender: str, append: Append) -> None:
        """Apply the entries after 0.7 seconds."""
        self.after(0.7, super().on_append, sender, append)


@observer
class Recorder(Client):
    """Performs operations one at a time, and records them in the history."""

    watched = ("latest", "token")
    latest: Completed | None = None

    def start(self) -> None:
        """Begin with no operation in progress."""
        self.session_lock = Lock()
        super().start()

    async def in_turn(self, action: Callable[[], Awaitable[object]]) -> None:
        """Wait for earlier operations to finish, and then perform this one."""
        async with self.session_lock:
            # Operations whose times touch would count as overlapping.
            await self.sleep(0.001)
            with suppress(TimedOut, RpcError):
                await action()

    async def record(
        self, name: str, action: Awaitable[T], key: str, *written: int | str
    ) -> T:
        """Perform an operation, and record its result."""
        operation = self.begin(name, key, *written)
        try:
            result = await action
        except (TimedOut, RpcError):
            operation.unknown("no answer")
            raise
        operation.ok(result)
        number = self.latest.number + 1 if self.latest else 1
        value = written[0] if result is None else result
        self.latest = Completed(number, name, key, value)
        return result


@observer
class WatchedClient(Recorder, SessionClient):
    """Records its operations on the minimal store, and performs them on request."""

    async def put(self, key: str, value: int | str) -> None:
        """Write a value, and record the outcome."""
        await self.record("put", super().put(key, value), key, value)

    async def get(self, key: str, replica: str) -> int | str:
        """Read from a replica, and record the result."""
        return await self.record("get", super().get(key, replica), key)

    async def ask_put(self, key: str, value: int | str) -> None:
        """Write a value."""
        await self.in_turn(lambda: self.put(key, value))

    async def ask_get(self, key: str, replica: str) -> None:
        """Read from a replica."""
        await self.in_turn(lambda: self.get(key, replica))


@observer
class WatchedShardedClient(Recorder, ShardedClient):
    """Uses the sharded store on request."""

    async def ask_put(self, key: Literal["x", "y"] = "x", value: int = 2) -> None:
        """Write a value."""
        await self.in_turn(lambda: self.record("put", self.put(key, value), key, value))

    async def ask_get(
        self, key: Literal["x", "y"] = "x", follower: Literal["f1", "f2"] = "f2"
    ) -> None:
        """Read from follower 1 or 2 of the key's shard, if the policy allows it."""
        first, second = self.shard_for(key).followers
        replica = first if follower == "f1" else second
        await self.in_turn(lambda: self.record("get", self.get(key, replica), key))


def add_workload(sim: Simulation, replicas: Sequence[str]) -> None:
    """Schedule random reads from replicas, and writes of distinct values."""
    rng = sim.world.rng_for("workload")
    value = 0
    for client in CLIENTS:
        time = 0.0
        for _ in range(OPERATIONS_PER_CLIENT):
            time += rng.uniform(0.01, 0.12)
            key = rng.choice("xy")
            if rng.random() < 0.3:
                value += 1
                sim.at(time).ask(client, "put", [key, value])
            else:
                sim.at(time).ask(client, "get", [key, rng.choice(replicas)])
