"""Three instances, a registry and a cache, joined by links that the reader cuts."""

from collections import deque
from typing import Literal, cast

from lessons.lab import (
    Button,
    Picture,
    Slider,
    Stage,
    SteppedBoard,
    ask,
)
from lessons.minimal.service_registry import HEARTBEAT_INTERVAL, TTL
from lessons.node import Node
from lessons.operations.service_registry.study.checks.common import shops
from lessons.operations.service_registry.study.checks.invariants import (
    CacheNeverEmpty,
    NoEarlyEviction,
    WatchHasNoGaps,
)
from lessons.operations.service_registry.study.lab.view import (
    HISTORY,
    Sample,
    draw_history,
    draw_system,
)
from lessons.operations.service_registry.study.minimal_scenarios import (
    Gateway,
    WatchedRegistry,
    cluster,
)
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

Name = Literal["shop-1", "shop-2", "shop-3"]
SHOPS = shops(3)


class RegistryBoard(SteppedBoard):
    """Follows each instance from its own state to the list, and then to the cache."""

    def __init__(
        self, seed: int | str = 1, *, design: type[Node] = WatchedRegistry
    ) -> None:
        checks = (NoEarlyEviction, WatchHasNoGaps, CacheNeverEmpty)
        super().__init__(
            cluster(design, len(SHOPS), seed=seed, pause=2, invariants=checks)
        )
        self.cut: set[str] = set()
        self.samples = deque([self._sample()], maxlen=HISTORY + 1)
        self._record(8)

    def _record(self, seconds: float) -> None:
        for _ in range(max(1, round(seconds))):
            self.advance(1)
            self.samples.append(self._sample())

    def _sample(self) -> Sample:
        registry = self.registry
        leases = {
            name: max(0, renewed + TTL - registry.monotonic)
            for name, renewed in registry.renewed_at.items()
        }
        health = {name: self.health_of(name) for name in SHOPS}
        gateway = self.gateway
        return Sample(
            round(self.sim.now),
            health,
            leases,
            gateway.listed,
            gateway.served,
            gateway.lost,
        )

    @property
    def registry(self) -> WatchedRegistry:
        """The registry's current process."""
        return cast(WatchedRegistry, self.sim.node("registry"))

    @property
    def gateway(self) -> Gateway:
        """The client that has the cache."""
        return cast(Gateway, self.sim.node("gateway"))

    def health_of(self, name: str) -> str:
        """Return an instance's true state."""
        shop = self.sim.state[name]
        if not shop.up:
            return "crashed"
        return "healthy" if shop.has_database else "no database"

    def ask_link(self, node: Literal["shop-1", "shop-2", "shop-3", "gateway"]) -> None:
        """Cut a node's link to the registry, or mend it."""
        self.cut ^= {node}
        self.sim.faults.heal()
        for name in sorted(self.cut):
            self.sim.faults.cut(name, "registry")
            self.sim.faults.cut("registry", name)
        messages = (
            "Changes to the list" if node == "gateway" else f"{node}'s heartbeats"
        )
        fate = "are now lost" if node in self.cut else "can arrive again"
        self.tell(f"{messages} {fate}. Wait to see the effect.")

    def ask_power(self, instance: Name) -> None:
        """Crash an instance, or start it again."""
        if self.sim.state[instance].up:
            self.sim.faults.crash(instance)
            self.tell(f"{instance} crashes, so it cannot deregister.", "failed")
        else:
            self.sim.faults.restart(instance)
            self.tell(f"{instance} starts, and will register in a few seconds.")
        self.advance(0)

    def ask_database(self, instance: Name) -> None:
        """Break an instance's connection to its database, or repair it."""
        if not self.sim.state[instance].up:
            self.tell(f"Restart {instance} first.", "pending")
            return
        self.sim.faults.ask(instance, "toggle_database")
        self.advance(0)
        self.tell(
            f"{instance}'s next health check will find: {self.health_of(instance)}."
        )

    def ask_restart(self) -> None:
        """Restart the registry."""
        self.sim.faults.restart("registry")
        self.advance(0)
        self.tell("The registry restarts with an empty list. Wait to see the effect.")

    def ask_wait(self) -> None:
        """Let one heartbeat interval pass."""
        registry = self.registry
        before = set(registry.listed)
        lost = self.gateway.lost
        retried = self.gateway.served_by_retry
        self._record(HEARTBEAT_INTERVAL)
        removed = before - set(registry.listed)
        groups = {
            "Registered": set(registry.listed) - before,
            "Withdrawn by a failed health check": removed & registry.withdrawn,
            f"Evicted after {TTL:g} s of silence": removed - registry.withdrawn,
            "Silent, but still listed": set(registry.silent_for(HEARTBEAT_INTERVAL)),
        }
        text = " ".join(
            f"{what}: {', '.join(sorted(names))}."
            for what, names in groups.items()
            if names
        )
        if registry.mode != "ready":
            text += " That is too many to evict."
        text = text or "The registry's list is unchanged."
        if failures := self.gateway.lost - lost:
            text += f" Failed requests: {failures} more, {self.gateway.lost} in all."
        elif saved := self.gateway.served_by_retry - retried:
            text += f" Requests saved by a retry elsewhere: {saved}."
        self.tell(text, "failed" if failures else "new")

    def controls(self) -> list[Button | Slider]:
        return [
            Button(f"Wait {HEARTBEAT_INTERVAL:g} s", ask("wait"), kind="primary"),
            Button("Restart registry", ask("restart")),
        ]

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        width = min(820, stage.width - 4)
        system = Rect((stage.width - width) / 2, 4, width, 280)
        revisions = self.registry.revision, self.gateway.revision
        draw_system(sketch, system, self._sample(), self.cut, revisions)
        if (mode := self.registry.mode) != "ready":
            text = f"The registry is {mode}"
            sketch.text("mode", system.x, 295, text, "bold pending start")
            sketch.phrases.append(text)
        history = system._replace(y=316, height=stage.height - 316)
        draw_history(sketch, history, self.samples)
        return self.picture(sketch)
