"""Scenarios and invariants for the minimal miner."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import count
from typing import cast

from lessons.agreement.blockchain.study.minimal_invariants import INVARIANTS
from lessons.check import Sweep, invariant
from lessons.check.sweeps.liveness import eventually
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
from lessons.sim import Link, Nemesis, Simulation, Uniform

FUNDING = Transaction((), (Output("alice", 100),))
GENESIS = Block("", (FUNDING,), 0)
PATIENCE = 300.0  # Virtual seconds, in which about 30 blocks should be found.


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


def faulty_network(seed: int) -> Simulation:
    """Add 40 s of crashes, partitions and message loss to `network`."""
    sim = network(seed)
    faults = Nemesis(("crash", "partition", "storm"), every=10.0, duration=20.0)
    sim.inject_random_faults(faults, until=40.0)
    return sim


@invariant("Every miner's tree satisfies Minted, SpentOnce and MostWork.")
def TreesAreValid(sim: Simulation) -> Iterator[str]:
    """Check the tree of each miner that is up."""
    for name in ("n1", "n2", "n3"):
        if sim.state[name].up:
            for check in INVARIANTS:
                if problem := check(cast(Miner, sim.node(name)).tree):
                    yield f"at {name}, {problem} ({check.__name__})"


def final_check(sim: Simulation) -> str | None:
    """The miners come to have the same chain, except possibly for its last block."""
    trees = [cast(Miner, sim.node(name)).tree for name in ("n1", "n2", "n3")]
    for _ in range(10):
        chains = [tree.chain(tree.tip) for tree in trees]
        if all(a[:-1] == b[: len(a) - 1] for a in chains for b in chains):
            return None
        sim.run(sim.now + 10)
    return "a fork is still open"


def ConfirmsNewPayment(sim: Simulation) -> str | None:
    """A payment with no rival, given to one miner, enters every chain."""
    miners = [cast(Miner, sim.node(name)) for name in ("n1", "n2", "n3")]
    receiver = sim.world.rng_for("payment").choice(miners)

    def chain(miner: Miner) -> list[Block]:
        return miner.tree.chain(miner.tree.tip)

    # The payment spends the reward of block 1, so a fork must not remove that block.
    if not eventually(sim, lambda: len(chain(receiver)) > 6, PATIENCE, every=5.0):
        return "the chain is still too short for the payment to be made"
    coinbase = chain(receiver)[1].transactions[0]
    payment = Transaction(tuple(created(coinbase)), (Output("carol", SUBSIDY - 1),))
    receiver.after(0.0, receiver.on_transaction, "alice", payment)

    def has_payment(miner: Miner) -> bool:
        return any(payment in block.transactions for block in chain(miner))

    if eventually(sim, lambda: all(map(has_payment, miners)), PATIENCE, every=5.0):
        return None
    return f"a payment that {receiver.name} received is not confirmed"


MINIMAL_SWEEP = Sweep(
    faulty_network,
    80.0,
    (TreesAreValid, final_check, ConfirmsNewPayment),
    name="minimal",
    aimed=True,
)
