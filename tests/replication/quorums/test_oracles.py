"""Comparisons with recorded results of reference implementations."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest

from lessons.replication.crdts import MVRegister
from lessons.replication.quorums import QuorumSystem
from lessons.replication.quorums.record import values, version_vector, write
from lessons.replication.quorums.study.load import load
from tests.oracles import documents


def cases(field: str) -> Iterator[Any]:
    """Return the recorded cases that have the given field."""
    return (case for case in documents("quorums", "*.jsonl") if field in case)


def wrong_answers(case: dict[str, Any]) -> Iterator[str]:
    """Replay a history, and yield each step that differs from the reference."""
    servers = {name: MVRegister() for name in case["servers"]}
    for number, step in enumerate(case["steps"], 1):
        record = servers[step["at"] if step["do"] == "put" else step["to"]]
        if step["do"] == "put":
            write(record, step["at"], step["value"], tuple(step["context"].items()))
        else:
            record.merge(servers[step["from"]])
        if {
            "values": sorted(values(record)),
            "context": dict(version_vector(record)),
        } != step["then"]:
            yield f"case {case['case']}, step {number}: {record}, not {step['then']}"


def test_records_match_the_reference_after_every_step() -> None:
    assert [wrong for case in cases("steps") for wrong in wrong_answers(case)] == []


def listed(sets: frozenset[frozenset[str]]) -> list[list[str]]:
    """Convert sets to the sorted lists that the cases use."""
    return sorted(sorted(each) for each in sets)


def test_quorums_and_fault_tolerance_match_the_reference() -> None:
    for case in cases("read"):
        system = QuorumSystem(case["read"])
        if "votes" in case:
            assert (
                QuorumSystem.by_votes(case["votes"], case["need"]).reads == system.reads
            ), case["what"]
        assert (listed(system.reads), listed(system.writes)) == (
            sorted(case["read"]),
            sorted(case["write"]),
        )
        survived = {
            "reads": system.read_fault_tolerance,
            "writes": system.write_fault_tolerance,
        }
        assert {**survived, "both": min(survived.values())} == case["survives"], case[
            "what"
        ]


@pytest.mark.long
@pytest.mark.extended
def test_load_matches_the_reference() -> None:
    for case in cases("load"):
        system = QuorumSystem(case["read"])
        found = {share: load(system, float(share)) for share in case["load"]}
        assert found == pytest.approx(case["load"], abs=1e-4), case["what"]
