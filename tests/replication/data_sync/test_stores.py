"""Tests of stores: no lost edits, no resurrection, and convergence."""

from __future__ import annotations

import json
from random import Random

import pytest

from lessons.check.crash_states import RecordingDisk, crashes
from lessons.node import MemoryDisk
from lessons.replication.crdts import BadState, CausalContext, MVRegister, dumps
from lessons.replication.data_sync import (
    DELETE,
    KEEP_BOTH,
    AskChanges,
    AskVersions,
    ChangeList,
    Device,
    EditConflict,
    Resolver,
    StampedValue,
    SyncPlan,
    SyncStore,
    answer,
    last_writer_wins,
    merge_fields,
    pull,
    resolve_conflict,
    synchronise,
)
from tests.effort import one_in

KEYS = ("a1", "a2", "b1")


class World:
    """Three stores, and a model of which writes superseded which."""

    def __init__(self, seed: int) -> None:
        self.rng = Random(seed)
        self.time = 0
        self.seed = seed
        self.disks = [MemoryDisk() for _ in range(3)]
        self.stores = [
            SyncStore(f"s{number}", disk) for number, disk in enumerate(self.disks)
        ]
        self.writes: dict[
            str, tuple[str, bool]
        ] = {}  # name: key, and whether there is a value
        self.over: set[str] = set()  # writes that a later one had seen

    def step(self) -> None:
        """Something happens to some store."""
        self.time += self.rng.choice([1, 10, 1000])
        at = self.rng.randrange(3)
        other = self.stores[(at + self.rng.choice([1, 2])) % 3]
        store = self.stores[at]
        match self.rng.choice(
            [
                "write",
                "write",
                "delete",
                "all",
                "all",
                "some",
                "cut",
                "restart",
                "forget",
            ]
        ):
            case "write" | "delete" as what:
                key = self.rng.choice(KEYS)
                self.over.update(store.versions(key))
                name = store.put(
                    key, None if what == "delete" else self.time, self.time
                )
                self.writes[name] = key, what == "write"
            case "all":
                synchronise(store, other, self.time)
            case "some":
                synchronise(store, other, self.time, self.rng.choice("ab"))
            case "cut":
                session = pull(store, other.name, self.time)
                request = next(session)
                for _ in range(self.rng.randrange(3)):
                    try:
                        request = session.send(answer(other, request))
                    except StopIteration:
                        return
            case "restart":
                self.stores[at] = SyncStore("not used", self.disks[at])
            case "forget":
                store.collect_tombstones(self.time)

    def meet(self) -> None:
        """Each takes over from each, twice."""
        for _ in range(2):
            for here in self.stores:
                for there in self.stores:
                    if here is not there:
                        synchronise(here, there, self.time)


@pytest.mark.extended
@pytest.mark.parametrize("first", one_in(2, range(0, 200, 100)))
def test_replicas_converge_on_the_writes_that_were_not_superseded(first: int) -> None:
    for seed in range(first, first + 100):
        world = World(seed)
        for _ in range(40):
            world.step()
        world.meet()
        left = {
            name: key
            for name, (key, value) in world.writes.items()
            if value and name not in world.over
        }
        for store in world.stores:
            versions = [
                (key, *each) for key in KEYS for each in store.versions(key).items()
            ]
            found = {
                name: key
                for key, name, each in versions
                if each.written.value is not None
            }
            assert found == left, (seed, store.name)
        for here in world.stores[1:]:
            assert synchronise(here, world.stores[0], world.time).fetched == 0, (
                seed,
                here.name,
            )


def pair() -> tuple[SyncStore, SyncStore]:
    """Two stores that agree on a record."""
    alice = SyncStore("alice")
    bob = SyncStore("bob")
    alice.put("trip", {"tent": 2, "rope": 30}, time=1)
    synchronise(bob, alice, time=2)
    return alice, bob


def meet(alice: SyncStore, bob: SyncStore, resolver: Resolver, time: int = 10) -> None:
    """Synchronise both ways, and resolve the conflicts concurrently."""
    synchronise(alice, bob, time)
    synchronise(bob, alice, time)
    for store in (alice, bob):
        for key in store.conflicts():
            resolve_conflict(store, key, resolver)


def test_three_way_merge_spans_several_local_edits() -> None:
    alice, bob = pair()
    for tent in (3, 4):
        alice.put("trip", {"tent": tent, "rope": 30}, time=3)
    bob.put("trip", {"tent": 2, "stove": 1}, time=4)
    meet(alice, bob, merge_fields)
    assert alice.values("trip") == bob.values("trip") == [{"tent": 4, "stove": 1}]
    alice.put("trip", {"tent": 5}, time=20)
    bob.put("trip", {"tent": 6}, time=21)
    meet(alice, bob, merge_fields, 30)
    assert alice.values("trip") == bob.values("trip") == [{"tent": 5}, {"tent": 6}]
    assert list(alice.conflicts()["trip"].values()) == [{"tent": 5}, {"tent": 6}]
    alice.put("trip", {"tent": 6}, time=31)
    meet(alice, bob, merge_fields, 32)
    assert bob.conflicts() == {} and bob.values("trip") == [{"tent": 6}]


@pytest.mark.parametrize(
    "resolver",
    [
        last_writer_wins,
        merge_fields,
        lambda *siblings: DELETE,
        lambda _, mine, theirs: mine.value,
    ],
)
def test_concurrent_resolutions_agree_and_quiesce(
    resolver: Resolver,
) -> None:
    alice, bob = pair()
    alice.put("trip", {"tent": 4, "rope": 30}, time=3)
    bob.put("trip", {"tent": 2, "rope": 50}, time=4)
    meet(alice, bob, resolver)
    assert alice.values("trip") == bob.values("trip")
    meet(alice, bob, resolver)
    numbers = alice.sequence, bob.sequence
    meet(alice, bob, resolver)
    assert (alice.sequence, bob.sequence) == numbers
    assert alice.conflicts() == {}


def test_resolver_returning_none_deletes_nothing() -> None:
    alice, bob = pair()
    alice.put("trip", "mine", time=3)
    bob.put("trip", "yours", time=4)
    synchronise(alice, bob, time=5)
    with pytest.raises(
        ValueError, match="outcome is None: a resolver must return a value"
    ):
        resolve_conflict(alice, "trip", lambda *siblings: None)
    assert alice.values("trip") == ["mine", "yours"]


def test_field_changed_on_both_sides_stays_in_conflict() -> None:
    old, mine, theirs = (StampedValue({"tent": tent}, 1) for tent in (1, True, 5))
    assert merge_fields(old, mine, theirs) is KEEP_BOTH
    assert merge_fields(None, mine, theirs) is KEEP_BOTH
    assert merge_fields(old, mine, old) == {"tent": True}
    assert (
        merge_fields(None, StampedValue("text", 1), StampedValue("other", 2))
        is KEEP_BOTH
    )


def test_edit_of_an_outdated_version_is_rejected() -> None:
    alice, bob = pair()
    version = bob.version("trip")
    alice.put("trip", {"tent": 3}, time=3, version=version)
    synchronise(bob, alice, time=4)
    with pytest.raises(EditConflict, match="alice 2"):
        bob.put("trip", {"tent": 4}, time=5, version=version)
    assert bob.values("trip") == [{"tent": 3}]


def test_restored_store_catches_up_and_uses_new_dots() -> None:
    alice, bob = pair()
    backup = alice.backup()
    alice.put("trip", "second", time=3)
    synchronise(bob, alice, time=4)
    with pytest.raises(ValueError, match="a restored store needs a new replica ID"):
        alice.restore(backup, "alice")
    for damaged in (
        {},
        {"store": {**backup["store"], "seen": 3}},
        {"store": {"name": "alice", "seen": {}}},
    ):
        with pytest.raises(ValueError, match="it must be a result of backup"):
            alice.restore(damaged, "alice again")
    alice.restore(backup, "alice again")
    alice.put("list", "after the backup", time=5)
    for _ in range(2):
        synchronise(bob, alice, time=6)
        synchronise(alice, bob, time=6)
    for store in (alice, bob):
        assert (store.values("trip"), store.values("list")) == (
            ["second"],
            ["after the backup"],
        )


def test_future_timestamp_is_merged_without_advancing_the_clock() -> None:
    alice, bob = pair()
    bob.put("ahead", "wrong clock", time=10_000_000)
    assert synchronise(alice, bob, time=4).failed == {}
    assert alice.values("ahead") == ["wrong clock"]
    assert alice.clock.last < 5 << 16
    alice.put("ahead", "corrected", time=5)
    synchronise(bob, alice, time=6)
    assert bob.values("ahead") == ["corrected"]


def test_failed_key_is_reported_and_retried_without_blocking_others(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    alice, bob = pair()
    bob.put("rope", "30 m", time=3)
    bob.put("milk", "2 bottles", time=3)
    merge = alice.merge_remote
    with monkeypatch.context() as patch:
        patch.setattr(
            alice,
            "merge_remote",
            lambda key, text, time: merge(key, "" if key == "rope" else text, time),
        )
        assert list(synchronise(alice, bob, time=4).failed) == ["rope"]
    assert alice.values("milk") == ["2 bottles"]
    assert synchronise(alice, bob, time=5).failed == {}
    assert alice.values("rope") == ["30 m"]


@pytest.mark.extended
def test_feed_is_paged_and_filtered_by_prefix() -> None:
    alice, bob = pair()
    synchronise(alice, bob, time=2)
    for number in range(1100):
        bob.put(f"{'ab'[number % 2]} {number}", number, time=3)
    assert len(synchronise(alice, bob, time=4, prefix="a ").taken) == 550
    report = synchronise(alice, bob, time=4)
    assert (len(report.taken), report.methods) == (550, {"checkpoints": 2})


def test_invalid_input_is_rejected_and_changes_nothing() -> None:
    alice, bob = pair()
    for key, value, reason in [
        ("", 1, "key is ''"),
        ("k" * 1001, 1, "1 to 1,000 characters"),
        ("\ud800", 1, "valid Unicode"),
        ("k", float("nan"), "must be JSON"),
        ("k", json.loads("[" * 40 + "]" * 40), "must be JSON"),
        ("k", {1: 2}, "string keys"),
        ("k", {"x": {3}}, "must be JSON"),
        ("k", "\ud800", "must be JSON"),
        ("k", "x" * 70_000, "the limit is 65,536"),
    ]:
        with pytest.raises(ValueError, match=reason):
            alice.put(key, value, time=3)
    with pytest.raises(ValueError, match="keys has 17 keys"):
        answer(bob, AskVersions(("k",) * 17))
    no_stamp = dumps(MVRegister({("x", 1): "[1,-1,null]"}, CausalContext({"x": 1})))
    for text, reason in (
        ("", "must be JSON"),
        ("[]", "must be an object"),
        (no_stamp, "stamp is -1"),
    ):
        with pytest.raises(BadState, match=reason):
            alice.merge_remote("k", text, time=3)
    with pytest.raises(ValueError, match="bob has our replica ID"):
        synchronise(SyncStore("bob"), bob, time=3)
    with pytest.raises(ValueError, match="time is True"):
        synchronise(alice, bob, time=True)
    for refused in (
        lambda: SyncStore(""),
        lambda: SyncPlan(pull=True),
        lambda: Device(grace=float("nan")),
        lambda: Device(resolvers={"": "last"}),  # type: ignore[dict-item]
        lambda: synchronise(alice, bob, time=3, prefix=5),  # type: ignore[arg-type]
    ):
        with pytest.raises(ValueError, match="it must be"):
            refused()
    session = pull(alice, "bob", time=3)
    next(session)
    with pytest.raises(ValueError, match="expected ChangeList, got AskChanges"):
        session.send(AskChanges("bob", 0))
    assert alice.keys() == ["trip"] and alice.sequence == 1


def test_single_key_sync_counts_its_conflict() -> None:
    alice, bob = pair()
    for store, key in ((alice, "trip"), (bob, "trip"), (bob, "trip 2")):
        store.put(key, store.name, time=3)
    report = synchronise(alice, bob, time=4, key="trip")
    assert (report.taken, report.conflicts) == (["trip"], 1)
    assert synchronise(alice, bob, time=4).taken == ["trip 2"]


def test_crash_during_a_restore_deletes_nothing_on_peers() -> None:
    alice = SyncStore("alice", (disk := RecordingDisk()))
    bob = SyncStore("bob")
    bob.put("tent", 2, time=1)
    synchronise(alice, bob, time=2)
    alice.restore(alice.backup(), "alice again")
    for crash in crashes(disk.record):
        bob.checkpoints.clear()
        synchronise(bob, SyncStore("new", crash.disk()), time=3)
        assert bob.values("tent") == [2], crash


def test_a_session_ends_when_its_store_is_restored() -> None:
    alice = SyncStore("alice")
    bob = SyncStore("bob")
    empty = alice.backup()
    bob.put("tent", 2, time=1)
    synchronise(alice, bob, time=2)
    session = pull(alice, "bob", time=3)
    nothing_new = answer(bob, next(session))
    alice.restore(empty, "alice again")
    with pytest.raises(ValueError, match="restored during this session"):
        session.send(nothing_new)
    synchronise(bob, alice, time=4)
    assert bob.values("tent") == [2]


def test_stuck_feed_and_invalid_json_are_rejected() -> None:
    session = pull(alice := SyncStore("alice"), "bob", time=1)
    next(session)
    with pytest.raises(ValueError, match="stays at 0"):
        session.send(ChangeList("bob", 0, (), more=True))
    with pytest.raises(ValueError, match="value is nan"):
        alice.merge_remote(
            "k",
            dumps(MVRegister({("x", 1): "[NaN,1,null]"}, CausalContext({"x": 1}))),
            time=1,
        )
