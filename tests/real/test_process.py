"""A server process: its log, signals and startup errors."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from lessons.real import PortTaken, Process, ServerFailed
from tests.processes import COMMAND_TIMEOUT
from tests.real.parents import STUBBORN

ProcessFactory = Callable[..., Process]


@pytest.fixture
def python(tmp_path: Path) -> Iterator[ProcessFactory]:
    """A factory for Python processes that are ready once they print "now ready"."""
    made = []

    def make(program: str, **options: str) -> Process:
        made.append(
            Process(
                "server",
                [sys.executable, "-c", program],
                tmp_path,
                ready="now ready",
                **options,
            )
        )
        return made[-1]

    yield make
    for each in made:
        each.kill()


def test_a_server_is_ready_when_its_log_says_so(python: ProcessFactory) -> None:
    server = python(STUBBORN)
    assert (
        not server.alive
        and server.pid == 0
        and server.output == ""
        and repr(server) == "server (not running)"
    )
    server.start()
    assert (
        server.alive
        and server.output == "now ready\n"
        and repr(server) == "server (running)"
    )


def test_a_running_server_cannot_be_started_again(python: ProcessFactory) -> None:
    server = python(STUBBORN)
    server.start()
    with pytest.raises(ValueError, match="name is 'server': it is already running"):
        server.launch()


def test_an_early_exit_is_reported_with_the_end_of_the_log(
    python: ProcessFactory,
) -> None:
    with pytest.raises(
        ServerFailed, match=r"server exited\. Its log ends with: no space left"
    ):
        python("print('no space left')").start()


def test_an_empty_log_is_reported(python: ProcessFactory) -> None:
    with pytest.raises(ServerFailed, match=r"server exited\. Its log ends with: none"):
        python("").start()


def test_a_missing_executable_is_reported(tmp_path: Path) -> None:
    with pytest.raises(ServerFailed, match="FileNotFoundError"):
        Process(
            "server", [str(tmp_path / "nothing")], tmp_path, ready="now ready"
        ).start()


def test_a_port_that_is_taken_has_its_own_error(python: ProcessFactory) -> None:
    with pytest.raises(PortTaken, match="Address already in use"):
        python("print('bind: Address already in use')").start()


def test_waiting_for_readiness_times_out(python: ProcessFactory) -> None:
    server = python("import signal; print('loading', flush=True); signal.pause()")
    server.launch()
    with pytest.raises(
        ServerFailed, match=r"server is not ready after 0\.3 s: loading"
    ):
        server.wait(timeout=0.3)


def test_log_output_from_before_a_restart_is_ignored(
    python: ProcessFactory, tmp_path: Path
) -> None:
    server = python(
        # One write, so that the server cannot be stopped before it ends the line.
        f"import os; restarted = os.path.exists({str(tmp_path / 'x')!r}); "
        r"os.write(1, b'late\n' if restarted else b'now ready\n')"
    )
    server.start()
    server.stop()
    (tmp_path / "x").touch()
    with pytest.raises(ServerFailed, match="log ends with: late"):
        server.start()
    assert (tmp_path / "server.log").read_text() == "now ready\nlate\n"


def test_a_server_that_ignores_sigterm_is_killed(
    python: ProcessFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("lessons.real.process.GRACE", 0.1)
    server = python(STUBBORN)
    server.start()
    server.stop()
    assert not server.alive


def test_a_paused_server_is_alive_and_can_be_stopped(python: ProcessFactory) -> None:
    server = python("import signal; print('now ready', flush=True); signal.pause()")
    server.start()
    server.pause()
    assert server.alive
    server.stop()
    assert not server.alive


def test_signalling_a_stopped_server_has_no_effect(python: ProcessFactory) -> None:
    server = python(STUBBORN)
    server.kill()
    server.pause()
    server.stop()
    assert not server.alive


def test_run_returns_the_exit_code_or_times_out(python: ProcessFactory) -> None:
    assert python("").run() == 0
    assert python("raise SystemExit(3)").run() == 3
    with pytest.raises(ServerFailed, match=r"server has not ended after 0\.2 s"):
        python(STUBBORN).run(timeout=0.2)


def test_server_settings_in_the_environment_are_not_inherited(
    python: ProcessFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("PGDATA", "ETCD_DATA_DIR", "VALKEY_URL"):
        monkeypatch.setenv(name, "/elsewhere")
    monkeypatch.setenv("HOME", "/mine")
    server = python(
        "import os; print(sorted(k for k, v in os.environ.items() if v in "
        "('/elsewhere', '/mine')))"
    )
    with pytest.raises(ServerFailed, match=r"\['HOME'\]"):
        server.start()


@pytest.mark.skipif(
    not hasattr(os, "getuid") or os.getuid() != 0, reason="only root can give up root"
)
def test_root_privileges_are_dropped(tmp_path: Path) -> None:
    server = Process(
        "server",
        ["/bin/sh", "-c", "id -u; id -G; echo done"],
        tmp_path,
        ready="done",
        user="nobody",
    )
    server.start()
    assert "0" not in server.output.split()
    assert (
        server.output.split()[0]
        == subprocess.check_output(
            ["id", "-u", "nobody"], text=True, timeout=COMMAND_TIMEOUT
        ).strip()
    )
