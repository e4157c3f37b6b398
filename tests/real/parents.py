"""Helpers for testing what happens to a server when its parent process is killed."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import takewhile
from pathlib import Path

from lessons.real import eventually
from lessons.real.launcher import start_time
from tests.source import SRC

# A server that reports that it is ready, and ignores SIGTERM.
STUBBORN = (
    "import signal; signal.signal(signal.SIGTERM, signal.SIG_IGN); print('now ready', "
    "flush=True); signal.pause()"
)


@contextmanager
def parent(
    program: str, folder: Path, **environment: str
) -> Iterator[tuple[subprocess.Popen[str], list[str]]]:
    """Run ``program`` in a process that then waits. Yield it and its output lines.

    The process uses ``folder`` as its temporary directory, and is killed on exit.
    """
    settings = {
        **os.environ,
        "PYTHONPATH": str(SRC),
        "TMPDIR": str(folder),
        **environment,
    }
    waiting = f"{program}\nprint('*', flush=True)\nsys.stdin.read()\n"
    command = [sys.executable, "-c", "import sys\n" + waiting]
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=settings
    ) as process:
        assert process.stdout is not None
        try:
            yield process, list(takewhile(lambda line: line != "*\n", process.stdout))
        finally:
            process.kill()


def gone(pid: int) -> bool:
    """Return whether a process exits within 20 seconds."""
    try:
        return eventually(lambda: start_time(pid) == "", timeout=20)
    except TimeoutError:
        return False


def still_there(pid: int, born: str) -> bool:
    """Return whether a process is still alive once a signal has had time to arrive."""
    end = time.monotonic() + 0.2
    while time.monotonic() < end and start_time(pid) == born:
        os.sched_yield()
    return start_time(pid) == born
