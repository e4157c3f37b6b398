"""A small scenario for each naive design in which it violates an invariant."""

from __future__ import annotations

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.sim import Simulation
from lessons.storage.graph_database import (
    GraphCoordinator,
    GraphDatabase,
    GraphPartitioning,
    PageRank,
)
from lessons.storage.graph_database.study.checks import naive
from lessons.storage.graph_database.study.checks.invariants import (
    FINAL_CHECKS,
    OptionalMatchKeepsRows,
    OwnersAgree,
    PathsAreTrails,
    RanksSumToOne,
)
from lessons.storage.graph_database.study.checks.scenarios import scripted
from lessons.storage.graph_database.study.minimal_naive import SHOWN


def crash_between(coordinator: type[GraphCoordinator]) -> Simulation:
    """Add an edge from a2 on n1 to b3 on n2, and crash n2 after the reads."""
    sim = scripted(coordinator)
    sim.at(0.01).ask("alice", "befriend", ["a2", "b3"])
    sim.at(0.037).crash("n2")
    sim.at(0.1).restart("n2")
    return sim


def two_merges(coordinator: type[GraphCoordinator]) -> Simulation:
    """Alice and Bob concurrently merge the same person."""
    sim = scripted(coordinator, users="alice bob")
    sim.at(0.01).ask("alice", "join", ["eve"])
    sim.at(0.012).ask("bob", "join", ["eve"])
    return sim


def write_between(coordinator: type[GraphCoordinator]) -> Simulation:
    """Alice adds an edge while Bob reads its two ends."""
    sim = scripted(coordinator, users="alice bob")
    sim.at(0.01).ask("alice", "befriend", ["a2", "b3"])
    sim.at(0.025).ask("bob", "both_sides", ["a2", "b3"])
    return sim


COUNTEREXAMPLES = (
    Counterexample(
        "commits one shard at a time",
        naive.CommitsShardByShard,
        GraphCoordinator,
        "NoDanglingEdges",
        SimulationCheck(crash_between, 0.4, FINAL_CHECKS),
        "n1 stores the edge from a2 to b3, but n2 crashes before storing it, which "
        "leaves a dangling edge.",
        "Gray 1978",
    ),
    Counterexample(
        "does not check for phantoms",
        naive.IgnoresPhantoms,
        GraphCoordinator,
        "UniqueNames",
        SimulationCheck(two_merges, 0.2, FINAL_CHECKS),
        "Two clients merge the same person: both find none, and both create one.",
        "neo4j/neo4j#12674",
    ),
    Counterexample(
        "does not validate read-only transactions",
        naive.SkipsReadValidation,
        GraphCoordinator,
        "ReadsAreAtomic",
        SimulationCheck(write_between, 0.2, FINAL_CHECKS),
        "An edge is added between two rounds of a query, which sees only one of its "
        "ends.",
        "Kung and Robinson 1981",
    ),
    Counterexample(
        "depends on the order of servers",
        naive.OrderDependentPlacement,
        GraphPartitioning,
        "OwnersAgree",
        PropertyCheck(OwnersAgree),
        "Two nodes list the servers in different orders, so one looks for a vertex on "
        "the wrong server.",
        "Karger et al. 1997",
    ),
    Counterexample(
        "reuses an edge",
        naive.ReusesEdges,
        GraphDatabase,
        "PathsAreTrails",
        PropertyCheck(PathsAreTrails),
        "One edge from a to b is taken for the path a, b, a.",
        "Francis et al. 2018",
    ),
    Counterexample(
        "drops unmatched rows",
        naive.DropsUnmatchedRows,
        GraphDatabase,
        "OptionalMatchKeepsRows",
        PropertyCheck(OptionalMatchKeepsRows),
        "A vertex without edges is missing from the answer of OPTIONAL MATCH.",
        "apache/age#2473",
    ),
    Counterexample(
        "ignores dead ends",
        naive.IgnoresDeadEnds,
        PageRank,
        "RanksSumToOne",
        PropertyCheck(RanksSumToOne),
        "In a chain of three vertices, the last passes on no rank, so the ranks add "
        "up to 0.27.",
        "Iosup et al. 2016",
    ),
    *SHOWN,
)
