"""Distributed SQL and PostgreSQL under pgbench."""

from __future__ import annotations

from functools import partial

from benchmarks.report import Report
from benchmarks.services.harness import compare, reported_rate, served
from benchmarks.storage.sql_cluster import TABLES
from benchmarks.timing import machine_load
from lessons.ports import LOOPBACK
from lessons.real import postgres
from lessons.real.binaries import Binary
from lessons.serve import USER

PGBENCH = Binary("pgbench", "pgbench", "LESSONS_PGBENCH")
# The built-in scripts assume 100,000 accounts, which would take minutes to load.
POINT_READ = r"""
\set account random(1, :rows)
SELECT balance FROM accounts WHERE id = :account;
"""
TPC_B = r"""
\set account random(1, :rows)
\set teller random(0, 9)
\set delta random(1, 5000)
BEGIN;
UPDATE accounts SET balance = balance + :delta WHERE id = :account;
SELECT balance FROM accounts WHERE id = :account;
UPDATE tellers SET balance = balance + :delta WHERE id = :teller;
UPDATE branches SET balance = balance + :delta WHERE id = 0;
INSERT INTO history VALUES (:account, :delta, CURRENT_TIMESTAMP);
END;
"""


def measure(
    repetitions: int, long: bool, rows: int = 1000, transactions: int = 50
) -> Report:
    program = str(PGBENCH.find())
    settings = {"fsync": "on", "default_transaction_isolation": "serializable"}
    with postgres(**settings) as real, served("distributed_sql") as ours:

        def rate(script: str, clients: int, count: int, port: int) -> float:
            options = f"-h {LOOPBACK} -p {port} -U {USER} -n -M prepared -f - "
            options += f"-D rows={rows} -c {clients} -t {count} postgres"
            command = [program, *options.split()]
            pattern = r"tps = ([\d.]+)"
            return reported_rate(command, pattern, script, PGPASSWORD=real.password)

        fill = f"INSERT INTO accounts SELECT n, 0 FROM generate_series(1, {rows}) n"
        for port in (ours, real.port):
            with real.connect(port=port, autocommit=True) as connection:
                for text in (*TABLES, fill):
                    connection.execute(text)
        workloads = {
            "point read, 1 client": partial(rate, POINT_READ, 1, 8 * transactions),
            "point read, 4 clients": partial(rate, POINT_READ, 4, 4 * transactions),
            "TPC-B, 1 client": partial(rate, TPC_B, 1, transactions),
        }
        table, ratios = compare(workloads, ours, real.port, "PostgreSQL", repetitions)
    return Report(
        name="pgbench",
        title="distributed SQL through its adapter",
        workload=(
            f"pgbench runs prepared, serializable transactions on {rows:,} accounts. "
            "Both databases sync their commits. " + machine_load()
        ),
        unit="transactions per second of elapsed time",
        rows=table,
        ratios=ratios,
        conclusion=(
            "Our adapter and eight servers share one machine, and store three copies "
            "of each row. PostgreSQL is a single unreplicated server."
        ),
        repetitions=repetitions,
    )
