"""Clients that record what their transactions read and wrote."""

from collections.abc import Iterable
from typing import Any

from lessons.check import log_uniform
from lessons.minimal.isolation import Aborted, Rows, Transaction
from lessons.node import Client, message

INITIAL = {1: 100, 2: 100}
CLIENTS = ("alice", "bob", "carol")


@message
class Step:
    """A "read" of a range and its result, or a "write" and its row."""

    kind: str
    low: int
    high: int
    rows: Rows


@message
class Committed:
    """A committed transaction, as its client saw it."""

    client: str
    time: int
    steps: tuple[Step, ...]


class Customer(Client):
    """Runs one transaction at a time. The first read or write begins it."""

    watched = ("status", "steps", "answer", "committed")

    def __init__(self, protocol: type[Transaction] = Transaction) -> None:
        self.protocol = protocol

    def start(self) -> None:
        """Start without a transaction."""
        self.tx: Transaction | None = None
        self.status = "idle"
        self.steps: tuple[Step, ...] = ()
        self.answer = ""
        self.committed: tuple[Committed, ...] = ()
        super().start()

    async def transaction(self) -> Transaction:
        """Return the open transaction, or begin one."""
        if self.tx is None:
            tx = self.protocol(self)
            await tx.begin()
            self.tx = tx
            self.steps = ()
            self.answer = ""
            self.status = f"began at {tx.start}"
        return self.tx

    async def read(self, low: int, high: int) -> Rows:
        """Read a range, and record the result."""
        tx = await self.transaction()
        rows = await tx.read(low, high)
        self.steps += (Step("read", low, high, rows),)
        return rows

    async def write(self, key: int, value: int) -> None:
        """Set the balance of an account, or create the account."""
        tx = await self.transaction()
        await tx.write(key, value)
        self.steps += (Step("write", key, key, {key: value}),)

    async def commit(self) -> None:
        """Try to commit."""
        tx = await self.transaction()
        steps = self.steps
        self.tx = None
        time = await tx.commit()
        if time is None:
            self.status = "aborted"
        else:
            self.status = f"committed at {time}"
            self.committed += (Committed(self.name, time, steps),)

    def forget_aborted(self) -> None:
        """Record that the open transaction has aborted."""
        self.tx = None
        self.status = "aborted"


class Teller(Customer):
    """Also runs whole transfers and audits."""

    async def ask_transfer(self, amount: int = 10) -> None:
        """Move money from account 1 to account 2."""
        rows = await self.read(1, 2)
        await self.write(1, rows[1] - amount)
        await self.write(2, rows[2] + amount)
        await self.commit()

    async def ask_audit(self) -> None:
        """Add up both balances."""
        rows = await self.read(1, 2)
        self.answer = f"sum {sum(rows.values())}"
        await self.commit()


class RandomTeller(Teller):
    """Runs two random transactions. Keys 3 and 4 do not exist at first."""

    transactions = 2

    async def session(self) -> None:
        """Run the transactions, without retrying one that aborts."""
        for _ in range(self.transactions):
            await self.sleep(self.rng.uniform(0, 0.1))
            try:
                await self.random_transaction()
            except Aborted:
                self.forget_aborted()

    async def random_transaction(self) -> None:
        """Transfer, audit, or write a key after reading a range."""
        kind = self.rng.choice(["transfer", "audit", "insert", "insert"])
        if kind == "transfer":
            await self.ask_transfer()
        elif kind == "audit":
            await self.ask_audit()
        else:
            await self.read(*sorted(self.rng.choices(range(1, 5), k=2)))
            await self.write(self.rng.choice([3, 4]), self.rng.randrange(1000))
            await self.commit()


class RandomCustomer(RandomTeller):
    """Mixes reads and writes freely, including blind writes and reads of its own."""

    lowest_key = 1
    highest_key = 3
    max_steps = 3
    read_share = 0.5
    slowness = 0.0  # The most seconds after each step, and before an outcome is sent.

    def broadcast(self, message: Any, to: Iterable[str] | None = None) -> None:
        """Let each shard learn an outcome at a different time."""
        for name in self.peers if to is None else to:
            self.after(self.rng.uniform(0, self.slowness), self.send, name, message)

    async def random_transaction(self) -> None:
        """Take a few steps. Some of them empty an account."""
        for _ in range(self.rng.randint(1, self.max_steps)):
            keys = self.rng.choices(range(self.lowest_key, self.highest_key + 1), k=2)
            if self.rng.random() < self.read_share:
                await self.read(*sorted(keys))
            else:
                await self.write(keys[0], max(0, self.rng.randrange(-100, 1000)))
            await self.sleep(self.rng.uniform(0, self.slowness))
        await self.commit()

    async def ask_reset(self) -> None:
        """Read all three keys, and then overwrite them."""
        try:
            await self.read(1, 3)
            for key in (1, 2, 3):
                await self.write(key, 0)
            await self.commit()
        except Aborted:
            self.forget_aborted()


class BriefCustomer(RandomCustomer):
    """Runs the smallest transactions that can depend on each other."""

    transactions = 4
    kinds: tuple[str, ...] = ("audit", "write")

    async def random_transaction(self) -> None:
        """Audit, write one account, or do so after reading the other."""
        source, target = self.rng.sample(list(INITIAL), 2)
        kind = self.rng.choice(self.kinds)
        if kind == "audit":
            await self.ask_audit()
            return
        if kind == "read and write":
            await self.read(source, source)
        await self.write(target, self.rng.randrange(1000))
        await self.commit()


class HesitantCustomer(BriefCustomer):
    """Pauses between the votes and the request for a commit timestamp."""

    transactions = 2
    kinds = ("write", "read and write", "read and write")

    async def call(self, to: str, message: Any, timeout: float | None = None) -> Any:
        """Delay a request to the oracle, unless it begins a transaction."""
        if to == "oracle" and self.status.startswith("began"):
            await self.sleep(log_uniform(self.rng, 0.1, 100.0))
        return await super().call(to, message, timeout)
