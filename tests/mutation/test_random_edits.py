"""No random edit of a listing ends in an error that its page does not explain."""

import os
from dataclasses import replace

import pytest

from lessons.chapters import case_studies, chapters
from lessons.lab import find
from tests.effort import LONG
from tools.mutation import edits

pytestmark = [
    pytest.mark.extended,
    pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork"),
]
CACHE = "replication/cache"


@pytest.mark.long
@pytest.mark.parametrize("page", [*chapters(), *case_studies()])
def test_every_error_is_explained(page: str) -> None:
    assert edits.report([page], "edits", seed=0, count=3 if LONG else 2) == 0


def test_the_generator_notices_errors_and_idle_edits(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    edit = next(each for each in edits.edits(CACHE) if "leases.pop" in each.old)
    idle = replace(edit, new=edit.old.replace("pop(", "pop( "))
    raising = replace(edit, new=edit.old.replace("pop(", "pip("))
    monkeypatch.setattr("lessons.page.cells.explain", lambda error: None)
    found = [each.partition(":")[0] for each in edits.effects([edit, idle, raising])]
    assert found == ["changes the page", edits.UNCHANGED, edits.UNEXPLAINED]


def test_the_generator_plays_every_challenge() -> None:
    played = {reply.get("challenge") for reply in edits._solutions(CACHE)}
    assert played >= set(range(len(find(CACHE).challenges) + 1))
