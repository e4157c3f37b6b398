"""Tests of HyperLogLog: accuracy, representations and size."""

from __future__ import annotations

from itertools import product
from math import sqrt
from random import Random

import pytest

from lessons.replication.crdts import BadState
from lessons.replication.sketches import HyperLogLog, IncompatibleSketches
from lessons.replication.sketches.hll_estimators import flajolet
from lessons.replication.sketches.hll_registers import (
    SparseRegisters,
    bytewise_max,
    packed,
)


def counted(p: int, count: int, seed: int = 1) -> HyperLogLog:
    """A counter with ``count`` random hashes."""
    counter = HyperLogLog(p)
    rng = Random(seed)
    for _ in range(count):
        counter.add_hash(rng.getrandbits(64))
    return counter


@pytest.mark.extended
@pytest.mark.parametrize("count", [20, 160, 640, 5000])
def test_standard_error_holds_at_every_cardinality(count: int) -> None:
    runs = [counted(6, count, seed).count() / count - 1 for seed in range(200)]
    deviation = sqrt(sum(error**2 for error in runs) / len(runs))
    assert deviation <= 1.15 * counted(6, 0).error
    assert abs(sum(runs) / len(runs)) < 0.04, "and on average it is right"


def test_ertl_estimator_avoids_the_bias_of_the_original() -> None:
    count = 2600  # 2.5 times the registers
    counters = [counted(10, count, seed) for seed in range(60)]
    first = (
        sum(flajolet(counter.histogram()) for counter in counters)
        / len(counters)
        / count
        - 1
    )
    better = sum(counter.count() for counter in counters) / len(counters) / count - 1
    assert first > 0.015 > 0.01 > abs(better)


def test_add_reports_whether_a_register_changed() -> None:
    counter = HyperLogLog(14)
    rng = Random(1)
    shares = []
    for begin, end in ((0, 1000), (1000, 10_000), (10_000, 100_000)):
        shares.append(
            sum(counter.add_hash(rng.getrandbits(64)) for _ in range(begin, end))
            / (end - begin)
        )
    assert shares == pytest.approx([0.98, 0.81, 0.27], abs=0.02)


def test_size_is_small_when_sparse_and_at_most_12_kilobytes() -> None:
    assert len(counted(14, 10).pack()) < 100
    assert 12_288 < len(counted(14, 50_000).pack()) < 12_400
    assert isinstance(counted(14, 4000).storage, SparseRegisters) and not isinstance(
        counted(14, 5000).storage, SparseRegisters
    )


def test_sparse_and_dense_merges_agree() -> None:
    counts = (0, 1, 300, 700, 900, 3000)
    for one, other in product(counts, counts):
        both = counted(10, one, 1).union(counted(10, other, 2))
        assert both.registers == bytes(
            map(max, counted(10, one, 1).registers, counted(10, other, 2).registers)
        )
        assert both == HyperLogLog.unpack(both.pack())


def test_sparse_form_is_canonical() -> None:
    counter = counted(6, 3)
    line, _, _ = counter.pack().partition(b"\n")
    with pytest.raises(BadState, match="not a canonical"):
        HyperLogLog.unpack(line + b"\n" + packed(counter.registers))


def test_bytewise_max_matches_max() -> None:
    rng = Random(1)
    one = rng.randbytes(999).translate(bytes(range(128)) * 2)
    other = rng.randbytes(999).translate(bytes(range(128)) * 2)
    assert bytewise_max(one, other) == bytearray(map(max, one, other))


@pytest.mark.parametrize("p", [3, 19, True, 14.0, "14"])
def test_precision_is_validated(p: object) -> None:
    with pytest.raises(ValueError, match=r"p is .* 4 to 18"):
        HyperLogLog(p)  # type: ignore[arg-type]


def test_different_precisions_do_not_merge() -> None:
    with pytest.raises(IncompatibleSketches, match="p of other is 11"):
        HyperLogLog(12).merge(HyperLogLog(11))


def test_99_counts_in_100_are_within_three_standard_errors() -> None:
    counters = [counted(7, 300, seed) for seed in range(1000)]
    assert (
        sum(abs(each.count() / 300 - 1) <= 3 * each.error for each in counters) >= 990
    )


def test_saturated_registers_count_as_many_as_there_are_hashes() -> None:
    assert HyperLogLog(4, registers=packed(bytes([61] * 16))).value == 1 << 64


def test_a_sparse_form_that_is_longer_than_the_dense_one_is_refused() -> None:
    sparse = b"".join((number << 6 | 1).to_bytes(3, "big") for number in range(9))
    with pytest.raises(BadState, match="registers are 27 bytes"):
        HyperLogLog.unpack(HyperLogLog(4).pack() + sparse)
