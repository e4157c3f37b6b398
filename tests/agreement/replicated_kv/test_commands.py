"""Validation and encoding of commands."""

from __future__ import annotations

import json
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.agreement.replicated_kv.codec import from_text, to_text
from lessons.agreement.replicated_kv.commands import (
    PARTS,
    SIGNS,
    Append,
    Command,
    Compare,
    Delete,
    Get,
    Grant,
    KeepAlive,
    LeaseStatus,
    Put,
    Refresh,
    Register,
    Revoke,
    Tick,
    Txn,
    covers,
    prefix_end,
)
from lessons.agreement.replicated_kv.responses import (
    Changed,
    Denied,
    Event,
    RangeResponse,
    Record,
    TxnResponse,
)
from lessons.agreement.replicated_kv.validation import (
    MAX_KEY_LENGTH,
    MAX_STEPS,
    MAX_TTL,
    MAX_VALUE_LENGTH,
    BadCommand,
    Limits,
)
from tests.agreement.replicated_kv.harness import Harness

TEXTS = st.text(
    st.characters(), max_size=20
)  # with lone surrogates, commas, ends of lines
KEYS = st.text(st.characters(), min_size=1, max_size=8)
VALUES = TEXTS | st.binary(max_size=20)
NUMBERS = st.integers(0, 2**53)
TOS = VALUES | st.none()
PUTS = st.builds(Put, KEYS, VALUES, NUMBERS)
READS = st.builds(Get, KEYS, st.none(), st.integers(1, 1000))
COMPARES = st.builds(
    Compare, KEYS, st.just("value"), st.sampled_from(SIGNS[:2]), TOS
) | st.builds(
    Compare, KEYS, st.sampled_from(PARTS[1:]), st.sampled_from(SIGNS), NUMBERS
)
TXNS = st.builds(
    Txn,
    st.lists(COMPARES, max_size=3).map(tuple),
    PUTS.map(lambda put: (put,)),
    st.lists(READS, max_size=3).map(tuple),
)
OPERATIONS = (
    PUTS
    | READS
    | TXNS
    | st.builds(Append, KEYS, VALUES)
    | st.builds(Delete, KEYS)
    | st.builds(Grant, st.floats(0.001, MAX_TTL))
    | st.builds(Revoke, st.integers(1, 99))
    | st.just(Register())
)


@given(OPERATIONS, st.integers(1, 2**53), st.integers(1, 2**53), st.floats(0, 2**50))
def test_commands_round_trip(
    operation: Any, session: int, number: int, time: float
) -> None:
    command = Command(operation, session, number, number, time)
    text = to_text(command)
    assert from_text(text, Command) == command
    assert text.isascii() and "\n" not in text


@given(KEYS, VALUES, st.integers(1, 99))
def test_responses_round_trip(key: str, value: str | bytes, revision: int) -> None:
    record = Record(key, value, revision, revision, 2, 7)
    for answer in (
        RangeResponse(revision, (record,), True),
        TxnResponse(
            revision,
            True,
            (Changed(revision, 1), RangeResponse(revision, (record, record))),
        ),
        Denied(key),
        Event(revision, key, record),
        Event(revision, key, None),
    ):
        assert from_text(to_text(answer), object) == answer


@given(KEYS, TEXTS)
def test_prefix_range_contains_exactly_the_keys_with_the_prefix(
    prefix: str, other: str
) -> None:
    assert covers(prefix, prefix_end(prefix), prefix + other)
    assert covers(prefix, prefix_end(prefix), other) == other.startswith(prefix)


def test_range_end_is_exclusive_and_optional() -> None:
    assert [key for key in "abcd" if covers("b", None, key)] == ["b"]
    assert [key for key in "abcd" if covers("b", "d", key)] == ["b", "c"]
    assert [key for key in "abcd" if covers("b", "", key)] == ["b", "c", "d"]
    assert [key for key in "abcd" if covers("", "", key)] == ["a", "b", "c", "d"]
    assert (
        prefix_end("a") == "b"
        and prefix_end("a\U0010ffff") == "b"
        and prefix_end("\U0010ffff") == ""
    )


LONG = "x" * (MAX_VALUE_LENGTH + 1)
TWICE = "then is 'x': it must be a branch that writes no key twice"


@pytest.mark.parametrize(
    ("make", "words"),
    [
        (lambda: Put("", "1"), "key is '': it must be a string of 1 to 512 characters"),
        (lambda: Put("k" * (MAX_KEY_LENGTH + 1), "1"), "key is 'kkkk"),
        (lambda: Put(b"x", "1"), "key is b'x'"),
        (
            lambda: Put("x", 1),
            "value is 1: it must be a string or bytes, at most 65,536 long",
        ),
        (lambda: Put("x", None), "value is None"),
        (lambda: Put("x", LONG), "value is 'xxxx"),
        (lambda: Put("x", LONG.encode()), "value is b'xxxx"),
        (lambda: Put("x", "1", -1), "lease is -1: it must be an integer from 0"),
        (lambda: Put("x", "1", True), "lease is True"),
        (lambda: Append("x", 3), "value is 3"),
        (lambda: Delete("b", "a"), "end is 'a': it must be empty, or not before key"),
        (lambda: Delete(""), "key is ''"),
        (lambda: Get("x", 7), "end is 7"),
        (
            lambda: Get("x", limit=0),
            "limit is 0: it must be an integer from 1 to 1000",
        ),
        (
            lambda: Compare("x", "size", "=", 1),
            "part is 'size': it must be one of value, version, create, modify",
        ),
        (
            lambda: Compare("x", "value", "<", "1"),
            "sign is '<': it must be = or !=: values have no order",
        ),
        (
            lambda: Compare("x", "version", "~", 1),
            "sign is '~': it must be one of = != < >",
        ),
        (
            lambda: Compare("x", "version", "=", "1"),
            "to is '1': it must be an integer",
        ),
        (
            lambda: Compare("x", "value", "=", 1),
            "to is 1: it must be a string or bytes",
        ),
        (
            lambda: Txn(then=[Put("x", "1")]),
            "then is .*: it must be a tuple of at most 64 of Put, Append, Delete, Get",
        ),
        (lambda: Txn(then=(Txn(),)), "then is .*: it must be a tuple"),
        (lambda: Txn(otherwise=(Get("x"),) * (MAX_STEPS + 1)), "otherwise is"),
        (lambda: Txn(compares=("x=1",)), "compares is"),
        (lambda: Txn(then=(Put("x", "1"), Put("x", "2"))), TWICE),
        (lambda: Txn(then=(Append("x", "1"), Delete("x"))), TWICE),
        (lambda: Txn(then=(Delete("a", "z"), Get("x"), Put("x", "2"))), TWICE),
        (lambda: Txn(then=(Delete("", ""), Append("x", "2"))), TWICE),
        (lambda: Grant(0), "ttl is 0: it must be over 0"),
        (lambda: Grant(float("nan")), "ttl is nan"),
        (lambda: Grant(MAX_TTL + 1), "ttl is"),
        (lambda: Grant("5"), "ttl is '5'"),
        (lambda: KeepAlive(0), "lease is 0"),
        (lambda: LeaseStatus(1.5), "lease is 1.5"),
        (lambda: Command(Get), "operation is .*: it must be an operation of the store"),
        (lambda: Command(LeaseStatus(1)), "operation is"),
        (
            lambda: Command(Put("x", "1"), number=1, first=1),
            "number is 1: it must be an integer from 0 to 0",
        ),
        (
            lambda: Command(Put("x", "1"), 1, 2, 3),
            "first is 3: it must be an integer from 0 to 2",
        ),
        (lambda: Command(Refresh()), "session is 0"),
        (
            lambda: Command(Tick(), time=-1.0),
            "time is -1.0: it must be a time in seconds, 0 or later",
        ),
        (lambda: Command(Tick(), time=float("inf")), "time is inf"),
        (lambda: Limits(events=0), "events is 0: it must be a finite number over 0"),
        (lambda: Limits(idle=float("nan")), "idle is nan"),
        (lambda: Limits(idle="60"), "idle is '60': it must be a finite number over 0"),  # type: ignore[arg-type]
        (lambda: Limits(size=10**400), "size is 1000"),
        (lambda: Limits(leases=True), "leases is True"),
    ],
)
def test_validation_error_names_the_argument_value_and_rule(
    make: Any, words: str
) -> None:
    with pytest.raises(BadCommand, match=words) as raised:
        make()
    assert len(str(raised.value)) < 250


def test_values_at_the_limits_are_accepted() -> None:
    Put("k" * MAX_KEY_LENGTH, "x" * MAX_VALUE_LENGTH)
    Put("x", b"x" * MAX_VALUE_LENGTH, 2**53)
    Txn(then=(Delete("a", "c"), Delete("b"), Put("c", "1"), Get("b"), Put("d", "1")))
    Txn((Compare("x", "value", "!=", None),) * MAX_STEPS)
    Grant(MAX_TTL)


BAD_TEXTS = [
    ("", "text cannot be decoded"),
    ("x=1", "text cannot be decoded"),
    ("[" * 100_000, "text cannot be decoded|text is '\\[\\["),
    ('{"type":"Put","key":"x","value":"1"', "text cannot be decoded"),
    ("1" * 5000, "text cannot be decoded"),
    ("1", "text is '1': it must be a JSON object"),
    ("[]", "text is '\\[\\]'"),
    ("{}", "type is 'None': it must be a message of the store"),
    ('{"base64":"eA=="}', "operation is b'x': it must be an operation"),
    ('{"type":"Raft"}', "type is 'Raft'"),
    ('{"type":["Put"]}', "type is \"\\['Put'\\]\""),
    (
        '{"type":"Get"}',
        "fields of Get are nothing: it can have end, key, limit, and needs key",
    ),
    (
        '{"type":"LeaseStatus","lease":1}',
        "operation is LeaseStatus.*: it must be an operation of the store",
    ),
    (
        '{"type":"Record","key":"x","value":"1","create":1,"modify":1}',
        "operation is Record",
    ),
    (
        '{"type":"Put","key":"x"}',
        "fields of Put are key: it can have key, lease, value, and needs key, value",
    ),
    (
        '{"type":"Put","key":"x","value":"1","colour":"red"}',
        "fields of Put are colour, key",
    ),
    ('{"type":"Put","key":{"base64":"eA=="},"value":"1"}', "key is b'x'"),
    (
        '{"type":"Put","key":"x","value":{"base64":"%"}}',
        "base64 is '%': it must be base64",
    ),
    ('{"type":"Put","key":"x","value":{"base64":[]}}', "base64 is \\[\\]"),
    ('{"type":"Put","key":"x","value":["1"]}', "value is"),
    ('{"type":"Grant","ttl":NaN}', "ttl is nan"),
    ('{"type":"Grant","ttl":1e999}', "ttl is inf"),
    ('{"type":"Txn","then":{"type":"Put","key":"x","value":"1"}}', "then is"),
    (
        '{"type":"Txn","then":[{"type":"Put","key":"x","value":"1","session":1}]}',
        "fields of Put are key, session",
    ),
    ('{"type":"Tick","time":"now"}', "time is 'now'"),
    ('{"type":"Tick","session":1e3}', "session is 1000.0"),
    (
        '{"type":"Tick","number":1}',
        "number is 1: it must be an integer from 0 to 0",
    ),
]


@pytest.mark.parametrize(
    ("text", "words"), BAD_TEXTS, ids=[text[:40] for text, _ in BAD_TEXTS]
)
def test_invalid_command_is_denied_without_effect(text: str, words: str) -> None:
    with pytest.raises(BadCommand, match=words) as raised:
        from_text(text, Command)
    harness = Harness()
    harness.do(Put("x", "0"))
    before = harness.machine.snapshot()
    answer = from_text(harness.machine.apply(text), object)
    assert answer == Denied(str(raised.value)) and len(answer.reason) < 400
    harness.machine.executed -= 1
    assert harness.machine.snapshot() == before


def test_encoding_omits_default_fields() -> None:
    command = Command(Put("x", "1"), 4, 2, time=0.25)
    assert (
        to_text(command)
        == '{"type":"Put","key":"x","value":"1","session":4,"number":2,"time":0.25}'
    )


def test_oversized_text_is_rejected_before_parsing() -> None:
    with pytest.raises(
        BadCommand, match=r"text is .*: it must be at most 1,000,000 characters"
    ):
        from_text(json.dumps("x" * 1_000_000), Command)


@pytest.mark.extended
@given(
    st.recursive(
        st.none() | st.booleans() | st.integers() | st.floats() | TEXTS,
        lambda inner: (
            st.lists(inner)
            | (
                st.dictionaries(
                    st.sampled_from(
                        (
                            "type",
                            "do",
                            "key",
                            "value",
                            "end",
                            "session",
                            "number",
                            "then",
                        )
                    )
                    | TEXTS,
                    inner,
                )
            )
        ),
    )
)
def test_arbitrary_json_does_not_crash_the_state_machine(data: Any) -> None:
    harness = Harness()
    for wrapped in (
        data,
        {"type": "Put", "key": data, "value": data},
        {"type": "Txn", "then": data},
    ):
        from_text(harness.machine.apply(json.dumps(wrapped)), object)
        from_text(harness.machine.answer(json.dumps(wrapped)), object)
    assert set(map(type, harness.keys)) <= {str}
