"""Wait for a test's child processes, but never for ever."""

from __future__ import annotations

import subprocess
from typing import Any

#: Seconds that a command may run. It is generous, for busy machines.
COMMAND_TIMEOUT = 800


def stop_process(process: subprocess.Popen[Any], grace: float = 60) -> None:
    """Ask a process to exit, and kill it if it has not after ``grace`` seconds."""
    process.terminate()
    try:
        process.communicate(timeout=grace)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait(COMMAND_TIMEOUT)
