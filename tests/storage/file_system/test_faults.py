"""Regression tests for faults in the file system chapter."""

from contextlib import suppress

import pytest

from lessons.node import (
    Client,
    RetryPolicy,
    RpcClient,
    RpcError,
)
from lessons.sim import Constant, Link, Simulation
from lessons.storage.file_system import ChunkServer, FileClient, Master
from lessons.storage.file_system.messages import GetLease, RaiseVersion

CHUNK_SERVERS = ["c1", "c2", "c3", "c4", "c5"]


def test_chunk_stays_writable_when_one_replica_is_full_and_another_crashes():
    outcomes = []

    class Alice(Client):
        async def session(self):
            files = FileClient(self, "master")
            await files.write("/poem", 0, b"roses")
            full, crashed, _ = (await files.block_locations("/poem"))[0].servers
            sim.at(sim.now + 0.001).limit_disk(full, 0)
            sim.at(sim.now + 0.001).crash(crashed)
            await self.sleep(15.0)
            try:
                await files.write("/poem", 0, b"lilac")
                outcomes.append("written")
            except OSError as error:
                outcomes.append(str(error))

    sim = Simulation(1, network=Link(Constant(0.001)))
    sim.add("master", Master)
    sim.add(CHUNK_SERVERS, ChunkServer, master="master")
    sim.add("alice", Alice)
    while not outcomes and sim.now < 60:
        sim.run(sim.now + 1)

    assert outcomes == ["written"]


@pytest.mark.extended
def test_space_of_replaced_files_is_reclaimed_when_disks_fill_up():
    saves = []

    class Alice(Client):
        async def save(self, files):
            for _attempt in range(3):
                with suppress(OSError):
                    await files.write("/settings.new", 0, b"x" * 1024)
                    await files.rename("/settings.new", "/settings")
                    return True
                await self.sleep(2.0)
            return False

        async def session(self):
            files = FileClient(self, "master")
            for _ in range(60):
                saves.append(await self.save(files))
                await self.sleep(0.25)

    sim = Simulation(1, network=Link(Constant(0.001)))
    sim.add("master", Master)
    sim.add(CHUNK_SERVERS, ChunkServer, master="master", capacity=20 * 1024)
    sim.add("alice", Alice)
    while all(saves) and len(saves) < 60 and sim.now < 120:
        sim.run(sim.now + 1)

    assert saves.count(True) == 60


@pytest.mark.parametrize(("attempts", "expected"), [(1, 0), (2, 3)])
def test_failed_chunk_creation_is_collected_or_completed(attempts, expected):
    requests = []
    leased = []

    class FailsSecondCreation(ChunkServer):
        def on_raise_version(self, master: str, request: RaiseVersion):
            requests.append(request)
            if len(requests) == 2:
                return  # The request is lost.
            super().on_raise_version(master, request)

    class Alice(Client):
        async def session(self):
            await self.sleep(1.0)
            await FileClient(self, "master").create("/poem")
            file = max(sim.node("master").machine.inodes)
            policy = RetryPolicy(max_attempts=attempts, base=0.001)
            with suppress(RpcError):
                lease = await RpcClient(self, "master", policy).call(
                    GetLease(file, 0, 0)
                )
                leased.extend(lease.servers)

    sim = Simulation(1, network=Link(Constant(0.001)))
    sim.add("master", Master)
    sim.add(CHUNK_SERVERS, FailsSecondCreation, master="master")
    sim.add("alice", Alice)
    sim.run(2.5)

    assert len(requests) >= 2 and len(leased) == expected
    assert {name for name in CHUNK_SERVERS if sim.node(name).replicas} == set(leased)


@pytest.mark.parametrize("restart", [False, True])
def test_clock_jump_purges_only_the_files_that_are_due(restart):
    class Alice(Client):
        async def session(self):
            files = FileClient(self, "master")
            for path in ("/old", "/new"):
                await files.create(path)
                await files.delete(path)
                await self.sleep(8.0)

    sim = Simulation(1)
    sim.add("master", Master, trash_retention=20_000)
    sim.add("alice", Alice)
    sim.at(10.0).step_clock("master", 365 * 86_400)
    if restart:
        sim.at(10.0).restart("master")
    sim.run(27.0)
    paths = [entry.path for entry in sim.node("master").machine.trash.values()]
    assert paths == (["/old", "/new"] if restart else ["/new"])
    sim.run(32.0)
    assert not sim.node("master").machine.trash
