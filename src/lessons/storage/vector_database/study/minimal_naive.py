"""Wrong versions of the minimal HNSW, and the properties that expose them."""

from lessons.check import Counterexample, PropertyCheck
from lessons.minimal.vector_database import Filter, Hnsw, Neighbour, Vector, accept_all
from lessons.storage.vector_database.study.experiments import clusters


class FiltersAfterwards(Hnsw):
    """Searches first, and then discards the results that do not match."""

    def search(
        self, query: Vector, k: int, ef_search: int = 20, matches: Filter = accept_all
    ) -> list[Neighbour]:
        if not self.layers:
            return []

        def accept(node: int) -> bool:
            return node not in self.tombstones and matches(node)

        starts = self.descend(query, 0)
        results = self.search_layer(query, starts, 0, max(k, ef_search))
        return [result for result in results if accept(result[1])][:k]


class IgnoresTombstones(Hnsw):
    """Accepts deleted nodes as results."""

    def search(
        self, query: Vector, k: int, ef_search: int = 20, matches: Filter = accept_all
    ) -> list[Neighbour]:
        if not self.layers:
            return []

        def accept(node: int) -> bool:
            return matches(node)

        starts = self.descend(query, 0)
        results = self.search_layer(query, starts, 0, max(k, ef_search), accept)
        if len(results) < k:  # Other matches may be unreachable, so scan for them.
            results = sorted(
                self.score(query, node) for node in self.vectors if accept(node)
            )
        return results[:k]


class NeverPrunes(Hnsw):
    """Adds edges back to a new node without any limit."""

    def connect(self, node: int, candidates: list[Neighbour], layer: int) -> None:
        edges = self.layers[layer]
        edges[node] = self.select_neighbours(candidates, self.m)
        for other in edges[node]:
            edges[other].append(node)


class SelectsNearest(Hnsw):
    """Connects a node to its nearest candidates, whatever their direction."""

    def select_neighbours(self, candidates: list[Neighbour], limit: int) -> list[int]:
        return [node for _, node in sorted(candidates)[:limit]]


def FilteredSearchIsComplete(
    index: Hnsw, query: Vector, k: int, matching: set[int]
) -> str | None:
    """A search returns k matching vectors, or all of them if there are fewer."""
    found = {id for _, id in index.search(query, k, matches=lambda id: id in matching)}
    live = matching - index.tombstones
    if wrong := found - matching:
        return f"a search returns vector {min(wrong)}, which does not match the filter"
    if len(found) < min(k, len(live)):
        return f"{len(live)} vectors match, but asking for {k} gives {sorted(found)}"
    return None


def NoStaleResults(index: Hnsw, id: int) -> str | None:
    """After a vector is deleted, a search at its position does not return it."""
    index.delete(id)
    found = [node for _, node in index.search(index.vectors[id], 3)]
    return f"{id} is deleted, but the search returns {found}" if id in found else None


def DegreeIsBounded(index: Hnsw) -> str | None:
    """No node has more edges than its layer allows."""
    for layer, edges in enumerate(index.layers):
        limit = index.max_degree(layer)
        for node, others in edges.items():
            if len(others) > limit:
                return f"node {node} has {len(others)} edges, and the limit is {limit}"
            if node in others or not edges.keys() >= set(others):
                return f"not all of {others} are other nodes of {node}'s layer"
    return None


def AllVectorsReachable(index: Hnsw) -> str | None:
    """A beam as wide as the collection finds every vector."""
    size = len(index.vectors)
    for id, vector in index.vectors.items():
        distance, _ = index.search(vector, 1, size)[0]
        if distance > 0:
            return f"even a beam as wide as all {size} vectors misses vector {id}"
    return None


def clustered(design: type[Hnsw], seed: int | str = 1, spread: int = 25) -> Hnsw:
    """Index 80 points in six clusters, with M = 3."""
    index = design(m=3)
    for id, vector, _ in clusters(80, 6, spread=spread, seed=seed):
        index.insert(id, vector)
    return index


SHOWN = (
    Counterexample(
        "filter after the search",
        FiltersAfterwards,
        Hnsw,
        "FilteredSearchIsComplete",
        PropertyCheck(
            FilteredSearchIsComplete,
            lambda design: (clustered(design), (0, 0), 5, set(range(0, 80, 10))),
        ),
        "One vector in ten matches, so a beam of 20 holds too few of them.",
        "pgvector/pgvector#671",
    ),
    Counterexample(
        "select the nearest neighbours",
        SelectsNearest,
        Hnsw,
        "AllVectorsReachable",
        PropertyCheck(AllVectorsReachable, lambda design: (clustered(design),)),
        "Short edges displace the long ones, which were the only way to some nodes.",
        "Malkov and Yashunin 2020",
        guaranteed=False,
    ),
    Counterexample(
        "never prune",
        NeverPrunes,
        Hnsw,
        "DegreeIsBounded",
        PropertyCheck(DegreeIsBounded, lambda design: (clustered(design),)),
        "Early nodes keep gaining edges, and become expensive to expand.",
        "",
    ),
    Counterexample(
        "ignore tombstones",
        IgnoresTombstones,
        Hnsw,
        "NoStaleResults",
        PropertyCheck(NoStaleResults, lambda design: (clustered(design), 7)),
        "A deleted node stays in the graph, so the search still finds it.",
        "",
    ),
)
