"""A verdict can be repeated, and its report and replay show what has happened."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from lessons.projects.crdt import view
from lessons.projects.folder import Folder
from lessons.projects.kv.situations import LoneOperations
from lessons.projects.observe import noted
from lessons.projects.progress import QuietRun
from lessons.projects.project import find
from lessons.projects.report import student_frames
from lessons.projects.runner import explained, first_failure, quiet_run
from tests.projects.mistakes.mistake import changed_reference, load

pytestmark = pytest.mark.extended
AS_ON_WINDOWS = (
    "import sys; from lessons.cli import main; sys.platform = 'win32'; sys.exit(main())"
)


def test_the_hash_seed_does_not_reach_the_solution(tmp_path: Path) -> None:
    folder = Folder.create("crdt", tmp_path / "work").path
    (folder / "solution.py").write_text("print(set('abcdefghijkl'))")
    orders = set()
    for seed, start in (("1", ["-m", "lessons"]), ("2", ["-c", AS_ON_WINDOWS])):
        command = [sys.executable, *start, "project", "check", str(folder)]
        environment = os.environ | {"PYTHONHASHSEED": seed}
        done = subprocess.run(command, env=environment, capture_output=True)
        assert done.returncode == 2 and done.stdout
        orders.add(done.stdout)
    assert len(orders) == 1


def test_a_replay_shows_merges(tmp_path: Path) -> None:
    project = find("crdt")
    solution = load("crdt", changed_reference("crdt", {}), tmp_path)
    case = project.stages[0].scenario(0).case(0, view.revealing(solution))
    sim = case.sweep.build(0)
    sim.run(7.0)  # Before the final reads.
    trace = sim.trace
    *_, (_, picture) = view.pictures(trace)
    total = sum(each.facts["args"][0] for each in noted(trace, "increment"))
    assert repr(picture).count(f"counter: {total}'") == 3


def test_a_shrunk_run_lists_what_remains(tmp_path: Path) -> None:
    project = find("crdt")
    wrong = changed_reference("crdt", {}) + "Replica.value = lambda self: 0"
    solution = load("crdt", wrong, tmp_path)
    failure = first_failure(project.stages[0], solution, [0])
    (step,) = explained(project, failure, solution).story
    assert "increment(" in step


def test_each_committed_command_is_listed_once(tmp_path: Path) -> None:
    project = find("kv")
    solution = load("kv", changed_reference("kv", {}), tmp_path)
    script, _ = quiet_run(project, QuietRun(LoneOperations), solution)
    _, _, put, append, _ = project.evidence(script.sim.trace)
    assert "'x'" in put and "'y'" in append


def test_a_frozen_module_is_not_the_students() -> None:
    assert student_frames('  File "<frozen runpy>", line 1, in run\nError') == "Error"
