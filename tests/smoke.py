"""Do what a reader does first, on any platform: python -m tests.smoke [NOTEBOOK ...]

Each notebook runs in a real kernel, alone in an empty folder. Its outputs are not
compared, because other versions of the libraries may be installed.
"""

import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import nbformat
from nbclient import NotebookClient

from tests.projects.mistakes.mistake import changed_reference
from tools import server
from tools.notebooks.kernels import reserved_ports

ROOT = Path(__file__).resolve().parents[1]
NOTEBOOKS = (
    "agreement/raft",
    "partitioning/hash_ring",
    "replication/crdts",
    "tutorial",
)
TIMEOUT = 900  # Seconds for one cell or command.
PRINTS = r"""
import sys
for stream in (sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__):
    print("\u2192 \ud800", file=stream, flush=True)
"""


def run_notebook(name: str, folder: Path) -> None:
    """Run all cells, and raise the error of the first one that fails."""
    path = shutil.copy(ROOT / "notebooks" / f"{name}.ipynb", folder)
    notebook = nbformat.read(path, as_version=4)
    client = NotebookClient(
        notebook, config=reserved_ports(), timeout=TIMEOUT, startup_timeout=TIMEOUT
    )
    client.execute(cwd=str(folder))


def expect(command: str, folder: Path, code: int, words: str = "") -> None:
    """Run a ``lessons`` command, and check its exit code and output."""
    done = subprocess.run(
        [sys.executable, "-m", "lessons", *command.split()],
        cwd=folder,
        capture_output=True,
        timeout=TIMEOUT,
    )
    output = (done.stdout + done.stderr).decode(errors="replace")
    assert done.returncode == code and words in output, (done.returncode, output)
    print(f"lessons {command}: ok {words}", flush=True)


def run_commands(folder: Path) -> None:
    """Check a skeleton, a solution that never returns, and a correct one to grade."""
    expect("project start raft", folder, 0)
    expect("project check raft", folder, 1, "NotImplementedError")
    solution = folder / "raft" / "solution.py"
    endless = {"self.term += 1": "while True: abs(0)"}
    solution.write_text(changed_reference("raft", endless), encoding="utf8")
    expect("project check raft", folder, 1, "EndlessLoop")
    solution.write_text(changed_reference("raft", {}), encoding="utf8")
    expect("project check raft --stage 1", folder, 0)
    noisy = changed_reference("raft", {}) + PRINTS
    solution.write_text(noisy, encoding="utf8")
    shutil.copytree(solution.parent, folder / "submissions" / "alice")
    grade = "project grade submissions/* --stages 1 --csv raft-1.csv"
    expect(grade, folder, 0, "Stage 1: passed")  # No shell expands the wildcard.
    if sys.platform == "win32":
        expect("cluster raft", folder, 2, "WSL")


def start_two_servers(folder: Path) -> None:
    """Check that a second ``make book`` avoids the port of the first."""
    with server.server(None, folder) as first, server.server(None, folder) as second:
        assert first.server_port != second.server_port


def main(names: list[str]) -> None:
    """Run the named notebooks or, by default, the main ones and a project."""
    for name in names or NOTEBOOKS:
        with TemporaryDirectory(ignore_cleanup_errors=True) as folder:
            run_notebook(name, Path(folder))
        print(f"{name}: ok", flush=True)
    if not names:
        with TemporaryDirectory() as folder:
            start_two_servers(Path(folder))
            run_commands(Path(folder))


if __name__ == "__main__":
    main(sys.argv[1:])
