"""Every stage rejects the skeleton and the classic mistakes, and accepts solutions."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from importlib import import_module
from pathlib import Path
from random import Random
from typing import Any

import pytest

from lessons.projects.crdt.properties import Convergence
from lessons.projects.folder import source
from lessons.projects.model import Step, Trial
from lessons.projects.progress import QuietRun
from lessons.projects.project import NAMES, Stage, find, statement, summary
from lessons.projects.raft.models import Voting
from lessons.projects.raft.properties import Failover
from lessons.projects.raft.situations import LaggingFollower
from lessons.projects.report import page, report
from lessons.projects.runner import (
    broken_rule,
    explained,
    failing_trial,
    first_failure,
    quiet_run,
    shrunk,
    stage_failure,
    stalled_situation,
)
from lessons.projects.slips import GENERAL_RULES
from tests.effort import FURTHER, LONG, long_unless, one_in
from tests.projects.mistakes.mistake import (
    Mistake,
    changed_listing,
    changed_reference,
    changed_second,
    load,
)
from tests.projects.mistakes.raft_designs import (
    DESIGNS,
    QUEUES_REQUESTS,
    one_in_flight,
    pre_vote,
)
from tests.source import ROOT

STAGES = [
    (name, number) for name in NAMES for number in range(1, len(find(name).stages) + 1)
]
RULES = r"The checks also test th\w+ rules?:\n\n(.*?)(?:\n\n|\Z)"
#: A bug for each situation that is not the first check to catch any.
ALSO_CAUGHT = {
    "FirstElection": "uses a fixed election timeout",
    "RestartedMajority": "does not count its own copy",
    "SnapshotFromNewLeader": "sends each snapshot only once",
    "RestartFromSnapshots": "does not compare the term of the previous entry",
    "RestartedGroup": "keeps to the replica that has answered its appends",
    "MoveWithoutClients": "keeps calling a group that has left",
    "InheritedTransfer": "deletes a shard without the log",
    "InterruptedVote": "does not repeat an outcome",
    "LoneSetEdits": "sends each delta only once",
    "NoCirculation": "buffers deltas that change nothing",
    "RemovalInWholeState": "assumes after a restart that all deltas were sent",
    "LoneKeystrokes": "does not pass on received deltas",
    "InheritedRecord": "keeps fetching from the first leader",
    "RestartedBrokers": "keeps fetching from the first leader",
}


def declared(name: str) -> Any:
    return import_module(f"tests.projects.mistakes.{name}")


def stall(name: str, stage: Stage, solution: Any) -> Any:
    """Test progress with a few losses or, in the long run, with all and more seeds."""
    if not LONG:
        stage = replace(stage, losses=min(stage.losses, 3))
    seeds = range(3 if LONG else 1)
    runs = (stalled_situation(find(name), stage, solution, seed) for seed in seeds)
    return next(filter(None, runs), None)


def mistakes() -> Iterator[Any]:
    for name in NAMES:
        for mistake in declared(name).MISTAKES:
            yield pytest.param(name, mistake, id=f"{name}: {mistake.name}")


def planted() -> Iterator[Any]:
    """Yield all planted bugs. The regular run samples the first for each rule."""
    for name in NAMES:
        lists = re.findall(RULES, source(name, "README.md"), re.DOTALL)
        untested = set(re.findall(r"^- \*\*(\w+)", "\n".join(lists), re.MULTILINE))
        assert untested
        for bug in declared(name).PLANTED:
            mark = pytest.mark.extended if bug.caught_by in untested else FURTHER
            untested.discard(bug.caught_by)
            yield pytest.param(name, bug, id=f"{name}: {bug.name}", marks=mark)
        assert not untested, "each rule needs a planted bug that breaks it"


def variations() -> Iterator[Any]:
    """Yield all designs. Only the long run has those aimed at Raft's referee."""
    rows = [(name, *row) for name in NAMES for row in declared(name).VARIATIONS.items()]
    for name, title, changes in sorted(rows, key=lambda row: row[1] in DESIGNS):
        marks = long_unless(title not in DESIGNS)
        yield pytest.param(name, changes, id=f"{name}: {title}", marks=marks)


@pytest.mark.parametrize("name", NAMES)
def test_the_specification_names_every_stage_rule_and_property(name: str) -> None:
    project, text = find(name), source(name, "README.md")
    assert text.startswith(f"# {project.title}\n")
    introduction, *sections = re.split(r"^## Stage ", text, flags=re.MULTILINE)
    assert len(sections) == len(project.stages)
    for number, stage in enumerate(project.stages, start=1):
        assert sections[number - 1].startswith(f"{number}: {stage.title}\n")
        assert stage.seeds >= len(stage.scenarios)
        for rule in (*stage.rules, *stage.situations):
            stated = f"**{rule.__name__}.** {summary(rule)}"
            assert stated in " ".join(sections[number - 1].split())
        so_far = introduction + "".join(sections[:number])
        for scenario in stage.scenarios:
            for check in scenario.properties:
                assert f"**{check.__name__}" in so_far


@pytest.mark.parametrize(("name", "number"), STAGES)
def test_the_skeleton_fails(name: str, number: int, tmp_path: Path) -> None:
    skeleton = load(name, source(name, "skeleton.py"), tmp_path)
    failed = first_failure(find(name).stages[number - 1], skeleton, [0])
    assert failed is not None
    assert failed.name == "NotImplementedError"


@pytest.mark.extended
@pytest.mark.parametrize(("name", "number"), STAGES)
@pytest.mark.parametrize(
    "text", one_in(2, [changed_reference, changed_second]), ids=["reference", "second"]
)
def test_both_solutions_pass(name: str, number: int, text: Any, tmp_path: Path) -> None:
    stage = find(name).stages[number - 1]
    solution = load(name, text(name, {}), tmp_path)
    seeds = range(stage.seeds if LONG else 2 * len(stage.scenarios))
    failed = broken_rule(find(name), stage.rules, solution)
    trials = find(name).trials(number)[:: 1 if LONG else 7]
    failed = failed or failing_trial(trials, solution) or stall(name, stage, solution)
    failed = failed or first_failure(stage, solution, seeds)
    assert failed is None, failed.reason


@pytest.mark.extended
@pytest.mark.parametrize(("name", "changes"), one_in(6, variations()))
def test_a_different_correct_design_passes(
    name: str, changes: dict[str, str], tmp_path: Path
) -> None:
    solution = load(name, changed_reference(name, changes), tmp_path)
    for number, stage in enumerate(find(name).stages, start=1):
        trials = find(name).trials(number)[:: 1 if LONG else 19]
        seeds = range(stage.seeds if LONG else len(stage.scenarios))
        failed = broken_rule(find(name), stage.rules, solution)
        failed = failed or failing_trial(trials, solution)
        failed = failed or stall(name, stage, solution)
        failed = failed or first_failure(stage, solution, seeds)
        assert failed is None, failed.reason


@pytest.mark.extended
@pytest.mark.parametrize("seed", range(60 if LONG else 6))
def test_rafts_scripts_accept_any_legal_constants(seed: int, tmp_path: Path) -> None:
    rng = Random(seed)

    def between(low: float, high: float) -> float:
        return rng.choice([low, high, rng.uniform(low, high)])

    shortest = between(0.15, 0.45)
    timing = {
        "(0.2, 0.4)": f"({shortest}, {between(shortest + 0.15, 0.6)})",
        "= 0.075": f"= {between(0.05, 0.1)}",
    }
    for design in (
        one_in_flight(lease=between(0.15, shortest), timeout=between(0.1, 1.0)),
        pre_vote(tick=between(0.01, 0.1)),
    ):
        solution = load("raft", changed_reference("raft", timing | design), tmp_path)
        for stage in find("raft").stages:
            failed = broken_rule(find("raft"), stage.rules, solution)
            assert failed is None, failed.reason


@pytest.mark.extended
@pytest.mark.parametrize("shortest", [0.2, 0.3, 0.4])
def test_a_situation_outlasts_a_row_of_split_votes(
    shortest: float, tmp_path: Path
) -> None:
    # All servers tick together, so these timeouts give only two moments to stand.
    timing = {"(0.2, 0.4)": f"({shortest}, {shortest + 0.15})"}
    solution = load("raft", changed_reference("raft", timing | pre_vote(0.1)), tmp_path)
    for seed in range(100 if LONG else 10):
        run = QuietRun(LaggingFollower, None, seed)
        _, failed = quiet_run(find("raft"), run, solution)
        assert failed is None, failed.reason


@pytest.mark.extended
def test_only_a_random_timeout_ends_the_split_votes(tmp_path: Path) -> None:
    text = changed_reference("raft", {"(0.2, 0.4)": "(0.3, 0.3)"})
    project = find("raft")
    assert stalled_situation(project, project.stages[0], load("raft", text, tmp_path))


@pytest.mark.extended
def test_a_raft_response_may_overtake_a_queued_request(tmp_path: Path) -> None:
    solution = load("raft", changed_reference("raft", QUEUES_REQUESTS), tmp_path)
    trials = (Trial(Voting, 3, n, (Step("stay_silent", n),)) for n in range(100))
    failed = failing_trial(trials, solution)
    assert failed is None, failed.reason


@pytest.mark.extended
@pytest.mark.parametrize("name", one_in(len(NAMES), NAMES))
def test_the_chapters_listing_passes_the_stages_that_it_covers(
    name: str, tmp_path: Path
) -> None:
    listing = declared(name).LISTING
    solution = load(name, changed_listing(listing), tmp_path)
    for number in listing.stages if LONG else listing.stages[-1:]:
        stage = find(name).stages[number - 1]
        seeds = range(stage.seeds if LONG else len(stage.scenarios))
        failed = stage_failure(find(name), number, solution, seeds)
        assert failed is None, report(failed, number)


@pytest.mark.extended
@pytest.mark.parametrize(("name", "mistake"), one_in(4, mistakes()))
def test_a_classic_mistake_is_caught(
    name: str, mistake: Mistake, tmp_path: Path
) -> None:
    stage = find(name).stages[mistake.stage - 1]
    solution = load(name, changed_reference(name, mistake.changes), tmp_path)
    seeds = [*range(mistake.seed, stage.seeds), *range(mistake.seed)]
    failures = (first_failure(stage, solution, [seed]) for seed in seeds)
    failed = next(each for each in failures if each and each.name == mistake.caught_by)
    if LONG or mistake is declared(name).MISTAKES[0]:  # Shrinking is slow.
        small = shrunk(failed, solution)
        assert small.repeatable and small.name == failed.name


@pytest.mark.extended
def test_a_shortened_run_need_not_terminate(tmp_path: Path) -> None:
    in_order = "next(votes[change.participant]) for change in changes"
    changes = {in_order: "n for bank in sorted(votes) for n in votes[bank]"}
    solution = load("commit", changed_second("commit", changes), tmp_path)
    failed = first_failure(find("commit").stages[0], solution, range(30))
    assert failed is not None
    small = shrunk(failed, solution)
    assert small.name == failed.name == "StrictSerializability"
    assert small.case is not None and len(small.case.actions or ()) == 1


@pytest.mark.parametrize(("name", "bug"), one_in(5, planted()))
def test_a_planted_bug_is_named_and_drawn_by_its_stage(
    name: str, bug: Mistake, tmp_path: Path
) -> None:
    project = find(name)
    stage = project.stages[bug.stage - 1]
    solution = load(name, changed_second(name, bug.changes), tmp_path)
    failed = stage_failure(project, bug.stage, solution, range(stage.seeds))
    assert failed is not None
    found = failed.name
    if failed.case is None or LONG:  # Shrinking a random run is slow.
        failed = shrunk(failed, solution)
    assert failed.name == found
    text = report(explained(project, failed, solution, may_rerun=False), bug.stage)
    assert f" {bug.caught_by}. " in text or f"--rule {bug.caught_by}" in text
    assert page(failed, project, bug.stage)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("name", "bug"),
    one_in(
        5,
        [
            pytest.param(name, bug, id=f"{name}: {bug.name}")
            for name in NAMES
            for bug in getattr(declared(name), "SUBTLE", ())
        ],
    ),
)
def test_a_subtle_bug_is_caught(name: str, bug: Mistake, tmp_path: Path) -> None:
    project = find(name)
    solution = load(name, changed_reference(name, bug.changes), tmp_path)
    seeds = range(project.stages[bug.stage - 1].seeds)
    failed = stage_failure(project, bug.stage, solution, seeds)
    assert failed is not None and failed.name == bug.caught_by
    assert page(failed, project, bug.stage)


@pytest.mark.extended
@pytest.mark.long
@pytest.mark.parametrize("name", [name for name in NAMES if name != "lsm"])
def test_every_situation_catches_a_bug(name: str, tmp_path: Path) -> None:
    project, lists = find(name), declared(name)
    bugs = [*lists.PLANTED, *lists.MISTAKES, *getattr(lists, "SUBTLE", ())]
    tested_above = {bug.caught_by for bug in bugs}
    for stage in project.stages:
        for situation in stage.situations:
            title = situation.__name__
            if title in tested_above:
                continue
            bug = next(each for each in bugs if each.name == ALSO_CAUGHT[title])
            changed = changed_second if bug in lists.PLANTED else changed_reference
            solution = load(name, changed(name, bug.changes), tmp_path)
            alone = replace(stage, situations=[situation])
            failed = stalled_situation(project, alone, solution)
            assert failed is not None and failed.name in (title, "Linearizability")


@pytest.mark.parametrize("name", NAMES)
def test_the_models_require_only_rules_of_the_specification(name: str) -> None:
    for path in (ROOT / "src/lessons/projects" / name).glob("*.py"):
        text = path.read_text(encoding="utf-8")
        if "ensure(" in text:
            for rule in re.findall(r'"((?:[A-Z][a-z]+){2,})"', text):
                assert rule in GENERAL_RULES or statement(find(name).models[0], rule)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("timeouts", "holds"), [("(0.585, 0.6)", True), ("(0.2, 0.4)", False)]
)
def test_only_split_votes_excuse_a_slow_failover(
    timeouts: str, holds: bool, tmp_path: Path
) -> None:
    # These timeouts make votes split repeatedly. The other servers never stand again.
    changes = {"(0.2, 0.4)": timeouts}
    if not holds:
        changes["self.term += 1"] = "if self.leader: return\n        self.term += 1"
    solution = load("raft", changed_reference("raft", changes), tmp_path)
    scenario = replace(find("raft").stages[0].scenario(0), properties=[Failover])
    failed = first_failure(Stage("Elections", [scenario], 1), solution, range(12))
    assert (failed is None) == holds


@pytest.mark.parametrize("name", NAMES)
def test_every_stage_has_a_classic_mistake(name: str) -> None:
    covered = {mistake.stage for mistake in declared(name).MISTAKES}
    assert covered == set(range(1, len(find(name).stages) + 1))


def test_diverging_sets_are_reported_by_their_difference(tmp_path: Path) -> None:
    changes = {
        "{entry.element for entry in self.state.entries}": (
            "{entry.element for entry in self.state.entries} | {self.name}"
        )
    }
    solution = load("crdt", changed_reference("crdt", changes), tmp_path)
    scenario = replace(find("crdt").stages[1].scenario(0), properties=[Convergence])
    failed = first_failure(Stage("Sets", [scenario], seeds=1), solution, [0])
    assert failed is not None
    assert "d2 has ['d2'] in addition to the shared elements" in failed.reason


@pytest.mark.parametrize(
    ("changes", "advice"),
    [
        ({"self.every(": "self.after("}, "No timer of d1 has fired"),
        ({"self.number += 1": "self.deltas = {}"}, "has sent nothing to d2"),
        ({"self.absorb(gossip.state)": "pass"}, "does d2 join it?"),
    ],
)
def test_a_report_says_how_far_an_edit_has_got(
    changes: dict[str, str], advice: str, tmp_path: Path
) -> None:
    solution = load("crdt", changed_second("crdt", changes), tmp_path)
    failed = stage_failure(find("crdt"), 1, solution, [])
    assert failed is not None and advice in failed.reason
