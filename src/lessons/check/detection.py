"""The recorded rates at which the chapters' sweeps expose their naive designs.

``make detection`` measures them, because that takes too long for a page.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from lessons.chapters import chapters, full_name
from lessons.node.plain_data import counted


@dataclass(frozen=True)
class Detection:
    """The result of running a naive design through its chapter's random sweeps.

    Attributes:
        sweeps: The names of the sweeps that execute the design's code, or failing
            that, use its class. They take turns from seed to seed.
        runs: The number of seeds that were run, counting from 0.
        seeds: The seeds that the naive design fails and the correct one passes.
        violated: The names of the checks that failed because of the mistake.
        ignored: The names of any other checks that failed, and of exceptions. They do
            not count, because the design may simply not fit the scenario.
    """

    sweeps: tuple[str, ...]
    runs: int = 0
    seeds: tuple[int, ...] = ()
    violated: tuple[str, ...] = ()
    ignored: tuple[str, ...] = ()

    def sweep_for(self, seed: int) -> str:
        """Return the name of the sweep that runs a seed.

        Each sweep has one turn in a round, and the round's number seeds the choice of
        the first. In a fixed order, one of two sweeps would get only even seeds, and
        would never try a setting that its scenario chooses with ``seed % 2``.
        """
        count = len(self.sweeps)
        round_number, turn = divmod(seed, count)
        first = int(Random(round_number).random() * count)
        return self.sweeps[(first + turn) % count]

    def __str__(self) -> str:
        if not self.sweeps:
            return "not covered"
        runs = counted(self.runs, "run")
        return (
            f"found in {len(self.seeds)} of {runs}"
            if self.seeds
            else f"missed in {runs}"
        )


def detection_of(naive: Any) -> Detection | None:
    """Return how often random testing finds one of the book's naive designs.

    Args:
        naive: The class or function.

    Returns:
        The recorded result, or None if the design has not been measured.
    """
    chapter = "/".join(naive.__module__.split(".")[1:3])
    if naive.__module__.startswith("lessons.minimal."):
        chapter = full_name(chapter.partition("/")[2]) or ""
    if chapter not in chapters():
        return None
    return recorded_detections(chapter).get(design_key(naive))


def design_key(naive: Any) -> str:
    """Return a design's name in its chapter's record, such as "naive.VolatileVote"."""
    return f"{naive.__module__.rpartition('.')[2]}.{naive.__name__}"


def record_path(chapter: str) -> Path:
    """Return the file that holds a chapter's results."""
    return Path(__file__).parents[1] / chapter / "study" / "static" / "detection.json"


def recorded_detections(chapter: str) -> dict[str, Detection]:
    """Return a chapter's results, by the key of the design."""
    path = record_path(chapter)
    rows = json.loads(path.read_text(encoding="utf-8")) if path.is_file() else {}
    return {
        key: Detection(
            tuple(row["sweeps"]),
            row["runs"],
            tuple(row["seeds"]),
            tuple(row["violated"]),
            tuple(row.get("ignored", ())),
        )
        for key, row in rows.items()
    }
