"""The three main labs run the reader's edits of the listings.

An edit replaces modules, so each case runs in a process of its own.
"""

from __future__ import annotations

import json
import subprocess
import sys
from typing import Any

import pytest

from lessons.lab import Command, ask
from tests.processes import COMMAND_TIMEOUT

PROGRAM = """
import json, sys
from lessons.classroom import editing
from lessons.classroom.sections import select
from lessons.lab import handle_request

name, section, old, replacements, command = json.load(sys.stdin)
slug = name.partition("/")[2]
source = editing._original(slug)
span = select(source, section)
text = "\\n".join(source.splitlines()[span.start : span.stop])
assert old in text
shown = handle_request({"open": name, "commands": [command]})
for _ in range(4):
    shown |= handle_request({"seconds": 1})
displays = [shown]
for new in replacements:
    editing.run_listing(f"{slug} {section}", text.replace(old, new), {})
    displays.append(displays[-1] | handle_request({}))
    for edit in (False, True):
        switch = {"do": "design", "edit": edit}
        displays.append(displays[-1] | handle_request({"commands": [switch]}))
editing.restore_listings()
print(json.dumps([*displays, displays[-1] | handle_request({})]))
"""


@pytest.mark.extended
@pytest.mark.parametrize(
    ("name", "section", "old", "new", "command"),
    [
        (
            "agreement/raft",
            "RaftServer.majority",
            "// 2 + 1",
            "+ 1",
            ask("write", client="alice"),
        ),
        (
            "partitioning/hash_ring",
            "Ring.successor",
            "index % len(self.tokens)",
            "0",
            ask("add"),
        ),
        (
            "replication/crdts",
            "ORSet.merge",
            "shared | only_mine",
            "self.entries",
            ask("remove", "milk", client="alice"),
        ),
    ],
)
def test_an_edit_changes_the_run_and_an_error_shows_its_line(
    name: str, section: str, old: str, new: str, command: Command
) -> None:
    case = [name, section, old, [new, f"{old} | misspelt"], command.to_json()]
    output = subprocess.check_output(
        [sys.executable, "-c", PROGRAM],
        input=json.dumps(case),
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    displays: list[dict[str, Any]] = json.loads(output)
    original, edited, switched, back, broken, escaped, _, restored = displays
    selectors = [each["designs"] for each in displays]
    labels = [each["options"][each["selected"]]["label"] for each in selectors]
    says_edit = [label.startswith("Your edit") for label in labels]
    assert says_edit == [False, True, False, True, True, False, True, False]
    assert switched["alt"] == escaped["alt"] == original["alt"]
    assert back["alt"] == edited["alt"]
    assert edited["error"] is None
    assert edited["alt"] != original["alt"]
    assert "misspelt" in broken["error"]["line"]
    assert "(edited), line" in broken["error"]["where"]
    assert restored["error"] is None
    assert restored["alt"] == original["alt"]
