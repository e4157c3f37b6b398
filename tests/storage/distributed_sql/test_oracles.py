"""Test cases from Hermitage, PostgreSQL's isolation tests and toyDB."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Any

import pytest

from lessons.storage.distributed_sql import (
    LockNotAvailable,
    RetryTransaction,
    SqlLimits,
    partitioned,
)
from lessons.storage.distributed_sql.study.checks.histories import committed_in
from lessons.storage.distributed_sql.study.checks.schedules import (
    add_schedule,
    with_begins,
)
from lessons.storage.distributed_sql.study.checks.workload import Terminal
from lessons.storage.distributed_sql.study.checks.world import (
    TWO_SHARDS,
    database,
    initial_data,
    live_nodes,
)
from lessons.storage.sql_engine import SqlError
from tests import oracles
from tests.storage.distributed_sql.bench import Bench

pytestmark = oracles.needs("distributed_sql")
HASHED = partitioned([("shard1",), ("shard2",)])


def cases(kind: str) -> pytest.MarkDecorator:
    found = [
        case
        for each in oracles.documents("distributed_sql", f"*{kind}*.json")
        for case in each
    ]
    return pytest.mark.parametrize("case", found, ids=[case["name"] for case in found])


def same(rows: Any, wanted: Any, text: str = "") -> bool:
    """Compare values as strings, because the test cases do not record types."""
    order: Any = list if "order by" in text.lower() else sorted
    return rows is not None and order([*map(str, row)] for row in rows) == order(
        [*map(str, row)] for row in wanted
    )


class Outcome:
    """The commits, query results, errors and final tables of a schedule."""

    def __init__(
        self, setup: list[str], steps: Sequence[Any], level: str, **options: Any
    ) -> None:
        sim, tables = (
            database(level=level, setup=setup, **options),
            initial_data(tuple(setup)).schema.tables,
        )
        for part in (
            with_begins(steps),
            [("final", f"SELECT * FROM {name}") for name in tables],
        ):
            add_schedule(sim, part)
            while sim.planned or any(user.queue for user in live_nodes(sim, Terminal)):
                sim.run(round(sim.now + 0.1, 3))
        trace = sim.trace
        history = [each for each in trace.history() if each.args != ("BEGIN",)]
        self.committed = {tx[0].client for tx in committed_in(trace)} - {"final"}
        self.errors = [each.value for each in history if each.outcome != "ok"]
        self.rows = {
            f"{who}.{at}": each.value
            for who in trace.clients
            for at, each in enumerate(
                each for each in history if each.client == who and each.outcome == "ok"
            )
        }
        self.final = {name: self.rows[f"final.{at}"] for at, name in enumerate(tables)}


def holds(condition: Any, steps: Any, outcome: Outcome) -> bool:
    if "committed" in condition:
        return set(condition["committed"]) <= outcome.committed
    if "final" in condition:
        final = condition["final"]
        tables = (
            final if isinstance(final, dict) else dict.fromkeys(outcome.final, final)
        )
        return all(same(outcome.final[name], rows) for name, rows in tables.items())
    who, text = steps[condition["step"]]
    rows = outcome.rows.get(
        f"{who}.{sum(name == who for name, _ in steps[: condition['step']])}"
    )
    if "has" in condition:
        return any(condition["has"] in row for row in rows or ())
    return same(rows, condition["rows"], text)


@cases("anomalies")
def test_an_anomaly_happens_only_where_its_level_allows_it(case: Any) -> None:
    def happened(level: str) -> bool:
        outcome = Outcome(case["setup"], case["steps"], level, shards=TWO_SHARDS)
        assert outcome.committed
        return any(
            all(holds(each, case["steps"], outcome) for each in some)
            for some in case["happened if"]
        )

    assert not any(map(happened, case["prevented at"]))
    if case["prevented at"] == ["serializable"]:
        assert happened("snapshot")


def interleavings(left: dict[str, int]) -> Iterator[list[str]]:
    if not any(left.values()):
        yield []
    for who in filter(left.get, left):
        yield from ([who, *rest] for rest in interleavings(left | {who: left[who] - 1}))


def fits(serial: Any, outcome: Outcome, texts: dict[str, str]) -> bool:
    return (
        set(serial["order"]) == outcome.committed
        and all(
            same(outcome.rows[step], rows, texts[step])
            for step, rows in serial["reads"].items()
        )
        and all(
            same(outcome.final[name.lower()], rows)
            for name, rows in serial["final"].items()
        )
    )


@pytest.mark.long
@pytest.mark.extended
@cases("schedules")
def test_every_interleaving_is_serializable(case: Any) -> None:
    sessions = case["sessions"]
    texts = {
        f"{who}.{at}": text for who in sessions for at, text in enumerate(sessions[who])
    }
    level = "serializable" if case["serial"] else next(iter(case["postgres"]))
    for order in case.get("schedules") or interleavings(
        {who: len(steps) for who, steps in sessions.items()}
    ):
        left = {who: iter(steps) for who, steps in sessions.items()}
        outcome = Outcome(
            case["setup"],
            [(who, next(left[who])) for who in order],
            level,
            shards=HASHED,
        )
        if not case["serial"]:
            assert (
                len(outcome.committed) == len(sessions) - 1
                and "deadlock" in outcome.errors[0]
            )
            continue
        assert any(fits(serial, outcome, texts) for serial in case["serial"]), order
        if len(list(groupby(order))) == len(sessions):
            assert all(
                any(rule in error for rule in ("would have", "CHECK", "NULL"))
                for error in outcome.errors
            )


class Keys(Bench):
    """Key-value transactions, expressed as SQL on a single table."""

    def __init__(self) -> None:
        setup = ["CREATE TABLE kv (k TEXT PRIMARY KEY, v TEXT, n INTEGER)"]
        super().__init__(
            level="snapshot",
            setup=setup,
            shards=HASHED,
            limits=SqlLimits(lock_timeout=0.01),
        )
        self.written, self.dead = 0, set[str]()

    def write(self, who: str, key: str, value: str | None) -> None:
        """Emulate a blind write, which always changes the row, even to delete it."""
        self.written += 1
        there = self(who, "SELECT k FROM kv WHERE k = ?", key)
        text = (
            "UPDATE kv SET v = ?, n = ? WHERE k = ?"
            if there
            else "INSERT INTO kv (v, n, k) VALUES (?, ?, ?)"
        )
        self(who, text, value, self.written, key)
        if value is None:
            self(who, "DELETE FROM kv WHERE k = ?", key)

    def do(self, who: str, step: Any) -> None:
        match step["do"]:
            case "begin":
                self.dead.discard(who)
                self(
                    who, "ROLLBACK; BEGIN" + " READ ONLY" * step.get("readonly", False)
                )
            case "set" | "delete" if "refused" in step:
                kinds: Any = (
                    SqlError
                    if "read-only" in step["refused"]
                    else (RetryTransaction, LockNotAvailable)
                )
                with pytest.raises(kinds) as refusal:
                    self.write(who, step["key"], step.get("value"))
                self.dead |= {who} if refusal.type is RetryTransaction else set()
            case _ if who in self.dead:
                pass
            case "set" | "delete":
                self.write(who, step["key"], step.get("value"))
            case "get":
                assert self(who, "SELECT MAX(v) FROM kv WHERE k = ?", step["key"]) == (
                    (step["value"],),
                )
            case "scan":
                text = "SELECT k, v FROM kv WHERE k >= ? AND k < ? ORDER BY k"
                end = "\u0100" if step["end"] is None else step["end"]
                assert same(
                    self(who, text, step["start"] or "", end), step["rows"], text
                )
            case word:
                self(who, word)


@pytest.mark.extended
@cases("snapshots")
def test_transactions_on_keys_see_their_snapshots(case: Any) -> None:
    keys, imports = Keys(), 0
    for step in [{"do": "import", "rows": {}}, *case["steps"]]:
        if step["do"] == "import":
            for key, value in step["rows"].items():
                keys.write("import", key, value)
            # There is no AS OF, so a transaction that reads the past must begin now.
            for at, later in enumerate(case["steps"]):
                if later.get("after import") == imports:
                    keys(f"step {at}", "BEGIN READ ONLY")
            imports += 1
        elif "after import" in step:
            at = next(at for at, each in enumerate(case["steps"]) if each is step)
            keys.sessions[step["tx"]] = keys.sessions[f"step {at}"]
        else:
            keys.do(step["tx"], step)
