"""Regression tests for faults in the message queue chapter."""

import json
from contextlib import suppress

import pytest

from lessons.agreement.replicated_kv import KVServer
from lessons.dataflow.message_queue import ACKS_NONE, Broker, Consumer, Producer, sticky
from lessons.dataflow.message_queue.errors import QueueError
from lessons.dataflow.message_queue.log_cleaner import expire
from lessons.dataflow.message_queue.records import BadBatch
from lessons.dataflow.message_queue.study.checks.scenarios import trial
from lessons.node import Client, DiskFull, TimedOut
from lessons.sim import Simulation
from tests.raising import must_not_raise
from tests.work import count_calls


def make_cluster(brokers, client):
    sim = Simulation(1)
    sim.add("store", KVServer, voters=("store",))
    sim.add(brokers, Broker, store=("store",))
    sim.add("shop", client)
    return sim


def test_acknowledged_records_survive_a_failed_fsync():
    brokers = ("b1", "b2", "b3")
    acknowledged = set()
    fetched = set()

    class Shop(Client):
        async def session(self):
            await self.sleep(1.5)
            producer = Producer(self, brokers)
            await producer.brokers.create_topic(
                "orders", replication_factor=3, min_insync_replicas=2
            )
            for number in range(8):
                with suppress(QueueError, TimedOut):
                    await producer.send("orders", b"%d" % number)
                    acknowledged.add(b"%d" % number)
                await self.sleep(1.0)
            await self.sleep(max(0, 15.0 - sim.now))
            records = await Consumer(self, brokers).fetch("orders", 0, 0)
            fetched.update(record.value for record in records)

    sim = make_cluster(brokers, Shop)
    sim.at(4.0).fail_sync("b1")
    sim.at(12.0).restart("b1")
    sim.run(25.0)

    assert acknowledged <= fetched
    assert acknowledged


def test_deleted_key_stays_deleted_after_failover():
    brokers = ("b1", "b2")
    values = []

    class Shop(Client):
        async def session(self):
            await self.sleep(1.5)
            producer = Producer(self, brokers)
            await producer.brokers.create_topic(
                "users",
                replication_factor=2,
                compact=True,
                segment_bytes=1,
                delete_retention_ms=5000,
            )
            await producer.send("users", b"secret", key=b"alice")
            await self.sleep(6.0 - sim.now)
            for key, value in ((b"alice", None), (b"bob", b"1"), (b"bob", b"2")):
                await producer.send("users", value, key=key)
            for time in (34.0, 45.0):  # Before and after the failover.
                await self.sleep(time - sim.now)
                consumer = Consumer(self, brokers)
                offset = await consumer.find("users", 0, 0)
                records = await consumer.fetch("users", 0, offset)
                latest = {record.key: record.value for record in records}
                values.append(latest.get(b"alice"))

    sim = make_cluster(brokers, Shop)
    sim.at(4.0).crash("b2")
    sim.at(35.0).restart("b2")  # The leader compacted its log at 30 seconds.
    sim.at(40.0).crash("b1")
    sim.run(50.0)

    assert values == [None, None]


@pytest.mark.extended
@pytest.mark.parametrize("full_broker", ["b1", "b2"], ids=["leader", "follower"])
def test_writes_continue_when_one_of_three_brokers_has_a_full_disk(full_broker):
    brokers = ("b1", "b2", "b3")
    write_times = []

    class Shop(Client):
        async def session(self):
            await self.sleep(1.5)
            producer = Producer(self, brokers)
            await producer.brokers.create_topic(
                "orders", replication_factor=3, min_insync_replicas=2
            )
            while True:
                await producer.send("orders", b"tea")
                write_times.append(sim.now)
                await self.sleep(0.5)

    sim = make_cluster(brokers, Shop)
    sim.at(4.0).limit_disk(full_broker, 0)
    with must_not_raise(DiskFull):
        sim.run(25.0)

    assert write_times[-1] > 15


def test_rebalance_work_is_proportional_to_members_times_partitions():
    topics = {f"t{number}": 60 for number in range(8)}
    partitions = [(topic, number) for topic in topics for number in range(60)]
    subscriptions = {f"m{number}": tuple(topics) for number in range(50)}
    # The first 49 members own all partitions, and the last one is joining.
    owned = {f"m{number}": partitions[number::49] for number in range(49)}
    budget = 20 * len(subscriptions) * len(partitions)

    calls = count_calls(lambda: sticky(subscriptions, topics, owned), limit=budget)

    assert calls <= budget


def test_coordinator_survives_a_malformed_record_in_the_offsets_topic():
    # json.loads accepts UTF-16, but bytes.decode does not by default.
    key = json.dumps(["readers", "orders", 0, 0]).encode("utf-16")

    class Mallory(Client):
        async def session(self):
            await self.sleep(1.5)
            producer = Producer(self, ("b1",))
            await producer.brokers.create_topic("orders")
            with suppress(QueueError, BadBatch):  # The broker may reject the record.
                await producer.send("_state", b'[0, "nobody", 0]', key=key, partition=1)
            await Consumer(self, ("b1",), group="others").subscribe("orders")

    sim = make_cluster(("b1",), Mallory)
    with must_not_raise(UnicodeDecodeError):
        sim.run(6.0)


def test_producer_without_acks_continues_after_a_failover_loses_records():
    brokers = ("b1", "b2")
    fetched = []

    class Shop(Client):
        async def session(self):
            await self.sleep(1.5)
            producer = Producer(self, brokers, acks=ACKS_NONE)
            await producer.brokers.create_topic("orders", replication_factor=2)
            await self.sleep(3.0 - sim.now)
            for number in range(60):
                await producer.send("orders", b"%d" % number)
                await self.sleep(0.2)
            records = await Consumer(self, brokers).fetch("orders", 0, 0)
            fetched.extend(int(record.value) for record in records)

    sim = make_cluster(brokers, Shop)
    sim.at(4.1).cut("b1", "b2")  # The leader appends a record that is not replicated.
    sim.at(4.4).crash("b1")
    sim.at(5.0).heal()
    sim.run(30.0)

    assert 59 in fetched


def test_records_that_are_deleted_too_early_are_not_excused_as_expired(monkeypatch):
    monkeypatch.setattr(
        "lessons.dataflow.message_queue.partition.expire",
        lambda log, now, below: expire(log, now + 2400, below),
    )
    sim = trial(0, users=("alice",), nemesis=None, short_retention=True)
    sim.run(3.0)
    assert "OnlyOldRecordsExpire" in str(sim.violation)


@pytest.mark.parametrize("restart", [False, True])
def test_clock_jump_expires_no_record_or_producer(monkeypatch, restart):
    class Shop(Client):
        async def session(self):
            await self.sleep(1.5)
            producer = Producer(self, ("b1",))
            await producer.brokers.create_topic(
                "orders", replication_factor=1, segment_bytes=1
            )
            for value in (b"tea", b"jam", b"oil"):
                await producer.send("orders", value)

    monkeypatch.setattr(Broker, "cleanup_interval", 0.5)
    sim = make_cluster(("b1",), Shop)
    sim.at(4.0).step_clock("b1", 365 * 86_400)
    if restart:
        sim.at(4.0).restart("b1")
    sim.run(9.0)
    log = sim.node("b1").partitions["orders", 0]
    assert (log.start, log.end) == (0, 3)
    assert log.producers.known
