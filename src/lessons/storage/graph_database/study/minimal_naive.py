"""Wrong designs of the minimal module, each with a short case that exposes it."""

from __future__ import annotations

from functools import partial
from math import fsum

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.minimal.graph_database import (
    Coordinator,
    PageRank,
    Result,
    Vertex,
    Worker,
)
from lessons.sim import Simulation, script
from lessons.storage.graph_database.study import minimal_scenarios as scenarios


class ForgetsDeadEnds(PageRank):
    """Discards the rank of pages without outgoing links."""

    def compute(
        self, step: int, vertex: Vertex, value: float, inbox: list[float], total: float
    ) -> Result:
        rank = 1 / self.size
        if step > 0:
            received = fsum(inbox)
            rank = (1 - self.damping) / self.size + self.damping * received
        if step == self.iterations:
            return Result(rank)
        if not vertex.out:
            return Result(rank, aggregate=rank, active=True)
        shares = tuple((target, rank / len(vertex.out)) for target in vertex.out)
        return Result(rank, shares, active=True)


class AveragingCombiner(PageRank):
    """Merges messages in a way that depends on how they are grouped."""

    def combine(self, numbers: list[float]) -> float:
        return fsum(numbers) / len(numbers)


def silent_shard(design: type[Coordinator]) -> Simulation:
    """Alice follows two hops from a2 while n3 is down."""
    sim = scenarios.cluster(design=design)
    sim.apply(script("0.005 crash n3; 0.01 alice traverse a2 2"))
    return sim


def ranking(
    program: type[PageRank] = PageRank, worker: type[Worker] = Worker
) -> tuple[Simulation]:
    """Rank the four pages on two workers, with random message delays."""
    owners = {"A": "n1", "B": "n1", "C": "n2", "D": "n2"}
    sim = scenarios.pregel(scenarios.PAGES, owners, program(4, 20), worker=worker)
    sim.run(3.0)
    return (sim,)


SHOWN = (
    Counterexample(
        "skips silent shards",
        scenarios.SkipsSilentShards,
        Coordinator,
        "TraversalsAreComplete",
        SimulationCheck(silent_shard, 0.2),
        "The result omits a3, whose shard is down, and c3, which is reached "
        "through it.",
        "step 3 of this chapter",
    ),
    Counterexample(
        "reports before its messages have arrived",
        scenarios.ReportsEarly,
        Worker,
        "RanksSumToOne",
        PropertyCheck(scenarios.RanksSumToOne, partial(ranking, PageRank)),
        "The next superstep overtakes a share of rank, which is then never read.",
        "Valiant 1990",
    ),
    Counterexample(
        "forgets the rank of dead ends",
        ForgetsDeadEnds,
        PageRank,
        "RanksSumToOne",
        PropertyCheck(scenarios.RanksSumToOne, ranking),
        "Page D has no links, so its rank leaks away in every iteration.",
        "Iosup et al. 2016",
    ),
    Counterexample(
        "combines messages by averaging",
        AveragingCombiner,
        PageRank,
        "RanksSumToOne",
        PropertyCheck(scenarios.RanksSumToOne, ranking),
        "C loses rank only because A and B happen to share a shard.",
        "Malewicz et al. 2010, section 3.2",
    ),
)
