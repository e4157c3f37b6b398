"""The tree reproduces responses recorded from a real ZooKeeper."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import pytest

from lessons.agreement.coordination import (
    CheckNode,
    CreateNode,
    DeleteNode,
    NodeStat,
    SetNode,
)
from lessons.agreement.coordination.commands import (
    Change,
    GetNode,
    NodeChanged,
    NodeDenied,
    NodeFound,
    NodesChanged,
)
from lessons.agreement.coordination.errors import ERRORS
from lessons.agreement.coordination.paths import path_error
from tests.agreement.coordination.harness import TreeHarness
from tests.oracles import documents, needs

KNOWN = {
    "no slash in front",
    "slash at the end",
    "empty name",
    "relative",
    "null character",
    "character",
}


def in_order(step: Mapping[str, Any], events: Iterable[list[str]]) -> list[list[str]]:
    """Sort a closed session's notifications, which ZooKeeper sends in hash order."""
    return sorted(events) if step["op"] == "close" else list(events)


class Replay:
    """Replays one recorded run, mapping revisions to steps and leases to names."""

    def __init__(self) -> None:
        self.harness = TreeHarness()
        self.steps: dict[int, int | str] = {0: "root"}

    def run_step(self, number: int, step: Mapping[str, Any]) -> dict[str, Any]:
        """Do a step; returns what the record should say of it."""
        answer = self.answer(step)
        self.steps.setdefault(self.harness.revision, number)
        said = {"result": self.plain(step, answer)}
        if isinstance(answer, NodeDenied) and step["op"] not in ("exists", "multi"):
            said = {"error": answer.error}
        events = in_order(step, map(list, self.harness.news()))
        return said | ({"events": events} if events else {})

    def answer(self, step: Mapping[str, Any]) -> Any:
        """What the tree answers."""
        harness, session, watch = (
            self.harness,
            step["session"],
            step.get("watch", False),
        )
        match step["op"]:
            case "open":
                harness.open(session)
            case "close":
                harness.close(session)
            case "get":
                return harness.read(session, GetNode(step["path"]), watch)
            case "exists":
                return harness.read(session, GetNode(step["path"]), watch, absent=True)
            case "children":
                return harness.read(session, GetNode(step["path"], names=True), watch)
            case "multi":
                return harness.change(session, *map(change, step["parts"]))
            case _:
                answer = harness.change(session, change(step))
                return answer.answers[0] if isinstance(answer, NodesChanged) else answer
        return None

    def plain(self, step: Mapping[str, Any], answer: Any) -> Any:
        """The result of a step as the record has it."""
        match step["op"], answer:
            case "exists", NodeDenied():
                return None
            case "exists", NodeFound(stat=stat):
                return self.numbers(stat)
            case "get", NodeFound(data, stat):
                return [data, self.numbers(stat)]
            case "children", NodeFound(stat=stat, names=names):
                return [list(names), self.numbers(stat)]
            case "multi", NodesChanged(answers):
                return list(map(self.plain, step["parts"], answers))
            case "multi", NodeDenied(error, path, part):
                theirs = {
                    "rolled back": "RolledBack",
                    "never tried": "RuntimeInconsistency",
                }
                return [
                    theirs.get(each, each)
                    for each in ERRORS[error](path, part).outcomes(len(step["parts"]))
                ]
            case "create", NodeChanged(path):
                return path
            case "set", NodeChanged(stat=NodeStat() as stat):
                return self.numbers(stat)
        return "ok"

    def numbers(self, stat: NodeStat) -> dict[str, Any]:
        """A stat with steps for revisions, and names for leases."""
        owners = {
            listener.lease: name for name, listener in self.harness.sessions.items()
        }
        fields = {name: getattr(stat, name) for name in NodeStat.__annotations__}
        steps = {
            name: self.steps[fields[name]]
            for name in ("created", "changed", "children_changed")
        }
        return fields | steps | {"owner": owners.get(stat.owner)}


def change(step: Mapping[str, Any]) -> Change:
    """A step, or a part of one, as a change."""
    path, version = step["path"], step.get("version", -1)
    match step["op"]:
        case "create":
            return CreateNode(
                path,
                step["data"],
                step.get("ephemeral", False),
                step.get("sequence", False),
            )
        case "set":
            return SetNode(path, step["data"], version)
        case "delete":
            return DeleteNode(path, version)
        case "check":
            return CheckNode(path, version)
    raise ValueError(f"op is {step['op']!r}: this tree has no such step")


@pytest.mark.parametrize("run", list(documents("coordination", "*sessions*.jsonl")))
def test_answers_errors_numbers_and_notices_are_those_of_a_real_server(
    run: list[dict[str, Any]],
) -> None:
    replay = Replay()
    for number, step in enumerate(run):
        expected = {name: step[name] for name in ("result", "error") if name in step}
        if "events" in step:
            expected["events"] = in_order(step, step["events"])
        assert replay.run_step(number, step) == expected, f"step {number}: {step}"


@needs("coordination")
def test_paths_are_refused_for_the_reasons_of_a_real_server() -> None:
    for case in (
        case for cases in documents("coordination", "*paths*.json") for case in cases
    ):
        fault = path_error(case["path"])
        assert (fault is None) == (case["wrong"] is None), case
        assert (
            fault is None or case["wrong"] not in KNOWN or fault[0] == case["wrong"]
        ), case
