"""Failing random runs of naive designs shrink to a few faults and operations."""

from __future__ import annotations

import json
import shlex
from dataclasses import dataclass, replace
from functools import cache

import pytest

from lessons.agreement.raft import Raft
from lessons.agreement.raft.study.checks import naive
from lessons.agreement.raft.study.checks.scenarios import CLIENTS, COMMANDS, SWEEPS
from lessons.check import ShrinkResult, Sweep, replay, shrink, sweep
from lessons.check.shrinking.parameters import from_plain
from lessons.check.sweeps import Case, judge
from tests.effort import one_in


def trial_of(kind: type[Raft]) -> Sweep:
    """The chapter's trial with servers of a kind."""
    return replace(SWEEPS["three"], parameters={"server_class": kind})


@dataclass(frozen=True)
class Bug:
    """A draft that some seed breaks, and how little is left of it: faults, operations,
    messages, events.
    """

    world: Sweep
    seed: int
    broken: str
    most: tuple[int, int, int, int]


BUGS = {
    "VolatileVote": Bug(trial_of(naive.VolatileVote), 2, "Persistence", (1, 0, 5, 60)),
    "CountsDuplicateVotes": Bug(
        trial_of(naive.CountsDuplicateVotes), 6, "ElectionSafety", (1, 2, 12, 80)
    ),
}


@cache
def small(name: str) -> ShrinkResult:
    return shrink(Case(BUGS[name].world, BUGS[name].seed))


@pytest.mark.extended
@pytest.mark.parametrize("name", one_in(2, BUGS))
def test_a_failing_run_shrinks_to_a_few_faults(name: str) -> None:
    bug, found = BUGS[name], small(name)
    after = found.after
    assert found.failure.invariant == bug.broken and found.minimal
    sizes = (after.faults, after.operations, after.messages, after.events)
    assert all(size <= most for size, most in zip(sizes, bug.most, strict=True))
    assert found.before.faults >= 40 and after.seconds < found.before.seconds


@pytest.mark.extended
@pytest.mark.parametrize("name", BUGS)
def test_the_printed_command_reproduces_the_run(name: str) -> None:
    words = shlex.split(small(name).line)
    options = dict(zip(words[4::2], words[5::2], strict=True))
    parameters = {
        key: from_plain(value)
        for key, value in json.loads(options["--parameters"]).items()
    }
    again = replay(
        from_plain({"import": words[2]}),
        int(words[3]),
        until=float(options["--until"]),
        parameters=parameters,
        actions=json.loads(options["--actions"]),
    )
    assert again.finding == small(name).failure.finding
    assert again.trace.transcript() == small(name).trace.transcript()


@pytest.mark.extended
def test_a_minimal_run_is_unchanged_by_shrinking() -> None:
    again = shrink(small("VolatileVote").failure)
    assert again.failure.case == small("VolatileVote").failure.case


@pytest.mark.extended
def test_raft_passes_the_shrunk_run() -> None:
    for name, bug in BUGS.items():
        case = small(name).failure.case
        right = Case(
            case.sweep,
            bug.seed,
            {**case.parameters, "server_class": Raft},
            case.actions,
        )
        assert (
            judge(right).finding is None
            or judge(right).finding.name == "AllCommandsComplete"
        )  # type: ignore[union-attr]


@pytest.mark.extended
def test_raft_passes_with_subsets_of_the_clients_and_commands() -> None:
    for clients, commands in (
        (("alice",), COMMANDS[:1]),
        (CLIENTS, ()),
        ((), COMMANDS),
        (("bob", "eve"), COMMANDS),
    ):
        result = sweep(
            replace(
                SWEEPS["three"], parameters={"clients": clients, "commands": commands}
            ),
            range(6),
        )
        assert not [
            failure for failure in result.failures if failure.invariant != "UnknownNode"
        ]


def test_an_unknown_client_is_rejected() -> None:
    with pytest.raises(
        ValueError, match="clients has 'zoe': it may have alice, bob, carol, dave, eve"
    ):
        SWEEPS["three"].build(1, clients=("zoe",))
