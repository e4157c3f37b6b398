"""*Test my edit* says no more than its runs have shown."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import replace
from importlib import import_module
from itertools import count
from random import Random
from typing import Any
from unittest.mock import patch

import pytest

from lessons.check import Delivers, SimulationCheck, Sweep, input_sweep, invariant
from lessons.classroom import EditReport, check_edit, edit_search
from lessons.classroom.names import name_conflicts
from lessons.sim import Simulation
from tests.edits import edited, report_on

CHECKS = "lessons.agreement.raft.study.checks"


def server() -> Any:
    return import_module("lessons.minimal.raft").RaftServer


def cluster(seed: int) -> Simulation:
    sim = Simulation(seed)
    sim.add(["n1", "n2", "n3"], server())
    return sim


def Elects(sim: Simulation) -> str | None:
    """A leader is elected."""
    return None if vars(sim.node("n1"))["leader"] else "n1 knows no leader"


@invariant("Every number is small.")
def Small(rng: Random) -> str:
    return "7 is too large"


ELECTION = Sweep(cluster, 1.0, Elects)


def report(
    new: str,
    *sweeps: Sweep,
    scripts: Sequence[Any] = (),
    compared: bool = False,
    **options: Any,
) -> EditReport:
    """Replace Raft's comparison of logs, and test it with only these checks.

    If ``compared``, the book's code gets the same checks.
    """
    with edited("raft", "RaftServer.is_up_to_date", "theirs >= ours", new):
        # These copies of the modules are discarded with the edit.
        scenarios = vars(import_module(f"{CHECKS}.scenarios"))
        cases = vars(import_module(f"{CHECKS}.counterexamples"))
        cases["COUNTEREXAMPLES"] = [
            replace(cases["COUNTEREXAMPLES"][0], correct=server(), check=script)
            for script in scripts
        ]
        scenarios["SWEEPS"] = {f"s{n}": each for n, each in enumerate(sweeps)}
        scenarios["LISTING_SWEEPS"] = dict.fromkeys(scenarios["SWEEPS"], 2)
        declared = cases | scenarios
        same = patch.object(edit_search, "declaration", lambda *at: declared[at[2]])
        with same if compared else nullcontext():
            return check_edit("raft", **options)


def test_a_pass_names_its_runs_and_properties(
    capsys: pytest.CaptureFixture[str],
) -> None:
    text = report("print('mine') or True", ELECTION, effort=3).text()
    assert "in 6 runs with your version of `RaftServer.is_up_to_date`" in text
    assert "Properties checked: Elects." in text
    assert "no proof" in text
    printed = capsys.readouterr().out
    assert "Run 1 of 6" in printed
    assert "mine" not in printed


def test_an_edit_may_write_to_standard_output() -> None:
    assert (
        report("__import__('sys').stdout.write('x') > 0", ELECTION).outcome == "passed"
    )


def test_lost_progress_is_described_and_played() -> None:
    found = report("False", ELECTION, compared=True)
    assert "had not happened after 1 s: “A leader is elected.”" in found.text()
    assert "violat" not in found.text()
    assert found.explanation and "receives RequestVote" in found.explanation.situation
    assert found.failing_run
    scene = found.failing_run.scene
    (flagged,) = [mark for mark in scene.marks_of(0) if mark.flag]
    assert scene.opens_at == (0, flagged.event)
    assert "A leader is elected" in scene.marks_of(0)[-1].text
    assert not scene.traces[0].violation


def test_a_failing_input_outranks_an_earlier_stall() -> None:
    found = report("False", ELECTION, input_sweep(Small))
    assert found.sentences[0] == "Small is violated: 7 is too large."
    assert "“Every number is small.”" in found.body()
    assert found.player() is None


def test_a_short_input_of_a_scripted_case_is_shown() -> None:
    found = report_on("crdts", "LWWRegister.merge", ", write.writer", "")
    assert "for the input `LWWRegister(value='Dinner', time=2," in found.text()


def test_an_observer_does_not_hide_the_line_of_an_exception() -> None:
    read = ("RegisterClient.read", "await self.store(newest)")
    with edited("quorums", *read, "await self.gather(None, None, None)"):
        assert "in `read`, at `await self.gather(" in check_edit("quorums").text()


def test_a_field_is_not_confused_with_the_index_of_a_list_or_an_event() -> None:
    with edited("clocks", "VectorClock", "self.index", "self.position"):
        assert not name_conflicts("foundations/clocks").renamed


def test_an_exception_shows_its_line_and_the_run_so_far() -> None:
    found = report("1 / 0", ELECTION)
    assert found.outcome == "raised"
    assert "in `is_up_to_date`, at `return 1 / 0`" in found.text()
    assert "The run up to" in found.html()


@pytest.mark.parametrize(
    ("new", "expected"),
    [
        ("__import__('sys').exit()", ".exit()` (SystemExit"),
        ("self.after(0.1, lambda: (yield))", "The simulator stopped a run"),
    ],
)
def test_other_mistakes_of_a_node_are_reported(new: str, expected: str) -> None:
    found = report(new, ELECTION)
    assert found.outcome == "raised"
    assert expected in found.text()


def test_a_violation_that_does_not_recur_is_still_shown() -> None:
    calls = count()

    @invariant("The first run fails.")
    def Lucky(sim: Simulation) -> str | None:
        return None if next(calls) else "it is the first run"

    found = report("True", Sweep(cluster, 1.0, Lucky))
    assert found.outcome == "violated" and found.player()
    assert "The same seed then gave another result" in found.text()


def test_a_script_that_does_not_fit_is_left_out() -> None:
    script = SimulationCheck(lambda design: design.missing, until=1.0)
    found = report("True", ELECTION, scripts=[script])
    assert found.outcome == "passed"
    assert "Left out: 1 run whose script" in found.text()


def test_a_new_method_that_nothing_calls_is_not_tested() -> None:
    found = report("theirs >= ours\n\n    def mine(self):\n        1 / 0", ELECTION)
    assert found.outcome == "untested"
    assert "calls `RaftServer.mine`.\nThe rest of the listing passed 2" in found.text()


@pytest.mark.extended
def test_a_run_without_an_end_is_cut_short() -> None:
    assert "kept repeating events" in report("True", Sweep(cluster)).text()


@pytest.mark.parametrize(
    ("sweeps", "why"),
    [
        ([], "runs the listing"),
        ([Sweep(cluster, 0.001)], "calls `RaftServer.is_up_to_date`"),
        ([ELECTION, Sweep(cluster, 1.0, lambda sim: sim.missing)], "no longer fits"),
    ],
)
def test_checks_that_do_not_run_are_no_pass(sweeps: list[Sweep], why: str) -> None:
    found = report("True", *sweeps)
    assert found.text().startswith("Could not test your edit")
    assert why in found.text()


@pytest.mark.parametrize("chapter", ["rft", "user_service", "last_ticket"])
def test_invalid_arguments_are_named(chapter: str) -> None:
    with pytest.raises(ValueError, match="chapter is"):
        check_edit(chapter)
    with pytest.raises(ValueError, match="effort is 0"):
        check_edit("raft", effort=0)


def test_a_run_without_faults_or_results_is_told_by_its_requests() -> None:
    player = report_on("clocks", "Branch", "if sender in ", "if ").failing_run
    assert player
    assert any("pay" in mark.text for mark in player.scene.marks)


@pytest.mark.extended
def test_a_long_failing_run_gives_way_to_a_short_one() -> None:
    def build(seed: int) -> Simulation:
        @invariant("No server is down.")
        def AllUp(state: Any) -> bool:
            return all(node.up for node in state.values())

        sim = cluster(seed)
        sim.set_invariants([AllUp])
        sim.run(0.5 if seed else 20.0)  # Shrinking cannot shorten this part.
        sim.at(sim.now + 0.1).crash("n1")
        return sim

    found = report("True", Sweep(build, 30.0))
    assert found.name == "AllUp" and "seed 1" in found.text()
    assert found.failing_run
    assert len(found.failing_run.scene.traces[0]) < 500


def test_a_property_that_saw_nothing_is_not_listed() -> None:
    def Blind(sim: Simulation) -> bool:
        return not sim.state.watching("lost")

    found = report("True", Sweep(cluster, 1.0, [Blind, Elects]))
    assert "Properties checked: Elects." in found.text()
    assert "<code>Elects</code>: A leader is elected." in found.body()


@pytest.mark.extended
def test_a_long_stall_is_explained_and_shown_only_in_part() -> None:
    found = report("False", Sweep(cluster, 20.0, Elects), compared=True)
    assert found.explanation and found.failing_run
    scene = found.failing_run.scene
    assert max(map(len, scene.traces)) < 400
    assert "up to 20.000 s, is not shown" in scene.marks_of(0)[-1].text


def test_an_exception_comes_with_what_its_run_has_printed() -> None:
    found = report("print('<mine>') + 1", ELECTION)
    assert "your code printed:</p><pre>&lt;mine&gt;</pre>" in found.body()


@pytest.mark.extended
def test_a_storm_of_events_and_an_idle_system_are_explained(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(edit_search, "EVENT_LIMIT", 400)
    sweep = Sweep(cluster, 0.5, work=Delivers("AppendEntries"))
    edits = {
        "EndlessRun": "bool(self.every(0.0001, self.persist))",
        "DoesWork": "False",
    }
    for name, new in edits.items():
        found = report(new, sweep, compared=True)
        assert found.name == name and found.explanation and found.failing_run
