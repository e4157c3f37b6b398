"""Scenarios and naive designs for the minimal registry."""

from __future__ import annotations

from collections.abc import Iterable
from math import inf
from typing import Any

from lessons.minimal import service_registry as minimal
from lessons.node import Client, Node, TimedOut, message
from lessons.operations.service_registry.study.checks.common import STEADY, shops
from lessons.operations.service_registry.study.checks.invariants import INVARIANTS
from lessons.operations.service_registry.study.checks.workload import Buy, Sold
from lessons.sim import Link, Simulation, observer


@observer
class WatchedRegistry(minimal.Registry):
    """The minimal registry, with the fields that pictures and invariants read."""

    watched = ("listed", "mode", "ages")
    mode = "ready"

    def start(self) -> None:
        super().start()
        self.last_heard: dict[str, float] = {}  # Kept after an eviction.
        self.withdrawn: set[str] = set()

    def on_register(self, sender: str, request: minimal.Register) -> None:
        self.withdrawn.discard(sender)
        self.last_heard[sender] = self.monotonic
        super().on_register(sender, request)

    def on_renew(self, sender: str, request: minimal.Renew) -> None:
        self.last_heard[sender] = self.monotonic
        super().on_renew(sender, request)

    def on_deregister(self, sender: str, request: minimal.Deregister) -> None:
        self.withdrawn.add(sender)
        super().on_deregister(sender, request)

    @property
    def listed(self) -> tuple[str, ...]:
        """The names of the listed instances."""
        return tuple(sorted(self.renewed_at))

    @property
    def ages(self) -> dict[str, int]:
        """Seconds since each last renewal, rounded down to a multiple of 5."""
        now = self.monotonic
        return {name: int(now - at) // 5 * 5 for name, at in self.renewed_at.items()}


class Registry(WatchedRegistry, minimal.SelfPreservingRegistry):
    """The self-preserving registry, with the same fields."""

    mass_expiry_seen = -inf  # When we last found too many expired leases to evict.

    def evict_expired(self) -> None:
        cutoff = self.monotonic - minimal.TTL
        expired = sum(time < cutoff for time in self.renewed_at.values())
        if not minimal.within_threshold(len(self.renewed_at), expired):
            self.mass_expiry_seen = self.monotonic
        super().evict_expired()


class Shop(minimal.Instance):
    """An instance that serves requests. Its number determines when it registers."""

    watched = ("has_database",)
    has_database = True

    def start(self) -> None:
        number = int(self.name.removeprefix("shop-"))
        self.after(1 + 1.5 * ((number - 1) % 6), super().start)

    def on_buy(self, sender: str, request: Buy) -> None:
        """Serve a request, or hang if the database is unreachable."""
        if self.has_database:
            self.reply(Sold())

    def healthy(self) -> bool:
        return self.has_database and super().healthy()

    def ask_toggle_database(self) -> None:
        """Lose the connection to the database, or regain it."""
        self.has_database = not self.has_database


@observer
class WatchedClient(minimal.DiscoveryClient):
    """The minimal client, with the fields that pictures and invariants read."""

    watched = ("listed", "lost")
    lost = 0

    @property
    def listed(self) -> tuple[str, ...]:
        """The cached addresses."""
        return tuple(self.lookup())


class Gateway(WatchedClient):
    """Sends a request every ``pause`` seconds. ``lost`` counts those that fail."""

    def __init__(self, registry: str, pause: float) -> None:
        super().__init__(registry)
        self.pause = pause
        self.served = 0
        self.served_by_retry = 0
        self.lost = 0

    async def session(self) -> None:
        self.spawn(self.send_requests())
        await super().session()

    async def send_requests(self) -> None:
        """Start a request at regular intervals, once the instances have registered."""
        await self.sleep(10.25)
        while True:
            self.spawn(self.forward())
            await self.sleep(self.pause)

    async def forward(self) -> None:
        """Try up to two different instances, chosen at random."""
        known = self.lookup()
        for attempt, address in enumerate(self.rng.sample(known, min(2, len(known)))):
            try:
                await self.call(address, Buy(), 0.25)
            except TimedOut:
                continue
            self.served += 1
            self.served_by_retry += attempt > 0
            return
        self.lost += 1


@message
class SetOverride:
    """Take an instance out of service, or put it back. An exercise handles this."""

    instance: str
    out: bool


class Operator(Client):
    """Sends overrides to the registry."""

    def ask_take_out(self, instance: str) -> None:
        """Take an instance out of service."""
        self.send("registry", SetOverride(instance, out=True))

    def ask_put_back(self, instance: str) -> None:
        """Return an instance to service."""
        self.send("registry", SetOverride(instance, out=False))


class NeverEvicts(WatchedRegistry):
    """Lists an instance until it deregisters."""

    def evict_expired(self) -> None:
        pass


class RegistersOnce(Shop):
    """Ignores the reply that it is unknown."""

    def on_unknown(self, sender: str, reply: minimal.Unknown) -> None:
        pass


class TrustsSnapshots(Gateway):
    """Replaces its cache with any snapshot, even an empty one."""

    def install(self, snapshot: minimal.Snapshot) -> None:
        super().install(snapshot)
        self.retained = set()  # Drops what a restarted registry has forgotten.


def cluster(
    design: type[Node] = Registry,
    instances: int = 6,
    *,
    seed: int | str = 1,
    pause: float = 5.0,
    network: Link = STEADY,
    invariants: Iterable[Any] = INVARIANTS,
) -> Simulation:
    """Build a registry, instances and a gateway. ``design`` replaces one of them."""
    if not issubclass(design, WatchedRegistry | Shop | Gateway):
        kinds = "WatchedRegistry, Shop or Gateway"
        raise TypeError(f"{design.__name__} must extend {kinds}")

    def chosen(default: type[Node]) -> type[Node]:
        return design if issubclass(design, default) else default

    sim = Simulation(seed, network=network, invariants=invariants)
    sim.add("registry", design if issubclass(design, WatchedRegistry) else Registry)
    sim.add(shops(instances), chosen(Shop), registry="registry")
    sim.add("gateway", chosen(Gateway), registry="registry", pause=pause)
    return sim
