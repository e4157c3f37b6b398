"""``lessons project``: starting a project, checking it and reporting failures."""

from __future__ import annotations

import csv
import re
import signal
import sys
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING

import pytest

from lessons.cli import main
from lessons.projects import runner
from lessons.projects.folder import Folder, source
from lessons.projects.grading import Limits, grade_stage
from lessons.projects.misuse import misuses
from lessons.projects.project import NAMES
from lessons.projects.report import report as report_of
from lessons.projects.watching import watch
from lessons.viz.html_helpers import STILL_NOTE
from tests.projects.mistakes.mistake import changed_reference, changed_second
from tests.source import ROOT

if TYPE_CHECKING:
    from playwright.sync_api import Page

Capture = pytest.CaptureFixture[str]
SECRET = "73019485526114000"
FORGETS_VOTE = {"= saved[1]": "= None"}
SHARES_STATE = """
from lessons.node import Node
VOTES, TIMEOUTS = set(), [0.2, 0.4]

class RaftServer(Node):
    entries = [None]
    def __init__(self, max_log_entries): ...
    def start(self, terms={}):
        VOTES.add(self.name)
        self.entries.append(1)
        terms[self.name] = 0
"""


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Start the Raft project and change to its folder."""
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.chdir(tmp_path)
    assert main(["project", "start", "raft"]) == 0
    monkeypatch.chdir("raft")
    return tmp_path / "raft"


def write(folder: Path, changes: dict[str, str]) -> None:
    (folder / "solution.py").write_text(changed_reference("raft", changes))


def check(*arguments: str) -> int:
    return main(["project", "check", *arguments])


def test_the_skeleton_fails_at_the_line_to_write(folder: Path, capsys: Capture) -> None:
    assert {"README.md", "messages.py"} < {path.name for path in folder.iterdir()}
    assert check() == 1
    output = capsys.readouterr().out
    assert "NotImplementedError: stage 1" in output
    assert "solution.py" in output
    assert "event_loop.py" not in output


def test_starting_again_keeps_the_students_work(folder: Path) -> None:
    (folder / "solution.py").write_text("mine")
    assert main(["project", "start", "raft", str(folder)]) == 2
    assert (folder / "solution.py").read_text() == "mine"


def test_an_unknown_project_creates_nothing(folder: Path) -> None:
    assert main(["project", "start", "paxos"]) == 2
    assert not Path("paxos").exists()


@pytest.mark.parametrize(
    ("file", "text", "explanation"),
    [
        ("solution.py", "def (", "SyntaxError"),
        ("solution.py", "", "must define the class RaftServer"),
        ("project.json", "[]", "no valid project.json"),
    ],
)
def test_a_broken_folder_is_explained(
    folder: Path, capsys: Capture, file: str, text: str, explanation: str
) -> None:
    (folder / file).write_text(text)
    assert check() == 2
    assert explanation in capsys.readouterr().err


def test_a_stage_that_does_not_exist_is_refused(folder: Path) -> None:
    assert check("--stage", "6") == 2


def test_the_students_notes_do_not_disturb_the_checks(folder: Path) -> None:
    write(folder, {"self.term += 1": "self.note('applies'); self.term += 1"})
    assert check("--stage", "2", "--seed", "0") == 0


def test_a_single_run_does_not_pass_a_stage(folder: Path, capsys: Capture) -> None:
    write(folder, {})
    assert check("--seed", "0") == 0
    assert "To complete this stage" in capsys.readouterr().out
    assert Folder.open(folder).passed == 0


def test_without_shrinking_the_solution_runs_once(
    folder: Path, capsys: Capture
) -> None:
    write(folder, {"self.term += 1": "print('first election'); 1 / 0"})
    assert check("--no-shrink") == 1
    assert capsys.readouterr().out.splitlines().count("first election") == 1


@pytest.mark.extended
def test_progress_follows_the_results(folder: Path, capsys: Capture) -> None:
    write(folder, {})
    (folder / "failure.html").write_text("an earlier failure")
    assert check() == 0
    assert "Next is stage 2" in capsys.readouterr().out
    assert Folder.open(folder).passed == 1
    assert not (folder / "failure.html").exists()
    (folder / "solution.py").write_text(source("raft", "skeleton.py"))
    assert check("--all") == 1
    assert Folder.open(folder).passed == 0


@pytest.mark.parametrize("as_on_windows", [False, True])
def test_an_endless_loop_is_stopped(
    folder: Path, capsys: Capture, monkeypatch: pytest.MonkeyPatch, as_on_windows: bool
) -> None:
    if as_on_windows:
        monkeypatch.delattr(signal, "setitimer", raising=False)
    monkeypatch.setattr(runner, "RUN_SECONDS", 0.05)
    write(folder, {"self.term += 1": "while True: abs(0)"})
    assert check() == 1
    assert "EndlessLoop" in capsys.readouterr().out


def test_a_failure_that_cannot_be_repeated_says_so(
    folder: Path, capsys: Capture
) -> None:
    fails_once = "assert not ONCE or ONCE.pop(); self.term += 1"
    write(folder, {"self.term += 1": fails_once, "= 0.075": "= 0.075; ONCE = [0]"})
    assert check("--seed", "0") == 1
    assert "did not fail a second time" in capsys.readouterr().out


@pytest.mark.extended
def test_the_report_in_the_book_is_real(folder: Path, capsys: Capture) -> None:
    write(folder, FORGETS_VOTE)
    capsys.readouterr()
    assert check("--stage", "4") == 1
    report, _, _ = capsys.readouterr().out.partition("Watch:")
    assert report in (ROOT / "book/projects.md").read_text(encoding="utf-8")
    assert check(*report.split()[-4:]) == 1
    assert capsys.readouterr().out.startswith(report)
    assert check("--stage", "4", "--seed", "0") == 1
    assert "shrunk from" in capsys.readouterr().out


def test_a_random_run_ends_at_its_violation(folder: Path) -> None:
    write(folder, FORGETS_VOTE)
    opened = Folder.open(folder)
    failure = runner.first_failure(
        opened.project.stages[3], opened.load_solution(), [0]
    )
    assert failure.name == "OneVotePerTerm"
    assert failure.trace[-1].message.granted


@pytest.mark.extended
def test_the_rules_are_tested_whatever_the_seeds(folder: Path, capsys: Capture) -> None:
    write(folder, {" or response.term != self.term": ""})
    assert check("--stage", "3", "--seed", "5000", "--seeds", "1") == 1
    assert "ForgetOldAcknowledgements" in capsys.readouterr().out
    assert check("--rule", "WaitForMajority") == 0
    assert check("--rule", "Unknown") == 2
    assert check("--stage", "1", "--sequence", "0") == 0
    assert check("--stage", "1", "--sequence", "9999") == 2
    assert check("--sequence", "0") == 2
    assert check("--rule", "WaitForMajority", "--seed", "0") == 2


@pytest.mark.parametrize("options", [(), ("--seed", "0")], ids=["script", "random"])
@pytest.mark.parametrize(
    ("old", "new", "code", "advice"),
    [
        (
            "def on_request_vote(",
            "def on_requestvote(",
            1,
            "Is on_requestvote misspelt?",
        ),
        ("self.term += 1", "import sys; sys.exit()", 1, "Remove the call of exit()"),
        ("= 0.075", "= 0.075; import sys; sys.exit()", 2, "SystemExit"),
        ("self.term += 1", "from time import sleep; sleep(1)", 2, "time.sleep blocks"),
        ("self.term += 1", "import asyncio; asyncio.sleep(1)", 2, "await self.sleep"),
        ("self.term += 1", "self._persist = 0", 1, "self._persist hides the method"),
        ("= tuple(self._entries_after(previous))", "= []", 1, "[] is not a tuple"),
        ("self.term += 1", "hash(self.name)", 2, "zlib.crc32"),
        ("self.term += 1", "import random as r; r.random()", 2, "self.rng"),
    ],
)
def test_an_ordinary_mistake_gets_specific_advice(
    folder: Path,
    capsys: Capture,
    options: tuple[str, ...],
    old: str,
    new: str,
    code: int,
    advice: str,
) -> None:
    write(folder, {old: new})
    assert check(*options) == code
    assert advice in "".join(capsys.readouterr())


def test_a_failure_names_the_shared_state_that_has_changed(
    folder: Path, capsys: Capture
) -> None:
    (folder / "solution.py").write_text(SHARES_STATE)
    assert check() == 1
    assert re.findall("has changed the (.*), which", capsys.readouterr().out) == [
        "global variable VOTES",
        "class attribute RaftServer.entries",
        "default of terms in RaftServer.start",
    ]


def test_ctrl_c_during_the_imports_is_quiet(monkeypatch: pytest.MonkeyPatch) -> None:
    def interrupted(name: str) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr("lessons.cli.import_module", interrupted)
    assert main(["project", "run"]) == 130


def test_timeouts_in_milliseconds_are_explained(folder: Path, capsys: Capture) -> None:
    write(folder, {"(0.2, 0.4)": "(200, 400)"})
    assert check() == 1
    assert "seconds, not milliseconds" in capsys.readouterr().out


def test_a_runaway_timer_is_named(folder: Path, capsys: Capture) -> None:
    write(
        folder, {"self.machine = ": "self.every(1e-4, self._timeout); self.machine = "}
    )
    assert check("--stage", "3") == 1
    assert "n1 ran its timer or task timeout" in capsys.readouterr().out


def test_an_error_without_a_line_of_the_student_has_no_frames(
    folder: Path, capsys: Capture
) -> None:
    write(folder, {"on_submit(self, sender: str, ": "on_submit(self, "})
    assert check("--stage", "2") == 1
    output = capsys.readouterr().out
    assert "on_submit() takes 2" in output and "File" not in output


@pytest.mark.parametrize("options", [(), ("--seed", "0")], ids=["script", "random"])
def test_leaving_the_debugger_is_no_failure(
    folder: Path, options: tuple[str, ...]
) -> None:
    Folder(folder, "raft", passed=1).save()
    write(folder, {"self.term += 1": "import bdb; raise bdb.BdbQuit"})
    assert check("--stage", "1", *options) == 130
    assert Folder.open(folder).passed == 1


def test_a_stall_names_its_loss_and_can_be_repeated(
    folder: Path, capsys: Capture
) -> None:
    sends_once = {
        "self.send(peer, request)": (
            "self.send(peer, request); self.next_index[peer] += len(entries)"
        ),
        "self.match_index[sender] < response.index < self.next_index[sender]": "False",
    }
    write(folder, sends_once)
    assert check("--rule", "LoneCommand") == 0
    opened = Folder.open(folder)
    stage = opened.project.stages[1]
    stage = replace(stage, situations=stage.situations[:1])
    failure = runner.stalled_situation(opened.project, stage, opened.load_solution())
    text = report_of(failure, 2)
    assert "One AppendEntries from n1 to n2 is lost" in text
    assert "the follower n2 has not applied c1" in text and "messages of n2" in text
    assert check(*text.split("project check")[1].split()) == 1
    assert text in capsys.readouterr().out
    assert check("--rule", "LoneCommand", "--lose", "Unknown", "n1", "n2", "1") == 2


@pytest.mark.extended
def test_a_passing_run_can_be_watched(folder: Path) -> None:
    write(
        folder,
        {
            "= 0.075": "= 0.075; import mine",
            "+= 1\n        self.role": "+= mine.STEP\n        self.role",
        },
    )
    (folder / "mine.py").write_text("STEP = 1")
    assert check("--seed", "0", "--watch") == 0
    player = watch(folder).html().replace(STILL_NOTE, "")
    assert player in (folder / "run.html").read_text("utf-8")
    (folder / "mine.py").write_text("STEP = None")
    assert "TypeError" in watch(folder).html()
    with pytest.raises(ValueError, match="stage"):
        watch(folder, stage=6)


def test_on_windows_run_says_what_to_use(
    folder: Path, capsys: Capture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "lessons.net.cluster_dir.sys", SimpleNamespace(platform="win32")
    )
    assert main(["project", "run"]) == 2
    assert "WSL" in capsys.readouterr().err and not (folder / "run-data").exists()


def test_only_calls_that_bypass_the_simulator_are_refused(folder: Path) -> None:
    (folder / "solution.py").write_text("import timers")
    (folder / "timers.py").write_text(
        "import random, solution, time\n"
        "random.Random(1).random()\n"
        "time.time()\n"
        "if __name__ == '__main__': time.sleep(1)\n"
    )
    (problem,) = misuses(folder / "solution.py")
    assert problem.startswith("timers.py, line 3: time.time ")


@pytest.mark.parametrize("file", ["solution.py", "mine/server.py"])
@pytest.mark.parametrize(
    "line",
    [
        "from tests.projects.references.raft import RaftServer",
        "from lessons.minimal.raft import RaftServer",
        "from lessons.agreement import raft",
        "from lessons.projects.kv.consensus import Raft",
        "from lessons.node import Node, Deduplicator",
        "import lessons",
        "import lessons.node; RaftServer = lessons.agreement.raft.RaftServer",
        "import lessons.node as given; given.Deduplicator",
        "from lessons import node; node.Deduplicator()",
        "import importlib; importlib.import_module('lessons.storage.storage_engine')",
    ],
)
def test_the_books_implementations_cannot_be_imported(
    folder: Path, capsys: Capture, file: str, line: str
) -> None:
    (folder / "mine").mkdir()
    (folder / "solution.py").write_text("from mine.server import RaftServer")
    (folder / file).write_text(line)
    assert check() == 2
    error = capsys.readouterr().err
    assert f"{file}, line 1: " in error and "is the book's own code" in error


def test_what_is_given_can_be_used_by_its_full_name(folder: Path) -> None:
    (folder / "solution.py").write_text(
        "import lessons.node, lessons.projects.raft.messages\n"
        "tests = [lessons.node.Node]\n"
        "tests.append(lessons.projects.raft.messages.Entry)\n"
    )
    assert list(misuses(folder / "solution.py")) == []


@pytest.mark.parametrize("name", NAMES)
def test_a_new_folder_loads(folder: Path, name: str) -> None:
    assert Folder.create(name, folder / name).load_solution()


@pytest.mark.extended
def test_grading_a_class(tmp_path: Path, capfd: Capture) -> None:
    changes = {"self.disk.sync()  # edit": "print('noise')"}
    solutions = {"ann": "raise KeyError('<b>')", "ben": changed_second("crdt", changes)}
    for student, text in solutions.items():
        Folder.create("crdt", tmp_path / student)
        (tmp_path / student / "solution.py").write_text(text)
    table = tmp_path / "grades.csv"
    command = ["project", "grade", *(str(tmp_path / each) for each in solutions)]
    command += ["--csv", str(table), "--seed", SECRET]
    assert main([*command, "--points", "1,2"]) == 2
    for stages in ("0", "7", "3-1", "1,1", "1-", "x"):
        assert main([*command, "--stages", stages]) == 2
    assert main([*command, "--stages", "1,4-5", "--points", "2,4,5"]) == 0
    assert main(command) == 2  # The grades are not overwritten.
    ann, ben = csv.DictReader(table.read_text().splitlines())
    assert ann["total"] == "0"
    assert list(ben) == ["student", "total", "stage 1", "stage 4", "stage 5", "review"]
    assert list(ben.values()) == ["ben", "2", "2", "0", "0", ""]
    progress = capfd.readouterr().out
    assert "[2/2] ben" in progress and "noise" not in progress
    pages = "".join(each.read_text("utf8") for each in tmp_path.glob("*-feedback/*"))
    assert (
        "DurableEdits" in pages and "ben.stage-4.html" in pages and "&lt;b&gt;" in pages
    )
    assert SECRET[:-3] not in pages and str(tmp_path) not in pages


@pytest.mark.extended
@pytest.mark.parametrize("mistake", ["return", "1 / 0"])
@pytest.mark.parametrize("is_public", [True, False])
def test_public_and_secret_seeds_are_graded_and_only_public_ones_shown(
    tmp_path: Path, mistake: str, is_public: bool
) -> None:
    condition = f"amount == 9 and (self._host._world.seed < 1000) == {is_public}"
    line = "mine = (count"
    changes = {line: f"if {condition}: {mistake}\n        {line}"}
    (tmp_path / "solution.py").write_text(changed_reference("crdt", changes))
    Folder(tmp_path, "crdt", passed=1).save()
    _, feedback, replay, review = grade_stage(
        Folder(tmp_path, "crdt"), 1, int(SECRET), Limits()
    )
    assert "unreliable network" in feedback and "lesson-player" in replay
    assert ("check --stage 1 --seed" in feedback) == is_public
    assert bool(review) == is_public  # The record says nothing about secret seeds.
    for secret in (SECRET[:-3], str(tmp_path)):
        assert secret not in feedback + replay


def test_the_page_opens_at_the_violation(folder: Path, page: Page) -> None:
    write(folder, FORGETS_VOTE)
    assert check("--stage", "4") == 1
    html = (folder / "failure.html").read_text("utf8")
    page.set_content("<iframe sandbox></iframe>")  # As in JupyterLab's viewer.
    page.locator("iframe").evaluate("(it, html) => (it.srcdoc = html)", html)
    still = page.frame_locator("iframe").locator("main").inner_text()
    assert "Trust HTML" in still and "notebook" not in still
    blob = "URL.createObjectURL(new Blob([html], {type: 'text/html'}))"
    page.set_content('<iframe sandbox="allow-scripts" width="1200"></iframe>')
    page.locator("iframe").evaluate(f"(it, html) => (it.src = {blob})", html)
    trusted = page.frame_locator("iframe")
    assert "Trust HTML" not in trusted.locator("main").inner_text()
    player = trusted.locator("figure[data-lesson-state=playing]")
    assert "DurableVote" in player.inner_text()
    # The picture shows the second vote only at the end of the run.
    player.locator("svg").get_by_text("term 2, voted for n2").first.wait_for()


@pytest.mark.parametrize("name", NAMES)
def test_the_book_presents_every_project(name: str) -> None:
    assert f"(projects/{name}.md)" in (ROOT / "book/projects.md").read_text("utf-8")
    assert f"book/projects/{name}\n" in (ROOT / "_toc.yml").read_text("utf-8")
