"""``ONLY`` selects everything that a change to one chapter can break."""

import os
from pathlib import Path

import pytest

import make
from make import SHARED_TESTS
from tests.only import BOOK_WIDE, concerns


@pytest.mark.parametrize(
    ("test", "is_chosen"),
    [
        ("tests/problems/test_problems.py::test_answers[raft-1]", True),
        ("tests/problems/test_problems.py::test_answers[examination_1-2]", True),
        ("tests/chapters/test_growth.py::test_every_chapter", True),
        ("tests/test_doctests.py::test_examples[lessons.minimal.raft]", True),
        ("tests/chapters/test_growth.py::test_work[agreement/paxos-decide]", False),
        ("tests/lab/test_api.py::test_undo", False),
    ],
)
def test_the_selection_for_raft(test: str, is_chosen: bool) -> None:
    assert test.startswith(SHARED_TESTS)
    assert concerns("agreement/raft", test, is_extended=False) == is_chosen


def test_the_book_wide_tests_are_collected() -> None:
    assert all(path.startswith(SHARED_TESTS) for path in BOOK_WIDE)


@pytest.mark.parametrize(
    "task",
    ["test-extended", "notebooks", "slides", "sweep", "mutation", "detection", "smoke"],
)
def test_every_task_accepts_the_same_names(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, task: str
) -> None:
    commands: list[str] = []
    monkeypatch.chdir(make.ROOT)
    monkeypatch.setattr(os, "environ", {})
    monkeypatch.setattr(make, "RETRY_LIST", tmp_path / "retry")
    monkeypatch.setattr(make.environment, "ensure", lambda level: None)
    monkeypatch.setattr(make, "run", lambda *words: commands.append(" ".join(words)))
    for name in ("raft", "agreement/raft", "notebooks/agreement/raft.ipynb"):
        commands.clear()
        make.main([task, f"ONLY={name} crdts"])
        run = " ".join(commands)
        assert "agreement/raft" in run and "replication/crdts" in run
    with pytest.raises(SystemExit, match="Try ONLY=paxos"):
        make.main([task, "ONLY=paxoss"])
