"""Tests that vectorised operations match item-by-item ones."""

from __future__ import annotations

from functools import partial

import pytest

from lessons.partitioning.hash_ring import blake, crc
from lessons.replication.sketches import Hash, HyperLogLog, splitmix64
from lessons.replication.sketches.batch import count_all
from lessons.replication.sketches.study.checks.invariants import filled

numpy = pytest.importorskip("numpy")


@pytest.mark.parametrize("hash", [blake, crc, splitmix64])
def test_batch_matches_single_adds(hash: Hash, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("lessons.replication.sketches.batch.CHUNK", 700)
    items = (
        numpy.arange(3000)
        if hash is splitmix64
        else [f"u{number}" for number in range(3000)]
    )
    singly = items.tolist() if hash is splitmix64 else items
    counter = HyperLogLog(8, hash)
    count_all(counter, items[:2000])
    assert counter == filled(partial(HyperLogLog, 8, hash), singly[:2000])


def test_negative_integers_are_rejected() -> None:
    with pytest.raises(ValueError, match="items have -1"):
        count_all(HyperLogLog(8, splitmix64), numpy.array([1, -1]))


def test_string_is_not_treated_as_a_batch() -> None:
    with pytest.raises(TypeError, match="items is 'alice'"):
        count_all(HyperLogLog(), "alice")
