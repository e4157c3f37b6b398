"""Kernels get reserved ports, and one that cannot start says why."""

import json
import os
import subprocess
import sys
from pathlib import Path

import nbformat
import pytest

from lessons.ports import PORTS
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT, SRC
from tools.notebooks.execute import execute

pytestmark = pytest.mark.extended

CELL = f"""
from ipykernel import get_connection_info
info = get_connection_info(unpack=True)
ports = [value for key, value in info.items() if key.endswith("_port")]
assert len(ports) == 5 and all(port in {PORTS} for port in ports), ports
"""
NOTEBOOK = nbformat.v4.new_notebook(
    cells=[nbformat.v4.new_code_cell(CELL, execution_count=1)]
)


def nbval(folder: Path, *options: str) -> str:
    nbformat.write(NOTEBOOK, folder / "ports.ipynb")
    path = os.pathsep.join([str(SRC), str(ROOT)])
    variables = {"PYTHONPATH": path, "JUPYTER_PATH": str(folder), "LESSONS_ONLY": ""}
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-pconftest", *options],
        cwd=folder,
        env=os.environ | variables,
        capture_output=True,
        text=True,
        timeout=COMMAND_TIMEOUT,
    ).stdout


@pytest.mark.parametrize("options", ["--nbval --nbval-current-env", "--nbval-lax"])
def test_nbval_uses_reserved_ports(tmp_path: Path, options: str) -> None:
    assert "1 passed" in nbval(tmp_path, *options.split())


def test_storing_outputs_uses_reserved_ports(tmp_path: Path) -> None:
    execute(NOTEBOOK, tmp_path)


def test_a_kernel_that_dies_while_starting_shows_its_error(tmp_path: Path) -> None:
    argv = [sys.executable, "-c", "print(1 / 0)"]
    spec = tmp_path / "kernels" / "dying" / "kernel.json"
    spec.parent.mkdir(parents=True)
    spec.write_text(json.dumps({"argv": argv, "display_name": "Dying"}))
    output = nbval(tmp_path, "--nbval", "--nbval-kernel-name=dying")
    assert "ZeroDivisionError" in output and "1 error" in output
    assert len(output.splitlines()) < 100
