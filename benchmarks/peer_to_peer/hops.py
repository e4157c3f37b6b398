"""DHT: hops and requests per lookup among 100 to 1,000,000 peers."""

from __future__ import annotations

from collections.abc import Sequence
from math import log2
from random import Random
from statistics import fmean

from benchmarks.report import Report, Row
from lessons.partitioning.peer_to_peer.node_id import BITS
from lessons.partitioning.peer_to_peer.study.checks.common import addresses
from lessons.partitioning.peer_to_peer.study.checks.naive import Query
from lessons.partitioning.peer_to_peer.study.experiments import (
    IdealNetwork,
    cost,
    flooded,
    random_graph,
)

MAX_FLOODED = 1000  # peers, because a flood is simulated message by message


def row_of(count: int, lookups: int) -> Row:
    """Return the mean cost of random lookups, and of a flood, among ``count`` peers."""
    names, rng = addresses(count), Random(1)
    hops, requests = {}, {}
    for k in (1, 20):
        network = IdealNetwork(names, k)
        done = [
            network.lookup(rng.choice(names), rng.getrandbits(BITS))
            for _ in range(lookups)
        ]
        hops[k], requests[k] = (
            [each.hops[each.result[0]] for each in done],
            [len(each.asked) for each in done],
        )
    flood = (
        f"{cost(flooded(random_graph(names), '', 16), Query, '')[0]:,}"
        if count <= MAX_FLOODED
        else "not run"
    )
    return {
        "peers": count,
        "log2 n": round(log2(count), 1),
        "hops, k = 1": round(fmean(hops[1]), 1),
        "maximum hops, k = 1": max(hops[1]),
        "hops, k = 20": round(fmean(hops[20]), 1),
        "requests, k = 20": round(fmean(requests[20]), 1),
        "requests, flooding": flood,
    }


def measure(
    repetitions: int,
    long: bool,
    sizes: Sequence[int] = (100, 1000, 10_000, 1_000_000),
    lookups: int = 200,
) -> Report:
    """Count hops and requests for each network size, deterministically."""
    rows = [row_of(count, lookups) for count in sizes]
    return Report(
        name="dht_hops",
        title="the cost of a lookup",
        workload=(
            f"{lookups} lookups of random IDs with full buckets, 3 requests at a time; "
            "and one flood of the whole network, with 4 neighbours per peer."
        ),
        unit="hops and requests",
        rows=rows,
        conclusion=(
            "A lookup's cost grows with the logarithm of the network size, and a "
            "flood's grows linearly."
        ),
        repetitions=1,
    )
