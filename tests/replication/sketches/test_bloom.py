"""Tests of Bloom filters: membership, error rates and serialisation."""

from __future__ import annotations

from functools import partial
from zlib import crc32

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.partitioning.hash_ring import blake
from lessons.replication.crdts import CrdtTypeMismatch, dumps, loads
from lessons.replication.sketches import (
    BlockedBloomFilter,
    BloomFilter,
    Hash,
    IncompatibleSketches,
    KeyedHash,
    murmur64a,
)
from lessons.replication.sketches.study.checks.scenarios import shop

FEW = settings(max_examples=40, deadline=None)
items = st.lists(
    st.text(st.characters(exclude_categories=["Cs"])) | st.binary(), max_size=40
)


def filled(count: int, capacity: int = 1000, error: float = 0.01) -> BloomFilter:
    """A filter with the items u0, u1 ..."""
    bloom = BloomFilter(capacity, error)
    for number in range(count):
        bloom.add(f"u{number}")
    return bloom


@FEW
@given(items)
def test_no_false_negatives(added: list[str | bytes]) -> None:
    bloom = BloomFilter(10)
    for item in added:
        bloom.add(item)
    assert all(item in bloom for item in added)
    assert not any(bloom.add(item) for item in added), "the second time nothing is new"


@pytest.mark.extended
@pytest.mark.parametrize("error", [0.3, 0.01, 0.0001])
def test_false_positive_rate_holds_only_up_to_the_capacity(
    error: float,
) -> None:
    asked = 20_000
    for count in (2000, 4000):
        bloom = filled(count, 2000, error)
        wrong = sum(f"x{number}" in bloom for number in range(asked))
        assert wrong <= 1.2 * asked * bloom.false_positive_rate + 4
        assert (bloom.false_positive_rate <= 1.15 * error) is (count == 2000)
        assert bloom.count() == pytest.approx(count, rel=0.05)


def test_filter_reports_when_it_is_full() -> None:
    assert not filled(900).full
    assert filled(1100).full
    assert "1,000 items" in repr(filled(5))


@FEW
@given(items, items)
def test_merge_equals_the_filter_of_the_union(
    some: list[str | bytes], others: list[str | bytes]
) -> None:
    one = BloomFilter(50)
    other = BloomFilter(50)
    both = BloomFilter(50)
    for item in some:
        one.add(item)
        both.add(item)
    for item in others:
        other.add(item)
        both.add(item)
    assert one.union(other) == other.union(one) == both
    assert both.merge(one) is False
    assert (one <= both) and (other <= both)
    assert all(item in one.intersection(other) for item in {*some} & {*others})


def test_serialisation_is_canonical_and_round_trips() -> None:
    bloom = filled(300)
    assert (
        BloomFilter.unpack(bloom.pack())
        == BloomFilter.of(bloom.data())
        == loads(dumps(bloom), BloomFilter)
        == bloom
    )
    assert bloom.copy().pack() == bloom.pack()
    secret = BloomFilter(10, hash=KeyedHash(b"sixteen letters!"))
    assert BloomFilter.unpack(secret.pack(), hash=secret.hash) == secret
    with pytest.raises(ValueError, match="hash is 'secret-"):
        BloomFilter.unpack(secret.pack())


def test_size_and_hashes_can_be_chosen() -> None:
    bloom = BloomFilter.sized(1024, 16)
    assert (bloom.size, bloom.hashes, bloom.capacity) == (1024, 16, 44)
    bloom.add("alice")
    assert "alice" in BloomFilter.unpack(bloom.pack())


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ({"capacity": 0}, "capacity is 0"),
        ({"capacity": True}, "capacity is True"),
        ({"capacity": 10, "error": 0}, "error is 0"),
        ({"capacity": 10, "error": 1.0}, r"error is 1\.0"),
        ({"capacity": 10, "error": float("nan")}, "error is nan"),
        ({"capacity": 10**9}, r"size is .* 1 to 4,294,967,296"),
        ({"capacity": 10, "hashes": 0}, "hashes is 0"),
        ({"capacity": 10, "bits": b"short"}, "bits are 5 bytes"),
    ],
)
def test_invalid_parameters_are_rejected(
    arguments: dict[str, object], words: str
) -> None:
    with pytest.raises(ValueError, match=words):
        BloomFilter(**arguments)  # type: ignore[arg-type]


def test_filters_with_different_parameters_do_not_merge() -> None:
    bloom = filled(10)
    before = bloom.pack()
    for other, words in (
        (BloomFilter(999), "capacity of other is 999"),
        (BloomFilter(1000, hash=len), "'len'"),
    ):
        with pytest.raises(IncompatibleSketches, match=words):
            bloom.merge(other)
    with pytest.raises(CrdtTypeMismatch):
        bloom.merge("alice")  # type: ignore[arg-type]
    assert bloom.pack() == before


@pytest.mark.parametrize(
    "cut", [slice(0, 0), slice(0, 40), slice(0, -1), slice(1, None)]
)
def test_truncated_data_is_rejected(cut: slice) -> None:
    with pytest.raises(ValueError, match="must"):
        BloomFilter.unpack(filled(5).pack()[cut])


def test_small_filter_achieves_a_very_low_error_rate() -> None:
    bloom = filled(
        3, 3, 1e-9
    )  # 130 bits: double hashing alone has only 130 * 130 patterns
    assert not any(f"x{number}" in bloom for number in range(30_000))


def test_hashes_with_different_seeds_do_not_merge() -> None:
    one, same, other = (
        BloomFilter(10, hash=partial(murmur64a, seed=seed)) for seed in (1, 1, 2)
    )
    assert one.union(same) == one
    with pytest.raises(IncompatibleSketches, match="hash of other"):
        one.merge(other)


def test_shop_has_a_false_positive_and_survives_a_load_balancer_restart() -> None:
    sim = shop(visitors=200, p=10)
    sim.at(1.3).restart("balancer")
    assert sim.run(until=1.4).violation is None
    assert any(
        f"u{number}" in sim.node("aggregator").filter for number in range(201, 231)
    )  # type: ignore[attr-defined]


@pytest.mark.parametrize("hashes", [1, 6, 7, 8, 15])
def test_add_sets_the_positions_and_reports_a_change(
    hashes: int,
) -> None:
    bloom = BloomFilter.sized(101, hashes)
    positions = set[int]()
    for item in map(str, range(40)):
        assert bloom.add(item) == (not positions.issuperset(bloom.positions(item)))
        positions.update(bloom.positions(item))
        assert set(filter(bloom.has, range(101))) == positions


@pytest.mark.parametrize("hash", [blake, crc32])
def test_blocked_filter_has_one_percent_false_positives(
    hash: Hash,
) -> None:
    bloom = BlockedBloomFilter(5120, hash)
    keys = [b"user%08d" % number for number in range(25120)]
    for key in keys[:5120]:
        assert (key not in bloom) == bloom.add(key)
    assert all(key in bloom for key in keys[:5120])
    assert 0.007 < sum(key in bloom for key in keys[5120:]) / 20_000 < 0.012
