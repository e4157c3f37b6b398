"""Property tests of merging and serialisation for all sketches."""

from __future__ import annotations

import json
from collections import Counter
from functools import partial
from math import fsum

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.replication.crdts import BadState, dumps, loads
from lessons.replication.sketches import (
    BlockedBloomFilter,
    BloomFilter,
    ConservativeCountMin,
    CountMinSketch,
    DDSketch,
    HyperLogLog,
    KeyedHash,
    Sketch,
)
from lessons.replication.sketches.study.checks.invariants import (
    BoundedSize,
    Make,
    MergeEqualsUnion,
    MergeIsSemilattice,
    NeverUnderestimates,
    WithinRelativeError,
    filled,
)

SOME = settings(max_examples=30, deadline=None, database=None)
KINDS: dict[str, Make] = {
    "hyperloglog": partial(HyperLogLog, 6),
    "bloom": partial(BloomFilter, 20),
    "blocked": partial(BlockedBloomFilter, 20),
    "count-min": partial(CountMinSketch, 0.1, 0.1),
    "quantiles": partial(DDSketch, 0.05),
    "few buckets": partial(DDSketch, 0.05, 5),
}
values = st.floats(-1e9, 1e9, allow_subnormal=False).filter(
    lambda value: not 0 < abs(value) < 1e-200
) | st.integers(-1000, 1000)
texts = st.text(max_size=5) | st.binary(max_size=5)


def items(kind: str) -> st.SearchStrategy[list[object]]:
    """What a sketch of this kind takes."""
    return st.lists(
        values if isinstance(KINDS[kind](), DDSketch) else texts, max_size=30
    )


@pytest.mark.extended
@pytest.mark.parametrize("kind", KINDS)
@SOME
@given(data=st.data())
def test_merge_equals_the_sketch_of_the_union(kind: str, data: st.DataObject) -> None:
    assert (
        MergeEqualsUnion(KINDS[kind], data.draw(st.lists(items(kind), max_size=4)))
        is None
    )


@pytest.mark.parametrize("kind", ["hyperloglog", "bloom", "blocked"])
@SOME
@given(data=st.data())
def test_merge_ignores_order_and_duplicates(kind: str, data: st.DataObject) -> None:
    assert (
        MergeIsSemilattice(KINDS[kind], data.draw(st.lists(items(kind), max_size=4)))
        is None
    )


@pytest.mark.parametrize("kind", KINDS)
@SOME
@given(data=st.data())
def test_serialisation_is_canonical_and_round_trips(
    kind: str, data: st.DataObject
) -> None:
    added = data.draw(items(kind))
    sketch = filled(KINDS[kind], added)
    other = filled(KINDS[kind], reversed(added))
    assert sketch.pack() == other.pack()
    read = type(sketch)
    assert (
        read.unpack(sketch.pack())
        == read.of(json.loads(json.dumps(sketch.data())))
        == sketch.copy()
        == sketch
    )


@SOME
@given(
    st.dictionaries(texts, st.integers(1, 1 << 40), max_size=30),
    st.sampled_from([CountMinSketch, ConservativeCountMin]),
)
def test_count_min_never_underestimates(
    truth: dict[str | bytes, int], kind: type[CountMinSketch]
) -> None:
    sketch = kind(0.2, 0.2)
    for item, number in truth.items():
        sketch.add(item, number - number // 2)
    for item, number in truth.items():
        if number > 1:
            sketch.add(item, number // 2)
    assert NeverUnderestimates(sketch, truth) is None
    sketch.halve()
    assert (
        NeverUnderestimates(
            sketch, {item: number // 2 for item, number in truth.items()}
        )
        is None
    )


@SOME
@given(st.lists(values, min_size=1, max_size=200), st.sampled_from([0.5, 0.01, 0.001]))
def test_quantiles_are_within_the_error_and_sums_are_exact(
    added: list[float], error: float
) -> None:
    # With a smaller error, 2**20 buckets would not cover the whole range of values.
    sketch = filled(partial(DDSketch, error, 1 << 20), added)
    assert WithinRelativeError(sketch, added, error) is None
    assert (sketch.quantile(0), sketch.quantile(1), sketch.count) == (
        min(added),
        max(added),
        len(added),
    )
    assert sketch.sum == fsum(added)


ALL: list[Sketch] = [
    *(make() for make in KINDS.values()),
    filled(KINDS["quantiles"], [1, -2, 0]),
    filled(KINDS["count-min"], ["alice", b"alice"]),
]


@pytest.mark.parametrize("sketch", ALL, ids=lambda sketch: sketch.kind)
def test_invalid_data_raises_bad_state(sketch: Sketch) -> None:
    assert type(sketch).unpack(sketch.pack()) == sketch
    for other in (
        b"",
        b"\n",
        sketch.pack()[1:],
        sketch.pack() + b"x",
        b"[" * 100_000 + b"\n",
        b"{}\n",
    ):
        with pytest.raises(BadState):
            type(sketch).unpack(other)
    for name in sketch.data():
        for value in (None, -1, True, 1e400, "x", [[1]], [[1, -1]], {}, 1 << 70):
            with pytest.raises(BadState):
                type(sketch).of({**sketch.data(), name: value})
    with pytest.raises(BadState):
        type(sketch).of([])


def test_sketches_serialise_as_crdts() -> None:
    for kind in (HyperLogLog, BloomFilter, BlockedBloomFilter):
        sketch = filled(partial(kind, 10), ["alice", "bob"])
        assert loads(dumps(sketch), kind) == sketch


def test_keyed_hash_must_be_supplied_to_deserialise() -> None:
    secret = KeyedHash(b"sixteen letters!")
    sketch = filled(partial(HyperLogLog, 10, secret), ["alice"])
    assert HyperLogLog.unpack(sketch.pack(), secret) == sketch
    assert b"sixteen" not in sketch.pack()
    with pytest.raises(BadState, match="hash is 'secret-"):
        HyperLogLog.unpack(sketch.pack())


def test_heavy_hitters_survive_a_long_tail() -> None:
    words = [
        f"w{number % 7}" if number % 3 else f"rare{number}" for number in range(6000)
    ]
    truth = Counter(words)
    sketch = filled(partial(CountMinSketch, max_candidates=10), words)
    assert {item for item, _ in sketch.heaviest(7)} == {
        f"w{number}" for number in range(7)
    }
    assert all(
        count - truth[item] <= sketch.bound for item, count in sketch.heaviest(7)
    )


@pytest.mark.parametrize(
    ("kind", "most"),
    {"hyperloglog": 100, "bloom": 120, "count-min": 1100, "few buckets": 200}.items(),
)
def test_the_size_stays_bounded(kind: str, most: int) -> None:
    added = range(3000) if kind == "few buckets" else map(str, range(3000))
    assert BoundedSize(filled(KINDS[kind], added), most) is None


@pytest.mark.extended
@pytest.mark.parametrize("kind", KINDS)
@SOME
@given(data=st.data())
def test_every_reachable_state_can_be_unpacked(kind: str, data: st.DataObject) -> None:
    sketch = filled(KINDS[kind], data.draw(items(kind)))
    names = [
        name for name in ("union", "intersection", "halve") if hasattr(sketch, name)
    ]
    for name in data.draw(st.lists(st.sampled_from(names), min_size=1, max_size=3)):
        if name == "halve":
            sketch.halve()
        else:
            sketch = getattr(sketch, name)(filled(KINDS[kind], data.draw(items(kind))))
        assert type(sketch).unpack(sketch.pack()) == sketch
