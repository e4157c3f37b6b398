"""Declaring labs, and rejecting invalid declarations."""

from __future__ import annotations

from typing import Any

import pytest

from lessons.lab import Choice, IntegerField, InvalidLabRequest, Lab, from_link, to_link
from lessons.lab.describe import program
from lessons.sim import Simulation
from tests.lab.labs import COUNTERS, SHELF, Counter, counters


def declared(**changes: Any) -> Lab:
    given: dict[str, Any] = {"title": "T", "caption": "C.", "horizon": 1.0, **changes}
    return Lab(given.pop("name", "a/b"), counters, **given)


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"name": "a"}, "name is 'a': it must be part/chapter"),
        ({"horizon": 0}, "horizon is 0: it must be over 0 seconds"),
        (
            {"parameters": {"colour": IntegerField()}},
            "parameters has 'colour': <function counters",
        ),
        (
            {"parameters": {"seed": IntegerField(5, 9)}},
            "seed is 1: it must be a whole number from 5 to 9",
        ),
        (
            {"parameters": {"servers": IntegerField(5, 9)}},
            "servers is 3: it must be a whole number from 5 to 9",
        ),
    ],
)
def test_an_invalid_declaration_is_rejected(changes: dict[str, Any], text: str) -> None:
    with pytest.raises(ValueError) as refused:
        declared(**changes)
    assert str(refused.value).startswith(text)


def test_faults_that_a_build_function_schedules_become_the_opening() -> None:
    def build(seed: int | str = 1) -> Simulation:
        sim = counters(seed)
        sim.at(0.3).crash("a")
        return sim

    lab = Lab("a/b", build, title="T", caption="C.", horizon=1.0)
    assert [action.name for action in lab.start.actions] == ["crash"]
    assert lab.run().diff(build().run(1.0)) is None


def test_a_second_lab_has_its_own_id_link_and_module() -> None:
    first, second = declared(), declared(name="a/b/full")
    assert first.id != second.id
    assert from_link(to_link(second.start)) == second.start
    code = program(second, second.start)
    assert "find('a/b/full')" in code


def test_a_choice_without_the_default_is_refused() -> None:
    with pytest.raises(LookupError):
        declared(parameters={"kind": Choice({"other": InvalidLabRequest})})


def test_make_builds_a_simulation_from_plain_parameters() -> None:
    sim = COUNTERS.make(7, servers=2, kind="counter")
    assert list(sim.kinds) == ["a", "b", "ann"] and sim.kinds["a"] is Counter
    with pytest.raises(InvalidLabRequest, match="servers is 0"):
        COUNTERS.make(7, servers=0)


def test_the_static_form_has_a_picture_and_a_recording() -> None:
    html = COUNTERS.html()
    assert html.startswith('<div class="lesson-lab" data-lab="tests/counters" ')
    assert "<img" in html and '"recordings"' in html
    assert COUNTERS.text().startswith("Counters\nThree counters tell")


@pytest.mark.parametrize(("end", "shown"), [("", "."), (".", "."), ("?", "?")])
def test_the_title_in_the_alternative_text_ends_once(
    monkeypatch: pytest.MonkeyPatch, end: str, shown: str
) -> None:
    monkeypatch.setattr(SHELF, "title", f"Read{end}")
    assert f'alt="Read{shown} One book."' in SHELF.html()


def test_the_static_form_of_a_board_is_what_it_draws() -> None:
    assert "<figcaption>One book.</figcaption>" in SHELF.html()
    assert SHELF.text().splitlines()[-1] == "Emma"


def test_a_cell_without_kernel_gets_text_and_html() -> None:
    assert set(COUNTERS._repr_mimebundle_()) == {"text/plain", "text/html"}
