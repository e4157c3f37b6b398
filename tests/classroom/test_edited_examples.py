"""Players, figures and errors stay true when the reader has edited a listing."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

from lessons.classroom.editing import (
    BUILT_ON_LISTING,
    MAGIC,
    original_code,
    restore_listings,
    versions,
)
from lessons.classroom.sections import selected_text
from lessons.page import Cells
from lessons.trace import Trace
from lessons.viz import Diagram, Mark, compare, play, table
from lessons.viz.draw import Chip, Figure, Scene
from tests.edits import edited
from tests.processes import COMMAND_TIMEOUT
from tests.test_architecture import BUILT_ON_MINIMAL

RAFT = "agreement/raft"
RING = "partitioning/hash_ring"
ANY_LOG = (RAFT, "RaftServer.is_up_to_date", "theirs >= ours", "True")
STORY: dict[str, Any] = {"title": "Saved", "caption": "The write survives."}
#: A cell that defines the case in which a server with a stale log stands for election.
CASE = """
from lessons.agreement.raft.study.checks.counterexamples import COUNTEREXAMPLES
case = next(c for c in COUNTEREXAMPLES if "without comparing logs" in c.title)
"""


def election() -> Trace:
    names: dict[str, Any] = {}
    exec(CASE, names)
    trace: Trace = names["case"].run()
    return trace


@pytest.fixture
def cells(monkeypatch: pytest.MonkeyPatch) -> Iterator[Cells]:
    monkeypatch.setitem(sys.modules, "__main__", sys.modules["__main__"])
    yield Cells()
    restore_listings()


def test_a_player_drops_its_story_and_opens_at_the_violation() -> None:
    before = election()
    marks = [Mark("no such event", "It survives."), Mark(1, "It survives.")]
    with edited(*ANY_LOG):
        after = election()
        player = compare(before, after, marks=marks, opening=True, **STORY)
        assert (
            "survives."
            not in Diagram(after, caption="It survives.", marks=marks).html()
        )
        assert play(before, **STORY).scene.title == "Saved"
        assert "fails without it too" in play(after, opening=True).scene.title
    assert after.violation
    assert player.document["title"] == "Your edit"
    assert player.document["opensAt"] == [1, after.violation.index]
    assert "LeaderCompleteness is broken" in player.scene.caption
    assert "fails without your edit too" in player.scene.caption
    assert "It survives" not in player.html()
    assert STORY["caption"] not in player.html()
    with pytest.raises(ValueError, match="event of a mark"):
        play(election(), marks=marks)


def test_runs_of_the_books_own_code_keep_their_story() -> None:
    with edited(*ANY_LOG):
        with original_code(RAFT):
            assert not election().edited
        scenarios = import_module("lessons.agreement.raft.study.checks.scenarios")
        assert not scenarios.SWEEPS["three"].build(0).run(0.1).edited


def test_a_run_that_the_picture_cannot_draw_is_still_shown() -> None:
    with edited(*ANY_LOG):
        player = play(election(), layout=[Scene(lambda moment: moment.servers[9].name)])
    assert player.document["layout"] == ["lanes"]
    assert "cannot draw this run" in player.html()


def test_the_words_of_figures_and_tables_are_marked() -> None:
    def captions() -> list[str]:
        figure = Figure(Chip("safe"), alt="A chip")
        return [
            figure.caption,
            figure.alt,
            table([{"lost": 1}], "None is lost").caption,
        ]

    with edited(*ANY_LOG):
        assert all("for the book's code" in text for text in captions())
    assert captions() == ["", "A chip", "None is lost"]


@pytest.mark.parametrize(
    ("new", "reason"),
    [
        ("True", "because its run violated LeaderCompleteness: "),
        ("theirs >= our", "in `is_up_to_date`, at `return theirs >= our` (NameError"),
    ],
)
def test_an_example_that_stops_says_why_and_shows_its_run(
    cells: Cells, new: str, reason: str
) -> None:
    with edited(*ANY_LOG[:3], new):
        source = f"{CASE}trace = case.run()\ntrace[10_000]"
        error, player = asyncio.run(cells.run(source, 1))
    assert error["output_type"] == "error"
    assert reason in error["why"]
    assert "lesson-player" in player["data"]["text/html"]


def listing(section: str, old: str, new: str, chapter: str = RAFT) -> str:
    text = selected_text(versions(chapter)[0], section).replace(old, new)
    return f"{MAGIC} {chapter} {section}\n{text}"


def why(cells: Cells, source: str) -> str:
    """Run a cell, and return the explanation of its error, or "" if there is none."""
    outputs = asyncio.run(cells.run(source, 1))
    return str(outputs[0].get("why", "")) if outputs else ""


def test_an_edit_is_blamed_only_for_errors_that_it_can_have_caused(
    cells: Cells,
) -> None:
    assert not why(cells, "votes = []\nvotes[0]")
    why(cells, listing(*ANY_LOG[1:]))
    assert not why(cells, "misspelt")
    assert not why(cells, "1 / 0")
    assert why(cells, "votes[0]").endswith("Your edit may be the cause.")


CLUSTER = """
from lessons.minimal.raft import RaftServer
from lessons.sim import Simulation
sim = Simulation(0, limit=500)
sim.add(["n1", "n2", "n3"], RaftServer)
"""


@pytest.mark.parametrize(
    ("section", "old", "new", "source", "expected"),
    [
        (*ANY_LOG[1:], "sim.run()", "its run had not ended after"),
        (*ANY_LOG[1:3], "__import__('sys').exit()", "sim.run(1)", "(SystemExit"),
        (
            "RaftServer.start",
            "self.leader",
            "_",
            "sim.run(0.01)\nsim.node('n1').leader",
            "`leader`",
        ),
    ],
)
def test_the_cause_of_an_error_is_named(
    cells: Cells, section: str, old: str, new: str, source: str, expected: str
) -> None:
    with edited(RAFT, section, old, new):
        assert expected in why(cells, CLUSTER + source)


def test_a_name_that_the_edit_has_removed_is_no_slip(cells: Cells) -> None:
    name = "parse_operand"  # No module imports it, so the edit is always accepted.
    assert not why(cells, listing(name, name, "mine", "storage/sql_engine"))
    assert f"uses the name `{name}`" in why(cells, name)


@pytest.mark.parametrize("step", [1, -1])
def test_a_class_can_be_renamed_in_two_listings(cells: Cells, step: int) -> None:
    import_module("lessons.partitioning.hash_ring.study.lab")
    uses = [listing(name, "Ring", "Circle", RING) for name in ("Ring", "transfers")]
    first, second = (why(cells, source) for source in uses[::step])
    assert "run the others too" in first
    assert "use the name `Ring`. Keep that name." in second
    assert not why(cells, f"{uses[0]}\n\nRing = Circle")
    assert "before: Circle" in versions(RING)[1]


def test_a_result_from_above_the_listing_is_computed_again(cells: Cells) -> None:
    above = [f"{CASE}trace = case.run()", listing(*ANY_LOG[1:])]
    for number, source in enumerate(above, 1):
        asyncio.run(cells.run(source, number))
    (result,) = asyncio.run(cells.run("bool(trace.violation)", 3, above=above))
    assert result["data"]["text/plain"] == "True"


def test_an_edit_that_the_examples_cannot_load_is_refused(cells: Cells) -> None:
    election()
    renamed = listing("RaftServer", "class RaftServer", "class Mine")
    (error,) = asyncio.run(cells.run(renamed, 1))
    assert error["why"].startswith("Your edit is not in use")
    assert not election().edited


def test_a_package_that_imports_its_listing_follows_the_edits() -> None:
    packages = tuple(name for names in BUILT_ON_LISTING.values() for name in names)
    assert all(f"{name}.".startswith(packages) for name in BUILT_ON_MINIMAL)


@pytest.mark.extended
def test_ipython_explains_the_exception_but_the_cell_still_fails(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("IPYTHONDIR", str(tmp_path))
    sources = ["%load_ext lessons.classroom", "1 +", listing(*ANY_LOG[1:3], "1 / 0")]
    program = (
        "from IPython import InteractiveShell\n"
        f"sources = {[*sources, CASE + 'case.run()']!r}\n"
        "print([InteractiveShell.instance().run_cell(s).success for s in sources])"
    )
    output = subprocess.check_output(
        [sys.executable, "-c", program], text=True, timeout=COMMAND_TIMEOUT
    )
    assert "SyntaxError" in output
    assert "cannot continue, because the edited listing raised" in output
    assert output.endswith("[True, False, True, False]\n")
