"""The minimal database's guarantees, checked on random samples and power cuts."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from copy import copy
from itertools import pairwise
from math import inf, isclose, nan
from random import Random
from typing import Any

from lessons.check import input_sweep, invariant, log_uniform
from lessons.check.crash_states import RecordingDisk
from lessons.minimal.time_series import (
    Chunk,
    Database,
    Labels,
    Sample,
    XorCodec,
    rate,
    series_key,
)
from lessons.storage.time_series.model.samples import to_bits
from lessons.storage.time_series.study import minimal_naive

VALUES = (0.0, -0.0, 1.0, 1.0000000000000002, -0.39, 0.45, 12.0, 24.0, inf, nan, -nan)
LATEST = 2**62
Exact = set[tuple[int, int]]  # Timestamps, each with the bits of its value.


def exact(samples: Iterable[Sample]) -> Exact:
    """Return samples in a form in which NaN equals itself, and -0.0 is not 0.0."""
    return {(time, to_bits(value)) for time, value in samples}


def curve(rng: Random, length: int) -> list[Sample]:
    """Draw samples whose intervals change by about a power of two, or not at all."""
    time = rng.choice((0, 0, 1000, rng.getrandbits(rng.randint(1, 61))))
    interval = rng.choice((1, 15_000, 2**21))
    value = rng.random()
    samples = []
    for _ in range(length):
        nearby = value + rng.uniform(-2, 2) * 10.0 ** rng.randint(-17, 3)
        value = rng.choice((value, nearby, nearby, rng.choice(VALUES)))
        samples.append((time, value))
        change = 2 ** rng.randrange(50 if rng.random() < 0.05 else 22) + rng.randint(
            -1, 1
        )
        interval = max(1, interval + rng.randint(-1, 1) * change)
        time += interval
    return samples


@invariant("Every value is decoded to exactly the bits that were encoded.")
def LosslessEncoding(rng: Random) -> str | None:
    """Encode special values, and steps of any magnitude."""
    values = [value for _, value in curve(rng, rng.randint(1, 10))]
    return minimal_naive.LosslessEncoding(XorCodec, values)


@invariant("A chunk can be decoded after every append.")
def ChunkAlwaysReadable(rng: Random) -> Iterator[str]:
    """Decode every prefix of a curve."""
    chunk = Chunk()
    samples = curve(rng, 12)
    for count, sample in enumerate(samples, 1):
        chunk.append(*sample)
        decoded = chunk.samples()
        if exact(decoded) != exact(samples[:count]):
            yield f"after appending {sample}, the chunk ends with {decoded[-2:]}"


@invariant("Two series have the same key only if they have the same labels.")
def UniqueSeriesKeys(rng: Random) -> str | None:
    """Include values that imitate a piece of another series' key."""
    words = ["".join(rng.choices('aAb,="', k=rng.randint(1, 2))) for _ in range(30)]
    series = [{name: value} for name, value in pairwise(words)]
    pair = {"a": "x", "b": "y"}
    key = str(series_key(pair))
    imitation = {"a": key[key.find("x") : key.rfind("y") + 1]}
    series += [pair, imitation, {"a": "y", "b": "x"}]
    return minimal_naive.UniqueSeriesKeys(series_key, series)


def random_labels(rng: Random) -> Labels:
    """Draw up to three labels. The name and value of two may join to the same text."""
    names = rng.sample(("a", "ab", "c"), rng.randint(0, 3))
    return {name: rng.choice(("", "b")) for name in names}


def wrong_answer(
    rng: Random, database: Database, written: dict[frozenset[tuple[str, str]], Exact]
) -> Iterator[str]:
    """Query a range whose ends are at or beside samples, and describe any error."""
    selector = random_labels(rng)
    times = sorted(time for samples in written.values() for time, _ in samples)
    ends = [rng.choice([0, *times]) + rng.randint(-1, 1) for _ in range(2)]
    start, end = rng.choice((sorted(ends), [0, LATEST]))
    selected = (
        [sample for sample in sorted(samples) if start <= sample[0] <= end]
        for labels, samples in written.items()
        if labels.issuperset(selector.items())
    )
    expected = sorted(filter(None, selected))
    answer = database.select(selector, start, end).values()
    found = sorted(sorted(exact(samples)) for samples in answer if samples)
    query = f"a query for {selector} from {start} to {end}"
    for time, _ in sorted(set().union(*expected).difference(*found)):
        is_changed = any(at == time for at, _ in set().union(*found))
        fault = "changes the bits of" if is_changed else "lacks"
        yield f"{query} {fault} the sample that was acknowledged for time {time}"
    if found != expected:
        yield (
            f"{query} returns series of {list(map(len, found))} samples, instead of "
            f"{list(map(len, expected))}"
        )


@invariant("A query returns exactly the acknowledged samples that it selects.")
def AcknowledgedSamplesSurvive(
    rng: Random, design: type[Database] = Database
) -> Iterator[str]:
    """Mix valid writes, late or unencodable ones, power cuts and queries."""
    # A failure is blamed on a power cut only if the same writes pass without one.
    yield from wrong_answers(copy(rng), design, cuts=False)
    yield from wrong_answers(rng, design, cuts=True)


def wrong_answers(rng: Random, design: type[Database], cuts: bool) -> Iterator[str]:
    """Query a database after each of some random writes, and describe any errors."""
    disk = RecordingDisk()
    chunk_size = rng.randint(1, 6)
    database = design(disk, chunk_size)
    written: dict[frozenset[tuple[str, str]], Exact] = defaultdict(set)
    future = curve(rng, round(log_uniform(rng, 2, 60)))
    skipped: list[Any] = [(0.5, 1.0), (2**64, 1.0)]
    series = [list(random_labels(rng).items()) for _ in range(rng.randint(1, 9))]
    when = ""
    while future:
        pairs = rng.choice(series)
        labels = dict(rng.sample(pairs, len(pairs)))  # Their order has no meaning.
        stored = written[frozenset(labels.items())]
        size = rng.randint(1, 4)
        batch, future = future[:size], future[size:]
        if rng.random() < 0.8:
            database.write(labels, batch)
            stored |= exact(batch)
        else:
            skipped += batch
            batch = rng.sample(skipped, rng.randint(1, 2))
            with suppress(ValueError):
                database.write(labels, batch)
                stored |= exact(batch)
        if rng.random() < 0.2 and cuts:
            disk.cut_power()
            database = design(disk, chunk_size)
            when = "after a power cut, "
        yield from (when + each for each in wrong_answer(rng, database, written))


@invariant("A rate counts every increase of a counter, across visible resets.")
def RateSurvivesResets(rng: Random) -> Iterator[str]:
    """Count requests, and restart the counter whenever that makes it decrease."""
    first, *times = sorted(rng.sample(range(0, 20_000, 500), rng.randint(2, 6)))
    counter = float(rng.randrange(100))
    samples = [(first, counter)]
    requests = [rng.choice((0, rng.randrange(50))) for _ in times]
    for time, increase in zip(times, requests, strict=True):
        if increase < counter and rng.random() < 0.3:
            counter = 0.0
        counter += increase
        samples.append((time, counter))
    expected = 1000 * sum(requests) / (times[-1] - first)
    if not isclose(found := rate(samples), expected):
        yield f"the rate of {samples} is {found:g} instead of {expected:g}"


MINIMAL_SWEEP = input_sweep(
    LosslessEncoding,
    UniqueSeriesKeys,
    ChunkAlwaysReadable,
    AcknowledgedSamplesSurvive,
    RateSurvivesResets,
)
