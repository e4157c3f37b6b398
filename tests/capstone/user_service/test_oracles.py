"""Troublesome strings are preserved as display names, and as IDs or else rejected."""

from __future__ import annotations

import json
from typing import Any
from urllib.parse import quote

import pytest

from lessons.capstone.user_service import USER_TOPIC, UserEvent
from lessons.dataflow.message_queue import Consumer
from tests.capstone.user_service.harness import Driver
from tests.oracles import documents, needs


def texts() -> list[str]:
    return [
        case["text"] for cases in documents("user_service", "*.json") for case in cases
    ]


def with_both_versions() -> tuple[Driver, str, str]:
    """Freeze a rollout halfway, and return a driver, a v1 instance and a v2 one."""
    alice = Driver("2 admin deploy")
    while set(alice.running().values()) != {"v1", "v2"}:
        alice.wait(0.01)
    alice.sim.faults.crash("control")
    alice.wait(0.1)
    slots = {version: name for name, version in alice.running().items()}
    return alice, slots["v1"], slots["v2"]


@pytest.mark.extended
@needs("user_service")
def test_a_display_name_comes_back_through_table_cache_log_and_both_versions() -> None:
    alice, old, new = with_both_versions()
    other = alice.http(
        "PUT", "other", to=new, username="other", email="o@example.org"
    ).users
    version = (
        alice.http("PUT", "a", to=new, username="a", email="a@example.org")
        .users[0]
        .version
    )
    all_texts = texts()
    for text in all_texts:
        assert (
            alice.http(
                "PATCH", "a", f"version={version}", new, display_name=text
            ).status
            == 200
        )
        version += 1
        assert [
            alice.http("GET", "a", to=to).users[0].display_name for to in (new, old)
        ] == [text, text]
    kept = alice.http(
        "PATCH", "a", f"version={version}", old, email="b@example.org"
    ).users[0]
    assert kept.display_name == ["", *all_texts][-1]
    assert alice.http("GET", "", "name=other", new).users == other
    alice.wait(3.0)
    records: list[Any] = []
    while more := alice.do(
        Consumer(alice.carol, ("log",)).fetch(USER_TOPIC, 0, len(records))
    ):
        records += more
    events = {
        event.name: event
        for event in (UserEvent(*json.loads(record.value)) for record in records)
    }
    assert [
        events[f"a/{number}"].display_name for number in range(2, version + 1)
    ] == all_texts


@pytest.mark.extended
@needs("user_service")
def test_a_name_or_an_id_is_kept_or_refused() -> None:
    alice = Driver()
    made = {}
    for number, text in enumerate(dict.fromkeys(texts())):
        for id, name in ((f"case-{number}", text), (text, f"case-{number}")):
            record = alice.http(
                "PUT",
                quote(id, safe="") or "%20",
                to="u1",
                username=name,
                email="a@example.org",
            )
            assert record.status in (200, 400), text
            if record.status == 200:
                made[id] = name
    found: dict[str, str | None] = {}
    while page := alice.http("GET", "", f"after={max(found)}" if found else "").users:
        found |= {user.id: user.username for user in page}
    assert found == made
