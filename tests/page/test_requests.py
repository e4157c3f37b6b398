"""The JSON request interface of the page's Python, and its error replies."""

from __future__ import annotations

import asyncio
import json
import sys
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from lessons import lab
from lessons.page import Cells, create_handler


@pytest.fixture
def ask() -> Iterator[Callable[..., dict[str, Any]]]:
    main = sys.modules["__main__"]
    answer = create_handler()

    def asked(
        request: object, on_progress: Callable[[str], None] = lambda text: None
    ) -> dict[str, Any]:
        text = request if isinstance(request, str) else json.dumps(request)
        reply = json.loads(asyncio.run(answer(text, on_progress)))
        assert isinstance(reply, dict)
        return reply

    yield asked
    sys.modules["__main__"] = main


def test_run_requests_share_a_namespace(
    ask: Callable[..., dict[str, Any]],
) -> None:
    assert ask({"kind": "run", "payload": {"cell": 1, "source": "x = 4"}}) == {
        "answer": {"outputs": []}
    }
    reply = ask({"kind": "run", "payload": {"cell": 2, "source": "x"}})
    assert reply["answer"]["outputs"] == [
        {"output_type": "execute_result", "data": {"text/plain": "4"}}
    ]


def test_a_lab_request_gets_the_same_reply_as_a_direct_call(
    ask: Callable[..., dict[str, Any]],
) -> None:
    wish = {"open": lab.chapters()[0]}
    reply, other = (
        ask({"kind": "lab", "payload": wish})["answer"],
        json.loads(json.dumps(lab.handle_request(wish))),
    )
    assert reply["primitives"]
    assert reply == other


@pytest.mark.parametrize(
    ("request_", "words"),
    [
        (
            {"kind": "shell", "payload": {}},
            "kind is 'shell': it must be 'run' or 'lab'",
        ),
        ({"kind": "run"}, "payload is None: it must be an object"),
        ([], "payload is None: it must be an object"),
        (
            {"kind": "run", "payload": {"cell": 1}},
            "source is None: it must be the text of a cell",
        ),
        (
            {"kind": "run", "payload": {"source": "1", "cell": "1"}},
            "cell is '1': it must be the number of a cell",
        ),
    ],
)
def test_a_bad_request_gets_a_descriptive_error(
    ask: Callable[..., dict[str, Any]], request_: object, words: str
) -> None:
    problem = ask(request_)["problem"]
    assert problem["name"] == "BadRequest"
    assert problem["text"].startswith(words)


def test_invalid_json_gets_an_error_reply(ask: Callable[..., dict[str, Any]]) -> None:
    assert ask("{")["problem"]["name"] == "JSONDecodeError"


def test_the_progress_callback_gets_what_a_slow_cell_prints(
    ask: Callable[..., dict[str, Any]],
) -> None:
    source = "import time\ntime.sleep(0.11)\nprint(6 * 7)"
    updates: list[str] = []
    ask({"kind": "run", "payload": {"cell": 1, "source": source}}, updates.append)
    assert "42" in updates[0]


def test_an_interrupt_outside_the_cell_gets_an_error_reply(
    ask: Callable[..., dict[str, Any]], monkeypatch: pytest.MonkeyPatch
) -> None:
    async def interrupted(*arguments: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(Cells, "run", interrupted)
    reply = ask({"kind": "run", "payload": {"cell": 1, "source": "1"}})
    assert reply == {
        "problem": {"name": "KeyboardInterrupt", "text": "KeyboardInterrupt"}
    }
