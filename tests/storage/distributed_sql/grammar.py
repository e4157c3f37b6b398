"""The SQL that is sent both to our adapter and to PostgreSQL."""

from datetime import date, datetime
from decimal import Decimal
from uuid import UUID

from tests.generated import choices

TABLES = r"""
    CREATE TABLE s (id INT PRIMARY KEY, i INT, n NUMERIC(8, 2), f FLOAT8, x TEXT,
        b BOOLEAN, d DATE);
    INSERT INTO s VALUES (1, 7, 2.50, 2.5, 'a%b', TRUE, '2024-02-29'),
        (2, -3, -0.05, -0.25, 'A_\', FALSE, '1999-12-31'),
        (3, NULL, NULL, NULL, NULL, NULL, NULL), (4, 7, 100, 4, '', TRUE, '2024-02-29');
    CREATE TABLE w (id INT PRIMARY KEY, i INT NOT NULL DEFAULT 1, n NUMERIC(3, 1),
        x VARCHAR(2) UNIQUE, parent INT REFERENCES w (id));
    CREATE TABLE large (k TEXT PRIMARY KEY, v TEXT);
    CREATE TABLE t (id INT PRIMARY KEY, v INT NOT NULL CHECK (v < 100))
"""
QUERIES = {
    "query": choices("""
        SELECT <value> FROM s | SELECT <value> FROM s | SELECT <value> FROM s
        SELECT id <gap> FROM s WHERE <truth> | SELECT DISTINCT <value> AS "a;b" FROM s
        SELECT <aggregate> FROM s WHERE <truth>
        SELECT b, <aggregate> FROM s GROUP BY 1
        SELECT id FROM s ORDER BY <column> <direction>, id LIMIT <limit> OFFSET <limit>
        SELECT i FROM s <combine> SELECT id FROM s <combine> SELECT <integer> FROM s
        SELECT id, k FROM s <join> JOIN (VALUES (1), (7)) u (k) ON k = <integer>
        WITH w AS (SELECT <value> AS v FROM s) SELECT count(v), count(*) FROM w
        SELECT * FROM generate_series(<small>, <small>, <small>)
    """),
    "value": choices("""
        <integer> | <text> | <truth> | <exact> | <float> | <date>
        CAST(<column> AS TEXT) | (<exact>)::text | (<float>)::text | f * 1e15
    """),
    "column": list("infxbd"),
    "small": choices("1 | 2 | 0 | -1 | 5"),
    "limit": choices("1 | 2 | 0 | 3 | -1 | NULL | '1'"),
    "integer": choices("""
        i | id | <small> | <integer> <arithmetic> <integer> | (<integer>) | - <integer>
        abs(<integer>) | length(<text>) | strpos(<text>, <text>) | (<exact>)::int
        (<float>)::bigint | coalesce(<integer>, <integer>)
        nullif(<integer>, <integer>)
        CASE WHEN <truth> THEN <integer> END | CASE i WHEN <integer> THEN 1 ELSE 0 END
        (SELECT max(o.i) FROM s o WHERE o.id < s.id) | 2147483647 | 9223372036854775807
    """),
    "exact": choices("""
        n | n * 1.5 | <exact> + <integer> | <exact> * <exact> | - <exact> | n % 2
        round(<exact>, <small>) | round(<exact>) | floor(<exact>) | ceil(<exact>)
        (<exact>)::numeric(4, 1) | coalesce(<exact>, i) | i::numeric
    """),
    "float": choices("""
        f | <float> - <float> | <float> / <float> | <float> * <integer>
        floor(<float>) | abs(<float>) | coalesce(<float>, 1) / 2 | i::float8 | f + n
    """),
    "arithmetic": list("+-*/%"),
    "text": choices("""
        x | '<letters>' | <text> || <text> | upper(<text>) | lower(<text>)
        x || <column>
        substr(<text>, <small>) | substr(<text>, <small>, <small>) | trim(<text>)
        replace(<text>, <text>, <text>) | rtrim(<text>, <text>) | (<text>)::varchar(2)
    """),
    "letters": ["<letter>", "<letter><letters>", "<letter><letters>", ""],
    "letter": [*"aAb%%_\\ ;€\n", "''", "--", "/*", "$1"],
    "truth": choices("""
        b | <integer> <compare> <integer> | <text> <compare> <text> | NOT <truth>
        <exact> <compare> <float> | <date> <compare> <date> | <text> LIKE '<letters>'
        <text> NOT LIKE <text> | <truth> AND <truth> | <truth> OR <truth>
        <column> IS NULL | (<truth>) IS NOT TRUE | i IS DISTINCT FROM <integer>
        <integer> BETWEEN <integer> AND <integer> | i NOT IN (<integer>, NULL)
        <integer> NOT IN (SELECT i FROM s WHERE <truth>)
        EXISTS (SELECT 1 FROM s o WHERE o.i = s.i AND o.id <compare> s.id)
    """),
    "compare": choices("= | <> | != | < | >="),
    "date": choices(
        "d | d::timestamp | d::timestamptz | TIMESTAMP '2024-02-29 00:00:00.50'"
    ),
    "aggregate": choices("""
        count(*) | count(DISTINCT <value>) | sum(<integer>) | sum(<exact>) | avg(f)
        min(<text>) | max(<date>) | max(<exact>)
    """),
    "direction": choices("NULLS LAST | DESC NULLS LAST | ASC NULLS FIRST"),
    "combine": choices("UNION | UNION ALL | INTERSECT | EXCEPT"),
    "join": choices("INNER | LEFT | RIGHT | FULL"),
    "gap": ["", "/* <remark> */", "-- <remark>\n", "-- <remark>\r"],
    "remark": [";", "'", "/* <remark> */", "-- <remark>", "/* <remark>", ", 1"],
}
NUMBERS = ["1", " -1 ", "+0", "1.50", ".5", "2.5", "1e2", "1_0", "١", "", "NaN", "inf"]
NUMBERS += ["32768", "2147483648", str(2**63), "1e15", "1e-5", "1e400", "1e-400"]
TIMES = choices("""
    2024-02-29 | 2023-02-29 | 20240229 | 0001-01-01 | 2024-W09-4 | 2024-02-29T01:02
    2024-02-29 01:02:03.120 | 2024-02-29 23:59:59.99999 | 2024-02-29 01:02:03Z
    2024-02-29T23:00:00.000-04:00 | 2024-03-01 01:02:03+05:30
""")
#: The texts from which a value of each type is read.
LITERALS = {
    **dict.fromkeys(choices("bigint | float8 | numeric | numeric(3,1)"), NUMBERS),
    **dict.fromkeys(("date", "timestamp", "timestamptz"), TIMES),
    "boolean": ["t", "OFF", " yes ", "2", ""],
    "varchar(2)": ["ab", "abc", "ab ", "€€"],
    "bytea": ["\\x00fF", "\\x0", "\\x", "\\x00 01"],
    "uuid": ["A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "{" + "0" * 32 + "}", "0" * 31],
}
KINDS = r"""
    CREATE TABLE p (id INT PRIMARY KEY, i BIGINT, n NUMERIC(8, 2), f FLOAT8, x TEXT,
        b BOOLEAN, y BYTEA, u UUID, d DATE, t TIMESTAMP, z TIMESTAMPTZ);
    CREATE INDEX by_number ON p (i);
    CREATE INDEX by_day ON p (d);
    INSERT INTO p VALUES (1, 2, 2, 2, '2', TRUE, '\x01',
            '00000000-0000-0000-0000-00000000000a',
            '2024-05-01', '2024-05-01', '2024-05-01'),
        (2, 10, 2.5, 2.5, 'a', FALSE, '\x02', '00000000-0000-0000-0000-00000000000b',
            '2024-05-02', '2024-05-01 12:00', '2024-05-01 12:00');
    INSERT INTO p (id) VALUES (3)
"""
MOMENTS = ["2024-05-01", "2024-05-01 12:00", "2024-05-01 22:00-04:00"]
#: The values of the parameters that meet each column of ``p``.
VALUES = {
    **dict.fromkeys("inf", (2, 3, 2.0, 2.5, Decimal("2.50"))),
    **dict.fromkeys("dtz", (date(2024, 5, 1), *map(datetime.fromisoformat, MOMENTS))),
    "x": ("2", "a"),
    "b": (True, False),
    "y": (b"\1", b"\3"),
    "u": (UUID(int=10), UUID(int=12)),
}
#: The ways from a parameter to a column of ``p``, which is written @.
PARAMETERS = {
    "statement": choices("""
        SELECT id FROM p WHERE <truth> | DELETE FROM p WHERE <truth> RETURNING id
        SELECT id, <value> FROM p | <rows>
        UPDATE p SET @ = <value> WHERE id = 2 RETURNING @
        WITH w (v) AS (<rows>) SELECT id FROM p JOIN w ON @ <compare> v
    """),
    "truth": choices("""
        @ <compare> <value> | <value> <compare> @ | <value> <compare> <value>
        @ IN (<value>, <value>) | @ NOT IN (<rows>) | <value> IN (<rows>)
        @ BETWEEN <value> AND <value> | @ IS DISTINCT FROM <value>
        CASE @ WHEN <value> THEN TRUE END
    """),
    "value": choices("""
        ? | ? | ? | coalesce(<value>, @) | coalesce(@, <value>) | coalesce(?, <value>)
        nullif(<value>, @) | nullif(@, <value>) | (SELECT <value>)
        CASE WHEN id = 1 THEN <value> ELSE @ END | CASE WHEN id < 3 THEN <value> END
    """),
    "rows": choices("""
        SELECT ? | VALUES (?), (?) | SELECT v FROM (<rows>) q (v)
        SELECT ? <combine> SELECT @ FROM p WHERE id = 2 | SELECT ? <combine> SELECT ?
        SELECT @ FROM p WHERE id < 3 <combine> SELECT ?
        VALUES (?), ((SELECT @ FROM p WHERE id = 2))
    """),
    "compare": choices("= | <> | < | >="),
    "combine": QUERIES["combine"],
}
ROWS = {
    "write": choices("""
        INSERT INTO w (id, <target>) VALUES (<id>, <literal>) RETURNING *
        INSERT INTO w (id) VALUES (<id>), (<id>) <conflict> RETURNING id
        UPDATE w SET <target> = <literal> WHERE id = <id> RETURNING *
        UPDATE w SET i = i + <literal>, n = i
        UPDATE w SET parent = <id> WHERE id = <id>
        DELETE FROM w WHERE id = <id> RETURNING * | SELECT * FROM w
    """),
    "id": list("1234"),
    "target": list("inx"),
    "literal": choices("""
        1 | -7 | 99 | 100 | 2147483647 | -2147483649 | '5' | '5  ' | 'abc' | '' | NULL
        DEFAULT | '99.95' | '0.05' | 3.5::numeric
    """),
    "conflict": [
        "",
        "ON CONFLICT DO NOTHING",
        "ON CONFLICT (id) DO UPDATE SET i = excluded.i + 1 WHERE w.x IS NULL",
    ],
}
TRANSACTIONS = {
    "turn": ["alice: <step>", "bob: <step>"],
    "step": choices("""
        <write> | <write> | <write> | <read> | <control> | <error> | <step>; <step>
    """),
    "write": choices("""
        UPDATE t SET v = v + 1 WHERE id = <id> | UPDATE t SET v = v + 2 RETURNING id, v
        INSERT INTO t VALUES (<id>, 5) | DELETE FROM t WHERE id = <id>
        INSERT INTO t VALUES (<id>, 6) ON CONFLICT (id) DO UPDATE SET v = t.v + 1
        SELECT v FROM t WHERE id = <id> FOR UPDATE
    """),
    "id": list("1123"),
    "read": choices("SELECT * FROM t | SELECT sum(v) FROM t"),
    "begin": choices("""
        BEGIN | BEGIN | START TRANSACTION | BEGIN ISOLATION LEVEL REPEATABLE READ
        BEGIN ISOLATION LEVEL SERIALIZABLE
        BEGIN READ ONLY | BEGIN WORK ISOLATION LEVEL READ COMMITTED, READ WRITE
    """),
    "control": choices("""
        <begin> | COMMIT | ROLLBACK | END | SAVEPOINT <name> | SAVEPOINT <name>
        ROLLBACK TO <name> | RELEASE <name>
        DEALLOCATE ALL | SET TRANSACTION ISOLATION LEVEL REPEATABLE READ
    """),
    "name": ["a", "a", "b"],
    "error": choices("""
        SELEC 1 | SELECT * FROM absent | SELECT absent FROM t | SELECT 'x'::int
        UPDATE t SET v = 100 | INSERT INTO t VALUES (9, NULL)
        INSERT INTO t VALUES (8, 1), (8, 2)
    """),
}
