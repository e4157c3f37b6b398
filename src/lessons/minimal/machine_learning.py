"""Data-parallel training of a line, by parameter server, all-reduce or sharding.

The set of workers is fixed, and a crash stops the training.
``lessons.dataflow.machine_learning`` adds momentum, bounded staleness, checkpoints,
elastic membership and model serving.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from math import ceil, fsum
from random import Random
from typing import TypeVar

from lessons.node import Future, Node, TimedOut, message

T = TypeVar("T")
Vector = tuple[float, ...]


@dataclass(frozen=True)
class State:
    """The weights (intercept, slope) after a number of steps."""

    step: int = 0
    weights: Vector = (0.0, 0.0)


@dataclass(frozen=True)
class Plan:
    """The (x, y) rows and the settings of a training run. Every node has a copy."""

    data: tuple[tuple[float, float], ...]
    steps: int
    batch_size: int
    learning_rate: float
    seed: int = 0

    @property
    def steps_per_epoch(self) -> int:
        """The number of mini-batches in the data. The last may be smaller."""
        return ceil(len(self.data) / self.batch_size)

    def rows(self, step: int) -> list[int]:
        """Return the row numbers of a step's mini-batch."""
        epoch, index = divmod(step, self.steps_per_epoch)
        order = list(range(len(self.data)))
        if self.steps_per_epoch > 1:  # A single batch has all rows in any order.
            Random(f"{self.seed}/{epoch}").shuffle(order)
        return order[index * self.batch_size : (index + 1) * self.batch_size]

    def sums(self, weights: Vector, rows: Sequence[int]) -> Vector:
        """Return the number of rows, followed by the sum of their gradients."""
        intercept, slope = weights
        points = [self.data[row] for row in rows]
        errors = [(x, intercept + slope * x - y) for x, y in points]
        return (
            float(len(rows)),
            fsum(error for _, error in errors),
            fsum(error * x for x, error in errors),
        )

    def advance(self, state: State, total: Vector) -> State:
        """Take one step, given the sums over the whole mini-batch."""
        count, *gradient = total
        weights = tuple(
            weight - self.learning_rate * part / count
            for weight, part in zip(state.weights, gradient, strict=True)
        )
        return State(state.step + 1, weights)

    def run_sequentially(self) -> Iterator[State]:
        """Train on one machine, and yield every state, starting with the first."""
        state = State()
        yield state
        for step in range(self.steps):
            state = self.advance(state, self.sums(state.weights, self.rows(step)))
            yield state


def split(items: Sequence[T], shares: Sequence[int], index: int) -> Sequence[T]:
    """Cut items into parts whose sizes are proportional to shares; return one."""
    start = len(items) * sum(shares[:index]) // sum(shares)
    end = len(items) * sum(shares[: index + 1]) // sum(shares)
    return items[start:end]


def add(*vectors: Vector) -> Vector:
    """Add vectors element by element."""
    return tuple(fsum(column) for column in zip(*vectors, strict=True))


class Trainer(Node):
    """A node in a training run. ``shares`` gives each worker's relative shard size."""

    def __init__(self, plan: Plan, shares: dict[str, int]) -> None:
        self.plan = plan
        self.workers = list(shares)
        self.shares = list(shares.values())
        self.state = State()

    def shard(self, step: int) -> Sequence[int]:
        """Return this worker's rows of a step's mini-batch."""
        return split(self.plan.rows(step), self.shares, self.workers.index(self.name))

    async def compute(self, step: int, weights: Vector) -> Vector:
        """Return the count and gradient sums of this worker's shard."""
        await self.sleep(0.1)  # Stands in for the computation of a large model.
        return self.plan.sums(weights, self.shard(step))


@message
class Compute:
    """Ask a worker for its sums at these weights."""

    step: int
    weights: tuple[float, ...]


@message
class Gradient:
    """A worker's count and gradient sums."""

    sums: tuple[float, ...]


class PushWorker(Trainer):
    """A parameter server's worker. It keeps nothing between requests."""

    async def on_compute(self, server: str, request: Compute) -> None:
        """Reply with the sums over this worker's shard."""
        self.reply(Gradient(await self.compute(request.step, request.weights)))


class ParameterServer(Trainer):
    """Holds the weights, and takes a step once every worker has replied."""

    def start(self) -> None:
        """Start training."""
        self.spawn(self.train())

    async def train(self) -> None:
        """Take every step. After a timeout, repeat the step's requests."""
        while self.state.step < self.plan.steps:
            request = Compute(self.state.step, self.state.weights)
            with suppress(TimedOut):
                replies: dict[str, Gradient] = await self.gather(
                    self.workers, request, first=len(self.workers), timeout=0.3
                )
                total = add(*(reply.sums for reply in replies.values()))
                self.state = self.plan.advance(self.state, total)


@message
class Chunk:
    """Part of a vector, sent in one round of one step's all-reduce."""

    step: int
    round: int
    values: tuple[float, ...]


@message
class Ack:
    """A chunk has arrived."""


class RingWorker(Trainer):
    """Holds a copy of the weights, and combines gradients by ring all-reduce."""

    def start(self) -> None:
        """Start training."""
        self.rank = self.workers.index(self.name)
        # The chunk for each (step, round). It may arrive before we need it.
        self.inbox: dict[tuple[int, int], Future[Vector]] = defaultdict(Future)
        self.spawn(self.train())

    async def train(self) -> None:
        """In each step, compute our sums, all-reduce them, and update our copy."""
        for step in range(self.plan.steps):
            sums = await self.compute(step, self.state.weights)
            total = await self.all_reduce(step, sums)
            self.state = self.plan.advance(self.state, total)

    async def all_reduce(self, step: int, vector: Vector) -> Vector:
        """Return the sum of all workers' vectors."""
        return await self.all_gather(step, await self.reduce_scatter(step, vector))

    async def reduce_scatter(self, step: int, vector: Vector) -> Vector:
        """Return chunk number rank + 1 of the sum of all workers' vectors."""
        n = len(self.workers)
        successor = self.workers[(self.rank + 1) % n]
        chunks = [tuple(split(vector, [1] * n, index)) for index in range(n)]
        partial = chunks[self.rank]
        for round in range(n - 1):
            received = await self.exchange(successor, Chunk(step, round, partial))
            partial = add(received, chunks[(self.rank - round - 1) % n])
        return partial

    async def all_gather(self, step: int, own: Vector) -> Vector:
        """Return a whole vector, of which each worker has chunk number rank + 1."""
        n = len(self.workers)
        successor = self.workers[(self.rank + 1) % n]
        chunks: list[Vector] = [()] * n
        chunks[(self.rank + 1) % n] = own
        for round in range(n - 1, 2 * (n - 1)):  # Tags that reduce_scatter never uses.
            outgoing = Chunk(step, round, chunks[(self.rank - round) % n])
            received = await self.exchange(successor, outgoing)
            chunks[(self.rank - round - 1) % n] = received
        return tuple(value for chunk in chunks for value in chunk)

    async def exchange(self, peer: str, chunk: Chunk) -> Vector:
        """Send a chunk, and wait for the one sent to us in the same round."""
        self.spawn(self.deliver(peer, chunk))
        return await self.inbox[chunk.step, chunk.round]

    async def deliver(self, peer: str, chunk: Chunk) -> None:
        """Retransmit a chunk until it is acknowledged."""
        while True:
            with suppress(TimedOut):
                await self.call(peer, chunk, timeout=0.3)
                return

    def on_chunk(self, sender: str, chunk: Chunk) -> None:
        """Store a chunk. A future keeps its first value, so duplicates do no harm."""
        self.inbox[chunk.step, chunk.round].set(chunk.values)
        self.reply(Ack())


class ShardedWorker(RingWorker):
    """Stores and updates only one chunk of the weights (Rajbhandari et al. 2020)."""

    async def train(self) -> None:
        """In each step, gather the weights, and get back our chunk's gradient."""
        n = len(self.workers)
        own = split(self.state.weights, [1] * n, (self.rank + 1) % n)
        self.state = State(0, tuple(own))
        for step in range(self.plan.steps):
            weights = await self.all_gather(step, self.state.weights)
            _, *gradient = await self.compute(step, weights)
            total = await self.reduce_scatter(step, tuple(gradient))
            # Every worker needs the count, so each takes it from the plan.
            count = len(self.plan.rows(step))
            self.state = self.plan.advance(self.state, (count, *total))
