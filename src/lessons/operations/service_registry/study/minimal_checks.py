"""Random runs of the minimal registry, judged by the listing's own settings."""

from collections.abc import Iterator
from random import Random
from typing import Any

from lessons.check import Sweep, invariant, log_uniform
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.minimal.service_registry import (
    HEARTBEAT_INTERVAL,
    LONG_POLL,
    TTL,
    Changes,
    Watch,
)
from lessons.operations.service_registry.study.checks import invariants
from lessons.operations.service_registry.study.checks.common import shops
from lessons.operations.service_registry.study.minimal_scenarios import (
    Registry,
    WatchedRegistry,
    cluster,
)
from lessons.sim import Link, Nemesis, Simulation, State, Uniform
from lessons.sim.world import World

#: How many times longer we wait for progress, if the listing's timers are lengthened.
SLOWNESS = min(10, max(1, TTL / 30, HEARTBEAT_INTERVAL / 10, LONG_POLL / 10))
LOSSY = Link(Uniform(0.005, 0.05), loss=0.02, duplicate=0.05)
#: The listing waits for a TTL, but we insist only on the time for one heartbeat.
MIN_GRACE = min(TTL, HEARTBEAT_INTERVAL)


@invariant("A restart of the registry does not empty a cache.")
class CacheNeverEmpty(invariants.CacheNeverEmpty):
    """Excuses a cache that follows a log from which instances have been removed."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.ever_listed: dict[object, set[str]] = {}
        self.logs_with_removals: set[int] = set()

    def __call__(self, state: State) -> str | None:
        registry: Any = invariants.running(self.world, "registry")
        gateway: Any = invariants.running(self.world, "gateway")
        for each in state.watching("mode"):
            ever_listed = self.ever_listed.setdefault(registry, set())
            ever_listed.update(each.listed)
            if len(each.listed) < len(ever_listed):
                self.logs_with_removals.add(registry.log)
        if gateway and gateway.log in self.logs_with_removals:
            self.had_instances.discard(gateway)
        return super().__call__(state)


GUARANTEES = (invariants.NoEarlyEviction, invariants.WatchHasNoGaps, CacheNeverEmpty)


@invariant("After self-preservation, every instance has time to renew its lease.")
class TimeToRenew(invariants.EvictionInvariant):
    """When a partition heals, the heartbeats arrive one at a time."""

    def check(
        self, registry: Any, evicted: list[str], before: tuple[str, ...]
    ) -> str | None:
        waited = registry.monotonic - registry.mass_expiry_seen
        if waited < MIN_GRACE:
            return (
                f"{registry.name} evicts {evicted[0]} only {waited:.1f} s after it "
                "found too many leases expired"
            )
        return None


@invariant("A cache gives its instances time to register with a restarted registry.")
class TimeToRegister:
    """Use it only in runs with one gateway, which does not restart."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.ever_listed: dict[int, set[str]] = {}  # By log id.
        self.log = 0
        self.cached: set[str] = set()
        self.awaited: set[str] = set()  # Cached from the previous log.
        self.deadline = 0.0
        self.last_checked = 0.0

    def __call__(self, state: State) -> str | None:
        for each in state.watching("mode"):
            registry: Any = invariants.running(self.world, each.name)
            self.ever_listed.setdefault(registry.log, set()).update(each.listed)
        for each in state.watching("lost"):
            gateway: Any = invariants.running(self.world, each.name)
            if gateway.log != self.log:
                self.log = gateway.log
                self.awaited = self.cached
                # The log id is not watched, so it may have changed some time ago.
                self.deadline = self.last_checked + MIN_GRACE
            self.last_checked = gateway.monotonic
            self.cached = set(gateway.instances)
            if gateway.monotonic < self.deadline:
                self.awaited -= self.ever_listed.get(self.log, set())
                if dropped := self.awaited.difference(each.listed):
                    return f"{each.name} drops {min(dropped)} before it can register"
        return None


@invariant("A watch gets every change after its revision, or else a snapshot.")
def WatchHasNoGaps(sim: Simulation) -> Iterator[str]:
    """Try every revision, because a client is rarely at the edge of the history."""
    for each in sim.state.watching("mode"):
        registry: Any = sim.node(each.name)
        for revision in range(registry.revision):
            reply = registry.since(Watch(registry.log, revision))
            if isinstance(reply, Changes):
                sent = {change.revision for change in reply.changes}
                if missing := set(range(revision + 1, registry.revision + 1)) - sent:
                    yield f"a client at revision {revision} misses {sorted(missing)}"


def ListsConverge(sim: Simulation) -> Iterator[str]:
    """After the last fault, every list has exactly the healthy instances."""
    finish_plan(sim)
    differences = invariants.ListsConverge
    eventually(sim, lambda: not any(differences(sim)), 200 * SLOWNESS, every=5)
    return differences(sim)


def CrashedInstancesLeave(sim: Simulation) -> Iterator[str]:
    """Instances that crash one at a time are removed from every list."""
    for name in shops(2):
        sim.faults.crash(name)
        yield from ListsConverge(sim)


def random_faults(seed: int) -> Simulation:
    """A few instances and a self-preserving registry suffer faults for 60 s."""
    rng = Random(seed)
    size = rng.choice((3, 4, 4, 5, 8))
    rules = (*GUARANTEES, invariants.EvictionsAreBounded, TimeToRenew)
    sim = cluster(
        Registry, size, seed=seed, pause=200.0, network=LOSSY, invariants=rules
    )
    faults = Nemesis(
        ("crash", "pause", "partition"), every=10.0, duration=log_uniform(rng, 10, 80)
    )
    sim.inject_random_faults(faults, until=60.0)
    # Some fail their health checks. Of the others, CrashedInstancesLeave needs three.
    for name in shops(size)[rng.randint(3, size) :]:
        sim.at(rng.uniform(40, 70)).ask(name, "toggle_database")
    return sim


def churn(seed: int) -> Simulation:
    """Instances come and go under plain leases, and the gateway falls behind.

    With an odd seed, the registry restarts repeatedly while heartbeats are being lost.
    """
    rng = Random(seed)
    rules = (*GUARANTEES, TimeToRegister)
    sim = cluster(
        WatchedRegistry, seed=seed, pause=200.0, network=LOSSY, invariants=rules
    )
    crashed, _, *unsteady = rng.sample(shops(6), 6)
    last_start = rng.uniform(10, 55)
    sim.at(last_start).restart(crashed)
    sim.at(last_start + rng.uniform(0, 20)).crash(crashed)
    for name in rng.choices(unsteady, k=rng.randint(4, 16)):
        # An instance may already be unhealthy when it starts.
        sim.at(rng.uniform(0, 70)).ask(name, "toggle_database")
    start = rng.uniform(10, 40)
    end = start + log_uniform(rng, 10, 200)
    if seed % 2:
        cut_off = rng.sample(shops(6), rng.choice((2, 4, 6, 6)))
        sim.at(start).partition(sorted(cut_off))
        sim.at(rng.uniform(5, start)).restart("registry")
    else:
        sim.at(start).isolate("gateway")
    for _ in range(rng.randint(1, 3) if seed % 2 else rng.choice((0, 0, 1))):
        sim.at(rng.uniform(start, min(end, start + 50))).restart("registry")
    sim.at(end).heal()
    jump = rng.choice((-1, 1)) * log_uniform(rng, 1, 3600)  # Of the time of day.
    sim.at(rng.uniform(10, 70)).step_clock(rng.choice(("registry", "gateway")), jump)
    return sim


FAULTS_SWEEP = Sweep(
    random_faults,
    100.0,
    (ListsConverge, CrashedInstancesLeave),
    aimed=True,
    asynchronous=True,
)
CHURN_SWEEP = Sweep(churn, 75.0, (WatchHasNoGaps, ListsConverge))
