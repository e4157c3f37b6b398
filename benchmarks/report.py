"""Format a benchmark's results as a table for the terminal and as JSON for the book."""

from __future__ import annotations

import json
import platform
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from pathlib import Path
from textwrap import fill
from typing import Any

from benchmarks.timing import Timing

RESULTS = Path(__file__).with_name("results")
WIDTH = 100

Row = Mapping[str, str | int | float]


@dataclass(frozen=True)
class Report:
    """The result of one benchmark.

    All ``rows`` have the same keys. ``ratios`` gives our speed-up over each other
    implementation, and ``skipped`` gives the reason for each one that was not run.
    """

    name: str
    title: str
    workload: str
    unit: str
    rows: Sequence[Row]
    conclusion: str
    repetitions: int
    ratios: Mapping[str, float] = field(default_factory=dict)
    skipped: Mapping[str, str] = field(default_factory=dict)

    def data(self) -> dict[str, Any]:
        """Return the report as plain data, with the Python version."""
        return {**asdict(self), "python": platform.python_version()}

    def write(self, folder: Path = RESULTS) -> Path:
        """Write ``NAME.json`` into ``folder``, and return its path."""
        folder.mkdir(parents=True, exist_ok=True)
        path = folder / f"{self.name}.json"
        path.write_text(
            json.dumps(self.data(), indent=1, ensure_ascii=False) + "\n",
            encoding="utf8",
        )
        return path

    def text(self) -> str:
        """Format the report for a terminal."""
        versions = (
            f"Python {platform.python_version()}, {self.repetitions} interleaved "
            f"repetitions, {self.unit}"
        )
        parts = [
            f"{self.name}: {self.title}",
            fill(self.workload, WIDTH),
            f"({versions})\n\n{grid(self.rows)}\n",
            *(
                f"Speed-up over {other}: {ratio:g}"
                for other, ratio in self.ratios.items()
            ),
            *(f"Skipped {name}: {why}" for name, why in self.skipped.items()),
            fill(self.conclusion, WIDTH),
        ]
        return "\n".join(parts)


def comparison(
    timings: Sequence[Timing], per: str
) -> tuple[list[Row], dict[str, float]]:
    """Return rows and speed-ups. The first timing is ours, and ``per`` is the unit."""
    ours, *others = timings
    rows: list[Row] = [
        {
            "implementation": timing.implementation.label,
            f"{per} per second, median": rounded(timing.median),
            "best": rounded(timing.best),
            "our speed-up": rounded(ours.median / timing.median),
            "our speed-up, best": rounded(ours.best / timing.best),
        }
        for timing in timings
    ]
    return rows, {
        other.implementation.name: rounded(ours.median / other.median)
        for other in others
    }


def describe_speedups(ratios: Mapping[str, float]) -> str:
    """Describe the speed-ups in words that complete the sentence "Our code is ..."."""
    return (
        "; ".join(
            f"{ratio:g} times as fast as {other}" for other, ratio in ratios.items()
        )
        or "the only implementation installed"
    )


def rounded(value: float, digits: int = 3) -> float:
    """Round to ``digits`` significant digits, returning an int if possible."""
    short = float(f"{value:.{digits}g}")
    return int(short) if short == int(short) else short


def grid(rows: Sequence[Row]) -> str:
    """Format rows as a text table, with numbers aligned to the right."""
    header = list(rows[0])
    cells = [[_cell(row[column]) for column in header] for row in rows]
    widths = [max(map(len, column)) for column in zip(header, *cells, strict=True)]
    right = [not isinstance(rows[0][column], str) for column in header]

    def line(texts: Sequence[str]) -> str:
        placed = zip(texts, widths, right, strict=True)
        return "  ".join(
            text.rjust(width) if end else text.ljust(width)
            for text, width, end in placed
        ).rstrip()

    return "\n".join(
        [line(header), line(["-" * width for width in widths]), *map(line, cells)]
    )


def _cell(value: str | int | float) -> str:
    return value if isinstance(value, str) else f"{value:,}"
