"""The forms and sentences that a lab gets without declaring any."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.lab import Choice, Lab, Session, chapters, find
from lessons.lab.available_faults import AvailableAction
from lessons.lab.panels import matching
from lessons.lab.wording import in_words
from lessons.replication.data_sync.study.minimal_scenarios import (
    DEVICES,
    WatchedReplica,
    devices,
)
from tests.lab.labs import COUNTERS, SHELF
from tests.lab.playing import offer, play


def prefilled(action: AvailableAction) -> dict[str, Any]:
    """Return the values that an action's form has when it opens."""
    values = {}
    for name, field in action.form()["fields"].items():
        if "start" in field:
            values[name] = field["start"]
        elif suggestions := field.get("options") or field.get("proposals"):
            values[name] = suggestions[0]
    return values


@pytest.mark.parametrize("name", chapters())
def test_a_lab_opens_on_a_run_that_can_continue(name: str) -> None:
    display = Session(find(name)).display()
    assert not display["ended"]
    assert display["alt"], "a screen reader needs a description of the picture"


def test_a_lab_without_a_view_narrates_its_main_button() -> None:
    session = Session(COUNTERS)
    opening = session.display()
    (action,) = matching(session.run, opening["bar"][0]["command"])
    assert (
        play(session, offer(action.id, **prefilled(action)))["story"]
        != opening["story"]
    )


def test_only_its_author_can_call_a_lab_correct() -> None:
    (option,) = Session(SHELF).display()["designs"]["options"]
    assert option["label"] != "Correct"
    (option,) = Session(find("partitioning/peer_to_peer")).display()["designs"][
        "options"
    ]
    assert option["label"] == "Correct"


def prefilled_on_the_phone(label: str) -> dict[str, Any]:
    lab = Lab(
        "examples/devices",
        devices,
        title="Devices",
        caption="Three devices.",
        horizon=1.0,
        users=(WatchedReplica,),
        asks={"pull": {"peer": Choice(DEVICES)}},
        examples={"value": "huge"},
    )
    offers = matching(Session(lab).run, {"label": label})
    form = next(each for each in offers if each.on.get("node") == "phone")
    return dict(form.action(0, prefilled(form)).args)


def test_an_example_that_differs_from_the_default_reaches_the_node() -> None:
    assert list(prefilled_on_the_phone("Write")["args"]) == ["tent", "huge"]


def test_a_form_does_not_suggest_a_node_as_its_own_peer() -> None:
    assert list(prefilled_on_the_phone("Pull")["args"]) == ["laptop"]


def test_values_are_put_in_words() -> None:
    value = {"rows": [("a", 1), ("b", None)], "body": b"\xff\0", "done": True}
    assert in_words(value) == "rows: ((a, 1), (b, nothing)), body: 2 bytes, done: yes"
