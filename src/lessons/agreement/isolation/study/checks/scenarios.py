"""The bank's servers, and runs with scripted or random message delays."""

from random import Random

from lessons.agreement.isolation.study.checks.invariants import (
    ConsistentSnapshot,
    Progress,
    by_timestamp,
    find_order,
)
from lessons.agreement.isolation.study.checks.workload import (
    CLIENTS,
    INITIAL,
    BriefCustomer,
    HesitantCustomer,
    RandomCustomer,
    RandomTeller,
    Teller,
)
from lessons.check import Sweep, invariant, log_uniform, variant, with_mixin
from lessons.minimal.isolation import (
    LockingShard,
    LockingTransaction,
    Oracle,
    Rows,
    Shard,
    Transaction,
    shard_of,
)
from lessons.sim import Constant, Link, LogNormal, Simulation, Uniform, observer, script

Design = type[Shard] | type[LockingShard]


@observer
class WatchedOracle(Oracle):
    """Exposes the last timestamp."""

    watched = ("time",)


@observer
class WatchedShard(Shard):
    """Exposes the versions and the prepared writes."""

    watched = ("chains", "pending")

    @property
    def chains(self) -> dict[int, dict[int, int]]:
        """A copy of the versions."""
        return {key: dict(versions) for key, versions in self.versions.items()}

    @property
    def pending(self) -> tuple[tuple[int, int], ...]:
        """The prepared writes to this shard's keys."""
        writes = [row for tx in self.prepared.values() for row in tx.writes.items()]
        return tuple(row for row in writes if shard_of(row[0]) == self.name)


def add_servers(sim: Simulation, design: Design) -> None:
    """Add the oracle, and two shards with one account each."""
    sim.add("oracle", WatchedOracle)
    if issubclass(design, Shard):
        design = with_mixin(design, WatchedShard)
    else:
        design = variant(design, watched=("rows", "locks"))
    for key, balance in INITIAL.items():
        sim.add(shard_of(key), design, rows={key: balance})


def transaction_for(design: Design) -> type[Transaction]:
    """Return the kind of transaction that works with a design of shard."""
    return LockingTransaction if issubclass(design, LockingShard) else Transaction


def audit_during_transfer(design: type[Shard] = Shard) -> Simulation:
    """Carol audits while Alice's commit has reached s1 but not s2."""
    sim = Simulation(1, network=Link(Constant(0.01)), invariants=[ConsistentSnapshot])
    add_servers(sim, design)
    sim.add(["alice", "carol"], Teller)
    steps = "0.01 alice transfer; 0.095 delay alice s2 3 0.08; 0.105 carol audit"
    sim.apply(script(steps))
    return sim


def busy_bank(seed: int, design: Design = Shard) -> Simulation:
    """Three clients run random transactions over a network that reorders messages."""
    network = Link(Uniform(0.001, 0.04), reorder=0.3)
    sim = Simulation(seed, network=network, invariants=[ConsistentSnapshot])
    add_servers(sim, design)
    sim.add(CLIENTS, RandomTeller, protocol=transaction_for(design))
    return sim


def stored_rows(sim: Simulation) -> Rows:
    """Return the latest committed value of each key, from either kind of shard."""
    rows: Rows = {}
    if sim.state.has("rows"):
        for shard in sim.state.watching("rows"):
            rows.update(shard.rows)
        return rows
    for shard in sim.state.watching("chains"):
        rows.update({key: chain[max(chain)] for key, chain in shard.chains.items()})
    return rows


def is_correct(seed: int, design: Design = Shard) -> bool:
    """Return whether a random run keeps all three guarantees."""
    sim = busy_bank(seed, design)
    sim.run(until=5.0)
    return not (sim.violation or Progress(sim) or Serializable(sim))


def random_steps(seed: int, design: Design = Shard) -> Simulation:
    """Three clients read and write at random, and a few messages are very slow.

    Each client has its own habits, and one node may pause for up to 100 s.
    """
    rng = Random(seed)
    sim = Simulation(seed, network=Link(LogNormal(0.01, 1.2)))
    add_servers(sim, design)
    slowness = rng.choice((0.0, log_uniform(rng, 0.1, 100.0)))
    keys = rng.choice((2, 3, 3, 5))
    lowest_key = sim.world.rng_for("keys").choice((1, 1, 1, 0, -1))
    for name, transactions in zip(
        CLIENTS, rng.sample((2, 2, rng.randint(2, 8)), 3), strict=True
    ):
        customer = variant(
            RandomCustomer,
            transactions=transactions,
            lowest_key=lowest_key,
            highest_key=lowest_key + keys - 1,
            slowness=slowness,
            max_steps=rng.randint(2, 4),
            read_share=rng.choice((0.2, 0.5, 0.5, 0.8)),
        )
        sim.add(name, customer, protocol=transaction_for(design))
    if rng.random() < 0.5:
        name = rng.choice((*CLIENTS, *sim.kinds))
        start = rng.uniform(0.05, 0.3)
        sim.at(start).pause(name)
        sim.at(start + log_uniform(rng, 0.1, 100.0)).resume(name)
    return sim


def slow_commits(seed: int) -> Simulation:
    """Alice's transactions stay prepared for long, while short ones come and go."""
    sim = Simulation(seed, network=Link(Uniform(0.001, 0.005)))
    add_servers(sim, Shard)
    sim.add("alice", HesitantCustomer)
    sim.add(["bob", "carol"], BriefCustomer)
    return sim


@invariant("Some serial order gives the same reads, and leaves the same final rows.")
def Serializable(sim: Simulation) -> str | None:
    """Let the last decisions reach the shards, and then search the serial orders."""
    sim.run()
    rows = dict(sorted(stored_rows(sim).items()))
    if find_order(by_timestamp(sim.state), INITIAL, rows) is None:
        return f"no serial order gives the committed reads and the final rows {rows}"
    return None


def LoneTransactionCommits(sim: Simulation) -> str | None:
    """A transaction that runs after all the others have ended commits."""
    before = sim.state["alice"].committed
    sim.faults.ask("alice", "reset")
    sim.run()
    return "Alice's does not" if sim.state["alice"].committed == before else None


CHECKS = (Serializable, Progress, LoneTransactionCommits)
SWEEPS = {
    "minimal": Sweep(random_steps, None, CHECKS),
    "minimal_locks": Sweep(random_steps, None, CHECKS, {"design": LockingShard}),
    "minimal_slow": Sweep(slow_commits, None, CHECKS),
}
LISTING_SWEEPS = {"minimal": 130, "minimal_locks": 110, "minimal_slow": 30}
