"""Scenarios and naive designs for the minimal service, with a fleet of proxies."""

from __future__ import annotations

from contextlib import suppress

from lessons.agreement.configuration.study.checks.invariants import (
    BoundedBlastRadius,
    ImmutableVersions,
    NoCrashLoop,
)
from lessons.agreement.configuration.study.checks.workload import ROOM, ReceivedItem
from lessons.check import with_mixin
from lessons.minimal.configuration import (
    MAX_BAKE_TIMES,
    Agent,
    Config,
    ConfigServer,
    Get,
    Refused,
    ServerState,
    Set,
    included,
)
from lessons.node import Client, TimedOut
from lessons.sim import Constant, Link, Simulation, observer

SERVER = "config"


class AllAtOnce(ConfigServer):
    """Makes every change stable immediately."""

    def save(self, state: ServerState) -> None:
        """Skip the rollout."""
        super().save(ServerState(stable=state.candidate or state.stable))


class TrustsSilence(ConfigServer):
    """Advances after the bake time unless an agent has reported a failure."""

    def check_rollout(self) -> None:
        """Look only for failures."""
        candidate = self.state.candidate
        if candidate is None:
            return
        if any(each.failed == candidate.version for each in self.reports.values()):
            self.roll_back(candidate)
        elif self.monotonic - self.wave_opened >= self.bake_time:
            self.advance(candidate)


class RewindsVersion(ConfigServer):
    """Rolls back by forgetting the candidate, so that its version is used again."""

    def roll_back(self, candidate: Config) -> None:
        """Return to the previous state."""
        self.save(ServerState(stable=self.state.stable))


class NoFallback(Agent):
    """Overwrites its only stored value with each new one."""

    def receive(self, config: Config) -> None:
        """Skip the trial."""
        self.save(seen=config.version, good=config)
        self.activate()


@observer
class WatchedServer(ConfigServer):
    """Shows the rollout, and the versions issued since the server started."""

    watched = ("state", "baked", "received")
    baked = 0.0  # Bake times since the wave opened.
    received: tuple[ReceivedItem, ...] = ()

    def on_set(self, sender: str, request: Set) -> None:
        """Handle the request, and record the latest version."""
        super().on_set(sender, request)
        latest = self.state.candidate or self.state.stable
        self.received += (("", "the value", latest.version, str(latest.value), ""),)

    def check_rollout(self) -> None:
        """Evaluate the gate, and show the bake timer."""
        super().check_rollout()
        elapsed = (self.monotonic - self.wave_opened) / self.bake_time
        self.baked = round(elapsed, 1) if self.state.candidate else 0.0


class FleetProxy(Agent):
    """A proxy that crashes if it is given more than 200 proxy rules.

    ``bad_version`` is the last version that crashed it, and ``crashes`` counts all
    crashes since the machine started.
    """

    watched = ("state", "running", "bad_version", "consecutive_crashes", "crashes")
    bad_version = consecutive_crashes = crashes = 0

    def apply(self, value: int) -> None:
        """Load ``value`` proxy rules."""
        if value > ROOM:
            self.bad_version = self.running.version
            self.consecutive_crashes += 1
            self.crashes += 1
            raise MemoryError(f"{value} proxy rules exceed the limit of {ROOM}")
        self.consecutive_crashes = 0

    async def on_get(self, sender: str, request: Get) -> None:
        """Forward the request."""
        await self.forward(request)

    async def on_set(self, sender: str, request: Set) -> None:
        """Forward the request."""
        await self.forward(request)

    async def forward(self, request: Get | Set) -> None:
        """Pass a request to the server, unless the proxy has crashed."""
        if not self.consecutive_crashes:
            with suppress(TimedOut):
                self.reply(await self.call(self.server, request, timeout=0.1))


class Operator(Client):
    """Changes the value through ``gateway``, which is the server or a proxy."""

    watched = ("wanted", "outcome")
    wanted = 0
    outcome = ""

    def __init__(self, gateway: str = SERVER) -> None:
        self.gateway = gateway

    async def ask_set(self, rules: int = 240) -> None:
        """Publish a number of proxy rules."""
        self.wanted = rules
        self.outcome = "waiting"
        try:
            latest = await self.call(self.gateway, Get(), timeout=0.1)
            change = Set(rules, expected=latest.version)
            reply = await self.call(self.gateway, change, timeout=0.1)
        except TimedOut:
            self.outcome = "no reply"
        else:
            self.outcome = reply.reason if isinstance(reply, Refused) else "accepted"


def proxy_names(count: int) -> tuple[str, ...]:
    """Return the names p1, p2, and so on."""
    return tuple(f"p{number}" for number in range(1, count + 1))


def fleet(
    seed: int | str = 1,
    *,
    server: type[ConfigServer] = ConfigServer,
    agent: type[Agent] = Agent,
    proxies: int = 20,
    gateway: str = SERVER,
    network: Link | None = None,
    operator: type[Operator] = Operator,
) -> Simulation:
    """Build the server, the proxies and Alice. By default, a message takes 10 ms."""
    sim = Simulation(
        seed,
        network=network or Link(Constant(0.01)),
        invariants=(ImmutableVersions, BoundedBlastRadius, NoCrashLoop),
    )
    names = proxy_names(proxies)
    sim.add(SERVER, with_mixin(server, WatchedServer), agents=names)
    sim.add(names, with_mixin(agent, FleetProxy), server=SERVER)
    sim.add("alice", operator, gateway=gateway)
    return sim


def outage() -> Simulation:
    """Alice publishes 240 rules through p1, and then tries to restore 120."""
    sim = fleet(server=AllAtOnce, agent=NoFallback, proxies=4, gateway="p1")
    sim.set_invariants((NoCrashLoop,))
    sim.at(0.1).ask("alice", "set", [240])
    sim.at(0.55).ask("alice", "set", [120])
    return sim


def bad_change(server: type[ConfigServer] = ConfigServer) -> Simulation:
    """Alice publishes 240 rules to four proxies, and later 150."""
    sim = fleet(server=server, proxies=4)
    sim.at(0.1).ask("alice", "set", [240])
    sim.at(2.0).ask("alice", "set", [150])
    return sim


def lone_proxy(agent: type[Agent] = Agent) -> Simulation:
    """A proxy receives 240 rules, and the server crashes before it can help."""
    sim = fleet(agent=agent, proxies=1)
    sim.at(0.1).ask("alice", "set", [240])
    sim.at(0.5).crash(SERVER)
    return sim


def silent_canary(server: type[ConfigServer] = ConfigServer) -> Simulation:
    """The canary receives 240 rules, and is cut off before it can report."""
    sim = fleet(server=server, proxies=4)
    sim.at(0.1).ask("alice", "set", [240])
    sim.at(0.5).cut(included(proxy_names(4), 2, 0)[0], SERVER)
    return sim


def Converges(sim: Simulation) -> str | None:
    """Every proxy ends up serving the stable version, unless it has rejected it."""
    deadline = sim.now + 4 * MAX_BAKE_TIMES + 5
    while (problem := lagging(sim)) and sim.now < deadline and not sim.violation:
        sim.run(sim.now + 0.5)
    return problem


def lagging(sim: Simulation) -> str | None:
    """Describe why the fleet has not converged yet, or return None."""
    state = sim.state[SERVER].state
    if state.candidate:
        return "a rollout is still in progress"
    for proxy in sim.state.watching("consecutive_crashes"):
        if proxy.consecutive_crashes:
            return f"{proxy.name} is not serving"
        if proxy.running != state.stable and proxy.state.failed != state.stable.version:
            return f"{proxy.name} runs version {proxy.running.version}"
    return None
