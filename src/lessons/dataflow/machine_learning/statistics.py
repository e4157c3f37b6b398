"""Mergeable feature statistics, standardisation and the normal equations."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from math import fsum, inf, sqrt

from lessons.dataflow.machine_learning.models import (
    Example,
    TrainingSet,
    Vector,
    dot,
    numbers,
)
from lessons.node.validation import require
from lessons.replication.sketches import HyperLogLog

ROUNDING_NOISE = 1e-13  # Relative to a value. One operation can be wrong by 1e-16.


@dataclass(frozen=True)
class FeatureSummary:
    """Mergeable statistics of one feature.

    Attributes:
        squares: The sum of squared deviations from the mean.
        seen: A sketch of the distinct values.
    """

    count: int
    missing: int
    minimum: float
    maximum: float
    mean: float
    squares: float
    seen: HyperLogLog

    @classmethod
    def of(cls, column: Sequence[float | None]) -> FeatureSummary:
        """Summarise a column, in which None is a missing value."""
        values = numbers("column", [value for value in column if value is not None])
        seen = HyperLogLog(12)
        for value in values:
            seen.add(repr(value + 0.0))  # -0.0 is 0.0
        minimum = min(values, default=inf)
        maximum = max(values, default=-inf)
        mean = minimum if minimum == maximum else fsum(values) / max(1, len(values))
        squares = fsum((value - mean) * (value - mean) for value in values)
        return cls(
            len(values),
            len(column) - len(values),
            minimum,
            maximum,
            mean,
            squares,
            seen,
        )

    def merged(self, other: FeatureSummary) -> FeatureSummary:
        """Return the summary of both parts combined (Chan 1983)."""
        count = self.count + other.count
        gap = other.mean - self.mean
        seen = self.seen.copy()
        seen.merge(other.seen)
        share = other.count / max(1, count)
        squares = self.squares + other.squares + gap * gap * self.count * share
        ends = min(self.minimum, other.minimum), max(self.maximum, other.maximum)
        return FeatureSummary(
            count,
            self.missing + other.missing,
            *ends,
            self.mean + gap * share,
            squares,
            seen,
        )

    @property
    def deviation(self) -> float:
        """The population standard deviation."""
        return sqrt(self.squares / max(1, self.count))

    @property
    def is_constant(self) -> bool:
        """Whether the values differ only by rounding, as 0.3 and 0.1 + 0.2 do."""
        return self.deviation <= ROUNDING_NOISE * abs(self.mean)

    @property
    def distinct(self) -> int:
        """The number of distinct values, with a standard error of about 2%."""
        return round(self.seen.count())


class FeatureScaling:
    """Standardises features to mean 0 and standard deviation 1. Constants become 0."""

    def __init__(self, summaries: Sequence[FeatureSummary]) -> None:
        self.means = [each.mean for each in summaries]
        self.constant = [each.is_constant for each in summaries]
        self.units = [1.0 if each.is_constant else each.deviation for each in summaries]

    @classmethod
    def of(cls, data: TrainingSet) -> FeatureScaling:
        """Return the scaling for a data set on one machine."""
        return cls([FeatureSummary.of(column) for column in zip(*data.x, strict=True)])

    def scaled(self, data: TrainingSet) -> TrainingSet:
        """Return standardised data, or raise ValueError if its width differs."""
        require(
            data.width == len(self.means),
            "the number of features",
            data.width,
            str(len(self.means)),
        )
        rows = [
            [
                0.0 if self.constant[at] else (value - self.means[at]) / self.units[at]
                for at, value in enumerate(row)
            ]
            for row in data.x
        ]
        return TrainingSet(rows, data.y)

    def unscaled(self, weights: Vector) -> Vector:
        """Convert weights to apply to raw features, avoiding training-serving skew."""
        outputs = len(weights) // (1 + len(self.units))
        slopes = [
            weight / self.units[at // outputs]
            for at, weight in enumerate(weights[outputs:])
        ]
        return *(
            weights[at] - dot(slopes[at::outputs], self.means) for at in range(outputs)
        ), *slopes


def cross_sums(examples: Sequence[Example], width: int) -> Vector:
    """Return the augmented matrix of the normal equations, X'X and X'y, by rows."""
    columns = [[row[at] for row, _ in examples] for at in range(1 + width)]
    return tuple(
        dot(one, other)
        for one in columns
        for other in (*columns, [target for _, target in examples])
    )


def solve(total: Vector, width: int) -> Vector:
    """Solve the normal equations, or raise ValueError if they are singular."""
    rows = [list(total[at : at + width + 2]) for at in range(0, len(total), width + 2)]
    for at in range(1 + width):
        pivot = rows[at]
        require(
            pivot[at] > 1e-12 * total[at * (width + 3)],
            "a column",
            at - 1,
            "independent of those before it",
        )
        rows = [
            [
                value - row[at] / pivot[at] * by
                for value, by in zip(row, pivot, strict=True)
            ]
            for row in rows
        ]
        rows[at] = [value / pivot[at] for value in pivot]
    return tuple(row[-1] for row in rows)
