"""The chapter's checks follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, report_on, verdict_on
from tests.effort import one_in


@pytest.mark.extended
@pytest.mark.parametrize(
    ("definition", "old", "new", "outcome"),
    one_in(
        8,
        [
            (
                "Shard.on_outcome",
                "outcome.commit_time is not None",
                "False",
                "violated",
            ),
            ("Shard.conflicts", "is_held or ", "", "violated"),
            ("Shard.conflicts", "time > start", "False", "violated"),
            ("Shard.must_wait", "start < scan.time", "False", "violated"),
            ("Transaction.get", "self.writes.get(key) or ", "", "violated"),
            ("Transaction.owned_by", "{owner}/", "{owner}", "violated"),
            ("Transaction.commit", "all(", "any(", "violated"),
            (
                "Transaction.decide",
                "outcome.commit_time",
                "proposal.commit_time",
                "violated",
            ),
            ("Shard.on_outcome", "self.changed.notify_all()", "pass", "stalled"),
            ("Shard.resolve", "while tx", "if tx", "stalled"),
        ],
    ),
)
def test_a_harmful_edit_is_exposed(
    definition: str, old: str, new: str, outcome: str
) -> None:
    report = verdict_on("distributed_sql", definition, old, new)
    assert report.outcome == outcome, report


def longer_wait(factor: int) -> tuple[str, str, str, str]:
    return "distributed_sql", "Shard.resolve", "sleep(", f"sleep({factor} * "


@pytest.mark.extended
@pytest.mark.parametrize(
    ("factor", "outcome"), one_in(2, [(100, "passed"), (1000, "stalled")])
)
def test_a_longer_wait_is_never_a_violation(factor: int, outcome: str) -> None:
    report = report_on(*longer_wait(factor))
    assert report.outcome == outcome, report
    assert "is violated" not in repr(report)


@pytest.mark.parametrize(
    ("wait", "verdicts"),
    [
        ("await self.sleep(100 * ", [True, True, True]),
        ("await self.sleep(1000 * ", [True, True, True]),
        ("for _ in range(10_000): await self.sleep(", [True, True]),
        ("return (", [True, True, False]),
    ],
)
def test_the_lab_blames_only_a_wait_that_cannot_end(
    wait: str, verdicts: list[bool]
) -> None:
    with edited("distributed_sql", "Shard.resolve", "await self.sleep(", wait):
        model = import_module("lessons.storage.distributed_sql.study.lab.model")
        shard = import_module("lessons.minimal.distributed_sql").Shard
        run = model.CommitRun(shard, model.Plan())
        assert [each.holds for each in run.invariants()] == verdicts
