"""Word count, inverted index, sort and join (Dean 2004), and PageRank."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable
from itertools import repeat
from math import fsum
from typing import Any

from lessons.dataflow.compute.jobs.datasets import Dataset, kinds_of, read_inputs
from lessons.dataflow.compute.jobs.mapreduce import (
    MapReduce,
    Pair,
    lines_of,
    pairs_of,
    text_of,
)
from lessons.dataflow.compute.tasks import TaskSpec, check_parts
from lessons.dataflow.compute.worker import ComputeWorker, TaskFunction

WORD = re.compile("[a-z]+")
DAMPING = 0.85


def words(line: str) -> Iterable[Pair]:
    """Emit (word, 1) for each word of a line, in lower case."""
    return zip(WORD.findall(line.lower()), repeat(1))


def total(key: str, counts: list[int]) -> int:
    """Sum the counts. This reducer is also a valid combiner."""
    return sum(counts)


def postings(line: str) -> Iterable[Pair]:
    """Emit (word, [document]) for a line with a document number, a tab and text."""
    document, text = line.split("\t", 1)
    return [(word, [int(document)]) for word, _ in words(text)]


def union(key: str, lists: list[list[Any]]) -> list[Any]:
    """Return the sorted union of the lists."""
    return sorted(set().union(*lists))


def tagged(line: str) -> Iterable[Pair]:
    """Emit (key, [side, value]) for a tab-separated side, key and value."""
    side, key, value = line.split("\t", 2)
    return [(key, [{"left": 0, "right": 1}[side], value])]


def matches(key: str, rows: list[list[Any]]) -> list[list[str]]:
    """Return the inner join of a key's "left" values with its "right" values."""
    left, right = (
        [value for side, value in rows if side == wanted] for wanted in (0, 1)
    )
    return [[one, other] for one in left for other in right]


def sort_program(boundaries: str) -> MapReduce:
    """Return a sort that range-partitions at the lines of ``boundaries``."""
    cuts = sorted(lines_of(boundaries))
    return MapReduce(
        lambda line: [(line, 1)],
        total,
        total,
        lambda key, parts: min(bisect_right(cuts, key), parts - 1),
    )


def link(line: str) -> Iterable[Pair]:
    """Emit the adjacency lists of both pages in a line "source target"."""
    source, target = line.split()
    return [(source, [target]), (target, [])]


def added(page: str, shares: list[float]) -> float:
    """Sum the rank contributions that a page receives."""
    return fsum(shares)


async def spread(worker: ComputeWorker, task: TaskSpec) -> list[str]:
    """Run one PageRank iteration on matching partitions of links and ranks."""
    links, *known = (dict(pairs_of(text)) for text in await read_inputs(worker, task))
    ranks = known[0] if known else dict.fromkeys(links, 1.0)

    def shares(page: str) -> Iterable[Pair]:
        return [
            (page, 1 - DAMPING),
            *(
                (target, DAMPING * ranks[page] / len(links[page]))
                for target in links[page]
            ),
        ]

    return [
        text_of(run)
        for run in MapReduce(shares, added, added).map_task(links, task.partitions)
    ]


def pagerank(
    edges: Dataset, parts: int, rounds: int = 10, name: str = ""
) -> tuple[TaskSpec, ...]:
    """Return a PageRank job (Zaharia 2012, section 3.2.2).

    Links and ranks are co-partitioned, so their join is a narrow dependency.

    Args:
        edges: Lines of the form "source target".
        parts: The number of partitions.
        rounds: The number of iterations.
        name: A prefix for the task ids.

    Raises:
        ValueError: If ``parts`` or ``rounds`` is not from 1 to ``MAX_PARTITIONS``.
    """
    check_parts("rounds", rounds)
    links = edges.shuffle(f"{name}edges", "links.map", parts).apply(
        f"{name}links", "links.reduce"
    )
    shares = links.shuffle(f"{name}spread1.", "spread", parts)
    for round in range(1, rounds):
        ranks = shares.apply(f"{name}ranks{round}.", "add.reduce")
        shares = links.zip(ranks).shuffle(f"{name}spread{round + 1}.", "spread", parts)
    return shares.save(f"{name}ranks{rounds}.", "add.reduce")


def ranks_of(text: str) -> dict[str, float]:
    """Decode PageRank's output and normalise it, to account for dangling pages."""
    ranks = dict(pairs_of(text))
    whole = fsum(ranks.values())
    return {page: rank / whole for page, rank in ranks.items()}


WORD_COUNT = MapReduce(words, reduce=total, combine=total)
#: All programs here, as the ``kinds`` of a worker.
KINDS: dict[str, TaskFunction] = {
    **kinds_of("words", WORD_COUNT),
    **kinds_of("count", MapReduce(lambda line: [("lines", 1)], total, total)),
    **kinds_of("index", MapReduce(postings, union, union)),
    **kinds_of("join", MapReduce(tagged, matches)),
    **kinds_of("sort", sort_program),
    **kinds_of("links", MapReduce(link, union, union)),
    **kinds_of("add", MapReduce(pairs_of, added, added)),
    "spread": spread,
}
