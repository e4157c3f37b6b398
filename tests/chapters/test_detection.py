"""The recorded detection rates cover every naive design, and can be measured again."""

import os
from importlib import import_module
from pathlib import Path
from string import ascii_lowercase

import pytest

from lessons.agreement.raft.study import minimal_naive
from lessons.agreement.raft.study.checks.counterexamples import COUNTEREXAMPLES
from lessons.check import Sweep, sweep
from lessons.check.detection import (
    Detection,
    design_key,
    detection_of,
    recorded_detections,
)
from lessons.check.sweeps.registry import chapters, offers
from lessons.classroom import wrong_designs
from lessons.node import Node
from lessons.sim import Simulation
from tools.detection import measure as measuring
from tools.detection.designs import Design, declared_callers, designs, further_symptoms
from tools.detection.measure import Budget, find_symptom, measure

DRIVERS = (
    "scenarios",
    "workload",
    "random_inputs",
    "minimal_scenarios",
    "minimal_checks",
)


@pytest.mark.parametrize("chapter", chapters())
def test_every_naive_design_has_a_record(chapter):
    recorded = recorded_detections(chapter)
    assert set(recorded) == set(designs(chapter)), f"run make detection ONLY={chapter}"
    for key, design in designs(chapter).items():
        assert detection_of(design.naive) == recorded[key]
        assert set(recorded[key].sweeps) <= set(offers(chapter))
        assert design.explains(recorded[key]), f"{key} fails for an unrelated reason"
        assert design.symptoms, f"{key} needs a counterexample or a listed symptom"
        is_missed = recorded[key].sweeps and not recorded[key].seeds
        assert not is_missed or recorded[key].runs >= 200


def test_symptoms_are_listed_only_for_designs_that_exist():
    for chapter, symptoms in further_symptoms().items():
        assert set(symptoms) <= set(designs(chapter))


@pytest.mark.parametrize("chapter", chapters())
def test_the_callers_of_each_replaced_function_are_declared(chapter):
    functions = [each for each in designs(chapter).values() if each.callers]
    names = {design_key(design.correct) for design in functions}
    assert set(declared_callers().get(chapter, {})) <= names
    for design in functions:
        name = design.correct.__name__
        importers = {
            module.__name__
            for module in modules_under_test(chapter)
            if vars(module).get(name) is design.correct
        }
        expected = (importers | {design.correct.__module__}) - {design.naive.__module__}
        assert set(design.callers) == expected, "update tools/detection/callers.yml"


def modules_under_test(chapter):
    """Import a chapter's implementation, and the modules that drive it in sweeps."""
    package = import_module(f"lessons.{chapter.replace('/', '.')}")
    (folder,) = map(Path, package.__path__)
    for path in sorted(folder.rglob("[!_]*.py")):
        parts = path.relative_to(folder).with_suffix("").parts
        is_driver = parts[0] == "study" and parts[-1] in DRIVERS
        if is_driver or parts[0] not in ("study", "serve"):
            yield import_module(".".join([package.__name__, *parts]))


def test_the_sweeps_find_95_percent_of_the_designs_that_they_can_run():
    results = [
        each for name in chapters() for each in recorded_detections(name).values()
    ]
    found = [bool(each.seeds) for each in results if each.sweeps]
    assert sum(found) >= 0.95 * len(found)


@pytest.mark.parametrize(
    "design", [minimal_naive.CommitsOldTermEntries, minimal_naive.RepliesBeforeCommit]
)
def test_the_sweep_of_raft_finds_figure_8_and_the_early_reply(design):
    recorded = detection_of(design)
    seeds = [recorded.seeds[0]]
    scenario = offers("agreement/raft")[recorded.sweep_for(seeds[0])]
    failure = sweep(scenario, seeds, parameters={"design": design}).first
    assert failure is not None and failure.invariant in recorded.violated
    assert sweep(scenario, seeds).holds


@pytest.mark.extended
@pytest.mark.skipif(not hasattr(os, "fork"), reason="the measurement forks")
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork:DeprecationWarning")
def test_an_interrupted_measurement_continues_to_the_recorded_result():
    key = "minimal_naive.RepliesBeforeCommit"
    part = measure("agreement/raft", key, Budget(seeds=2, seconds=60), None)
    assert part.runs == 2
    whole = measure("agreement/raft", key, Budget(seeds=200, seconds=60), part)
    assert whole == detection_of(minimal_naive.RepliesBeforeCommit)


@pytest.mark.extended
@pytest.mark.skipif(not hasattr(os, "fork"), reason="the measurement forks")
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork:DeprecationWarning")
@pytest.mark.parametrize(
    ("chapter", "key"),
    [
        ("storage/time_series", "naive.LengthOverflow"),  # Has no instance.
        ("agreement/replicated_kv", "naive.NoDeduplication"),  # Is wrapped.
        ("operations/delayed_tasks", "naive.OneShotTimer"),  # Replaces a component.
        ("dataflow/stream_processing", "naive.PublishesAtOnce"),  # Shows other state.
        ("replication/crdts", "naive.UnionSet"),  # Is not a subclass.
        ("storage/search", "minimal_naive.one_page_each"),  # Is a function.
    ],
)
def test_a_design_takes_effect_however_the_scenario_uses_its_class(chapter, key):
    recorded = recorded_detections(chapter)[key]
    seed = recorded.seeds[0]
    just_before = Detection(recorded.sweeps, runs=seed)
    assert measure(chapter, key, Budget(seed + 1, 60), just_before).seeds == (seed,)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.skipif(not hasattr(os, "fork"), reason="the measurement forks")
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork:DeprecationWarning")
@pytest.mark.parametrize("chapter", chapters())
def test_the_last_recorded_seed_still_finds_each_design(chapter):
    for key, recorded in recorded_detections(chapter).items():
        for seed in recorded.seeds[-1:]:
            just_before = Detection(recorded.sweeps, seed, ignored=recorded.ignored)
            found = measure(chapter, key, Budget(seed + 1, 60), just_before).seeds
            assert found, f"{key}: run make detection ONLY={chapter} FRESH=1"


def test_a_page_shows_the_rate_and_admits_a_miss():
    first = COUNTEREXAMPLES[0]
    assert str(detection_of(first.naive)) in wrong_designs([first]).html()
    assert str(Detection(("three",), runs=200)) == "missed in 200 runs"
    assert str(Detection(())) == "not covered"


@pytest.mark.parametrize("count", range(1, 13))
def test_each_sweep_has_one_turn_in_every_round(count):
    result = Detection(tuple(ascii_lowercase[:count]))
    for first in range(0, 200, count):
        turns = map(result.sweep_for, range(first, first + count))
        assert tuple(sorted(turns)) == result.sweeps


@pytest.mark.parametrize("count", range(2, 13))
def test_each_sweep_gets_every_setting_that_it_chooses_by_seed(count):
    result = Detection(tuple(ascii_lowercase[:count]))
    turns = [result.sweep_for(seed) for seed in range(100 * count)]
    for settings in range(2, 9):
        tried = {(name, seed % settings) for seed, name in enumerate(turns)}
        assert len(tried) == count * settings


class Server(Node):
    watched = ("total",)

    def start(self):
        self.total = 0
        self.after(0.1, self.add)

    def add(self):
        self.total += 1


class AddsTwice(Server):
    def add(self):
        self.total += 2


class Crashes(Server):
    def add(self):
        raise KeyError("the scenario lacks something that this design needs")


class ForgetsToReset(Server):
    def reset(self):
        pass


def TotalIsRight(sim):
    return sim.node("server").total == 1


def StaysAtZero(state):
    return state["server"].total == 0


def HasTheExactClass(sim):
    return type(sim.node("server")) is Server


def one_server(seed, invariants=()):
    sim = Simulation(seed, invariants=invariants)
    sim.add("server", Server)
    return sim


def measured(monkeypatch, naive, symptom, check=TotalIsRight):
    design = Design(naive, Server, frozenset([symptom]))
    sweeps = {"only": Sweep(one_server, 1.0, check)}
    monkeypatch.setattr(measuring, "designs", lambda chapter: {"key": design})
    monkeypatch.setattr(measuring, "offers", lambda chapter: sweeps)
    return measure("part/chapter", "key", Budget(seeds=3, seconds=60), None)


@pytest.mark.skipif(not hasattr(os, "fork"), reason="the measurement forks")
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork:DeprecationWarning")
class TestWhatCountsAsFound:
    def test_a_symptom_counts(self, monkeypatch):
        assert measured(monkeypatch, AddsTwice, "TotalIsRight").seeds == (0, 1, 2)

    def test_another_check_does_not(self, monkeypatch):
        result = measured(monkeypatch, AddsTwice, "AtMostOnce")
        assert result == Detection(("only",), runs=3, ignored=("TotalIsRight",))

    def test_a_crash_counts_only_if_it_is_a_symptom(self, monkeypatch):
        result = measured(monkeypatch, Crashes, "TotalIsRight")
        assert result == Detection((), ignored=("KeyError",))
        assert measured(monkeypatch, Crashes, "KeyError").seeds == (0, 1, 2)

    def test_a_failure_that_the_control_shares_is_an_error(self, monkeypatch):
        with pytest.raises(ValueError, match="even without the mistake"):
            measured(monkeypatch, AddsTwice, "HasTheExactClass", HasTheExactClass)

    def test_a_mistake_that_the_workload_never_reaches_is_missed(self, monkeypatch):
        result = measured(monkeypatch, ForgetsToReset, "TotalIsRight")
        assert str(result) == "missed in 3 runs"


def test_an_unrelated_failure_does_not_hide_a_symptom():
    parameters = {"invariants": [StaysAtZero]}
    failing = Sweep(one_server, 1.0, lambda sim: False, parameters)
    symptom, others = find_symptom(failing, 0, frozenset(["<lambda>"]))
    assert symptom == "<lambda>"
    assert [each.name for each in others] == ["StaysAtZero"]
