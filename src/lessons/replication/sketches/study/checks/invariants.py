"""Properties of sketches. Each returns None, or a description of the violation.

``make`` creates an empty sketch of the class under test.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from math import floor
from typing import Any

from lessons.check import invariant

Make = Callable[[], Any]


def filled(make: Make, items: Iterable[Any]) -> Any:
    """Return a new sketch containing these items."""
    sketch = make()
    for item in items:
        sketch.add(item)
    return sketch


@invariant("Merging the sketches of the parts gives exactly the sketch of the whole.")
def MergeEqualsUnion(make: Make, parts: Sequence[Sequence[Any]]) -> str | None:
    """The sketch is read before each merge, to expose stale cached answers."""
    merged = make()
    combined = filled(make, [item for part in parts for item in part])
    for part in parts:
        merged.value  # noqa: B018 (reading must have no effect)
        merged.merge(filled(make, part))
    if merged.value != combined.value:
        return f"the merge gives {merged.value}, but the whole gives {combined.value}"
    return None if merged == combined else "equal answers, but different states"


@invariant("The result of merging does not depend on order or duplicates.")
def MergeIsSemilattice(make: Make, parts: Sequence[Sequence[Any]]) -> str | None:
    """Merging is commutative, associative and idempotent."""
    once = make()
    again = make()
    for part in parts:
        once.merge(filled(make, part))
    for part in [*reversed(parts), *parts]:
        again.merge(filled(make, part))
    return (
        None
        if once == again
        else f"one order gives {once.value}, but another gives {again.value}"
    )


@invariant("Every item that was added is found.")
def NoFalseNegatives(filter: Any, items: Iterable[Any]) -> str | None:
    """Look up each item."""
    missing = [item for item in items if item not in filter]
    return f"{missing[0]!r} was added but is not found" if missing else None


@invariant("A count is never too low.")
def NeverUnderestimates(sketch: Any, truth: dict[Any, int]) -> str | None:
    """Compare each estimate with the true frequency."""
    for item, count in truth.items():
        if sketch.count(item) < count:
            return f"{item!r} occurred {count} times, not {sketch.count(item)}"
    return None


@invariant("A quantile is within a factor 1 ± error of a true one.")
def WithinRelativeError(
    sketch: Any, values: Iterable[float], error: float, step: int = 1
) -> str | None:
    """Compare the percentiles, ``step`` apart, with those of the sorted values."""
    ordered = sorted(values)
    for percent in range(0, 101, step):
        true = ordered[floor(percent / 100 * (len(ordered) - 1))]
        found = sketch.quantile(percent / 100)
        if abs(found - true) > error * abs(true) * (1 + 1e-9):
            return f"percentile {percent} is {true:g}, but the estimate is {found:g}"
    return None


@invariant("The observed error is consistent with the stated error.")
def WithinErrorBound(wrong: float, stated: float, tries: int) -> str | None:
    """Errors exceed their expected number by at most four standard deviations."""
    expected = stated * tries
    if wrong <= expected + 4 * max(1.0, expected) ** 0.5:
        return None
    return f"{wrong:,} of {tries:,} answers are wrong, expected {expected:,.2f}"


@invariant("The size of a sketch stays within its bound, however much is added.")
def BoundedSize(sketch: Any, max_size: int) -> str | None:
    """Measure the serialised sketch."""
    return (
        None
        if len(sketch.pack()) <= max_size
        else f"it takes {len(sketch.pack()):,} bytes, more than {max_size:,}"
    )
