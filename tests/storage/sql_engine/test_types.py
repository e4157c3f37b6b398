"""Data types, casts, scalar functions, and the types of results and parameters."""

from datetime import date, datetime
from decimal import Decimal

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.net.errors import Malformed
from lessons.net.message_registry import MessageRegistry
from lessons.node import MemoryDisk, encoded_size
from lessons.storage.sql_engine import (
    Database,
    DataError,
    Description,
    SqlError,
    UniqueViolation,
    decode_key,
    encode_key,
)
from lessons.storage.sql_engine.study.checks.scenarios import new_database
from lessons.storage.storage_engine import Engine
from tests.generated import generated, sentences

DECIMALS = st.decimals(allow_nan=False, allow_infinity=False)


@pytest.fixture
def db():
    return new_database(
        Database,
        [
            "CREATE TABLE t (id SERIAL PRIMARY KEY, price NUMERIC(6, 2), "
            "code VARCHAR(3), day DATE)",
            "INSERT INTO t (price, code, day) VALUES (0.1, 'a', '2024-02-29'), "
            "(0.2, 'b', '2024-03-01'), (-1.005, 'abc', NULL)",
        ],
    )


def texts(result):
    return [" ".join(map(str, row)) for row in result.rows]


@pytest.mark.extended
@settings(max_examples=100, deadline=None)
@given(DECIMALS, DECIMALS)
def test_decimal_keys_preserve_order_and_scale(a, b):
    (decoded, after) = decode_key(encode_key(a, "next"))
    assert (decoded, after) == (a, "next")
    assert decoded.as_tuple().exponent == a.as_tuple().exponent
    if a != b:
        assert (encode_key(a) < encode_key(b)) == (a < b)


def test_decimals_can_be_sent_in_messages():
    values = MessageRegistry([]).values
    assert str(values.decode(values.encode(Decimal("-1.50")))) == "-1.50"
    assert encoded_size(Decimal("-1.50")) >= len('["n","-1.50"]')
    for text in ("NaN", "sNaN", "x", 1):
        with pytest.raises(Malformed):
            values.decode(["n", text])


@pytest.mark.parametrize(
    ("query", "expected"),
    [
        ("price FROM t", ["0.10", "0.20", "-1.01"]),
        ("sum(price), avg(price) FROM t WHERE price > 0", ["0.30 0.15"]),
        (
            "price * (1 + 0.1), -price, price / 0 FROM t WHERE id = 1",
            ["0.110 -0.10 None"],
        ),
        ("id FROM t WHERE price + 0.2 = 0.3", ["1"]),
        ("id FROM t WHERE price IN (SELECT 0.2)", ["2"]),
        ("price FROM t INTERSECT SELECT 0.1", ["0.1"]),
        ("12345678901234567890123456789.12 + 1", ["12345678901234567890123456790.12"]),
        ("1.005::numeric(4, 2), 2.5::numeric::int, -7::numeric % 4", ["1.01 3 -3"]),
        ("'abcdef'::varchar(2), '12'::int + 1, CAST(TRUE AS TEXT)", ["ab 13 true"]),
        ("id FROM t WHERE day < DATE '2024-03-01'", ["1"]),
        ("id FROM t WHERE day = TIMESTAMP '2024-03-01 00:00'", ["2"]),
        ("TIMESTAMP '20240301T010203.5 +01:30'", ["2024-03-01 01:02:03.500000"]),
        ("TIMESTAMPTZ '20240301T010203.5 +01:30'", ["2024-02-29 23:32:03.500000"]),
        ("round(2.5), round(-2.675, 2), round(1250, -2)", ["3.0 -2.68 1300"]),
        (
            "round(price, 1), floor(price), ceil(1.2) FROM t WHERE id = 3",
            ["-1.0 -2 2.0"],
        ),
        ("substr('hello', 2, 3), substr('hello', 0, 2), substr('hi', 2)", ["ell h i"]),
        ("trim(' a '), replace('aXa', 'X', '-'), strpos('abc', 'c')", ["a a-a 3"]),
        ("coalesce(NULL::float, 1) / 2", ["0.5"]),
        ("4::float::text, 1e15::text, ' yes '::boolean", ["4 1e+15 True"]),
        ("(price * 0)::text FROM t -- a comment\rWHERE id = 3", ["0.00"]),
        ("substr(NULL, 1), round(1.5, NULL)", ["None None"]),
        ("substr(pg_catalog.version(), 1, 10)", ["PostgreSQL"]),
    ],
)
def test_expression_has_the_expected_value(db, query, expected):
    assert texts(db.run(f"SELECT {query}")) == expected


@pytest.mark.parametrize(
    "assignment",
    [
        "price = 10000",
        "price = 9999.995",
        "price = 'NaN'",
        "price = '1e999999999'",
        "code = 'abcd'",
        "code = code || 'x'",
        "day = '2023-02-29'",
        "day = '2024-02-29 01:02:030Z'",
        "day = '2024-02-29 01:02+16'",
        "code = substr(code, 1, -1)",
    ],
)
def test_value_that_does_not_fit_its_column_is_rejected(db, assignment):
    before = list(db.engine.scan())
    with pytest.raises(DataError):
        db.run(f"UPDATE t SET {assignment}")
    assert list(db.engine.scan()) == before


@pytest.mark.parametrize("column_type", ["NUMERIC", "NUMERIC(8, 3)"])
def test_numeric_key_ignores_trailing_zeros_and_supports_ranges(column_type):
    db = new_database(Database, [f"CREATE TABLE n (x {column_type} PRIMARY KEY)"])
    db.run("INSERT INTO n VALUES (100), (1.5), (0), (-2.25), (-10)")
    for duplicate in ("1.50", "-0.0", "1E+2"):
        with pytest.raises(UniqueViolation):
            db.run("INSERT INTO n VALUES (?)", Decimal(duplicate))
    rows = db.run("SELECT x FROM n WHERE x >= ? AND x < 100 ORDER BY x", -2.25).rows
    assert rows == ((-2.25,), (0,), (1.5,))
    assert db.rows_read == 3


def test_now_is_read_from_the_clock_once_per_statement():
    times = iter([0.0, 86_400.0, 2 * 86_400.0])
    db = Database(Engine(MemoryDisk()), clock=lambda: next(times))
    db.run("CREATE TABLE e (n INT, at TIMESTAMP DEFAULT CURRENT_TIMESTAMP)")
    db.run("INSERT INTO e (n) VALUES (1)")
    result = db.run("SELECT at, now(), CURRENT_DATE FROM e WHERE at < now()")
    assert result.rows == (
        ("1970-01-02 00:00:00", "1970-01-03 00:00:00", "1970-01-03"),
    )


@pytest.mark.parametrize(
    "text",
    [
        "CREATE TABLE e (at TIMESTAMP CHECK (at < now()))",
        "ALTER TABLE t ADD at TIMESTAMP DEFAULT now()",
    ],
)
def test_now_is_rejected_where_stored_rows_would_depend_on_it(db, text):
    with pytest.raises(SqlError, match=r"not allowed|must be fixed"):
        db.run(text)


def test_float_parameter_is_exact_in_numeric_arithmetic(db):
    result = db.run("SELECT price * (1 + ?) FROM t WHERE id = 1", 0.1)
    assert texts(result) == ["0.110"]


def test_position_in_a_string_must_be_an_integer(db):
    with pytest.raises(SqlError, match="expected INTEGER, found FLOAT"):
        db.run("SELECT substr('abc', 1.5)")


def test_results_carry_column_types(db):
    result = db.run("SELECT *, id > 1, avg(id) FROM t WHERE FALSE GROUP BY id")
    assert result.types == ("INTEGER", "NUMERIC", "TEXT", "DATE", "BOOLEAN", "FLOAT")
    assert db.run("SELECT NULL UNION SELECT 1 UNION SELECT 1.5").types == ("FLOAT",)


def test_describe_gives_types_without_executing(db):
    insert = "INSERT INTO t (day, price) VALUES ($2, $1) RETURNING id"
    assert db.describe(insert) == Description(
        ("NUMERIC", "DATE"), ("id",), ("INTEGER",)
    )
    assert db.describe("UPDATE t SET code = ? WHERE id = ?").parameters == (
        "TEXT",
        "NUMBER",
    )
    assert db.describe("SELECT code FROM t LIMIT 1").types == ("TEXT",)
    assert db.describe("DROP TABLE t") == Description((), (), ())
    assert db.run(insert, Decimal(1), date(2025, 1, 1)).rows == ((4,),)


def test_cast_of_a_parameter_still_uses_the_primary_key(db):
    assert db.run("SELECT code FROM t WHERE id = $1::integer", "2").rows == (("b",),)
    assert db.rows_read == 1


@pytest.mark.parametrize("column", ["TIMESTAMP", "TIMESTAMPTZ"])
@pytest.mark.parametrize(
    "value", ["TIMESTAMP", "TIMESTAMPTZ", "TIMESTAMP WITH TIME ZONE"]
)
def test_either_kind_of_timestamp_can_use_an_index_on_the_other(db, column, value):
    db.run(f"CREATE TABLE e (id INT PRIMARY KEY, at {column})")
    db.run("CREATE INDEX by_time ON e (at)")
    plan = db.run(f"EXPLAIN SELECT id FROM e WHERE at = {value} '2024-03-01 12:00'")
    assert "by_time" in str(plan.rows)


@pytest.mark.parametrize("key", ["", "PRIMARY KEY"])
@pytest.mark.parametrize("hour", [0, 12])
def test_a_parameter_that_is_compared_with_a_date_keeps_its_time(db, key, hour):
    db.run(f"CREATE TABLE e (day DATE {key})")
    db.run("INSERT INTO e VALUES ('2024-04-30'), ('2024-05-01'), ('2024-05-02')")
    time = datetime(2024, 5, 1, hour)
    for condition in (
        *(f"day {sign} ?" for sign in ("<", "<=", "=", "<>", ">=", ">")),
        "day BETWEEN ? AND '2025-01-01'",
        "day IN (?, '2024-04-30')",
        "? IN (SELECT day FROM e)",
        "CASE day WHEN ? THEN TRUE END",
        "NULLIF(day, ?) IS NULL",
        "NULLIF(?, day) IS NULL",
        "day >= COALESCE(?, day)",
        "day >= CASE WHEN TRUE THEN ? ELSE day END",
        "day IN (SELECT ? UNION SELECT min(day) FROM e)",
        "day IN (VALUES (?), (DATE '2024-04-30'))",
        "day >= (SELECT ?)",
    ):
        query = f"SELECT day FROM e WHERE {condition} ORDER BY day"
        expected = db.run(query.replace("?", f"TIMESTAMP '{time}'"))
        assert db.run(query, time).rows == expected.rows, condition
        try:
            assert db.run(query, str(time)).rows == expected.rows, condition
        except DataError as error:
            assert hour and "CAST" in str(error), condition


@pytest.mark.parametrize(
    ("column", "text"), [("id", "2"), ("price", "0.2"), ("day", "20240301")]
)
@pytest.mark.parametrize(
    "rows",
    [
        "SELECT ?",
        "VALUES (COALESCE(?, NULL))",
        "SELECT ? INTERSECT SELECT {} FROM t",
        "WITH w AS (SELECT ?) SELECT * FROM w",
    ],
)
def test_text_is_converted_after_it_has_passed_through_a_query(db, column, text, rows):
    query = f"SELECT id FROM t WHERE {column} IN ({rows.format(column)})"
    assert db.run(query, text).rows == ((2,),)


def test_a_cast_or_an_assignment_may_drop_a_time(db):
    for noon in (datetime(2024, 5, 1, 12), "2024-05-01 12:00"):
        query = "UPDATE t SET day = $1 WHERE id = 1 RETURNING day, CAST($1 AS DATE)"
        assert db.run(query, noon).rows == (("2024-05-01", "2024-05-01"),)


def test_a_typed_parameter_still_adapts_to_a_key(db):
    db.run("CREATE TABLE k (name TEXT PRIMARY KEY)")
    db.run("INSERT INTO k VALUES ('1'), ('2'), ('n2')")
    for condition in ("name = ?", "? = name", "name = 'n' || ?"):
        assert (
            db.run(f"SELECT * FROM k WHERE {condition}", 2).count == db.rows_read == 1
        )
    assert db.run("SELECT * FROM t WHERE id = ?", 2**70).count == 0


INTEGER_ARITHMETIC = {
    "integer": ["id", "(<integer> <operator> $1)", "($1 <operator> <integer>)"],
    "operator": list("+-*/%"),
    "whole": [
        "(<integer> / $1)",
        "($1 / <integer>)",
        "(<whole> <operator> <integer>)",
        "abs(<whole>)",
        "(-<whole>)",
    ],
    "mixed": [
        "price <operator> <whole>",
        "<whole> <operator> price",
        "price * (<whole> * 1.5)",
        "price < <whole>",
        "coalesce(<whole>, price)",
        "CASE WHEN id = 1 THEN price ELSE <whole> END",
    ],
}


@generated(40)
@given(sentences(INTEGER_ARITHMETIC, "<mixed>"), st.integers(2, 7))
def test_integer_division_stays_whole_beside_numeric(db, expression, number):
    query = f"SELECT {expression} FROM t"
    expected = db.run(query.replace("$1", str(number))).rows
    assert db.run(query, str(number)).rows == db.run(query, number).rows == expected
