"""Raft as real processes: ``lessons cluster raft --nodes 5``."""

from __future__ import annotations

from lessons.agreement.raft import Raft, RaftConfig
from lessons.agreement.raft.study.checks.workload import CommandWriter
from lessons.net import Cluster
from lessons.node import Node

COMMANDS = tuple(f"x={number}" for number in range(1, 11))
#: For the Raft groups within later chapters' clusters. With many processes on one
#: machine, the default timeouts would cause needless elections.
PROCESS_TIMEOUTS = RaftConfig(heartbeat_interval=0.1, election_timeout=(0.5, 1.0))


def server(name: str, names: tuple[str, ...]) -> Node:
    """Create one of the cluster's initial voters."""
    return Raft(voters=names)


def client(name: str, names: tuple[str, ...]) -> Node:
    """Create a client that proposes ten commands."""
    return CommandWriter(servers=names, commands=COMMANDS)


CLUSTER = Cluster(
    server,
    client,
    kinds=(Raft, CommandWriter),
    steady_client=lambda name, names: CommandWriter(names, COMMANDS[:1]),
)
