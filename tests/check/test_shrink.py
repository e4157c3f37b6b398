"""Shrinking reduces seeded bugs to small cases that one command reproduces."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from dataclasses import replace
from functools import cache
from typing import Any

import pytest

from lessons.check import Failure, Sweep, invariant, replay, shrink, sweep
from lessons.check.shrinking import NotReproduced, ShrinkResult, command_for
from lessons.check.shrinking.fault_pairs import with_repairs
from lessons.check.shrinking.messages import delivered, is_choice
from lessons.check.shrinking.parameters import from_plain
from lessons.check.sweeps import Case, CaseResult, judge
from lessons.foundations.simulation.study.checks import naive
from lessons.foundations.simulation.study.checks.scenarios import (
    LOSSY,
    NEMESIS,
    counter_run,
)
from lessons.sim import Action, Nemesis, Simulation
from tests.check.sweep_worlds import ball, kills, raises
from tests.effort import one_in

BUGS: dict[str, dict[str, Any]] = {
    "NoDeduplication": {"counter": naive.NoDeduplication, "network": LOSSY},
    "VolatileDeduplication": {
        "counter": naive.VolatileDeduplication,
        "network": LOSSY,
        "nemesis": NEMESIS,
    },
    "NoSync": {
        "counter": naive.NoSync,
        "nemesis": Nemesis(("crash",), every=0.2, duration=0.1),
    },
    "Register": {"counter": naive.Register, "client": naive.ReadModifyWriteClient},
}


@cache
def failures(bug: str) -> tuple[Failure, ...]:
    return sweep(counter_run, range(200), until=30.0, parameters=BUGS[bug]).failures


@cache
def shrunk(bug: str, place: int = 0) -> ShrinkResult:
    return shrink(failures(bug)[place])


def run_of_line(line: str) -> CaseResult:
    """Run a ``lessons replay`` command line without a shell."""
    words = shlex.split(line)
    assert words[:2] == ["lessons", "replay"]
    build, seed = from_plain({"import": words[2]}), json.loads(words[3])
    options = dict(zip(words[4::2], words[5::2], strict=True))
    parameters = {
        name: from_plain(value)
        for name, value in json.loads(options.get("--parameters", "{}")).items()
    }
    return replay(
        build,
        seed,
        until=float(options["--until"]),
        parameters=parameters,
        actions=json.loads(options["--actions"]),
    )


# The shrunk case


@pytest.mark.extended
@pytest.mark.parametrize("bug", one_in(3, BUGS))
@pytest.mark.parametrize("place", [0, 1, 2])
def test_the_shrunk_case_fails_the_same_way_and_is_no_larger(
    bug: str, place: int
) -> None:
    small, before = shrunk(bug, place), failures(bug)[place]
    assert small.failure.invariant == before.invariant and small.minimal
    for part in ("faults", "messages", "events"):
        assert getattr(small.after, part) <= getattr(small.before, part)
    assert small.after.seconds <= 2 * small.before.seconds
    assert (
        small.before.events == before.events
        and small.after.events == len(small.trace) == small.failure.events
    )


@pytest.mark.extended
@pytest.mark.parametrize(
    ("bug", "most"),
    [
        ("NoDeduplication", 0),
        ("VolatileDeduplication", 2),
        ("NoSync", 1),
        ("Register", 0),
    ],
)
def test_a_planted_bug_needs_few_faults(bug: str, most: int) -> None:
    assert all(shrunk(bug, place).after.faults <= most for place in range(3))
    assert bug in ("NoDeduplication", "Register") or shrunk(bug).before.faults >= 6


@pytest.mark.extended
def test_a_duplicate_addition_shrinks_to_three_messages() -> None:
    assert delivered(shrunk("NoDeduplication").trace) == [
        ("alice", "counter", 1),
        ("bob", "counter", 2),
        ("alice", "counter", 3),
    ]


def without(case: Case) -> Iterator[Case]:
    """Yield the case with each single fault or message removed."""
    actions = case.actions or ()
    for action in actions:
        think_time = tuple(each for each in actions if each is not action)
        if not is_choice(action):
            yield replace(case, actions=think_time)
            continue
        for link in action.args["messages"]:
            for number in link[2]:
                others = [
                    [*each[:2], [n for n in each[2] if (each, n) != (link, number)]]
                    for each in action.args["messages"]
                ]
                yield replace(
                    case,
                    actions=(
                        Action(action.at, action.name, {"messages": others}),
                        *think_time,
                    ),
                )


@pytest.mark.extended
@pytest.mark.parametrize("bug", ["NoDeduplication", "VolatileDeduplication", "NoSync"])
def test_the_shrunk_case_is_1_minimal(bug: str) -> None:
    small = shrunk(bug)
    smaller = list(without(small.failure.case))
    assert smaller
    for case in smaller:
        finding = judge(case).finding
        assert finding is None or finding.name != small.failure.invariant


@pytest.mark.extended
@pytest.mark.parametrize("bug", BUGS)
def test_shrinking_is_idempotent(bug: str) -> None:
    again = shrink(shrunk(bug).failure)
    assert again.failure.case == shrunk(bug).failure.case
    assert again.before == again.after == shrunk(bug).after


def test_shrinking_is_deterministic() -> None:
    assert shrink(failures("VolatileDeduplication")[0]) == shrunk(
        "VolatileDeduplication"
    )


def test_parameters_that_do_not_matter_are_left_out() -> None:
    assert dict(shrunk("VolatileDeduplication").failure.case.sweep.parameters) == {
        "counter": naive.VolatileDeduplication
    }


def test_only_faults_are_shrunk_when_message_shrinking_is_off() -> None:
    small = shrink(failures("VolatileDeduplication")[1], messages=False)
    assert small.minimal and not any(
        is_choice(action) for action in small.failure.case.actions or ()
    )
    assert 1 <= small.after.faults < small.before.faults


# Client operations


def additions(seed: int, clients: tuple[str, ...] = ("alice", "bob") * 4) -> Simulation:
    """Build a run with one single-addition client for each name in ``clients``."""
    sim = counter_run(seed, naive.Register, naive.ReadModifyWriteClient, additions=0)
    for number, name in enumerate(clients):
        sim.add(f"{name}{number}", naive.ReadModifyWriteClient, additions=1)
    return sim


def test_operations_that_do_not_matter_are_left_out() -> None:
    first = sweep(additions, range(9), until=5.0, operations=["clients"]).first
    assert first is not None
    small = shrink(first)
    assert small.before.operations == 8 and small.after.operations <= 3
    clients = small.failure.case.parameters["clients"]
    for place in range(len(clients)):
        fewer = replace(
            small.failure.case,
            parameters={"clients": clients[:place] + clients[place + 1 :]},
        )
        assert judge(fewer).finding is None


@pytest.mark.parametrize("name", ["nobody", "counter"])
def test_operations_must_be_a_tuple_among_the_parameters(name: str) -> None:
    world = Sweep(
        counter_run, until=30.0, parameters=BUGS["NoDeduplication"], operations=[name]
    )
    first = sweep(world, range(5)).first
    assert first is not None
    with pytest.raises(
        ValueError,
        match=(
            f"operations has '{name}': counter_run has no tuple parameter of that name"
        ),
    ):
        shrink(first)


# Final checks, histories and exceptions


def patient(seed: int) -> Simulation:
    """A register under random faults, with clients that never retransmit."""
    return counter_run(
        seed,
        client=naive.ReadModifyWriteClient,
        counter=naive.Register,
        nemesis=NEMESIS,
        invariants=(),
    )


def AllAcknowledged(sim: Simulation) -> Iterator[str]:
    """Every addition is acknowledged."""
    clients = [sim.state[name] for name in ("alice", "bob")]
    yield from (
        f"{client.name} has {client.acknowledged} of 3"
        for client in clients
        if client.acknowledged < 3
    )


def Short(sim: Simulation) -> str | None:
    """A final check on the history."""
    done = [operation for operation in sim.trace.history() if operation.outcome == "ok"]
    return f"{len(done)} operations" if len(done) >= 3 else None


def test_a_final_check_failure_shrinks_to_a_run_whose_faults_are_repaired() -> None:
    result = sweep(patient, range(30), until=20.0, final_checks=AllAcknowledged)
    first = next(
        failure for failure in result.failures if failure.invariant == "AllAcknowledged"
    )
    small = shrink(first)
    sim = small.failure.case.build()
    sim.run(20.0)
    assert (
        sim.active_faults == ()
        and small.result.sim is not None
        and small.result.sim.now == 20.0
    )
    assert not any(is_choice(action) for action in small.failure.case.actions or ())
    assert 1 <= small.after.faults <= 2 < small.before.faults


def test_an_always_true_predicate_shrinks_away_messages_and_ends_early() -> None:
    Marked = invariant("Nobody does anything three times.")(Short)
    first = sweep(counter_run, [1], until=30.0, final_checks=Marked).first
    assert first is not None
    small = shrink(first)
    assert (
        small.after.messages < small.before.messages
        and small.after.seconds < small.before.seconds
    )
    assert len([each for each in small.trace.history() if each.outcome == "ok"]) == 3


def test_an_exception_is_shrunk_like_a_broken_invariant() -> None:
    world = Sweep(raises, until=1.0)
    result = {failure.seed: failure for failure in sweep(world, range(10)).failures}
    bug, unbuilt = shrink(result[9]), shrink(result[7])
    assert (
        bug.failure.invariant == "ValueError"
        and bug.after.faults == 1
        and bug.after.seconds == 0.1
    )
    assert (
        unbuilt.failure.invariant == "ZeroDivisionError" and unbuilt.after.events == 0
    )


@pytest.mark.extended
def test_a_case_that_killed_its_worker_is_not_run_again() -> None:
    first = sweep(kills, [13], until=1.0, engine="processes", workers=1).first
    assert first is not None
    with pytest.raises(
        ValueError,
        match=r"failure is seed 13: WorkerDied: .*: running it again would kill this",
    ):
        shrink(first)


def test_a_case_that_does_not_fail_raises_not_reproduced() -> None:
    with pytest.raises(NotReproduced, match="seed 2: the case does not fail"):
        shrink(Case(Sweep(ball, until=0.1), 2))


def test_shrinking_returns_its_best_case_at_the_run_limit() -> None:
    small = shrink(failures("VolatileDeduplication")[0], max_runs=5)
    assert (
        small.runs == 5 and not small.minimal and "run limit reached" in small.sentence
    )
    assert small.after.events <= small.before.events


def test_a_build_error_in_a_smaller_case_does_not_count_as_the_same_failure() -> None:
    def needs_both(
        seed: int, clients: tuple[str, ...] = ("alice", "bob", "cat")
    ) -> Simulation:
        if not {"alice", "bob"} <= set(clients):
            raise LookupError("who?")
        return counter_run(seed, naive.NoDeduplication, network=LOSSY)

    first = sweep(needs_both, range(5), until=30.0, operations=("clients",)).first
    assert first is not None and shrink(first).failure.case.parameters["clients"] == (
        "alice",
        "bob",
    )


# Replay commands


@pytest.mark.parametrize("bug", BUGS)
def test_the_replay_command_reproduces_the_run(bug: str) -> None:
    small = shrunk(bug)
    assert "\n" not in small.line
    again = run_of_line(small.line)
    assert (
        again.trace.diff(small.trace) is None
        and again.trace.transcript() == small.trace.transcript()
    )
    assert repr(again) == str(small.failure.finding)


def test_a_local_scenario_gets_a_python_replay_expression() -> None:
    def world(seed: int, loss: float = 0.0) -> Simulation:
        return counter_run(seed, naive.NoDeduplication, network=LOSSY)

    first = sweep(world, range(5), until=30.0).first
    assert first is not None
    small = shrink(first)
    assert small.line.startswith("replay(world, ") and "\n" not in small.line
    again = eval(small.line, {"replay": replay, "world": world})
    assert (
        again.trace.diff(small.trace) is None and again.finding == small.failure.finding
    )


def test_the_python_replay_expression_names_classes_and_dataclasses() -> None:
    sweep_of_it = Sweep(
        lambda seed: ball(seed),
        until=2.0,
        parameters=BUGS["VolatileDeduplication"],
        final_checks=AllAcknowledged,
    )
    line = command_for(Case(sweep_of_it, 3))
    assert line.startswith(
        "replay(<lambda>, 3, until=2.0, final_checks=(AllAcknowledged,), "
        "parameters={'counter': "
        "VolatileDeduplication, "
    )
    assert "'network': Link(latency=Uniform(low=0.001, high=0.01), loss=0.1" in line


def test_the_replay_command_uses_the_name_of_a_declared_scenario() -> None:
    world = Sweep(
        counter_run,
        until=30.0,
        parameters=BUGS["NoDeduplication"],
        name="foundations/simulation:x",
    )
    assert command_for(Case(world, 4)) == "lessons replay foundations/simulation:x 4"
    assert command_for(Case(world, 4, until=2.5)).endswith(
        "replay foundations/simulation:x 4 --until 2.5"
    )


def test_a_run_that_has_grown_is_explained() -> None:
    small = shrunk("VolatileDeduplication")
    grown = replace(small, before=small.after, after=small.before)
    assert "can add events" in grown.sentence
    assert "can add events" not in small.sentence


def test_a_shrunk_failure_renders_as_text_and_html() -> None:
    small = shrunk("VolatileDeduplication")
    assert repr(small) == f"{small.sentence}\n{small.line}"
    assert [row[0] for row in small.table().rows] == [
        "faults",
        "operations",
        "messages",
        "events",
        "seconds",
    ]
    shown = small._repr_mimebundle_()
    assert small.line in shown["text/plain"] and "<pre style=" in shown["text/html"]
    assert small.trace.play().text()


# Repairs


def test_a_fault_is_paired_with_the_next_action_that_undoes_it() -> None:
    at = [
        Action(float(time), name, args)
        for time, (name, args) in enumerate(
            [
                ("crash", {"node": "a"}),
                ("crash", {"node": "b"}),
                ("restart", {"node": "b"}),
                ("cut", {"sender": "a", "to": "b"}),
                ("restart", {"node": "a"}),
                ("set_link", {"loss": 0.5}),
                ("heal", {}),
                ("set_link", {}),
                ("heal", {}),
                ("step_clock", {"node": "a", "seconds": 1.0}),
                ("step_clock", {"node": "a", "seconds": -1.0}),
                ("slow_disk", {"node": "a", "factor": 20.0}),
                ("slow_disk", {"node": "a", "factor": 1.0}),
                ("limit_disk", {"node": "a", "capacity": 0}),
                ("drift_clock", {"node": "a", "rate": 0.5}),
            ]
        )
    ]
    pairs = [tuple(int(action.at) for action in unit) for unit in with_repairs(at)]
    assert pairs == [
        (0, 4),
        (1, 2),
        (3, 6),
        (5, 7),
        (8,),
        (9, 10),
        (11, 12),
        (13,),
        (14,),
    ]


@pytest.mark.parametrize("seed", range(20))
def test_every_fault_of_a_nemesis_has_its_repair(seed: int) -> None:
    sim = counter_run(seed, nemesis=Nemesis(every=0.05, duration=0.3))
    units = with_repairs(sim.planned)
    assert sorted(len(unit) for unit in units)[0] == 2 and sum(map(len, units)) == len(
        sim.actions
    )
