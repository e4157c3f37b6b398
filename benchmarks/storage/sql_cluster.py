"""Distributed SQL on processes: a large table, and the cost of small transactions."""

from __future__ import annotations

import asyncio
import re
from collections.abc import Awaitable, Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from benchmarks.report import Report, Row, rounded
from benchmarks.timing import machine_load
from lessons.net import ClusterDirectory, NodeServer, find
from lessons.net.processes import Processes, wait_until_all_ready
from lessons.node import Client
from lessons.real import Missing, postgres
from lessons.storage.distributed_sql import SqlClient

TABLES = (
    "CREATE TABLE accounts (id INTEGER PRIMARY KEY, balance INTEGER, filler TEXT)",
    "CREATE TABLE tellers (id INTEGER PRIMARY KEY, balance INTEGER)",
    "CREATE TABLE branches (id INTEGER PRIMARY KEY, balance INTEGER)",
    "CREATE TABLE history (account INTEGER, delta INTEGER, time TIMESTAMP)",
    "INSERT INTO tellers VALUES " + ", ".join(f"({key}, 0)" for key in range(10)),
    "INSERT INTO branches VALUES (0, 0)",
)
COPY = "COPY accounts FROM STDIN"
Statement = tuple[str, tuple[int, ...]]
#: Seconds of processor time, by the name of the work.
Costs = dict[str, float]
#: The same for each kind of server.
Breakdown = dict[str, Costs]
#: The kinds of server, by the first letter of their names.
ROLES = {"n": "SQL server", "s": "shards", "o": "oracle"}


def accounts(rows: int) -> Iterator[str]:
    """Yield the accounts in the text format of COPY."""
    return (f"{key}\t{key % 1000}\tcustomer {key}\n" for key in range(rows))


def point_read(rng: Random, rows: int) -> list[Statement]:
    """Return the statement of pgbench's select-only script."""
    return [("SELECT balance FROM accounts WHERE id = ?", (rng.randrange(rows),))]


def tpc_b(rng: Random, rows: int) -> list[Statement]:
    """Return the statements of a transaction like pgbench's default one."""
    account = rng.randrange(rows)
    delta = rng.randrange(1, 5000)
    add = "UPDATE {} SET balance = balance + ? WHERE id = ?"
    return [
        ("BEGIN", ()),
        (add.format("accounts"), (delta, account)),
        ("SELECT balance FROM accounts WHERE id = ?", (account,)),
        (add.format("tellers"), (delta, rng.randrange(10))),
        (add.format("branches"), (delta, 0)),
        ("INSERT INTO history VALUES (?, ?, CURRENT_TIMESTAMP)", (account, delta)),
        ("END", ()),
    ]


def workloads(rows: int, transactions: int) -> dict[str, list[Statement]]:
    """Return the same statements for both databases."""
    rng = Random(1)
    scripts = {"point read": point_read, "TPC-B": tpc_b}
    return {
        name: [each for _ in range(transactions) for each in script(rng, rows)]
        for name, script in scripts.items()
    }


def processor_seconds(pids: Iterable[int]) -> float:
    """Return the processor time of some running processes. This needs Linux."""
    paths = [Path(f"/proc/{pid}/schedstat") for pid in pids]
    return sum(int(path.read_text(encoding="utf8").split()[0]) for path in paths) / 1e9


async def exercise(
    db: SqlClient, pids: dict[str, list[int]], rows: int, transactions: int
) -> Breakdown:
    """Run every phase on our database, and return the processor time of each."""
    costs: Breakdown = {}
    session = await db.connect()

    async def timed(name: str, work: Callable[[], Awaitable[object]]) -> None:
        started = {role: processor_seconds(pids[role]) for role in pids}
        await work()
        # A read waits until the shards have applied the commit. On a busy machine that
        # can take so long that the client has to retry.
        await db.run("SELECT count(*) FROM branches")
        costs[name] = {
            role: processor_seconds(pids[role]) - started[role] for role in pids
        }

    async def run_all(statements: list[Statement]) -> None:
        for text, values in statements:
            await session.run(text, *values)

    async def expect(count: int, text: str) -> None:
        if (await session.run(text)).count != count:
            raise RuntimeError(f"{text} did not return {count} rows")

    async def load() -> None:
        await session.copy_from(COPY, accounts(rows))
        await expect(1, "SELECT id FROM accounts ORDER BY id LIMIT 1")

    async def index() -> None:
        await session.run("CREATE INDEX by_filler ON accounts (filler)")
        await expect(1, "SELECT id FROM accounts WHERE filler = 'customer 0'")

    await run_all([(text, ()) for text in TABLES])
    await timed("load", load)
    await timed("scan", partial(expect, rows, "SELECT * FROM accounts"))
    for name, statements in workloads(rows, transactions).items():
        await timed(name, partial(run_all, statements))
    await timed("index", index)
    await timed("drop", partial(session.run, "DROP TABLE accounts"))
    return costs


def peak_memory(pid: int) -> float:
    """Return a process's peak resident memory in MiB. This needs Linux."""
    status = Path(f"/proc/{pid}/status").read_text(encoding="utf8")
    (kibibytes,) = re.findall(r"VmHWM:\s*(\d+)", status)
    return int(kibibytes) / 1024


async def ours(path: Path, rows: int, transactions: int) -> tuple[Breakdown, float]:
    """Return the costs on our cluster, and its largest server's peak memory in MiB."""
    chapter = "distributed_sql"
    directory = ClusterDirectory.make(path, chapter, find(chapter).servers())
    costs: Breakdown = {}
    with Processes(directory) as processes:
        processes.start_all()
        await wait_until_all_ready(directory)
        pids: dict[str, list[int]] = {role: [] for role in ROLES.values()}
        for name, server in processes.running.items():
            pids[ROLES[name[0]]].append(server.pid)

        class Alice(Client):
            async def session(self) -> None:
                db = SqlClient(self, ["n1"], timeout=10.0, total_timeout=600.0)
                await db.run("SELECT 1")  # Retried until the oracle has a leader.
                costs.update(await exercise(db, pids, rows, transactions))

        client = NodeServer(directory.setup("alice"), Alice)
        await client.start()
        try:
            while client.busy and not client.ended.done():
                await asyncio.sleep(0.05)
            if client.ended.done():
                client.ended.result()  # Raises the client's error.
        finally:
            await client.stop()
        return costs, max(peak_memory(each.pid) for each in processes.running.values())


def theirs(rows: int, transactions: int) -> Costs:
    """Return the processor time of a PostgreSQL backend for the small transactions."""
    costs: Costs = {}
    with postgres(fsync="on") as server, server.connect(autocommit=True) as connection:
        for text in TABLES:
            connection.execute(text)
        with connection.cursor().copy(COPY) as copy:
            copy.write("".join(accounts(rows)))
        connection.execute("SET default_transaction_isolation = serializable")
        pids = [connection.info.backend_pid]
        for name, statements in workloads(rows, transactions).items():
            started = processor_seconds(pids)
            for text, values in statements:
                connection.execute(text.replace("?", "%s"), values, prepare=False)
            costs[name] = processor_seconds(pids) - started
    return costs


CONCLUSION = (
    "A point read takes round trips to the SQL server, the oracle and a shard. A TPC-B "
    "transaction also locks each row, and replicates two records per shard to three "
    "disks. The time is spread over these messages, their encoding and the plans, and "
    "includes heartbeats. PostgreSQL sends no internal messages."
)


def measure(
    repetitions: int, long: bool, rows: int = 100_000, transactions: int = 300
) -> Report:
    with TemporaryDirectory() as directory:
        path = Path(directory, "cluster")
        breakdown, peak = asyncio.run(ours(path, rows, transactions))
    costs = {name: sum(by_role.values()) for name, by_role in breakdown.items()}
    skipped = {}
    try:
        peer = theirs(rows, transactions)
    except Missing as missing:
        peer = {}
        skipped["PostgreSQL"] = str(missing)
    table: list[Row] = [
        {
            "work": name,
            "ours": rounded(seconds),
            **{role: rounded(part) for role, part in breakdown[name].items()},
            "PostgreSQL": rounded(peer[name]) if name in peer else "",
        }
        for name, seconds in costs.items()
    ]
    notes = [CONCLUSION, f"Our largest server peaked at {rounded(peak)} MiB."]
    for name, seconds in peer.items():
        ratio = rounded(costs[name] / seconds)
        notes.append(f"Our {name} costs {ratio} times as much as PostgreSQL's.")
    return Report(
        name="sql_cluster",
        title="distributed SQL on processes",
        workload=(
            f"One client loads, scans, indexes and drops {rows:,} rows, and runs "
            f"{transactions} point reads and {transactions} TPC-B transactions. Ours "
            "has three oracle replicas, two shards with three replicas each, and one "
            "SQL server. PostgreSQL is a single unreplicated server. " + machine_load()
        ),
        unit="seconds of the servers' processor time",
        rows=table,
        skipped=skipped,
        conclusion=" ".join(notes),
        repetitions=1,
    )
