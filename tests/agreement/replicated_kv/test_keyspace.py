"""Keys, ranges, revisions, events and size limits."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from lessons.agreement.replicated_kv.codec import to_text
from lessons.agreement.replicated_kv.commands import (
    Append,
    Command,
    Delete,
    Get,
    Grant,
    LeaseStatus,
    Put,
    Txn,
    covers,
    prefix_end,
)
from lessons.agreement.replicated_kv.keyspace import Keyspace
from lessons.agreement.replicated_kv.responses import (
    Changed,
    Denied,
    Event,
    RangeResponse,
    Record,
    TxnResponse,
)
from lessons.agreement.replicated_kv.state_machine import KVMachine
from lessons.agreement.replicated_kv.validation import (
    MAX_KEY_LENGTH,
    MAX_TEXT_LENGTH,
    MAX_VALUE_LENGTH,
    Limits,
)
from tests.agreement.replicated_kv.harness import Harness


def test_put_creates_and_updates_a_key() -> None:
    harness = Harness()
    assert harness.do(Put("x", "1")) == Changed(1, 1)
    assert harness.do(Put("y", b"\x00\xff")) == Changed(2, 1)
    assert harness.do(Put("x", "2")) == Changed(3, 1)
    assert harness.ask(Get("x")) == RangeResponse(3, (Record("x", "2", 1, 3, 2),))
    assert harness.ask(Get("y")) == RangeResponse(
        3, (Record("y", b"\x00\xff", 2, 2, 1),)
    )


def test_append_that_forms_a_surrogate_pair_is_denied() -> None:
    harness = Harness()
    harness.do(Put("x", "\ud83d"))
    assert isinstance(harness.do(Append("x", "\ude00")), Denied)
    assert harness.ask(Get("x")) == RangeResponse(1, (Record("x", "\ud83d", 1, 1, 1),))


def test_reading_a_missing_key_finds_nothing() -> None:
    harness = Harness()
    assert harness.ask(Get("x")) == harness.do(Get("x")) == RangeResponse(0, ())
    assert harness.revision == 0 and harness.events == []


def test_recreated_key_has_a_new_create_revision() -> None:
    harness = Harness()
    harness.do(Put("x", "1"))
    assert harness.do(Delete("x")) == Changed(2, 1)
    harness.do(Put("x", "2"))
    assert harness.ask(Get("x")).records == (Record("x", "2", 3, 3, 1),)


def test_deleting_a_missing_key_creates_no_revision() -> None:
    harness = Harness()
    harness.do(Put("x", "1"))
    assert harness.do(Delete("y")) == Changed(1, 0)
    assert harness.revision == 1


def test_a_range_is_deleted_as_one_revision() -> None:
    harness = Harness()
    for key in ("a", "b/1", "b/2", "c"):
        harness.do(Put(key, "1"))
    assert harness.do(Delete("b/", prefix_end("b/"))) == Changed(5, 2)
    assert harness.keys == ["a", "c"]
    assert harness.events[-2:] == [Event(5, "b/1", None), Event(5, "b/2", None)]


def test_range_read_is_ordered_and_limited() -> None:
    harness = Harness()
    for key in ("b", "é", "a", "c", "B"):
        harness.do(Put(key, "1"))
    assert [record.key for record in harness.ask(Get("", "")).records] == [
        "B",
        "a",
        "b",
        "c",
        "é",
    ]
    some = harness.ask(Get("a", "", limit=2))
    assert [record.key for record in some.records] == ["a", "b"] and some.more
    assert not harness.ask(Get("a", "", limit=4)).more
    assert [record.key for record in harness.ask(Get("a", "c")).records] == ["a", "b"]


def test_append_concatenates_strings_and_bytes() -> None:
    harness = Harness()
    assert harness.do(Append("x", "milk")) == Changed(1, 1)
    assert harness.do(Append("x", "eggs")) == Changed(2, 1)
    assert harness.ask(Get("x")).records == (Record("x", "milkeggs", 1, 2, 2),)
    harness.do(Append("b", b"1"))
    harness.do(Append("b", b"2"))
    assert harness.value("b") == b"12"


@pytest.mark.parametrize(
    ("step", "words"),
    [
        (Append("x", b"1"), "value of 'x' is str: append the same type"),
        (
            Append("x", "y" * MAX_VALUE_LENGTH),
            "value of 'x' would be longer than 65,536",
        ),
        (Put("z", "y" * 60_000), "the store is full: 60,003 of 50,000 characters"),
        (Append("x", "y" * 60_000), "the store is full: 60,002 of 50,000"),
    ],
    ids=["kinds", "length", "put", "append"],
)
def test_denied_operation_changes_nothing(step: Any, words: str) -> None:
    harness = Harness(size=50_000)
    harness.do(Put("x", "1"))
    for asked in (step, Txn(then=(Put("a", "1"), Delete("b"), step))):
        answer = harness.do(asked)
        assert isinstance(answer, Denied)
        assert (
            harness.revision,
            harness.keys,
            harness.value("x"),
            harness.machine.keyspace.size,
        ) == (1, ["x"], "1", 2)
    assert words in harness.do(step).reason


def test_freed_space_is_reusable() -> None:
    harness = Harness(size=10)
    assert isinstance(harness.do(Put("x", "123456789")), Changed)
    assert isinstance(harness.do(Put("y", "1")), Denied)
    assert isinstance(harness.do(Put("x", "1")), Changed)
    assert isinstance(harness.do(Put("y", "1234567")), Changed)
    assert isinstance(harness.do(Put("y", "12345678")), Denied)
    harness.do(Delete("x"))
    assert isinstance(harness.do(Put("y", "12345678")), Changed)


# Events


def test_every_change_is_an_event_with_its_revision() -> None:
    harness = Harness()
    harness.do(Put("x", "1"))
    harness.do(Txn(then=(Put("y", "2"), Delete("x"), Append("z", "3"))))
    assert harness.events == [
        Event(1, "x", Record("x", "1", 1, 1)),
        Event(2, "y", Record("y", "2", 2, 2)),
        Event(2, "x", None),
        Event(2, "z", Record("z", "3", 2, 2)),
    ]


def test_events_are_filtered_by_revision_and_range() -> None:
    harness = Harness()
    for number in range(1, 7):
        harness.do(Put("ab"[number % 2], str(number)))
    since = harness.machine.keyspace.since
    assert [event.revision for event in since(1, "", "", 99)[1]] == [1, 2, 3, 4, 5, 6]
    assert since(3, "a", None, 99) == (
        6,
        tuple(event for event in harness.events if event.key == "a")[1:],
    )
    assert since(7, "", "", 99) == (6, ())


def test_event_batches_contain_whole_revisions() -> None:
    harness = Harness()
    harness.do(Put("a", "1"))
    harness.do(Txn(then=(Put("a", "2"), Put("b", "2"), Put("c", "2"))))
    harness.do(Put("a", "3"))
    since = harness.machine.keyspace.since
    assert since(1, "", "", 2) == (2, tuple(harness.events[:4]))
    assert since(1, "", "", 1) == (1, tuple(harness.events[:1]))
    assert since(2, "", "", 1) == (2, tuple(harness.events[1:4]))
    assert since(1, "b", None, 1) == (2, (harness.events[2],))


def test_compaction_discards_whole_revisions() -> None:
    harness = Harness(events=4)
    harness.do(Txn(then=(Put("a", "1"), Put("b", "1"), Put("c", "1"))))
    harness.do(Put("a", "2"))
    assert harness.machine.keyspace.compacted == 0 and len(harness.events) == 4
    harness.do(Put("a", "3"))
    assert harness.machine.keyspace.compacted == 1
    assert [event.revision for event in harness.events] == [2, 3]


def test_revision_larger_than_the_history_is_compacted_immediately() -> None:
    harness = Harness(events=2)
    harness.do(Put("a", "0"))
    harness.do(Txn(then=(Put("a", "1"), Put("b", "1"), Put("c", "1"))))
    assert harness.machine.keyspace.compacted == 2 and harness.events == []
    harness.do(Put("a", "2"))
    assert harness.machine.keyspace.compacted == 2 and len(harness.events) == 1


# Long answers

WIDEST = "\U0001f4a1"  # a character that JSON writes with twelve


@pytest.mark.extended
@pytest.mark.parametrize("letter", ["x", "\n", "é", WIDEST])
def test_large_range_is_paged(
    letter: str,
) -> None:
    harness = Harness()
    for number in range(30):
        harness.do(Put(f"k{number:02}", letter * MAX_VALUE_LENGTH))
    read: list[str] = []
    more = True
    while more:
        found = harness.ask(Get(f"{read[-1]}!" if read else "", ""))
        read += [record.key for record in found.records]
        more = found.more
        assert found.records and len(to_text(found)) <= MAX_TEXT_LENGTH
    assert read == harness.keys


def test_single_record_always_fits_in_a_response() -> None:
    harness = Harness()
    harness.do(Put(WIDEST * MAX_KEY_LENGTH, WIDEST * MAX_VALUE_LENGTH))
    assert len(harness.ask(Get("", "")).records) == 1


def test_transaction_with_an_oversized_response_is_rolled_back() -> None:
    harness = Harness()
    for number in range(20):
        harness.do(Put(f"k{number:02}", "x" * MAX_VALUE_LENGTH))
    answer = harness.do(Txn(then=(Put("a", "1"), Get("k00", "k10"), Get("k10", "k99"))))
    assert answer == Denied(
        "the steps read more than 990,000 characters: read fewer keys"
    )
    assert harness.value("a") is None
    assert harness.do(Txn(then=(Put("a", "1"), Get("k00", "k10")))).succeeded


def test_large_events_are_paged_by_revision() -> None:
    harness = Harness()
    for number in range(40):
        harness.do(Put(f"k{number:02}", "x" * MAX_VALUE_LENGTH))
    keyspace, told, since = harness.machine.keyspace, list[Event](), 1
    while since <= keyspace.revision:
        last, events = keyspace.since(since, "", "", 100)
        assert (
            events and sum(len(to_text(event)) for event in events) <= MAX_TEXT_LENGTH
        )
        told += events
        since = last + 1
    assert told == harness.events and len(told) == 40


def test_revision_larger_than_a_response_is_compacted_immediately() -> None:
    harness = Harness()
    keys = [f"k{number:02}" for number in range(20)]
    for key in keys:
        harness.do(Put(key, "x" * (MAX_VALUE_LENGTH - 1)))
    harness.do(Txn(then=tuple(Append(key, "y") for key in keys)))
    assert (
        harness.machine.keyspace.compacted == harness.revision and harness.events == []
    )
    harness.do(Put("a", "2"))
    assert [event.key for event in harness.events] == ["a"]


def test_lease_status_truncates_its_keys() -> None:
    harness = Harness()
    lease = harness.do(Grant(9.0)).lease
    keys = [f"{number:03}".ljust(MAX_KEY_LENGTH, WIDEST) for number in range(200)]
    for key in keys:
        harness.do(Put(key, "", lease))
    told = harness.ask(LeaseStatus(lease))
    assert told.more and list(told.keys) == keys[: len(told.keys)]


# Laws


class Plain(RuleBasedStateMachine):
    """The store beside a plain dictionary, under any operations."""

    KEYS = st.sampled_from(("a", "b", "c/1", "c/2", "d"))
    VALUES = st.sampled_from(("", "1", "22", b"3"))

    def __init__(self) -> None:
        super().__init__()
        self.space = Keyspace(Limits(events=5, size=25))
        self.values: dict[str, Any] = {}
        self.received: list[tuple[int, str, Any]] = []

    @rule(
        steps=st.lists(st.tuples(KEYS, VALUES | st.none()), max_size=4),
        give_up=st.booleans(),
    )
    def change(self, steps: list[tuple[str, Any]], give_up: bool) -> None:
        values, told = dict(self.values), []
        try:
            for key, value in dict(steps).items():
                if value is not None or key in values:
                    told.append((self.space.revision + 1, key, value))
                if value is None:
                    values.pop(key, None)
                    self.space.delete([key])
                else:
                    self.space.put(key, value)
                    values[key] = value
        except Exception:
            assert (
                sum(
                    len(key) + len(value)
                    for key, value in {**values, key: value}.items()
                )
                > 25
            )
            give_up = True
        if give_up:
            self.space.rollback()
        else:
            self.space.commit()
            self.values, self.received = values, self.received + told

    @invariant()
    def values_are_the_same(self) -> None:
        assert {
            key: record.value for key, record in self.space.records.items()
        } == self.values
        assert self.space.order == sorted(self.values)
        assert self.space.size == sum(
            len(key) + len(value) for key, value in self.values.items()
        )

    @invariant()
    def events_are_the_last_changes(self) -> None:
        kept = [
            (event.revision, event.key, event.record and event.record.value)
            for event in self.space.events
        ]
        assert kept == [
            each for each in self.received if each[0] > self.space.compacted
        ]
        assert self.space.revision == max(
            [each[0] for each in self.received], default=0
        )

    @invariant()
    def revisions_of_records_are_in_order(self) -> None:
        for record in self.space.records.values():
            assert 0 < record.create <= record.modify <= self.space.revision
            assert 1 <= record.version <= record.modify - record.create + 1


Plain.TestCase.settings = settings(
    max_examples=60, stateful_step_count=20, deadline=None
)
TestPlain = Plain.TestCase

STEPS = st.one_of(
    st.builds(Put, Plain.KEYS, Plain.VALUES),
    st.builds(Delete, Plain.KEYS),
    st.builds(Append, Plain.KEYS, Plain.VALUES),
)


@settings(deadline=None)
@given(st.lists(STEPS, max_size=12), st.integers(0, 12))
def test_restored_machine_behaves_identically(steps: list[Any], at: int) -> None:
    whole, begun = KVMachine(Limits(events=5)), KVMachine(Limits(events=5))
    for number, step in enumerate(steps):
        if number == at:
            data, begun = begun.snapshot(), KVMachine(Limits(events=5))
            begun.restore(data)
            assert begun.snapshot() == data
        text = to_text(Command(step, time=number / 2))
        assert whole.apply(text) == begun.apply(text)
    assert whole.snapshot() == begun.snapshot()


@given(st.lists(STEPS, max_size=6))
def test_replaying_events_reproduces_the_store(steps: list[Any]) -> None:
    harness = Harness()
    for step in steps:
        harness.do(step)
    values: dict[str, Any] = {}
    for event in harness.events:
        values[event.key] = event.record
    assert {
        key: record for key, record in values.items() if record
    } == harness.machine.keyspace.records
    assert all(covers("", "", key) for key in values)


def test_empty_transaction_creates_no_revision() -> None:
    assert Harness().do(Txn()) == TxnResponse(0, True, ())
