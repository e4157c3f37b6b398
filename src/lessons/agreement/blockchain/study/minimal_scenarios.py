"""Scenarios for the minimal miner."""

from __future__ import annotations

from contextlib import suppress
from itertools import count

from lessons.minimal.blockchain import (
    SUBSIDY,
    Block,
    BlockTree,
    Miner,
    Output,
    Transaction,
    created,
    digest,
    has_proof_of_work,
)
from lessons.sim import Link, Simulation, Uniform

FUNDING = Transaction((), (Output("alice", 100),))
GENESIS = Block("", (FUNDING,), 0)


def pay(to: str) -> Transaction:
    """Return a transaction that pays 40 from Alice's only output, with a fee of 1."""
    return Transaction(tuple(created(FUNDING)), (Output(to, 40), Output("alice", 59)))


def mine_on(parent: str, miner: str, *transactions: Transaction) -> Block:
    """Return a child of `parent` with a proof of work. It claims no fees."""
    coinbase = Transaction((), (Output(miner, SUBSIDY),), parent)
    blocks = (Block(parent, (coinbase, *transactions), nonce) for nonce in count())
    return next(filter(has_proof_of_work, blocks))


def grown(design: type[BlockTree], branches: list[list[str]]) -> tuple[BlockTree]:
    """Offer a tree one branch after another. Each block has a payee, or ""."""
    tree = design(GENESIS)
    root = tree.tip
    for number, payees in enumerate(branches, start=1):
        parent = root
        with suppress(ValueError):  # An invalid block ends its branch.
            for payee in payees:
                payments = [pay(payee)] if payee else []
                block = mine_on(parent, f"n{number}", *payments)
                tree.add(block)
                parent = digest(block)
    return (tree,)


class Spender(Miner):
    """A miner through which Alice can submit a transaction."""

    def ask_spend(self, to: str = "bob") -> None:
        """Submit Alice's payment."""
        self.on_transaction("alice", pay(to))


def network(seed: int) -> Simulation:
    """Three miners find a block about every 10 s, and Alice double-spends."""
    sim = Simulation(seed, network=Link(Uniform(0.02, 0.5)))
    for name, hash_rate in {"n1": 0.45, "n2": 0.55, "n3": 0.6}.items():
        sim.add(name, Spender, genesis=GENESIS, hash_rate=hash_rate)
    sim.at(1.0).ask("n1", "spend", ["bob"])
    sim.at(1.0).ask("n2", "spend", ["carol"])
    return sim
