"""``make chapter`` creates a chapter that runs and passes the book's own checks."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.processes import COMMAND_TIMEOUT
from tools.chapter import __main__ as generator
from tools.notebooks.files import ROOT

NAME = "capstone/zebra_crossing_service"
EACH_CHAPTER = (
    "tests/book",
    "tests/chapters",
    "tests/classroom",
    "tests/lab",
    "tests/recovery",
    "tests/serve",
    "tests/test_doctests.py",
    "tests/test_simulated.py",
)
ENTRY = """
    - slug: zebra_crossing_service
      name: Zebra crossings
      needs: [simulation]
      claim: A generated chapter works from its first day
      line: Build a replica.
"""


@pytest.mark.extended
@pytest.mark.parametrize(
    "selection",
    [
        pytest.param(["--tier=1", "--alone", f"tests/{NAME}", *EACH_CHAPTER], id="own"),
        pytest.param(
            ["--tier=1", *EACH_CHAPTER, "tests/test_architecture.py"],
            marks=pytest.mark.long,
            id="shared",
        ),
        pytest.param(
            [
                "--tier=2",
                "--alone",
                "tests/chapters",
                "tests/classroom",
                "tests/book/test_slides.py",
            ],
            marks=pytest.mark.long,
            id="second tier",
        ),
    ],
)
def test_a_generated_chapter_passes_the_checks_of_a_chapter(
    selection: list[str], tmp_path: Path
) -> None:
    generated = shutil.ignore_patterns(".*", "_build", "build", "dist", "venv")
    shutil.copytree(ROOT, tmp_path, ignore=generated, dirs_exist_ok=True)
    with (tmp_path / "book" / "curriculum.yml").open("a") as curriculum:
        curriculum.write(ENTRY)
    environment = os.environ | {
        "PYTHONPATH": str(tmp_path / "src"),
        "LESSONS_ONLY": NAME,
    }
    for command in (
        ["tools.chapter", NAME],
        ["ruff", "check", *(f"{top}/{NAME}" for top in ("src/lessons", "exercises"))],
        ["pytest", "-q", *selection],
    ):
        done = subprocess.run(
            [sys.executable, "-m", *command],
            cwd=tmp_path,
            env=environment,
            capture_output=True,
            text=True,
            timeout=COMMAND_TIMEOUT,
        )
        assert done.returncode == 0, done.stdout + done.stderr


def test_a_chapter_is_listed_once_and_in_curriculum_order(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    contents = (ROOT / "_toc.yml").read_text()
    entry = "          - file: notebooks/agreement/locks\n"
    before, _, after = contents.partition(entry)
    title, _, after = after.partition("\n")
    (tmp_path / "_toc.yml").write_text(before + after)
    monkeypatch.setattr(generator, "ROOT", tmp_path)
    for _attempt in range(2):
        generator.list_in_contents("agreement/locks", title.partition("title: ")[2])
        assert (tmp_path / "_toc.yml").read_text() == contents


def test_a_chapter_outside_the_curriculum_is_rejected() -> None:
    with pytest.raises(SystemExit, match="'agreement/poker' is not in book/curriculum"):
        generator.template_fields("agreement/poker")
