"""The lock table reproduces responses recorded from a real server."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import pytest

from tests.agreement.locks.harness import LockHarness
from tests.oracles import documents


def answer(harness: LockHarness, step: Mapping[str, Any]) -> Any:
    """What the table answers to one step."""
    session, lock, mode = (
        step.get("session", ""),
        step.get("lock", ""),
        step.get("mode", ""),
    )
    match step["op"]:
        case "try":
            return harness.got(session, lock, mode)
        case "release":
            return harness.give(session, lock, mode)
        case "release all":
            for claim in harness.machine.claims_of(harness.lease(session)):
                assert harness.give(session, claim.lock, claim.mode, all=True)
        case "end":
            harness.lease(session)
            harness.end(session)
        case "holders":
            return list(map(list, harness.holders(lock)))
        case other:
            raise ValueError(f"op is {other!r}: this table has no such step")
    return None


@pytest.mark.parametrize("run", list(documents("locks", "*modes*.jsonl")))
def test_modes_counts_upgrades_and_ends_of_sessions_are_those_of_a_real_server(
    run: list[dict[str, Any]],
) -> None:
    harness = LockHarness(ttl=1000.0)
    for number, step in enumerate(run):
        assert answer(harness, step) == step.get("result"), f"step {number}: {step}"
