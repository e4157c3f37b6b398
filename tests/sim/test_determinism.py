"""Golden runs are byte-identical across hash seeds and Python versions.

``python -m tests.sim.golden_runs --write`` regenerates the stored transcripts when a
change is meant to alter the runs.
"""

from __future__ import annotations

import os
import subprocess
import sys
from functools import cache
from pathlib import Path

import pytest

from lessons.sim.fault_spec import FAULTS
from lessons.trace import Faulted, Trace, TraceEvent
from tests.processes import COMMAND_TIMEOUT
from tests.sim.golden_runs import GOLDEN, GOLDEN_RUNS, golden_output
from tests.source import ROOT, SRC

OTHER_PYTHONS = ("3.11", "3.12", "3.13")


@cache
def trace_of(name: str) -> Trace:
    return GOLDEN_RUNS[name]()


@pytest.mark.parametrize("name", GOLDEN_RUNS)
def test_a_golden_run_matches_its_stored_transcript(name: str) -> None:
    kept = (GOLDEN / f"{name}.txt").read_text(encoding="utf8")
    lines, expected = trace_of(name).lines(), kept.splitlines()
    for number, (line, old) in enumerate(zip(lines, expected, strict=False)):
        assert line == old, f"event {number} of {name} is not what it was"
    assert len(lines) == len(expected)


def test_golden_files_and_golden_runs_correspond() -> None:
    assert {path.stem for path in GOLDEN.glob("*.txt")} == set(GOLDEN_RUNS)


def test_the_golden_runs_cover_every_kind_of_event_and_fault() -> None:
    events = [event for name in GOLDEN_RUNS for event in trace_of(name)]
    assert {type(event).__name__ for event in events} == {
        kind.__name__ for kind in TraceEvent.__subclasses__()
    }
    assert {event.name for event in events if isinstance(event, Faulted)} == {
        *FAULTS,
        "sync_failed",
    }
    fates = {
        fate
        for event in events
        if isinstance(event, Faulted)
        for fate in event.effect.get("writes", ())
    }
    assert fates == {"kept", "lost", "torn"}


@cache
def output_in_process() -> str:
    """Return the output of all golden runs in this process."""
    return "".join(f"# {name}\n{golden_output(name)}\n" for name in GOLDEN_RUNS)


def output_in_subprocess(python: str, hash_seed: str) -> str:
    """Return the output of all golden runs in a subprocess."""
    environment = {
        **os.environ,
        "PYTHONPATH": os.pathsep.join([str(SRC), str(ROOT)]),
        "PYTHONHASHSEED": hash_seed,
    }
    command = [python, "-m", "tests.sim.golden_runs"]
    done = subprocess.run(
        command,
        cwd=ROOT,
        env=environment,
        capture_output=True,
        encoding="utf8",
        check=False,
        timeout=COMMAND_TIMEOUT,
    )
    assert done.returncode == 0, done.stderr[-1500:]
    return done.stdout


@pytest.mark.extended
@pytest.mark.parametrize("hash_seed", ["0", "1", "4242"])
def test_golden_runs_do_not_depend_on_the_hash_seed(hash_seed: str) -> None:
    assert output_in_subprocess(sys.executable, hash_seed) == output_in_process()


def interpreter(version: str) -> str | None:
    """Find this version of Python on PATH or in pyenv, or return None."""
    installed = Path.home().glob(f".pyenv/versions/{version}.*/bin/python")
    for candidate in [f"python{version}", *map(str, installed)]:
        if is_python(candidate, version):
            return candidate
    return None


def is_python(command: str, version: str) -> bool:
    try:
        said = subprocess.run(
            [command, "-V"],
            capture_output=True,
            text=True,
            check=False,
            timeout=COMMAND_TIMEOUT,
        )
    except OSError:
        return False
    return said.returncode == 0 and said.stdout.startswith(f"Python {version}.")


@pytest.mark.extended
@pytest.mark.parametrize("version", OTHER_PYTHONS)
def test_golden_runs_are_the_same_on_every_python_version(version: str) -> None:
    python = interpreter(version)
    if python is None:
        pytest.skip(
            f"there is no Python {version} here: install one to compare the runs of "
            "both"
        )
    assert output_in_subprocess(python, "random") == output_in_process()
