"""Aggregation by time window and labels, over both samples and rollups."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from lessons.node import require
from lessons.storage.time_series.engine.rollups import STATISTICS, Rollup
from lessons.storage.time_series.errors import BadQuery
from lessons.storage.time_series.model.labels import Labels, check_name, only
from lessons.storage.time_series.model.samples import (
    Samples,
    check_span,
    millis,
    partition,
)
from lessons.storage.time_series.promql.parser import matchers_of
from lessons.storage.time_series.store import SeriesStore

#: The labels of a series, its rollups, and its samples that are in no rollup.
History = tuple[Labels, list[Rollup], Samples]
#: The start of a window, the labels of a group, and the value.
WindowRow = tuple[int, Labels, float]


@dataclass(frozen=True)
class WindowQuery:
    """A validated aggregation. The fields are the arguments of ``windows``."""

    start: int
    end: int
    step: float
    statistic: str
    by: Sequence[str] | None = None
    descending: bool = False
    offset: int = 0
    limit: int | None = None

    def __post_init__(self) -> None:
        check_span(self.start, self.end, BadQuery)
        millis("step", self.step, 0.001, BadQuery)
        rule = f"one of {', '.join(STATISTICS)}"
        require(
            self.statistic in STATISTICS, "statistic", self.statistic, rule, BadQuery
        )
        require(
            isinstance(self.by, list | tuple | None), "by", self.by, "a list", BadQuery
        )
        for name in self.by or ():
            check_name("a name in by", name, BadQuery)
        is_flag = isinstance(self.descending, bool)
        require(is_flag, "descending", self.descending, "True or False", BadQuery)
        limit = 0 if self.limit is None else self.limit
        for name, number in (("offset", self.offset), ("limit", limit)):
            valid = type(number) is int and number >= 0
            require(valid, name, number, "a non-negative integer", BadQuery)

    def evaluate(self, series: Iterable[History]) -> list[WindowRow]:
        """Aggregate the data of the selected series."""
        width = millis("step", self.step)
        groups: dict[tuple[int, Labels], list[Rollup]] = {}
        for labels, rollups, samples in series:
            group = labels if self.by is None else only(labels, self.by)
            for rollup in rollups + Rollup.downsample(samples, width):
                opens, closes = partition(rollup.oldest, width)
                require(
                    self.start <= rollup.oldest
                    and rollup.newest < min(closes, self.end),
                    "(start, end, step)",
                    (self.start, self.end, self.step),
                    "aligned with the resolution of the rollups",
                    BadQuery,
                )
                groups.setdefault((opens, group), []).append(rollup)
        page = sorted(groups, reverse=self.descending)[self.offset :][: self.limit]
        return [
            (*key, Rollup.merged(groups[key]).statistic(self.statistic)) for key in page
        ]


def windows(
    store: SeriesStore,
    selector: str,
    start: int,
    end: int,
    step: float,
    statistic: str = "avg",
    *,
    by: Sequence[str] | None = None,
    descending: bool = False,
    offset: int = 0,
    limit: int | None = None,
) -> list[WindowRow]:
    """Aggregate the matching series over aligned time windows.

    Args:
        store: The store to read.
        selector: Selects the series.
        start: The first timestamp, in milliseconds.
        end: The timestamp after the last, in milliseconds.
        step: The length of a window, in seconds.
        statistic: count, sum, avg, min, max, last, p50, p90, p95 or p99.
        by: The labels to group by. By default, each series is its own group.
        descending: Whether the latest window comes first.
        offset: The number of rows to skip.
        limit: The maximum number of rows.

    Raises:
        BadQuery: An argument is invalid, or a window is finer than a rollup.
    """
    query = WindowQuery(start, end, step, statistic, by, descending, offset, limit)
    return query.evaluate(_histories(store, selector, start, end - 1))


def _histories(
    store: SeriesStore, selector: str, start: int, end: int
) -> Iterator[History]:
    size = 0
    for labels in store.find(matchers_of(selector), start, end):
        rollups, samples = store.history(labels, start, end)
        size += len(rollups) + len(samples)
        store.check_read(size)
        yield labels, rollups, samples
