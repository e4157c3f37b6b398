"""The minimal tree behind a server, with random writes and power cuts."""

from __future__ import annotations

from lessons.minimal.storage_engine import LsmTree
from lessons.node import Node
from lessons.sim import Constant, DiskModel, Link, Simulation
from lessons.storage.storage_engine.server import (
    ReadRow,
    RowRead,
    RowsWritten,
    WriteRows,
)
from lessons.storage.storage_engine.study.checks.invariants import INVARIANTS
from lessons.storage.storage_engine.study.checks.workload import Writer
from lessons.storage.storage_engine.study.view import as_text

KEYS = "abcd"


class TreeServer(Node):
    """Serves one client, whose requests arrive in order."""

    watched = ("rows",)

    def start(self) -> None:
        self.tree = LsmTree(self.disk)

    @property
    def rows(self) -> dict[str, str]:
        """The value that a read of each key returns."""
        return {key: value for key in KEYS if (value := self.tree.get(key))}

    def on_write_rows(self, client: str, request: WriteRows) -> None:
        """Apply a batch, and acknowledge it."""
        self.tree.write(as_text(request.rows))
        self.reply(RowsWritten())

    def on_read_row(self, client: str, request: ReadRow) -> None:
        """Reply with the value of a key."""
        value = self.tree.get(request.key.decode())
        self.reply(RowRead(None if value is None else value.encode()))


def power_cuts(seed: int) -> Simulation:
    """Alice writes and deletes random keys, while the power fails at random times."""
    disk = DiskModel(sync=0.002)
    sim = Simulation(
        seed, network=Link(Constant(0.001)), disk=disk, invariants=INVARIANTS
    )
    rng = sim.world.rng_for("workload")
    batches = [
        {rng.choice(KEYS): rng.choice([None, str(n), str(n)])} for n in range(30)
    ]
    sim.add("db", TreeServer)
    sim.add("alice", Writer, batches=batches, timeout=0.02)
    for _ in range(6):
        sim.at(0.25 * rng.random()).restart("db")
    return sim
