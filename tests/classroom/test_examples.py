"""What a reader learns from a plain example of *Write it yourself* that fails."""

from __future__ import annotations

from contextlib import suppress
from itertools import count
from typing import Any

import pytest

from lessons.classroom import CheckFailed, check, expect_equal, loop_limit
from lessons.classroom.attempt import outcomes
from lessons.classroom.exercise import files, find, name_of
from lessons.classroom.handout import _assess_quietly
from lessons.minimal.merkle_trees import GetHashes

RING = "hash_ring/preference_list"
WRITTEN = [name_of(each) for each in files() if b"\nFUNCTION =" in each.read_bytes()]


@pytest.fixture
def low_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    """Allow an example a fifteenth of the usual work."""
    for name in ("MAX_WORK", "WATCHED_WORK"):
        monkeypatch.setattr(loop_limit, name, getattr(loop_limit, name) // 15)


def endless(self: Any, position: int, count: int) -> list[str]:
    def node_at(index: int) -> str:
        return str(self.tokens[index % len(self.tokens)].node)

    index = self.successor(position)
    nodes: dict[str, None] = {}
    while len(nodes) < count:
        with suppress(Exception):
            print("at", index)
            nodes[node_at(index)] = None
        index += 1
    return list(nodes)


@pytest.mark.usefixtures("low_limit")
def test_an_endless_loop_is_reported_with_its_line() -> None:
    failure = check(RING, endless, seed=1).first_failure
    assert failure and failure.claim == "too few nodes are an error"
    assert failure.location.endswith("while len(nodes) < count:")
    assert failure.printed.startswith("…\nat ") and failure.printed.count("\n") == 20


@pytest.mark.usefixtures("low_limit")
@pytest.mark.parametrize("name", WRITTEN)
def test_a_solution_stays_far_below_the_limit(name: str) -> None:
    exercise = find(name)
    assert not any(each.failure for each in outcomes(exercise, exercise.solution))


def test_only_the_first_failures_prints_are_shown_and_none_when_grading(
    capsys: pytest.CaptureFixture[str],
) -> None:
    calls = count()

    def noisy(*_: object) -> None:
        print("call", next(calls))

    text = check(RING, noisy).text()
    assert "printed:\ncall 0\n" in text and "call 1" not in text
    assert capsys.readouterr().out == ""
    assert "printed" not in _assess_quietly(find(RING), noisy, 1).text()


def test_an_interrupt_names_the_example() -> None:
    def interrupted(*_: object) -> None:
        raise KeyboardInterrupt

    first, *_ = outcomes(find(RING), find(RING).solution)
    with pytest.raises(KeyboardInterrupt, match=f"Stopped during “{first.claim}”"):
        check(RING, interrupted)


def test_an_error_in_the_books_code_names_its_line_and_the_malformed_message() -> None:
    async def no_comma(self: Any, peer: str) -> None:
        await self.call(peer, GetHashes(1), timeout=0.2)  # type: ignore[arg-type]

    failure = check("merkle_trees/differing_buckets", no_comma).first_failure
    assert failure and failure.failure
    assert "the book's code raised TypeError" in failure.failure
    assert "GetHashes" in failure.failure
    assert "request.nodes" in failure.location


def test_the_wrong_part_of_a_long_result_is_named() -> None:
    rest = {"numbers": list(range(30))}
    with pytest.raises(CheckFailed, match=r"`\['cart'\]` lacks `'eggs'`$"):
        expect_equal(
            rest | {"cart": {"tea"}}, rest | {"cart": {"tea", "eggs"}}, given=""
        )


def test_a_second_reply_to_a_rejected_request_fails_an_example() -> None:
    exercise = find("raft/on_append_entries")

    def goes_on(self: Any, leader: str, request: Any) -> None:
        for _ in range(1 + (request.term < self.term)):
            exercise.solution(self, leader, request)

    failed = [each.claim for each in outcomes(exercise, goes_on) if each.failure]
    assert failed == ["an old term or a gap is rejected"]


def test_a_loop_that_keeps_waiting_is_ended_too() -> None:
    async def asks_again(self: Any, peer: str) -> None:
        while peer:
            await self.sleep(10)

    failure = check("merkle_trees/differing_buckets", asks_again).first_failure
    assert failure and failure.location.endswith("await self.sleep(10)")
