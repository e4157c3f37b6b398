"""The conclusions about revocation hold for other seeds and nearby settings."""

from dataclasses import replace
from random import Random

import pytest

from lessons.cases.revoked_access.designs import SignedToken, is_valid, sign
from lessons.cases.revoked_access.study import model, outage
from lessons.cases.revoked_access.study.model import FAULTS, Story, remote, total, watch
from tests.cases.seeds import SEEDS


def nearby(fault: str, seed: int) -> Story:
    rng = Random(seed)
    return Story(fault, rng.uniform(5, 6.5), rng.uniform(4, 6), rng.uniform(9, 12))


def designs_with(outcome: str, fault: str, seed: int) -> set[str]:
    story = nearby(fault, seed)
    return {name for name in model.DESIGNS if total(watch(name, story, seed), outcome)}


@SEEDS
def test_which_designs_leak_and_which_need_the_leader(seed: int) -> None:
    calm, lost, down = FAULTS
    leaky = {"Follower reads", "Signed token"}
    assert designs_with("leaked", calm, seed) == leaky
    assert designs_with("leaked", lost, seed) == {*leaky, "Cache"}
    dependent = {"Leader reads", "Cache", "Signed token"}
    assert designs_with("unanswered", down, seed) == dependent


@SEEDS
def test_consistency_tokens_are_cheap_but_do_not_protect_old_posts(seed: int) -> None:
    views = watch("Consistency token", nearby("No fault", seed), seed)
    assert 0 < remote(views) <= 12
    assert total(views, "old post")
    assert {view.outcome for view in views if view.user == "Carol"} == {"shown"}


@SEEDS
def test_consistency_tokens_never_leak(seed: int) -> None:
    rng = Random(seed)
    for fault in FAULTS:
        story = Story(fault, posted=rng.uniform(4, 14), lag=rng.uniform(0.1, 16))
        assert not total(watch("Consistency token", story, seed), "leaked")


def test_a_signed_token_cannot_be_altered_lent_or_kept() -> None:
    token = SignedToken(False, 10.0, sign("Bob", False, 10.0))
    assert is_valid(token, "Bob", 9)
    assert not is_valid(replace(token, is_allowed=True), "Bob", 9)
    assert not is_valid(replace(token, expires=99.0), "Bob", 9)
    assert not is_valid(token, "Carol", 9)
    assert not is_valid(token, "Bob", 10)


@pytest.mark.extended
@SEEDS
def test_the_cache_refills_only_with_a_remedy(seed: int) -> None:
    flushed = Random(seed).uniform(0.2, 0.3)
    assert outage.served("no remedy", seed, flushed=0)[-1] > 190
    assert outage.served("no remedy", seed, flushed)[-1] < 10
    assert outage.served("throttle", seed, flushed)[-1] > 190
    assert min(outage.served("one shard per miss", seed, flushed)) > 190
