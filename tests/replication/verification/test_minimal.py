"""The minimal tools agree with their definitions, and with ``lessons.check``."""

from functools import partial
from random import Random

import pytest

from lessons.check import Explorer, Sweep, sweep
from lessons.check.shrinking.ddmin import ddmin
from lessons.lab import CORRECT, Session, ask, find, setting
from lessons.minimal.verification import (
    Checker,
    ServerModel,
    State,
    explore,
    is_linearizable,
    shrink,
)
from lessons.replication.verification.study.checks import invariants, scenarios
from lessons.replication.verification.study.checks.counterexamples import CHECKERS
from lessons.replication.verification.study.checks.naive import EagerModel, EagerServer
from lessons.replication.verification.study.experiments import search_cost
from lessons.replication.verification.study.histories import convert, random_history
from lessons.replication.verification.study.server import Server
from tests.lab.playing import play


@pytest.mark.extended
def test_the_checker_agrees_with_the_full_one_and_with_the_definition():
    assert sweep(scenarios.SWEEPS["histories"], range(100)).holds
    histories = [convert(random_history(seed)) for seed in range(1000)]
    assert not any(invariants.ExactVerdict(Checker, each) for each in histories)
    verdicts = [Checker().check(each) is not None for each in histories]
    assert 200 < sum(verdicts) < 800


@pytest.mark.parametrize("wrong", CHECKERS, ids=lambda each: each.title)
def test_random_histories_expose_each_wrong_checker(wrong):
    histories = (convert(random_history(seed)) for seed in range(1000))
    assert any(invariants.ExactVerdict(wrong.naive, each) for each in histories)


def test_memoisation_searches_each_configuration_once():
    assert search_cost(6, memoise=True) == 6 * 2**5 + 1
    assert search_cost(4, memoise=False) == 1 + 4 + 12 + 24 + 24


def test_the_shrinker_finds_the_same_needed_steps_as_the_full_one():
    for seed in range(100):
        needed = set(Random(seed).sample(range(23), seed % 6))
        result = shrink(range(23), needed.issubset)
        assert result == ddmin(range(23), needed.issubset) == sorted(needed)


@pytest.mark.parametrize("length", range(1, 16))
def test_the_shrinker_is_one_minimal_even_for_an_erratic_test(length):
    def fails(steps):
        return len(steps) == length or Random(f"{length} {steps}").random() < 0.3

    result = shrink(range(length), fails)
    assert fails(result)
    assert not any(fails(result[:n] + result[n + 1 :]) for n in range(len(result)))


def test_the_search_finds_a_shortest_run_and_visits_each_state_once():
    def steps(state):
        return {"jump": (state + 5) % 20, "step": (state + 1) % 20}

    assert explore(0, steps, lambda state: state != 10).counterexample == ("jump",) * 2
    assert explore(0, steps, lambda state: state != 0).counterexample == ()
    assert explore(0, steps, lambda state: True) == (None, 20)


@pytest.mark.extended
@pytest.mark.parametrize("reads", [1, 2, 3])
@pytest.mark.parametrize(
    ("model", "server"), [(ServerModel, Server), (EagerModel, EagerServer)]
)
def test_the_model_has_the_same_verdict_as_the_explored_server(model, server, reads):
    ours = explore(State(), model(1, reads).steps, is_linearizable)
    full = Explorer(partial(scenarios.small_system, server, reads), crashes=1).run()
    has_bug = server is EagerServer and reads > 1
    assert (ours.counterexample is not None) == has_bug
    assert full.outcome == ("violated" if has_bug else "exhausted")


def test_the_model_acknowledges_only_the_writes_since_the_last_crash():
    state = State()
    for step in ("write", "crash", "write", "sync", "crash", "read"):
        state = ServerModel(writes=2).steps(state)[step]
    assert [op.pending for op in state.history] == [True, False, False]
    assert state.history[-1].result == 2


def test_the_weak_check_passes_a_run_that_is_not_linearizable():
    sim = scenarios.random_run(31)
    sim.run(until=1.0)
    assert invariants.no_write_is_lost(sim)
    assert not invariants.Linearizable(sim)


def test_the_weak_check_does_notice_a_missing_sync(monkeypatch):
    monkeypatch.setattr("lessons.sim.disk.SimDisk.sync", lambda disk: None)
    sim = scenarios.random_run(31)
    sim.at(0.9).restart("server")
    sim.run(until=1.0)
    assert not invariants.no_write_is_lost(sim)


@pytest.mark.extended
def test_aimed_faults_break_only_the_faulty_server():
    aimed = Sweep(scenarios.random_run, 1.0, invariants.Linearizable, aimed=True)
    assert sweep(aimed, range(50), parameters={"design": EagerServer}).failures
    assert sweep(aimed, range(50), parameters={"design": Server}).holds


def test_the_search_in_the_lab_follows_the_selected_design():
    session = Session(find("replication/verification"))
    play(session, ask("explore"))
    assert session.run.view.run.steps == ["write", "read", "crash", "read"]
    display = play(session, setting("server", CORRECT))
    assert not display["error"]
    assert not session.run.view.run.fails
