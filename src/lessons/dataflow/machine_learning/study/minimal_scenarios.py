"""Scenarios in which the minimal implementation fits a line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cache
from math import dist
from random import Random
from typing import TYPE_CHECKING, Any, cast

from lessons.check import Sweep, input_sweep, invariant, log_uniform, variant
from lessons.dataflow.machine_learning.study.checks import invariants as rules
from lessons.minimal.machine_learning import (
    Chunk,
    ParameterServer,
    Plan,
    PushWorker,
    RingWorker,
    ShardedWorker,
    Trainer,
    Vector,
)
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, observer

if TYPE_CHECKING:
    from lessons.sim import State

# Thirty points near y = 3 + 2x, and six from another source that lie higher.
MANY = tuple((i / 10 - 1.45, 0.1 + i / 5 + (i * 7 % 5 - 2) / 5) for i in range(30))
FEW = tuple((i / 2 - 1.25, 7.5 + i / 2 + (i % 2) / 2) for i in range(6))
FULL_BATCH = Plan(MANY + FEW, steps=8, batch_size=36, learning_rate=0.5)
MINI_BATCHES = Plan(MANY + FEW, steps=12, batch_size=12, learning_rate=0.3)
# The second batch of each epoch has one row, which leaves two shards empty.
SHORT = Plan(FEW, steps=3, batch_size=5, learning_rate=0.3)


class AveragesMeans(Trainer):
    """Sends its shard's mean gradient, so that every worker has equal influence."""

    async def compute(self, step: int, weights: Vector) -> Vector:
        """Return the count and gradient sums of this worker's shard."""
        await self.sleep(0.1)  # Stands in for the computation of a large model.
        sums = self.plan.sums(weights, self.shard(step))
        return tuple(value / max(1, sums[0]) for value in sums)


class AveragingPushWorker(AveragesMeans, PushWorker):
    """A parameter server's worker that sends means."""


class AveragingRingWorker(AveragesMeans, RingWorker):
    """A ring worker that sends means."""


class NoRetransmission(RingWorker):
    """Sends each chunk only once."""

    async def deliver(self, peer: str, chunk: Chunk) -> None:
        """Send the chunk, and assume that it arrives."""
        self.send(peer, chunk)


class GathersInArrivalOrder(RingWorker):
    """Joins the completed chunks in the order in which they arrive."""

    async def all_gather(self, step: int, own: Vector) -> Vector:
        n = len(self.workers)
        successor = self.workers[(self.rank + 1) % n]
        chunks = [own]
        for round in range(n - 1, 2 * (n - 1)):  # Tags that reduce_scatter never uses.
            outgoing = Chunk(step, round, chunks[-1])
            received = await self.exchange(successor, outgoing)
            chunks.append(received)
        return tuple(value for chunk in chunks for value in chunk)


@observer
class WatchedTrainer(Trainer):
    """A mixin that exposes a node's progress to invariants and pictures."""

    generation = 1  # The membership never changes.
    activity = 0  # The latest step whose shard was read, counted from 1.
    rounds = 0  # The completed rounds of the latest all-reduce.
    used: tuple[int, int, Sequence[int]] | None = None

    @property
    def step(self) -> int:
        """The number of completed steps."""
        return self.state.step

    @property
    def saved(self) -> Vector:
        """The current weights."""
        return self.state.weights

    def shard(self, step: int) -> Sequence[int]:
        """Record the rows that are used."""
        rows = super().shard(step)
        self.used = (self.generation, step, rows)
        self.activity = step + 1
        self.rounds = 0
        return rows

    async def exchange(self, peer: str, chunk: Chunk) -> Vector:
        """Count a ring worker's rounds."""
        values: Vector = await super().exchange(peer, chunk)  # type: ignore[misc]
        self.rounds = chunk.round + 1
        return values


@cache
def observed(design: type[Trainer]) -> type[Trainer]:
    """Return a subclass that watches the fields which apply to its role."""
    watched: tuple[str, ...] = ("activity",)
    if issubclass(design, ParameterServer):
        watched = ("step", "saved")
    elif issubclass(design, RingWorker):
        watched = ("step", "saved", "activity", "generation", "rounds")
    return variant(design, mixins=[WatchedTrainer], watched=watched)


def fit(
    design: type[Trainer] = RingWorker,
    shares: Sequence[int] = (1, 1, 1),
    plan: Plan = MINI_BATCHES,
    *,
    seed: int | str = 1,
    link: Link | None = None,
) -> Simulation:
    """Build a ring, or a parameter server with its workers, from a worker class."""
    invariants: list[Any] = [rules.MatchesSingleMachine, rules.EachRowOncePerEpoch]
    if issubclass(design, RingWorker):
        invariants.append(rules.IdenticalWeights)
    sim = Simulation(seed, network=link or Link(Constant(0.02)), invariants=invariants)
    named = {f"w{number}": share for number, share in enumerate(shares, 1)}
    worker = observed(design)  # type: ignore[arg-type]  # Classes are hashable.
    sim.add(list(named), worker, plan=plan, shares=named)
    if issubclass(design, PushWorker):
        sim.add("server", observed(ParameterServer), plan=plan, shares=named)
    return sim


@invariant("Training ends with the same line as on a single machine.")
class SameFinalModel(rules.MatchesSingleMachine):
    """Checks only the last step, so that a wrong run can be watched to its end."""

    def nodes(self, state: State, field: str) -> list[Any]:
        """Return the nodes that have finished."""
        nodes = super().nodes(state, field)
        return [node for node in nodes if node.step == node.plan.steps]


def unequal_shards(design: type[Trainer] = AveragingPushWorker) -> Simulation:
    """Build a run in which one worker has 30 rows and the other has 6."""
    sim = fit(design, (30, 6), FULL_BATCH)
    sim.set_invariants([SameFinalModel])
    return sim


def trial(seed: int, sharded: bool = False) -> Simulation:
    """Draw the workers, their shares and the plan, with loss, pauses and partitions."""
    rng = Random(seed)
    data = tuple(rng.sample(MANY + FEW, rng.randint(1, 14)))
    data += data[:1] * (seed % 3)  # Two rows may be equal.
    plan = Plan(data, rng.randint(2, 7), rng.randint(1, 9), 0.3, rng.randrange(100))
    shares = [rng.randint(1, 4) for _ in range(rng.randint(1, 5))]
    link = Link(LogNormal(0.005, 1.0), loss=0.05, duplicate=0.05)
    if sharded:
        sim = Simulation(seed, network=link)
        named = {f"w{number}": share for number, share in enumerate(shares, 1)}
        sim.add(list(named), observed(ShardedWorker), plan=plan, shares=named)
    else:
        design = rng.choice((RingWorker, PushWorker))
        sim = fit(design, shares, plan, seed=seed, link=link)
    kinds = ("pause", "partition")
    outage = log_uniform(rng, 0.05, 8.0)
    sim.inject_random_faults(Nemesis(kinds, 0.2 + outage / 10, outage), 1.0 + outage)
    return sim


def AllStepsTaken(sim: Simulation) -> str | None:
    """Every node with weights takes the last step."""
    steps = cast(Trainer, sim.node("w1")).plan.steps
    for node in sim.state.watching("step"):
        if node.step != steps:
            return f"{node.name} has stopped after step {node.step}"
    return None


@invariant("After each step, the workers' chunks form the weights of one machine.")
def MatchesSingleMachine(sim: Simulation) -> Iterator[str]:
    """Join the chunks of sharded workers, of which the last has the first chunk."""
    *others, last = (cast(Trainer, sim.node(name)) for name in sim.kinds)
    step = last.state.step
    if step and all(each.state.step == step for each in others):
        joined = [weight for each in (last, *others) for weight in each.state.weights]
        alone = list(list(last.plan.run_sequentially())[step].weights)
        if len(joined) != len(alone) or not dist(joined, alone) < 1e-8:
            yield f"the chunks form {joined}, but a single machine has {alone}"


def TrainingFindsTheLine(rng: Random) -> Iterator[str]:
    """One machine, the reference for the others, approaches the line of its data."""
    line = intercept, slope = rng.randint(2, 5), rng.choice((-3, -2, 2, 3))
    data = tuple((x, intercept + slope * x) for x, _ in MANY)
    *_, last = Plan(data, 150, rng.randint(5, 30), 0.3).run_sequentially()
    if not dist(last.weights, line) < 1.0:
        yield f"the weights for the line {line} end at {last.weights}"


SWEEP = Sweep(trial, 60.0, AllStepsTaken, name="minimal", aimed=True, asynchronous=True)
SHARDED_SWEEP = Sweep(
    trial,
    60.0,
    (AllStepsTaken, MatchesSingleMachine),
    {"sharded": True},
    aimed=True,
    asynchronous=True,
)
LINE_SWEEP = input_sweep(TrainingFindsTheLine)
