"""Browser tests are retried, but not other tests, incomplete runs or mass failures."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.processes import COMMAND_TIMEOUT
from tests.second_try import MAX_FILES
from tests.source import ROOT

PLUGINS = [
    "--disable-plugin-autoload",
    "--assert=plain",
    "-pxdist",
    "-phypothesispytest",
    "-pconftest",
]
PASSING = "def test(): pass"
BROWSER = "import pytest\n@pytest.fixture\ndef browser(): pass\n"
TIMEOUT = BROWSER + "def test(browser): raise TimeoutError"
VIOLATION = "def test(): assert not ['a write is lost']"
PROPERTY = BROWSER + (
    "from hypothesis import given, strategies\n@given(strategies.booleans())\ndef "
    "test(browser, it): assert it"
)
CASES = {
    "timeout": ([PASSING, TIMEOUT], ["-n1"], "test_1.py\n"),
    "violation": ([TIMEOUT, VIOLATION], ["-n1"], ""),
    "property": ([PROPERTY], [], ""),
    "not imported": ([TIMEOUT, "import nothing"], ["-n1"], ""),
    "cut short": ([TIMEOUT, PASSING], ["-x"], ""),
    "many": ([TIMEOUT] * (MAX_FILES + 1), [], ""),
}


@pytest.mark.extended
@pytest.mark.parametrize(("sources", "options", "listed"), CASES.values(), ids=CASES)
def test_only_failures_that_load_may_have_caused_are_retried(
    tmp_path: Path, sources: list[str], options: list[str], listed: str
) -> None:
    for number, source in enumerate(sources):
        (tmp_path / f"test_{number}.py").write_text(source)
    listing = tmp_path / "again"
    listing.touch()
    variables = {"PYTHONPATH": str(ROOT), "LESSONS_ONLY": "", "PYTEST_ADDOPTS": ""}
    command = [
        sys.executable,
        "-m",
        "pytest",
        *PLUGINS,
        f"--second-try={listing}",
        *options,
    ]
    done = subprocess.run(
        command,
        cwd=tmp_path,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert done.returncode == 1 and " failed" in done.stdout, done
    assert listing.read_text() == listed
