"""Regression tests for faults in the delayed tasks chapter."""

from contextlib import suppress

import pytest

from lessons.net.clusters import find
from lessons.node import Client, ProtocolUsageError, Rejected
from lessons.operations.delayed_tasks import (
    ClaimLost,
    DelayedTask,
    DelayQueue,
    TaskClient,
    TaskStore,
)
from lessons.operations.delayed_tasks.messages import (
    AddTask,
    ClaimTask,
    CompleteTask,
    LookUpTask,
    TaskAnswer,
)
from lessons.sim import DiskModel, Simulation
from tests.raising import must_not_raise


def test_tcp_cluster_can_encode_the_task_stores_messages():
    vocabulary = find("operations/delayed_tasks").vocabulary
    messages = [AddTask(DelayedTask("mail", id="a")), LookUpTask("a"), TaskAnswer("a")]

    with must_not_raise(ProtocolUsageError):
        for message in messages:
            vocabulary.pack(message)


def test_stale_claim_cannot_complete_a_new_task_with_the_same_id():
    day = 86_400
    queue = DelayQueue()
    queue.add(DelayedTask("mail", b"monday", id="daily report"), now=0)
    stale_claim = queue.claim(["mail"], now=0)  # This worker pauses for a day.
    queue.complete(queue.claim(["mail"], now=31), now=32)
    queue.add(DelayedTask("mail", b"tuesday", id="daily report"), now=day)
    queue.claim(["mail"], now=day)  # This worker crashes before doing the work.

    with suppress(ClaimLost):
        queue.complete(stale_claim, now=day + 1)

    assert queue.claim(["mail"], now=day + 100) is not None


def test_store_serves_requests_after_a_restart_on_a_half_full_disk():
    finished = []

    class Shop(Client):
        async def session(self):
            tasks = TaskClient(self, "store")
            for number in range(40):  # These fill about 58% of the disk.
                task = DelayedTask("mail", b"x" * 10_000, delay=3600.0, id=f"t{number}")
                await tasks.schedule(task)
            await self.sleep(10.0)
            await tasks.schedule(DelayedTask("mail"))
            await tasks.cancel("t0")
            await tasks.get("t1")
            finished.append(True)

    sim = Simulation(1, disk=DiskModel(capacity=1_000_000))
    sim.add("store", TaskStore)
    sim.add("shop", Shop)
    sim.at(5.0).restart("store")
    sim.run(5.0)
    with must_not_raise(Rejected):
        sim.run(20.0)

    assert finished


def test_claim_numbers_of_a_reused_id_keep_growing_after_a_restart():
    numbers = []

    class Shop(Client):
        async def session(self):
            for _ in range(3):
                await self.call("store", AddTask(DelayedTask("mail", id="report")))
                await self.sleep(2.0)  # The store restarts here in the second round.
                claim = (await self.call("store", ClaimTask(("mail",), 1.0))).result
                numbers.append(claim.token)
                await self.call("store", CompleteTask(claim.id, claim.token))
                await self.sleep(2.0)  # The store forgets the task.

    sim = Simulation(1)
    sim.add("store", TaskStore, retention=1.0)
    sim.add("shop", Shop)
    sim.at(5.0).restart("store")
    sim.run(15.0)

    assert numbers == [1, 2, 3]


@pytest.mark.parametrize("restart", [False, True])
def test_duplicate_of_a_finished_task_is_ignored_after_a_clock_jump(restart):
    claims = []

    class Shop(Client):
        async def session(self):
            for _ in range(2):
                await self.call("store", AddTask(DelayedTask("mail", id="report")))
                claim = (await self.call("store", ClaimTask(("mail",), 1.0))).result
                claims.append(claim is not None)
                if claim:
                    await self.call("store", CompleteTask(claim.id, claim.token))
                await self.sleep(3.0)

    sim = Simulation(1)
    sim.add("store", TaskStore)
    sim.add("shop", Shop)
    sim.at(2.0).step_clock("store", 365 * 86_400)
    if restart:
        sim.at(2.0).restart("store")
    sim.run(6.0)
    assert claims == [True, False]
