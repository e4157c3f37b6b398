"""Grading runs only what can be read, and lists each zero that it cannot vouch for."""

import csv
import json
import os
import py_compile
import signal
import subprocess
import sys
import zipfile
from dataclasses import replace
from importlib import import_module
from pathlib import Path

import pytest

from lessons.cli import main
from lessons.projects import grading, runner, testbed
from lessons.projects.folder import MAX_DEPTH, Folder, copy_sources
from lessons.projects.grading import ONLY_PLAYED, PASSED, Limits, Result, grade_stage
from lessons.projects.project import NAMES, find
from lessons.projects.script import require
from tests.projects.mistakes.mistake import changed_reference, changed_second

posix = pytest.mark.skipif(os.name == "nt", reason="it needs links, pipes or signals")
linux = pytest.mark.skipif(sys.platform != "linux", reason="only Linux limits memory")
INCREMENT = "mine = (count"  # The start of a statement in the reference for crdt.
SPIN = "while True: abs(0)"


def before_increment(*lines: str) -> str:
    """Return a solution of ``crdt`` that runs these lines inside a node."""
    return changed_reference(
        "crdt", {INCREMENT: "\n        ".join([*lines, INCREMENT])}
    )


def first_stage(name: str, text: str, path: Path, **changes: object) -> list[Result]:
    """Grade a shortened stage in this process, and return its successive results."""
    (path / "solution.py").write_text(text)
    project = find(name)
    stage = replace(project.stages[0], seeds=1, losses=0, **changes)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "path", list(sys.path))
        checks = import_module(f"lessons.projects.{name}.checks")
        patch.setattr(checks, "PROJECT", replace(project, stages=[stage]))
        return list(grading._results(Folder(path, name), 1, 0))


def Unfair(script: object) -> None:
    """No solution passes.

    Nothing happens.
    """
    require(False, "the script has assumed too much")


@pytest.mark.extended
@pytest.mark.parametrize("name", NAMES)
def test_failing_only_a_script_is_reviewed_if_it_plays_peers(
    name: str, tmp_path: Path
) -> None:
    results = first_stage(name, changed_reference(name, {}), tmp_path, rules=[Unfair])
    assert results[-1].review == ("" if name == "lsm" else ONLY_PLAYED)
    assert all("assumed too much" in each.feedback for each in results)


@pytest.mark.extended
@pytest.mark.parametrize(("quorum", "review"), [(">=", ONLY_PLAYED), (">", "")])
def test_failing_only_a_sequence_is_reviewed(
    quorum: str, review: str, tmp_path: Path
) -> None:
    changes = {
        "self.observe(response.term)  # vote": "pass",
        "len(self.votes) >=": f"len(self.votes) {quorum}",
    }
    result = first_stage("raft", changed_second("raft", changes), tmp_path)[-1]
    assert result.outcome != PASSED and result.review == review


@pytest.mark.extended
@pytest.mark.parametrize("place", ["script", "random run", "after a script"])
@pytest.mark.parametrize(
    ("lines", "limit"),
    [
        (["bytes(2**60)"], MemoryError),
        (["try: bytes(2**60)", "except Exception: raise OSError"], MemoryError),
        ([SPIN], runner.EndlessLoop),
        (["try:", f"    {SPIN}", "except Exception: 1 / 0"], runner.EndlessLoop),
        (
            ["try:", f"    {SPIN}", "except Exception: pass", "1 / 0"],
            runner.EndlessLoop,
        ),
        (["def deeper(): deeper()", "deeper()"], RecursionError),
        (["import a_library_of_mine"], ImportError),
        (["open('table.pickle')"], ImportError),
        (["raise FileNotFoundError('as on a simulated disk')"], None),
        (["1 / 0"], None),
    ],
)
def test_a_run_that_reaches_a_limit_is_reviewed(
    place: str,
    lines: list[str],
    limit: type[Exception] | None,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    if limit is runner.EndlessLoop:
        monkeypatch.setattr(runner, "RUN_SECONDS", 0.2)
    monkeypatch.setattr(grading, "explained", lambda _, failure, __: failure)  # Slow.
    monkeypatch.setattr("lessons.projects.project.Project.trials", lambda *_: [])
    changes = {
        "script": {},
        "random run": {"rules": [], "situations": []},
        "after a script": {"rules": [Unfair]},
    }[place]
    result = first_stage("crdt", before_increment(*lines), tmp_path, **changes)[-1]
    assert result.review == (runner.LIMITS[limit] if limit else "")


@pytest.mark.extended
def test_too_many_events_are_reviewed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(testbed, "MAX_EVENTS", 10)
    result = first_stage("crdt", before_increment(), tmp_path)[-1]
    assert result.outcome == "failed: EndlessRun" and result.review


WRITES_TO_PIPE = """
import sys
frame = sys._getframe()
while "sender" not in frame.f_locals:
    frame = frame.f_back
frame.f_locals["sender"].send_bytes(b"nonsense")
"""
FILLS_MEMORY = before_increment(
    "hoard = []",
    "try:",
    "    while True: hoard.append(bytes(2**24))",
    "except Exception: del hoard",
    "1 / 0",
)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("text", "outcome", "reason"),
    [
        ("exit()", "not loaded", ""),
        ("import a_library_of_mine", "not loaded", "missing"),
        ("open('table.pickle')", "not loaded", "missing"),
        ("print(a_newer, syntax ?)", "not loaded", "while loading"),
        ("import itertools; itertools.newer", "not loaded", "newer Python"),
        pytest.param(WRITES_TO_PIPE, "exited", "exited", id="nonsense"),
        ("__import__('os')._exit(0)", "exited", "exited"),
        pytest.param(SPIN, "timed out", "processor time", marks=posix),
        pytest.param("import os; os.kill(0, 9)", "exited", "signal 9", marks=posix),
        pytest.param("bytes(3 * 2**30)", "not loaded", "memory", marks=linux),
        pytest.param(
            FILLS_MEMORY, "failed: ZeroDivisionError", "memory", marks=linux, id="full"
        ),
    ],
)
def test_a_submission_without_a_verdict_gets_no_points_and_a_reason(
    tmp_path: Path, text: str, outcome: str, reason: str
) -> None:
    (tmp_path / "solution.py").write_text(text)
    limits = Limits(1.5) if text == SPIN else Limits()
    found = grade_stage(Folder(tmp_path, "crdt"), 1, 0, limits)
    assert found.outcome == outcome
    assert reason in found.review and bool(found.review) == bool(reason)


@posix
@pytest.mark.extended
def test_waiting_counts_only_against_the_longer_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "solution.py").write_text("import threading; threading.Event().wait(3)")
    folder = Folder(tmp_path, "crdt")
    assert grade_stage(folder, 1, 0, Limits(2.5)).outcome == "not loaded"
    monkeypatch.setattr(grading, "REAL_TIME_FACTOR", 0.2)
    assert "real-time" in grade_stage(folder, 1, 0, Limits(2.5)).review


@posix
@pytest.mark.extended
@pytest.mark.parametrize("name", ["SIGINT", "SIGTERM", "SIGHUP"])
def test_a_signal_stops_a_sleeping_stage_and_its_children(
    name: str, tmp_path: Path
) -> None:
    number = signal.Signals[name]
    pipe, scratch = tmp_path / "pipe", tmp_path / "scratch"
    os.mkfifo(pipe)
    scratch.mkdir()
    work = Folder.create("crdt", tmp_path / "ann").path
    (work / "solution.py").write_text(
        f"import subprocess\npipe = open({str(pipe)!r}, 'w')\n"
        "subprocess.run('echo started; sleep 60; echo woke', shell=True, stdout=pipe)"
    )
    command = "project grade ann --csv g.csv --stages 1"
    with (
        subprocess.Popen(
            [sys.executable, "-m", "lessons", *command.split()],
            cwd=tmp_path,
            env=os.environ | {"TMPDIR": str(scratch)},
            preexec_fn=lambda: signal.signal(number, signal.SIG_DFL),
        ) as grader,
        pipe.open() as output,
    ):
        assert output.readline() == "started\n"
        grader.send_signal(number)
        assert output.read() == ""  # The pipe ends once all its writers are gone.
    assert grader.returncode == 130 and not list(scratch.iterdir())


@pytest.mark.extended
def test_the_first_failure_outlives_the_process(tmp_path: Path) -> None:
    text = before_increment("assert not FIRST or not FIRST.pop()", "leave(0)")
    text += "\nFIRST = [True]\nfrom os import _exit\nleave = _exit"
    (tmp_path / "solution.py").write_text(text)
    found = grade_stage(Folder(tmp_path, "crdt"), 1, 0, Limits())
    assert "AssertionError" in found.feedback and "exited" in found.review


@posix
def test_the_copy_has_only_source_files(tmp_path: Path) -> None:
    work, copy = tmp_path / "work", tmp_path / "copy"
    kept = ["solution.py", "settings.json", "mine/__init__.py", "mine/deep/log.py"]
    skipped = ["a.so", "mine/b.pyd", "__pycache__/c.py", ".git/d", "run-data/e"]
    deep = "/".join("f" * (MAX_DEPTH + 1))
    for name in (*kept, *skipped, f"{deep}/g.py"):
        (work / name).parent.mkdir(parents=True, exist_ok=True)
        (work / name).write_text("x = 1")
    for name in ("h.pyc", "mine/renamed.txt"):
        py_compile.compile(str(work / "solution.py"), str(work / name))
    with zipfile.ZipFile(work / "archive.py", "w") as archive:
        archive.writestr("i.py", "x = 1")
    links = {"j.py": "solution.py", "mine/up": "..", "k": "absent", "loop": "loop"}
    for name, target in links.items():
        (work / name).symlink_to(target)
    os.mkfifo(work / "pipe.py")
    named = {sentence.split()[0] for sentence in copy_sources(work, copy)}
    assert named == {*links, "pipe.py", deep}
    files = (each for each in copy.rglob("*") if not each.is_dir())
    assert {each.relative_to(copy).as_posix() for each in files} == set(kept)


@posix
@pytest.mark.extended
def test_helpers_run_from_their_source_and_links_are_left_out(tmp_path: Path) -> None:
    work = Folder.create("crdt", tmp_path / "work").path
    (work / "solution.py").write_text("from mine.replica import Replica")
    (work / "mine").mkdir()
    helper = work / "mine/replica.py"
    helper.write_text("raise ValueError('the bytecode has run')")
    unchecked = py_compile.PycInvalidationMode.UNCHECKED_HASH
    py_compile.compile(str(helper), invalidation_mode=unchecked)
    helper.write_text(changed_reference("crdt", {}))
    (work / "notes").symlink_to("README.md")
    found = grade_stage(Folder(work, "crdt"), 1, 0, Limits())
    assert (found.outcome, found.review) == (PASSED, "") and "notes" in found.feedback
    (tmp_path / "link").symlink_to(work)
    found = grade_stage(Folder(tmp_path / "link", "crdt"), 1, 0, Limits())
    assert found.outcome != PASSED and grading.LEFT_OUT in found.review


@pytest.mark.parametrize("marker", ["pyvenv.cfg", "conda-meta/history"])
def test_a_virtual_environment_is_not_copied(marker: str, tmp_path: Path) -> None:
    work, copy = tmp_path / "work", tmp_path / "copy"
    kept = {"solution.py", "venv/mine.py", marker}
    for name in (*kept, f"any/name/{marker}", "any/name/lib/six.py"):
        (work / name).parent.mkdir(parents=True, exist_ok=True)
        (work / name).touch()
    assert not list(copy_sources(work, copy))
    files = (each for each in copy.rglob("*") if each.is_file())
    assert {each.relative_to(copy).as_posix() for each in files} == kept


PRINTS = r"""
import logging, os, sys
logging.warning("noise \u2192 \ud800")
for stream in (sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__):
    print("noise \u2192 \ud800", file=stream, flush=True)
    stream.buffer.write(b"noise \xff")
    os.write(stream.fileno(), b"noise")
    stream.reconfigure(line_buffering=True)
"""


@pytest.mark.extended
def test_printing_costs_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setenv("PYTHONIOENCODING", "cp1252")
    (tmp_path / "solution.py").write_text(changed_reference("lsm", {}) + PRINTS)
    assert grade_stage(Folder(tmp_path, "lsm"), 1, 0, Limits()) == Result(PASSED)
    assert "noise" not in "".join(capfd.readouterr())


GRADE = "project grade ann --stages 1 --csv g.csv"
TEACHERS_SCRIPT = """
import sys, utils, helpers.log
from lessons.cli import main
sys.path += ["", ".", "ann/.."]
if __name__ == "__main__":
    main(sys.argv[1:])
"""


@pytest.mark.extended
@pytest.mark.parametrize(
    ("command", "on_path"),
    [
        ("-m lessons project check ann", []),
        (f"-m lessons {GRADE}", ["."]),
        (f"script.py {GRADE}", []),
    ],
)
def test_the_teachers_modules_do_not_replace_the_students(
    command: str, on_path: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    work = Folder.create("lsm", tmp_path / "ann").path
    for folder, text in {tmp_path: "", work: "MINE = 1"}.items():
        (folder / "helpers").mkdir()
        for name in ("utils.py", "helpers/log.py"):
            (folder / name).write_text(text)
    imports = "\nfrom utils import MINE\nfrom helpers.log import MINE"
    (work / "solution.py").write_text(changed_reference("lsm", {}) + imports)
    (tmp_path / "script.py").write_text(TEACHERS_SCRIPT)
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)
    for entry in on_path:
        monkeypatch.setenv("PYTHONPATH", entry, prepend=os.pathsep)
    output = subprocess.check_output([sys.executable, *command.split()], cwd=tmp_path)
    assert b"Stage 1: passed" in output or Folder.open(work).passed == 1


@pytest.mark.extended
@pytest.mark.parametrize("is_loaded", [True, False])
@pytest.mark.parametrize(
    ("name", "passed", "is_listed"),
    [
        ("crdt", 1, True),
        ("crdt", 99, True),
        ("crdt", 0, False),
        ("crdt", "1", False),
        ("raft", 1, False),
        ("unknown", 1, False),
    ],
)
def test_a_failed_stage_that_is_recorded_as_passed_is_reviewed(
    name: str, passed: object, is_listed: bool, is_loaded: bool, tmp_path: Path
) -> None:
    record = json.dumps({"project": name, "passed": passed})
    (tmp_path / "project.json").write_text(record)
    text = before_increment("raise PermissionError") if is_loaded else ""
    for result in first_stage("crdt", text, tmp_path):
        assert result.outcome != PASSED and bool(result.review) == is_listed


@pytest.fixture
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current directory. No code is run, and every stage is to be reviewed."""
    monkeypatch.chdir(tmp_path)
    result = Result("failed", "a lone surrogate: \ud800", review="why")
    monkeypatch.setattr(grading, "_in_own_process", lambda *_: result)
    return tmp_path


def graded(*folders: str) -> list[dict[str, str]]:
    assert main(["project", "grade", *folders, "--csv", "g.csv", "--stages", "1"]) == 0
    with Path("g.csv").open(encoding="utf-8", newline="") as file:
        return list(csv.DictReader(file))


@pytest.mark.parametrize(
    "students",
    [
        {"in/ann": "ann", "in/ben": "ben"},
        {"submitted/ann/lsm": "ann"},
        {"submitted/ann/lsm": "ann", "submitted/ben/week3": "ben"},
        {"submitted/ann/week3/lsm": "ann", "submitted/ben/week3/lsm": "ben"},
        {"submitted/week3/ann": "ann", "submitted/week3/ben": "ben"},
        {f"in/{name}": f"'{name}" for name in ("=1+1", "+1", "-1", "@A", " =1")},
        {"in/a;=1": "a;'=1", "in/mary-jane": "mary-jane"},
    ],
)
def test_each_row_names_its_student(course: Path, students: dict[str, str]) -> None:
    for folder in students:
        Folder.create("lsm", course / folder)
    rows = graded(*students)
    assert [row["student"] for row in rows] == list(students.values())
    assert {row["review"] for row in rows} == {"stage 1: why"}


@pytest.mark.parametrize("pattern", ["*/lsm", "???/l*"])
def test_wildcards_need_no_shell(course: Path, pattern: str) -> None:
    for student in ("ben", "ann", ".id"):
        Folder.create("lsm", course / "year [1]" / student / "lsm")
    rows = graded(f"year [1]/{pattern}")
    assert [row["student"] for row in rows] == ["ann", "ben"]


@posix
def test_an_existing_name_is_not_a_pattern(course: Path) -> None:
    for student in ("a*", "ann"):
        Folder.create("lsm", course / student)
    assert [row["student"] for row in graded("a*", "ann")] == ["a*", "ann"]


@posix
def test_grading_under_nohup_outlives_its_terminal(
    course: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def hang_up(*_: object) -> Result:
        os.kill(os.getpid(), signal.SIGHUP)
        return Result(PASSED)

    monkeypatch.setattr(grading, "_in_own_process", hang_up)
    Folder.create("lsm", course / "ann")
    previous = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        assert graded("ann")[0]["total"] == "1"
    finally:
        signal.signal(signal.SIGHUP, previous)


@posix
def test_feedback_that_cannot_be_written_costs_no_marks(
    course: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    names = ["a" * os.pathconf(course, "PC_NAME_MAX"), "ben"]
    for name in names:
        Folder.create("lsm", course / name)
    assert [row["student"] for row in graded(*names)] == names
    assert f"{names[0]}.html" in capsys.readouterr().out


@posix
def test_a_collected_folder_may_not_be_a_link_to_another(course: Path) -> None:
    Folder.create("lsm", course / "submitted/ann/lsm")
    Path("submitted/ben").symlink_to("ann")
    rows = graded("submitted/ann/lsm", "submitted/ben/lsm")
    assert [grading.LEFT_OUT in row["review"] for row in rows] == [False, True]


@posix
def test_a_broken_folder_does_not_stop_the_grading(course: Path) -> None:
    names = ["good", "nested", "binary", "pipe", "device", "locked"]
    files = {
        name: Folder.create("lsm", Path(name)).path / "project.json" for name in names
    }
    files["nested"].write_text("[" * 100_000)
    files["binary"].write_bytes(b"\xff")
    files["pipe"].unlink()
    os.mkfifo(files["pipe"])
    files["device"].unlink()
    files["device"].symlink_to("/dev/zero")
    Path("locked").chmod(0)
    links = {"twin": "good", "dangling": "absent", "loop": "loop"}
    for name, target in links.items():
        Path(name).symlink_to(target)
    Path("file").touch()
    rows = graded(*names, *links, "file")
    Path("locked").chmod(0o700)
    left_out = {row["student"] for row in rows if grading.LEFT_OUT in row["review"]}
    assert left_out - {"locked"} == {"pipe", "device", "file", *links}
    assert len(rows) == 10


@pytest.mark.parametrize(
    "more", [["absent"], ["b*"], ["ann"], ["--timeout", "inf"], ["--timeout", "nan"]]
)
def test_bad_arguments_write_nothing(course: Path, more: list[str]) -> None:
    Folder.create("lsm", course / "ann")
    assert main(["project", "grade", "ann", *more, "--csv", "g.csv"]) == 2
    assert os.listdir() == ["ann"]
