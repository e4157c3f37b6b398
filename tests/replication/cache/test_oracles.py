"""Compares hit counts on recorded traces with other implementations."""

from __future__ import annotations

import gzip
from collections.abc import Iterator
from functools import cache
from typing import Any

import pytest

from lessons.replication.cache.study.traces import best, hits, named
from tests.oracles import documents, files, needs

pytestmark = needs("cache")


@cache
def trace(name: str) -> list[str]:
    """The keys of a recorded trace."""
    (path,) = files("cache", f"{name}.txt*")
    text = (
        gzip.decompress(path.read_bytes())
        if path.suffix == ".gz"
        else path.read_bytes()
    ).decode()
    return [named(int(line)) for line in text.split()]


def cases() -> Iterator[tuple[list[str], int, dict[str, Any]]]:
    """Yield each trace with a cache size and the reference counts."""
    for case in documents("cache", "*.hits.json*"):
        yield trace(case["trace"]), case["objects"], case


@pytest.mark.extended
@pytest.mark.parametrize("policy", ["lru", "fifo"])
def test_hits_match_the_reference(policy: str) -> None:
    for keys, entries, case in cases():
        assert hits(keys, entries, policy) == case["hits"][policy], (
            case["trace"],
            entries,
        )


def test_belady_matches_the_reference() -> None:
    for keys, entries, case in cases():
        assert best(keys, entries) == case["hits"]["best"], (case["trace"], entries)


@pytest.mark.long
@pytest.mark.extended
def test_w_tinylfu_is_within_three_points_of_the_best_reference() -> None:
    for keys, entries, case in cases():
        if entries == 200:
            others = max(case["hits"]["lru"], case["about"]["w-tinylfu"])
            assert hits(keys, entries, "w-tinylfu") > others - 0.03 * len(keys), case[
                "trace"
            ]
