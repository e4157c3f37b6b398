"""Simulated databases show only the anomalies that their level allows.

The checker's verdicts are also compared with brute force.
"""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from lessons.check.isolation import (
    AppendStep,
    IsolationResult,
    ReadStep,
    TxnRecord,
    WriteStep,
    check_isolation,
)
from tests.check.isolation.brute_force import is_serializable, is_snapshot_isolated
from tests.check.isolation.databases import DATABASES, Workload
from tests.effort import examples

SEEDS = range(40)
ALLOWED = {
    "serial": set(),
    "two-phase locking": set(),
    "snapshot isolation": {"G2-item"},
    "read committed": {"G-single", "G-nonadjacent", "G2-item"},
}


def run(
    database: str, seed: object, lists: bool, transactions: int = 60, **facts: int
) -> list[TxnRecord]:
    """The history of one run of a simulated database."""
    return Workload(seed, lists, **facts).run(DATABASES[database](lists), transactions)


@pytest.mark.parametrize("lists", [True, False], ids=["lists", "registers"])
@pytest.mark.parametrize("database", ALLOWED)
def test_a_database_shows_no_anomaly_that_its_level_forbids(
    database: str, lists: bool
) -> None:
    for seed in SEEDS:
        kinds = {
            anomaly.kind
            for anomaly in check_isolation(run(database, seed, lists)).anomalies
        }
        assert kinds <= ALLOWED[database], f"seed {seed}"


@pytest.mark.extended
@pytest.mark.parametrize("lists", [True, False], ids=["lists", "registers"])
@pytest.mark.parametrize("database", ["serial", "two-phase locking"])
def test_serial_execution_and_two_phase_locking_are_strict_serializable(
    database: str, lists: bool
) -> None:
    for seed in SEEDS:
        verdict = check_isolation(run(database, seed, lists), "real-time")
        assert verdict.anomalies == () and verdict.strongest == (
            "strict serializable",
        ), f"seed {seed}"


@pytest.mark.extended
@pytest.mark.parametrize("lists", [True, False], ids=["lists", "registers"])
def test_fresh_snapshots_give_strong_snapshot_isolation(lists: bool) -> None:
    for seed in SEEDS:
        assert check_isolation(
            run("snapshot isolation", seed, lists), "real-time"
        ).allows("strong snapshot isolation")


@pytest.mark.extended
@pytest.mark.parametrize(
    ("database", "needed"),
    [
        ("snapshot isolation", {"write skew"}),
        (
            "read committed",
            {
                "lost update",
                "read skew",
                "non-repeatable read",
                "write skew",
                "G-nonadjacent",
            },
        ),
        (
            "no isolation",
            {"G0", "G1a", "G1b", "G1c", "G-single", "internal", "dirty update"},
        ),
    ],
)
def test_the_anomalies_of_a_weak_database_are_detected(
    database: str, needed: set[str]
) -> None:
    found: Counter[str] = Counter()
    for seed in SEEDS:
        for anomaly in check_isolation(run(database, seed, lists=True)).anomalies:
            found.update({anomaly.kind, anomaly.name})
    assert needed <= set(found)


@st.composite
def histories(draw: st.DrawFn, lists: bool) -> list[TxnRecord]:
    """Generate up to 4 transactions on 2 keys, with plausible read results."""
    names = draw(st.integers(1, 4))
    shape = st.lists(
        st.tuples(st.booleans(), st.sampled_from("xy")), min_size=1, max_size=3
    )
    plans = [draw(shape) for _ in range(names)]
    steps = [step for plan in plans for step in plan]
    values = {
        key: [number for number, step in enumerate(steps) if step == (True, key)]
        for key in "xy"
    }
    orders = {key: draw(st.permutations(values[key])) for key in "xy"}
    numbers = iter(range(100))
    made = []
    for place, plan in enumerate(plans):
        mine: dict[str, list[int]] = {"x": [], "y": []}
        done: list[AppendStep | ReadStep | WriteStep] = []
        for writes, key in plan:
            value = next(numbers)
            if writes:
                mine[key].append(value)
                done.append(AppendStep(key, value) if lists else WriteStep(key, value))
            elif lists:
                others = [each for each in orders[key] if each not in mine[key]]
                done.append(
                    ReadStep(
                        key, others[: draw(st.integers(0, len(others)))] + mine[key]
                    )
                )
            else:
                done.append(
                    ReadStep(
                        key,
                        mine[key][-1]
                        if mine[key]
                        else draw(st.sampled_from([None, *values[key]])),
                    )
                )
        start = draw(st.integers(0, 9))
        outcome = draw(
            st.sampled_from(
                ["committed", "committed", "committed", "aborted", "unknown"]
            )
        )
        made.append(
            TxnRecord(
                f"T{place}",
                done,
                outcome,
                f"p{place}",
                start,
                start + draw(st.integers(0, 4)),
            )
        )
    return made


def simulated_histories(lists: bool) -> st.SearchStrategy[list[TxnRecord]]:
    """Short runs of the simulated databases."""
    short = st.integers(0, 100_000).map(
        lambda seed: (seed, Random(seed).choice(list(DATABASES)))
    )
    return short.map(
        lambda pair: run(pair[1], pair[0], lists, 4, keys=2, clients=3, longest=3)
    )


@settings(max_examples=examples(100), deadline=None)
@given(histories(lists=True) | simulated_histories(lists=True))
def test_serializability_of_list_histories_matches_brute_force(
    history: list[TxnRecord],
) -> None:
    assert (not check_isolation(history).against("serializable")) == is_serializable(
        history
    )


@settings(max_examples=examples(100), deadline=None)
@given(histories(lists=True) | simulated_histories(lists=True))
def test_strict_serializability_of_list_histories_matches_brute_force(
    history: list[TxnRecord],
) -> None:
    strict = not check_isolation(history, "real-time").against("strict serializable")
    assert strict == is_serializable(history, in_real_time=True)


def reads_all(history: list[TxnRecord]) -> list[TxnRecord]:
    """Add a final reader of both lists, which reveals the order of all appends."""
    whole = {key: _longest(history, key) for key in "xy"}
    written = [
        op
        for each in history
        if each.outcome == "committed"
        for op in each.operations
        if isinstance(op, AppendStep)
    ]
    for append in written:
        if append.value not in whole[append.key]:
            whole[append.key] = (*whole[append.key], append.value)
    return [*history, TxnRecord("last", [ReadStep(key, whole[key]) for key in "xy"])]


def _longest(history: list[TxnRecord], key: str) -> tuple[int, ...]:
    committed = [each for each in history if each.outcome == "committed"]
    reads = [
        op.value
        for each in committed
        for op in each.operations
        if isinstance(op, ReadStep) and op.key == key
    ]
    return max(
        (tuple(value) for value in reads if isinstance(value, tuple)),
        key=len,
        default=(),
    )


@pytest.mark.extended
@settings(max_examples=examples(75), deadline=None)
@given(histories(lists=True).map(reads_all))
def test_snapshot_isolation_matches_brute_force_when_every_append_was_read(
    history: list[TxnRecord],
) -> None:
    assert (
        not check_isolation(history).against("snapshot isolation")
    ) == is_snapshot_isolated(history)


@settings(max_examples=examples(100), deadline=None)
@given(histories(lists=False) | simulated_histories(lists=False))
def test_register_histories_have_no_false_positives(
    history: list[TxnRecord],
) -> None:
    verdict = check_isolation(history)
    assert not verdict.against("serializable") or not is_serializable(history)
    assert not verdict.against("snapshot isolation") or not is_snapshot_isolated(
        history
    )
    strict = not check_isolation(history, "real-time").against("strict serializable")
    assert strict or not is_serializable(history, in_real_time=True)


@settings(max_examples=examples(50), deadline=None)
@given(
    st.booleans().flatmap(lambda lists: histories(lists) | simulated_histories(lists)),
    st.randoms(use_true_random=False),
)
@example(
    [TxnRecord("T1", [ReadStep("x", [])]), TxnRecord("T2", [AppendStep("x", 1)])],
    Random(1),
)
def test_the_verdict_does_not_depend_on_the_order_of_the_input(
    history: list[TxnRecord], rng: Random
) -> None:
    shuffled = rng.sample(history, len(history))
    assert kinds(check_isolation(shuffled)) == kinds(check_isolation(history))


def kinds(verdict: IsolationResult) -> tuple[tuple[str, ...], set[str]]:
    """Return the levels and the non-cycle anomalies; example cycles may differ."""
    return verdict.levels, {
        anomaly.kind
        for anomaly in verdict.anomalies
        if not anomaly.cycle and not anomaly.name
    }


@settings(max_examples=examples(50), deadline=None)
@given(
    st.booleans().flatmap(lambda lists: histories(lists) | simulated_histories(lists))
)
def test_real_time_order_does_not_affect_levels_that_ignore_it(
    history: list[TxnRecord],
) -> None:
    plain = check_isolation(history).levels
    assert check_isolation(history, "real-time").levels[: len(plain)] == plain


@settings(max_examples=examples(50), deadline=None)
@given(
    st.booleans().flatmap(lambda lists: histories(lists) | simulated_histories(lists))
)
def test_every_reported_cycle_is_a_simple_cycle_of_its_transactions(
    history: list[TxnRecord],
) -> None:
    for anomaly in check_isolation(history, "real-time").anomalies:
        if anomaly.cycle:
            names = [each.name for each in anomaly.transactions]
            assert [edge.source for edge in anomaly.cycle] == names and len(
                set(names)
            ) == len(names)
            assert [edge.target for edge in anomaly.cycle] == [*names[1:], names[0]]
