"""The minimal engine, checked against SQLite and the chapter's invariants."""

import sqlite3
from collections import Counter
from contextlib import closing
from random import Random

import pytest

from lessons.minimal import sql_engine as minimal
from lessons.minimal.sql_engine import Database, Scan
from lessons.storage.sql_engine.study.lab.board import PlanBoard
from lessons.storage.sql_engine.study.lab.model import plan_as_written
from lessons.storage.sql_engine.study.minimal_checks import (
    NO_ORDERS,
    SHOP_JOIN,
    count_minimal_violations,
    push_down_unconditionally,
    random_cases,
    small_shop,
)
from tests.effort import FURTHER

SEEDS = [100, pytest.param(1000, marks=FURTHER)]


@pytest.mark.parametrize("seeds", SEEDS)
def test_results_agree_with_sqlite(seeds):
    for seed in range(seeds):
        for db, query, defined in random_cases(Random(seed), minimal.RULES):
            with closing(sqlite3.connect(":memory:")) as lite:
                lite.executescript("CREATE TABLE a (x, y, s); CREATE TABLE b (x, y)")
                lite.executemany("INSERT INTO a VALUES (?, ?, ?)", db.tables["a"].rows)
                lite.executemany("INSERT INTO b VALUES (?, ?)", db.tables["b"].rows)
                expected = Counter(lite.execute(query.text))
            assert Counter(defined) == expected, query.text
            assert Counter(db.run(query.text).rows) == expected, query.text


@pytest.mark.parametrize("seeds", SEEDS)
def test_invariants_hold(seeds):
    assert count_minimal_violations(minimal.RULES, seeds) == (0, 0)


def test_unconditional_pushdown_violates_both_invariants():
    assert all(count_minimal_violations((push_down_unconditionally,), 40))


def test_null_rejecting_predicate_turns_a_left_join_into_an_inner_hash_join():
    query = f"SELECT * FROM {SHOP_JOIN} WHERE orders.price > 10"
    join = small_shop(minimal.RULES).run(query).plan.child
    assert isinstance(join, minimal.HashJoin)
    assert join.kind == "INNER"
    assert isinstance(join.right, minimal.Filter)


@pytest.mark.parametrize("query", ["SELECT", f"{NO_ORDERS} )", "SELECT * orders"])
def test_syntax_errors_are_reported(query):
    with pytest.raises(ValueError, match=r"expected|too early"):
        small_shop().run(query)


@pytest.mark.parametrize(
    "condition",
    ["", "id > 1", "orders.id", "customers.name > 1", "'a' * 9999999999 = 'b'"],
)
def test_the_lab_rejects_an_invalid_condition_and_keeps_its_plan(condition):
    board = PlanBoard()
    before = board.plan
    with pytest.raises(ValueError, match=r"too early|columns|comparison|wrong type"):
        board.ask_where(condition)
    assert board.plan is before


def test_the_lab_counts_the_pairs_that_the_join_compares():
    board = PlanBoard()
    assert len(board.plan.compared()) == 12
    board.ask_switch_algorithm()
    assert len(board.plan.compared()) == 4


def test_columns_with_the_same_name_are_never_silently_merged() -> None:
    database = Database({"t": Scan(["t.a", "t.b"], [(1, 2)])})
    assert database.run("SELECT t.a, t.b, t.a FROM t").rows == [(1, 2, 1)]
    with pytest.raises(ValueError, match="with itself"):
        database.run("SELECT * FROM t JOIN t ON t.a = t.b")


@pytest.mark.parametrize(
    ("typed", "strict"),
    [
        ("orders.id is null", "orders.id IS NULL"),
        ("price != 5 or name == 'or'", "orders.price <> 5 OR customers.name = 'or'"),
    ],
)
def test_the_lab_accepts_common_spellings(typed, strict):
    assert plan_as_written(typed) == plan_as_written(strict)
