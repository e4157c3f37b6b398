"""Tests that distributed training matches training on one machine."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import reduce
from importlib import import_module
from importlib.util import find_spec
from math import nan
from operator import add
from random import Random
from statistics import fmean, pstdev
from typing import Any

import pytest

from lessons.dataflow.machine_learning import (
    ArraySoftmax,
    FeatureScaling,
    FeatureSummary,
    LeastSquares,
    ParameterServer,
    PushWorker,
    RingAllReduce,
    RingCoordinator,
    RingWorker,
    Softmax,
    TrainingPlan,
    TrainingSet,
    fisher_exact_test,
)
from lessons.dataflow.machine_learning.models import Vector, add_up
from lessons.dataflow.machine_learning.parameter_server import GradientPush
from lessons.dataflow.machine_learning.statistics import cross_sums, solve
from lessons.dataflow.machine_learning.study.checks.counterexamples import LATE_CHUNK
from lessons.dataflow.machine_learning.study.checks.invariants import (
    MatchesSingleMachine,
)
from lessons.dataflow.machine_learning.study.checks.naive import (
    IgnoresGeneration,
    MeansOfMeans,
)
from lessons.dataflow.machine_learning.study.checks.scenarios import (
    BATCHES,
    FULL_BATCH,
    finishes_eventually,
    stale_path,
    training,
    without_invariants,
)
from lessons.dataflow.machine_learning.study.checks.workload import NORRIS
from lessons.real import Missing, if_installed
from lessons.sim import Simulation
from lessons.viz import Table, table
from tests.dataflow.machine_learning.workload import CERTIFIED

SMALL = TrainingSet([[0.5, 1], [-1, 2], [2, 0], [1, 1]], [0, 2, 1, 1])


L2 = 0.01


@if_installed
def beside_scikit_learn() -> Table:
    """Compare the loss and predictions of scikit-learn and a ring of three."""
    if find_spec("sklearn") is None:
        raise Missing(
            "scikit-learn is missing: on your own machine, pip install scikit-learn."
        )
    x, y = import_module("sklearn.datasets").load_iris(return_X_y=True)
    raw = TrainingSet(x.tolist(), y.tolist())
    data = FeatureScaling.of(raw).scaled(raw)
    model = Softmax(3, L2)
    peer = import_module("sklearn.linear_model").LogisticRegression(
        C=1 / (L2 * len(y)), tol=1e-10, max_iter=1000
    )
    peer.fit(data.x, y)
    reference_weights = (*peer.intercept_.tolist(), *peer.coef_.T.ravel().tolist())
    our_weights = on_a_ring(
        TrainingPlan(model, data, steps=300, learning_rate=0.3, momentum=0.9)
    )
    rows = []
    for name, weights in (
        ("scikit-learn, L-BFGS", reference_weights),
        ("our ring, 300 steps", our_weights),
    ):
        loss, _ = model.means(weights, model.sums(weights, data.examples))
        same = sum(
            model.predict(weights, row) == each
            for row, each in zip(data.x, peer.predict(data.x), strict=True)
        )
        rows.append([name, f"{loss:.6f}", f"{same} of {len(y)}"])
    return table(
        rows,
        "Classifying 150 iris flowers",
        ["trained by", "loss", "predictions that match scikit-learn's"],
    )


def on_a_ring(plan: TrainingPlan) -> tuple[float, ...]:
    """Train on three unequal workers, one of which crashes. Return the weights."""
    sim = Simulation(1)
    sim.add("coordinator", RingCoordinator, plan=plan)
    for name, share in (("w1", 10), ("w2", 4), ("w3", 1)):
        sim.add(name, RingWorker, plan=plan, share=share)
    sim.at(2.0).crash("w2")
    sim.run(15.0)
    coordinator: Any = sim.node("coordinator")
    return tuple(coordinator.state.weights)


def line_by(version: Any, shares: Sequence[int]) -> Vector:
    """Return the intercept and slope fitted to Norris through a parameter server."""
    sim = without_invariants(training(version, shares, plan=FULL_BATCH, period=10.0))
    sim.run(6.0)
    server: Any = sim.node("server")
    return tuple(server.path[-1][1:])


@pytest.mark.parametrize(
    "model", [LeastSquares(0.3), Softmax(3, 0.3), ArraySoftmax(3, 0.3)], ids=type
)
def test_gradient_matches_finite_differences(model: Any) -> None:
    def at(weights: tuple[float, ...]) -> Any:
        return model.means(
            weights, add_up(model.sums(weights, part) for part in (SMALL.examples, ()))
        )

    weights = tuple(Random(place).uniform(-1, 1) for place in range(3 * model.outputs))
    for place, slope in enumerate(at(weights)[1]):
        moved = (*weights[:place], weights[place] + 1e-7, *weights[place + 1 :])
        assert (at(moved)[0] - at(weights)[0]) / 1e-7 == pytest.approx(slope, abs=1e-5)


@pytest.mark.parametrize(("size", "length"), [(1, 3), (2, 5), (5, 2), (7, 30)])
def test_all_reduce_gives_identical_sums_with_optimal_traffic(
    size: int, length: int
) -> None:
    rng = Random(size)
    sent = 0
    vectors = [
        tuple(rng.uniform(0, 10.0**rank) for _ in range(length)) for rank in range(size)
    ]
    ring = [RingAllReduce(vector, rank, size) for rank, vector in enumerate(vectors)]
    for round in ring[0].rounds:
        chunks = [each.outgoing(round) for each in ring]
        sent += sum(map(len, chunks))
        for rank, each in enumerate(ring):
            each.take(round, chunks[rank - 1])
    assert len({each.total for each in ring}) == 1 and ring[0].total == pytest.approx(
        add_up(vectors)
    )
    assert sent == 2 * (size - 1) * length


def test_mean_of_means_is_correct_only_for_equal_shards() -> None:
    assert line_by(PushWorker, (30, 6)) == pytest.approx(CERTIFIED, rel=1e-9)
    assert line_by(MeansOfMeans, (12, 12, 12)) == pytest.approx(CERTIFIED, rel=1e-9)
    assert line_by(MeansOfMeans, (30, 6))[0] == pytest.approx(-0.5, abs=1e-3)


@pytest.mark.parametrize(
    ("workers", "faults", "members"),
    [
        (1, "", 1),
        (9, "", 9),
        (3, "0.9 crash w1", 2),
        (3, "0.01 crash w3; 1.3 restart w3", 3),
        (
            3,
            "0.9 crash w1; 0.9 crash w2; 0.9 crash w3; "
            "1 crash coordinator; 2 restart coordinator; 3 restart w2",
            1,
        ),
    ],
)
def test_ring_continues_with_the_live_workers(
    workers: int, faults: str, members: int
) -> None:
    sim = training(RingWorker, (1,) * workers, faults)
    sim.run(3.1)
    assert (
        finishes_eventually(sim) is None
        and len(sim.node("coordinator").configuration.members) == members
    )


def test_stale_chunk_corrupts_the_weights() -> None:
    sim = training(IgnoresGeneration, faults=LATE_CHUNK)
    sim.set_invariants([MatchesSingleMachine])
    assert sim.run(2.0).violation


def test_staleness_saves_time_and_overshoots() -> None:
    strict = stale_path(0)
    loose = stale_path(16)
    assert loose[-1][0] < 0.7 * strict[-1][0]
    assert (
        max(slope for _, slope in strict)
        < 1.01
        < 1.2
        < max(slope for _, slope in loose)
    )


@pytest.mark.parametrize(
    ("kind", "holder"), [(RingWorker, "coordinator"), (PushWorker, "server")]
)
@pytest.mark.parametrize("learning_rate", [2.5, 1e6])
def test_diverging_training_stops_at_the_last_good_weights(
    kind: Any, holder: str, learning_rate: float
) -> None:
    plan = replace(FULL_BATCH, learning_rate=learning_rate)
    sim = training(kind, plan=plan)
    sim.run(3.0)
    state = sim.node(holder).state
    assert state.diverged and not sim.violation
    assert (
        plan.model.means(state.weights, plan.sums(state.weights, range(36)))[0]
        <= plan.max_loss
    )


def test_merged_summaries_equal_the_summary_of_the_whole() -> None:
    column = [1e9 + at % 5 if at % 4 else None for at in range(20)]
    values = [each for each in column if each is not None]
    for cut in range(0, 21, 4):
        got = reduce(
            FeatureSummary.merged,
            map(FeatureSummary.of, (column[:cut], [], column[cut:])),
        )
        assert (got.count, got.missing, got.minimum, got.maximum, got.distinct) == (
            15,
            5,
            1e9,
            1e9 + 4,
            5,
        )
        assert (got.mean - 1e9, got.deviation) == pytest.approx(
            (fmean(values) - 1e9, pstdev(values)), rel=1e-6
        )


@pytest.mark.parametrize("size", [1e-9, 1.0, -1e6, 1e18])
def test_rounding_noise_is_not_scaled_into_a_feature(size: float) -> None:
    rng = Random(1)
    terms = [size * rng.random() for _ in range(300)]
    totals = [reduce(add, rng.sample(terms, len(terms))) for _ in range(20)]
    assert len(set(totals)) > 1
    signal = [size * (1 + 1e-11 * at) for at in range(20)]
    raw = TrainingSet(list(zip(totals, signal, strict=True)), [0.0] * 20)
    noise, kept = zip(*FeatureScaling.of(raw).scaled(raw).x, strict=True)
    assert (pstdev(noise), pstdev(kept)) == pytest.approx((0, 1), abs=1e-3)


def test_unscaled_weights_give_the_same_scores_on_raw_features() -> None:
    raw = TrainingSet([[*row, 0.1] for row in SMALL.x], SMALL.y)
    model = Softmax(3)
    scaling = FeatureScaling.of(raw)
    weights = tuple(map(float, range(12)))
    for (row, _), (scaled, _) in zip(
        raw.examples, scaling.scaled(raw).examples, strict=True
    ):
        assert model.scores(scaling.unscaled(weights), row) == pytest.approx(
            model.scores(weights, scaled)
        )


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda: TrainingSet([[1, 2], [3]], [1, 2]), r"length of x\[1\] is 1"),
        (lambda: TrainingSet([[1, 2], [3, nan]], [1, 2]), r"x\[1\]\[1\] is nan"),
        (lambda: TrainingSet([[1]], ["a"]), r"y\[0\] is 'a'"),
        (lambda: TrainingSet([1], [1]), r"x\[0\] is 1"),
        (lambda: TrainingSet([], []), "length of x is 0"),
        (lambda: TrainingPlan(Softmax(2), SMALL, 1, 0.1), "a target is 2.0"),
        (lambda: TrainingPlan(LeastSquares(), NORRIS, 1, 0), "learning_rate is 0"),
        (lambda: TrainingPlan(LeastSquares(), NORRIS, 1.5, 1), "steps is 1.5"),
        (lambda: ParameterServer(BATCHES, {"w": 0}), r"shares\['w'\] is 0"),
        (lambda: ParameterServer(BATCHES, {"w": 1}, staleness=-1), "staleness is -1"),
        (lambda: RingAllReduce((1.0,), 2, 2), "rank is 2"),
        (
            lambda: solve(
                cross_sums(
                    TrainingSet([[1, 2], [2, 4], [4, 8]], [1, 2, 3]).examples, 2
                ),
                2,
            ),
            "a column is 1",
        ),
        (lambda: fisher_exact_test((3, 2), (0, 1)), "errors of old is 3"),
    ],
)
def test_invalid_arguments_are_rejected(call: Any, words: str) -> None:
    with pytest.raises(ValueError, match=words):
        call()


@pytest.mark.long
@pytest.mark.extended
def test_scikit_learn_finds_the_same_loss_and_predictions() -> None:
    found = beside_scikit_learn()
    if isinstance(found, Missing):
        pytest.skip(str(found))
    assert [tuple(row[1:]) for row in found.rows] == [("0.243677", "150 of 150")] * 2


def test_gradient_of_the_wrong_length_does_not_crash_the_server() -> None:
    sim = Simulation(1)
    sim.add("server", ParameterServer, plan=FULL_BATCH, shares={"w1": 1})
    sim.add("w1", PushWorker, plan=FULL_BATCH)
    sim.run(0.0)
    sim.node("server").on_gradient_push("w1", GradientPush(0, 0, (1.0, 2.0, 3.0)))
    sim.run(5.0)
    assert sim.node("server").state.step == FULL_BATCH.steps
