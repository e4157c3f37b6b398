"""*Test my edit* rejects a listing with a generated mistake, unless it is harmless."""

import os
from pathlib import Path

import pytest

from lessons.chapters import chapters
from lessons.check.scripted_peers import Scripted
from lessons.classroom.editing import versions
from lessons.classroom.sections import functions
from lessons.minimal import paxos
from lessons.sim import DiskModel
from tools.mutation import listings, runner
from tools.mutation.__main__ import harmless

EXPLAINED = {kind: harmless(kind) for kind in listings.KINDS}
SOURCE = """
def hook():
    "Does nothing."
def double(x):
    if x is None:
        return
    return 2 * x
"""


def test_each_omission_is_made_alone() -> None:
    hook, double = functions(SOURCE).values()
    assert not list(listings.omissions(hook))
    found = {name: " ".join(code.split()) for name, code in listings.omissions(double)}
    assert found == {
        "is empty": "def double(x): pass",
        "drops `return`": "def double(x): if x is None: pass return 2 * x",
        "drops `return 2 * x`": "def double(x): if x is None: return 2 * x",
    }


def test_each_operand_of_a_condition_is_dropped_alone() -> None:
    (loop,) = functions("def loop():\n while a and (b or c): x = d or e").values()
    tests = [code.splitlines()[1].strip() for _, code in listings.operands(loop)]
    assert tests == ["while b or c:", "while a:", "while a and c:", "while a and b:"]


def test_a_sync_in_a_helper_moves_behind_the_reply() -> None:
    source, _ = versions("agreement/paxos")
    ((_, code),) = listings.syncs(functions(source)["Acceptor.on_prepare"], source)
    names = dict(vars(paxos))
    exec(code, names)
    early = type("Early", (paxos.Acceptor,), {"on_prepare": names["on_prepare"]})
    for kind in (paxos.Acceptor, early):
        run = Scripted(kind, disk=DiskModel(sync=1.0), learners=())
        assert bool(run.send(paxos.Prepare(7))) == (kind is early)
        run.wait(2.0)
        run.cut_power()
        assert run.node.promised == 7


@pytest.mark.extended
@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.filterwarnings("ignore:.*multi-threaded.*fork:DeprecationWarning")
@pytest.mark.parametrize(
    ("kind", "chapter", "words"),
    [
        ("syncs", "agreement/paxos", "on_prepare"),
        ("syncs", "agreement/raft", "vote sends before `self.persist"),
        ("syncs", "replication/quorums", "on_store"),
        ("operands", "operations/delayed_tasks", "task.token"),
    ],
)
def test_a_mistake_that_a_chapter_warns_of_is_found(
    kind: str, chapter: str, words: str
) -> None:
    (mutant,) = (each for each in listings.mutants(kind, chapter) if words in each.name)
    assert str(runner.in_child(mutant)).startswith("violated")


@pytest.mark.extended
@pytest.mark.long
@pytest.mark.skipif(not hasattr(os, "fork"), reason="needs fork")
@pytest.mark.parametrize("chapter", chapters())
@pytest.mark.parametrize("kind", listings.KINDS)
def test_every_mutant_is_found_or_explained(
    kind: str, chapter: str, tmp_path: Path
) -> None:
    explained = EXPLAINED[kind].get(chapter, {})
    found = listings.results(kind, chapter, explained, tmp_path / "record.json")
    assert {name for name, failure in found.items() if not failure} == set(explained)
