"""Regression tests for faults in the data sync chapter."""

import asyncio

import pytest

from lessons.foundations.merkle_trees import TreeReply
from lessons.net import Address, MessageRegistry, NodeConfig, NodeServer, find
from lessons.node import (
    MAX_MESSAGE_SIZE,
    ErrorReply,
    ProtocolUsageError,
    RequestIds,
    encoded_size,
)
from lessons.replication.data_sync import (
    KEEP_BOTH,
    AskChanges,
    ChangeList,
    Device,
    EditItem,
    ReadItem,
    StampedValue,
    SyncPlan,
    SyncStore,
    VersionList,
    merge_fields,
    resolve_conflict,
    synchronise,
)
from lessons.replication.data_sync.session import answer
from lessons.sim import Simulation
from tests.raising import must_not_raise
from tests.replication.cache.test_loading import run


async def sync_over_tcp(vocabulary, make_device, values):
    """Write the values at n1 and return the keys that reach n2 within four seconds."""
    setup = NodeConfig("c", "n1", vocabulary, bind=Address("127.0.0.1", 0))
    source = NodeServer(setup, lambda: make_device("n1"))
    await source.start()
    for key, value in values.items():
        source.node.put(key, value)
    setup = NodeConfig("c", "n2", vocabulary, dial={"n1": source.address})
    target = NodeServer(setup, lambda: make_device("n2"))
    await target.start()
    try:
        for _ in range(40):
            await asyncio.sleep(0.1)
            for station in (source, target):
                if station.ended.done():
                    station.ended.result()  # Raises the error that stopped the node.
            keys = set(target.node.store.keys())
            if keys == set(values):
                break
        return keys
    finally:
        await target.stop()
        await source.stop()


@pytest.mark.extended
def test_large_values_are_synchronised_over_tcp():
    vocabulary = MessageRegistry.of(Device, more=(ChangeList, VersionList, TreeReply))
    # Each value is below the limit of 65,536 characters.
    values = {f"letter {number}": "\u044f" * 50_000 for number in range(16)}
    values["milk"] = "2 bottles"

    def make_device(name):
        return Device(SyncPlan(pull=0.2))

    keys = asyncio.run(sync_over_tcp(vocabulary, make_device, values))

    assert keys == set(values)


def test_edits_are_synchronised_after_a_wrong_clock_is_corrected():
    now = 1_800_000_000_000
    day = 86_400_000
    phone = SyncStore("phone")
    laptop = SyncStore("laptop")
    try:
        phone.put("note", "written while the clock was wrong", time=now + 365 * day)
        phone.put("tent", "written after the correction", time=now + day)
    except ValueError:
        return  # Rejecting the edit is also correct.
    phone = SyncStore("phone", phone.disk)  # Restart.
    phone.put("rope", "written a month later", time=now + 30 * day)

    synchronise(laptop, phone, time=now + 60 * day)

    assert {"rope", "tent"} <= set(laptop.keys())


def test_devices_of_the_tcp_cluster_synchronise():
    cluster = find("data_sync")

    def make_device(name):
        return cluster.server(name, ("n1", "n2"))

    with must_not_raise(ProtocolUsageError):
        keys = asyncio.run(
            sync_over_tcp(cluster.vocabulary, make_device, {"tent": "2 persons"})
        )

    assert keys == {"tent"}


def test_removed_field_stays_removed_after_a_three_way_merge():
    alice = SyncStore("alice")
    bob = SyncStore("bob")

    def exchange(time):
        synchronise(alice, bob, time)
        synchronise(bob, alice, time)

    def merge_on_both_devices(time):
        exchange(time)
        resolve_conflict(alice, "card", merge_fields)
        resolve_conflict(bob, "card", merge_fields)
        exchange(time)

    alice.put("card", {"name": "x", "phone": "123"}, time=1)
    merge_on_both_devices(2)
    alice.put("card", {"name": "x", "phone": "123", "town": "a"}, time=3)
    bob.put("card", {"name": "x", "phone": "123", "mail": "b"}, time=3)
    merge_on_both_devices(4)
    [merged] = alice.values("card")
    without_phone = {name: value for name, value in merged.items() if name != "phone"}
    alice.put("card", without_phone, time=5)
    bob.put("card", {**merged, "job": "c"}, time=5)
    merge_on_both_devices(6)

    cards = alice.values("card")
    assert len(cards) > 1 or "phone" not in cards[0]  # A conflict is also correct.


def test_records_without_a_known_ancestor_are_not_merged():
    without_phone = StampedValue({"name": "x"}, 1)
    with_phone = StampedValue({"name": "x", "phone": "123"}, 2)
    assert merge_fields(None, without_phone, with_phone) is KEEP_BOTH


def test_list_of_long_keys_fits_in_a_message():
    store = SyncStore("phone")
    for number in range(400):
        store.put(f"{number}" + "\U0001f600" * 990, 1, time=1)
    reply = answer(store, AskChanges(None, 0))
    assert reply.more
    assert encoded_size(reply) < MAX_MESSAGE_SIZE


def test_retried_edit_gets_the_original_reply():
    async def work(node):
        edit = EditItem("tent", "2 persons", id=RequestIds(node).next())
        first = await node.call("phone", edit, 1.0)
        await node.call("phone", EditItem("tent", "4 persons"), 1.0)
        assert await node.call("phone", edit, 1.0) == first
        found = await node.call("phone", ReadItem("tent"), 1.0)
        assert found.values == ("4 persons",)

    run(work, phone=Device)


def test_device_survives_reading_siblings_larger_than_a_message():
    class Crowded(Device):
        def start(self):
            super().start()
            for number in range(6):
                other = SyncStore(f"other {number}")
                other.put("note", f"{number}" + "\U0001f600" * 65_000, time=1)
                synchronise(self.store, other, time=1)

    async def work(node):
        assert isinstance(await node.call("phone", ReadItem("note"), 1.0), ErrorReply)

    run(work, until=1.0, phone=Crowded)


def test_failing_resolver_leaves_the_conflict_and_the_device_running():
    def larger(ancestor, mine, theirs):
        return max(mine.value, theirs.value)

    sim = Simulation(1)
    sim.add(
        ("phone", "laptop"), Device, plan=SyncPlan(pull=0.2), resolvers={"": larger}
    )
    sim.run(0.05)
    sim.node("phone").put("size", 2)
    sim.node("laptop").put("size", "two")
    sim.run(1.0)
    assert set(sim.node("phone").store.values("size")) == {2, "two"}
