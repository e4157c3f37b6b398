"""Deduplication with client sessions."""

from __future__ import annotations

from typing import Any

from hypothesis import given
from hypothesis import strategies as st

from lessons.agreement.replicated_kv.commands import (
    Append,
    Close,
    Get,
    Put,
    Refresh,
    Register,
    Tick,
    Txn,
)
from lessons.agreement.replicated_kv.responses import (
    Changed,
    Closed,
    Denied,
    Forgotten,
    NoSession,
    Opened,
)
from lessons.agreement.replicated_kv.state_machine import KVMachine
from tests.agreement.replicated_kv.harness import Harness

MILK = Append("list", "milk ")


def test_duplicate_gets_the_cached_response() -> None:
    harness = Harness()
    session = harness.register()
    assert harness.do(MILK, session, 1) == Changed(1, 1)
    harness.do(Put("other", "1"))
    assert harness.do(MILK, session, 1) == Changed(1, 1)
    assert harness.value("list") == "milk " and harness.revision == 2


def test_unnumbered_request_is_not_deduplicated() -> None:
    harness = Harness()
    session = harness.register()
    for number in (0, 0):
        harness.do(MILK, session, number)
    harness.do(MILK)
    assert harness.value("list") == "milk milk milk "


def test_reads_and_denials_are_cached_too() -> None:
    harness = Harness(size=20)
    session = harness.register()
    empty = harness.do(Get("list"), session, 1)
    full = harness.do(Put("x", "y" * 20), session, 2, first=1)
    harness.do(MILK)
    assert harness.do(Get("list"), session, 1) == empty
    assert (
        isinstance(full, Denied)
        and harness.do(Put("x", "y" * 20), session, 2, first=1) == full
    )


def test_pipelined_requests_may_arrive_in_any_order() -> None:
    harness = Harness()
    session = harness.register()
    for number in (3, 1, 2, 1, 3, 2):
        harness.do(Append("list", str(number)), session, number, first=1)
    assert harness.value("list") == "312"


def test_sequence_numbers_are_per_session() -> None:
    harness = Harness()
    one, other = harness.register(), harness.register()
    assert one != other
    harness.do(Append("list", "a"), one, 1)
    harness.do(Append("list", "b"), other, 1)
    assert harness.value("list") == "ab"


def test_acknowledged_request_is_discarded_and_not_reapplied() -> None:
    harness = Harness()
    session = harness.register()
    for number in (1, 2, 3):
        harness.do(Append("list", str(number)), session, number, first=1)
    assert sorted(harness.machine.sessions.all[session].responses) == [1, 2, 3]
    harness.do(Append("list", "4"), session, 4, first=3)
    assert sorted(harness.machine.sessions.all[session].responses) == [3, 4]
    assert harness.do(Append("list", "1"), session, 1) == Forgotten(1)
    assert harness.do(Append("list", "3"), session, 3, first=1) == Changed(3, 1)
    assert harness.value("list") == "1234"


def test_abandoned_request_is_not_applied_later() -> None:
    harness = Harness()
    session = harness.register()
    harness.do(Append("list", "2"), session, 2, first=2)
    assert harness.do(Append("list", "1"), session, 1) == Forgotten(1)
    assert harness.value("list") == "2"


def test_exceeding_the_window_closes_the_session() -> None:
    harness = Harness(in_flight=2)
    session = harness.register()
    harness.do(Append("list", "1"), session, 1)
    harness.do(Append("list", "2"), session, 2, first=1)
    assert harness.do(Append("list", "3"), session, 3, first=1) == NoSession(session)
    assert harness.do(Append("list", "3"), session, 3, first=3) == NoSession(session)
    assert harness.value("list") == "12"


def test_request_with_an_unknown_session_has_no_effect() -> None:
    harness = Harness()
    assert harness.do(MILK, 77, 1) == NoSession(77)
    assert harness.do(Refresh(), 77) == NoSession(77)
    assert harness.keys == []


def test_close_discards_the_session() -> None:
    harness = Harness()
    session = harness.register()
    harness.do(MILK, session, 1)
    assert harness.do(Close(), session) == Closed(session)
    assert harness.do(MILK, session, 1) == NoSession(session)
    assert harness.value("list") == "milk "


# Expiry, by the time in the log


def test_idle_session_expires() -> None:
    harness = Harness(idle=10.0)
    session = harness.register()
    harness.time = 9.0
    harness.do(MILK, session, 1)
    harness.time = 18.9
    assert harness.do(MILK, session, 1) == Changed(
        1, 1
    )  # a copy counts as a sign of life
    harness.time = 28.9
    assert harness.do(MILK, session, 1) == NoSession(session)
    assert harness.value("list") == "milk "


def test_refresh_keeps_a_session_open() -> None:
    harness = Harness(idle=10.0)
    session = harness.register()
    for harness.time in (9.0, 18.0, 27.0):
        assert harness.do(Refresh(), session) == Opened(session, 10.0, 64)
    harness.time = 37.0
    harness.do(Tick())
    assert harness.machine.sessions.all == {}


def test_time_does_not_go_back_in_a_session() -> None:
    harness = Harness(idle=10.0)
    harness.time = 100.0
    session = harness.register()
    harness.time = 5.0  # a leader whose time began at an older state
    harness.do(MILK, session, 1)
    harness.time = 109.0
    assert harness.do(MILK, session, 1) == Changed(1, 1)


def test_least_recently_used_session_is_evicted() -> None:
    harness = Harness(sessions=2)
    one, other = harness.register(), harness.register()
    harness.do(MILK, one, 1)
    third = harness.register()
    assert list(harness.machine.sessions.all) == [one, third]
    assert harness.do(MILK, other, 1) == NoSession(other)


def test_duplicate_registration_leaves_a_session_that_expires() -> None:
    harness = Harness(idle=10.0)
    first, second = harness.do(Register()), harness.do(Register())
    assert first.session != second.session
    harness.time = 10.0
    harness.do(Tick())
    assert harness.machine.sessions.all == {}


# Snapshots


def test_snapshot_includes_sessions_in_order_with_their_responses() -> None:
    harness = Harness(sessions=2)
    one, other = harness.register(), harness.register()
    harness.do(MILK, one, 1)
    data, harness.machine = (
        harness.machine.snapshot(),
        KVMachine(harness.machine.limits),
    )
    harness.machine.restore(data)
    assert harness.do(MILK, one, 1) == Changed(1, 1)
    third = harness.register()
    assert list(harness.machine.sessions.all) == [one, third]
    assert harness.do(MILK, other, 1) == NoSession(other)


# A law

REQUESTS = st.lists(st.tuples(st.integers(1, 6), st.integers(0, 3)), max_size=20)


@given(REQUESTS)
def test_each_request_is_applied_at_most_once(
    requests: list[tuple[int, int]],
) -> None:
    harness = Harness(in_flight=4)
    session = harness.register()
    answers: dict[int, Any] = {}
    for number, open_before in requests:
        do = Txn(then=(Append("list", f"{number} "), Get("list")))
        answer = harness.do(do, session, number, first=max(1, number - open_before))
        if not isinstance(answer, Forgotten | NoSession):
            assert answers.setdefault(number, answer) == answer
    done = (harness.value("list") or "").split()
    assert len(done) == len(set(done)) and sorted(map(int, done)) == sorted(answers)
