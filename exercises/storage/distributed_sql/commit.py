"""Commit a transaction.

Follow the rule *SQL server*, and return whether the transaction has committed. One
without writes always commits. You may leave a `TimedOut` to your caller.

- `self.start` is the snapshot's timestamp, and `await self.timestamp()` gets a new one.
- `self.writes` maps keys to values, and `shard_of(key)` names a key's shard. Sort the
  shards, so that runs are repeatable.
- `await self.node.gather(shards, Prepare(start, writes, home), timeout=CALL_TIMEOUT)`
  returns a dictionary of each shard's vote, which has a field `yes`.
- `await self.decide(Propose(start, commit_time), home, others)` asks the home shard,
  tells the list of other shards, and returns whether the outcome is a commit. A
  `commit_time` of `None` proposes an abort.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.distributed_sql import (
    SHARDS,
    Account,
    Pairs,
    Shard,
    Transaction,
    row_key,
)
from lessons.minimal.isolation import Oracle
from lessons.node import Node
from lessons.sim import Constant, Link, Simulation

FUNCTION = ListingFunction("storage/distributed_sql", "Transaction.commit")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Any of the written shards can be the home shard. It has to vote too.",
    "Get the commit timestamp only after all shards hold the writes, or a later "
    "snapshot could miss them. Even then, the home shard may already have recorded an"
    " abort.",
]


async def commit(self) -> bool: ...


stub = commit
solution = FUNCTION.original()
BUGS = {
    "one yes is enough": FUNCTION.changed("if all(", "if any("),
    "does not prepare the home shard": FUNCTION.changed(
        "gather(shards", "gather(others"
    ),
    "aborts without writes": FUNCTION.changed("return True", "return False"),
}
SUBTLE_BUGS = {
    "commits at the snapshot's time": FUNCTION.changed(
        "await self.timestamp()", "self.start"
    ),
    "ignores the recorded outcome": FUNCTION.changed(
        "home, others)", "home, others) or bool(commit_time)"
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    writes = {row_key(n): Account("alice", rng.randrange(1000)) for n in (1, 4)}

    def expect(ours: Pairs, rivals: Pairs, commits: bool, given: str) -> None:
        sim = Simulation(1, network=Link(Constant(0.001)))
        sim.add(SHARDS, Shard, pairs={})
        sim.add("oracle", Oracle)
        sim.add("sql", Node)
        sim.run(until=0.01)
        node = sim.node("sql")
        tx = FUNCTION.class_with(attempt)(node)
        rival = Transaction(node)
        reader = Transaction(node)
        tx.writes.update(ours)
        rival.writes.update(rivals)
        for step in (tx.begin, rival.begin, rival.commit):
            sim.complete("sql", step())
        expect_equal(sim.complete("sql", tx.commit()), commits, given=given)
        sim.complete("sql", reader.begin())
        rows = sim.complete("sql", reader.scan("accounts/"))
        expect_equal(rows, ours if commits else rivals, given=f"the rows after {given}")

    def writes_to_two_shards_commit() -> None:
        expect(writes, {}, True, f"a transaction writes `{writes}`")

    def a_conflict_at_one_shard_aborts_all_writes() -> None:
        for key in writes:
            given = f"a transaction writes `{writes}`, but Bob commits `{key}` first"
            expect(writes, {key: Account("bob", 0)}, False, given)

    def a_transaction_without_writes_commits() -> None:
        expect({}, {}, True, "a transaction writes nothing")

    yield writes_to_two_shards_commit
    yield a_conflict_at_one_shard_aborts_all_writes
    yield a_transaction_without_writes_commits
