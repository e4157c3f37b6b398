"""The JavaScript passes ESLint and Prettier. The first run installs them from npm."""

import subprocess
import sys

from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT


def test_the_javascript_passes_the_linter() -> None:
    command = [sys.executable, "-m", "tools.lint"]
    done = subprocess.run(
        command, cwd=ROOT, capture_output=True, text=True, timeout=COMMAND_TIMEOUT
    )
    assert done.returncode == 0, done.stdout + done.stderr
