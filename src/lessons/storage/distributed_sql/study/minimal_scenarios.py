"""Runs of the minimal module, and their invariants."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from lessons.check import Delivers, Sweep, invariant, variant
from lessons.minimal.distributed_sql import (
    SHARDS,
    Account,
    Outcome,
    Pairs,
    Shard,
    Transaction,
    encode,
    shard_of,
)
from lessons.minimal.isolation import Oracle
from lessons.node import Node, TimedOut
from lessons.sim import Constant, Link, LogNormal, Simulation, State, script

OWNERS = {1: "alice", 2: "bob", 3: "bob", 4: "carol"}
TOTAL = 400
LATENCY = 0.01
CONSTANT_LATENCY = Link(Constant(LATENCY))
INITIAL: Pairs = {
    key: value
    for number, owner in OWNERS.items()
    for key, value in encode(number, Account(owner, 100)).items()
}
#: A transfer sends its prepares at 0.06 s, and proposes its commit at 0.10 s.
TRANSFER = "0 n1 transfer 1 3"
AFTER_COMMIT_POINT = f"{TRANSFER}; 0.1 n2 audit; 0.115 crash n1"
BEFORE_COMMIT_POINT = f"{TRANSFER}; 0.085 crash n1; 0.1 n2 audit"
LONG_PAUSE = f"{TRANSFER}; 0.095 pause n1; 0.2 resume n1"


class WatchedShard(Shard):
    """A shard that shows its data, and how it ended each prepared transaction."""

    watched = ("latest", "prepared", "records", "ended")

    def start(self) -> None:
        self.ended: dict[int, int | None] = {}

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

    watched = ("task", "answer")
    transaction_class = Transaction
    task = ""
    answer = ""

    async def run(
        self, task: str, work: Callable[[Transaction], Awaitable[str | None]]
    ) -> None:
        """Run a transaction, and show its result or else its outcome."""
        self.task = task
        self.answer = "waiting"
        tx = self.transaction_class(self)
        try:
            await tx.begin()
            result = await work(tx)
            outcome = "committed" if await tx.commit() else "aborted"
            self.answer = result or outcome
        except TimedOut:
            self.answer = "timed out"

    async def ask_transfer(self, source: int, target: int) -> None:
        """Move 10 from one account to another."""

        async def work(tx: Transaction) -> None:
            await tx.update(source, add=-10)
            await tx.update(target, add=10)

        await self.run("Alice's transfer", work)

    async def ask_give(self, number: int, owner: str) -> None:
        """Change the owner of an account."""
        await self.run("Alice's update", lambda tx: tx.update(number, owner=owner))

    async def ask_audit(self) -> None:
        """Add up all the balances."""

        async def work(tx: Transaction) -> str:
            return f"sum {await tx.total()}"

        await self.run("Carol's audit", work)

    async def ask_find(self, owner: str) -> None:
        """List the accounts of an owner, using the index."""

        async def work(tx: Transaction) -> str:
            return ", ".join(map(str, await tx.owned_by(owner))) or "none"

        await self.run("Carol's search", work)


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
        if key.startswith("accounts/"):
            expected |= encode(int(key.removeprefix("accounts/")), value)
    wrong = sorted(stored.keys() ^ expected.keys())
    return f"the index and the table disagree about {wrong[0]}" if wrong else None


@invariant("An audit finds the total unchanged.", cite="Berenson 1995, A5A")
def TotalIsConstant(state: State) -> str | None:
    """Compare each audit with the initial total."""
    for server in state.watching("answer"):
        if server.answer.startswith("sum ") and server.answer != f"sum {TOTAL}":
            return f"{server.name} finds the {server.answer} instead of {TOTAL}"
    return None


def NothingStaysPrepared(sim: Simulation) -> list[str]:
    """In the end, no shard is waiting for an outcome."""
    return [
        f"{shard.name} still holds the writes of T{start}"
        for shard in sim.state.watching("prepared")
        for start in shard.prepared
    ]


def bank(
    design: type[Any] = Shard, seed: int | str = 1, link: Link = CONSTANT_LATENCY
) -> Simulation:
    """Return three shards and two SQL servers, with a shard or transaction design."""
    is_shard = issubclass(design, Shard)
    shard = variant(design if is_shard else Shard, "Shard", mixins=[WatchedShard])
    server = BankServer if is_shard else variant(BankServer, transaction_class=design)
    invariants = (CommitsAreAtomic, IndexMatchesTable, TotalIsConstant)
    sim = Simulation(seed, network=link, invariants=invariants)
    sim.add("oracle", Oracle)
    for name in SHARDS:
        pairs = {key: value for key, value in INITIAL.items() if shard_of(key) == name}
        sim.add(name, shard, pairs=pairs)
    sim.add(["n1", "n2"], server)
    return sim


def scripted(text: str, design: type[Any] = Shard) -> Simulation:
    """Plan the requests and faults of a script."""
    sim = bank(design)
    sim.apply(script(text))
    return sim


def random_run(seed: int | str, design: type[Any] = Shard) -> Simulation:
    """Run random transactions with lost messages, a pause, and a crash for good."""
    sim = bank(design, seed, Link(LogNormal(0.007, 0.5), loss=0.02))
    rng = sim.world.rng_for("workload")
    for _ in range(12):
        one, other = rng.sample(sorted(OWNERS), 2)
        owner = OWNERS[other]
        requests = [f"transfer {one} {other}", f"give {one} {owner}", "audit"]
        server = rng.choice(["n1", "n2"])
        sim.apply(script(f"{rng.random():.3f} {server} {rng.choice(requests)}"))
    paused = rng.random()
    sim.at(paused).pause("n2")
    sim.at(paused + 0.2 * rng.random()).resume("n2")
    sim.at(rng.random()).crash("n1")
    return sim


MINIMAL_SWEEP = Sweep(random_run, 4.0, NothingStaysPrepared, work=Delivers("Outcome"))
