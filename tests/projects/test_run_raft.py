"""``lessons project run`` with Raft, which also tests what all the prompts share."""

from __future__ import annotations

import re
import signal
import subprocess
import sys
from pathlib import Path
from time import sleep
from typing import Any

import pytest

from lessons.projects.folder import source
from tests.projects.mistakes.mistake import changed_reference
from tests.projects.terminal import BOTH_SOLUTIONS, folder_with, running

pytestmark = pytest.mark.extended

HELPER = """
from enum import Enum
from lessons.node import message

class Records:
    class Colour(Enum):
        RED = (255, 0, 0)

    @message
    class Entry:  # A given message has this name too.
        colours: tuple
"""
USES_HELPER = """from mine.records import Records
        mine = Records.Entry([Records.Colour.RED])
        assert self.disk.get("mine", mine) == mine
        self.disk.put("mine", mine)
        self.machine = """


def position(output: str) -> int:
    return int(re.findall(r"position (\d+)", output)[0])


@BOTH_SOLUTIONS
def test_the_session_on_the_page(text: Any, tmp_path: Path) -> None:
    folder = folder_with("raft", text("raft", {}), tmp_path)
    with running(folder) as terminal:
        # On a busy machine, a follower may also need a snapshot without a crash.
        *_, positions = terminal.replay(r"checksum.*|\d+")
        assert position(positions) >= 25 and "from a snapshot" in positions
        assert terminal.background_successes() >= 3
    with running(folder) as terminal:
        assert position(terminal.type("submit again")) > 28
        again = [sys.executable, "-m", "lessons", "project", "run", "--fresh"]
        second = subprocess.run(again, cwd=folder.path, capture_output=True, timeout=99)
        assert b"already running" in second.stderr
    with running(folder, "--fresh") as terminal:
        assert position(terminal.type("submit anew")) < 25


@pytest.mark.long
def test_positions_explains_a_command_that_is_not_applied_again(tmp_path: Path) -> None:
    text = changed_reference("raft", {})  # It has no no-ops.
    with running(folder_with("raft", text, tmp_path)) as terminal:
        hint = f"Position {position(terminal.type('submit x'))} was acknowledged."
        for line in ("kill n1", "kill n2", "kill n3", "restart"):
            terminal.type(line)
        assert hint in terminal.type("positions")
        terminal.type("submit y")
        assert "acknowledged" not in terminal.type("positions")


def test_own_messages_and_enums_in_a_helper_package(tmp_path: Path) -> None:
    text = changed_reference("raft", {"self.machine = ": USES_HELPER})
    folder = folder_with("raft", text, tmp_path)
    (folder.path / "mine").mkdir()
    (folder.path / "mine/records.py").write_text(HELPER)
    with running(folder) as terminal:
        assert "applied it" in terminal.type("submit x")
        (folder.path / "random.py").touch()  # It must not hide the standard library's.
        assert terminal.type("restart n1") == "n1 is running again."
        assert terminal.type("submit") == "Usage: submit TEXT [TIMES]"
        assert "whole number" in terminal.type("submit x -1")
        assert "No closing quotation" in terminal.type("submit it's")
        assert "no server 'n9'" in terminal.type("kill n9")
        assert "not one of the words" in terminal.type("!ls")
        assert terminal.type("") == ""
        assert re.search(r"n1 +RaftServer +\w+ +\d+ +up", terminal.type("status"))
        # The general command must also find a role that is a string.
        kill = [sys.executable, "-Pm", "lessons", "kill", "leader", "--at", "run-data"]
        assert b"was killed" in subprocess.check_output(
            kill, cwd=folder.path, timeout=99
        )


def test_the_prompt_says_why_a_server_cannot_answer(tmp_path: Path) -> None:
    text = changed_reference("raft", {}) + HELPER
    folder = folder_with("raft", text, tmp_path)
    with running(folder, timeout=5) as terminal:
        (folder.path / "solution.py").write_text(text + "        size: int\n")
        terminal.type("kill n2")
        terminal.type("kill n3")
        assert "You have changed a message" in terminal.type("restart n1")
        assert "elected without n1, n2, n3" in terminal.type("kill leader")
        terminal.press("POST", "servers/n1/pause")
        assert "n1: It is paused" in terminal.type("status")


def test_the_skeleton_stops_at_the_line_to_write(tmp_path: Path) -> None:
    with running(folder_with("raft", source("raft", "skeleton.py"), tmp_path)) as run:
        assert (
            run.greeting.count('solution.py", line') == run.greeting.count("File") == 1
        )
    assert run.process.returncode == 2


def test_an_endless_loop_neither_hangs_nor_survives_ctrl_c(tmp_path: Path) -> None:
    line = "if self.propose(request.command):"
    text = changed_reference(
        "raft", {line: "while self.name == 'n1': pass\n        if 1 / 0:"}
    )
    with running(folder_with("raft", text, tmp_path), timeout=4) as terminal:
        output = terminal.type("submit x")
        assert "`submit x` got no answer" in output and "needs stage 2" in output
        assert "n1 does not respond" in output and "if 1 / 0:" in output
        sleep(1)  # Python misses a signal that arrives just before input() blocks.
        terminal.process.send_signal(signal.SIGINT)
        assert terminal.process.wait(60) == 0
