"""The single-node store: admission of samples, deletion and queries."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from lessons.node import Disk, require
from lessons.storage.time_series.codec.packing import between
from lessons.storage.time_series.engine.catalog import Change
from lessons.storage.time_series.engine.options import SeriesOptions
from lessons.storage.time_series.engine.rollups import Rollup
from lessons.storage.time_series.engine.storage import SeriesStorage
from lessons.storage.time_series.errors import (
    BadQuery,
    DuplicateSample,
    HeadFull,
    SampleRefused,
    TooManySeries,
    TooNew,
    TooOld,
)
from lessons.storage.time_series.model.labels import (
    NAME,
    Labels,
    check_name,
    key_of,
    labels_of,
)
from lessons.storage.time_series.model.samples import (
    FOREVER,
    STALE,
    Samples,
    check_span,
    live,
    partition,
    stored_bits,
    timestamp,
    to_float,
    union,
)
from lessons.storage.time_series.model.selectors import LabelIndex, Matcher
from lessons.storage.time_series.promql.evaluate import Evaluation, RangeResult
from lessons.storage.time_series.promql.parser import matchers_of

Batch = dict[Labels, Samples]
# Labels, a timestamp, and a value or None for a stale marker.
Written = tuple[Mapping[str, str], int, float | None]


def batch_of(samples: Iterable[Written]) -> Batch:
    """Validate samples, and group them by series.

    Raises:
        ValueError: A sample is malformed.
        DuplicateSample: Two samples give one series different values at one timestamp.
    """
    require(isinstance(samples, Iterable), "samples", samples, "iterable")
    batch: Batch = {}
    for sample in samples:
        require(
            isinstance(sample, tuple | list) and len(sample) == 3,
            "a sample",
            sample,
            "(labels, time, value)",
        )
        labels, time, value = sample
        bits = STALE if value is None else stored_bits(value)
        first = batch.setdefault(labels_of(labels), {}).setdefault(
            timestamp("time", time), bits
        )
        require(
            first == bits,
            "value",
            value,
            "the only one of its series and timestamp",
            DuplicateSample,
        )
    return batch


class SeriesStore(SeriesStorage):
    """A time-series database on one disk.

    Timestamps are milliseconds since 1970. A write is atomic, and becomes durable with
    the next ``sync``. If it raises ValueError, SampleRefused or DiskFull, nothing was
    stored. Reads may raise BadQuery or Corrupt.

    Attributes:
        refused: The number of rejected writes by reason, since the store was opened.
    """

    def __init__(self, disk: Disk, options: SeriesOptions | None = None) -> None:
        super().__init__(disk, options)
        self.refused: Counter[str] = Counter()

    # Writing

    def write(self, labels: Mapping[str, str], time: int, value: float) -> None:
        """Store a sample. Writing the same sample again has no effect."""
        require(value is not None, "value", value, "a number")
        self.write_many([(labels, time, value)])

    def end(self, labels: Mapping[str, str], time: int) -> None:
        """Store a stale marker, which ends the series at ``time``."""
        self.write_many([(labels, time, None)])

    def write_many(self, samples: Iterable[Written]) -> None:
        """Store all of these samples, or none."""
        self.ingest(batch_of(samples))

    def ingest(self, batch: Batch, changes: Sequence[Change] = ()) -> None:
        """Store validated samples, atomically with any changes to the catalog."""
        try:
            fresh = {
                labels: new
                for labels, samples in batch.items()
                if (new := self._admit(labels, samples))
            }
            self._check_room(fresh)
        except SampleRefused as error:
            self.refused[type(error).__name__] += 1
            raise
        if fresh:
            self.commit(fresh, changes)

    def merge(self, labels: Labels, samples: Samples) -> None:
        """Add another replica's samples, however late, unless they have expired."""
        if theirs := between(samples, self._horizon(labels), FOREVER):
            ours = self.read(labels, min(theirs), max(theirs))
            if new := {
                time: bits
                for time, bits in union(ours, theirs).items()
                if ours.get(time) != bits
            }:
                self._check_room({labels: new})
                self.commit({labels: new})

    def _admit(self, labels: Labels, samples: Samples) -> Samples:
        """Check the samples' timestamps, and return the samples that are new."""
        known = self.read(labels, min(samples, default=0), max(samples, default=0))
        oldest = max(self.now - round(1000 * self.options.late), self._horizon(labels))
        newest = (
            FOREVER
            if self.now == -FOREVER
            else self.now + round(1000 * self.options.ahead)
        )
        for time, bits in samples.items():
            if known.get(time, bits) != bits:
                raise DuplicateSample(
                    f"value is {to_float(bits)}: {key_of(labels)} already has "
                    f"{to_float(known[time])} at {time}"
                )
            if time not in known and not oldest <= time <= newest:
                error = TooOld if time < oldest else TooNew
                raise error(
                    f"time is {time}: it must be from {oldest} to {newest}, "
                    "in milliseconds"
                )
        return {time: bits for time, bits in samples.items() if time not in known}

    def _horizon(self, labels: Labels) -> int:
        """Return the oldest timestamp that is neither expired nor in a rollup."""
        cutoff, _ = self.catalog.policy(labels).cutoffs(self.retention_time)
        return max(
            [
                cutoff,
                *(
                    rollup.newest + 1
                    for rollup in self.rollups(labels, cutoff, FOREVER)
                ),
            ]
        )

    def _check_room(self, batch: Batch) -> None:
        new = [labels for labels in batch if labels not in self.head.ids]
        if new and len(self.head.ids) + len(new) > self.options.max_series:
            label, values = max(
                self.head.index.widest(),
                LabelIndex(new).widest(),
                key=lambda pair: pair[1],
            )
            raise TooManySeries(
                f"max_series is {self.options.max_series:,}: "
                f"label {label!r} has {values:,} values"
            )
        if self.head.size + sum(map(len, batch.values())) > self.options.max_samples:
            raise HeadFull(
                f"max_samples is {self.options.max_samples:,}: "
                "the head is full until the next block is written"
            )

    def delete(self, selector: str, start: int = -FOREVER, end: int = FOREVER) -> None:
        """Durably delete the samples of the matching series from ``start`` to ``end``.

        Blocks record tombstones, and shrink at the next compaction.

        Raises:
            ValueError: The range covers only part of a rollup.
            DiskFull: There is no room for a checkpoint.
        """
        self.check_deletion(selector, start, end)
        self.erase(selector, start, end)

    def check_deletion(self, selector: str, start: int, end: int) -> None:
        """Raise ValueError if a deletion is malformed or would split a rollup."""
        check_span(start, end)
        for labels in self.find(matchers_of(selector), start, end):
            for rollup in self.rollups(labels, start, end):
                whole = start <= rollup.oldest and rollup.newest <= end
                require(whole, "the range", (start, end), "aligned with whole rollups")

    def erase(
        self, selector: str, start: int, end: int, changes: Sequence[Change] = ()
    ) -> None:
        """Delete without checking, atomically with any changes to the catalog."""
        matching = set(self.find(matchers_of(selector), start, end))
        self.catalog.check_room(changes)
        with self.checkpointed():
            self.catalog.apply(changes)
            self.head = self.head.keeping(
                lambda labels, time: not (labels in matching and start <= time <= end)
            )
            for block in self.overlapping(start, end):
                for labels in sorted(matching & block.index.series):
                    block.tombstones.setdefault(key_of(labels), []).append((start, end))

    # Reading

    def retained(self, labels: Labels, start: int, end: int) -> Samples:
        """Return the unexpired samples of a series in a time range."""
        cutoff, _ = self.catalog.policy(labels).cutoffs(self.retention_time)
        return self.read(labels, max(start, cutoff), end)

    def history(
        self, labels: Labels, start: int, end: int
    ) -> tuple[list[Rollup], Samples]:
        """Return a series' rollups, and the samples that are not yet rolled up."""
        _, cutoff = self.catalog.policy(labels).cutoffs(self.retention_time)
        start = max(start, cutoff)
        return self.rollups(labels, start, end), self.read(labels, start, end)

    def fetch(self, matchers: Sequence[Matcher], start: int, end: int) -> Batch:
        """Return the unexpired samples of matching series, including stale markers."""
        found = {}
        size = 0
        for labels in self.find(matchers, start, end):
            if samples := self.retained(labels, start, end):
                found[labels] = samples
                size += len(samples)
                self.check_read(size)
        return found

    def check_read(self, size: int) -> None:
        """Raise BadQuery if ``size`` samples exceed the limit for one selector."""
        limit = self.options.max_read
        require(
            size <= limit,
            "the number of samples read",
            size,
            f"at most max_read, {limit:,}",
            BadQuery,
        )

    def select(
        self, selector: str, start: int = -FOREVER, end: int = FOREVER
    ) -> dict[Labels, list[tuple[int, float]]]:
        """Return the samples that match a selector such as ``cpu{host="a"}``.

        The range includes both ``start`` and ``end``.
        """
        check_span(start, end, BadQuery)
        return {
            labels: live(each)
            for labels, each in self.fetch(matchers_of(selector), start, end).items()
        }

    def query(self, promql: str, time: int) -> float | dict[Labels, float]:
        """Evaluate PromQL at a timestamp, giving a scalar or a value per series."""
        evaluation = Evaluation(promql, timestamp("time", time, BadQuery), time)
        return self._loaded(evaluation).instant()

    def query_range(
        self, promql: str, start: int, end: int, step: float
    ) -> RangeResult:
        """Evaluate PromQL every ``step`` seconds. Missing values are None."""
        return self._loaded(Evaluation(promql, start, end, step)).over_range()

    def _loaded(self, evaluation: Evaluation) -> Evaluation:
        for selector, (start, end) in evaluation.needs.items():
            evaluation.load(selector, self.fetch(selector.matchers, start, end))
        return evaluation

    # Metadata. Deleted and expired series are listed until the next compaction.

    def label_names(self) -> list[str]:
        """Return the names of all labels."""
        return sorted(LabelIndex(self.find(())).postings)

    def label_values(self, name: str = NAME) -> list[str]:
        """Return the values of a label, which by default are the metric names."""
        check_name("name", name, BadQuery)
        return sorted(LabelIndex(self.find(())).postings.get(name, ()))

    def cardinality(self) -> dict[str, tuple[int, str, int]]:
        """Summarise the cardinality of each metric in the head.

        Returns:
            The number of series, the label with the most values, and their number.
        """
        metrics = self.head.index.postings.get(NAME, {})
        return {
            metric: (len(series), *LabelIndex(series).widest())
            for metric, series in sorted(metrics.items())
        }

    def partitions(self) -> list[tuple[int, int, str]]:
        """Return each half-open time range with "head", "block" or "rollup"."""
        active = {
            partition(time, self.span)
            for series in self.head.series.values()
            for time in series.read()
        }
        on_disk = [
            (block.start, block.end, "block" if block.raw else "rollup")
            for block in self.blocks
        ]
        return sorted([*on_disk, *((start, end, "head") for start, end in active)])
