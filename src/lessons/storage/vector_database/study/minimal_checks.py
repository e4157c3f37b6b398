"""Checks ``minimal.Hnsw`` on random points, and runs it in a full collection."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from math import dist, inf, isclose
from random import Random

from lessons.check import input_sweep, invariant, log_uniform
from lessons.minimal.vector_database import Hnsw, brute_force, recall
from lessons.storage.vector_database import (
    FlatIndex,
    SearchContext,
    VectorIndexSpec,
    VectorSchema,
)
from lessons.storage.vector_database.distance import Vector
from lessons.storage.vector_database.flat import Neighbour
from lessons.storage.vector_database.study import minimal_naive


class MinimalIndex(FlatIndex):
    """The minimal HNSW as an index for Euclidean distance. Every put adds a node."""

    default_effort = 20

    def __init__(self, schema: VectorSchema, spec: VectorIndexSpec) -> None:
        super().__init__(schema, spec)
        self.graph = Hnsw(spec.m, spec.ef_construction, spec.seed)
        self.layers = self.graph.layers
        self.node_vectors: list[Vector] = []
        self.id_of: list[int] = []  # By node.
        self.nodes: dict[int, int] = {}  # The current node of each id.

    def add(self, id: int, vector: Vector) -> None:
        super().add(id, vector)
        self.nodes[id] = len(self.id_of)
        self.id_of.append(id)
        self.node_vectors.append(vector)
        self.graph.insert(self.nodes[id], vector)

    def remove(self, id: int) -> None:
        super().remove(id)
        self.graph.delete(self.nodes.pop(id))

    def search(
        self,
        context: SearchContext,
        k: int,
        search_effort: int,
        allowed: Collection[int],
    ) -> list[Neighbour]:
        self.graph.computations = 0
        found = self.graph.search(
            context.vector, k, search_effort, lambda node: self.id_of[node] in allowed
        )
        context.distances += self.graph.computations
        return sorted(
            (self.distance(context.vector, self.node_vectors[node]), self.id_of[node])
            for _, node in found
        )


def random_points(rng: Random) -> dict[int, Vector]:
    """Draw up to 60 points by id. On a coarse grid, many are equal or equally far."""
    dimension = rng.randint(1, 4)
    side = rng.choice((2, 5, 100))
    ids = rng.sample(range(100), round(log_uniform(rng, 1, 60)))
    spacing = rng.choice((1, 2**-12))  # A power of two keeps the ties exact.
    grid = [spacing * step for step in range(side)]
    return {id: tuple(rng.choices(grid, k=dimension)) for id in ids}


def random_index(rng: Random) -> Hnsw:
    """Draw an empty index, whose graph may be too sparse to stay connected."""
    return Hnsw(rng.randint(2, 4), rng.choice((1, 3, 20)), rng.getrandbits(32))


def histories(rng: Random) -> Iterator[tuple[Hnsw, dict[int, Vector], Vector]]:
    """Insert and delete, and sometimes yield the index, its vectors and a query."""
    index = random_index(rng)
    points = random_points(rng)
    deletions = rng.choice((0.0, 0.2, 0.7))
    live: dict[int, Vector] = {}
    for id, point in points.items():
        if rng.random() < 0.3:
            yield index, live, rng.choice(list(points.values()))
        index.insert(id, point)
        live[id] = point
        if rng.random() < deletions:
            index.delete(deleted := rng.choice(list(live)))
            del live[deleted]


@invariant("A search of every vector returns the true k nearest, with ties by id.")
def ExactSearchIsCorrect(rng: Random) -> Iterator[str]:
    """Compare brute force with sorting, and check the measure of recall."""
    points = random_points(rng)
    query = rng.choice(list(points.values()))
    k = rng.randint(1, 8)
    truth = sorted((dist(query, point), id) for id, point in points.items())[:k]
    found = [id for _, id in brute_force(points, query, k)]
    if found != (expected := [id for _, id in truth]):
        yield f"the {k} nearest are {expected}, but brute force returns {found}"
    hits = rng.randint(0, len(truth))
    if not isclose(
        share := recall([*truth[:hits], (inf, -1)], truth), hits / len(truth)
    ):
        yield f"finding {hits} of {len(truth)} neighbours gives a recall of {share:g}"


@invariant("A search returns k matching vectors, or all of them if there are fewer.")
def FilteredSearchIsComplete(rng: Random) -> Iterator[str]:
    """Draw k, the beam width and the share of vectors that match."""
    for index, live, query in histories(rng):
        share = rng.choice((0.1, 0.5, 1.0))
        wanted = {id for id in range(100) if rng.random() < share}
        matching = wanted & live.keys()
        k = rng.randint(1, 12)
        found = index.search(query, k, rng.randint(1, 20), wanted.__contains__)
        ids = [id for _, id in found]
        if not live.keys() >= set(ids):
            return  # That is for NoStaleResults to report.
        if not len(ids) == len(matching & set(ids)) == min(k, len(matching)):
            yield f"{sorted(matching)} match, but asking for {k} gives {ids}"
        distances = [round(dist(query, live[id]), 9) for id in ids]
        if distances != sorted(distances):
            yield f"the results are not the nearest first, but at {distances}"


@invariant("A search never returns a deleted vector.")
def NoStaleResults(rng: Random) -> Iterator[str]:
    """Search without a filter, between insertions and deletions."""
    for index, live, query in histories(rng):
        k = rng.randint(1, 12)
        ids = [id for _, id in index.search(query, k, rng.randint(1, 20))]
        if stale := sorted(set(ids) - live.keys()):
            yield f"{stale[0]} is deleted, but the search returns {ids}"


@invariant("A node has a bounded number of edges, to other nodes of its layer.")
def DegreeIsBounded(rng: Random) -> Iterator[str]:
    """Check the graph as it grows."""
    for index, _, _ in histories(rng):
        if problem := minimal_naive.DegreeIsBounded(index):
            yield problem


def SearchesFindNeighbours(rng: Random) -> Iterator[str]:
    """Among evenly spread points, a wide beam usually finds the nearest."""
    index = Hnsw(6, 20, rng.getrandbits(32))
    points = [(rng.random(), rng.random()) for _ in range(150)]
    for id, point in enumerate(points):
        index.insert(id, point)
    results = {id: index.search(points[id], 1, 20) for id in range(0, 150, 5)}
    hits = sum(result == [(0.0, id)] for id, result in results.items())
    if hits < len(results) / 2:
        yield f"only {hits} of {len(results)} searches for a stored vector find it"


MINIMAL_SWEEP = input_sweep(
    ExactSearchIsCorrect, DegreeIsBounded, NoStaleResults, FilteredSearchIsComplete
)
RECALL_SWEEP = input_sweep(SearchesFindNeighbours)
