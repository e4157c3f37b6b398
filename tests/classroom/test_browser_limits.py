"""In JupyterLite, a cell that a browser cannot run is skipped with a notice."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.processes import COMMAND_TIMEOUT

PROGRAM = """
import sys
from IPython.core.interactiveshell import InteractiveShell
from lessons.classroom.stopped import handle_errors

class Shell(InteractiveShell):
    def _showtraceback(self, kind, error, lines):
        print("Traceback:", kind.__name__)

shell = Shell.instance()
handle_errors(shell, in_browser=True)
sys.modules["numpy"] = None
for cell in ["import numpy; a = 1", "b = a", "b", "misspelt", "import nunpy"]:
    shell.run_cell(cell, store_history=True)
"""


@pytest.mark.extended
def test_unsupported_cells_are_skipped_but_mistakes_are_reported(
    tmp_path: Path,
) -> None:
    environment = {**os.environ, "IPYTHONDIR": str(tmp_path)}
    output = subprocess.check_output(
        [sys.executable, "-c", PROGRAM],
        text=True,
        env=environment,
        timeout=COMMAND_TIMEOUT,
    )
    assert [line for line in output.splitlines() if ":" in line] == [
        "Skipped: this cell needs numpy, which Python in a browser does not have.",
        "Skipped: this cell needs 'a' from a cell that was skipped.",
        "Skipped: this cell needs 'b' from a cell that was skipped.",
        "Traceback: NameError",
        "Traceback: ModuleNotFoundError",
    ]
