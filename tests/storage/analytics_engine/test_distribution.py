"""Data placement, the direct shuffle, and recovery from faults on a cluster."""

from typing import Any

import pytest

from lessons.node import Rejected, RpcError
from lessons.sim import Simulation
from lessons.storage.analytics_engine import (
    AnalyticsClient,
    InspectAnalytics,
    SubmitAnalytics,
    Warehouse,
)
from lessons.storage.analytics_engine.messages import FileData, ReadFile
from lessons.storage.analytics_engine.study.checks.scenarios import build_cluster
from lessons.storage.analytics_engine.study.data import numbers
from lessons.storage.analytics_engine.study.view import Counted
from tests.storage.analytics_engine.test_coordinator import COUNT, Scripted, follow

GROUPS = "SELECT x % 7, COUNT(*) FROM a GROUP BY 1 ORDER BY 1"
EXPECTED = tuple((key, 6) for key in range(7))
(LOAD,) = numbers(a=tuple(range(42)))


def cluster(*loads: Any, **settings: Any) -> Simulation:
    return build_cluster(Warehouse, loads, (), observer=Counted, **settings)


def client(node: Scripted) -> AnalyticsClient:
    return AnalyticsClient(node, "coordinator", poll_interval=0.2, total_timeout=15)


def test_workers_store_the_rows_and_the_coordinator_reads_only_the_result(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    sim = cluster()
    readers = []

    async def script(bob: Scripted) -> None:
        await client(bob).load(*LOAD)
        worker = type(sim.node("w1"))
        serve = worker.on_read_file

        def record(self: Any, sender: str, request: ReadFile) -> Any:
            readers.append((sender, request.file))
            return serve(self, sender, request)

        monkeypatch.setattr(worker, "on_read_file", record)
        assert (await client(bob).query(GROUPS)).rows == EXPECTED

    follow(sim, script)
    workers: list[Any] = [sim.node(name) for name in ("w1", "w2", "w3")]
    assert sim.node("coordinator").disk.files() == []
    assert sum(len(worker.disk.files()) for worker in workers) == 2 * 11
    assert [sender for sender, _ in readers].count("coordinator") == 1
    assert {sender for sender, _ in readers} >= {"w1", "w2", "w3"}
    assert not any(file.endswith(".group") for _, file in readers)
    assert not any(worker.output_files for worker in workers)


@pytest.mark.parametrize("crash_at", [0.02, 0.06, 0.08, 0.1, 0.12, 0.14])
@pytest.mark.parametrize("worker", ["w1", "w2"])
def test_query_survives_a_permanent_crash_in_any_stage(
    worker: str, crash_at: float
) -> None:
    async def script(bob: Scripted) -> None:
        assert (await client(bob).query(GROUPS)).rows == EXPECTED

    sim = cluster(LOAD)
    sim.at(crash_at).crash(worker)
    follow(sim, script)


def test_query_survives_a_broken_link_between_two_of_three_workers() -> None:
    async def script(bob: Scripted) -> None:
        assert (await client(bob).query(GROUPS)).rows == EXPECTED

    sim = cluster(LOAD)
    sim.at(0).cut("w1", "w2")
    sim.at(0).cut("w2", "w1")
    follow(sim, script)


def test_query_completes_after_an_outage_that_exhausts_its_attempts() -> None:
    async def script(bob: Scripted) -> None:
        assert (await client(bob).query(COUNT)).rows == ((42,),)

    sim = cluster(LOAD, workers=1, max_attempts=2)
    sim.at(0.001).crash("w1")
    sim.at(8).restart("w1")
    follow(sim, script)


def test_cancelling_an_aborted_query_prevents_its_restart() -> None:
    async def script(bob: Scripted) -> None:
        await bob.say(SubmitAnalytics("one", COUNT))
        await bob.sleep(1)
        await bob.say(InspectAnalytics("one", cancel=True))
        assert (await bob.say(SubmitAnalytics("one", COUNT))).state == "cancelled"

    sim = cluster(LOAD, workers=1, max_attempts=2)
    sim.at(0.001).crash("w1")
    follow(sim, script)


def test_load_skips_a_full_worker_and_survives_the_loss_of_another() -> None:
    async def script(bob: Scripted) -> None:
        await client(bob).load(*LOAD)
        assert bob.now < 3
        await bob.sleep(3)
        assert (await client(bob).query(GROUPS)).rows == EXPECTED

    sim = cluster()
    sim.at(0).limit_disk("w1", 0)
    sim.at(3).crash("w2")
    follow(sim, script)


def test_load_is_not_acknowledged_with_a_single_replica() -> None:
    async def script(bob: Scripted) -> None:
        with pytest.raises(RpcError):
            await client(bob).load(*LOAD)
        with pytest.raises(Rejected, match="no table"):
            await client(bob).query(COUNT)

    sim = cluster(workers=2)
    sim.at(0.001).crash("w2")
    follow(sim, script)


def test_damaged_replica_is_replaced_by_a_remote_read() -> None:
    sim = cluster(LOAD)

    async def script(bob: Scripted) -> None:
        await bob.sleep(0.1)
        disk = sim.node("w1").disk
        for file in disk.files():
            disk.write(file, 11, b"\xff")
        assert (await client(bob).query(GROUPS)).rows == EXPECTED

    follow(sim, script)


def test_worker_serves_only_its_data_files() -> None:
    async def script(bob: Scripted) -> None:
        reply = await bob.call("w1", ReadFile("../x.group", 0, 1))
        assert reply.code == "invalid_argument"
        assert await bob.call("w1", ReadFile("0" * 32 + ".1.1", 0, 1)) == FileData(b"")

    follow(cluster(), script)


@pytest.mark.extended
def test_shuffle_and_result_may_exceed_the_message_size() -> None:
    texts = [f"{number:03}" + "x" * 50_000 for number in range(100)]

    async def script(bob: Scripted) -> None:
        for start in range(0, 100, 25):
            rows = [(text,) for text in texts[start : start + 25]]
            await client(bob).load("t", [("s", "text")], rows)
        result = await client(bob).query("SELECT s FROM t ORDER BY s")
        assert [text for (text,) in result.rows] == texts

    follow(cluster(workers=2, row_group_size=25), script)


def test_coordinator_restarts_with_a_full_disk_and_a_new_incarnation() -> None:
    sim = cluster(LOAD)

    async def script(bob: Scripted) -> None:
        await bob.sleep(0.05)
        before = vars(sim.node("coordinator"))["incarnation"]
        await bob.sleep(1)
        assert (await client(bob).query(COUNT)).rows == ((42,),)
        assert vars(sim.node("coordinator"))["incarnation"] != before

    sim.at(0.1).limit_disk("coordinator", 0)
    sim.at(0.2).crash("coordinator")
    sim.at(0.3).restart("coordinator")
    follow(sim, script)
