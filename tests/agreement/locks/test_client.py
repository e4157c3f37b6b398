"""The lock client: waiting, lease deadlines, sessions and watches."""

from __future__ import annotations

from itertools import pairwise
from math import nan
from statistics import fmean
from typing import Any

import pytest

from lessons.agreement.locks import LockBusy, LockClient, LockEvent, lease_valid_until
from lessons.agreement.locks.study.checks.invariants import linearizability
from lessons.agreement.locks.study.checks.scenarios import pause, scripted
from lessons.agreement.locks.study.checks.workload import ScriptedLockClient
from lessons.agreement.replicated_kv import BadCommand, Limits
from lessons.node import Rejected
from tests.agreement.locks.world import SERVERS, ScriptRunner, result, world


async def holds_for_ever(client: ScriptRunner) -> Any:
    """Acquire the lock after one second and hold it until it is lost."""
    await client.sleep(1.0)
    lock = await client.acquire("report", ttl=1.0)
    await lock.lost
    return lock, client.monotonic


class Waiter(ScriptedLockClient):
    """Waits for the lock and holds it for 0.1 seconds."""

    async def session(self) -> None:
        await self.sleep(0.3)
        await self.ask_acquire(wait=60.0, ttl=30.0)
        await self.sleep(0.1)
        await self.ask_release()


def test_waiter_is_notified_without_polling() -> None:
    async def hold(client: ScriptRunner) -> Any:
        async with await client.acquire("report", wait=60.0, ttl=1.0) as lock:
            entered = client.monotonic
            await client.sleep(5.0)
        return lock.token, entered

    sim = world(alice=hold, bob=hold, carol=hold)
    trace = sim.run(until=20.0)
    turns = sorted(result(sim, name) for name in ("alice", "bob", "carol"))
    assert [round(later[1] - sooner[1]) for sooner, later in pairwise(turns)] == [5, 5]
    asked = [
        line
        for line in trace.lines()
        if "sends" in line and '"type":"Acquire"' in line and "Propose" in line
    ]
    assert len(asked) == 3


def test_lock_is_linearizable_while_no_session_expires() -> None:
    assert linearizability(scripted(Waiter).run(until=5.0))
    assert not linearizability(pause().run(until=2.0))


def test_timed_out_waiter_learns_the_holder_and_leaves_the_queue() -> None:
    async def wait(client: ScriptRunner) -> Any:
        await client.sleep(2.0)
        with pytest.raises(
            LockBusy, match=r"'report' is held by alice \(exclusive\)"
        ) as busy:
            await client.acquire("report", wait=0.5)
        return (
            busy.value.claims,
            client.monotonic,
            (await client.who_holds("report")).claims,
        )

    sim = world(alice=holds_for_ever, bob=wait)
    sim.run(until=4.0)
    told, when, left = result(sim, "bob")
    assert [claim.note for claim in told] == ["alice"] == [
        claim.note for claim in left
    ] and 2.5 < when < 2.6


def test_lock_passes_on_within_the_ttl_of_a_crashed_holder() -> None:
    async def wait(client: ScriptRunner) -> Any:
        await client.sleep(1.5)
        lock = await client.acquire("report", wait=60.0)
        return lock.token, client.monotonic

    sim = world(alice=holds_for_ever, bob=wait)
    sim.at(3.0).crash("alice")
    sim.run(until=6.0)
    token, when = result(sim, "bob")
    assert token > 1 and 3.0 < when < 4.2


def test_partitioned_holder_gives_up_before_the_next_grant() -> None:
    async def wait(client: ScriptRunner) -> Any:
        await client.sleep(1.5)
        await client.acquire("report", wait=60.0)
        return client.monotonic

    sim = world(alice=holds_for_ever, bob=wait)
    sim.at(3.0).isolate("alice")
    sim.run(until=6.0)
    lock, ended = result(sim, "alice")
    assert 3.0 < ended < result(sim, "bob") and not lock.held


def test_session_survives_one_lost_renewal() -> None:
    async def hold(client: ScriptRunner) -> Any:
        lock = await client.acquire("report", ttl=1.0)
        await client.sleep(4.0)
        return lock.held, await lock.release(), await lock.release(), lock.held

    sim = world(alice=hold)
    for time in (1.0, 2.0, 3.0):
        sim.at(time).isolate("alice")
        sim.at(time + 0.4).heal()
    sim.run(until=6.0)
    assert result(sim, "alice") == (True, True, False, False)


def test_closing_a_session_releases_all_its_locks() -> None:
    async def work(client: ScriptRunner) -> Any:
        session = await client.lock_session(ttl=1.0)
        one = await client.acquire("a", session=session)
        again = await client.acquire("a", session=session)
        await client.acquire("b", "read", session=session)
        await one.release()
        held = [
            (claim.lock, claim.count) for claim in (await client.who_holds()).claims
        ]
        closed = await session.close(), await session.close()
        with pytest.raises(Rejected, match="there is no lease"):
            await client.acquire("c", session=session)
        return held, closed, again.held, (await client.who_holds()).claims

    sim = world(alice=work)
    sim.run(until=3.0)
    assert result(sim, "alice") == ([("a", 1), ("b", 1)], (True, False), False, ())


def test_watcher_sees_each_grant_release_and_expiry_once() -> None:
    told: list[LockEvent] = []

    async def watch(client: ScriptRunner) -> None:
        await client.watch_locks(told.append, "report")

    async def work(client: ScriptRunner) -> None:
        await client.sleep(1.0)
        async with await client.acquire("report"):
            await client.acquire("other")
        await client.acquire("report", "read", ttl=1.0, delay=1.0)

    sim = world(alice=work, bob=watch)
    sim.at(2.0).crash("alice")
    sim.run(until=6.0)
    assert [(event.what, event.mode) for event in told] == [
        ("acquired", "exclusive"),
        ("released", "exclusive"),
        ("acquired", "shared"),
        ("expired", "shared"),
    ]
    assert told[0].token == told[1].token < told[2].token == told[3].token


def test_waiter_is_notified_after_its_event_is_compacted() -> None:
    async def hold(client: ScriptRunner) -> None:
        async with await client.acquire("report", ttl=1.0):
            await client.sleep(2.0)
        for number in range(20):
            await client.put("x", str(number))

    async def wait(client: ScriptRunner) -> Any:
        await client.sleep(1.0)
        return (await client.acquire("report", wait=60.0, ttl=5.0)).held

    sim = world(Limits(events=2), alice=hold, bob=wait)
    sim.at(1.5).isolate("bob")
    sim.at(3.0).heal()
    sim.run(until=6.0)
    assert result(sim, "bob") is True


def test_lease_deadline_counts_from_the_request_and_allows_for_drift() -> None:
    assert lease_valid_until(100.0, 10.0) == 109.0
    assert lease_valid_until(100.0, 10.0, drift=0.5) == 105.0
    for name, sent, ttl, drift in (
        ("sent", nan, 10.0, 0.1),
        ("ttl", 0.0, -1.0, 0.1),
        ("drift", 0.0, 10.0, 1.0),
    ):
        with pytest.raises(BadCommand, match=f"{name} is"):
            lease_valid_until(sent, ttl, drift)


def test_bad_arguments_are_refused_before_anything_is_sent() -> None:
    async def work(client: ScriptRunner) -> None:
        waits: tuple[Any, ...] = (-1.0, float("nan"), "soon", True)
        for wait in waits:
            with pytest.raises(
                BadCommand, match=r"wait is .*: it must be a time in seconds, 0 or more"
            ):
                await client.acquire("report", wait=wait)
        bad: Any = 0
        for wrong in (
            client.acquire("a", session=bad),
            client.who_holds(bad),
            client.watch_locks(bad),
        ):
            with pytest.raises(BadCommand, match=r"(session|lock|on_event) is 0"):
                await wrong

    world(alice=work).run(until=1.0)
    with pytest.raises(BadCommand, match="drift is 1: it must be a share"):
        LockClient(("n1",), drift=1)


def test_grant_that_arrives_after_expiry_is_discarded() -> None:
    async def work(client: ScriptRunner) -> Any:
        await client.sleep(1.0)
        with pytest.raises(LockBusy, match="'report' is held by nobody now"):
            await client.acquire("report", ttl=1.0)
        return client.monotonic

    sim = world(alice=work)
    for server in SERVERS:
        sim.at(1.01).cut(server, "alice")
    sim.at(3.0).heal()
    trace = sim.run(until=6.0)
    assert any(
        "Claimed" in line and line.strip().startswith("3.") for line in trace.lines()
    )
    assert result(sim, "alice") > 3.0


def test_cancelled_waiter_leaves_the_queue() -> None:
    async def work(client: ScriptRunner) -> Any:
        async with await client.acquire("report"):
            waiting = client.spawn(client.acquire("report", wait=60.0))
            await client.sleep(0.2)
            waiting.cancel()
        await client.sleep(0.2)
        return (await client.who_holds()).claims

    sim = world(alice=work)
    sim.run(until=2.0)
    assert result(sim, "alice") == ()


def test_the_failover_time_matches_the_formula() -> None:
    assert failover_time(2.0) == pytest.approx(2.0 * 5 / 6, rel=0.05)


def test_a_session_that_is_granted_late_is_renewed_in_time() -> None:
    async def hold(client: ScriptRunner) -> Any:
        await client.sleep(1.0)
        session = await client.lock_session(ttl=4.0)
        granted = client.monotonic
        await client.sleep(5.0)
        return granted, session.held

    sim = world(alice=hold)
    sim.run(until=1.0001)
    sim.faults.pause("alice")
    sim.run(until=3.8)
    sim.faults.resume("alice")
    sim.run(until=12.0)
    granted, held = result(sim, "alice")
    assert granted + 4.0 / 3 > lease_valid_until(1.0, 4.0) > granted
    assert held


def failover_time(ttl: float, crashes: int = 4) -> float:
    """Return the mean seconds from a holder's crash until the next grant.

    The crashes are spread evenly between two renewals.
    """
    waits = []
    for number in range(crashes):
        sim = scripted(clients=("alice", "bob"))
        crash = 0.25 + ttl / 3 * (1 + (number + 0.5) / crashes)
        sim.at(0.2).ask("alice", "acquire", ["report", "exclusive", 0.0, ttl])
        sim.at(0.3).ask("bob", "acquire", ["report", "exclusive", 60.0, 60.0])
        sim.at(crash).crash("alice")
        waits += [
            each.called - crash
            for each in sim.run(crash + ttl + 0.2).history()
            if each.client == "bob"
        ]
    return fmean(waits)
