"""The regular run samples seeds and chapters, and the long run takes them all.

A case outside the sample has the marker ``long``. It runs with ``LESSONS_LONG=1``, with
``pytest -m long``, or if ``ONLY`` names its chapter.
"""

import os
from collections.abc import Collection, Iterable
from typing import Any

import pytest

LONG = os.environ.get("LESSONS_LONG", "") not in ("", "0")

SHORT_ROUTE = (
    "foundations/simulation",
    "partitioning/hash_ring",
    "replication/crdts",
    "agreement/raft",
)
#: The short route, a chapter from each of the next three parts, and a case study.
SAMPLE = (
    *SHORT_ROUTE,
    "storage/storage_engine",
    "dataflow/message_queue",
    "operations/scheduler",
    "cases/last_ticket",
)
#: The marks of a case that only the second tier of the long run has.
FURTHER = (pytest.mark.extended, pytest.mark.long)

Case = type(pytest.param())


def long_unless(is_regular: bool) -> list[pytest.MarkDecorator]:
    """Return the ``marks`` of a ``pytest.param``."""
    return [] if is_regular else [pytest.mark.long]


def sampled(chapters: Iterable[str], sample: Collection[str] = SAMPLE) -> list[Any]:
    """Turn names such as "agreement/raft" into cases, and mark the unsampled ones."""
    return [pytest.param(name, marks=long_unless(name in sample)) for name in chapters]


def one_in(step: int, rows: Iterable[Any]) -> list[Any]:
    """Keep rows 0, ``step``, ``2 * step`` and so on, and mark the others as long.

    A row is one argument, a plain tuple of arguments, or a ``pytest.param``.
    """
    cases = []
    for number, row in enumerate(rows):
        if not isinstance(row, Case):
            row = pytest.param(*row) if type(row) is tuple else pytest.param(row)
        marks = [*row.marks, *long_unless(number % step == 0)]
        cases.append(pytest.param(*row.values, marks=marks, id=row.id))
    return cases


def examples(count: int) -> int:
    """Return how many examples Hypothesis tries, given the count for the long run."""
    return count if LONG else count // 2
