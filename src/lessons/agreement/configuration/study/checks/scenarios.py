"""Scripted and randomised scenarios with a store, the service, users and proxies."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace
from random import Random

from lessons.agreement.configuration.errors import ConfigError
from lessons.agreement.configuration.messages import ConfigItem
from lessons.agreement.configuration.service import ConfigServer
from lessons.agreement.configuration.study import minimal_checks
from lessons.agreement.configuration.study.checks.invariants import INVARIANTS, settled
from lessons.agreement.configuration.study.checks.random_inputs import INPUT_SWEEP
from lessons.agreement.configuration.study.checks.workload import (
    ROOM,
    RULES,
    ConfigUser,
    Proxy,
)
from lessons.agreement.raft import RaftConfig
from lessons.agreement.replicated_kv import KVServer, Limits
from lessons.check import Changes, Sweep, with_mixin
from lessons.sim import Constant, DiskModel, Link, LogNormal, Nemesis, Simulation

STORE = ("n1", "n2", "n3")
SERVICES = ("c1", "c2")
TIMEOUTS = (0.11, 0.5, 0.9)  # seconds: so n1 leads first
GOOD, BAD = 120, 240  # rules
TRIAL = 2.0  # Virtual seconds with faults.
PACE: dict[str, float] = {"period": 0.5, "trial": 0.25}
NETWORK = Link(LogNormal(0.003, 0.5), loss=0.02, duplicate=0.02)
DISK = DiskModel(sync=0.001)
NEMESIS = Nemesis(every=0.5, duration=0.4)


class RoleOnlyServer(KVServer):
    """A store server that shows only its role in traces."""

    watched = ("role",)


def scripted(
    service: type[ConfigServer] = ConfigServer,
    users: tuple[str, ...] = ("alice",),
    store: tuple[str, ...] = STORE,
    services: tuple[str, ...] = SERVICES,
    seed: int = 1,
) -> Simulation:
    """Build a deterministic run in which n1 leads and messages take 5 ms.

    Configuration server i contacts store server i first.
    """
    sim = Simulation(seed, network=Link(Constant(0.005)), invariants=INVARIANTS)
    steady = RaftConfig(heartbeat_interval=0.1, pre_vote=False, check_quorum=False)
    for name, timeout in zip(store, TIMEOUTS, strict=False):
        sim.add(
            name,
            with_mixin(KVServer, RoleOnlyServer),
            voters=store,
            options=replace(steady, election_timeout=(timeout, timeout)),
        )
    for number, name in enumerate(services):
        sim.add(name, service, servers=store[number:] + store[:number], bake=0.4)
    sim.add(users, ConfigUser, services=services)
    return sim


def proxy_fleet(
    proxy: type[Proxy] = Proxy, count: int = 4, seed: int = 1
) -> Simulation:
    """Build a proxy fleet through which Alice reaches the service."""
    names = tuple(f"p{number + 1}" for number in range(count))
    sim = scripted(users=(), store=STORE[:1], services=SERVICES[:1], seed=seed)
    sim.add(names, proxy, services=SERVICES[:1], space=RULES[0], path=RULES[1], **PACE)
    sim.add("alice", ConfigUser, services=names)
    return sim


class Editor(ConfigUser):
    """Changes the proxy rules ``times`` times, sometimes to an oversized value."""

    watched = (*ConfigUser.watched, "left")

    def __init__(self, services: tuple[str, ...], salt: int | str, times: int) -> None:
        super().__init__(services)
        self.salt = salt
        self.times = times

    async def session(self) -> None:
        """Make each change, retrying while a rollout is in progress."""
        rng = Random(f"{self.salt}/{self.name}")
        self.left = self.times
        await self.ask_create(RULES[0], True)
        while self.left:
            bad = self.left < self.times and rng.random() < 0.4
            if bad:
                # Until some agent has reported, there are no waves to contain it.
                bad = bool((await self.config.steer(*RULES)).reports)
            await self.ask_set(*RULES, BAD if bad else rng.randrange(ROOM))
            await self.sleep(0.5 + rng.random())
            self.left -= "rollout in progress" not in self.last_outcome


class Reviewer(ConfigUser):
    """A watcher that compares each new version with the previous one that it read."""

    async def fetch(self, space: str, announced: ConfigItem) -> None:
        """Record both sides of the difference, for ``ImmutableVersions`` to check."""
        path = announced.path
        known = [each[2] for each in self.received if each[:2] == (space, path)]
        await super().fetch(space, announced)
        if not known or (space, path) != RULES:
            return
        old, new = known[-1], announced.version
        with suppress(ConfigError):
            for change in await self.reader.diff(space, path, old, new):
                for version, value in ((old, change.old), (new, change.new)):
                    self.received += ((space, path, version, json.dumps(value), ""),)


def trial(seed: int, times: int = 2, limits: Limits | None = None) -> Simulation:
    """Build a run with random faults, four proxies, an editor and a watcher."""
    sim = Simulation(seed, network=NETWORK, disk=DISK, invariants=INVARIANTS)
    # Most seeds use one store server, because replication has its own chapter.
    store = STORE if seed % 8 == 0 else STORE[:1]
    sim.add(store, with_mixin(KVServer, RoleOnlyServer), voters=store, limits=limits)
    sim.add(SERVICES, ConfigServer, servers=store, bake=0.3)
    proxies = [f"p{number + 1}" for number in range(4)]
    sim.add(
        proxies, Proxy, services=SERVICES, space=RULES[0], path=RULES[1], period=0.3
    )
    sim.add("alice", Editor, services=SERVICES, salt=seed, times=times)
    sim.add("eve", Reviewer, services=SERVICES)
    sim.at(0.1).ask("eve", "follow", [RULES[0]])
    # The services are clients of the store, which ``inject_random_faults`` spares.
    servers = (*store, *SERVICES, *proxies)
    sim.apply(NEMESIS.plan(sim.world.rng_for("nemesis"), servers, 0.0, TRIAL))
    return sim


def tenants(seed: int) -> Simulation:
    """Two users set, delete and read the same path, each in a private namespace."""
    users = ("alice", "bob")
    sim = scripted(users=users, store=STORE[:1], seed=seed)
    rng = sim.world.rng_for("requests")
    for user in users:
        sim.at(0.3).ask(user, "create", [user])
        for number in range(6):
            time = 0.6 + 0.2 * number + 0.1 * rng.random()
            if rng.random() < 0.3:
                sim.at(time).ask(user, "delete", [user, "/port"])
            else:
                sim.at(time).ask(user, "set", [user, "/port", number])
            sim.at(time + 0.15).ask(user, "read", [user, "/port"])
    sim.apply(NEMESIS.plan(rng, SERVICES, 0.6, TRIAL))
    return sim


def careless_edits(seed: int) -> Simulation:
    """Once the proxies are running, Alice publishes values without checking them."""
    rng = Random(seed)
    sim = proxy_fleet(count=rng.randint(2, 4), seed=seed)
    sim.at(0.36).ask("alice", "create", [RULES[0], True])
    sim.at(0.44).ask("alice", "set", [*RULES, GOOD])
    for _ in range(2):
        value = rng.randrange(2 * ROOM)
        sim.at(rng.uniform(1.6, 4.0)).ask("alice", "set", [*RULES, value])
    return sim


def lagging_store(seed: int) -> Simulation:
    """Bob follows the items that Alice sets, while links within the store fail."""
    sim = scripted(users=("alice", "bob"), seed=seed)
    rng = sim.world.rng_for("requests")
    sim.at(0.3).ask("alice", "create", ["shop", True])
    sim.at(0.6).ask("bob", "follow", ["shop"])
    for number in range(6):
        path = rng.choice(("/a", "/b"))
        sim.at(0.7 + 0.2 * number).ask("alice", "set", ["shop", path, number])
    nemesis = Nemesis(("partition", "one_way"), every=0.3, duration=0.3)
    sim.apply(nemesis.plan(rng, STORE, 0.6, TRIAL))
    return sim


SWEEPS = {
    "service": Sweep(trial, TRIAL, settled, name="service", aimed=True),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "tenants": Sweep(
        tenants, TRIAL + 0.5, name="tenants", aimed=True, work=Changes("received")
    ),
    "edits": Sweep(careless_edits, 4.5, settled, name="edits", work=Changes("running")),
    "inputs": INPUT_SWEEP,
    "lagging": Sweep(
        lagging_store,
        TRIAL,
        settled,
        name="lagging",
        aimed=True,
        work=Changes("received"),
    ),
    "calm": minimal_checks.CALM_SWEEP,
    "canary": minimal_checks.CANARY_SWEEP,
    "late_crashes": minimal_checks.TRIAL_SWEEP,
}
SWEEPS["minimal_syncs"] = SWEEPS["minimal"].crashing_before_sync("*")
LISTING_SWEEPS = {
    "minimal": 60,
    "calm": 5,
    "canary": 6,
    "minimal_syncs": 4,
    "late_crashes": 3,
}
