"""After an edit, a lab says what the edit did, and the reader can always go on."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from random import Random
from typing import Any

import pytest

from lessons.classroom import editing
from lessons.classroom.sections import selected_text
from lessons.lab import Command, ask, chapters, do, option
from lessons.lab.api import LabApi
from tests.effort import sampled

RING = "partitioning/hash_ring"
BOOK = do("design", edit=False)
ALL_LABS = sampled(chapters(), [RING])


class Front:
    """An open lab, and everything that it shows."""

    def __init__(self, name: str, *commands: Command) -> None:
        self.name = name
        self.source, _ = editing.versions(name)
        self.api = LabApi()
        self.shown: dict[str, Any] = {}
        self.send(*commands, open=name)

    def send(self, *commands: Command, **more: Any) -> dict[str, Any]:
        reply = self.api.answer({"commands": [c.to_json() for c in commands], **more})
        self.shown = {**self.shown, "refused": None, **reply}
        return self.shown

    def edit(self, section: str, old: str, new: str) -> dict[str, Any]:
        text = selected_text(self.source, section)
        assert old in text
        editing.run_listing(f"{self.name} {section}", text.replace(old, new), {})
        return self.send()

    def edit_throughout(self, change: Callable[[str], str]) -> dict[str, Any]:
        source = self.source
        last = re.findall(r"^(?:class |def |async def )(\w+)", source, re.MULTILINE)[-1]
        text = selected_text(source, f"imports..{last}")
        return self.edit(f"imports..{last}", text, change(text))


@pytest.fixture(autouse=True)
def book_modules() -> Iterator[None]:
    yield
    editing.restore_listings()


def solving(number: int) -> list[Command]:
    return [do("challenge", number=number), do("show"), *[do("show_next")] * 8]


def test_the_remedy_is_claimed_only_for_the_code_of_the_book() -> None:
    front = Front("agreement/paxos", *solving(4), do("compare"))
    shown = front.edit("Acceptor.on_accept", "request.ballot < self.promised", "False")
    assert not all(holds for _, holds in shown["invariants"])
    assert shown["mode"] == "edited"
    assert not shown["solved"] and not shown["edit"]["unchanged"]
    front.send(*solving(4))
    shown = front.send(do("compare"))
    assert all(holds for _, holds in shown["invariants"])
    assert (shown["mode"], shown["edit"]) == ("compared", None)


def test_no_advice_is_given_about_edited_code() -> None:
    remedy = do("design", parameters={"sync_replicas": 1})
    front = Front("agreement/multi_region", do("challenge", number=1), remedy)
    assert front.shown["advice"]
    assert not front.edit_throughout(lambda text: f"{text}\n# Mine")["advice"]


@pytest.mark.parametrize("name", ALL_LABS)
def test_a_comment_is_said_to_make_no_difference(name: str) -> None:
    front = Front(name, *solving(1))
    front.send(seconds=1)
    assert front.edit_throughout(lambda text: f"{text}\n# Mine")["edit"]["unchanged"]


def test_no_difference_is_claimed_only_for_the_actions_that_were_compared() -> None:
    Front(RING).edit("Ring.remove_node", "!= node", "!= 'nobody'")
    front = Front(RING)
    assert front.shown["edit"]["unchanged"]
    assert not front.send(ask("add"))["edit"]["unchanged"]


def test_a_failed_node_leaves_the_ring_by_the_listings_method() -> None:
    front = Front(RING, ask("fail", "B"))
    shown = front.edit("Ring.remove_node", "!= node", "!= 'nobody'")
    assert not shown["edit"]["unchanged"] and not shown["error"]


def test_an_error_outside_the_listing_is_put_in_words() -> None:
    shown = Front(RING).edit("Ring.add_token", "insort(", "(")
    assert "the lab cannot continue" in shown["error"]["advice"]


def test_actions_that_do_not_fit_an_edit_are_dropped() -> None:
    front = Front("storage/file_system", *solving(2))
    shown = front.edit("REPLICATION_FACTOR", "= 3", "= 2")
    assert "no longer fit" in shown["story"]["text"]
    for command in (do("again"), *(do("challenge", number=n) for n in range(4))):
        shown = front.send(command)
        assert shown["edit"] and not shown["refused"] and not shown["error"]


@pytest.mark.parametrize("escape", [do("again"), do("challenge"), BOOK])
def test_the_reader_can_leave_a_run_on_which_the_edit_raises(escape: Command) -> None:
    front = Front("agreement/paxos", *solving(1))
    shown = front.edit("Acceptor.on_accept", "< self.promised", "< print('here')")
    assert "TypeError" in shown["error"]["text"]
    assert shown["edit"]["printed"] == ["here"]
    assert front.send(option("code", False), escape)["error"] is None


def test_a_lab_opens_on_the_code_of_the_book_without_running_the_edit() -> None:
    Front(RING).edit("Ring.successor", "return index", "return 1 / 0 + index")
    assert "ZeroDivisionError" in Front(RING).shown["error"]["text"]
    assert Front(RING, BOOK).send(ask("add"))["error"] is None


def test_an_edit_that_exits_is_shown_like_any_other_error() -> None:
    front = Front(RING)
    shown = front.edit("Ring.successor", "return index", "raise SystemExit  #")
    assert "in successor" in shown["error"]["where"]
    assert front.send(BOOK)["error"] is None


@pytest.mark.extended
def test_the_latest_output_is_shown_once() -> None:
    front = Front("agreement/paxos", *solving(1))
    condition = "request.ballot < self.promised"
    front.edit("Acceptor.on_accept", condition, f"print(self.name) or {condition}")
    printed = front.send(option("code", True), do("film"))["edit"]["printed"]
    assert len(printed) == len(set(printed)) >= 2
    flood = r"print(*range(9000), sep='\n')"
    printed = front.edit("Acceptor.on_accept", condition, flood)["edit"]["printed"]
    assert printed == [str(number) for number in range(8980, 9000)]


def test_a_renamed_field_is_explained_but_a_misspelt_one_is_not() -> None:
    front = Front(RING)
    shown = front.edit_throughout(lambda text: text.replace("tokens", "points"))
    assert "“tokens”" in shown["error"]["advice"]
    shown = front.edit_throughout(lambda text: text.replace("len(self.t", "len(self.x"))
    assert "advice" not in shown["error"]


@pytest.mark.parametrize("name", ALL_LABS)
def test_renaming_a_random_field_works_or_is_explained(name: str) -> None:
    front = Front(name, *solving(1))
    fields = re.findall(r"self\.(\w+)(?:: .*)? = ", front.source)
    for field in Random(name).sample(fields, min(2, len(fields))):
        rename = partial(re.sub, rf"(?<!lessons)\b{field}\b(?!.* import )", "renamed")
        try:
            error = front.edit_throughout(rename)["error"]
        except (editing.UnusableEdit, editing.IncompleteEdit, TypeError):
            continue  # The listing's cell reports this, and the lab keeps its code.
        if error and "(edited)" not in error["where"]:
            assert field in error.get("advice", ""), error
        assert front.send(BOOK)["error"] is None
