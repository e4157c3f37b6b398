"""The widget replies to every request, so that the front end never hangs."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.lab.registry import find
from lessons.lab.widget import _on_request, _set, make


def replies_to(request: Any, monkeypatch: pytest.MonkeyPatch) -> list[Any]:
    """Return the messages that a lab's widget sends in response to a request."""
    widget, sent = make(find("foundations/simulation")), []
    monkeypatch.setattr(widget, "send", sent.append)
    try:
        _on_request(widget, {"id": 7, "request": request}, [])
    except AttributeError:
        sent.append("and failed")
    return sent


def test_a_reply_carries_the_id_of_its_request(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    *_, last = replies_to({"open": "foundations/simulation"}, monkeypatch)
    assert last["id"] == 7 and last["reply"]["primitives"]


def test_a_failing_request_gets_a_reply_and_still_raises_in_the_kernel(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    answer, failed = replies_to("no request", monkeypatch)
    assert answer["reply"]["lost"]
    assert failed == "and failed"


def test_a_repeated_request_runs_once_and_the_next_widget_is_new_but_linked(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    lab = find("foundations/simulation")
    monkeypatch.setattr(lab, "_widget", None)
    seed, first = lab.widgets()["seed"], lab.live()
    message = {"id": 7, "request": {"open": lab.name, "session": "a"}}
    first._handle_custom_msg(message, [])
    session = first.api.sessions["a"]
    assert lab.live() is first
    first._handle_custom_msg(message, [])
    second = lab.live()
    assert second is not first and second.api.sessions["a"] is session
    seed.value = "41"
    assert second.settings["seed"] == 41
    _set(second, "seed", "42")
    assert seed.value == "42"


@pytest.mark.parametrize(
    ("text", "seed"), [("-7", -7), ("7", 7), ("--7", "--7"), ("a", "a")]
)
def test_a_numeric_seed_is_parsed_as_an_integer(text: str, seed: int | str) -> None:
    live = make(find("foundations/simulation"))
    _set(live, "seed", text)
    assert live.settings["seed"] == seed
