"""Invalid settings are rejected with an error that names the setting."""

from __future__ import annotations

from math import inf
from typing import Any

import pytest

from lessons.agreement.raft import Raft, RaftConfig
from lessons.node import MAX_MESSAGE_SIZE


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("heartbeat_interval", 0.0),
        ("election_timeout", (0.05, 0.3)),
        ("election_timeout", (0.3, 0.15)),
        ("election_timeout", (0.15, inf)),
        ("max_batch_bytes", 0),
        ("max_batch_bytes", MAX_MESSAGE_SIZE),
        ("max_batch_entries", 2.5),
        ("max_batch_entries", True),
        ("max_batch_entries", 0),
        ("max_inflight", 0),
        ("compact_after", 0),
        ("compact_size", 0),
        ("chunk_size", -1),
        ("chunk_size", MAX_MESSAGE_SIZE),
        ("max_clock_drift", 1.0),
        ("max_clock_drift", -0.1),
        ("max_clock_drift", "0.1"),
        ("election_timeout", 0.3),
        ("election_timeout", ("1", "2")),
        ("election_timeout", (1, 2, 3)),
        ("lease", "no"),
    ],
    ids=str,
)
def test_a_setting_out_of_range_is_rejected(name: str, value: Any) -> None:
    with pytest.raises(ValueError) as error:
        RaftConfig(**{name: value})
    assert f"{name} is {value!r}: it must be" in str(error.value)


def test_leases_require_check_quorum() -> None:
    with pytest.raises(ValueError, match="lease requires check_quorum"):
        RaftConfig(lease=True, check_quorum=False)


def test_duplicate_voters_are_rejected() -> None:
    with pytest.raises(ValueError, match="free of duplicates"):
        Raft(voters=("n1", "n2", "n1"))


@pytest.mark.parametrize("name", ["voters", "machine", "options"])
@pytest.mark.parametrize("value", ["n1", 3, (1, 2), {"lease": True}], ids=str)
def test_an_argument_of_the_wrong_type_is_named(name: str, value: Any) -> None:
    with pytest.raises(ValueError, match=f"{name} is .*: it must be"):
        Raft(**{name: value})


@pytest.mark.parametrize("command", [5, None, b"x=1"])
def test_a_command_must_be_a_string(command: Any) -> None:
    with pytest.raises(ValueError, match=r"command is .*: it must be a string"):
        Raft().propose(command)
