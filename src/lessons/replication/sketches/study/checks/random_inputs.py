"""Random streams for the full sketches and for the minimal ones."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from math import exp
from random import Random
from typing import Any

from lessons.check import input_sweep, invariant, log_uniform
from lessons.check.check_result import CheckResult
from lessons.minimal import sketches as minimal
from lessons.replication.sketches import CountMinSketch, HyperLogLog
from lessons.replication.sketches.study.checks import invariants
from lessons.replication.sketches.study.checks.invariants import (
    filled,
)


def random_parts(rng: Random) -> list[list[str]]:
    """Return two to four streams of visitors, which overlap."""
    visitors = [f"visitor {number}" for number in range(rng.randint(1, 200))]
    lengths = rng.choices(range(100), k=rng.randint(2, 4))
    return [rng.choices(visitors, k=length) for length in lengths]


def distinct_counts_merge_exactly(rng: Random) -> CheckResult:
    """Merge HyperLogLogs that are small enough for their registers to collide."""
    return invariants.MergeEqualsUnion(
        partial(HyperLogLog, rng.randint(4, 8)), random_parts(rng)
    )


def frequencies_merge_exactly(rng: Random) -> CheckResult:
    """Merge count-min sketches that are narrow enough for items to collide."""
    make = partial(CountMinSketch, rng.uniform(0.05, 0.5), rng.uniform(0.01, 0.3))
    return invariants.MergeEqualsUnion(make, random_parts(rng))


@contextmanager
def another_process() -> Iterator[None]:
    """Give the listing a ``hash`` that salts strings differently, as Python would."""

    def salted(value: object) -> int:
        parts = value if isinstance(value, tuple) else (value,)
        has_text = any(isinstance(part, str | bytes) for part in parts)
        return hash((value, "salt") if has_text else value)

    namespace = vars(minimal)
    namespace.setdefault("hash", salted)
    try:
        yield
    finally:
        if namespace["hash"] is salted:
            del namespace["hash"]


def random_items(rng: Random) -> list[str]:
    """Return a short or a long stream of a few distinct items."""
    pool = rng.sample(("a", "b", "c", "d", "A", "é", "", "a b "), rng.randint(1, 8))
    return rng.choices(pool, k=round(log_uniform(rng, 1, 600)))


@invariant("A Bloom filter finds every item that was added to it.")
def NoFalseNegatives(rng: Random) -> CheckResult:
    """Fill a minimal filter that is small enough for items to share bits."""
    items = random_items(rng)[:8]
    shape = (rng.randint(8, 40), rng.randint(1, 5))
    bloom = filled(partial(minimal.BloomFilter, *shape), items)
    if reason := invariants.NoFalseNegatives(bloom, items):
        return f"in a BloomFilter{shape} of {items}, {reason}"
    with another_process():
        reason = invariants.NoFalseNegatives(bloom, items)
    return reason and f"in another process, whose hash() differs, {reason}"


@invariant("A count-min sketch never reports too few occurrences.")
def NeverUnderestimates(rng: Random) -> CheckResult:
    """Fill a minimal sketch that is narrow enough for items to collide."""
    items = random_items(rng)
    shape = (rng.randint(2, 9), rng.randint(1, 5))
    sketch = filled(partial(minimal.CountMinSketch, *shape), items)
    reason = invariants.NeverUnderestimates(sketch, Counter(items))
    return reason and f"in a CountMinSketch{shape} of {dict(Counter(items))}, {reason}"


@invariant("A DDSketch's answer is within its relative error.")
def WithinRelativeError(rng: Random) -> CheckResult:
    """Ask for the quartiles of 4k + 1 values, which need no rule for rounding."""
    error = rng.choice((0.01, 0.1, 0.3))
    largest = round(log_uniform(rng, 2, 1e9))
    between = [round(log_uniform(rng, 1, largest), 2) for _ in range(6)]
    values = rng.choices([1, largest, *between], k=rng.choice((1, 5, 5, 9)))
    sketch = filled(partial(minimal.DDSketch, error, largest), values)
    reason = invariants.WithinRelativeError(sketch, values, error, step=25)
    return reason and f"in a DDSketch({error}, {largest}) of {values}, {reason}"


def answer(sketch: Any, item: Any) -> object:
    """Ask a minimal sketch the query that its kind supports."""
    if isinstance(sketch, minimal.BloomFilter):
        return item in sketch
    if isinstance(sketch, minimal.CountMinSketch):
        return sketch.count(item)
    if isinstance(sketch, minimal.HyperLogLog):
        return round(sketch.count(), 3)
    return sketch.quantile(0.5)


@invariant("Merging the sketches of the parts gives exactly the sketch of the whole.")
def MergeEqualsUnion(rng: Random) -> Iterator[str]:
    """Mix additions, merges and queries, to expose cached answers and shared cells."""
    makers: list[invariants.Make] = [
        partial(minimal.BloomFilter, rng.randint(8, 200), rng.randint(1, 4)),
        partial(minimal.CountMinSketch, rng.randint(2, 20), rng.randint(1, 4)),
        partial(minimal.HyperLogLog, rng.randint(4, 7)),
        partial(minimal.DDSketch, 0.1, 1000),
    ]
    make = rng.choice(makers)
    sketches = [make(), make()]
    events: list[list[Any]] = [[], []]
    item_of = float if isinstance(sketches[0], minimal.DDSketch) else str
    for _ in range(6):
        target, source = rng.sample((0, 1), 2)
        if rng.random() < 0.5:
            sketches[target].merge(sketches[source])
            events[target] += events[source]
        else:
            for number in rng.choices(range(1, 1000), k=rng.randint(1, 15)):
                sketches[target].add(item_of(number))
                events[target].append(item_of(number))
        for sketch, items in zip(sketches, events, strict=True):
            single = filled(make, items)
            what = f"a {type(sketch).__name__} that has gathered {len(items)} events"
            if list(sketch.cells) != list(single.cells):
                yield f"{what} has other cells than a single sketch of them"
            for item in items[:1] + items[-1:]:
                found, expected = answer(sketch, item), answer(single, item)
                if found != expected:
                    yield f"{what} answers {found}, but a single sketch {expected}"


def TypicalAccuracy(rng: Random) -> Iterator[str]:
    """The estimates are roughly as accurate as the formulas predict.

    The margins are so wide that any good hash function passes.
    """
    items = [str(number) for number in rng.sample(range(10**9), 5000)]
    present = items[:200]
    absent = items[200:700]
    bloom = filled(partial(minimal.BloomFilter, 1920, 7), present)
    if (wrong := sum(item in bloom for item in absent)) > 25:
        yield f"a Bloom filter that is sized for 1% finds {wrong} of 500 absent items"
    counts = filled(partial(minimal.CountMinSketch, 55, 3), present[:15] * 10)
    if (wrong := sum(counts.count(item) > 0.05 * 150 for item in absent)) > 25:
        yield f"with ε = δ = 0.05, {wrong} of 500 count-min estimates exceed the bound"
    for distinct in (200, 5000):
        estimate = filled(partial(minimal.HyperLogLog, 10), items[:distinct]).count()
        if abs(estimate / distinct - 1) > 0.2:  # Six standard errors.
            yield f"HyperLogLog(10) counts {distinct:,} items as {estimate:,.0f}"
    sizes = [(p, round(log_uniform(rng, 30, 5000))) for p in range(4, 13)]
    # Add crowded registers, and sizes near the end of linear counting.
    sizes += [(5, 5000), *((4, distinct) for distinct in range(30, 50))]
    for p, distinct in sizes:
        sample = rng.sample(items, distinct)
        estimate = filled(partial(minimal.HyperLogLog, p), sample).count()
        factor = exp(0.1 + 6 / 2 ** (p / 2))
        if not distinct / factor < estimate < distinct * factor:
            yield f"HyperLogLog({p}) counts {distinct:,} items as {estimate:,.0f}"


MINIMAL_INPUTS = input_sweep(
    NoFalseNegatives, NeverUnderestimates, WithinRelativeError, MergeEqualsUnion
)
MINIMAL_ACCURACY = input_sweep(TypicalAccuracy)
INPUT_SWEEP = input_sweep(distinct_counts_merge_exactly, frequencies_merge_exactly)
