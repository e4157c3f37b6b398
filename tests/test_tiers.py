"""Every test and notebook cell belongs to a tier, and none is lost by being skipped."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import nbformat
import pytest

from lessons.real import Missing, client
from lessons.real.binaries import Binary
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT, SRC
from tests.tiers import is_self_contained, missing_dependency

TESTS = """
import os, pytest
from lessons.real import client

@pytest.fixture
def browser(): pass

def test_plain(): pass
def test_with_fixture(browser): pass

@pytest.mark.extended
def test_marked(): pass

def test_needs_package():
    client("json" if os.environ["INSTALLED"] else "no_such_module", "package")
"""
MODULE_THAT_NEEDS_PACKAGE = """
import os, pytest
if not os.environ["INSTALLED"]:
    pytest.skip("not installed", allow_module_level=True)
def test_in_skipped_module(): pass
"""
CELL = 'import os\nprint("42" if os.environ["INSTALLED"] else "etcd is missing: ...")'


@pytest.fixture
def project(tmp_path: Path) -> Path:
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = extended")
    (tmp_path / "test_a.py").write_text(TESTS)
    (tmp_path / "test_b.py").write_text(MODULE_THAT_NEEDS_PACKAGE)
    output = nbformat.v4.new_output("stream", text="42\n")
    cells = [
        nbformat.v4.new_code_cell("unrelated = 1", execution_count=1),
        nbformat.v4.new_code_cell(CELL, execution_count=2, outputs=[output]),
    ]
    nbformat.write(nbformat.v4.new_notebook(cells=cells), tmp_path / "chapter.ipynb")
    return tmp_path


def outcomes(project: Path, *options: str, **variables: str) -> set[tuple[str, str]]:
    command = [sys.executable, "-m", "pytest", "-pconftest", "-rpf", *options]
    command += ["--nbval", "--nbval-current-env", "--skipped=skipped.txt"]
    environment = {
        **os.environ,
        "PYTHONPATH": os.pathsep.join([str(SRC), str(ROOT)]),
        "LESSONS_ONLY": "",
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
    return set(re.findall(r"^(PASSED|FAILED) \S+::(Cell \d|\w+)", result.stdout, re.M))


@pytest.mark.extended
def test_the_two_tiers_run_every_test_exactly_once(project: Path) -> None:
    first = outcomes(project, "--tier=1", "-n1", INSTALLED="")
    assert first == {("PASSED", "test_plain"), ("PASSED", "Cell 0")}
    second = outcomes(project, "--tier=2", INSTALLED="yes")
    assert second == {
        ("PASSED", "test_with_fixture"),
        ("PASSED", "test_marked"),
        ("PASSED", "test_needs_package"),
        ("PASSED", "test_in_skipped_module"),
        ("PASSED", "Cell 1"),
    }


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


def test_a_cell_that_uses_an_earlier_variable_is_not_self_contained() -> None:
    assert is_self_contained(["from a import f, g\nf()", "print(g())"])
    assert not is_self_contained(["from a import f\nf(table)"])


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
    """Raise ``Missing`` instead: the second tier retries only the skipped tests."""
    excuse = re.compile(r"Missing\)\s+or\b|\bor\s+isinstance\(\w+, Missing\)")
    files = Path(__file__).parent.rglob("*.py")
    assert not [file for file in files if excuse.search(file.read_text("utf8"))]
