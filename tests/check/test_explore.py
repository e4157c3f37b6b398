"""The explorer: exhaustive search, shortest counterexamples, bounds and errors."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from itertools import count
from typing import Any

import pytest

from lessons.check import Explorer, invariant
from lessons.check.explore import REDUCTIONS, MoveKind
from lessons.node import Node, ProtocolUsageError, UnknownNode, message
from lessons.sim import Simulation, State
from tests.check.two_phase import Agreement, Consent, Hasty, Impatient, two_phase

UNWILLING = partial(two_phase, willing=False)


@pytest.mark.extended
@pytest.mark.parametrize(
    "build", [two_phase, UNWILLING], ids=["both willing", "one unwilling"]
)
@pytest.mark.parametrize("crashes", [0, 1])
def test_two_phase_commit_is_proved_for_two_participants(
    build: Any, crashes: int
) -> None:
    verdict = Explorer(build, timers=1, crashes=crashes).run()
    assert (verdict.outcome, verdict.remarks) == ("exhausted", ())
    assert str(verdict).startswith(
        "exhausted: no schedule within the bounds violates an invariant ("
    )


@pytest.mark.extended
def test_announcing_a_decision_before_it_is_durable_fails_in_seven_moves() -> None:
    verdict = Explorer(partial(two_phase, Hasty), crashes=1).run()
    assert (verdict.outcome, verdict.invariant) == ("violated", Agreement.__name__)
    kinds = [move.kind for move in verdict.schedule]
    assert kinds == [MoveKind.DELIVER] * 5 + [MoveKind.CRASH, MoveKind.RESTART]
    assert [str(move) for move in verdict.schedule[-2:]] == [
        "c crashes, unsynced writes are lost",
        "c restarts",
    ]


def test_a_participant_that_decides_unilaterally_fails_without_any_fault() -> None:
    verdict = Explorer(partial(two_phase, participant=Impatient)).run()
    assert (verdict.outcome, verdict.invariant, len(verdict.schedule)) == (
        "violated",
        Agreement.__name__,
        5,
    )
    assert "timer time_out of p" in str(verdict)


def test_a_counterexample_can_be_replayed_and_printed() -> None:
    verdict = Explorer(partial(two_phase, Hasty), crashes=1).run()
    assert (
        verdict.trace.violation is not None
        and verdict.trace.violation.invariant == verdict.invariant
    )
    assert verdict.replay().transcript() == verdict.transcript()
    assert "p1     receives" in verdict.transcript()
    proved = Explorer(two_phase).run()
    with pytest.raises(LookupError, match="there is no run to show: exhausted"):
        proved.replay()


@pytest.mark.extended
@pytest.mark.parametrize(
    "build", [two_phase, UNWILLING], ids=["both willing", "one unwilling"]
)
def test_reductions_give_ten_times_fewer_states_and_the_same_verdict(
    build: Any,
) -> None:
    few, many = (
        Explorer(build, depth=6, without=without).run() for without in ((), REDUCTIONS)
    )
    assert few.outcome == many.outcome == "bounded"
    assert 10 * few.states < many.states


@pytest.mark.extended
@pytest.mark.parametrize(
    "draft",
    [{"coordinator": Hasty}, {"participant": Impatient}],
    ids=["hasty", "impatient"],
)
def test_reductions_do_not_change_the_length_of_the_counterexample(
    draft: dict[str, Any],
) -> None:
    build = partial(two_phase, **draft)
    lengths = {
        len(Explorer(build, crashes=1, without=without).run().schedule)
        for without in [(), ("sleeping",), ("domination",), ("sleeping", "domination")]
    }
    assert len(lengths) == 1


# Bounds and progress


def test_the_search_reports_the_bound_that_it_reached_and_can_resume() -> None:
    assert Explorer(two_phase, depth=3).run().bound == "depth"
    explorer = Explorer(two_phase, states=50)
    first = explorer.run()
    assert (first.outcome, first.bound) == ("bounded", "states")
    assert str(first).startswith(
        "bounded: no violation found before reaching the limit on states"
    )
    slow = Explorer(two_phase)
    stops = [slow.run(seconds=0).stats.states for _ in range(5)]
    assert stops == sorted(set(stops))
    assert slow.run().states == Explorer(two_phase).run().states


def test_the_search_reports_progress(monkeypatch: pytest.MonkeyPatch) -> None:
    ticks = count(0.0, 0.3)
    monkeypatch.setattr("lessons.check.explore.explorer.monotonic", lambda: next(ticks))
    told: list[int] = []
    verdict = Explorer(two_phase).run(watch=lambda effort: told.append(effort.states))
    assert told == sorted(told) and 1 < len(told) < verdict.transitions
    assert verdict.stats.learned < verdict.transitions


@pytest.mark.extended
def test_crash_and_restart_budgets_limit_the_search() -> None:
    hasty = partial(two_phase, Hasty)
    assert Explorer(hasty, crashes=1, restarts=0).run().outcome == "exhausted"
    assert Explorer(hasty, crashes={"p1": 1}).run().outcome == "exhausted"
    assert Explorer(hasty, crashes={"c": 1}).run().outcome == "violated"


def test_a_violation_in_the_initial_state_has_an_empty_schedule() -> None:
    @invariant("Nobody is there.")
    def Nobody(state: State) -> bool:
        return not state

    verdict = Explorer(two_phase, invariants=[Nobody]).run()
    assert (verdict.outcome, verdict.invariant, verdict.schedule) == (
        "violated",
        "Nobody",
        (),
    )


@pytest.mark.extended
def test_given_invariants_replace_those_of_the_simulation() -> None:
    assert (
        Explorer(partial(two_phase, Hasty), crashes=1, invariants=[Consent])
        .run()
        .outcome
        == "exhausted"
    )


# Systems that cannot be explored


@message
class Poke:
    """A message without content."""


class Fragile(Node):
    """Fails when it is poked a second time."""

    def start(self) -> None:
        self.poked = 0
        for other in self.peers:
            self.send(other, Poke())

    def on_poke(self, sender: str, poke: Poke) -> None:
        self.poked += 1
        if self.poked == 2:
            raise ArithmeticError("twice")


def poking(kind: type[Node] = Fragile) -> Simulation:
    sim = Simulation(1)
    sim.add(["a", "b", "c"], kind)
    return sim


def test_a_node_exception_is_annotated_with_the_shortest_schedule() -> None:
    with pytest.raises(Exception, match="twice") as caught:
        Explorer(poking).run()
    (note,) = [note for note in caught.value.__notes__ if "schedule" in note]
    assert note.splitlines()[1:] == [
        "   1. b receives Poke() from a",
        "   2. b receives Poke() from c)",
    ]


class Gossip(Fragile):
    """Nodes that communicate through a shared variable instead of messages."""

    watched = ("poked",)
    shared: list[str] = []  # noqa: RUF012

    def on_poke(self, sender: str, poke: Poke) -> None:
        self.shared.append(self.name)
        self.poked = len(self.shared)


def test_state_shared_between_nodes_is_detected() -> None:
    def build() -> Simulation:
        Gossip.shared.clear()
        return poking(Gossip)

    with pytest.raises(
        ProtocolUsageError,
        match="they share state outside of messages",
    ):
        Explorer(build).run()


@pytest.mark.parametrize(
    ("given", "error", "why"),
    [
        (
            {"build": 7},
            TypeError,
            "build is 7: it must be a function that builds a Simulation",
        ),
        (
            {"build": lambda: 7},
            TypeError,
            "build returns 7: it must return a Simulation",
        ),
        (
            {"timers": -1},
            ValueError,
            "timers is -1: it must be a non-negative integer",
        ),
        ({"crashes": {"z": 1}}, UnknownNode, "z"),
        (
            {"losses": 0.5},
            ValueError,
            "losses is 0.5: it must be a non-negative integer",
        ),
        ({"depth": 0}, ValueError, "depth is 0: it must be at least 1"),
        ({"states": -3}, ValueError, "states is -3: it must be at least 1"),
        (
            {"without": ["speed"]},
            ValueError,
            r"without is \['speed'\]: it must be a list of names from merging",
        ),
        ({"without": "merging"}, ValueError, "without is 'merging': it must be a list"),
    ],
)
def test_invalid_arguments_are_rejected(
    given: dict[str, Any], error: type[Exception], why: str
) -> None:
    with pytest.raises(error, match=why):
        Explorer(**{"build": two_phase, **given})


def test_a_fault_that_depends_on_time_is_rejected() -> None:
    def build() -> Simulation:
        sim = two_phase()
        sim.at(1.0).pause("p1")
        return sim

    with pytest.raises(
        ValueError,
        match=(
            "pause is scheduled at 1 s: the explorer does not model time, and supports "
            "only crash, restart"
        ),
    ):
        Explorer(build)


@pytest.mark.parametrize(
    "begin",
    [lambda sim: sim.faults.isolate("p1"), lambda sim: sim.run(0.5), Simulation.step],
)
def test_a_simulation_that_has_already_started_is_rejected(
    begin: Callable[[Simulation], Any],
) -> None:
    def build() -> Simulation:
        sim = two_phase()
        begin(sim)
        return sim

    with pytest.raises(ValueError, match="it must not have started"):
        Explorer(build).run()


def test_a_fault_scheduled_at_time_zero_is_applied_before_exploring() -> None:
    def build() -> Simulation:
        sim = two_phase()
        sim.at(0.0).isolate("p1")
        return sim

    alone = Explorer(build, after=0.0).run()
    assert (
        alone.outcome == "exhausted" and alone.states < Explorer(two_phase).run().states
    )
