"""The hierarchy of models, and the histories of the sharded store."""

from __future__ import annotations

from functools import partial

import pytest

from lessons.check import parse_ascii_history
from lessons.replication.consistency_models import ReadPolicy
from lessons.replication.consistency_models.study import histories
from lessons.replication.consistency_models.study.checks.scenarios import (
    REPLY,
    busy_shards,
    sharded_cluster,
)
from lessons.replication.consistency_models.study.histories import History, verdicts
from lessons.sim import Simulation, script
from tests.effort import FURTHER

MISS_EACH_OTHER = (
    "1.2 alice put x 2; 1.5 bob put y 2; 1.8 alice get y f2; 2.1 bob get x f2"
)


def models_violated(history: History) -> int:
    """Count the violated models, which must be the strongest ones."""
    found = list(verdicts(history).values())
    violated = found.count(False)
    assert found == [False] * violated + [True] * (4 - violated)
    return violated


def after_reply(
    steps: str = "", reads: str = ReadPolicy.ANY.value, shards: int = 2
) -> History:
    sim = sharded_cluster(reads=ReadPolicy(reads), shards=shards)
    sim.apply(REPLY)
    if steps:
        sim.apply(script(steps))
    history: History = sim.run(until=4.0).history()
    return history


def missed_writes(shards: int = 2) -> Simulation:
    """Alice and Bob each write one key, and read the other from a slow follower."""
    sim = sharded_cluster(shards=shards)
    sim.apply(
        script(
            "0.01 alice put x 1; 0.05 bob put y 1; "
            "0.09 alice get y f2; 0.13 bob get x f2"
        )
    )
    return sim


STALE_READ = parse_ascii_history("""
    alice [put x 1  ]
    bob                 [get x = 0]
""")


@pytest.mark.parametrize(
    ("history", "violated"),
    [
        (histories.OVERLAPPING, 0),
        (STALE_READ, 1),
        (histories.MISSED_WRITES, 2),
        (histories.EFFECT_BEFORE_CAUSE, 3),
        (histories.REORDERED_WRITES, 4),
    ],
)
def test_each_history_separates_two_models(history: History, violated: int) -> None:
    assert models_violated(history) == violated


@pytest.mark.extended
@pytest.mark.parametrize("seeds", [6, pytest.param(60, marks=FURTHER)])
def test_random_histories_respect_the_implications(seeds: int) -> None:
    build = partial(busy_shards, faults=True)
    found = set()
    for seed in range(seeds):
        for policy in ReadPolicy:
            sim = build(seed, policy)
            sim.set_invariants(())
            history = sim.run(until=3.0).history()
            assert sum(op.outcome == "ok" for op in history) >= 12
            found.add(models_violated(history))
    assert {0, 1, 4} <= found


def test_sequential_consistency_does_not_compose() -> None:
    assert verdicts(missed_writes(shards=1).run(until=1.0).history())["sequential"]
    assert models_violated(missed_writes(shards=2).run(until=1.0).history()) == 2


def test_a_reply_without_its_question_is_only_pram() -> None:
    assert models_violated(after_reply()) == 3


def test_tokens_make_the_reader_wait_for_the_question() -> None:
    assert models_violated(after_reply(reads="session token")) == 0


def test_two_shards_allow_a_causal_history_that_is_not_sequential() -> None:
    cuts = "1.0 cut leader-a a2; 1.0 cut leader-b b2"
    assert (
        models_violated(
            after_reply(f"{cuts}; {MISS_EACH_OTHER}", reads="session token")
        )
        == 2
    )


def test_one_shard_blocks_those_reads() -> None:
    steps = f"1.0 cut leader-a a2; {MISS_EACH_OTHER}"
    history = after_reply(steps, reads="session token", shards=1)
    assert [op.outcome for op in history[-2:]] == ["unknown", "unknown"]
    assert models_violated(history) == 0


def test_missing_an_own_write_violates_pram() -> None:
    steps = "1.0 cut leader-a a2; 1.2 alice put x 2; 1.5 alice get x f2"
    assert models_violated(after_reply(steps, shards=1)) == 4


def test_leader_reads_are_unavailable_in_a_partition() -> None:
    history = after_reply("1.0 isolate leader-a; 1.2 bob get x f1", reads="leader")
    assert history[-1].outcome == "unknown"
    assert models_violated(history) == 0


def test_the_offending_read_is_the_first_to_violate_the_weakest_model() -> None:
    assert histories.offending_read(histories.OVERLAPPING) is None
    assert histories.offending_read(STALE_READ) is STALE_READ[1]
    for history, position in (
        (histories.MISSED_WRITES, 3),
        (histories.EFFECT_BEFORE_CAUSE, 4),
        (histories.REORDERED_WRITES, 3),
    ):
        assert histories.offending_read(history) is history[position]
