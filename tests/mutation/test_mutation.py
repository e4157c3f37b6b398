"""The mutation task tells weak checks from strong ones, and can be resumed."""

import os
from pathlib import Path

import pytest

from tools.mutation import exercises
from tools.mutation.mutant import Mutant
from tools.mutation.runner import TIME_LIMIT, results

pytestmark = pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")

EXERCISE = '''"""Is a lease valid?"""
from lessons.classroom import expect_call
def solution(age):
    return 0 <= age < 10
LEVEL, MINUTES, HINTS, stub, BUGS = 1, 1, ["Compare."], bool, {"any": bool}
def samples(attempt):
    def expiry():
        expect_call(attempt, 10, returns=solution(10))
    yield expiry
'''


def test_an_untested_boundary_survives(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "part/leases").mkdir(parents=True)
    (tmp_path / "part/leases/valid.py").write_text(EXERCISE)
    monkeypatch.setenv("LESSONS_EXERCISES", str(tmp_path))
    assert results(exercises.mutants("part/leases"), tmp_path / "record.json") == {
        "valid: 0 <= age < 10 -> 0 < age < 10": None,
        "valid: 0 <= age < 10 -> 0 <= age <= 10": "expiry",
    }


def test_a_result_is_reused_until_the_version_changes(tmp_path: Path) -> None:
    record = tmp_path / "record.json"
    assert results([Mutant("m", "1", lambda: "old", 5)], record) == {"m": "old"}
    assert results([Mutant("m", "1", lambda: "new", 5)], record) == {"m": "old"}
    assert results([Mutant("m", "2", lambda: "new", 5)], record) == {"m": "new"}


@pytest.mark.extended
def test_an_endless_loop_is_stopped(tmp_path: Path) -> None:
    endless = Mutant("m", "", lambda: str(any(iter(bool, True))), 1)
    assert results([endless], tmp_path / "record.json") == {"m": TIME_LIMIT}


def test_an_error_in_the_tool_does_not_count_as_a_catch(tmp_path: Path) -> None:
    with pytest.raises(RuntimeError, match="could not be tested"):
        results([Mutant("m", "", lambda: str(1 / 0), 5)], tmp_path / "record.json")
