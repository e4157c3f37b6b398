"""Random rollouts of the minimal service, judged by what the server has said."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from itertools import product
from random import Random
from typing import Any, ClassVar, cast

from lessons.agreement.configuration.study.checks.invariants import (
    MAX_CRASHES,
    BoundedBlastRadius,
    NoCrashLoop,
)
from lessons.agreement.configuration.study.minimal_scenarios import (
    SERVER,
    Converges,
    FleetProxy,
    Operator,
    WatchedServer,
    fleet,
    proxy_names,
)
from lessons.check import Changes, Sweep, input_sweep, invariant, log_uniform, variant
from lessons.check.observing import world_of
from lessons.check.sweeps.work import sent
from lessons.minimal.configuration import (
    POLL_INTERVAL,
    RESTART_DELAY,
    TRIAL_TIME,
    Config,
    Get,
    Set,
)
from lessons.node import Client, TimedOut
from lessons.sim import DiskModel, Link, Nemesis, Simulation, Uniform

FAULTS_END = 6.0  # Seconds.


class MachineDown(BaseException):
    """A crash that gives the agent no chance to record it."""


class RememberedProxy(FleetProxy):
    """A proxy whose crashes are counted outside it, so that a restart hides none."""

    loads: ClassVar[dict[str, list[Config]]]  # What each proxy has loaded, in order.
    takes_machine_down: ClassVar[bool]
    uncounted: ClassVar[list[str]]  # The proxies that went down before a sync.

    def apply(self, value: int) -> None:
        """Load ``value`` proxy rules. A bad value may also be negative."""
        config = Config(self.running.version, value)
        self.loads[self.name].append(config)
        try:
            super().apply(abs(value))
        except MemoryError:
            self.consecutive_crashes = self.loads[self.name].count(config)
            if self.takes_machine_down:
                if world_of(self).machine(self.name).disk.needs_sync:
                    self.uncounted.append(self.name)
                raise MachineDown from None
            raise

    def activate(self) -> None:
        """Start again after a crash that the agent could not catch."""
        try:
            super().activate()
        except MachineDown:
            self.timer = self.after(RESTART_DELAY, self.activate)


class Editor(Client):
    """An operator who takes time between reading the value and changing it."""

    async def ask_edit(self, rules: int, seconds: float) -> None:
        """Publish a number of proxy rules, based on a version read ``seconds`` ago."""
        with suppress(TimedOut):
            latest = await self.call(SERVER, Get(), timeout=0.5)
            await self.sleep(seconds)
            reply = await self.call(SERVER, Set(rules, latest.version), timeout=0.5)
            if isinstance(reply, Config):
                self.begin("set", latest.version).ok(reply.version)


def random_faults(seed: int) -> Simulation:
    """Draw a fleet, its bake time, good and bad changes, and faults."""
    rng = Random(seed)
    sim = Simulation(
        seed,
        network=Link(Uniform(0.001, 0.03), loss=0.05, duplicate=0.05),
        disk=DiskModel(keep=rng.choice((0.0, 0.5))),
        invariants=(BoundedBlastRadius, NoCrashLoop),
    )
    names = proxy_names(rng.choice((1, 2, 2, 3, 3, 4, 4, 12)))
    bake_time = (POLL_INTERVAL + TRIAL_TIME) * log_uniform(rng, 0.5, 1.7)
    sim.add(SERVER, WatchedServer, agents=names, bake_time=bake_time)
    proxy = variant(
        RememberedProxy,
        "Agent",
        loads=defaultdict(list),
        uncounted=[],
        takes_machine_down=rng.random() < 0.3,
    )
    sim.add(names, proxy, server=SERVER)
    sim.add(["alice", "bob"], Editor)
    for _ in range(rng.randint(2, 7)):
        change = [rng.choice((120, 130, 150, 240, -250)), log_uniform(rng, 0.02, 3.0)]
        sim.at(rng.uniform(0, 4)).ask(rng.choice(("alice", "bob")), "edit", change)
    faults = Nemesis(every=0.8, duration=log_uniform(rng, 0.05, 4.0))
    sim.inject_random_faults(faults, until=FAULTS_END)
    if rng.random() < 0.4:  # One machine restarts again and again.
        restarts = Nemesis(("crash",), every=log_uniform(rng, 0.15, 1), duration=0.01)
        victim = rng.choice((SERVER, rng.choice(names)))
        sim.apply(restarts.plan(rng, [victim], rng.uniform(0, 3), FAULTS_END))
    return sim


def restarting_canary(seed: int) -> Simulation:
    """A bad value takes down the only proxy, which also restarts during its trial."""
    rng = Random(seed)
    sim = Simulation(seed, invariants=(NoCrashLoop,))
    sim.add(SERVER, WatchedServer, agents=("p1",))
    records: dict[str, Any] = {"loads": defaultdict(list), "uncounted": []}
    proxy = variant(RememberedProxy, "Agent", takes_machine_down=True, **records)
    sim.add("p1", proxy, server=SERVER)
    sim.add("alice", Editor)
    sim.at(0.01).ask("alice", "edit", [240, 0.01])
    for _ in range(4):
        sim.at(rng.uniform(0, 3 * POLL_INTERVAL)).restart("p1")
    return sim


def announced(sim: Simulation) -> list[Config]:
    """Return every version that the server has sent to an operator or an agent."""
    return list(dict.fromkeys(each.message for each in sent(sim, Config)))


@invariant("A version always identifies the same value.")
def ImmutableVersions(sim: Simulation) -> Iterator[str]:
    """Compare what the server has sent, and what the proxies have loaded."""
    loads = cast(type[RememberedProxy], sim.kinds["p1"]).loads
    values: dict[int, int] = {}
    for configs in (announced(sim), *loads.values()):
        for each in configs:
            if (first := values.setdefault(each.version, each.value)) != each.value:
                yield f"version {each.version} is both {first} and {each.value}"


@invariant("A change is accepted only if it is based on the latest version.")
def NoLostUpdates(sim: Simulation) -> Iterator[str]:
    """Look for a version between the one that was read and the one that was created."""
    for change, config in product(sim.history(), announced(sim)):
        (read,) = change.args
        if read < config.version < change.value:
            yield (
                f"{change.client.title()} read version {read}, and overwrote version "
                f"{config.version} without having seen it"
            )


@invariant("An attempt is counted durably before its value can crash the machine.")
def AttemptsAreDurable(sim: Simulation) -> Iterator[str]:
    """Otherwise, each crash would erase its own record, and repeat for ever."""
    for name in cast(type[RememberedProxy], sim.kinds["p1"]).uncounted:
        yield f"a bad value takes {name} down before its agent has synced the attempt"


@invariant("No value crashes a proxy more than three times in a row.")
def TrialsCatchLateCrashes(rng: Random) -> Iterator[str]:
    """Let a value load, and then take the machine down before its trial ends."""
    sim = fleet(rng.randrange(1000), proxies=1)
    sim.at(0.1).ask("alice", "set", [150])
    delay = TRIAL_TIME * rng.uniform(0.2, 0.8)
    crashes = 0
    while sim.now < 3 * POLL_INTERVAL + 5 * TRIAL_TIME and not sim.violation:
        sim.run(sim.now + delay)
        if sim.state["p1"].running.value == 150:
            crashes += 1
            sim.faults.restart("p1")
    if crashes > MAX_CRASHES:
        yield (
            f"a value crashes p1 within {delay:.2f} s of being loaded, and does so "
            f"{crashes} times in a row"
        )


def calm_changes(seed: int) -> Simulation:
    """Publish one random value to a fleet that has no faults."""
    rng = Random(seed)
    sim = fleet(seed, proxies=rng.randint(1, 6))
    sim.at(0.1).ask("alice", "set", [rng.choice((120, 150, 240))])
    return sim


def GoodValuesSpread(sim: Simulation) -> Iterator[str]:
    """Without faults, a good value reaches every proxy, and outlasts a bad one."""
    for rules in (160, 240):
        sim.complete("alice", cast(Operator, sim.node("alice")).ask_set(rules))
        if problem := Converges(sim):
            yield problem
        if (value := sim.state[SERVER].state.stable.value) != 160:
            yield f"after publishing {rules}, the fleet has {value} instead of 160"


def RolloutsEnd(sim: Simulation) -> Iterator[str]:
    """A rollout is completed or rolled back, even if a proxy stays silent."""
    sim.faults.crash("p1")
    sim.complete("alice", cast(Operator, sim.node("alice")).ask_set(170))
    if problem := Converges(sim):
        yield problem
    sim.faults.restart("p1")
    if problem := Converges(sim):
        yield problem


def StaticStability(sim: Simulation) -> Iterator[str]:
    """A proxy restarts with its value while the server is down."""
    before = sim.state["p1"].running
    sim.faults.crash(SERVER)
    sim.faults.crash("p1", "lost")
    sim.faults.restart("p1")
    sim.run(sim.now + 5.0)
    if (after := sim.state["p1"].running).value != before.value:
        yield f"p1 has gone from {before.value} to {after.value}"


MINIMAL_SWEEP = Sweep(
    random_faults,
    FAULTS_END + 1.5,
    (ImmutableVersions, NoLostUpdates, Converges),
    name="minimal",
    aimed=True,
    work=Changes("running"),
    asynchronous=True,
)
CANARY_SWEEP = Sweep(
    restarting_canary, 7 * POLL_INTERVAL, AttemptsAreDurable, work=Changes("running")
)
TRIAL_SWEEP = input_sweep(TrialsCatchLateCrashes)
CALM_SWEEP = Sweep(
    calm_changes, 1.0, (Converges, GoodValuesSpread, RolloutsEnd, StaticStability)
)
