"""Experiments on backoff and thundering herds."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from heapq import heapify, heappop, heappush
from random import Random

from lessons.node import backoff

Backoff = Callable[[int, Random, float], float]


def backoff_policy(jitter: str, base: float = 0.005, cap: float = 2.0) -> Backoff:
    """Return a backoff function with the given kind of jitter."""
    return lambda failures, rng, last: backoff(failures, rng, base, cap, jitter, last)


def contend(clients: int, policy: Backoff, seed: int | str = 1) -> tuple[float, int]:
    """Simulate Brooker's experiment, in which clients contend to update one row.

    Each client uses optimistic concurrency control and retries until it succeeds. A
    message takes about 10 ms.

    Returns:
        The seconds until the last client finishes, and the number of attempted writes.
    """
    rng = Random(seed)

    def hop() -> float:
        return abs(rng.gauss(0.010, 0.002))

    version = writes = failures = 0
    last = 0.0
    end = 0.0
    events: list[tuple[float, int, int, int, float]] = [
        (hop(), client, -1, 0, 0.0) for client in range(clients)
    ]
    heapify(events)
    while events:
        time, client, seen, failures, last = heappop(events)
        if seen < 0:  # The read returns, and the write follows.
            heappush(events, (time + hop() + hop(), client, version, failures, last))
            continue
        writes = writes + 1
        notified = time + hop()
        if seen == version:
            version = version + 1
            end = max(end, notified)
        else:
            wait = policy(failures + 1, rng, last)
            heappush(events, (notified + wait + hop(), client, -1, failures + 1, wait))
    return end, writes


def arrivals(
    jitter: str, tasks: int = 1000, failures: int = 4, seed: int = 1
) -> Counter[int]:
    """Count retries per tenth of a second when many tasks keep failing together."""
    rng = Random(seed)
    counts = Counter[int]()
    for _ in range(tasks):
        time = 0.0
        for attempt in range(failures):
            time += backoff(attempt, rng, 1.0, 60.0, jitter)
            counts[int(10 * time)] += 1
    return counts
