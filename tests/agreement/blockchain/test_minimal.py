"""The minimal miner and the opening run."""

from dataclasses import replace

import pytest

from lessons.agreement.blockchain.study.checks.counterexamples import trusting_shop
from lessons.agreement.blockchain.study.minimal_checks import MINIMAL_SWEEP
from lessons.agreement.blockchain.study.minimal_scenarios import (
    FUNDING,
    GENESIS,
    mine_on,
    network,
    pay,
)
from lessons.check import sweep
from lessons.minimal.blockchain import (
    BlockTree,
    Miner,
    Output,
    Transaction,
    apply_block,
    created,
    digest,
    has_proof_of_work,
)

ROOT = digest(GENESIS)
INPUTS = tuple(created(FUNDING))


@pytest.mark.parametrize(
    ("transactions", "error"),
    [
        ([pay("bob"), pay("carol")], "already spent"),
        ([Transaction(INPUTS * 2, (Output("eve", 1),))], "repeated"),
        ([Transaction(INPUTS, (Output("eve", 101),))], "exceed"),
        ([Transaction(INPUTS, (Output("eve", 200), Output("x", -100)))], "positive"),
    ],
)
def test_invalid_block_changes_nothing(
    transactions: list[Transaction], error: str
) -> None:
    tree = BlockTree(GENESIS)
    with pytest.raises(ValueError, match=error):
        tree.add(mine_on(ROOT, "eve", *transactions))
    assert tree.utxos == {ROOT: created(FUNDING)}


def test_block_needs_proof_of_work_and_a_bounded_reward() -> None:
    block = mine_on(ROOT, "eve")
    greedy = Transaction((), (Output("eve", 51),), ROOT)
    with pytest.raises(ValueError, match="too much"):
        apply_block({}, replace(block, transactions=(greedy,)))
    while has_proof_of_work(block):
        block = replace(block, nonce=block.nonce + 1)
    with pytest.raises(ValueError, match="target"):
        BlockTree(GENESIS).add(block)


def test_reorganization_returns_transactions_to_the_mempool() -> None:
    sim = network(1)
    sim.run(0.1)
    node = sim.node("n1")
    assert isinstance(node, Miner)
    rival = mine_on(ROOT, "n3")
    longer = mine_on(digest(rival), "n3")
    node.on_block("n2", mine_on(ROOT, "n2", pay("bob")))
    node.on_block("n3", longer)
    assert node.mempool == []
    node.on_block("n3", rival)
    assert node.tree.tip == digest(longer)
    assert node.mempool == [pay("bob")]


@pytest.mark.extended
def test_miners_converge_after_faults() -> None:
    assert not sweep(MINIMAL_SWEEP, range(15)).failures


def test_partition_reverses_a_confirmed_payment() -> None:
    sim = trusting_shop()
    sim.run(79.0)
    assert sim.violation and sim.violation.invariant == "PaymentFinal"
