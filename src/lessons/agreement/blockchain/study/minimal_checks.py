"""Random networks of minimal miners, with honest payments and forged blocks."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from math import fsum
from random import Random
from typing import cast

from lessons.agreement.blockchain.study import minimal_invariants
from lessons.check import Sweep, invariant, log_uniform
from lessons.check.sweeps.liveness import eventually
from lessons.minimal.blockchain import (
    SUBSIDY,
    TARGET,
    Block,
    BlockTree,
    Miner,
    Output,
    Transaction,
    Utxos,
    created,
    digest,
    has_proof_of_work,
)
from lessons.sim import Link, Nemesis, Simulation, Uniform

PATIENCE = 300.0  # Virtual seconds, in which about 30 blocks should be found.
SAVINGS = Transaction((), (Output("alice", 100),) * 4)
ORIGIN = Block("", (SAVINGS,), 0)


def random_transaction(rng: Random, outputs: Utxos) -> tuple[Transaction, int]:
    """Draw a transaction that may cheat with its inputs or amounts, and its fee."""
    inputs = rng.choices(list(outputs), k=rng.choice((0, 1, 1, 1, 1, 2, 2)))
    value = sum(outputs[name].amount for name in rng.choice((inputs, set(inputs))))
    fee = rng.choice((0, 0, 1, 5, -1))
    first = rng.choice((1, value // 2, value // 2, value // 3, value + 10))
    paid = (Output("eve", first), Output("bob", value - fee - first))
    return Transaction(tuple(inputs), paid), fee


def random_block(rng: Random, tree: BlockTree) -> Block:
    """Draw a child of any block, in which each rule is broken now and then."""
    parent = rng.choice((tree.tip, rng.choice(list(tree.blocks))))
    outputs: Utxos = {}  # Spent ones too, and perhaps those of other branches.
    for block in tree.chain(rng.choice((parent, tree.tip))):
        for transaction in block.transactions:
            outputs |= created(transaction)
    drawn = [random_transaction(rng, outputs) for _ in range(rng.randint(0, 2))]
    reward = SUBSIDY + sum(rng.choice((fee, abs(fee))) for _, fee in drawn)
    amounts = rng.choice([[reward]] * 6 + [[reward + 1], [reward, 1], [reward + 9, -9]])
    inputs = (rng.choice(list(outputs)),) if rng.random() < 0.1 else ()
    memo = "" if rng.random() < 0.2 else parent
    coinbase = Transaction(inputs, tuple(Output("eve", n) for n in amounts), memo)
    transactions = (coinbase, *(transaction for transaction, _ in drawn))
    block = Block(parent, transactions if rng.random() < 0.97 else (), 0)
    is_mined = rng.random() < 0.9
    while is_mined and not has_proof_of_work(block) and block.nonce < 10_000:
        block = Block(parent, block.transactions, block.nonce + 1)
    return block


class Gateway(Miner):
    """A miner through which Alice and Eve reach the network."""

    passed_on: tuple[Transaction, ...] = ()  # Bob's payments.

    def ask_pay(self, output: int, to: str) -> None:
        """Submit a payment from one of Alice's outputs."""
        self.on_transaction("alice", payment(output, to))

    def ask_pass_on(self) -> None:
        """Submit a payment from each output that Bob has in this miner's chain."""
        for name, output in list(self.tree.utxos[self.tree.tip].items()):
            if output.owner == "bob":
                self.passed_on += (Transaction((name,), (Output("carol", 98),)),)
                self.on_transaction("bob", self.passed_on[-1])

    def ask_forge(self) -> None:
        """Send the other miners a block that may be invalid."""
        self.broadcast(random_block(self.rng, self.tree))


def payment(output: int, to: str) -> Transaction:
    """Return a transaction that spends one of Alice's outputs, with a fee of 1."""
    return Transaction((list(created(SAVINGS))[output],), (Output(to, 99),))


def random_miners(seed: int) -> Simulation:
    """Build two to five miners, which together find a block about every 10 s."""
    sim = Simulation(seed, network=Link(Uniform(0.02, 0.5)))
    rng = sim.world.rng_for("miners")
    shares = [rng.uniform(1, 3) for _ in range(rng.randint(2, 5))]
    for number, share in enumerate(shares, 1):
        hash_rate = 2**256 / TARGET / 10 * share / fsum(shares)
        sim.add(f"n{number}", Gateway, genesis=ORIGIN, hash_rate=hash_rate)
    return sim


def faulty_network(seed: int) -> Simulation:
    """Mix double spends and forged blocks with crashes, partitions and loss."""
    sim = random_miners(seed)
    rng = Random(seed)
    names = list(sim.kinds)
    for _ in range(rng.randint(2, 8)):
        arguments = [rng.randrange(2), rng.choice(("bob", "carol"))]
        sim.at(log_uniform(rng, 1, 40)).ask(rng.choice(names), "pay", arguments)
        sim.at(rng.uniform(1, 60)).ask(rng.choice(names), "forge")
    kinds = ("crash", "partition", "storm")
    faults = Nemesis(kinds, every=10.0, duration=log_uniform(rng, 2, 60))
    sim.inject_random_faults(faults, until=60.0)
    return sim


def forks(seed: int) -> Simulation:
    """Make payments that have no rivals, while the network is partitioned."""
    sim = random_miners(seed)
    rng = Random(seed)
    names = list(sim.kinds)
    end = log_uniform(rng, 20, 150)
    sim.at(0.5).partition(rng.sample(names, len(names) // 2))
    sim.at(end).heal()
    for output in range(len(SAVINGS.outputs)):
        sim.at(rng.uniform(1, end)).ask(rng.choice(names), "pay", [output, "bob"])
    # The network may still be unreliable while the two sides catch up.
    sim.at(end).set_link(loss=rng.choice((0.0, 0.3, 0.6)))
    sim.at(end + log_uniform(rng, 10, 60)).set_link()
    for name in names:  # A payment may depend on another one in the same branch.
        sim.at(rng.uniform(end / 2, end)).ask(name, "pass_on")
    return sim


def miners_of(sim: Simulation) -> list[Miner]:
    """Return the miners that are up."""
    return [cast(Miner, sim.node(name)) for name in sim.kinds if sim.state[name].up]


def forgeries(seed: int) -> Simulation:
    """Offer a lone miner, which hardly mines, one random block after another."""
    sim = Simulation(seed)
    sim.add("n1", Target, genesis=ORIGIN, hash_rate=0.001)
    for second in range(Random(seed).randint(3, 30)):
        sim.at(1 + second).ask("n1", "receive")
    return sim


class Target(Miner):
    """A miner to whose tree Eve offers blocks directly."""

    def ask_receive(self) -> None:
        """Have a block arrive that may be invalid."""
        self.send(self.name, random_block(self.rng, self.tree))

    def on_block(self, sender: str, block: Block) -> None:
        """Leave all validation to the tree."""
        with suppress(ValueError):
            self.tree.add(block)


def in_every_tree(
    sim: Simulation, check: Callable[[BlockTree], str | None]
) -> Iterator[str]:
    """Apply a check to the tree of each miner that is up."""
    for miner in miners_of(sim):
        if problem := check(miner.tree):
            yield f"at {miner.name}, {problem}"


@invariant("A chain's money never exceeds the genesis outputs plus the subsidies.")
def Minted(sim: Simulation) -> Iterator[str]:
    """Check the chain of each miner."""
    return in_every_tree(sim, minimal_invariants.Minted)


@invariant("No output is spent twice within one chain.")
def SpentOnce(sim: Simulation) -> Iterator[str]:
    """Check the chain of each miner."""
    return in_every_tree(sim, minimal_invariants.SpentOnce)


@invariant("No valid block has more cumulative work than the tip.")
def MostWork(sim: Simulation) -> Iterator[str]:
    """Check the tree of each miner."""
    return in_every_tree(sim, minimal_invariants.MostWork)


@invariant("A chain has proofs of work, and its transactions explain its UTXO set.")
def ChainsAreValid(sim: Simulation) -> Iterator[str]:
    """Check the chain of each miner."""
    return in_every_tree(sim, audit)


def audit(tree: BlockTree) -> str | None:
    """Replay a tree's chain without using the code that validated it."""
    unspent = created(SAVINGS)
    for height, block in enumerate(tree.chain(tree.tip)[1:], 1):
        if int(digest(block), 16) > TARGET:
            return f"block {height} has no proof of work"
        altered = (
            replace(block, transactions=block.transactions[:-1]),
            replace(block, parent=""),
        )
        if block.transactions and digest(block) in map(digest, altered):
            return f"block {height} can be altered without changing its hash"
        for number, transaction in enumerate(block.transactions):
            spent = [unspent.pop(name, None) for name in transaction.inputs]
            if None in spent:
                return f"block {height} spends an output that its chain does not have"
            paid = sum(output.amount for output in transaction.outputs)
            if number and paid > sum(output.amount for output in spent if output):
                return f"a payment in block {height} exceeds its inputs"
            outputs = created(transaction)
            if len(outputs.keys() - unspent.keys()) < len(transaction.outputs):
                return f"block {height} gives two outputs the same ID"
            unspent |= outputs
    if unspent != tree.utxos[tree.tip]:
        return "the UTXO set differs from the unspent outputs of the chain"
    return None


def Agreement(sim: Simulation) -> str | None:
    """The miners come to have the same chain, except possibly for its last block."""

    def agree() -> bool:
        chains = [each.tree.chain(each.tree.tip) for each in miners_of(sim)]
        return all(a[:-1] == b[: len(a) - 1] for a in chains for b in chains)

    return (
        None if eventually(sim, agree, PATIENCE, every=10.0) else "a fork is still open"
    )


def ConfirmsNewPayment(sim: Simulation) -> str | None:
    """A payment with no rival, given to one miner, enters every chain."""
    miners = miners_of(sim)
    receiver = sim.world.rng_for("payment").choice(miners)

    def chain(miner: Miner) -> list[Block]:
        return miner.tree.chain(miner.tree.tip)

    # The payment spends a reward, so a fork must not remove its block.
    height = len(chain(receiver)) + 1
    if not eventually(
        sim, lambda: len(chain(receiver)) > height + 4, PATIENCE, every=5.0
    ):
        return "the chain is still too short for the payment to be made"
    coinbase = chain(receiver)[height].transactions[0]
    payment = Transaction(tuple(created(coinbase)), (Output("carol", SUBSIDY - 1),))
    receiver.after(0.0, receiver.on_transaction, "alice", payment)

    def has_payment(miner: Miner) -> bool:
        return any(payment in block.transactions for block in chain(miner))

    if eventually(sim, lambda: all(map(has_payment, miners)), PATIENCE, every=5.0):
        return None
    return f"a payment that {receiver.name} received is not confirmed"


def PaymentsSurviveForks(sim: Simulation) -> str | None:
    """Every payment is confirmed, even if its first block is abandoned."""
    asked = [each.args.get("args") for each in sim.actions if each.name == "ask"]
    made = {payment(*arguments) for arguments in asked if arguments}
    made.update(*(cast(Gateway, miner).passed_on for miner in miners_of(sim)))

    def missing() -> int:
        chains = [each.tree.chain(each.tree.tip) for each in miners_of(sim)]
        return max(len(made.difference(*(b.transactions for b in c))) for c in chains)

    # Only the weakest miner may know a payment, and it rarely finds a block.
    if eventually(sim, lambda: not missing(), 8 * PATIENCE, every=30.0):
        return None
    return f"a chain lacks {missing()} of the {len(made)} payments"


def accepts_a_block(sim: Simulation) -> str | None:
    """Check that some miner's tree has grown."""
    has_grown = any(len(miner.tree.blocks) > 1 for miner in miners_of(sim))
    return None if has_grown else "no block is accepted"


SAFETY = (SpentOnce, Minted, MostWork, ChainsAreValid)
MINIMAL_SWEEP = Sweep(
    faulty_network,
    80.0,
    (*SAFETY, Agreement, ConfirmsNewPayment),
    name="minimal",
    aimed=True,
    asynchronous=True,
)
FORK_SWEEP = Sweep(forks, 150.0, (*SAFETY, Agreement, PaymentsSurviveForks))
FORGERY_SWEEP = Sweep(forgeries, 31.0, SAFETY, work=accepts_a_block)
