"""Every chapter can test a reader's edit, and its suggested edits do what it says."""

from __future__ import annotations

import pkgutil
import re
from collections import Counter
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from curriculum_data import ELECTIVES, read_curriculum

from lessons.chapters import (
    ASSEMBLY,
    case_studies,
    chapters,
    declaration,
    listing_module,
    listing_path,
)
from lessons.check import Counterexample, sweep
from lessons.check.sweeps import Case
from lessons.check.sweeps.verdict import judge
from lessons.classroom import EditReport
from lessons.classroom.edit_search import MAX_SETBACKS, Search
from lessons.classroom.statements import statements
from lessons.lab.source import functions_called
from lessons.page.dependencies import names_in
from tests.edits import edited, report_on, sources
from tests.effort import sampled
from tests.source import ROOT
from tools.notebooks.files import read, source_of, tags_of

CHAPTERS = [name for name in chapters() if listing_module(name) != ASSEMBLY]
STAGES = {each.slug: each.stage for part in read_curriculum() for each in part.chapters}
CORE = [name for name in CHAPTERS if STAGES[name.partition("/")[2]] != ELECTIVES]
OTHERS = [name for name in CHAPTERS if name not in CORE]


def run_the_cell(chapter: str) -> EditReport:
    """Run the page's cell on its own, as the button does."""
    (cell,) = [text for text in sources(chapter, "code") if "check_edit(" in text]
    names: dict[str, Any] = {}
    exec(cell.replace("check_edit(", "report = check_edit("), names)
    assert isinstance(names["report"], EditReport)
    return names["report"]


def listing_sweeps(chapter: str) -> dict[str, Any]:
    sweeps = declaration(chapter, "checks.scenarios", "SWEEPS")
    names = declaration(chapter, "checks.scenarios", "LISTING_SWEEPS")
    assert names, "declare LISTING_SWEEPS"
    return {name: sweeps[name] for name in names}


@pytest.mark.parametrize("chapter", CHAPTERS)
def test_without_an_edit_the_cell_says_what_to_do(chapter: str) -> None:
    assert "Change a line" in repr(run_the_cell(chapter))
    cells = read(ROOT / "notebooks" / f"{chapter}.ipynb")["cells"]
    (hidden_on_site,) = [cell for cell in cells if "edit-test" in tags_of(cell)]
    assert "check_edit(" in source_of(hidden_on_site)


@pytest.mark.extended
@pytest.mark.parametrize("chapter", sampled(CHAPTERS))
def test_the_declared_sweeps_run_the_listing(chapter: str) -> None:
    for name, scenario in listing_sweeps(chapter).items():
        called = functions_called(partial(judge, Case(scenario, 0)))
        files = [Path(code.co_filename) for code in called]
        assert any(file.match(listing_path(chapter)) for file in files), name


@pytest.mark.extended
@pytest.mark.parametrize("chapter", sampled(OTHERS))
def test_an_edit_that_changes_nothing_passes(chapter: str) -> None:
    with edited(chapter, "imports", "import ", "import  "):
        report = run_the_cell(chapter)
    assert report.outcome == "passed", report
    assert "Left out" not in repr(report)


@pytest.mark.extended
@pytest.mark.parametrize("letter", "AB")
@pytest.mark.parametrize("chapter", sampled(CORE))
def test_a_suggested_edit_does_what_the_answer_says(chapter: str, letter: str) -> None:
    prose = " ".join(sources(chapter, "markdown"))
    ((safe, answer),) = re.findall(r"(?s)\*\*([AB]) is safe(.*?)</details>", prose)
    report = declaration(chapter, "questions", "EDITS").test(letter)
    if letter == safe:
        assert report.outcome == "passed", report
        return
    assert report.outcome == "violated", report
    assert report.name in answer
    assert "cannot draw" not in report.html()


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize("chapter", CHAPTERS)
def test_the_listing_passes_300_seeds(chapter: str) -> None:
    for name, scenario in listing_sweeps(chapter).items():
        assert list(map(str, sweep(scenario, range(300)).failures)) == [], name


@pytest.mark.parametrize("chapter", [*CORE, *case_studies()])
def test_instrumentation_runs_a_start_or_constructor_that_a_reader_adds(
    chapter: str,
) -> None:
    study = import_module(f"lessons.{chapter.replace('/', '.')}.study")
    for found in pkgutil.walk_packages(study.__path__, f"{study.__name__}."):
        if re.search("naive|cluster|real", found.name):
            continue
        for kind in vars(import_module(found.name)).values():
            homes = [base.__module__ for base in getattr(kind, "__mro__", ())]
            if homes[:1] == [found.name] and listing_module(chapter) in homes:
                for name in vars(kind).keys() & {"__init__", "start"}:
                    assert "super" in vars(kind)[name].__code__.co_names, (kind, name)


@pytest.mark.parametrize("page", [*CORE, "capstone/user_service", *case_studies()])
def test_a_visible_cell_uses_no_name_from_hidden_code(page: str) -> None:
    hidden: set[str] = set()
    visible: set[str] = set()
    for cell in read(ROOT / "notebooks" / f"{page}.ipynb")["cells"]:
        if cell["cell_type"] != "code":
            continue
        names = names_in(source_of(cell))
        if "hide-input" in tags_of(cell):
            hidden |= names.binds
        else:
            assert names.reads & (hidden - visible) <= {"check"}, source_of(cell)
            visible |= names.binds


@pytest.mark.extended
@pytest.mark.parametrize(
    ("chapter", "handler"),
    [("quorums", "Replica.on_store"), ("sharding", "ConfigManager.on_get_map")],
)
def test_a_store_that_never_replies_only_stalls(chapter: str, handler: str) -> None:
    report = report_on(chapter, handler, "self.reply(", "(")
    assert report.outcome == "stalled", report


@pytest.mark.extended
def test_a_handler_that_its_observer_cannot_await_is_not_blamed() -> None:
    report = report_on("sketches", "Aggregator.on_report", "def ", "async def ")
    assert report.outcome == "untested", report
    assert "super().on_report(" in report.text() and "plain `def`" in report.text()


@pytest.mark.extended
def test_a_scripted_case_that_hides_its_run_gives_way_to_a_sweep() -> None:
    report = report_on("graph_database", "PageRank.combine", "fsum(", "max(")
    assert report.name == "RanksSumToOne" and report.failing_run and report.explanation


@pytest.mark.extended
def test_long_stalls_end_a_sweep_early() -> None:
    leased = 'task.state in ("scheduled", "leased")'
    with edited("delayed_tasks", "QueueServer", leased, 'task.state == "scheduled"'):
        search = Search("operations/delayed_tasks", 1, tell=lambda progress: None)
        search.run()
    stalls = Counter(each.sweep for each in search.problems if each.sweep)
    assert 0 < max(stalls.values()) < MAX_SETBACKS


@pytest.mark.extended
@pytest.mark.parametrize("chapter", CHAPTERS)
def test_a_report_can_state_each_property_in_a_sentence(chapter: str) -> None:
    search = Search(chapter, 1, tell=lambda progress: None)
    known: dict[str, str] = {}
    for trial in search.trials():
        known |= statements(trial)
        for name, sentence in known.items():
            assert re.fullmatch(r"\S+( \S+){2,}\.", sentence), name
            first_word = sentence.split()[0]
            assert first_word not in ("Check", "Compare", "Report", "Return"), name
    scripted = [each for each in search.trials() if isinstance(each, Counterexample)]
    assert known and {each.invariant for each in scripted} <= known.keys()
