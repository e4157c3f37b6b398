"""Checks that migrations finish and requests are answered once faults have stopped.

The checks use keys of their own, so the recorded history remains complete.
"""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Iterator
from functools import partial
from itertools import cycle, product
from typing import cast

from lessons.check.sweeps.liveness import eventually
from lessons.minimal import sharding as minimal
from lessons.node import TimedOut
from lessons.partitioning.sharding import (
    ShardMap,
    ShardMove,
    ShardOperator,
    ShardServer,
    place,
)
from lessons.partitioning.sharding.study.checks.workload import WorkloadClient
from lessons.partitioning.sharding.study.minimal_scenarios import key_in
from lessons.sim import Simulation

PATIENCE = 10.0  # Virtual seconds, which allow for retries after lost messages.
PROBE_KEYS = tuple(f"probe {number}" for number in range(1000))
Attempt = Callable[[], Coroutine[object, None, bool]]


def succeeds(sim: Simulation, client: str, attempt: Attempt) -> bool:
    """Repeat an attempt on a client until it returns True, or time runs out."""

    def try_once() -> bool:
        try:
            return sim.complete(client, attempt(), PATIENCE)
        except (TimedOut, TimeoutError, ValueError):
            return False

    return eventually(sim, try_once, PATIENCE, every=0.05)


def names_of(sim: Simulation, base: type) -> list[str]:
    """Return the names of the nodes of a class."""
    return [name for name, kind in sim.kinds.items() if issubclass(kind, base)]


def EveryMigrationFinishes(sim: Simulation) -> str | None:
    """The migration of shard B ends, and another reaches its target.

    Without the second condition, a server could pass by cancelling every migration.
    """

    def entry() -> minimal.Shard:
        return cast(minimal.ConfigManager, sim.node("config")).shards["B"]

    if not eventually(sim, lambda: entry().joining is None, PATIENCE, every=0.05):
        return f"shard B is still moving to {entry().joining}"
    target = "s1" if entry().primary == "s2" else "s2"

    async def move() -> bool:
        await minimal.start_move(sim.node("operator"), "B", target)
        return entry().primary == target

    if not succeeds(sim, "operator", move):
        return f"shard B cannot be moved to {target}"
    return None


def NewRequestsAreAnswered(sim: Simulation) -> Iterator[str]:
    """Every client can write and read in the shard that has moved."""
    key = key_in("B", "probe")

    async def write_and_read(name: str) -> bool:
        client = cast(minimal.StoreClient, sim.node(name))
        await client.execute(key, name)
        return await client.execute(key) == name

    for name in names_of(sim, minimal.StoreClient):
        if not succeeds(sim, name, partial(write_and_read, name)):
            yield f"{name} cannot write and read in shard B"


def current_map(sim: Simulation) -> ShardMap:
    """Return the map of the full package's configuration manager."""
    return cast(ShardMap, sim.state["config"].map)


def MigrationsFinish(sim: Simulation) -> str | None:
    """Check that all migrations end, and that another reaches its target.

    A primary cancels a migration if the target does not reply. Without the second
    condition, it could pass by cancelling all of them.
    """

    def moving() -> list[str]:
        return [shard.name for shard in current_map(sim).shards if shard.joining]

    if not eventually(sim, lambda: not moving(), PATIENCE, every=0.05):
        return f"these shards are still moving: {', '.join(moving())}"
    if not succeeds(sim, "alice", partial(move_a_primary, sim)):
        return "no new migration reaches its target"
    return None


async def move_a_primary(sim: Simulation) -> bool:
    """As Alice, move a primary, and return whether the target has replaced it."""
    alice = sim.node("alice")
    operator = ShardOperator(alice, "config")
    for shard, target in product(current_map(sim).shards, names_of(sim, ShardServer)):
        if target in shard.members:
            continue
        await operator.move(ShardMove(shard.name, shard.primary, target))
        while (latest := current_map(sim).named(shard.name)) and latest.joining:
            await alice.sleep(0.05)
        return latest is not None and latest.primary == target
    return True  # Every server has every shard, so no migration is possible.


def RequestsAreAnswered(sim: Simulation) -> Iterator[str]:
    """Check that the clients, taking turns, can write and read in every shard."""

    async def write_and_read(name: str, key: str) -> bool:
        records = cast(WorkloadClient, sim.node(name)).records
        await records.put(key, name)
        return await records.get(key) == name

    clients = cycle(names_of(sim, WorkloadClient))
    for shard, name in zip(current_map(sim).shards, clients, strict=False):
        key = next((key for key in PROBE_KEYS if shard.holds(place(key))), None)
        if key is None:  # Repeated splits can leave a shard with a tiny range.
            continue
        if not succeeds(sim, name, partial(write_and_read, name, key)):
            yield f"{name} cannot write and read in shard {shard.name}"
