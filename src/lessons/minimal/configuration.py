"""A configuration service with staged rollouts and automatic rollback.

One server manages one integer for a fixed fleet of agents.
``lessons.agreement.configuration`` adds replication, many items, access control,
schemas, watches and feature flags.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from math import ceil
from typing import Any

from lessons.node import Node, TimedOut, Timer, message


@message
class Config:
    """A value and its version. A version is never reused."""

    version: int
    value: int


INITIAL = Config(version=1, value=120)  # Built into the server and the agents.


@message
class Get:
    """Ask for the latest ``Config``."""


@message
class Set:
    """Publish ``value``, provided that ``expected`` is still the latest version."""

    value: int
    expected: int


@message
class Refused:
    """The server has not accepted a ``Set``."""

    reason: str


@message
class Poll:
    """An agent's health report. The reply is the ``Config`` that it should run."""

    good: int  # The latest version that passed its trial on this agent.
    failed: int  # The latest version that failed its trial, or 0.


WAVES = (0.0, 0.1, 0.5, 1.0)  # Cumulative fractions of the fleet.
MIN_HEALTHY = 0.9  # The fraction of the included agents that must report success.
MAX_BAKE_TIMES = 5  # How long to wait for those reports.


def included(agents: Sequence[str], version: int, wave: int) -> list[str]:
    """Return the agents that are offered ``version`` once ``wave`` has opened."""

    def rank(agent: str) -> bytes:
        return sha256(f"{version}:{agent}".encode()).digest()

    count = max(1, ceil(WAVES[wave] * len(agents)))  # The first wave is one canary.
    return sorted(agents, key=rank)[:count]


@message
class ServerState:
    """The server's durable state, in one record so that updates are atomic."""

    stable: Config = INITIAL
    candidate: Config | None = None  # The version that is being rolled out.
    wave: int = 0  # An index into WAVES.


class ConfigServer(Node):
    """The control plane. Each wave lasts at least ``bake_time`` seconds."""

    def __init__(self, agents: Sequence[str], bake_time: float = 1.0) -> None:
        self.agents = agents
        self.bake_time = bake_time

    def start(self) -> None:
        """Recover the state. A wave that was open begins its bake time again."""
        self.state: ServerState = self.disk.get("state", ServerState())
        self.wave_opened = self.monotonic
        self.reports: dict[str, Poll] = {}
        self.every(0.1, self.check_rollout)

    def save(self, state: ServerState) -> None:
        """Make a new state durable, and restart the bake timer."""
        self.disk.put("state", state)
        self.disk.sync()
        self.state = state
        self.wave_opened = self.monotonic

    def on_get(self, sender: str, request: Get) -> None:
        """Return the latest version."""
        self.reply(self.state.candidate or self.state.stable)

    def on_set(self, sender: str, request: Set) -> None:
        """Compare and set: start a rollout, unless the request is out of date."""
        stable = self.state.stable
        if self.state.candidate:
            self.reply(Refused("rollout in progress"))
        elif request.expected != stable.version:
            self.reply(Refused("version conflict"))
        else:
            candidate = Config(stable.version + 1, request.value)
            self.save(ServerState(stable, candidate))
            self.reply(candidate)

    def on_poll(self, sender: str, report: Poll) -> None:
        """Record an agent's report, and tell it which version to run."""
        self.reports[sender] = report
        candidate = self.state.candidate
        if candidate and sender in self.members(candidate):
            self.reply(candidate)
        else:
            self.reply(self.state.stable)

    def members(self, candidate: Config) -> list[str]:
        """Return the agents in the waves that have opened so far."""
        return included(self.agents, candidate.version, self.state.wave)

    def check_rollout(self) -> None:
        """The health gate: wait, advance or roll back."""
        candidate = self.state.candidate
        if candidate is None:
            return
        reports = self.reports.values()
        failures = sum(report.failed == candidate.version for report in reports)
        # Count successes, because an agent that has crashed may report nothing.
        healthy = sum(report.good == candidate.version for report in reports)
        needed = MIN_HEALTHY * len(self.members(candidate))
        elapsed = self.monotonic - self.wave_opened
        if failures:
            self.roll_back(candidate)
        elif elapsed >= self.bake_time and healthy >= needed:
            self.advance(candidate)
        elif elapsed > MAX_BAKE_TIMES * self.bake_time:
            self.roll_back(candidate)

    def advance(self, candidate: Config) -> None:
        """Open the next wave or, after the last, make the candidate stable."""
        if self.state.wave + 1 < len(WAVES):
            self.save(replace(self.state, wave=self.state.wave + 1))
        else:
            self.save(ServerState(stable=candidate))

    def roll_back(self, candidate: Config) -> None:
        """Publish the stable value under a new version, to all agents at once."""
        restored = Config(candidate.version + 1, self.state.stable.value)
        self.save(ServerState(stable=restored))


POLL_INTERVAL = 0.3  # Seconds between polls.
TRIAL_TIME = 0.3  # Seconds without a crash after which a value counts as good.
RESTART_DELAY = 0.2  # Seconds that the application needs to restart.
MAX_ATTEMPTS = 2  # Attempts to start with a new value before it is rejected.


@message
class AgentState:
    """An agent's durable state."""

    good: Config = INITIAL  # The last known good value.
    trial: Config | None = None  # A newer value that is being tried.
    attempts: int = 0  # How often the application has started with ``trial``.
    failed: int = 0  # The latest version that failed its trial.
    seen: int = INITIAL.version  # The highest version received.


class Agent(Node):
    """Keeps the application on one machine supplied with its configuration."""

    def __init__(self, server: str) -> None:
        self.server = server

    def apply(self, value: int) -> None:
        """Give the value to the application. An exception stands for a crash."""

    def start(self) -> None:
        """Start from the local disk, without waiting for the server."""
        self.state: AgentState = self.disk.get("state", AgentState())
        self.timer: Timer | None = None
        self.activate()
        self.spawn(self.poll())

    async def poll(self) -> None:
        """Report to the server and fetch the version to run, for ever."""
        # Start at a random moment, so that the agents do not all poll together.
        await self.sleep(self.rng.uniform(0, POLL_INTERVAL))
        while True:
            report = Poll(self.state.good.version, self.state.failed)
            with suppress(TimedOut):  # Keep running the current value.
                config = await self.call(self.server, report, timeout=POLL_INTERVAL)
                if config.version > self.state.seen:
                    self.receive(config)
            await self.sleep(POLL_INTERVAL)

    def save(self, **changes: Any) -> None:
        """Change some fields of the state, and make it durable."""
        self.state = replace(self.state, **changes)
        self.disk.put("state", self.state)
        self.disk.sync()

    def receive(self, config: Config) -> None:
        """Put a new version on trial, unless its value is already known to work."""
        if config.value == self.state.good.value:
            self.save(seen=config.version, good=config, trial=None)
        else:
            self.save(seen=config.version, trial=config, attempts=0)
        self.activate()

    def activate(self) -> None:
        """Run the value on trial, or else the last known good one."""
        if self.timer:
            self.timer.cancel()
        if self.state.trial and self.state.attempts >= MAX_ATTEMPTS:
            self.save(failed=self.state.trial.version, trial=None)
        if self.state.trial:
            # Count the attempt first, because a crash leaves no time to do so.
            self.save(attempts=self.state.attempts + 1)
        self.running = self.state.trial or self.state.good
        try:
            self.apply(self.running.value)
        except Exception:
            self.timer = self.after(RESTART_DELAY, self.activate)
        else:
            self.timer = self.after(TRIAL_TIME, self.promote)

    def promote(self) -> None:
        """Make a value that has survived its trial the last known good one."""
        if self.state.trial:
            self.save(good=self.state.trial, trial=None)
