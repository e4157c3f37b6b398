"""An experiment on availability in a partition."""

from __future__ import annotations

from lessons.agreement.replicated_kv import KVClient, KVServer
from lessons.node import Client, OutcomeUnknown, Rejected
from lessons.operations.service_registry import Instance, Registry, RegistryClient
from lessons.sim import Simulation

NAMES = ("r1", "r2", "r3")


class Newcomer(Client):
    """Registers during a partition, and records the time at which it succeeds."""

    watched = ("registered_at",)
    registered_at: float | None = None

    async def session(self) -> None:
        """Register once the partition has begun."""
        await self.sleep(5.0)
        await RegistryClient(self, NAMES).register(
            Instance("shop", self.name, self.name)
        )
        self.registered_at = self.monotonic


class StoreNewcomer(KVClient):
    """Registers in a Raft-based store instead, as a key with a lease."""

    watched = ("registered_at",)
    registered_at: float | None = None

    async def session(self) -> None:
        """Keep trying to register once the partition has begun."""
        await self.sleep(5.0)
        while self.registered_at is None:
            try:
                await self.put(f"shop/{self.name}", "up", lease=await self.grant(30.0))
                self.registered_at = self.monotonic
            except (Rejected, OutcomeUnknown):
                await self.sleep(1.0)


def newcomers(store: bool) -> list[str]:
    """Report whether the minority and majority sides of a partition can register."""
    sim = Simulation(1)
    if store:
        sim.add(NAMES, KVServer, voters=NAMES)
        sim.add(("alice", "bob"), StoreNewcomer, servers=NAMES)
    else:
        sim.add(NAMES, Registry, replicas=NAMES)
        sim.add(("alice", "bob"), Newcomer)
    sim.at(4.0).partition(["r1", "alice"], ["r2", "r3", "bob"])
    sim.at(34.0).heal()
    sim.run(34.0)
    return [
        "registered" if sim.state[name].registered_at else "unavailable"
        for name in ("alice", "bob")
    ]
