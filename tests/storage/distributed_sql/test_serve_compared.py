"""Generated SQL gets the same answers from our adapter as from PostgreSQL."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from itertools import count
from random import Random
from threading import Timer
from typing import Any, NamedTuple

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from lessons.ports import LOOPBACK
from lessons.real import postgres
from lessons.storage.distributed_sql.serve.values import column_types, encode_value
from lessons.storage.sql_engine import Database, SqlError
from lessons.storage.sql_engine.study.checks.scenarios import new_database
from tests.generated import (
    RANDOMS,
    assert_same,
    expand,
    generated,
    listed,
    mistyped,
    scripts,
    sentences,
)
from tests.serving import serving
from tests.storage.distributed_sql.grammar import (
    KINDS,
    LITERALS,
    PARAMETERS,
    QUERIES,
    ROWS,
    TABLES,
    TRANSACTIONS,
    VALUES,
)

psycopg = pytest.importorskip("psycopg")
intended = partial(listed, "distributed_sql")
BLOCKED_AFTER = 30.0  # Seconds. Only a failing test waits this long.
#: The errors of PostgreSQL for which we may give an answer, and their explanations.
TOLERATED = {
    "22012": "Division by zero",
    "22003": "intermediate result",
    "22025": "ends with a backslash",
    "0A000": "`FULL JOIN`",
    "42883": "mixtures of types",
    "42725": "operand of unknown type",
}
LOCK_TIMEOUT = "55P03"
NEGATIVE_LENGTH = re.compile(r"(,[-\d ]+,) *- *\d\)")
CHANGES_MODE = re.compile("ISOLATION|READ ONLY")


class Pair(NamedTuple):
    """A session on each server."""

    ours: Any
    real: Any


class Answer(NamedTuple):
    """The SQLSTATE or the results of a query, and the transaction's state after it."""

    error: str
    results: list[Any]
    status: str


@pytest.fixture(scope="module")
def connect(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[[], Pair]]:
    home = tmp_path_factory.mktemp("postgres")
    options = {"autocommit": True, "prepare_threshold": None}
    with (
        serving("distributed_sql", home) as served,
        postgres(lock_timeout=20, autovacuum="off", timezone="UTC") as real,
        ExitStack() as stack,
    ):

        def connect() -> Pair:
            ours = psycopg.connect(host=LOOPBACK, port=served.port, **options)
            assert intended("default isolation level")
            ours.execute("SET default_transaction_isolation = 'read committed'")
            return Pair(*map(stack.enter_context, (ours, real.connect(**options))))

        for session in connect():
            session.execute(f"{TABLES}; {KINDS}")
        yield connect


def connected(pair: Pair) -> Iterator[Pair]:
    """Yield the sessions, and then release any locks that the test has left."""
    yield pair
    for session in pair:
        session.execute("ROLLBACK")


@pytest.fixture
def alice(connect: Callable[[], Pair]) -> Iterator[Pair]:
    yield from connected(connect())


@pytest.fixture
def bob(connect: Callable[[], Pair]) -> Iterator[Pair]:
    yield from connected(connect())


def rows_of(cursor: Any, is_ordered: bool) -> list[Any]:
    """Return the rows as the server has encoded them."""
    result = cursor.pgresult
    rows = [
        [result.get_value(row, column) for column in range(result.nfields)]
        for row in range(result.ntuples)
    ]
    return rows if is_ordered else sorted(rows, key=repr)


def ask(session: Any, text: str, *values: object, **options: bool) -> Answer:
    watchdog = Timer(BLOCKED_AFTER, session.cancel)
    watchdog.start()
    code, results = "", []
    try:
        cursor = psycopg.RawCursor(session).execute(text, values or None, **options)
        for each in cursor.results():
            results.append((each.statusmessage, rows_of(each, "ORDER BY" in text)))
    except psycopg.DatabaseError as error:
        code = error.sqlstate
        assert not session.closed, error
    finally:
        watchdog.cancel()
    return Answer(code, results, session.info.transaction_status.name)


def compare_query(pair: Pair, text: str, may_refuse: bool = False) -> None:
    ours, real = (ask(each, text) for each in pair)
    if ours.error and (real.error or may_refuse):
        return
    if ours.error == "22003" and "sum(" in text and intended("A sum of integers"):
        return
    is_one_sided = ours.error == "22000" or real.error == "22011"
    if is_one_sided and (valid := NEGATIVE_LENGTH.sub(r"\1 1)", text)) != text:
        # If the length was not needed, then a valid one must give the same answer.
        assert intended("whether an expression is evaluated")
        session, answer = (pair.real, real) if ours.error else (pair.ours, ours)
        assert_same(ask(session, valid), answer, text)
        return compare_query(pair, valid, may_refuse)
    if real.error not in TOLERATED or not intended(TOLERATED[real.error]):
        assert_same(ours[:2], real[:2], text)


@pytest.mark.long
@generated(30)
@example(["SELECT x FROM s WHERE id < 0 EXCEPT SELECT substr(x, 2, -1) FROM s"])
@example(["SELECT substr('a', 1, -1) FROM s WHERE id < 0"])
@example(["SELECT round(n, -1) * n FROM s"])
@example(["SELECT '1e2'::numeric * n FROM s"])
@given(scripts(QUERIES, "<query>", 10))
def test_queries(alice: Pair, queries: list[str]) -> None:
    for query in queries:
        compare_query(alice, query)


@generated(100)
@example("SELECT k FROM (VALUES (1)) (k)")
@example("SELECT -NULL")
@given(mistyped(sentences(QUERIES, "<query>", depth=2), " ,;()'\"-*"))
def test_mistyped_queries(alice: Pair, query: str) -> None:
    compare_query(alice, query, may_refuse=intended("subset"))


def compare_literal(pair: Pair, kind: str, text: str, is_binary: bool) -> None:
    if text == "-NaN" and intended("NaN has no sign"):
        is_binary = False  # Only the binary format shows it.
    is_unusual = text not in LITERALS[kind] or text in ("NaN", "inf")
    for query in ([f"SELECT '{text}'::{kind}"], [f"SELECT $1::{kind}", text]):
        ours, real = (ask(each, *query, binary=is_binary) for each in pair)
        if ours.error and (real.error or (is_unusual and intended("subset"))):
            continue
        assert_same(ours[:2], real[:2], query)


@pytest.mark.parametrize("kind", LITERALS)
@generated(15)
@given(data=st.data())
def test_literals_and_parameters(alice: Pair, kind: str, data: st.DataObject) -> None:
    texts = st.sampled_from(LITERALS[kind])
    text = data.draw(texts | mistyped(texts, " -0"))
    compare_literal(alice, kind, text, is_binary=data.draw(st.booleans()))


@pytest.mark.parametrize("kind", ["date", "timestamp"])
def test_malformed_times(alice: Pair, kind: str) -> None:
    for time in ("01:02:03.-20", "01:02:03.1-20", "01:02:030Z", "01:-02", "01:02-03.1"):
        compare_literal(alice, kind, f"2024-02-29 {time}", is_binary=False)


def as_text(value: object) -> str:
    """Spell a value as node-postgres and pg8000 do, which declare no types."""
    return f"\\x{value.hex()}" if isinstance(value, bytes) else str(value)


def comparable(rows: list[Any], column: str) -> list[Any]:
    """Sort encoded rows. Equal numbers may differ in their trailing zeros."""
    if column in "inf":
        rows = [[field and float(field) for field in row] for row in rows]
    return sorted(rows, key=repr)


def over_the_wire(session: Any, text: str, values: list[object]) -> list[Any] | str:
    """Return a statement's rows or its error, and leave the table as it was."""
    try:
        with session.transaction(force_rollback=True):
            return rows_of(psycopg.RawCursor(session).execute(text, values), False)
    except psycopg.DatabaseError as error:
        return str(error)


def in_python(text: str, values: list[object]) -> list[Any] | str:
    """Like ``over_the_wire``, but call the SQL engine directly."""
    try:
        result = new_database(Database, KINDS.split(";")).run(text, *values)
    except SqlError as error:
        return str(error)
    types = column_types(result)
    return [list(map(encode_value, row, types, [0] * 2)) for row in result.rows]


def compare_parameters(pair: Pair, text: str, column: str, rng: Random) -> None:
    numbers = count(1)
    typed = [rng.choice(VALUES[column]) for _ in range(text.count("?"))]
    sent = [rng.choice([value, as_text(value)]) for value in typed]
    text = re.sub(r"\?", lambda _: f"${next(numbers)}", text.replace("@", column))
    real = over_the_wire(pair.real, text, sent)
    if isinstance(real, str):
        return
    has_time = any(isinstance(value, str) and ":" in value for value in sent)
    for ours in (over_the_wire(pair.ours, text, sent), in_python(text, sent)):
        if isinstance(ours, list):
            assert_same(
                comparable(ours, column), comparable(real, column), (text, sent)
            )
        elif "CAST" in ours:
            assert has_time and intended("text with a time"), (text, sent)
        else:
            is_fraction = column == "i" and text.startswith("UPDATE") and "2.5" in ours
            assert is_fraction, (text, sent, ours)
            assert intended("fraction in an integer column")


@pytest.mark.parametrize("column", VALUES)
@generated(15)
@given(rng=RANDOMS)
def test_parameters_that_meet_a_column(alice: Pair, column: str, rng: Random) -> None:
    compare_parameters(alice, expand(PARAMETERS, "<statement>", 3, rng), column, rng)


def test_nullif_has_the_type_of_its_first_argument(alice: Pair) -> None:
    compare_query(alice, "SELECT nullif(d, t), nullif(t, z), nullif(z, d) FROM p")


def test_a_statement_is_described_with_its_declared_types(alice: Pair) -> None:
    oids = [psycopg.adapters.types[name].oid for name in ("timestamp", "float8")]
    query = b"SELECT coalesce($1, d), coalesce($2, i), coalesce($3, d) FROM p"
    found = []
    for session in alice:
        session.pgconn.prepare(b"", query, oids)
        description = session.pgconn.describe_prepared(b"")
        found.append([description.ftype(at) for at in range(description.nfields)])
    assert_same(*found, query)


def test_a_parameter_that_is_also_a_timestamp_keeps_its_time(alice: Pair) -> None:
    query = "SELECT id FROM p WHERE t = $1 OR d = $1"
    ours, real = (over_the_wire(each, query, ["2024-05-01 12:00"]) for each in alice)
    assert ours == real or "CAST" in ours


@generated(8)
@given(scripts(ROWS, "<write>", 20))
def test_writes_and_constraints(alice: Pair, writes: list[str]) -> None:
    for session in alice:  # After a failed example, their rows may differ.
        session.execute("DELETE FROM w; INSERT INTO w (id) VALUES (1), (2)")
    for text in [*writes, "SELECT * FROM w"]:
        ours = ask(alice.ours, text)
        if ours.error and "3.5" in text and intended("fraction in an integer column"):
            continue
        real = ask(alice.real, text)
        is_empty = ours.results == [("UPDATE 0", [])]
        if real.error.startswith("22") and is_empty and intended("matches no row"):
            continue
        if not (ours.error and real.error):
            assert_same(ours[:2], real[:2], text)


@generated(6)
@given(
    key_size=st.sampled_from([1900, 0, 2001]),
    size=st.sampled_from([497_000, 0, 501_000, 990_000]),
    letter=st.sampled_from("a€"),
)
def test_sizes_near_the_limits(
    alice: Pair, key_size: int, size: int, letter: str
) -> None:
    escaped = ascii(letter.encode())[2:-1]  # A row is measured in this form.
    row = ("k" * key_size, letter * (size // len(escaped)))
    insert = "INSERT INTO large VALUES ($1, $2)"
    if error := ask(alice.ours, insert, *row).error:
        assert (key_size > 2000 or size > 500_000) and intended("500 kB"), error
    else:
        ask(alice.real, insert, *row)
    compare_query(alice, "DELETE FROM large RETURNING *")


def inserts_changed_key(history: list[str]) -> bool:
    """Return whether the last turn inserts a key that its snapshot may misjudge."""
    name, text = history[-1].split(": ")
    own = " ".join(turn for turn in history if turn.startswith(name))
    others = " ".join(turn for turn in history if not turn.startswith(name))
    return ("REPEATABLE" in own or "SERIALIZABLE" in own) and any(
        f"VALUES ({key}," in others or f"DELETE FROM t WHERE id = {key}" in others
        for key in re.findall(r"VALUES \((\d+),", text)
    )


def take_turn(pair: Pair, text: str, history: list[str]) -> bool:
    """Compare one step, and return whether the sessions are still in the same state."""
    real = ask(pair.real, text)
    if real.error == LOCK_TIMEOUT:
        # We would wait for the other session, so fail in another way instead.
        ask(pair.ours, "SELEC 1")
        return ";" not in text
    ours = ask(pair.ours, text)
    if ours != real and ours.error == "25000" and CHANGES_MODE.search(text):
        return not intended("only warns")
    is_serializable = any("SERIALIZABLE" in turn for turn in history)
    if is_serializable and "40001" in (ours.error, real.error):
        return not intended("abort different transactions")
    if intended("first two characters"):
        ours, real = (each._replace(error=each.error[:2]) for each in (ours, real))
    if ours != real and ours.error in ("23", "40") and inserts_changed_key(history):
        return not intended("checks its key against the snapshot")
    assert_same(tuple(ours), tuple(real), history)
    return ours.error != "40" or not intended("conflict")


@pytest.mark.long
@generated(30)
@example(["alice: DELETE FROM t", "alice: SELEC 1", "bob: DELETE FROM t"], "BEGIN")
@example(["alice: DELETE FROM t; COMMIT; SELEC 1"], "BEGIN")
@example(
    ["bob: DELETE FROM t", "alice: SELECT * FROM t"],
    "BEGIN ISOLATION LEVEL REPEATABLE READ",
)
@example(
    [
        "alice: SELECT * FROM t",
        "bob: INSERT INTO t VALUES (3, 5)",
        "alice: INSERT INTO t VALUES (3, 5)",
    ],
    "BEGIN ISOLATION LEVEL REPEATABLE READ",
)
@given(scripts(TRANSACTIONS, "<turn>", 14), sentences(TRANSACTIONS, "<begin>"))
def test_two_sessions(alice: Pair, bob: Pair, turns: list[str], begin: str) -> None:
    pairs = {"alice": alice, "bob": bob}
    for session in (*alice, *bob):
        session.execute("ROLLBACK")  # An example may end early.
    for session in alice:
        session.execute("DELETE FROM t; INSERT INTO t VALUES (1, 10), (2, 20)")
    ending = ["alice: COMMIT", "bob: COMMIT", "bob: SELECT * FROM t"]
    history, with_savepoint = [], set()
    for turn in [f"alice: {begin}", *turns, *ending]:
        name, text = turn.split(": ")
        may_wait = with_savepoint - {name} and re.search("INSERT|UPDATE|DELETE", text)
        if may_wait and intended("keeps its locks"):
            continue
        history.append(turn)
        if not take_turn(pairs[name], text, history):
            return
        if pairs[name].real.info.transaction_status.name == "IDLE":
            with_savepoint.discard(name)
        elif "SAVEPOINT" in text:
            with_savepoint.add(name)


@pytest.mark.parametrize(
    "first",
    [
        "DEALLOCATE ALL",
        "SELECT pg_sleep(0)",
        "SELECT relname FROM pg_catalog.pg_class WHERE relname = 't'",
        "SHOW transaction_isolation",
    ],
)
def test_which_statements_fix_the_snapshot(alice: Pair, bob: Pair, first: str) -> None:
    for session in bob:
        session.execute("DELETE FROM t")
    for pair, text in [
        (alice, "BEGIN ISOLATION LEVEL REPEATABLE READ"),
        (alice, first),
        (bob, "INSERT INTO t VALUES (1, 10)"),
        (alice, "SELECT * FROM t; ROLLBACK"),
        (alice, f"BEGIN; {first}; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"),
        (alice, "ROLLBACK"),
    ]:
        take_turn(pair, text, [first, text])
