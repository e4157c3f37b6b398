"""The whole file system in the simulator, with and without faults."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from lessons.agreement.raft import Propose, Refused, Role
from lessons.node import Client, ErrorReply, RequestId
from lessons.sim import Link, Network, Simulation
from lessons.storage.file_system import (
    DEFAULT_CHUNK_SIZE,
    BlockLocation,
    ChunkServer,
    FileClient,
    Master,
    Namespace,
)
from lessons.storage.file_system.inodes import Credentials
from lessons.storage.file_system.messages import (
    ChunkServerHeartbeat,
    GetLease,
    GetLocations,
    GrantLease,
    HeartbeatResponse,
    Mutate,
    NamespaceRequest,
    PushData,
    ReadChunk,
)
from lessons.storage.file_system.study.checks.invariants import replication_problem
from lessons.storage.file_system.study.checks.scenarios import FIVE_SERVERS, MASTERS
from tests.storage.file_system.real_systems import differences, steps

Work = Callable[[FileClient], Awaitable[Any]]


class ScriptedClient(Client):
    """Runs one coroutine with a file client, and stores its ``result``."""

    def __init__(self, work: Work, **options: Any) -> None:
        self.work = work
        self.options = {"master": "master"} | options

    async def session(self) -> None:
        self.result = None
        self.result = await self.work(FileClient(self, **self.options))


def cluster(
    clients: dict[str, Work] | None = None,
    seed: int = 1,
    racks: dict[str, str] = FIVE_SERVERS,
    size: int = 100 * DEFAULT_CHUNK_SIZE,
) -> Simulation:
    """Build a master, chunkservers, and one client for each coroutine."""
    sim = Simulation(seed)
    sim.add("master", Master)
    for name, rack in racks.items():
        sim.add(name, ChunkServer, master="master", rack=rack, capacity=size)
    for name, work in (clients or {}).items():
        sim.add(name, ScriptedClient, work=work)
    return sim


def result(sim: Simulation, name: str = "alice") -> Any:
    """Return the result of a client's coroutine."""
    client: Any = sim.node(name)
    return client.result


async def error_of(work: Awaitable[Any]) -> str:
    """Return the name of the exception that ``work`` raises."""
    try:
        await work
    except (OSError, ValueError) as error:
        return type(error).__name__
    return "none"


@pytest.mark.parametrize("seed", range(20))
def test_namespace_matches_the_local_file_system(seed: int) -> None:
    assert differences(steps(seed, 200)) == []


def test_file_data_never_passes_through_the_master() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 1000, b"secret" * 10)
        await files.append("/a", b"secret")
        return await files.read("/a", 1000)

    sim = cluster({"alice": work})
    trace = sim.run(3.0)
    assert result(sim) == b"secret" * 11
    carried = [
        event
        for event in trace.events
        if "secret" in str(getattr(event, "message", ""))
    ]
    assert carried
    assert not any(
        "master" in (event.node, getattr(event, "to", "")) for event in carried
    )


@pytest.mark.extended
@pytest.mark.parametrize("seed", range(5))
def test_concurrent_appends_are_atomic_and_applied_once(seed: int) -> None:
    names = ("alice", "bob", "carol")

    def work(name: str) -> Work:
        async def append(files: FileClient) -> list[tuple[int, bytes]]:
            parts = [
                f"<{name} {number} ".encode() + b"." * 300 + b">" for number in range(6)
            ]
            return [(await files.append("/log", part), part) for part in parts]

        return append

    async def read(files: FileClient) -> bytes:
        await files.node.sleep(12.0)
        return await files.read("/log")

    sim = cluster({name: work(name) for name in names} | {"reader": read}, seed)
    sim.at(0.9).set_link(loss=0.1, duplicate=0.1)
    sim.at(1.1).crash("c2")
    sim.at(6.0).set_link()
    sim.run(20.0)
    log = result(sim, "reader")
    for place, part in (each for name in names for each in result(sim, name)):
        assert log[place : place + len(part)] == part
        assert log.count(part) == 1


def test_errors_are_the_matching_os_errors() -> None:
    async def work(files: FileClient) -> Any:
        await files.mkdir("/a", 0o700)
        await files.write("/a/f", 0, b"text")
        other = FileClient(files.node, "master", user=7, groups=(7,))
        asked = [
            files.read("/b"),
            files.mkdir("/a"),
            files.read("/a"),
            files.rmdir("/a/f"),
            other.read("/a/f"),
            other.write("/new", 0, b"x"),
            files.truncate("/a/f", -1),
            files.listdir("/a/f"),
            files.append("/a", b"x"),
        ]
        return [await error_of(each) for each in asked]

    sim = cluster({"alice": work})
    sim.run(3.0)
    assert result(sim) == [
        "FileNotFoundError",
        "FileExistsError",
        "IsADirectoryError",
        "NotADirectoryError",
        "PermissionError",
        "PermissionError",
        "ValueError",
        "NotADirectoryError",
        "IsADirectoryError",
    ]


def test_files_survive_a_restart_of_the_master() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"old")
        await files.node.sleep(1.0)
        await files.write("/a", 1, b"new")
        return await files.read("/a")

    sim = cluster({"alice": work})
    sim.at(1.0).crash("master")
    sim.at(1.5).restart("master")
    sim.run(5.0)
    assert result(sim) == b"onew"


def test_drained_and_failed_servers_are_replaced() -> None:
    async def work(files: FileClient) -> Any:
        for number in range(8):
            await files.write(f"/{number}", 0, b"text")
        await files.drain("c1")
        await files.node.sleep(3.0)
        return await files.status()

    sim = cluster({"alice": work}, racks=FIVE_SERVERS | {"c6": "north"})
    sim.run(5.0)
    master: Any = sim.node("master")
    emptied: Any = sim.node("c1")
    assert emptied.store.states == {}
    assert result(sim)["chunks_by_replica_count"] == [[3, 8]]
    sim.at(5.0).crash("c2")
    sim.run(10.0)
    assert {len(copies) for _, copies in master.chunks().values()} == {3}
    sim.at(10.0).restart("c2")
    sim.run(14.0)
    assert replication_problem(sim) is None


def test_corrupted_replica_is_never_served_and_is_repaired() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"text")
        await files.node.sleep(1.0)
        return [await files.read("/a") for _ in range(10)]

    sim = cluster({"alice": work}, racks={"c1": "", "c2": "", "c3": ""})
    for name in ("c1", "c2"):
        sim.at(1.0).corrupt_disk(name, "chunk.3", 20)
    sim.run(4.0)
    assert result(sim) == [b"text"] * 10
    disks: list[Any] = [sim.node(name) for name in ("c1", "c2", "c3")]
    assert len({disk.store.states[3] for disk in disks}) == 1


def test_write_without_space_fails_before_data_is_sent() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"text")
        await files.node.sleep(0.3)
        return await error_of(files.write("/a", DEFAULT_CHUNK_SIZE, b"secret"))

    sim = cluster({"alice": work}, size=DEFAULT_CHUNK_SIZE)
    trace = sim.run(3.0)
    assert result(sim) == "none"  # Two of the five servers still have space.
    sim = cluster({"alice": work}, size=DEFAULT_CHUNK_SIZE, racks={"c1": "", "c2": ""})
    trace = sim.run(3.0)
    assert result(sim) == "OSError"
    assert not any("secret" in str(event) for event in trace.events)


def test_block_locations_list_replicas_and_holes() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 2 * DEFAULT_CHUNK_SIZE, b"text")
        return await files.block_locations("/a")

    sim = cluster({"alice": work}, racks={"c1": "", "c2": ""})
    sim.run(3.0)
    hole = [
        BlockLocation(0, DEFAULT_CHUNK_SIZE, ()),
        BlockLocation(DEFAULT_CHUNK_SIZE, DEFAULT_CHUNK_SIZE, ()),
    ]
    assert result(sim) == (
        *hole,
        BlockLocation(2 * DEFAULT_CHUNK_SIZE, 4, ("c1", "c2")),
    )


def test_master_of_another_file_system_neither_deletes_nor_overwrites_chunks() -> None:
    async def work(files: FileClient) -> str:
        await files.write("/a", 0, b"text")
        await files.node.sleep(2.0)
        return await error_of(files.write("/b", 0, b"lost"))

    sim = cluster({"alice": work}, racks={"c1": ""})
    sim.run(1.5)
    master: Any = sim.node("master")
    master.machine = Namespace()  # As if it had been started on an empty disk.
    sim.run(15.0)
    server: Any = sim.node("c1")
    assert server.store.load(3).data == b"text"
    assert result(sim) == "TimeoutError"


def test_heartbeat_with_negative_capacity_is_rejected() -> None:
    async def work(files: FileClient) -> list[type]:
        heartbeats = [ChunkServerHeartbeat(1, "", "", size, ()) for size in (-5, 10)]
        return [type(await files.node.call("master", each)) for each in heartbeats]

    sim = cluster({"alice": work})
    sim.run(1.0)
    assert result(sim) == [ErrorReply, HeartbeatResponse]


def test_malformed_requests_are_rejected_and_change_nothing() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"text")
        lease = await files.master.call(GetLease(2, 0))
        new_id = files.ids.next
        to_master = [
            NamespaceRequest(new_id(), "mkdir", "["),
            NamespaceRequest(new_id(), "mkdir", "{}"),
            NamespaceRequest(new_id(), "mkdir", '[["/a"]]'),
            NamespaceRequest(RequestId("x", -1), "mkdir", '["/b"]'),
            NamespaceRequest(new_id(), "allocate_chunk", "[2, 0]"),
            NamespaceRequest(new_id(), "mkdir", "[" * 10_000),
            NamespaceRequest(new_id(), "stat", '["/"]', -1),
            NamespaceRequest(new_id(), "list_page", '["/", 5]'),
            GetLocations("/a", -1, 5),
            GetLease(2, -1),
            GetLease(99, 0),
            Propose("not JSON"),
        ]
        to_primary = [
            Mutate(3, lease.version, new_id(), -1, "truncate"),
            Mutate(3, lease.version, new_id(), 0, "pad"),
            Mutate(3, lease.version, RequestId("", 0), 0, "truncate"),
            ReadChunk(3, 1, -1, 5),
        ]
        replies = [await files.node.call("master", each) for each in to_master]
        replies += [
            await files.node.call(lease.servers[0], each) for each in to_primary
        ]
        return {type(reply) for reply in replies}, await files.read("/a")

    sim = cluster({"alice": work})
    sim.run(3.0)
    assert result(sim) == ({ErrorReply, Refused}, b"text")


def test_read_spans_several_lookups() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 1000 * DEFAULT_CHUNK_SIZE, b"text")
        return (await files.read("/a", 5)) == bytes(
            1000 * DEFAULT_CHUNK_SIZE - 5
        ) + b"text", len(await files.block_locations("/a"))

    sim = cluster({"alice": work})
    sim.run(2.0)
    assert result(sim) == (True, 1001)


@pytest.mark.parametrize("size", [True, 2.0, "2", None])
def test_invalid_truncation_changes_nothing(size: Any) -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"text")
        return await error_of(files.truncate("/a", size)), await files.read("/a")

    sim = cluster({"alice": work})
    sim.run(2.0)
    assert result(sim) == ("ValueError", b"text")


def test_duplicate_lease_does_not_revive_a_primary_after_a_failed_mutation() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"old")
        lease = await files.master.call(GetLease(2, 0))
        mutation = Mutate(lease.chunk, lease.version, files.ids.next(), 0)
        requests = (
            PushData(mutation.id, b"new", ()),
            mutation,
            GrantLease(lease.chunk, lease.version, lease.servers[1:]),
            mutation,
        )
        return [await files.node.call(lease.servers[0], each) for each in requests]

    sim = cluster({"alice": work})
    sim.run(2.0)
    assert result(sim)[-1].code == "not_primary"


def test_very_late_duplicate_does_not_overwrite_newer_data() -> None:
    async def work(files: FileClient) -> Any:
        await files.write("/a", 0, b"...")
        lease = await files.master.call(GetLease(2, 0))
        old = Mutate(lease.chunk, lease.version, files.ids.next(), 0)
        await files.send_mutation(lease, old, b"old")
        for _ in range(40):
            await files.write("/a", 0, b"new")
        await files.call_once(
            lease.servers[0], PushData(old.id, b"old", lease.servers[1:])
        )
        reply = await files.node.call(lease.servers[0], old)
        return reply.code, await files.read("/a")

    sim = cluster({"alice": work})
    sim.run(8.0)
    assert result(sim) == ("unknown", b"new")


def test_replicated_master_serves_reads_and_writes_after_losing_its_leader() -> None:
    async def work(files: FileClient) -> bytes:
        await files.write("/a", 0, b"before, ")
        await files.node.sleep(2.0)
        await files.append("/a", b"after")
        return await files.read("/a")

    sim = Simulation(1)
    sim.add(MASTERS, Master, masters=MASTERS, chunk_size=7)
    sim.add(["c1", "c2", "c3"], ChunkServer, master=MASTERS)
    sim.add("alice", ScriptedClient, work=work, master=MASTERS)
    sim.run(2.0)
    masters: list[Any] = [sim.node(name) for name in MASTERS]
    (leader,) = [master for master in masters if master.role is Role.LEADER]
    assert len(leader.versions) == 2
    sim.at(2.0).crash(leader.name)
    sim.run(7.0)
    assert result(sim) == b"before, after"


def test_directory_larger_than_one_page_is_listed_completely() -> None:
    sim = cluster({"alice": lambda files: files.listdir("/")})
    sim.run(0.0)
    master: Any = sim.node("master")
    names = [f"{number:04}" for number in range(2500)]
    for name in names:
        master.machine.mkdir(Credentials(), f"/{name}")
    sim.run(1.0)
    assert result(sim) == names


def test_write_succeeds_despite_a_broken_link_between_two_replicas() -> None:
    async def work(files: FileClient) -> bytes:
        await files.write("/a", 0, b"text")
        return await files.read("/a")

    broken = {("c1", "c2"): Link(loss=1.0), ("c2", "c1"): Link(loss=1.0)}
    sim = Simulation(1, network=Network(Link(), broken))
    sim.add("master", Master)
    sim.add(["c1", "c2", "c3"], ChunkServer, master="master")
    sim.add("alice", ScriptedClient, work=work)
    sim.run(10.0)
    assert result(sim) == b"text"


@pytest.mark.parametrize("full", ["master", "c1"])
def test_write_succeeds_after_a_disk_was_full_from_the_start(full: str) -> None:
    sim = cluster(
        {"alice": lambda files: error_of(files.write("/a", 0, b"text"))},
        racks={"c1": ""},
    )
    sim.at(0.0).limit_disk(full, 0)
    sim.at(2.0).limit_disk(full, None)
    sim.run(8.0)
    assert result(sim) == "none"


def test_write_continues_after_the_master_stops_on_a_failed_sync() -> None:
    async def work(files: FileClient) -> Any:
        await files.create("/a")
        await files.node.sleep(1.0)
        return await error_of(files.mutate(2, 0, "write", 0, b"text"))

    sim = cluster({"alice": work})
    sim.at(0.8).fail_sync("master")
    sim.at(1.5).restart("master")
    sim.run(4.0)
    assert result(sim) == "none"
