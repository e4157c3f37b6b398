"""A failover on a timeline, which is simulated afresh whenever an event is moved."""

from __future__ import annotations

from itertools import groupby
from typing import Literal, cast

from lessons.agreement.multi_region.study.checks.naive import NoLease
from lessons.agreement.multi_region.study.minimal_scenarios import (
    REGIONS,
    cluster,
    lost_writes,
    promised,
)
from lessons.lab import (
    Axis,
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    ask,
    handle,
    invariants_of,
    setting,
)
from lessons.minimal.multi_region import Region
from lessons.sim import Simulation
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

END = 16  # Seconds.
LATEST = 13  # The time of the last event, which leaves a write time to finish.
SAMPLE = 0.1  # Seconds between observations of the regions' roles.
MARGIN = 24  # Pixels.
CLIENTS = ("alice", "bob")


class FailoverBoard(Board):
    """East and Alice are cut off for a while, and Alice and Bob each write once.

    Attributes:
        times: When each event happens, in seconds.
        roles: For each region and sample, the epoch in which it is the primary, or 0.
        outcomes: A description and a tone for each client's write.
    """

    explains_state = True

    def __init__(
        self,
        seed: int | str = 1,
        *,
        sync_replicas: int = 0,
        lease: float = 4,
        design: type[Region] = Region,
    ) -> None:
        self.seed = seed
        self.sync_replicas = sync_replicas
        self.lease = lease
        self.design = design
        self.times = {"cut": 3.0, "heal": 12.0, "alice": 1.5, "bob": 10.0}
        self._run()

    def ask_move(
        self, event: Literal["cut", "heal", "alice", "bob"], time: float
    ) -> None:
        """Move an end of the partition, or a write, to the nearest half second."""
        earliest = self.times["cut"] + 0.5 if event == "heal" else 1.0
        latest = self.times["heal"] - 0.5 if event == "cut" else LATEST
        self.times[event] = min(max(round(2 * time) / 2, earliest), latest)
        self._run()

    def _run(self) -> None:
        sim = cluster(
            self.seed,
            design=self.design,
            sync_replicas=self.sync_replicas,
            lease=self.lease,
        )
        sim.set_invariants(promised(sync_replicas=1))  # Also show what k = 0 gives up.
        sim.continue_after_violations()
        sim.at(self.times["cut"]).partition(["east", "alice"])
        sim.at(self.times["heal"]).heal()
        for client in CLIENTS:
            sim.at(self.times[client]).ask(client, "write")
        self.roles: dict[str, list[int]] = {name: [] for name in REGIONS}
        for sample in range(round(END / SAMPLE)):
            sim.run(until=(sample + 1) * SAMPLE)
            for name, epochs in self.roles.items():
                region = cast(Region, sim.node(name))
                epochs.append(region.epoch if region.is_primary else 0)
        self.outcomes = _outcomes(sim)
        self.verdicts = invariants_of(sim)

    def seconds_with(self, primaries: int) -> float:
        """Return for how long there are this many primaries, once the cut begins."""
        samples = list(zip(*self.roles.values(), strict=True))
        later = samples[round(self.times["cut"] / SAMPLE) :]
        return SAMPLE * sum(sum(map(bool, each)) == primaries for each in later)

    def invariants(self) -> list[InvariantStatus]:
        return self.verdicts

    def controls(self) -> list[Button | Slider]:
        return [
            Slider(
                "Sync replicas",
                (0, 1, 2),
                self.sync_replicas,
                setting("sync_replicas"),
                argument="value",
            ),
            Slider(
                "Timeout" if self.design is NoLease else "Lease",
                (2, 4, 6, 8),
                self.lease,
                setting("lease"),
                argument="value",
                format="{:g} s",
            ),
        ]

    def _explain(self) -> tuple[str, str]:
        epochs = {each for row in self.roles.values() for each in row if each}
        failovers = len(epochs) - 1
        gap = self.seconds_with(0)
        if overlap := self.seconds_with(2):
            text = (
                f"Nothing stops East, so there are two primaries for {overlap:.1f} s."
            )
        elif failovers > 1:
            text = f"No primary can renew its lease, so there are {failovers} "
            text += f"failovers, and {gap:.1f} s without a leader."
        elif gap:
            text = f"East cannot renew its lease, and no region leads for {gap:.1f} s."
        elif failovers:
            successor = max(self.roles, key=lambda name: self.roles[name][-1])
            text = f"{successor.title()} takes over just as the partition heals."
        else:
            text = "East remains the primary, because the partition heals in time."
        if self.violates("AcknowledgedWritesSurvive"):
            text += " East" if self.sync_replicas else " With 0 sync replicas, East"
            text += " acknowledged a write that its successor lacks."
        elif any(tone == "pending" for _, tone in self.outcomes.values()):
            text += " A write times out without a primary"
            text += (
                " that can reach enough replicas."
                if self.sync_replicas
                else " in reach."
            )
        return text, "failed" if self.violates() else "new"

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        axis = Axis(sketch, "x", (MARGIN, stage.width - MARGIN), (0, END), step=0.5)
        for second in range(0, END + 1, 2):
            x = axis(second)
            sketch.line(f"tick {second}", (x, 432), (x, 440))
            sketch.text(f"time {second}", x, 450, f"{second} s", "muted")
        sketch.line("time", (MARGIN, 432), (stage.width - MARGIN, 432))
        left = axis(self.times["cut"])
        wall = Rect(left, 150, axis(self.times["heal"]) - left, 76)
        sketch.rect("partition", wall, "chip failed dashed")
        if wall.width > 130:
            sketch.text("wall", wall.cx, wall.cy, "partition", "failed")
        for name, y in zip(REGIONS, (106, 254, 312), strict=True):
            self._draw_region(sketch, axis, name, y)
        sketch.layer = 1
        self._handle(axis, "cut", 169, "failed")
        self._handle(axis, "heal", 207, "ok")
        for client, y, text_y in (("alice", 54, 18), ("bob", 376, 412)):
            outcome, tone = self.outcomes[client]
            self._handle(axis, client, y, tone)
            text = f"{client.title()}'s write: {outcome}"
            x = min(max(axis(self.times[client]), 160), stage.width - 160)
            sketch.text(f"{client} outcome", x, text_y, text, f"bold {tone}")
            sketch.phrases.append(text)
        return self.picture(sketch, *self._explain())

    def _handle(self, axis: Axis, event: str, y: float, tone: str) -> None:
        time = self.times[event]
        label = f"{event.title()} at {time:g} s"
        shape = handle(event.title(), tone)
        axis.put(time, y, shape, label, ask("move", event), key=event)

    def _draw_region(self, sketch: Sketch, axis: Axis, name: str, y: float) -> None:
        sketch.text(name, MARGIN, y - 11, name.title(), "bold start")
        start = 0.0
        for number, (epoch, samples) in enumerate(groupby(self.roles[name])):
            end = start + SAMPLE * len(list(samples))
            bar = Rect(axis(start), y, axis(end) - axis(start), 32)
            role = f"primary, epoch {epoch}" if epoch else "replica"
            sketch.rect(
                f"{name} {number}", bar, "chip new" if epoch else "chip muted", 2
            )
            if bar.width > 52:
                text = role if bar.width > 120 else role.partition(",")[0]
                sketch.text(f"{name} role {number}", bar.cx, bar.cy, text)
            sketch.phrases.append(f"{name} from {start:.1f} s: {role}")
            start = end


def _outcomes(sim: Simulation) -> dict[str, tuple[str, str]]:
    logs = [sim.state[name].log for name in REGIONS]
    outcomes = dict.fromkeys(CLIENTS, ("timed out", "pending"))
    for write in sim.trace.history():
        if write.outcome != "ok" or write.returned is None:
            continue
        latency = 1000 * (write.returned - write.called)
        outcomes[write.client] = (f"acknowledged in {latency:,.0f} ms", "ok")
        if lost_writes([write.value], logs):
            outcomes[write.client] = ("acknowledged, and lost", "failed")
    return outcomes
