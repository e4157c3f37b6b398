"""Two servers' sketches and their merge, to which the reader sends visitors."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from typing import Any, Literal

from lessons.lab import (
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    setting,
)
from lessons.minimal.sketches import BloomFilter, CountMinSketch, HyperLogLog
from lessons.replication.sketches.study.lab.view import COLUMNS, NAMES, MergePicture
from lessons.replication.sketches.study.minimal_scenarios import (
    DistinctCount,
    MergeEqualsUnion,
)

KINDS: dict[str, Callable[[], Any]] = {
    "Bloom": lambda: BloomFilter(2 * COLUMNS, 3),
    "Count-min": lambda: CountMinSketch(COLUMNS, 2),
    "HyperLogLog": lambda: HyperLogLog(4),
    "adds up counts": DistinctCount,
}
SKETCHES = ("Bloom", "Count-min", "HyperLogLog")


class SketchBoard(Board):
    """Each server's sketch, and for comparison a single sketch of all visits."""

    explains_state = True

    def __init__(self, seed: int | str = 1, *, kind: str = "Bloom") -> None:
        self.kind = kind
        self.empty = KINDS[kind]
        self.servers = {"Server 1": self.empty(), "Server 2": self.empty()}
        self.single = self.empty()
        self.visits: Counter[str] = Counter()
        self.latest = ""
        self.caption = "All cells are 0. Drag a visitor to a server."

    def merged(self) -> Any:
        """Return the merge of the servers' sketches."""
        total = self.empty()
        for part in self.servers.values():
            total.merge(part)
        return total

    def cells_of(self, name: str) -> list[int]:
        """Return the positions that a visit changes in an empty sketch."""
        alone = self.empty()
        alone.add(name)
        return [position for position, value in enumerate(alone.cells) if value]

    def is_wrong_about(self, name: str) -> bool:
        """Return whether the merged sketch gives a wrong answer about a visitor."""
        if self.kind == "Bloom":
            return (name in self.merged()) != (name in self.visits)
        return (
            self.kind == "Count-min" and self.merged().count(name) != self.visits[name]
        )

    def misses_a_visitor(self) -> bool:
        """Return whether HyperLogLog's estimate is too low."""
        if self.kind != "HyperLogLog":
            return False
        return bool(round(self.merged().count()) < len(self.visits))

    def ask_visit(self, name: str, server: Literal["Server 1", "Server 2"]) -> None:
        """Add one visit to a server's sketch."""
        before = self.merged().cells
        self.servers[server].add(name)
        self.single.add(name)
        self.visits[name] += 1
        self.latest = name
        after = self.merged().cells
        if self.kind == "adds up counts":
            verdict = "has already counted" if after == before else "had not seen"
            self.caption = (
                f"{server} {verdict} {name.title()}, so the sum is {after[0]}."
            )
            if self.violates():
                self.caption += f" The true count is {len(self.visits)}."
            return
        cells = self.cells_of(name)
        changes = [
            f"cell {at} to {after[at]}" for at in cells if after[at] != before[at]
        ]
        effect = "changes nothing, because earlier visits have raised the same cells"
        if changes:
            effect = f"raises {', '.join(changes)}"
        if changes and self.kind == "HyperLogLog":
            effect += ", the rank of that name's hash"
        self.caption = f"In the merge, {name.title()}'s visit {effect}."
        if wrong := [each.title() for each in NAMES if self.is_wrong_about(each)]:
            names = " and ".join(wrong)
            self.caption += f" Collisions now make the answer wrong for {names}."
        if self.misses_a_visitor():
            self.caption += " Two visitors share a register, and count as one."

    def invariants(self) -> list[InvariantStatus]:
        return [
            InvariantStatus.of(
                MergeEqualsUnion, self.merged().cells == self.single.cells
            )
        ]

    def controls(self) -> list[Button | Slider]:
        return [
            Button(kind, setting("kind", kind), pressed=kind == self.kind)
            for kind in SKETCHES
        ]

    def draw(self, stage: Stage) -> Picture:
        tone = "failed" if self.violates() else "new"
        return self.picture(MergePicture(self, stage), self.caption, tone)
