"""A SQL engine: a parser, a binder, a cost-based optimizer and an executor.

>>> from lessons.node import MemoryDisk
>>> from lessons.storage.sql_engine import Database
>>> from lessons.storage.storage_engine import Engine
>>> db = Database(Engine(MemoryDisk()))
>>> result = db.run("CREATE TABLE users (id INTEGER PRIMARY KEY, name TEXT)")
>>> result = db.run("INSERT INTO users VALUES (?, ?)", 1, "alice")
>>> db.run("SELECT name FROM users WHERE id = ?", 1).rows
(('alice',),)

A query passes through ``lexer``, ``parser`` (which builds an ``ast``), ``binder``
(which builds a ``plan``), ``optimizer`` and ``access_paths``, and finally ``executor``.
``execute_statement`` runs this pipeline on any storage, and ``condition`` compiles a
standalone predicate. The modules ``lexer``, ``ast``, ``tree`` and ``plan`` are public.
"""

from lessons.storage.sql_engine.database import Database
from lessons.storage.sql_engine.datatypes import DataType, Value, convert, type_of
from lessons.storage.sql_engine.errors import (
    CheckViolation,
    DataError,
    DuplicateTable,
    ForeignKeyViolation,
    NotNullViolation,
    NotSupported,
    SqlError,
    SqlSyntaxError,
    UndefinedColumn,
    UndefinedTable,
    UniqueViolation,
    as_sql_errors,
)
from lessons.storage.sql_engine.evaluator import condition
from lessons.storage.sql_engine.explain import explain_plan
from lessons.storage.sql_engine.functions import (
    Truth,
    aggregate,
    sql_and,
    sql_not,
    sql_or,
)
from lessons.storage.sql_engine.keycode import PREFIX_END, Row, decode_key, encode_key
from lessons.storage.sql_engine.parser import parse
from lessons.storage.sql_engine.plan import QueryPlan
from lessons.storage.sql_engine.planner import (
    RULES,
    bind_parameters,
    count_parameters,
    declare_parameters,
    plan_query,
)
from lessons.storage.sql_engine.result import Execution, SqlResult
from lessons.storage.sql_engine.scan import FETCH_PARTS, Fetch, Reader, run_fetch
from lessons.storage.sql_engine.schema import FIRST_TABLE_NUMBER, Schema, read_schema
from lessons.storage.sql_engine.statements import (
    Description,
    describe_statement,
    execute_statement,
)

__all__ = [
    "FETCH_PARTS",
    "FIRST_TABLE_NUMBER",
    "PREFIX_END",
    "RULES",
    "CheckViolation",
    "DataError",
    "DataType",
    "Database",
    "Description",
    "DuplicateTable",
    "Execution",
    "Fetch",
    "ForeignKeyViolation",
    "NotNullViolation",
    "NotSupported",
    "QueryPlan",
    "Reader",
    "Row",
    "Schema",
    "SqlError",
    "SqlResult",
    "SqlSyntaxError",
    "Truth",
    "UndefinedColumn",
    "UndefinedTable",
    "UniqueViolation",
    "Value",
    "aggregate",
    "as_sql_errors",
    "bind_parameters",
    "condition",
    "convert",
    "count_parameters",
    "declare_parameters",
    "decode_key",
    "describe_statement",
    "encode_key",
    "execute_statement",
    "explain_plan",
    "parse",
    "plan_query",
    "read_schema",
    "run_fetch",
    "sql_and",
    "sql_not",
    "sql_or",
    "type_of",
]
