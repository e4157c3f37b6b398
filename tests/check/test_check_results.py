"""No result of a check, and no argument of a sweep, is silently ignored."""

from types import ModuleType

import pytest

from lessons.check import (
    Counterexample,
    Explorer,
    NotChecked,
    PropertyCheck,
    SimulationCheck,
    Sweep,
    input_sweep,
    invariant,
    replay,
    sweep,
)
from lessons.check.sweeps import FindingKind
from lessons.check.sweeps.verdict import only_for_safety
from lessons.node import Node, ProtocolUsageError
from lessons.projects.script import RuleBroken, Script
from lessons.sim import Simulation


def build(seed, title=""):
    return Simulation(seed, title=title)


def finding_for(result):
    return replay(build, 0, final_checks=lambda sim: result).finding


@pytest.mark.parametrize("result", [None, True, []])
def test_results_that_pass(result):
    assert finding_for(result) is None
    assert not PropertyCheck(lambda version: result)(object)


@pytest.mark.parametrize("result", [False, "lost", ["lost"]])
def test_results_that_fail(result):
    assert finding_for(result).kind is FindingKind.FINAL_CHECK
    assert PropertyCheck(lambda version: result)(object)


@pytest.mark.parametrize(
    "result", [0, 1, {}, "", b"", [None, "lost"], [False], object()]
)
def test_any_other_result_is_an_error(result):
    assert finding_for(result).name == "TypeError"
    with pytest.raises(TypeError, match="it must"):
        PropertyCheck(lambda version: result)(object)


def returning(result, *, is_generator):
    def generator():
        yield from ()
        return result

    @invariant("Nothing is lost.")
    def check(subject):
        return generator() if is_generator else result

    return check


def verdict_of(scenario):
    result = replay(scenario, 0)
    return result.finding, result.unchecked


CONSUMERS = {
    "final": lambda check: verdict_of(Sweep(build, 1.0, check)),
    "safety": lambda check: verdict_of(Sweep(build, 1.0, only_for_safety(check))),
    "work": lambda check: verdict_of(Sweep(build, work=check)),
    "inputs": lambda check: verdict_of(input_sweep(check)),
    "property": lambda check: PropertyCheck(check).failure(object),
    "names": lambda check: Counterexample("", 0, 1, "", check, "", "").verdict(0),
}


@pytest.mark.parametrize("consume", CONSUMERS.values(), ids=CONSUMERS)
def test_a_generator_returns_its_result_like_any_other_check(consume):
    for result in (["lost"], False, "lost", NotChecked("no reads"), None, True, []):
        expected = consume(returning(result, is_generator=False))
        assert consume(returning(result, is_generator=True)) == expected


@pytest.mark.parametrize("result", [0, "", {}])
def test_a_generator_may_not_return_any_other_result(result):
    assert finding_for(returning(result, is_generator=True)(None)).name == "TypeError"


def test_a_generator_that_returns_false_breaks_a_projects_rule():
    with pytest.raises(RuleBroken):
        Script(ModuleType("solution")).check(returning(False, is_generator=True))


def test_a_generator_stops_at_its_first_failure():
    def check():
        yield "lost"
        raise AssertionError

    assert finding_for(check()).reason == "lost"


def test_a_generator_is_refused_as_an_invariant():
    def scenario():
        sim = Simulation(0, invariants=[returning(False, is_generator=True)])
        sim.add("a", Node)
        return sim

    with pytest.raises(ProtocolUsageError):
        scenario().run()
    with pytest.raises(ProtocolUsageError):
        Explorer(scenario).run()


def test_arguments_extend_a_declared_sweep():
    def describe(sim):
        return f"{sim.title} at {sim.now}"

    declared = Sweep(build, until=1.0)
    arguments = {"until": 2.0, "parameters": {"title": "x"}, "final_checks": describe}
    assert sweep(declared, [0], **arguments).first.reason == "x at 2.0"
    assert replay(declared, 0, **arguments).finding.reason == "x at 2.0"


def test_an_argument_that_would_have_no_effect_is_an_error():
    with pytest.raises(ValueError, match="workers is 2"):
        sweep(build, [0], workers=2)
    with pytest.raises(ValueError, match="does not take a seed"):
        SimulationCheck(build).run(object, seed=3)
