"""Tests of frequency and quantile sketches, filter variants and replication."""

from __future__ import annotations

from functools import partial
from math import inf, nan
from random import Random

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.replication.crdts import BadState, CrdtTypeMismatch, Lattice, dumps, loads
from lessons.replication.sketches import (
    BloomFilter,
    ConservativeCountMin,
    CountingBloomFilter,
    CountMinSketch,
    DDSketch,
    HyperLogLog,
    IncompatibleSketches,
    PerNode,
    ScalableBloomFilter,
    SketchGossip,
    TDigest,
)
from lessons.replication.sketches.study.checks.invariants import (
    NoFalseNegatives,
    filled,
)
from lessons.sim import Link, Simulation


def test_invalid_input_is_rejected_and_changes_nothing() -> None:
    counts = filled(CountMinSketch, ["alice"])
    quantiles = filled(DDSketch, [1.0])
    before = counts.pack(), quantiles.pack()
    for number in (0, -1, True, 1.5, 1 << 64):
        with pytest.raises(ValueError, match="number is"):
            counts.add("bob", number)
        with pytest.raises(ValueError, match="weight is"):
            quantiles.add(1.0, number)
    for value in (nan, inf, True, "1", 10**400):
        with pytest.raises(ValueError, match="value is"):
            quantiles.add(value)
    for q in (-0.1, 1.1, nan, True):
        with pytest.raises(ValueError, match="q is"):
            quantiles.quantile(q)
    with pytest.raises(ValueError, match="nothing was added"):
        DDSketch().quantile(0.5)
    with pytest.raises(ValueError, match="k is -1"):
        counts.heaviest(-1)
    for value in (nan, True, "1"):
        with pytest.raises(ValueError, match="value is"):
            TDigest().add(value)  # type: ignore[arg-type]
    for compression in (0, nan, True):
        with pytest.raises(ValueError, match="compression is"):
            TDigest(compression)
    with pytest.raises(ValueError, match="nothing was added"):
        TDigest().quantile(0.5)
    with pytest.raises(CrdtTypeMismatch, match="other is a DDSketch"):
        TDigest().merge(quantiles)
    with pytest.raises(ValueError, match="node is ''"):
        PerNode(CountMinSketch()).add("", "tea")
    with pytest.raises(TypeError, match="must be a CountMinSketch or DDSketch"):
        PerNode(HyperLogLog())  # type: ignore[arg-type]
    assert before == (counts.pack(), quantiles.pack())


def test_count_min_respects_its_failure_probability() -> None:
    rng = Random(1)
    sketch = filled(
        partial(CountMinSketch, 0.01, 0.05),
        (f"w{int(rng.paretovariate(0.5))}" for _ in range(20_000)),
    )
    never = [sketch.count(f"never{number}") for number in range(2000)]
    assert sum(count > sketch.bound for count in never) <= 0.05 * 2000


def test_conservative_update_is_more_accurate_and_does_not_merge() -> None:
    words = [f"w{number % 997}" for number in range(5000)]
    plain, thrifty = (
        filled(partial(kind, 0.01, 0.1), words)
        for kind in (CountMinSketch, ConservativeCountMin)
    )
    assert sum(thrifty.count(word) for word in words) < 0.9 * sum(
        plain.count(word) for word in words
    )
    with pytest.raises(IncompatibleSketches, match="conservative"):
        thrifty.merge(thrifty.copy())


def test_bucket_limit_collapses_the_smallest_values() -> None:
    sketch = filled(
        partial(DDSketch, 0.01, 100), [1.5**power for power in range(-100, 101)]
    )
    assert len(sketch.positive.counts) <= 100 and sketch.count == 201
    assert sketch.quantile(0.995) == pytest.approx(1.5**99, rel=0.01)
    assert sketch.quantile(0.0) == 1.5**-100, "the extremes are exact all the same"


def test_t_digest_is_accurate_in_the_tails_and_bounded() -> None:
    rng = Random(1)
    values = [rng.expovariate(1) for _ in range(20_000)]
    one = filled(TDigest, values[:5000])
    other = filled(TDigest, values[5000:])
    one.merge(other)
    values.sort()
    for q in (0.1, 0.5, 0.99, 0.999):
        assert one.quantile(q) == pytest.approx(values[int(q * 19_999)], rel=0.1)
    assert len(one.centroids) <= 100
    assert (
        filled(TDigest, [3]).quantile(0.2),
        filled(TDigest, [1, 3]).quantile(1),
    ) == (3, 3)


def test_items_can_be_removed_from_a_counting_filter() -> None:
    sketch = filled(partial(CountingBloomFilter, 1000), map(str, range(1000)))
    for number in range(500):
        sketch.remove(str(number))
    assert NoFalseNegatives(sketch, map(str, range(500, 1000))) is None
    assert sum(str(number) in sketch for number in range(500)) < 10
    with pytest.raises(LookupError, match="was never added"):
        sketch.remove("nobody")
    often = filled(partial(CountingBloomFilter, 10), ["alice"] * 20)
    for _ in range(20):
        often.remove("alice")
    assert "alice" in often, (
        "its counters have stayed at 15: a wrong yes is allowed, a wrong no is not"
    )


def test_scalable_filter_keeps_its_error_rate_as_it_grows() -> None:
    sketch = filled(partial(ScalableBloomFilter, 100, 0.02), map(str, range(5000)))
    assert NoFalseNegatives(sketch, map(str, range(5000))) is None
    assert sum(f"x{number}" in sketch for number in range(5000)) < 0.025 * 5000


class Busy(SketchGossip):
    """A replica whose user adds three things, one of them that all add."""

    def start(self) -> None:
        super().start()
        for item in ("tea", "jam", self.name) if not self.seen else ():
            self.do("add", (item,))


@pytest.mark.parametrize(
    "empty",
    [HyperLogLog(8), BloomFilter(50), PerNode(CountMinSketch(0.1, 0.1))],
    ids=lambda e: e.kind,
)
def test_gossiped_sketches_converge(empty: Lattice) -> None:
    sim = Simulation(1, network=Link(loss=0.3, duplicate=0.5))
    sim.add(("alice", "bob", "carol"), Busy, empty=empty)
    sim.run(until=3)
    found = [sim.node(name).state for name in ("alice", "bob", "carol")]  # type: ignore[attr-defined]
    assert found[0].data() == found[1].data() == found[2].data()
    if isinstance(empty, PerNode):
        assert found[0].value == {"jam": 3, "tea": 3, "alice": 1, "bob": 1, "carol": 1}
    with pytest.raises(BadState, match="the only operation is add"):
        SketchGossip(empty).perform(empty, "drop", ())


def test_per_node_sums_tolerate_duplicated_and_old_messages() -> None:
    alice = PerNode(CountMinSketch(0.1, 0.1))
    bob = PerNode(CountMinSketch(0.1, 0.1))
    alice.add("alice", "tea", 2)
    old = alice.copy()
    alice.add("alice", "tea")
    bob.add("bob", "tea", 5)
    for state in (alice, old, alice):
        bob.merge(state)
    assert bob.sum().count("tea") == 8 and alice.merge(bob) and not alice.merge(old)
    assert loads(dumps(bob), PerNode).data() == alice.data()
    for wrong in (
        {"sketch": "bloom"},
        {"nodes": {"alice": [0, {}]}},
        {"nodes": 1},
        {"nodes": {"alice": [1, []]}},
    ):
        with pytest.raises(BadState):
            PerNode.of({**alice.data(), **wrong})
    with pytest.raises(IncompatibleSketches):
        alice.merge(PerNode(CountMinSketch(0.2, 0.1)))


def test_a_narrow_and_deep_count_min_keeps_its_failure_probability() -> None:
    sketch = filled(
        partial(CountMinSketch, 0.1, 1e-6), "abcdefghi"
    )  # each of the 9 is above the bound
    assert not any(
        sketch.count(f"never{number}") > sketch.bound for number in range(1000)
    )


def test_after_halving_a_new_heavy_hitter_replaces_the_old_ones() -> None:
    sketch = CountMinSketch(0.01, max_candidates=1)
    sketch.add("old", 1000)
    sketch.add("older", 1000)
    for _ in range(8):
        sketch.halve()
    sketch.add("new", 100)
    assert sketch.heaviest(1) == [("new", 100)]


def test_a_few_bytes_cannot_ask_for_millions_of_counters() -> None:
    with pytest.raises(BadState, match="counts are 0 bytes"):
        CountMinSketch.of({**CountMinSketch().data(), "error": 1e-5, "counts": ""})


@pytest.mark.parametrize(
    "damage",
    [
        {"extremes": ["a", "b"]},
        {"extremes": [2.0, 1.0]},
        {"extremes": [inf, -inf]},
        {"positive": [[1 << 60, 1]]},
        {"total": [1, 1070]},
    ],
)
def test_inconsistent_ddsketch_state_is_rejected(
    damage: dict[str, object],
) -> None:
    with pytest.raises(BadState):
        DDSketch.of(filled(DDSketch, [1.0]).data() | damage)


def test_the_most_extreme_values_survive_a_round_trip() -> None:
    sketch = filled(partial(DDSketch, 0.9), [1e280, 1e280, 1.1e-280, -1.1e-280])
    assert DDSketch.unpack(sketch.pack()) == sketch


def test_per_node_requires_an_empty_sketch() -> None:
    with pytest.raises(ValueError, match="it must be empty"):
        PerNode(filled(CountMinSketch, ["alice"]))


def test_the_order_of_merges_changes_a_t_digest() -> None:
    rng = Random(1)
    parts = [
        filled(partial(TDigest, 10), [rng.expovariate(1) for _ in range(90)])
        for _ in range(5)
    ]
    forwards = TDigest(10)
    backwards = TDigest(10)
    for one, other in zip(parts, reversed(parts), strict=True):
        forwards.merge(one)
        backwards.merge(other)
    assert forwards.quantile(0.9) != backwards.quantile(0.9)


@pytest.mark.extended
@given(st.lists(st.tuples(st.floats(-1e9, 1e9), st.integers(1, 5)), max_size=8))
def test_a_weight_equals_as_many_repetitions(entries: list[tuple[float, int]]) -> None:
    sketch = DDSketch()
    counts = CountMinSketch()
    for value, weight in entries:
        sketch.add(value, weight)
        counts.add(str(value), weight)
    repeated = [value for value, weight in entries for _ in range(weight)]
    assert sketch.pack() == filled(DDSketch, repeated).pack()
    assert counts.pack() == filled(CountMinSketch, list(map(str, repeated))).pack()
