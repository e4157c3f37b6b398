"""Networks of miners, with scripted or random faults."""

from __future__ import annotations

from collections.abc import Mapping

from lessons.agreement.blockchain import ChainRules, Miner
from lessons.agreement.blockchain.study import minimal_checks
from lessons.agreement.blockchain.study.checks.invariants import (
    CHAIN,
    Agreement,
    SavedBlocksSurvive,
    full_nodes,
)
from lessons.agreement.blockchain.study.checks.random_inputs import INPUT_SWEEP
from lessons.agreement.blockchain.study.checks.workload import (
    ChainUser,
    DoubleSpender,
    add_node,
    funded,
    paid,
)
from lessons.agreement.blockchain.study.view import Attacker, ChainShop
from lessons.check import Sweep, with_mixin
from lessons.check.sweeps.liveness import eventually
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform, script

MINERS = ("n1", "n2", "n3")
PATIENCE = 600.0  # Virtual seconds. Faults can leave the difficulty far too high.


def market(
    shares: Mapping[str, float],
    version: type[Miner] = Miner,
    seed: int | str = 1,
    delay: float = 0.5,
    **mixins: type,
) -> Simulation:
    """Build miners with these ``shares`` of the hash rate, and the client Alice."""
    sim = Simulation(seed, network=Link(Constant(delay)), invariants=CHAIN)
    genesis = funded("alice", "eve")
    mixins = {"bob": ChainShop, "eve": Attacker, **mixins}
    for name, share in shares.items():
        add_node(
            sim,
            name,
            with_mixin(version, mixins.get(name, ChainShop)),
            genesis,
            6.4 * share,
        )
    sim.add("alice", DoubleSpender, genesis=genesis)
    return sim


def storm(seed: int) -> Simulation:
    """Three miners transact and Alice double-spends, during a minute of faults."""
    sim = Simulation(
        seed, network=Link(Uniform(0.02, 0.5)), invariants=(*CHAIN, SavedBlocksSurvive)
    )
    genesis = funded("alice", *MINERS, work=16)
    rng = sim.world.rng_for("transactions")
    for name in MINERS:
        add_node(sim, name, ChainUser, genesis, 0.5, rules=ChainRules(period=8))
    sim.add("alice", DoubleSpender, genesis=genesis)
    one, two, three = rng.sample(MINERS, 3)
    times = sorted(round(1 + 40 * rng.random(), 1) for _ in range(3))
    sim.apply(
        script(f"{times[0]} alice spend {one} bob; {times[0]} alice spend {two} alice")
    )
    sim.apply(
        script(f"{times[1]} {three} pay {one} 90; {times[2]} {one} pay {two} 120")
    )
    faults = (
        "crash",
        "pause",
        "partition",
        "one_way",
        "bridge",
        "storm",
        "clock_drift",
    )
    sim.inject_random_faults(Nemesis(faults, every=10.0, duration=25.0), until=60.0)
    return sim


def confirms_a_payment(sim: Simulation) -> str | None:
    """Check that one of Alice's two conflicting payments is in a chain."""
    for node in full_nodes(sim.world):
        for payee in ("alice", "bob"):
            if node.chain.confirmations(paid(node.chain.at(0), "alice", payee).id):
                return None
    return "neither of Alice's payments is confirmed"


def ConfirmsNewPayment(sim: Simulation) -> str | None:
    """Check that a payment with no rival, given to one miner, enters every chain."""
    nodes = list(full_nodes(sim.world))
    receiver = sim.world.rng_for("payment").choice(nodes)
    # One miner of ``storm`` makes no payment, so its genesis output is unspent.
    payer = next(node.name for node in nodes if not node.wallet.sent)
    payment = paid(receiver.chain.at(0), payer, "carol")
    receiver.after(0.0, receiver.accept_transaction, payment)

    def is_confirmed() -> bool:
        return all(node.chain.confirmations(payment.id) for node in nodes)

    if eventually(sim, is_confirmed, PATIENCE, every=5.0):
        return None
    return f"a payment that {receiver.name} received is not confirmed"


SWEEPS = {
    "storm": Sweep(
        storm,
        160.0,
        (Agreement, ConfirmsNewPayment),
        name="storm",
        work=confirms_a_payment,
        aimed=True,
    ),
    "minimal": minimal_checks.MINIMAL_SWEEP,
    "inputs": INPUT_SWEEP,
    "forks": minimal_checks.FORK_SWEEP,
    "forgeries": minimal_checks.FORGERY_SWEEP,
}
LISTING_SWEEPS = {"minimal": 30, "forks": 20, "forgeries": 120}
