"""Anomalies and levels of seeded random histories match brute-force references."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from lessons.check.isolation import AppendStep, ReadStep, TxnRecord, check_isolation
from lessons.check.isolation.anomalies import NAMES
from lessons.check.isolation.orders import Order
from tests.check.isolation.reference_graph import (
    cycles,
    drawn,
    has_serial_order,
    has_snapshots,
    kind,
    names,
    timed,
)
from tests.effort import one_in

SEEDS = range(600)
WORSE_OR_AS_BAD = {
    "G0": {"G0"},
    "G1c": {"G0", "G1c"},
    "G-single": {"G0", "G1c", "G-single", "G-nonadjacent"},
    "G-nonadjacent": {"G0", "G1c", "G-single", "G-nonadjacent"},
    "G2-item": {"G0", "G1c", "G-single", "G-nonadjacent", "G2-item"},
}
ORDERS: dict[Order, tuple[str, str]] = {
    "none": ("serializable", "snapshot isolation"),
    "session": ("strong session serializable", "strong session snapshot isolation"),
    "real-time": ("strict serializable", "strong snapshot isolation"),
}


@pytest.mark.extended
def test_each_kind_of_cycle_is_reported_or_one_at_least_as_severe() -> None:
    counts: Counter[str] = Counter()
    for seed in SEEDS:
        case = drawn(Random(seed))
        due, verdict = (
            {kind(cycle) for cycle in cycles(case)},
            check_isolation(case.history),
        )
        found = {
            kind(tuple((edge.kind, edge.key) for edge in each.cycle))
            for each in verdict.anomalies
            if each.cycle
        }
        assert found <= due, f"seed {seed}"
        for each in due:
            assert found & WORSE_OR_AS_BAD[each], f"seed {seed}: {each}"
        counts.update(due)
    assert set(counts) == set(WORSE_OR_AS_BAD)


@pytest.mark.extended
def test_anomaly_names_match_the_reference() -> None:
    counts: Counter[str] = Counter()
    for seed in SEEDS:
        case = drawn(Random(seed))
        due = names(case)
        assert {each.name for each in check_isolation(case.history).anomalies} - {
            ""
        } == due, f"seed {seed}"
        counts.update(due)
    assert set(counts) == set(NAMES)


@pytest.mark.extended
@pytest.mark.parametrize("order", one_in(3, ORDERS))
def test_verdicts_for_each_order_match_brute_force(order: Order) -> None:
    counts: Counter[tuple[str, bool]] = Counter()
    for seed in SEEDS[:400]:
        chance = Random(seed)
        history = timed(drawn(chance), chance)
        if len(history) > 5:
            continue
        verdict = check_isolation(history, order)
        for level, by_force in zip(
            ORDERS[order], (has_serial_order, has_snapshots), strict=True
        ):
            right = by_force(history, order)
            assert (not verdict.against(level)) is right, f"seed {seed}: {level}"
            counts[level, right] += 1
    assert min(counts.values()) > 30 and len(counts) == 4


def test_a_clients_simultaneous_transactions_are_ordered_by_their_end() -> None:
    history = [
        TxnRecord("T2", [ReadStep("x", [1])], process="ann", start=5, end=7),
        TxnRecord("T1", [AppendStep("x", 1)], process="ann", start=5, end=5),
    ]
    assert check_isolation(history, "session").strongest == (
        "strong session serializable",
    )


def test_one_read_during_another_transaction_is_not_a_non_repeatable_read() -> None:
    history = [
        TxnRecord("T1", [AppendStep("x", 1), AppendStep("x", 2)]),
        TxnRecord("T2", [ReadStep("x", [1])]),
    ]
    verdict = check_isolation([*history, TxnRecord("T3", [ReadStep("x", [1, 2])])])
    assert [each.title for each in verdict.anomalies] == ["G1b", "G-single"]
