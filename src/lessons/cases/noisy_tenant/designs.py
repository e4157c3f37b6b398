"""Five ways to share the servers of a service among its tenants."""

from dataclasses import dataclass
from functools import cache

from lessons.minimal.hash_ring import Ring, stable_hash

TENANTS = 40  # They are numbered from 0.
SERVERS = [f"s{number}" for number in range(8)]
MAX_WAIT = 0.2  # Seconds.


@dataclass
class Queue:
    """Serves ``rate`` requests per second, and rejects those that would wait long."""

    rate: float
    busy_until: float = 0.0

    def accept(self, now: float) -> bool:
        """Take on one more request, if there is room for it."""
        if self.busy_until - now > MAX_WAIT:
            return False
        self.busy_until = max(now, self.busy_until) + 1 / self.rate
        return True


RING = Ring()
for server in SERVERS:
    RING.add_node(server)


@cache
def clockwise(name: str) -> tuple[str, ...]:
    """Return all servers, in the order in which they follow a name on the ring."""
    return tuple(RING.preference_list(stable_hash(name), len(SERVERS)))


class Hashing:
    """Spreads the keys of every tenant over all servers."""

    def __init__(self, width: int) -> None:
        self.width = width  # The servers per tenant, in the designs that limit them.

    def servers_of(self, tenant: int) -> list[str]:
        """Return the servers that may hold the tenant's keys."""
        return SERVERS

    def replicas(self, tenant: int, key: int) -> list[str]:
        """Return the first two of the tenant's servers, clockwise from the key."""
        order = clockwise(f"{tenant}/{key}")
        allowed = self.servers_of(tenant)
        return [server for server in order if server in allowed][:2]

    def admits(self, tenant: int, now: float) -> bool:
        """Return whether a request may pass the entrance of the service."""
        return True


class Ranges(Hashing):
    """Keeps each range of five tenants on one server and its successor."""

    def servers_of(self, tenant: int) -> list[str]:
        first = tenant * len(SERVERS) // TENANTS
        return [SERVERS[first], SERVERS[(first + 1) % len(SERVERS)]]


class Cells(Hashing):
    """Divides the servers into groups that have nothing in common."""

    def servers_of(self, tenant: int) -> list[str]:
        cells = len(SERVERS) // self.width
        cell = tenant * cells // TENANTS
        return SERVERS[cell * self.width : (cell + 1) * self.width]


class ShuffleSharding(Hashing):
    """Gives each tenant its own pseudorandom combination of servers."""

    def servers_of(self, tenant: int) -> list[str]:
        return list(clockwise(f"tenant {tenant}")[: self.width])


QUOTA = 200  # Requests per second, for each tenant.


class HashingWithQuota(Hashing):
    """Rejects a tenant's excess before it reaches any server."""

    def __init__(self, width: int) -> None:
        super().__init__(width)
        self.quotas = [Queue(QUOTA) for _ in range(TENANTS)]

    def admits(self, tenant: int, now: float) -> bool:
        return self.quotas[tenant].accept(now)
