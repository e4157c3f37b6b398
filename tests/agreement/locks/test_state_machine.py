"""The lock table: tokens, queues, session expiry and snapshots."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.agreement.locks import Acquire, ListLockHolders, LockMachine, Release
from lessons.agreement.locks.commands import Claimed, NotHeld, Occupied
from lessons.agreement.replicated_kv import (
    BadCommand,
    Delete,
    Denied,
    Get,
    Grant,
    KeepAlive,
    LeaseNotFound,
    Put,
    Txn,
    prefix_end,
)
from tests.agreement.locks.harness import LockHarness

STEPS = st.lists(
    st.tuples(
        st.sampled_from(("take", "wait", "give", "end", "time")),
        st.sampled_from("xyz"),
        st.sampled_from("ab"),
        st.sampled_from(("shared", "exclusive")),
    ),
    max_size=40,
)


def walk(harness: LockHarness, steps: list[tuple[str, str, str, str]]) -> Any:
    """Take the steps one by one, and let the caller look after each."""
    for what, session, lock, mode in steps:
        match what:
            case "take" | "wait":
                harness.take(
                    session,
                    lock,
                    mode,
                    wait=what == "wait",
                    delay=1.0 if session == "z" else 0.0,
                )
            case "give":
                harness.give(session, lock, mode)
            case "end":
                harness.lease(session)
                harness.end(session)
            case "time":
                harness.time += 4.0
                harness.do(KeepAlive(harness.lease("x")))
                harness.leases = {
                    name: each
                    for name, each in harness.leases.items()
                    if each in harness.machine.leases.all
                }
        yield


@given(STEPS)
def test_exclusive_holders_are_alone_and_tokens_increase(
    steps: list[tuple[str, str, str, str]],
) -> None:
    harness, highest, known = (
        LockHarness(),
        {"a": 0, "b": 0},
        set[tuple[str, int, str, int]](),
    )
    for _ in walk(harness, steps):
        for lock in "ab":
            held = [claim for claim in harness.claims(lock) if claim.count]
            exclusive = {claim.lease for claim in held if claim.mode == "exclusive"}
            assert not exclusive or len({claim.lease for claim in held}) == 1
            fresh = [
                claim
                for claim in held
                if (lock, abs(claim.lease), claim.mode, claim.token) not in known
            ]
            assert all(claim.token > highest[lock] for claim in fresh)
            highest[lock] = max([highest[lock], *(claim.token for claim in fresh)])
            known |= {(lock, claim.lease, claim.mode, claim.token) for claim in fresh}


@given(STEPS)
def test_snapshot_includes_locks_queues_and_sessions(
    steps: list[tuple[str, str, str, str]],
) -> None:
    harness, copy = LockHarness(), LockMachine()
    for _ in walk(harness, steps):
        pass
    copy.restore(harness.machine.snapshot())
    assert copy.snapshot() == harness.machine.snapshot()
    assert copy.claims() == harness.machine.claims()


def test_the_token_is_the_revision_of_the_grant() -> None:
    harness = LockHarness()
    assert harness.take("x") == Claimed(harness.leases["x"], 1, 1)
    harness.do(Put("other", "1"))
    harness.take("y", wait=True)
    harness.give("x")
    assert [(claim.token, claim.asked) for claim in harness.claims()] == [(4, 3)]


def test_failed_try_lock_reports_the_holder_and_changes_nothing() -> None:
    harness = LockHarness()
    harness.take("x", note="nightly report")
    before = harness.revision
    refused = harness.take("y")
    assert isinstance(refused, Occupied) and [
        claim.note for claim in refused.claims
    ] == ["nightly report"]
    assert harness.revision == before and len(harness.claims()) == 1


def test_queue_advances_on_release_expiry_and_withdrawal() -> None:
    harness = LockHarness()
    for session in "xyzuv":
        harness.take(
            session, mode="shared" if session in "uv" else "exclusive", wait=True
        )
    harness.give("x")
    assert harness.holders() == [("y", "exclusive")]
    harness.time = 10.0  # all are over but those that live on
    revision = harness.revision
    harness.do(Get("a"))
    assert harness.claims() == () and harness.revision > revision
    for session in "xyuv":
        harness.leases.pop(session)
        harness.take(
            session, mode="exclusive" if session == "y" else "shared", wait=True
        )
    assert harness.holders() == [("x", "shared")]
    assert harness.give("y")  # it leaves the line, and those behind it enter
    assert harness.holders() == [("u", "shared"), ("v", "shared"), ("x", "shared")]


def test_locks_are_reentrant() -> None:
    harness = LockHarness()
    assert harness.got("x") and harness.got("x") and harness.got("x")
    assert harness.give("x") and not harness.got("y")
    assert harness.give("x", all=True) and harness.got("y")
    told = harness.do(Release("a", "exclusive", harness.lease("x")))
    assert isinstance(told, NotHeld) and told.claims[0].lease == harness.leases["y"]


def test_upgrade_and_downgrade() -> None:
    harness = LockHarness()
    assert (
        harness.got("x", mode="shared")
        and harness.got("y", mode="shared")
        and not harness.got("x")
    )
    assert harness.take("x", wait=True).token == 0
    refused = harness.take("y", wait=True)
    assert refused == Denied(
        "another holder of 'a' waits for you: release it, then ask again"
    )
    harness.take("z", mode="shared", wait=True)
    harness.give("y", mode="shared")
    assert harness.holders() == [
        ("x", "exclusive"),
        ("x", "shared"),
    ]  # Ahead of z, which arrived later.
    harness.give("x")
    assert harness.holders() == [("x", "shared"), ("z", "shared")]


def test_lock_delay_applies_after_expiry() -> None:
    harness = LockHarness()
    harness.take("x", delay=5.0)
    harness.time = 9.0
    harness.take("y", wait=True)
    old, harness.time = harness.leases["x"], 10.0
    assert not harness.got("z") and harness.holders() == [("nobody", "exclusive")]
    assert isinstance(harness.do(Release("a", "exclusive", old)), NotHeld)
    assert (
        harness.do(KeepAlive(old))
        == LeaseNotFound(old)
        == harness.do(Acquire("a", lease=old))
    )
    harness.time = 15.0
    harness.do(Get("a"))
    assert harness.holders() == [("y", "exclusive")]


def test_a_release_has_no_delay() -> None:
    harness = LockHarness()
    harness.take("x", delay=5.0)
    harness.end("x")
    assert harness.got("y")


def test_failed_acquire_does_not_create_a_session() -> None:
    harness = LockHarness()
    told = harness.do(Acquire("a", ttl=2.0))
    assert harness.machine.leases.all[told.lease].ttl == 2.0
    assert (
        isinstance(harness.do(Acquire("a")), Occupied)
        and len(harness.machine.leases.all) == 1
    )


def test_plain_writes_cannot_modify_claims() -> None:
    harness = LockHarness()
    harness.take("x")
    key = harness.keys[0]
    denied = Denied(
        "keys that begin with locks/ are written by Acquire and Release alone"
    )
    for step in (
        Put(key, "0"),
        Delete(key),
        Delete("", ""),
        Delete("a", "z"),
        Delete("locks/b", "locks/c"),
    ):
        assert harness.do(step) == harness.do(Txn(then=(step,))) == denied
    assert (
        harness.do(Delete("m", "z")).count == 0
        and harness.do(Get("", "")).records[0].key == key
    )


def test_grant_succeeds_in_a_full_store() -> None:
    harness = LockHarness(size=200)
    harness.take("x")
    harness.take("y", wait=True)
    harness.do(Put("k", "v" * (200 - harness.machine.keyspace.size - 1)))
    assert isinstance(harness.do(Put("l", "v")), Denied)
    harness.give("x")
    assert harness.holders() == [("y", "exclusive")]


def test_claims_are_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    for limit in ("MAX_WAITERS", "MAX_COUNT"):
        monkeypatch.setattr(f"lessons.agreement.locks.state_machine.{limit}", 2)
    harness = LockHarness()
    assert (
        harness.got("x") and harness.got("x") and isinstance(harness.take("x"), Denied)
    )
    harness.take("y", wait=True)
    assert isinstance(harness.take("y", wait=True), Denied) and isinstance(
        harness.take("z", wait=True), Denied
    )
    assert len(harness.claims()) == 2


def test_all_locks_can_be_listed() -> None:
    harness = LockHarness()
    for lock in ("a", "a/b", "b"):
        harness.take("x", lock)
    assert [claim.lock for claim in harness.ask(ListLockHolders()).claims] == [
        "a",
        "a/b",
        "b",
    ]
    assert [claim.lock for claim in harness.claims("a")] == ["a"] and harness.claims()[
        0
    ].left == 10.0
    assert (
        harness.do(Get("locks/", prefix_end("locks/"))).records[0].lease
        == harness.leases["x"]
    )


@pytest.mark.parametrize(
    ("make", "words"),
    [
        (
            lambda: Acquire(""),
            "lock is '': it must be a text of 1 to 200 characters, without #",
        ),
        (lambda: Acquire("a#b"), "lock is 'a#b'"),
        (lambda: Acquire("x" * 201), "lock is 'xxx"),
        (
            lambda: Acquire("a", "update"),
            "mode is 'update': it must be one of exclusive, shared",
        ),
        (lambda: Acquire("a", ttl=0), "ttl is 0: it must be over 0 and at most"),
        (lambda: Acquire("a", ttl=float("nan")), "ttl is nan"),
        (lambda: Acquire("a", ttl=31 * 86400.0), "ttl is 2678400.0"),
        (
            lambda: Acquire("a", delay=-1.0),
            "delay is -1.0: it must be over 0 and at most 60 seconds",
        ),
        (lambda: Acquire("a", lease=True), "lease is True: it must be an integer"),
        (lambda: Acquire("a", wait=1), "wait is 1: it must be true or false"),  # type: ignore[arg-type]
        (lambda: Acquire("a", note="x" * 101), "note is 'xxx"),
        (
            lambda: Release("a", "shared", 0),
            "lease is 0: it must be an integer from 1",
        ),
        (lambda: ListLockHolders("#"), "lock is '#'"),
        (lambda: Grant(-1.0), "ttl is -1.0"),
    ],
)
def test_a_bad_argument_is_named_with_its_value_and_the_rule(
    make: Any, words: str
) -> None:
    with pytest.raises(BadCommand, match=words):
        make()
