"""``ONLY`` selects everything that a change to one chapter can break."""

import os

import pytest

import make
from lessons.chapters import ALIASES
from tests.only import WHOLE_BOOK, concerns


@pytest.mark.parametrize(
    ("test", "tiers"),
    [
        ("tests/agreement/raft/test_edits.py::test", [1, 2]),
        ("tests/test_doctests.py::test[lessons.minimal.raft]", [1, 2]),
        ("tests/agreement/test_edited_listings.py::test[raft-RaftServer]", [1, 2]),
        # Chapters that build on Raft, and one that does not.
        ("notebooks/agreement/replicated_kv.ipynb::Cell 1", [1, 2]),
        ("tests/chapters/test_growth.py::test[capstone/user_service-get]", [1, 2]),
        ("tests/chapters/test_growth.py::test[foundations/clocks-tick]", []),
        ("tests/foundations/clocks/test_time.py::test", []),
        # A project that imports Raft.
        ("tests/projects/test_run_kv.py::test[reference]", [1, 2]),
        # Shared tests that use Raft, and some that do not name it.
        ("tests/page/browser/test_edited_lab.py::test", [1, 2]),
        ("tests/net/test_message_registry.py::test", [1, 2]),
        ("tests/book/test_reading_times.py::test", [1]),
        ("tests/check/consistency/test_linearizable.py::test", [1]),
    ],
)
@pytest.mark.extended
def test_the_selection_for_raft(test: str, tiers: list[int]) -> None:
    assert (make.ROOT / test.partition("::")[0]).exists()
    chosen = [tier for tier in (1, 2) if concerns("agreement/raft", test, tier == 2)]
    assert chosen == tiers


@pytest.mark.extended
def test_a_project_is_selected_for_the_listing_that_it_adapts() -> None:
    test = "tests/projects/test_stages.py::test[lsm-1]"
    assert concerns("storage/storage_engine", test, is_extended=True)
    assert not concerns("storage/search", test, is_extended=True)


def test_a_problem_on_any_sheet_may_use_the_chapter() -> None:
    test = "tests/problems/test_problems.py::test_answers[clocks-1]"
    assert concerns("agreement/raft", test, is_extended=False)


def test_the_tests_of_the_whole_book_exist() -> None:
    assert all((make.ROOT / file).exists() for file in WHOLE_BOOK)


@pytest.mark.parametrize(
    "task",
    ["test-extended", "notebooks", "slides", "sweep", "mutation", "detection", "smoke"],
)
def test_every_task_accepts_the_same_names(
    monkeypatch: pytest.MonkeyPatch, task: str
) -> None:
    commands: list[str] = []
    monkeypatch.chdir(make.ROOT)
    monkeypatch.setattr(os, "environ", {})
    monkeypatch.setattr(make.environment, "ensure", lambda level: None)
    monkeypatch.setattr(make, "run", lambda *words: commands.append(" ".join(words)))
    for name in ("raft", "agreement/raft", "notebooks/agreement/raft.ipynb"):
        commands.clear()
        make.main([task, f"ONLY={name} crdts"])
        is_test = task == "test-extended"
        run = os.environ["LESSONS_ONLY"] if is_test else " ".join(commands)
        assert "agreement/raft" in run and "replication/crdts" in run
    for alias, name in ALIASES.items():
        make.main([task, f"ONLY={alias}"])
        assert os.environ["LESSONS_ONLY"] == f"dataflow/{name}"
    with pytest.raises(SystemExit, match="Try ONLY=paxos"):
        make.main([task, "ONLY=paxoss"])
