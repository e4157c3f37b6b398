"""Tests, golden transcripts and chapters give identical results in Pyodide."""

from __future__ import annotations

import os

import pytest

from lessons.chapters import case_studies, chapters, full_name
from tests.effort import SHORT_ROUTE
from tests.page.chapters import compared
from tests.page.inside import AT_HOME, Inside

ONLY = [name for name in os.environ.get("LESSONS_ONLY", "").split() if full_name(name)]
# From "Break it" on, a chapter runs the same code under many seeds, which takes most of
# its time. That part runs in Pyodide only when the chapter is tested on its own.
UNTIL = None if ONLY else "## Break it"
OTHERS = [name for name in (*chapters(), *case_studies()) if name not in SHORT_ROUTE]
NOTEBOOKS = [
    pytest.param(SHORT_ROUTE, id="short route"),
    pytest.param(OTHERS, id="others", marks=pytest.mark.long),
]
# The golden transcripts cover every chapter.
TRANSCRIPTS = (
    "tests/sim/test_determinism.py",
    "tests/chapters/test_golden_runs.py",
    "tests/page/test_cells.py",
)
CORE = (
    "tests/node",
    "tests/trace",
    "tests/sim/test_clocks.py",
    "tests/sim/test_disk.py",
    "tests/sim/test_lifecycle.py",
    "tests/sim/test_network.py",
    "tests/sim/test_nemesis.py",
    "tests/sim/test_replay.py",
    "tests/replication/crdts/test_causal_broadcast.py",
    "tests/replication/crdts/test_gossip.py",
    "tests/partitioning/hash_ring/test_hashing.py",
    "tests/partitioning/hash_ring/test_scenarios.py",
)
# Pyodide has no subprocesses, and its event loop is already running.
UNSUPPORTED = (
    (
        "tests/node/test_workflows.py::test_awaiting_asyncio_sleep_is_rejected_even_inside_an_asyncio_loop"
    ),
    (
        "tests/node/test_runtime.py::test_a_real_node_that_catches_a_failed_sync_is_stopped"
    ),
    "tests/sim/test_determinism.py::test_golden_runs_do_not_depend_on_the_hash_seed",
    (
        "tests/partitioning/hash_ring/test_hashing.py::test_hashes_do_not_depend_on_the_hash_seed"
    ),
)
# Sweeps over many seeds add nothing to what the golden transcripts check here.
SWEEPS = ("under_random_faults", "under_every_kind_of_fault", "tombstones_are_purged")


@pytest.mark.parametrize(
    "files",
    [TRANSCRIPTS, pytest.param(CORE, marks=pytest.mark.long)],
    ids=["transcripts", "core"],
)
def test_the_core_and_its_transcripts_are_the_same_in_a_page(
    inside: Inside, files: tuple[str, ...]
) -> None:
    left_out = [f"--deselect={name}" for name in UNSUPPORTED]
    done = inside.pytest([*files, *left_out, "-k", f"not ({' or '.join(SWEEPS)})"])
    assert done.returncode == 0, f"{done.stdout[-3000:]}{done.stderr[-1000:]}"


@pytest.mark.parametrize(
    "names", [pytest.param(ONLY, id=" ".join(ONLY))] if ONLY else NOTEBOOKS
)
def test_chapters_give_the_stored_outputs_in_a_page(
    inside: Inside, names: tuple[str, ...]
) -> None:
    """All chapters share one Python, which starts and compiles the kit only once."""
    code = f"""
from pathlib import Path
from tests.page.chapters import differences
notebooks = [Path("notebooks", name + ".ipynb") for name in {names!r}]
found = [words for notebook in notebooks for words in await differences(notebook, {UNTIL!r})]
print("\\n".join(found))
len(found) > 0
"""  # noqa: E501
    done = inside.run(AT_HOME + code)
    assert done.returncode == 0, f"{done.stdout[-3000:]}{done.stderr[-1000:]}"


@pytest.mark.parametrize(
    ("name", "until"),
    [
        pytest.param(
            "tutorial", "## Step 9: Run it as processes", marks=pytest.mark.long
        ),
        ("own_notebook", "## A plot with matplotlib"),
    ],
)
def test_a_guide_runs_in_a_page_until_it_needs_more(
    inside: Inside, name: str, until: str
) -> None:
    code = f"""
from pathlib import Path
from tests.page.chapters import differences
found = await differences(Path("notebooks/{name}.ipynb"), {until!r})
print(*found)
len(found) > 0
"""
    done = inside.run(AT_HOME + code)
    assert done.returncode == 0, f"{done.stdout[-3000:]}{done.stderr[-1000:]}"


def test_a_standard_module_is_compiled_only_once(inside: Inside) -> None:
    done = inside.run(
        """
import sys
compiled = []
sys.addaudithook(lambda event, args: event == "compile" and compiled.append(args[1]))
import colorsys
print(compiled.count(colorsys.__file__))
0"""
    )
    assert done.stdout.strip() == "1", done.stderr


def test_the_methods_of_a_dataclass_are_compiled_only_once(inside: Inside) -> None:
    done = inside.run(
        """
import sys
from dataclasses import make_dataclass
compiled = []
sys.addaudithook(lambda event, args: event == "compile" and compiled.append(args[1]))
for name, default in [("x", 1), ("y", 2), ("x", 3)]:
    print(make_dataclass("A", [(name, int, default)], namespace={"__doc__": "A"})())
print(compiled.count("<string>"))
0"""
    )
    assert done.stdout.split() == ["A(x=1)", "A(y=2)", "A(x=3)", "2"], done.stderr


def test_saved_bytecode_is_ignored_if_it_is_stale_or_damaged(inside: Inside) -> None:
    done = inside.run(
        """
import os
from sitecustomize import NEW, compile_cached
exec(compile_cached("a.py", b"print(1)"))
exec(compile_cached("a.py", b"print(2)"))
for name in os.listdir(NEW):
    os.truncate(f"{NEW}/{name}", 20)
exec(compile_cached("a.py", b"print(2)"))
0"""
    )
    assert done.stdout.split() == ["1", "2", "2"], done.stderr


def test_the_comparison_detects_changed_outputs() -> None:
    stream = {"output_type": "stream", "text": "one\n"}
    result = {
        "output_type": "execute_result",
        "data": {"text/plain": "1", "text/html": "<b>1</b>"},
    }
    assert list(compared([stream, result], [stream, result])) == []
    other = {
        "output_type": "execute_result",
        "data": {"text/plain": "1", "text/html": "<b>2</b>"},
    }
    assert list(compared([stream, result], [stream, other])) == [
        "text/html has '<b>1</b>', stored is '<b>2</b>'"
    ]
    (words,) = compared([stream], [stream, result])
    assert words.startswith("gives ['stream']")
