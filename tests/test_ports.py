"""A port reserved for a server stays free until that server binds it.

Otherwise a proxy could take the port first, and one node would answer for another.
"""

from __future__ import annotations

import socket
import subprocess
import sys

import pytest

from lessons import ports
from lessons.ports import LOOPBACK, free_ports
from tests.processes import COMMAND_TIMEOUT


def test_reserved_ports_are_not_assigned_as_ephemeral_ports() -> None:
    chosen = set(free_ports(50))
    assert len(chosen) == 50
    for _ in range(5000):
        with socket.create_server((LOOPBACK, 0)) as other:
            assert other.getsockname()[1] not in chosen


def test_another_process_does_not_get_a_reserved_port() -> None:
    (port,) = free_ports(1)
    program = f"from lessons import ports; print(ports._reserve({port}))"
    assert (
        subprocess.check_output(
            [sys.executable, "-c", program], text=True, timeout=COMMAND_TIMEOUT
        )
        == "False\n"
    )


def test_a_port_with_a_listener_is_not_free(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with socket.create_server((LOOPBACK, 0)) as server:
        monkeypatch.setattr(ports, "PORTS", [server.getsockname()[1]])
        with pytest.raises(OSError, match="count is 1, but only 0 ports"):
            free_ports(1)


def test_reservations_do_not_use_up_the_open_files() -> None:
    free_ports(ports.MAX_RESERVED + 1)
    assert len(ports._reserved) == ports.MAX_RESERVED
