"""An exception is reported at the reader's line, and a hidden name is never blamed."""

from __future__ import annotations

import inspect
from importlib import import_module
from typing import Any

import pytest

from lessons.chapters import chapters, declaration, listing_module
from lessons.check.sweeps.case import Case
from lessons.classroom import check_edit, stopped
from lessons.classroom.blame import listing_line
from lessons.classroom.editing import versions
from lessons.classroom.listing_function import ListingFunction
from lessons.classroom.names import name_conflicts
from lessons.classroom.returns import ForgottenReturn, guard_returns
from lessons.classroom.sections import every_name, selected_text
from lessons.lab import edits
from lessons.sim import Simulation
from tests.edits import edited
from tests.effort import sampled

RAFT = "agreement/raft"
COMPARISON = (RAFT, "RaftServer.is_up_to_date", "theirs >= ours")


def error_of_raft(**names: object) -> BaseException:
    vars(import_module("lessons.minimal.raft")).update(names)
    observation = import_module("lessons.agreement.raft.study.checks.observation")
    sim = Simulation(0)
    sim.add(["n1", "n2", "n3"], observation.WatchedServer)
    with pytest.raises(Exception, match=r".") as raised:
        sim.run(1)
    return raised.value


def test_a_slip_is_reported_at_its_line_even_if_an_observer_raises() -> None:
    with edited(*COMPARISON, "observe(self)"):
        study: dict[str, Any] = {"__name__": "lessons.agreement.raft.study.view"}
        error = error_of_raft(observe=eval("lambda node: node.missing", study))
        assert listing_line(error) == "in `is_up_to_date`, at `return observe(self)`"


def test_an_error_in_an_unchanged_function_names_the_changed_call() -> None:
    with edited(*COMPARISON, "self.replicate(None)"):
        line = listing_line(error_of_raft())
    assert line.startswith("in `replicate`, at")
    assert line.endswith("call in `is_up_to_date`, at `return self.replicate(None)`")


def test_a_function_without_source_is_blamed_wherever_its_file_is() -> None:
    cell: dict[str, Any] = {"__name__": "__main__"}
    exec(compile("def mine(): 1 / 0", "my/study/cell.py", "exec"), cell)
    with edited(*COMPARISON, "mine()"):
        assert listing_line(error_of_raft(mine=cell["mine"])) == "in `mine`"


def test_a_forgotten_return_is_reported_at_its_line() -> None:
    with edited(*COMPARISON[:2], "return theirs", "theirs"):
        error = error_of_raft()
        assert listing_line(error) == "in `is_up_to_date`, at `theirs >= ours`"
    assert "needs `return`" in str(error)


@pytest.mark.parametrize(
    ("annotation", "body", "is_forgotten"),
    [
        ("int", "abs(x)", True),
        ("int", "if x: return 1", True),
        ("int | None", "abs(x)", True),
        ("int | None", "if x: return 1\n x + 1", True),
        ("int | None", "if x: return 1", False),
        ("Maybe", "if x: return 1", False),
        ("bool", "if x: return True", False),
        ("'Iterator[int]'", "yield x", False),
        ("None", "abs(x)", False),
    ],
)
def test_only_a_function_that_promises_a_result_must_return_one(
    annotation: str, body: str, is_forgotten: bool
) -> None:
    source = f"Maybe = int | None\ndef f(x) -> {annotation}:\n {body}\nlist(f(0) or ())"
    exec(compile(guard_returns(source, source, ""), "", "exec"), {})
    code = compile(guard_returns(source, "", ""), "", "exec")
    if is_forgotten:
        with pytest.raises(ForgottenReturn):
            exec(code, {})
    else:
        exec(code, {})


def test_cells_labs_and_the_search_ask_for_another_name() -> None:
    with edited(*COMPARISON[:2], "return", "self.voters = []; return"):
        error = error_of_raft()
        report = check_edit(RAFT)
        assert "`voters`, so choose another" in str(stopped.explain(error))
        assert "“voters”, so choose another" in edits.explain(error, RAFT)["advice"]
    assert report.outcome == "untested"
    assert "`voters`, so choose another" in report.text()


def test_a_new_parameter_of_an_observed_method_is_not_blamed() -> None:
    with edited("cache", "CacheAsideClient.read", "key: str", "key: str, tries=3"):
        assert "observe `read`, so keep its parameters" in check_edit("cache").text()


@pytest.mark.extended
def test_a_written_function_is_treated_like_an_edit() -> None:
    def clashes(node: Any, *arguments: object) -> None:
        node.voters = arguments

    with ListingFunction(RAFT, "RaftServer.on_append_entries").replaced_by(clashes):
        assert "`voters`, so choose another" in check_edit(RAFT).text()
    merge = ListingFunction("replication/crdts", "ORSet.merge")
    with merge.replaced_by(lambda self, other: None):
        assert check_edit("crdts").name == "ForgottenReturn"


def test_a_name_that_only_the_lab_uses_does_not_concern_the_search() -> None:
    import_module("lessons.agreement.raft.study.lab")
    with edited(RAFT, "RaftServer", "replicate(", "update("):
        assert name_conflicts(RAFT).renamed == {"replicate"}
        assert not name_conflicts(RAFT, only_checks=True).renamed


@pytest.mark.extended
@pytest.mark.parametrize("chapter", sampled(chapters(), [RAFT, "agreement/locks"]))
def test_every_name_that_a_sweep_adds_to_a_node_is_a_clash(chapter: str) -> None:
    source, _ = versions(chapter)
    sweeps = declaration(chapter, "checks.scenarios", "SWEEPS")
    hidden: dict[type, set[str]] = {}
    for name in declaration(chapter, "checks.scenarios", "LISTING_SWEEPS") or ():
        for kind in Case(sweeps[name], 0).build().kinds.values():
            for base in kind.__mro__:
                if inspect.getmodule(base) is import_module(listing_module(chapter)):
                    added = set(dir(kind)) - set(dir(base)) - every_name(source)
                    hidden.setdefault(base, set()).update(added)
                    break
    for base, names in hidden.items():
        names = {name for name in names if not name.startswith("_")}
        text = selected_text(source, base.__name__)
        fields = "".join(f"\n    {name} = 0" for name in names)
        with edited(chapter, base.__name__, text, text + fields):
            assert name_conflicts(chapter, only_checks=True).clashing == names
