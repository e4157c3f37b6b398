"""``lessons project run`` with the CRDTs."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

import pytest

from lessons.projects.folder import Folder
from tests.projects.mistakes.mistake import changed_second
from tests.projects.terminal import BOTH_SOLUTIONS, folder_with, running


@pytest.mark.extended
@BOTH_SOLUTIONS
def test_the_session_on_the_page(
    text: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = folder_with("crdt", text("crdt", {}), tmp_path)
    monkeypatch.setenv("LESSONS_PASSWORD", "a-long-enough-password")
    monkeypatch.setenv("JUPYTERHUB_SERVICE_PREFIX", "/user/alice/")
    with running(folder) as terminal:
        terminal.replay(r"^$")
        for name in ("d1", "d2", "d3"):
            terminal.type(f"offline {name}")
        assert terminal.background_successes() >= 3
        assert re.search(r":(\d+)/\n.* /user/alice/proxy/\1/ ", terminal.greeting)
        monkeypatch.delenv("LESSONS_PASSWORD")
        with pytest.raises(HTTPError, match="401"):
            terminal.press("POST", "servers/d1/kill")
        assert "reserved" in terminal.type("add d1 (dashboard)")
        assert "only 22" in terminal.type("delete d1 20 3")
        for line in ("delete d1 0 6", "increment d2 -5", "increment d1 +1", "add d3 é"):
            terminal.type(line)
    with running(folder) as terminal:
        for name in ("d1", "d2", "d3"):
            assert f"{name} is still offline" in terminal.greeting
            terminal.type(f"online {name}")
        screen = "counter -4, set ['é'], text 'tea and plum jam'"
        assert terminal.type("show").count(screen) == 3


@pytest.mark.extended
@pytest.mark.long
def test_an_unfinished_solution_is_explained(tmp_path: Path) -> None:
    changes = {
        "found = []": "raise NotImplementedError('stage 6')",
        "every(0.1": "every(1000",
    }
    folder = folder_with("crdt", changed_second("crdt", changes), tmp_path)
    with running(folder, timeout=8) as terminal:
        assert 'solution.py", line' in terminal.type("type d1 tea")
        assert terminal.type("increment d1 5") == "d1: counter 5, set []"
        assert "still differ" in terminal.type("show")


@pytest.mark.extended
def test_a_short_password_is_refused_before_any_server_starts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder = Folder.create("crdt", tmp_path / "crdt")
    monkeypatch.setenv("LESSONS_PASSWORD", "short")
    with running(folder) as terminal:
        assert "at least 12 characters" in terminal.greeting
        assert "running" not in terminal.greeting
    assert terminal.process.returncode == 2
