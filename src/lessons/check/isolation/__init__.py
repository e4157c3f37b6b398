"""Find isolation anomalies in a history of transactions, in the style of Elle.

In this history each transaction reads the list that the other appends to, and neither
sees the other's write:

>>> from lessons.check.isolation import AppendStep, ReadStep, TxnRecord, check_isolation
>>> history = [
...     TxnRecord("T1", [ReadStep("x", []), AppendStep("y", 1)]),
...     TxnRecord("T2", [ReadStep("y", []), AppendStep("x", 1)]),
... ]
>>> result = check_isolation(history)
>>> result.anomalies[0].title
'G2-item (write skew)'
>>> result.strongest
('snapshot isolation',)

Transactions append to lists, write registers and read both. The checker infers
dependencies between transactions from the results of their reads (Kingsbury and Alvaro
2020), and searches for the cycles that Adya (1999) uses to define isolation levels. Use
``check_isolation(transactions(trace.history()))`` for a simulation, and
``read_history(path).check()`` or ``lessons isolation FILE`` for a file.
"""

from lessons.check.isolation.anomalies import Anomaly
from lessons.check.isolation.checker import check_isolation
from lessons.check.isolation.edges import Edge, EdgeRule
from lessons.check.isolation.export import dependency_graph, step_records
from lessons.check.isolation.from_client_history import transactions
from lessons.check.isolation.history import (
    UNSEEN,
    AppendStep,
    BadHistory,
    ReadStep,
    TxnRecord,
    WriteStep,
)
from lessons.check.isolation.json_format import (
    HistoryFile,
    Unreadable,
    history_lines,
    parse_history,
    read_history,
)
from lessons.check.isolation.levels import LEVELS, Level
from lessons.check.isolation.verdict import IsolationResult

__all__ = [
    "LEVELS",
    "UNSEEN",
    "Anomaly",
    "AppendStep",
    "BadHistory",
    "Edge",
    "EdgeRule",
    "HistoryFile",
    "IsolationResult",
    "Level",
    "ReadStep",
    "TxnRecord",
    "Unreadable",
    "WriteStep",
    "check_isolation",
    "dependency_graph",
    "history_lines",
    "parse_history",
    "read_history",
    "step_records",
    "transactions",
]
