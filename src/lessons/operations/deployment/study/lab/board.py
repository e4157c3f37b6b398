"""A fleet in which the reader takes the controller's place."""

from collections import deque
from typing import Literal

from lessons.lab import (
    GRIP,
    Button,
    Menu,
    On,
    Picture,
    Slider,
    Stage,
    SteppedBoard,
    arrow,
    ask,
    card,
)
from lessons.minimal.deployment import Controller, Poll, Report, Start, Stop
from lessons.operations.deployment.study.minimal_scenarios import (
    BOOT,
    WatchedHost,
    fleet,
)
from lessons.viz.draw import Server, Sketch, Space
from lessons.viz.draw.geometry import Rect

Name = Literal["n1", "n2", "n3", "n4"]
HOSTS = ("n1", "n2", "n3", "n4")
TONES = {"v1": "c0", "v2": "c3", "broken": "failed", "free": "muted"}
CHANGES = {
    "starting": "is loading, so it gets no traffic yet",
    "ready": "has registered, so it gets traffic",
    "draining": "deregisters, but finishes its requests",
    "stopped": "has stopped, so it is free",
}
HANDOVER, STEP = BOOT + 0.05, 0.15  # Seconds.
HISTORY = 24  # Steps in the timeline.


class GuidedController(Controller):
    """Brings the service up, and from then on acts only on request."""

    def reconcile(self, observed: dict[str, Report]) -> None:
        if self.now < HANDOVER:
            super().reconcile(observed)

    async def ask_pass(self) -> None:
        """Run one reconciliation pass."""
        reports = await self.gather(self.hosts, Poll(), timeout=0.5)
        super().reconcile(dict(sorted(reports.items())))

    def ask_command(self, host: str, version: str = "") -> None:
        """Start a version on a host or, without one, stop its instance."""
        self.send(host, Start(version) if version else Stop())


class FleetBoard(SteppedBoard):
    """Four hosts, to which Bob sends 50 requests per second."""

    def __init__(
        self, seed: int | str = 1, *, host: type[WatchedHost] = WatchedHost
    ) -> None:
        super().__init__(
            fleet(seed, design=host, request_interval=0.02, controller=GuidedController)
        )
        self.advance(HANDOVER)
        self.timeline = deque([self.runs], maxlen=HISTORY)

    @property
    def runs(self) -> list[str]:
        """Each host's version and state."""
        return [self.sim.state[host].runs for host in HOSTS]

    @property
    def lost(self) -> int:
        """The number of Bob's requests that have failed."""
        return int(self.sim.state["bob"].lost)

    def ask_start(self, host: Name, version: Literal["v1", "v2", "broken"]) -> None:
        """Start an instance on a free host."""
        if self.sim.state[host].runs != "free":
            self.tell(f"{host} is occupied until its instance has stopped.", "pending")
            return
        self.sim.faults.ask("controller", "command", [host, version])
        self._play(1)

    def ask_stop(self, host: Name) -> None:
        """Stop a host's instance."""
        if self.sim.state[host].state in ("stopped", "draining"):
            self.tell(f"{host} has nothing left to stop.", "pending")
            return
        self.sim.faults.ask("controller", "command", [host])
        self._play(1)

    def ask_reconcile(self, version: Literal["v1", "v2"]) -> None:
        """Declare a desired version, and let the controller run one pass."""
        self.sim.faults.ask("alice", "deploy", [version])
        self.sim.faults.ask("controller", "pass")
        self._play(1, f"No command is both needed for {version} and within the bounds.")

    def ask_wait(self) -> None:
        """Wait long enough for an instance to load or drain."""
        if "broken starting" in self.runs:
            self._play(4, "The broken version fails its probe, so it gets no traffic.")
        else:
            self._play(4)

    def _play(
        self, steps: int, otherwise: str = "The ready instances keep serving Bob."
    ) -> None:
        before = self.runs
        lost = self.lost
        known = self.invariants()
        for _ in range(steps):
            self.advance(STEP)
            self.timeline.append(self.runs)
        changes = [
            f"{host} {CHANGES[self.sim.state[host].state]}."
            for host, old, new in zip(HOSTS, before, self.runs, strict=True)
            if old != new
        ]
        broken = [it for it in self.invariants() if not it.holds and it not in known]
        harm = f"{broken[0].name} is violated: {broken[0].reason}." if broken else ""
        if self.lost > lost:
            harm = f"{self.lost - lost} of Bob's requests reached no working instance."
        if len(changes) > 2:  # A phone has room for three short sentences.
            changes[1:] = [f"{len(changes) - 1} more hosts have changed."]
        text = " ".join([harm, *changes]).strip()
        self.tell(text or otherwise, "failed" if harm else "new")

    def controls(self) -> list[Button | Slider]:
        passes = [
            Button(f"Plan for {each}", ask("reconcile", each)) for each in ("v1", "v2")
        ]
        return [Button("Wait", ask("wait"), kind="primary"), *passes]

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        middle = stage.width / 2
        pitch = min(190, stage.width / 4)
        for column, version in enumerate(("v1", "v2", "broken")):
            drops = tuple((host, ask("start", host, version)) for host in HOSTS)
            menu = Menu(f"Start {version}", tuple(Button(*drop) for drop in drops))
            shape = card(version, pitch - 8, 40, TONES[version], GRIP)
            sketch.put(
                middle + (column - 1) * pitch,
                28,
                On(shape, menu.title, click=menu, drops=drops),
            )
        for column, host in enumerate(HOSTS):
            x = middle + (column - 1.5) * pitch
            self._draw_host(sketch, host, x, pitch - 8)
        ready = sum(runs.endswith("ready") for runs in self.runs)
        text = f"Gateway: {ready} ready, 3 needed\nBob's failed requests: {self.lost}"
        tone = "failed" if self.lost or ready < 3 else "ok"
        sketch.put(middle, 290, card(text, 4 * pitch - 8, 52, tone))
        sketch.phrases += text.splitlines()
        self._draw_timeline(sketch, middle - 2 * pitch + 28, (4 * pitch - 32) / HISTORY)
        return self.picture(sketch)

    def _draw_host(self, sketch: Sketch, host: str, x: float, width: float) -> None:
        runs = self.sim.state[host].runs
        sketch.rect(host, Rect.centred(x, 146, width, 152), _style(runs))
        sketch.put(x, 146, Space(width, 152, key=host))
        sketch.put(x, 102, Server())
        version, _, state = runs.partition(" ")
        sketch.text(f"{host} version", x, 146, f"{host}: {version}", "bold")
        sketch.text(f"{host} state", x, 164, state)
        sketch.phrases.append(f"{host}: {runs}")
        if state in ("starting", "ready"):
            sketch.put(x, 198, Button("Stop", ask("stop", host), label=f"Stop {host}"))
        if host in self.sim.state["gateway"].backends:
            arrow(sketch, f"{host} traffic", (x, 264), (x, 224), "ok")

    def _draw_timeline(self, sketch: Sketch, left: float, pitch: float) -> None:
        sketch.text(
            "timeline",
            left,
            340,
            "Versions over time (dashed: not ready)",
            "muted start",
        )
        for row, host in enumerate(HOSTS):
            y = 366 + 26 * row
            sketch.text(f"{host} lane", left - 6, y, host, "end")
            for step, runs in enumerate(self.timeline):
                if runs[row] != "free":
                    cell = Rect(left + step * pitch, y - 11, pitch - 1, 22)
                    sketch.rect(f"{host} {step}", cell, _style(runs[row]), 2)
                    sketch.text(
                        f"{host} {step} text",
                        cell.cx,
                        y,
                        runs[row].removeprefix("v")[0],
                    )


def _style(runs: str) -> str:
    version, _, state = runs.partition(" ")
    return f"chip {TONES[version]} {'' if state == 'ready' else 'dashed'}"
