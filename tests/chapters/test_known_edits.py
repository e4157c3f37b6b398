"""*Test my edit* gives the right verdict on edits that it once misjudged.

Each entry of ``known_edits.json`` is a "bug" or "safe", and lists its changes as pairs
of old and new text. If a bug escapes, widen a sweep instead of scripting that bug.
"""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from lessons.chapters import full_name
from lessons.classroom import check_edit
from lessons.classroom.editing import restore_listings, run_listing, versions

EDITS = json.loads(Path(__file__).with_name("known_edits.json").read_text("utf8"))


def changed_listing(edit: dict[str, Any]) -> str:
    source, _ = versions(full_name(edit["chapter"]) or "")
    for old, new in edit["changes"]:
        assert source.count(old) == 1, (edit["name"], old)
        source = source.replace(old, new)
    return source


def test_every_edit_still_fits_its_listing() -> None:
    for edit in EDITS:
        compile(changed_listing(edit), edit["name"], "exec")


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize(
    "edit", EDITS, ids=lambda edit: f"{full_name(edit['chapter'])}-{edit['name']}"
)
def test_the_verdict_is_right_and_shows_its_own_run(edit: dict[str, Any]) -> None:
    chapter = edit["chapter"]
    source = changed_listing(edit)
    *_, last = re.findall(
        r"(?m)^(?:class |def |async def |(?=\w+ = ))(\w+)",
        versions(full_name(chapter) or "")[0],
    )
    try:
        run_listing(f"{chapter} imports..{last}", source, {})
        report = check_edit(chapter)
    finally:
        restore_listings()
    exposed = ("violated", "raised", "stalled")
    assert report.outcome in (exposed if edit["expected"] == "bug" else ["passed"]), (
        report
    )
    if report.outcome == "violated" and report.failing_run:
        yours, *books = report.failing_run.scene.traces
        assert yours.violation and yours.violation.invariant == report.name
        assert yours.violation.reason.removesuffix(".") in report.sentences[0]
        assert not any(run.violation for run in books)
