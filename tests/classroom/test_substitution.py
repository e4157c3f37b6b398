"""Suggested edits and *Write it yourself* stand in for a listing, and leave no mark."""

from __future__ import annotations

import inspect
import linecache
import sys
from contextlib import nullcontext
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

from lessons.chapters import declaration
from lessons.classroom import Edit, EditReport, check, checking
from lessons.classroom.attempt import outcomes
from lessons.classroom.editing import (
    edited_sections,
    original_code,
    substituted,
    versions,
)
from lessons.classroom.exercise import files, find, name_of, read
from lessons.classroom.handout import handout
from lessons.trace.edits import edited_modules
from tests.classroom.pasting import pasted_solution
from tests.edits import edited, sources
from tests.effort import SHORT_ROUTE, long_unless

PAXOS = "agreement/paxos"
LISTING = "lessons.minimal.paxos"
EXERCISE = "paxos/on_accept"
OWN_EDIT = ("paxos", "Acceptor.save", "self.vote = vote", "self.vote = None")
WRITTEN = [path for path in files() if "\nFUNCTION = " in path.read_text("utf8")]
ANSWER = """
from lessons.minimal import paxos
from lessons.minimal.paxos import Reject, Vote as Choice

class Helper:
    def announce(self, node):
        for learner in reversed(node.learners):
            node.send(learner, paxos.Accepted(node.vote))

def on_accept(node, proposer, accept):
    if accept.ballot >= node.promised:
        node.save(accept.ballot, Choice(accept.ballot, accept.value))
        Helper().announce(node)
    else:
        node.reply(Reject(node.promised))
"""


def written(code: str, name: str = "on_accept", has_source: bool = True) -> Any:
    """Run a reader's cell, and return one of its functions."""
    file = f"cell {hash((code, has_source))}"
    if has_source:
        linecache.cache[file] = (0, None, code.splitlines(keepends=True), file)
    names: dict[str, Any] = {"__name__": "cell"}
    exec(compile(code, file, "exec"), names)
    return names[name]


def code_in_use() -> object:
    source = inspect.getsource(import_module(LISTING).Acceptor.save)
    modules = {name: each for name, each in sys.modules.items() if "paxos" in name}
    return source, modules, versions(PAXOS), edited_modules()


@pytest.fixture
def searches(monkeypatch: pytest.MonkeyPatch) -> list[tuple[str, ...]]:
    """Replace the search with the examples, run on the listing that it would get."""
    started = []

    def search(chapter: str) -> EditReport:
        started.append(edited_sections(chapter))
        found = outcomes(find(EXERCISE), import_module(LISTING).Acceptor.on_accept)
        assert not any(outcome.failure for outcome in found), found
        return EditReport("passed", ["No failure."])

    monkeypatch.setattr(checking, "check_substitute", search)
    return started


@pytest.mark.parametrize("has_own_edit", [False, True])
def test_everything_is_put_back_after_stop_or_an_error(has_own_edit: bool) -> None:
    edit = declaration(PAXOS, "questions", "EDITS").b
    source = edit.applied_to(versions(PAXOS)[0])
    book = import_module(LISTING)
    with edited(*OWN_EDIT) if has_own_edit else nullcontext():
        before = code_in_use()
        with pytest.raises(KeyboardInterrupt), substituted(PAXOS, source) as module:
            with original_code(PAXOS):
                assert import_module(LISTING) is book
            assert import_module(LISTING) is module
            assert edited_sections(PAXOS) == (edit.definition,)
            assert edited_modules() == {LISTING}
            raise KeyboardInterrupt
        with pytest.raises(ZeroDivisionError), substituted(PAXOS, "1 / 0"):
            pass
        assert code_in_use() == before
    assert import_module(LISTING) is book


def test_an_unknown_letter_or_an_ambiguous_edit_is_refused() -> None:
    with pytest.raises(ValueError, match="must be 'A' or 'B'"):
        declaration(PAXOS, "questions", "EDITS").test("C")
    with pytest.raises(ValueError, match="exactly once"):
        Edit("Acceptor.save", "vote", "x").applied_to(versions(PAXOS)[0])


@pytest.mark.parametrize("has_own_edit", [False, True])
def test_an_answer_may_use_its_cells_imports_and_helpers(
    searches: list[object], has_own_edit: bool
) -> None:
    with edited(*OWN_EDIT) if has_own_edit else nullcontext():
        attempt = written(ANSWER, has_source=False)
        variables = dict(attempt.__globals__)
        report = check(EXERCISE, attempt)
    assert report and "edited" not in report.text()
    assert searches == [("Acceptor.on_accept",)]
    assert attempt.__globals__ == variables


def test_the_books_own_method_and_a_wrapper_pass(searches: list[object]) -> None:
    solution = find(EXERCISE).solution
    assert check(EXERCISE, import_module(LISTING).Acceptor.on_accept)
    assert check(EXERCISE, lambda *arguments: solution(*arguments))


@pytest.mark.parametrize(
    "body", ["...", "pass", '"Vote."\n pass\n return', "raise NotImplementedError"]
)
def test_an_empty_body_is_not_written_yet(searches: list[object], body: str) -> None:
    report = check(EXERCISE, written(f"def on_accept(self, sender, request):\n {body}"))
    assert report.headline() == "on_accept: not written yet"
    assert not report and not searches


@pytest.mark.parametrize(
    ("old", "new", "feedback"),
    [
        (">=", ">", "- Expected: "),
        ("accept.value", "accept.valeu", "In on_accept, line 12"),
        ("def on_accept", "async def on_accept", "begin with `def on_accept`"),
    ],
)
def test_a_plain_mistake_is_explained_without_a_search(
    searches: list[object], old: str, new: str, feedback: str
) -> None:
    report = check(EXERCISE, written(ANSWER.replace(old, new)))
    assert feedback in report.text()
    assert not report and not searches


def test_a_forgotten_await_is_reported_before_it_can_loop_for_ever() -> None:
    name = "message_queue/on_produce"
    code = find(name).solution_source().replace("await ", "")
    assert "forget `await`" in check(name, written(code, "on_produce")).text()


def test_a_handout_leaves_the_exercise_out() -> None:
    assert "on_accept-task" not in str(handout("paxos", "settings.json"))


def place(path: Path) -> str:
    return f"{path.parts[-3]}/{name_of(path)}"


@pytest.mark.parametrize("path", WRITTEN, ids=place)
def test_the_exercise_comes_just_before_the_lab(path: Path) -> None:
    titles = [text.partition("\n")[0] for text in sources(path.parent.name, "markdown")]
    assert titles[titles.index("## Lab") - 1] == "### Write it yourself"


@pytest.mark.extended
@pytest.mark.parametrize(
    "path",
    [
        pytest.param(path, marks=long_unless(place(path).startswith(SHORT_ROUTE)))
        for path in WRITTEN
    ],
    ids=place,
)
def test_the_search_accepts_the_solution_and_finds_the_subtle_bugs(path: Path) -> None:
    with pasted_solution(path) as attempt:
        report = check(name_of(path), attempt, seed=1)
    assert report, report.text()
    for name, bug in read(path).subtle_bugs.items():
        html = check(name_of(path), bug, seed=1).html()
        assert 'data-outcome="violated"' in html, name
        for unwanted in ("lesson-verdict held", "cannot draw", "your_function"):
            assert unwanted not in html, name


@pytest.mark.extended
def test_an_exception_in_the_search_quotes_the_readers_line() -> None:
    line = "assert node.vote is None"
    code = ANSWER.replace("    if accept", f"    {line}\n    if accept")
    assert f"in `on_accept`, at `{line}`" in check(EXERCISE, written(code)).text()
