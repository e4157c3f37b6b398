"""*Test my edit* rejects a listing with an empty function or a forgotten return."""

import os
from pathlib import Path

import pytest

from lessons.chapters import chapters
from lessons.classroom.sections import functions
from tools.mutation import omissions
from tools.mutation.__main__ import harmless

EXPLAINED = harmless("omissions")
SOURCE = """
def hook():
    "Does nothing."
def double(x):
    if x is None:
        return
    return 2 * x
"""


def test_each_omission_is_made_alone() -> None:
    hook, double = functions(SOURCE).values()
    assert not list(omissions.omissions(hook))
    found = {name: " ".join(code.split()) for name, code in omissions.omissions(double)}
    assert found == {
        "is empty": "def double(x): pass",
        "drops `return`": "def double(x): if x is None: pass return 2 * x",
        "drops `return 2 * x`": "def double(x): if x is None: return 2 * x",
    }


@pytest.mark.extended
@pytest.mark.long
@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.parametrize("chapter", chapters())
def test_every_omission_is_found_or_explained(chapter: str, tmp_path: Path) -> None:
    explained = EXPLAINED.get(chapter, {})
    found = omissions.results(chapter, explained, tmp_path / "record.json")
    assert {name for name, failure in found.items() if not failure} == set(explained)
