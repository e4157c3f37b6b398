"""Every test belongs to exactly one run, and only browser tests are retried."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import nbformat
import pytest
from curriculum_data import read_curriculum

from lessons.chapters import full_name
from lessons.real import Missing, client
from lessons.real.binaries import Binary
from tests.effort import SAMPLE, SHORT_ROUTE, one_in
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT, SRC
from tests.tiers import missing_dependency

TESTS = """
import os, pytest
from lessons.real import client

@pytest.fixture
def browser(): pass

@pytest.mark.parametrize("site, inside", [(1, 2)])  # Parameters, not fixtures.
def test_plain(site, inside): pass
def test_with_fixture(browser): pass

@pytest.mark.extended
def test_marked(): pass

@pytest.mark.long
@pytest.mark.parametrize("chapter", ["agreement/paxos"])
def test_long(chapter): pass

def test_needs_package():
    client("json" if os.environ["INSTALLED"] else "no_such_module", "package")
"""
FAILING_ONCE = """
import pytest
from hypothesis import given, strategies as st
tries = []

@pytest.fixture(scope="module")
def browser(): pass

def attempt(name):
    tries.append(name)
    assert tries.count(name) > 1

def test_busy(browser): attempt("busy")
def test_broken(browser): assert False
@given(st.none())
def test_generated(browser, value): assert False
def test_race(): attempt("race")
"""
RECORDING_EXAMPLES = """
from hypothesis import given, strategies as st

def test_examples():
    tried = []
    given(st.integers())(lambda number: tried.append(number))()
    with open("examples.txt", "a") as file:
        print(tried, file=file)
"""
CELL = 'import os\nprint("42" if os.environ["INSTALLED"] else "etcd is missing: ...")'


@pytest.fixture
def project(tmp_path: Path) -> Path:
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = extended\n  long")
    (tmp_path / "test_a.py").write_text(TESTS)
    output = nbformat.v4.new_output("stream", text="42\n")
    cells = [
        nbformat.v4.new_code_cell("unrelated = 1", execution_count=1),
        nbformat.v4.new_code_cell(CELL, execution_count=2, outputs=[output]),
    ]
    nbformat.write(nbformat.v4.new_notebook(cells=cells), tmp_path / "chapter.ipynb")
    return tmp_path


def outcomes(project: Path, *options: str, **variables: str) -> set[tuple[str, str]]:
    command = [sys.executable, "-m", "pytest", "-pconftest", "-rpfR", *options]
    command += ["--nbval", "--nbval-current-env"]
    environment = {
        **os.environ,
        "PYTHONPATH": os.pathsep.join([str(SRC), str(ROOT)]),
        "LESSONS_ONLY": "",
        "LESSONS_LONG": "",
        "LESSONS_SERVERS": "",
        **variables,
    }
    result = subprocess.run(
        command,
        cwd=project,
        env=environment,
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    return set(
        re.findall(r"^(PASSED|FAILED|RERUN) \S+::(Cell \d|\w+)", result.stdout, re.M)
    )


@pytest.mark.extended
def test_the_two_tiers_run_every_test_exactly_once(project: Path) -> None:
    first = outcomes(project, "--tier=1", "-n1", INSTALLED="")
    assert first == {("PASSED", "test_plain"), ("PASSED", "Cell 0")}
    second = outcomes(project, "--tier=2")
    assert second == {("PASSED", "test_with_fixture"), ("PASSED", "test_marked")}


@pytest.mark.extended
def test_a_case_outside_the_sample_runs_on_request(project: Path) -> None:
    long, plain = ("PASSED", "test_long"), ("PASSED", "test_plain")
    only = {"LESSONS_ONLY": "agreement/paxos"}
    assert outcomes(project, "-m", "long") == {long}
    assert outcomes(project, "test_a.py", LESSONS_LONG="1") >= {long, plain}
    assert outcomes(project, "test_a.py", "--tier=1", **only) >= {long, plain}
    assert outcomes(project, "--alone", **only) == {long}


@pytest.mark.extended
def test_only_a_browser_test_is_retried_and_it_is_named(project: Path) -> None:
    (project / "test_b.py").write_text(FAILING_ONCE)
    assert outcomes(project, "test_b.py", "-n1") == {
        ("RERUN", "test_busy"),
        ("PASSED", "test_busy"),
        ("RERUN", "test_broken"),
        ("FAILED", "test_broken"),
        ("FAILED", "test_generated"),
        ("FAILED", "test_race"),
    }


def test_the_sample_has_the_short_route_and_only_chapters_that_exist() -> None:
    entries = [chapter for part in read_curriculum() for chapter in part.chapters]
    route = {full_name(chapter.slug) for chapter in entries if chapter.short_route}
    assert route == set(SHORT_ROUTE) <= set(SAMPLE)
    assert tuple(map(full_name, SAMPLE)) == SAMPLE


def test_sampling_a_table_keeps_its_rows_and_their_marks() -> None:
    last = pytest.param(5, 6, marks=pytest.mark.extended, id="last")
    cases = one_in(2, ["one", (2, 3), 4, last])
    assert [case.values for case in cases] == [("one",), (2, 3), (4,), (5, 6)]
    marks = [[mark.name for mark in case.marks] for case in cases]
    assert marks == [[], ["long"], [], ["extended", "long"]]
    assert cases[-1].id == "last"


@pytest.mark.extended
def test_a_cell_without_its_server_fails_if_servers_are_required(project: Path) -> None:
    found = outcomes(project, "chapter.ipynb", INSTALLED="", LESSONS_SERVERS="required")
    assert ("FAILED", "Cell 1") in found


def test_the_messages_for_a_missing_server_and_client_are_recognised() -> None:
    with pytest.raises(Missing) as no_server:
        Binary("Thing", "lessons-no-such-program", "LESSONS_THING").find()
    with pytest.raises(Missing) as no_client:
        client("lessons_no_such_module", "no-such-package")
    for error in (no_server.value, no_client.value):
        assert missing_dependency([{"data": {"text/plain": repr(error)}}]) == str(error)
    assert missing_dependency([{"text": "Every replica has the value."}]) is None


@pytest.mark.extended
def test_pytest_runs_the_first_tier_unless_tests_are_selected(project: Path) -> None:
    with (project / "pytest.ini").open("a") as settings:
        settings.write("\ntestpaths = test_a.py")
    marked = ("PASSED", "test_marked")
    assert outcomes(project, INSTALLED="") == {("PASSED", "test_plain")}
    assert marked in outcomes(project, "test_a.py", INSTALLED="")
    assert marked in outcomes(project, "-m", "extended", INSTALLED="")


@pytest.mark.extended
def test_the_configuration_also_applies_to_a_single_notebook() -> None:
    command = [sys.executable, "-m", "pytest", "--nbval", "--collect-only", "--tier=1"]
    command.append("notebooks/agreement/raft.ipynb")
    result = subprocess.run(
        command, cwd=ROOT, capture_output=True, text=True, timeout=COMMAND_TIMEOUT
    )
    assert "This was the first tier" in result.stdout, result.stderr


def test_no_assertion_accepts_a_missing_library() -> None:
    """Raise ``Missing`` instead: it fails the test where servers are required."""
    excuse = re.compile(r"Missing\)\s+or\b|\bor\s+isinstance\(\w+, Missing\)")
    files = Path(__file__).parent.rglob("*.py")
    assert not [file for file in files if excuse.search(file.read_text("utf8"))]


@pytest.mark.extended
@pytest.mark.parametrize(("long", "different"), [("", 1), ("1", 3)])
def test_only_the_long_run_tries_new_examples(
    project: Path, monkeypatch: pytest.MonkeyPatch, long: str, different: int
) -> None:
    for name in set(os.environ) - {"PATH", "HOME", "LD_LIBRARY_PATH"}:
        monkeypatch.delenv(name)  # Hypothesis detects CI by many variables.
    (project / "test_b.py").write_text(RECORDING_EXAMPLES)
    for variables in ({}, {"CI": "true"}, {"CI": "true"}):
        outcomes(project, "test_b.py", LESSONS_LONG=long, **variables)
    runs = (project / "examples.txt").read_text().splitlines()
    assert (len(runs), len(set(runs))) == (3, different)


def test_no_test_overrides_whether_its_examples_are_new() -> None:
    setting = re.compile(r"derandomize\s*=")
    files = Path(__file__).parent.rglob("*.py")
    assert not [file for file in files if setting.search(file.read_text("utf8"))]
