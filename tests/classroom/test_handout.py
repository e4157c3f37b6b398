"""Handouts, and the whole cycle of releasing, collecting and grading with nbgrader."""

from __future__ import annotations

import csv
import json
import logging
import multiprocessing
import os
import re
import runpy
import shutil
import sys
import tomllib
from contextlib import nullcontext
from importlib.util import find_spec
from pathlib import Path
from textwrap import dedent
from types import ModuleType
from typing import Any

import nbformat
import pytest

from lessons.classroom import BadExercise
from lessons.classroom.attempt import is_untouched
from lessons.classroom.exercise import files, read, source_for_readers
from lessons.classroom.handout import NoPoints, grade, handout, starter_code
from lessons.cli import main
from tests import teaching_guide
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT
from tools.notebooks.kernels import reserved_ports

pytestmark = pytest.mark.extended

MAXIMUM = next(Path(__file__).parent.glob("exercises/*/*/maximum.py"))
SEED = "58310947261583"
WRITE = ["handout", "quorums", "--seed", SEED, "--output", "source/week1"]
ENDLESS = "def maximum(numbers):\n    while True:\n        pass"


@pytest.fixture
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current directory, with one private exercise for the quorums chapter."""
    (tmp_path / "private" / "quorums").mkdir(parents=True)
    shutil.copy(MAXIMUM, tmp_path / "private" / "quorums")
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.extended
def test_the_starter_code_of_every_exercise_runs_and_is_the_stub(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    for path in files():
        exercise = read(path)
        code = starter_code(exercise, path)
        student = ModuleType("student")
        monkeypatch.setitem(sys.modules, "student", student)
        exec(compile(code, exercise.name, "exec", dont_inherit=True), vars(student))
        attempt = getattr(student, exercise.stub.__name__)
        assert is_untouched(exercise.stub, attempt), exercise.name
        assert source_for_readers(exercise.solution) not in code, exercise.name


def test_a_stub_that_refers_to_the_solution_is_refused(course: Path) -> None:
    path = course / "private" / "quorums" / "maximum.py"
    path.write_text(path.read_text().replace("int: ...", "int: largest(numbers)"))
    with pytest.raises(BadExercise, match="would reveal its solution"):
        handout("quorums", "settings.json", course / "private")


def test_grading_uses_the_given_seed(course: Path) -> None:
    def inputs(seed: int) -> list[list[int]]:
        seen = []
        Path("s.json").write_text(json.dumps({"seed": seed, "private": "private"}))
        grade("quorums/maximum", lambda xs: seen.append(xs) or max(xs), "s.json")
        return seen

    assert inputs(1) == inputs(1) != inputs(2)


@pytest.mark.parametrize("name", ["stdout", "stderr"])
def test_grading_silences_a_stream_that_the_answer_obtained_earlier(
    course: Path, capsys: pytest.CaptureFixture[str], name: str
) -> None:
    stream = getattr(sys, name)
    log = logging.Logger("answer")
    log.addHandler(logging.StreamHandler(stream))

    def maximum(values: list[int]) -> int:
        log.warning("checking %s", values)
        print(values, file=stream)
        stream.writelines(["checking\n"])
        return max(values)

    settings = {"seed": 1, "private": str(course / "private")}
    Path("s.json").write_text(json.dumps(settings))
    grade("quorums/maximum", maximum, "s.json")
    log.warning("afterwards")
    assert "".join(capsys.readouterr()) == "afterwards\n"


@pytest.mark.parametrize(
    ("more", "message"),
    [
        (["quorum"], "no exercises for a chapter called 'quorum'"),
        (["--private", "."], "has no CHAPTER/NAME.py"),
        (["--private", "private", "--output", "."], "which students receive"),
    ],
)
def test_bad_arguments_write_nothing(
    course: Path, capsys: pytest.CaptureFixture[str], more: list[str], message: str
) -> None:
    assert main([*WRITE, *more]) == 2
    assert message in capsys.readouterr().err
    assert not list(course.rglob("*.ipynb"))


def test_an_existing_handout_is_not_overwritten(course: Path) -> None:
    assert main(WRITE) == 0
    path = course / "source" / "week1" / "quorums_exercises.ipynb"
    nbformat.validate(json.loads(path.read_text()))
    path.write_text("edited")
    assert main(WRITE) == 2
    assert path.read_text() == "edited"


def nbgrader(*arguments: str, cwd: Path = Path(), status: int = 0) -> None:
    """Run ``python -m nbgrader``, without spending seconds on imports each time."""
    context = multiprocessing.get_context("forkserver")
    context.set_forkserver_preload(["nbgrader.apps.nbgraderapp"])
    child = context.Process(
        target=runpy.run_module, args=("nbgrader", None, "__main__")
    )
    with pytest.MonkeyPatch.context() as patch:  # The child inherits both.
        patch.chdir(cwd)
        patch.setattr(sys, "argv", ["nbgrader", *arguments])
        child.start()
    child.join(COMMAND_TIMEOUT)
    child.kill()
    assert child.exitcode == status, arguments


def answered(notebook: str, levels: str, maximum: str) -> str:
    """Add code to the answer cells of one public and one private exercise."""
    parsed: dict[str, Any] = json.loads(notebook)
    for cell in parsed["cells"]:
        source = "".join(cell["source"])
        for stub, answer in (("def enough(", levels), ("def maximum(", maximum)):
            if cell["cell_type"] == "code" and stub in source:
                cell["source"] = f"{source}\n{answer}"
    return json.dumps(parsed)


def configure(folder: Path, course: Path) -> None:
    """Write the guide's configuration, with the exchange inside the course."""
    _, config = teaching_guide.blocks("python")
    config = config.replace("/srv/nbgrader", str(course))
    config += f"c.Exchange.cache = {str(course / 'cache')!r}\n"
    config += "c.Execute.timeout = 300\n"
    config += f"c.KernelManager.update({reserved_ports().KernelManager})\n"
    (folder / "nbgrader_config.py").write_text(config)


def write_the_guides_handouts(course: Path) -> None:
    """Run both commands, and keep only the notebook with a private exercise."""
    for _, *arguments in teaching_guide.commands("lessons", "handout"):
        assert main(arguments) == 0
    week1 = course / "source" / "week1"
    assert {path.stem for path in week1.iterdir()} == {
        "quorums_exercises",
        "raft_exercises",
    }
    shutil.rmtree(week1)
    (course / "source" / "week2").rename(week1)


def follow_guide(step: str, *options: str, cwd: Path = Path()) -> None:
    """Run the guide's one nbgrader command for a step."""
    ((_, *arguments),) = teaching_guide.commands("nbgrader", step)
    nbgrader(*arguments, *options, cwd=cwd)


def test_the_guides_example_of_widgets_runs() -> None:
    example, _ = teaching_guide.blocks("python")
    exec(dedent(example), {})


def test_the_guides_pip_command_selects_the_pinned_nbgrader() -> None:
    """The command is not run, because it would change the environment under test."""
    (command,) = teaching_guide.commands("python", "-m", "pip", "install", "-e")
    target, option, constraints = command[5:]
    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf8"))["project"]
    extra = target.removeprefix(".[").removesuffix("]")
    assert project["optional-dependencies"][extra][0].startswith("nbgrader")
    assert option == "-c"
    assert "\nnbgrader==" in (ROOT / constraints).read_text("utf8")


@pytest.mark.extended
@pytest.mark.skipif(os.name == "nt", reason="nbgrader's exchange needs POSIX")
def test_nbgrader_releases_collects_and_grades_a_handout(course: Path) -> None:
    if find_spec("nbgrader") is None:
        pytest.skip("nbgrader is not installed")
    home = course / "home"
    for folder in (course / "exchange", home):
        folder.mkdir()
    for folder in (course, home):
        configure(folder, course)

    write_the_guides_handouts(course)
    follow_guide("generate_assignment")
    follow_guide("release_assignment")
    follow_guide("fetch_assignment", cwd=home)
    (fetched,) = (home / "week1").iterdir()
    released = fetched.read_text()
    assert "def enough(" in released and "def maximum(" in released
    for secret in (SEED, "largest(", str(course)):
        assert secret not in released

    # The exchange names a submission after the account, so only one goes through it.
    follow_guide("submit", cwd=home)
    follow_guide("collect")
    (empty,) = (course / "submitted").iterdir()
    levels = read(next(p for p in files() if p.match("quorums/levels.py")))
    right = f"import os\nos.chdir('/')\n{levels.solution_source()}"
    noisy = "import logging\nlogging.basicConfig()\n"
    noisy += "maximum = lambda xs: logging.warning(xs) or max(xs)"
    submissions = {
        "correct": answered(released, right, noisy),
        "wrong": answered(released, "enough = lambda *_: True", "maximum = min"),
        "endless": answered(released, "", ENDLESS),
    }
    for student, notebook in submissions.items():
        folder = course / "submitted" / student / "week1"
        folder.mkdir(parents=True)
        (folder / fetched.name).write_text(notebook)

    # Only the loop gets a short timeout, so that a busy machine fails nobody else.
    follow_guide("autograde", "--student=endless", "--Execute.timeout=3")
    follow_guide("autograde")
    follow_guide("export")
    rows = csv.DictReader((course / "grades.csv").read_text().splitlines())
    assert {row["student_id"]: float(row["score"]) for row in rows} == {
        "correct": levels.level + 1,
        "wrong": 0,
        empty.name: 0,
        "endless": 0,
    }
    assert_feedback_keeps_the_secrets(course)
    assert_feedback_arrives(home, saved_by_hand=",".join(submissions))


def assert_feedback_arrives(home: Path, saved_by_hand: str) -> None:
    option = f"--CourseDirectory.student_id_exclude={saved_by_hand}"
    follow_guide("release_feedback", option)
    follow_guide("fetch_feedback", cwd=home)
    assert len(list(home.glob("week1/feedback/*/*.html"))) == 1


def assert_feedback_keeps_the_secrets(course: Path) -> None:
    follow_guide("generate_feedback")
    pages = {
        p.parts[-3]: re.sub("<[^>]*>", "", p.read_text())
        for p in course.glob("feedback/*/*/*.html")
    }
    assert "CellTimeoutError" in pages["endless"] or "not finish" in pages["endless"]
    assert "negative numbers are handled" in pages["wrong"]
    for secret in (SEED, "largest(", str(course), str(ROOT)):
        assert [student for student in pages if secret in pages[student]] == [], secret


@pytest.mark.parametrize("execution", ["validate", "autograde", ""])
def test_only_validation_runs_the_public_checks(
    execution: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("NBGRADER_EXECUTION", execution)
    cells = [cell["source"] for cell in handout("quorums", "s.json")["cells"]]
    test = next(each for each in cells if "grade('quorums/levels'" in each)
    _, _, visible = test.partition("### END HIDDEN TESTS")
    levels = read(next(p for p in files() if p.match("quorums/levels.py")))
    student = {"enough": levels.solution, "validate": "the student's own"}
    exec(visible, student)
    assert student["validate"] == "the student's own"
    for attempt in (levels.stub, lambda *_: True):
        with pytest.raises(NoPoints) if execution == "validate" else nullcontext():
            exec(visible, {"enough": attempt})


def disturbed(notebook: str, change: str) -> str:
    """Do something to every test cell of a submission."""
    parsed = json.loads(notebook)
    cells = parsed["cells"]
    for test in [c for c in cells if c["metadata"].get("nbgrader", {}).get("grade")]:
        match change:
            case "copied":
                cells.append(test | {"id": f"copy-of-{test['id']}"})
            case "deleted":
                cells.remove(test)
            case "reordered":
                cells.insert(0, cells.pop(cells.index(test)))
            case "retyped":
                test["cell_type"] = "markdown"
                del test["outputs"], test["execution_count"]
            case "tagged":
                test["metadata"]["tags"] = ["skip-execution", "raises-exception"]
            case "forged":
                forged = {"points": 9, "locked": False, "schema_version": 99}
                test["metadata"]["nbgrader"] |= forged
            case "broken":
                return notebook[:100]
    return json.dumps(parsed)


@pytest.mark.extended
@pytest.mark.skipif(os.name == "nt", reason="the helper forks")
def test_disturbed_cells_neither_earn_marks_nor_stop_the_grading(course: Path) -> None:
    if find_spec("nbgrader") is None:
        pytest.skip("nbgrader is not installed")
    configure(course, course)
    write_the_guides_handouts(course)
    follow_guide("generate_assignment")
    released = (course / "release/week1/quorums_exercises.ipynb").read_text()
    released = released.replace('"check(', '"# check(')  # They would only take time.
    one_point = answered(released, "", "maximum = max")
    expected = dict.fromkeys(["copied", "forged", "retyped", "tagged"], 1)
    expected |= dict.fromkeys(["broken", "deleted", "reordered"], 0)
    for change in expected:
        folder = course / "submitted" / change / "week1"
        folder.mkdir(parents=True)
        (folder / "quorums_exercises.ipynb").write_text(disturbed(one_point, change))
    nbgrader("autograde", "week1", status=1)  # It reports the broken file at the end.
    follow_guide("export")
    rows = csv.DictReader((course / "grades.csv").read_text().splitlines())
    assert {row["student_id"]: float(row["score"]) for row in rows} == expected
