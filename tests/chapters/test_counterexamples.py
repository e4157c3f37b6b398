"""In every chapter, each naive design fails its case and the correct one passes."""

from __future__ import annotations

import re

import pytest

from lessons.chapters import chapters_declaring, declaration
from lessons.check import Counterexample, SimulationCheck
from lessons.viz import Player
from tests.effort import SAMPLE, long_unless
from tests.source import ROOT

CHAPTERS = chapters_declaring("checks.counterexamples", "COUNTEREXAMPLES")
COUNTEREXAMPLES: dict[str, Counterexample] = {
    f"{chapter}-{each.naive.__name__}-{each.invariant}": each
    for chapter in CHAPTERS
    for each in declaration(chapter, "checks.counterexamples", "COUNTEREXAMPLES")
}
EACH = pytest.mark.parametrize(
    "found", COUNTEREXAMPLES.values(), ids=list(COUNTEREXAMPLES)
)


@EACH
def test_only_the_naive_design_violates_the_invariant(
    found: Counterexample,
) -> None:
    assert found.invariant in found.verdict(found.naive)
    assert found.verdict(found.correct) == ()


@pytest.mark.extended
@pytest.mark.parametrize(
    "found",
    [
        pytest.param(each, id=name, marks=long_unless(name.startswith(SAMPLE)))
        for name, each in COUNTEREXAMPLES.items()
    ],
)
def test_the_failing_run_is_deterministic(found: Counterexample) -> None:
    if isinstance(found.check, SimulationCheck):
        assert found.run(found.naive).diff(found.run(found.naive)) is None


@pytest.mark.parametrize("chapter", CHAPTERS)
def test_a_chapter_has_at_least_four_explained_naive_designs(
    chapter: str,
) -> None:
    declared: tuple[Counterexample, ...] = declaration(
        chapter, "checks.counterexamples", "COUNTEREXAMPLES"
    )
    assert len({each.naive for each in declared}) >= 4
    assert all(
        each.title and each.explanation.endswith((".", "?")) for each in declared
    )
    assert any(each.source for each in declared)  # Not every mistake has one.
    assert len({each.title for each in declared}) == len(declared)


def test_the_documented_way_to_replay_a_naive_design_gives_a_player() -> None:
    page = (ROOT / "book" / "live.md").read_text(encoding="utf8")
    (example,) = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    *imports, expression = example.strip().splitlines()
    names: dict[str, object] = {}
    exec("\n".join(imports), names)
    assert isinstance(eval(expression, names), Player)
