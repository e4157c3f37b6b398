"""Runs of the minimal module, and their invariants."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterator
from math import inf
from random import Random
from typing import Any, ClassVar

from lessons.check import Delivers, Sweep, invariant, log_uniform, variant
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.minimal.distributed_sql import (
    SHARDS,
    Account,
    Outcome,
    Pairs,
    Shard,
    Transaction,
    encode,
    row_key,
    shard_of,
)
from lessons.minimal.isolation import Oracle
from lessons.node import Node, TimedOut
from lessons.sim import Constant, Link, LogNormal, Simulation, State, observer, script

OWNERS = {1: "alice", 2: "bob", 3: "bob", 4: "carol"}
TOTAL = 400
LATENCY = 0.01
LONGEST_OUTAGE = 60.0  # Seconds.
PATIENCE = 15.0  # Seconds for which a check waits for progress.
CONSTANT_LATENCY = Link(Constant(LATENCY))
INITIAL: Pairs = {
    key: value
    for number, owner in OWNERS.items()
    for key, value in encode(number, Account(owner, 100)).items()
}
#: Random runs also have an account whose number and balance are 0.
ACCOUNTS = {0: Account("bob", 0)} | {n: Account(OWNERS[n], 100) for n in OWNERS}
#: A transfer sends its prepares at 0.06 s, and proposes its commit at 0.10 s.
TRANSFER = "0 n1 transfer 1 3"
AFTER_COMMIT_POINT = f"{TRANSFER}; 0.1 n2 audit; 0.115 crash n1"
BEFORE_COMMIT_POINT = f"{TRANSFER}; 0.085 crash n1; 0.1 n2 audit"
LONG_PAUSE = f"{TRANSFER}; 0.095 pause n1; 0.2 resume n1"


#: The name and the arguments of a request, such as ("transfer", 1, 3).
Request = tuple[Any, ...]


@observer
class WatchedShard(Shard):
    """A shard that shows its data, and how it ended each prepared transaction."""

    watched = ("latest", "prepared", "records", "ended")

    def start(self) -> None:
        self.ended: dict[int, int | None] = {}
        super().start()

    @property
    def latest(self) -> Pairs:
        """The newest committed value of each key that has not been deleted."""
        newest = {key: each[max(each)] for key, each in sorted(self.versions.items())}
        return {key: value for key, value in newest.items() if value is not None}

    def on_outcome(self, sender: str, outcome: Outcome) -> None:
        if outcome.start in self.prepared:
            self.ended[outcome.start] = outcome.commit_time
        super().on_outcome(sender, outcome)


class BankServer(Node):
    """A SQL server that runs one of four transactions on request."""

    watched: ClassVar[tuple[str, ...]] = ("task", "answer")
    transaction_class = Transaction
    task = ""
    answer = ""

    def start(self) -> None:
        # Both are indexed by the transaction's start timestamp.
        self.requests: dict[int, Request] = {}
        self.answers: dict[int, str] = {}

    async def run(
        self,
        task: str,
        request: Request,
        work: Callable[[Transaction], Awaitable[str | None]],
    ) -> None:
        """Run a transaction, and show its result or else its outcome."""
        self.task = task
        self.answer = "waiting"
        tx = self.transaction_class(self)
        try:
            await tx.begin()
            self.requests[tx.start] = request
            result = await work(tx)
            outcome = "committed" if await tx.commit() else "aborted"
            self.answer = self.answers[tx.start] = result or outcome
        except TimedOut:
            self.answer = "timed out"

    async def ask_transfer(self, source: int, target: int) -> None:
        """Move 10 from one account to another."""

        async def work(tx: Transaction) -> None:
            await tx.update(source, add=-10)
            await tx.update(target, add=10)

        await self.run("Alice's transfer", ("transfer", source, target), work)

    async def ask_give(self, number: int, owner: str) -> None:
        """Change the owner of an account."""
        await self.run(
            "Alice's update",
            ("give", number, owner),
            lambda tx: tx.update(number, owner=owner),
        )

    async def ask_audit(self) -> None:
        """Add up all the balances."""

        async def work(tx: Transaction) -> str:
            return f"sum {await tx.total()}"

        await self.run("Carol's audit", ("audit",), work)

    async def ask_find(self, owner: str) -> None:
        """List the accounts of an owner, using the index."""

        async def work(tx: Transaction) -> str:
            return ", ".join(map(str, await tx.owned_by(owner))) or "none"

        await self.run("Carol's search", ("find", owner), work)


class AuditedServer(BankServer):
    """Shows all of its transactions, so that checks can read them after a crash."""

    watched = (*BankServer.watched, "requests", "answers")

    async def ask_sell(self, number: int, seller: int, owner: str) -> None:
        """Move 10 and change an owner, which may involve all three shards."""

        async def work(tx: Transaction) -> None:
            await tx.update(number, add=-10, owner=owner)
            await tx.update(seller, add=10)

        await self.run("Alice's sale", ("sell", number, seller, owner), work)


@invariant("All shards end a transaction in the same way.", cite="Gray 1978")
def CommitsAreAtomic(state: State) -> str | None:
    """Compare the outcomes that the shards have applied or recorded."""
    first_seen: dict[int, tuple[str, str]] = {}
    for shard in state.watching("ended"):
        for start, time in [*shard.ended.items(), *shard.records.items()]:
            outcome = "aborted" if time is None else f"committed at {time}"
            name, first = first_seen.setdefault(start, (shard.name, outcome))
            if outcome != first and name == shard.name:
                return (
                    f"T{start} {first} on {name}, whose record says that it {outcome}"
                )
            if outcome != first:
                return f"T{start} {first} on {name}, but {outcome} on {shard.name}"
    return None


@invariant("Whenever nothing is prepared, the index lists exactly the table's rows.")
def IndexMatchesTable(state: State) -> str | None:
    """Compare the stored keys with those that the rows should have."""
    shards = state.watching("latest")
    if len(shards) < len(SHARDS) or any(shard.prepared for shard in shards):
        return None
    stored = {key: value for shard in shards for key, value in shard.latest.items()}
    expected: Pairs = {}
    for key, value in stored.items():
        if isinstance(value, Account):
            expected |= encode(int(key.rpartition("/")[2]), value)
    wrong = sorted(stored.keys() ^ expected.keys())
    return f"the index and the table disagree about {wrong[0]}" if wrong else None


@invariant("An audit finds the total unchanged.", cite="Berenson 1995, A5A")
def TotalIsConstant(state: State) -> str | None:
    """Compare each audit with the initial total."""
    for server in state.watching("answer"):
        if server.answer.startswith("sum ") and server.answer != f"sum {TOTAL}":
            return f"{server.name} finds the {server.answer} instead of {TOTAL}"
    return None


def transactions(sim: Simulation) -> Iterator[tuple[int, Request, str | None]]:
    """Yield the start, the request and any answer of each audited transaction."""
    for server in (sim.state["n1"], sim.state["n2"]):
        for start, request in server.requests.items():
            yield start, request, server.answers.get(start)


def commit_times(sim: Simulation) -> dict[int, int]:
    """Return the commit timestamp of each transaction that a shard has committed."""
    shards = sim.state.watching("ended")
    outcomes = [each for shard in shards for each in shard.ended.items()]
    return {start: time for start, time in outcomes if time is not None}


def accounts_at(sim: Simulation, time: float) -> dict[int, Account]:
    """Run the transactions that had committed by a timestamp, one after another."""
    requests = {start: request for start, request, _ in transactions(sim)}
    owners = {number: account.owner for number, account in ACCOUNTS.items()}
    balances = {number: account.balance for number, account in ACCOUNTS.items()}
    commits = [(at, start) for start, at in commit_times(sim).items() if at <= time]
    for _, start in sorted(commits):
        match requests[start]:
            case ("transfer", source, target):
                balances[source] -= 10
                balances[target] += 10
            case ("give", number, owner):
                owners[number] = owner
            case ("sell", number, seller, owner):
                owners[number] = owner
                balances[number] -= 10
                balances[seller] += 10
    return {number: Account(owners[number], balances[number]) for number in ACCOUNTS}


@invariant("The answers and the rows reflect exactly the committed transactions.")
def ResultsMatchCommits(sim: Simulation) -> Iterator[str]:
    """Compare with a serial run, since no writer here reads a row that it leaves."""
    finish_plan(sim, settle=1.0)
    committed = commit_times(sim)
    for start, request, answer in transactions(sim):
        match request:
            case ("find", owner):
                snapshot = accounts_at(sim, start).items()
                owned = [str(number) for number, row in snapshot if row.owner == owner]
                expected = ", ".join(owned) or "none"
            case ("transfer" | "sell", source, target, *_) if source != target:
                expected = "committed" if start in committed else "aborted"
            case _:
                continue
        if answer not in (None, expected):
            task = " ".join(map(str, request))
            yield f"T{start} ({task}) reports “{answer}” instead of “{expected}”"
    if not still_prepared(sim):
        for number, account in accounts_at(sim, inf).items():
            key = row_key(number)
            if (stored := sim.state[shard_of(key)].latest.get(key)) != account:
                yield f"{key} holds {stored}, but the commits should leave {account}"


def TransactionsSucceed(sim: Simulation) -> Iterator[str]:
    """A transaction succeeds if it meets no conflict, fault or long delay."""
    for start, (name, *_), answer in transactions(sim):
        if answer in (None, "aborted"):
            yield f"T{start} ({name}) has {answer or 'no result'}"


def NothingStaysPrepared(sim: Simulation) -> list[str]:
    """In the end, no shard is waiting for an outcome."""
    eventually(
        sim, lambda: not still_prepared(sim), within=PATIENCE + sim.now, every=1.0
    )
    return still_prepared(sim)


def still_prepared(sim: Simulation) -> list[str]:
    """Describe the transactions for whose outcome a shard is now waiting."""
    return [
        f"{shard.name} still holds the writes of T{start}"
        for shard in sim.state.watching("prepared")
        for start in shard.prepared
    ]


def bank(
    design: type[Any] = Shard,
    seed: int | str = 1,
    link: Link = CONSTANT_LATENCY,
    server: type[BankServer] = BankServer,
) -> Simulation:
    """Return three shards and two SQL servers, with a shard or transaction design."""
    is_shard = issubclass(design, Shard)
    shard = variant(design if is_shard else Shard, "Shard", mixins=[WatchedShard])
    server = server if is_shard else variant(server, transaction_class=design)
    invariants = (CommitsAreAtomic, IndexMatchesTable, TotalIsConstant)
    sim = Simulation(seed, network=link, invariants=invariants)
    sim.add("oracle", Oracle)
    initial = INITIAL
    if issubclass(server, AuditedServer):
        initial = encode(0, ACCOUNTS[0]) | INITIAL
    for name in SHARDS:
        pairs = {key: value for key, value in initial.items() if shard_of(key) == name}
        sim.add(name, shard, pairs=pairs)
    sim.add(["n1", "n2"], server)
    return sim


def scripted(text: str, design: type[Any] = Shard) -> Simulation:
    """Plan the requests and faults of a script."""
    sim = bank(design)
    sim.apply(script(text))
    return sim


def random_requests(rng: Random) -> tuple[str, str]:
    """Return a transaction that writes, and one that reads."""
    one, other = rng.choices(sorted(ACCOUNTS), k=2)
    owner = rng.choice(["alice", "bob", "bobby"])  # One name is a prefix of another.
    write = rng.choice(
        [
            f"transfer {one} {other}",
            f"give {one} {owner}",
            f"sell {one} {other} {owner}",
        ]
    )
    return write, rng.choice(["audit", f"find {owner}", "find bob"])


def random_run(seed: int | str, design: type[Any] = Shard) -> Simulation:
    """Run random transactions with lost messages, outages, and a crash for good."""
    rng = Random(seed)
    link = Link(LogNormal(0.007, rng.choice((0.5, 1.0))), loss=0.02)
    sim = bank(design, seed, link, AuditedServer)
    period = log_uniform(rng, 0.3, 1.5)
    for _ in range(rng.randint(3, 12)):
        time = rng.uniform(0, period)
        for request in random_requests(rng):
            sim.apply(script(f"{time:.3f} {rng.choice(['n1', 'n2'])} {request}"))
            time += 0.1 * rng.random()
    writes = [a for a in sim.planned if a.args["operation"] not in ("audit", "find")]
    # Each fault strikes while a transaction is likely to be committing.
    for fault in rng.sample(("pause", "crash", "isolate"), rng.randint(1, 3)):
        write = rng.choice(writes)
        server = write.args["client"]
        start = write.at + rng.uniform(0.04, 0.12)
        end = start + log_uniform(rng, 0.1, LONGEST_OUTAGE)
        if fault == "pause":
            sim.at(start).pause(server)
            sim.at(end).resume(server)
        elif fault == "crash":
            sim.at(start).crash(server)
        else:
            sim.at(start).isolate(rng.choice(SHARDS))
            sim.at(end).heal()
    return sim


def calm_run(seed: int | str) -> Simulation:
    """Run one writer at a time, without faults, and a reader during each commit."""
    rng = Random(seed)
    sim = bank(seed=seed, server=AuditedServer)
    for second in range(6):
        write, read = random_requests(rng)
        later = second + 0.1 * rng.random()
        sim.apply(script(f"{second} n1 {write}; {later:.3f} n2 {read}"))
    return sim


MINIMAL_SWEEP = Sweep(
    random_run,
    4.0,
    (ResultsMatchCommits, NothingStaysPrepared),
    work=Delivers("Prepare"),
    asynchronous=True,
)
CALM_SWEEP = Sweep(
    calm_run, 7.0, (ResultsMatchCommits, TransactionsSucceed), work=Delivers("Outcome")
)
