"""A few seconds of traffic, in which one tenant misbehaves."""

from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from random import Random
from typing import NamedTuple

from lessons.cases.noisy_tenant import designs
from lessons.cases.noisy_tenant.designs import SERVERS, TENANTS, Queue

CAPACITY = 100  # Requests per second, for each server.
PATIENCE = 1  # The seconds for which a client waits for a server's answer.
KEYS = 200  # For each tenant.
TOLERATED = 0.1  # A tenant is hurt if a larger share of its requests fails.
DESIGNS = {
    "Hashing": designs.Hashing,
    "Ranges": designs.Ranges,
    "Cells": designs.Cells,
    "Shuffle sharding": designs.ShuffleSharding,
    "Hashing + quota": designs.HashingWithQuota,
}
#: The requests per second that Alice sends.
TROUBLES = {"Flood: 1,500/s": 1500, "Busy day: 180/s": 180, "Poison requests": 50}
CLIENTS = ("Clients retry", "No retries")


@dataclass(frozen=True)
class Traffic:
    """The conditions of a run.

    Attributes:
        trouble: One of `TROUBLES`.
        alice: The number of the tenant who causes it.
        load: The share of the total capacity that all tenants normally use.
        width: The number of servers in a cell or a shuffle shard.
        client: One of `CLIENTS`.
        seconds: The length of the run.
    """

    trouble: str = "Flood: 1,500/s"
    alice: int = min(12, TENANTS - 1)
    load: float = 0.4
    width: int = 2
    client: str = CLIENTS[0]
    seconds: float = 4


class Service(NamedTuple):
    """The share of requests that failed, for each party."""

    alice: float
    others: Mapping[int, float]
    servers: Mapping[str, float]

    @property
    def hurt(self) -> list[int]:
        """The other tenants who lost more than the `TOLERATED` share."""
        return [tenant for tenant, lost in self.others.items() if lost > TOLERATED]


@lru_cache(maxsize=1)  # All designs receive the same requests.
def requests(traffic: Traffic, seed: int | str) -> list[tuple[float, int, int]]:
    """Return the time, tenant and key of each request, in order."""
    rng = Random(seed)
    rates = [traffic.load * CAPACITY * len(SERVERS) / TENANTS] * TENANTS
    rates[traffic.alice] = TROUBLES[traffic.trouble]
    arrivals = sorted(
        (rng.random() * traffic.seconds, tenant)
        for tenant, rate in enumerate(rates)
        for _ in range(max(1, round(rate * traffic.seconds)))
    )
    return [(now, tenant, int(rng.random() * KEYS)) for now, tenant in arrivals]


def serve(design: str, traffic: Traffic, seed: int | str = 1) -> Service:
    """Run the traffic on one of the `DESIGNS`. The seed decides times and keys."""
    queues = {server: Queue(CAPACITY) for server in SERVERS}
    service = DESIGNS[design](traffic.width)
    crashed = set()
    attempts = 1 if traffic.client == "No retries" else None
    offered = dict.fromkeys([*range(TENANTS), *SERVERS], 0)
    served = dict(offered)
    for now, tenant, key in requests(traffic, seed):
        offered[tenant] += 1
        if not service.admits(tenant, now):
            continue
        for server in service.replicas(tenant, key)[:attempts]:
            offered[server] += 1
            if tenant == traffic.alice and traffic.trouble == "Poison requests":
                crashed.add(server)
            queue = queues[server]
            is_accepted = server not in crashed and queue.accept(now)
            if is_accepted and queue.busy_until - now <= PATIENCE:
                served[server] += 1
                served[tenant] += 1
                break
    lost = {each: 1 - served[each] / count for each, count in offered.items() if count}
    others = {tenant: lost[tenant] for tenant in range(TENANTS)}
    alice = others.pop(traffic.alice)
    return Service(alice, others, {server: lost.get(server, 0) for server in SERVERS})
