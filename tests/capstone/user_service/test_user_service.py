"""Black-box tests of the service, and unit tests of its own components."""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

import pytest

from lessons.agreement.configuration import ConfigServer
from lessons.capstone.user_service import (
    USER_TOPIC,
    Overloaded,
    SessionPool,
    UserServiceConfig,
)
from lessons.capstone.user_service.assembly import run
from lessons.capstone.user_service.consumers import FindUsers
from lessons.capstone.user_service.study.checks.assembling import (
    assemble,
    simulation_of,
)
from lessons.capstone.user_service.study.checks.invariants import FreshReads, requests
from lessons.capstone.user_service.study.checks.scenarios import (
    STORE,
    UNREPLICATED,
    scripted,
    trial,
)
from lessons.capstone.user_service.study.checks.workload import UserClient
from lessons.capstone.user_service.study.production import production
from lessons.capstone.user_service.study.view import tree_of
from lessons.dataflow.message_queue import Consumer, Producer
from lessons.operations.gateway import HttpRequest
from lessons.operations.monitoring import AlertReceiver
from lessons.operations.monitoring.messages import AlertNotification
from lessons.sim import Simulation, script
from tests.capstone.user_service.harness import Driver


def operated(story: str, deliver: Callable[[AlertNotification], None]) -> Simulation:
    """Like ``scripted``, with a configuration service. Alerts go to ``deliver``."""
    nodes = assemble(layout=UNREPLICATED, settings=("settings",))
    nodes |= run("settings", ConfigServer, servers=STORE)
    sim = simulation_of(nodes | run("pager", AlertReceiver, deliver=deliver))
    sim.add(("alice", "bob"), UserClient)
    sim.apply(script(story))
    return sim


def test_user_is_created_read_updated_and_deleted() -> None:
    alice = Driver()
    assert alice.http("GET", "a").status == 404
    made = alice.create("a", "alice").users
    assert (
        made
        == alice.create("a", "alice").users
        == alice.http("GET", "a").users
        == alice.http("GET", "", "name=alice").users
    )
    assert [alice.create("a", "other").status, alice.create("b", "alice").status] == [
        409,
        409,
    ]
    assert alice.http("PATCH", "a", "version=2", username="x").status == 409
    alice.http("PATCH", "a", "version=1", username="alicia")
    assert alice.http("GET", "a").users == (
        made[0]._replace(username="alicia", version=2),
    )
    alice.wait(1.0)
    assert [user.id for user in alice.http("GET", "", "prefix=ali").users] == ["a"]
    assert [
        alice.http("DELETE", "a", f"version={number}").status for number in (2, 2, 1, 3)
    ] == [200, 200, 404, 404]
    assert (
        alice.http("GET", "", "prefix=ali").users == alice.http("GET", "").users == ()
    )
    assert [alice.http("GET", "a").status, alice.create("a", "alice").status] == [
        404,
        409,
    ]
    assert alice.create("b", "alicia").status == 200


def test_pagination_returns_each_user_once() -> None:
    alice = Driver()
    ids = [f"u{number:02}" for number in range(12)]
    for id in ids:
        alice.create(id, id)
    first = alice.http("GET", "").users
    assert [
        user.id for user in first + alice.http("GET", "", f"after={first[-1].id}").users
    ] == ids
    assert len(first) == 10


def test_invalid_requests_get_400_and_change_nothing() -> None:
    alice = Driver()
    for method, query, body, words in (
        ("PUT", "", b"[" * 30_000, b"JSON object"),
        ("PUT", "", b" " * 40_000, b"32,000"),
        ("PUT", "", b'{"username": "Ann", "email": "a@b"}', b"username is 'Ann'"),
        (
            "PUT",
            "",
            b'{"username": "alice", "email": "secret"}',
            b"email is 'withheld'",
        ),
        ("PUT", "", b'{"username": "alice"}', b"email"),
        (
            "PUT",
            "",
            b'{"username": "alice", "email": "a@b", "display_name": "Ann"}',
            b"in v1",
        ),
        ("DELETE", "version=-1", b"", b"version"),
    ):
        answer = alice.raw(HttpRequest(method, "/users/a", query, body=body))
        assert answer.status == 400 and words in answer.body
    assert alice.http("GET", "").users == ()


def test_request_is_traced_to_the_consumers_without_the_email_address() -> None:
    alice = Driver()
    made = alice.create("a", "alice")
    alice.wait(1.0)
    reads = [alice.http("GET", "a") for _ in range(2)]
    alice.wait(2.0)
    walked = list(tree_of(alice.sim, made).walk())
    assert [depth for depth, _ in walked].count(0) == 1 and {
        "carol",
        "index",
        "mail",
    } < {s.host for _, s in walked}
    assert "example.org" not in repr(walked)
    told = [
        dict(span.attributes).get("cache")
        for read in reads
        for _, span in tree_of(alice.sim, read).walk()
    ]
    assert list(filter(None, told)) == ["miss", "hit"]


def test_write_without_the_cache_returns_202_and_the_relay_invalidates() -> None:
    alice = Driver()
    alice.create("a", "alice")
    alice.wait(1.0)
    alice.http("GET", "a", to="u2")
    alice.wait(0.1)
    alice.sim.faults.isolate("cache")
    assert alice.http("PATCH", "a", "version=1", "u1", username="alicia").status == 202
    assert alice.http("GET", "a", to="u1").users[0].version == 2
    alice.sim.faults.restart("u1")
    alice.wait(0.01)
    alice.sim.faults.heal()
    alice.wait(2.0)
    assert alice.http("GET", "a", to="u2").users[0].version == 2


def test_instances_stay_healthy_and_meet_deadlines_without_the_database() -> None:
    alice = Driver()
    alice.sim.faults.crash("sql")
    record = alice.http("GET", "a", to="u1")
    assert record.status in (502, 504) and record.ended - record.started < 1.01
    alice.wait(4.0)
    assert (
        alice.running() == {"u1": "v1", "u2": "v1"}
        and alice.raw(HttpRequest("GET", "/health")).status == 200
    )
    assert b"errors_total 1" in alice.raw(HttpRequest("GET", "/metrics")).body


@pytest.mark.extended
def test_rollout_and_scaling_fail_no_reads() -> None:
    alice = Driver("2.2 admin deploy; 2.6 admin scale 3")
    alice.create("a", "alice")
    for _ in range(40):
        assert alice.http("GET", "a").status == 200
        alice.wait(0.2)
    assert list(alice.running().values()) == ["v2"] * 3


def test_pool_is_bounded_and_sheds_late_requests() -> None:
    alice = Driver()
    pool = SessionPool(UserServiceConfig().database(alice.carol), max_size=2)
    outcomes: list[str] = []

    async def one(remaining: float) -> None:
        try:
            await pool.run(
                lambda session: alice.carol.sleep(0.5),
                alice.carol.monotonic + remaining,
            )
            outcomes.append("done")
        except Overloaded as error:
            outcomes.append(str(error))

    async def crowd() -> None:
        for remaining in (1.0, 1.0, 0.01, 0.3, 2.0):
            alice.carol.spawn(one(remaining))
        assert (pool.in_use, pool.waiting) == (2, 2)

    alice.do(crowd())
    alice.wait(2.0)
    assert outcomes == [
        "the database would answer too late",
        "no connection was free in time",
        *["done"] * 3,
    ]
    assert (pool.in_use, len(pool.idle)) == (0, 2)


@pytest.mark.extended
def test_sweep_covers_successes_conflicts_and_server_errors() -> None:
    seen = set()
    for seed in range(5):
        sim = trial(seed)
        sim.run(5.0)
        seen |= {(record.method, record.status) for record in requests(sim)}
    assert {
        ("PUT", 200),
        ("PUT", 409),
        ("PATCH", 200),
        ("DELETE", 200),
        ("GET", 200),
    } <= seen
    assert any(status > 500 for _, status in seen)


def test_cache_outage_does_not_duplicate_events() -> None:
    alice = Driver("2 isolate cache")
    assert [alice.create(id, id).status for id in "abc"] == [202] * 3
    alice.wait(3.0)
    assert len(alice.do(Consumer(alice.carol, ("log",)).fetch(USER_TOPIC, 0, 0))) == 3
    outbox = UserServiceConfig().database(alice.carol)
    assert len(alice.do(outbox.run("SELECT name FROM outbox")).rows) == 3
    alice.sim.faults.heal()
    alice.wait(1.0)
    assert not alice.do(outbox.run("SELECT name FROM outbox")).rows


def test_malformed_records_do_not_block_consumers() -> None:
    alice = Driver()
    malformed = (
        ["user.created", "x", "1", "x", "", ""],
        ["user.created", "x", 1, 7, "", ""],
        [[], 1, 1, "x", "", ""],
        7,
    )
    for data in (
        b"\xff",
        b"[" * 5_000,
        *(json.dumps(each).encode() for each in malformed),
    ):
        alice.do(Producer(alice.carol, ("log",)).send(USER_TOPIC, data))
    assert alice.do(alice.carol.call("index", FindUsers(""), 1.0)).ids == ()
    alice.create("a", "alice")
    alice.wait(1.0)
    mail: Any = alice.sim.node("mail")
    assert [user.id for user in alice.http("GET", "", "prefix=a").users] == [
        "a"
    ] and mail.emails_sent == 1


@pytest.mark.extended
def test_largest_users_pass_through_every_component() -> None:
    alice = Driver("2 admin deploy")
    text = "\0" + "\U0001f600" * 1_999
    alice.wait(3.0)
    for id in "abcdefghij":
        assert (
            alice.http(
                "PUT", id, username=f"a{id}", email="a@b", display_name=text
            ).status
            == 200
        )
    alice.wait(1.0)
    assert [user.display_name for user in alice.http("GET", "", "prefix=a").users] == [
        text
    ] * 10
    assert len(alice.http("GET", "").users) == 10


def test_cancelled_request_releases_its_pool_slot() -> None:
    alice = Driver()
    pool = SessionPool(UserServiceConfig().database(alice.carol), max_size=1)

    async def crowd() -> None:
        tasks = [
            alice.carol.spawn(
                pool.run(lambda _: alice.carol.sleep(0.5), alice.carol.monotonic + 2)
            )
            for _ in range(3)
        ]
        await alice.carol.sleep(0.1)
        for number in (2, 0, 1):
            tasks[number].cancel()

    alice.do(crowd())
    alice.wait(0.1)
    assert (pool.in_use, pool.waiting) == (0, 0)


def test_missing_acknowledged_user_counts_as_a_stale_read() -> None:
    sim = scripted(story="2 alice create; 2.3 bob get; 2.4 admin audit")
    sim.run(2.5)
    assert FreshReads(sim) is None
    bob: Any = sim.node("bob")
    bob.requests[0] = bob.requests[0]._replace(status=404, users=())
    assert "not found" in str(FreshReads(sim))


@pytest.mark.extended
def test_valid_settings_are_applied_and_invalid_ones_ignored() -> None:
    story = (
        "2 alice create; 2 admin ttl 2; 2.5 admin ttl never; 2.7 admin ttl 0; "
        "3 bob get; 3.5 bob get; 5.2 bob get"
    )
    sim = operated(story, print)
    sim.run(6.5)
    slots: list[Any] = [sim.node(name) for name in ("u1", "u2", "u3", "u4")]
    assert [slot.app.users.ttl for slot in slots] == [2] * 4
    told = [
        dict(span.attributes).get("cache")
        for read in requests(sim)
        for _, span in tree_of(sim, read).walk()
    ]
    assert list(filter(None, told)) == ["miss", "hit", "miss"]


@pytest.mark.long
@pytest.mark.extended
def test_a_consumer_that_is_down_or_behind_pages_somebody() -> None:
    sim = production(seed=3)
    sim.at(4.0).crash("mail")
    for broker in ("log1", "log2", "log3"):
        sim.at(10.0).cut("index", broker)
    sim.at(18.0).restart("mail")
    sim.at(28.0).heal()
    for time, is_firing in (
        (13, False),
        (18, True),
        (23, False),
        (28, True),
        (36, False),
    ):
        sim.run(time)
        assert ("ConsumerBehind" in sim.state["pager"].firing) == is_firing, time


@pytest.mark.extended
def test_stuck_outbox_fires_an_alert_that_later_resolves() -> None:
    heard: list[AlertNotification] = []
    sim = operated("2 cut relay log; 2.1 alice create; 8 heal", heard.append)
    sim.run(5.0)
    assert not heard and requests(sim)[0].status == 200
    sim.run(13.0)
    alerts = [
        (dict(alert.labels)["alertname"], alert.firing)
        for each in heard
        for alert in each.alerts
    ]
    assert alerts == [("OutboxStuck", True), ("OutboxStuck", False)]
    monitor: Any = sim.node("monitor")
    assert list(monitor.store.query("sum(requests_total)", 13_000).values()) == [1]
