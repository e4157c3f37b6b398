"""The sweep of schema changes detects the bugs that it is meant to detect."""

from __future__ import annotations

from dataclasses import replace

import pytest

from lessons.check import sweep
from lessons.storage.distributed_sql import SqlServer
from lessons.storage.distributed_sql.sql.sequences import Sequences
from lessons.storage.distributed_sql.study.checks.scenarios import SWEEPS
from lessons.storage.distributed_sql.timestamp_oracle import GetTimestamp, OracleClient


def first_failure() -> str:
    """Return the first failure of the sweep, or "" if there is none."""
    results = (sweep(SWEEPS["schema_changes"], [seed]) for seed in range(30))
    return next((str(each.failures[0]) for each in results if each.failures), "")


@pytest.mark.extended
def test_it_finds_a_commit_that_loses_its_extra_batches(monkeypatch) -> None:
    async def stage(self, shard, work):
        return replace(work, writes=work.writes[: self.limits.max_batch_writes])

    monkeypatch.setattr(SqlServer, "stage", stage)
    assert "MatchesSingleNode" in first_failure()


@pytest.mark.long
@pytest.mark.extended
def test_it_finds_a_writer_that_commits_with_an_old_schema(monkeypatch) -> None:
    correct = OracleClient.commit_timestamp

    async def commit_timestamp(self, work):
        if work.alters_schema:
            return await correct(self, work)
        return await self.timestamp(GetTimestamp())

    monkeypatch.setattr(OracleClient, "commit_timestamp", commit_timestamp)
    assert "MatchesSingleNode" in first_failure()


@pytest.mark.extended
def test_it_finds_a_row_id_that_is_used_twice(monkeypatch: pytest.MonkeyPatch) -> None:
    read = Sequences.read

    async def start_again(self, fetch):
        await read(self, fetch)
        return []

    monkeypatch.setattr(Sequences, "read", start_again)
    assert "MatchesSingleNode" in first_failure()
