"""A process that is stuck cannot hold up the tests."""

import signal
import subprocess
import sys

from tests.processes import stop_process

STUCK = """
import signal, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
print(flush=True)
time.sleep(60)
"""


def test_a_process_that_ignores_the_request_to_exit_is_killed() -> None:
    with subprocess.Popen(
        [sys.executable, "-c", STUCK], stdout=subprocess.PIPE
    ) as child:
        child.stdout.readline()
        stop_process(child, grace=0.1)
        assert child.returncode == -signal.SIGKILL
