"""Five ways to meet a sudden surge of traffic. Time advances a second at a time."""

from random import Random
from typing import NamedTuple

from lessons.minimal.autoscaling import Autoscaler, Fleet, ratio_formula
from lessons.minimal.event_processing import BoundedQueue, ExpiringQueue
from lessons.minimal.gateway import RetryBudget

NORMAL_LOAD = 2  # Requests per second. A server completes one per second.
NORMAL_SERVERS = 4
PEAK_SERVERS = 22


class Request(NamedTuple):
    """An attempt to serve one user."""

    user: int
    sent: int
    attempt: int = 1


class Queueing:
    """Keeps the usual servers, and queues up to a minute's work for them."""

    def __init__(self) -> None:
        self.fleet = Fleet(NORMAL_SERVERS, NORMAL_LOAD)
        self.queue = BoundedQueue(capacity=60 * NORMAL_SERVERS)

    def offer(self, request: Request) -> None:
        """Queue a request, unless the queue is full."""
        self.queue.put(request, request.sent)

    def work(self, now: int, database_limit: int) -> list[Request]:
        """Return the requests that are completed in this second."""
        capacity = min(self.fleet.ready, database_limit)
        taken = [self.queue.take(now) for _ in range(capacity)]
        done = [request for request in taken if request is not None]
        self.fleet.tick(len(done))  # This accounts for CPU usage and cost.
        return done

    def retry_delay(self, request: Request, rng: Random) -> int | None:
        """Return the seconds before a request that timed out is retried, if it is."""
        return None


class Retrying(Queueing):
    """Its clients make up to three attempts, with exponential backoff and jitter."""

    def __init__(self, has_budget: bool) -> None:
        super().__init__()
        self.budget = RetryBudget() if has_budget else None

    def offer(self, request: Request) -> None:
        if self.budget and request.attempt == 1:
            self.budget.deposit()
        super().offer(request)

    def retry_delay(self, request: Request, rng: Random) -> int | None:
        if request.attempt == 3 or (self.budget and not self.budget.withdraw()):
            return None
        return rng.randint(1, 4 * 2**request.attempt)


class Shedding(Queueing):
    """Drops a request once it has used up half of its user's patience."""

    def __init__(self, patience: int) -> None:
        super().__init__()
        self.queue = ExpiringQueue(100_000, "reject", max_wait=patience / 2)


class Autoscaling(Shedding):
    """Aims at ``target`` percent CPU. A new server takes ``startup`` seconds."""

    def __init__(self, patience: int, target: int, startup: int) -> None:
        super().__init__(patience)
        servers = ratio_formula(NORMAL_LOAD, 100, target)
        self.fleet = Fleet(servers, NORMAL_LOAD, startup)
        self.autoscaler = Autoscaler(target, window=120)
        self.autoscaler.max_replicas = 2 * PEAK_SERVERS

    def work(self, now: int, database_limit: int) -> list[Request]:
        if now % 15 == 0:
            self.fleet.resize(self.autoscaler.decide(self.fleet.observation(), now))
        return super().work(now, database_limit)


class ScalingOnArrivals(Autoscaling):
    """Measures the arriving work per server, which can exceed 100%."""

    rates: tuple[int, ...] = (NORMAL_LOAD,) * 30  # Arrivals in each recent second.
    arrived = 0

    def offer(self, request: Request) -> None:
        self.arrived += 1
        super().offer(request)

    def work(self, now: int, database_limit: int) -> list[Request]:
        # These replace the fleet's 30 samples of CPU usage.
        self.fleet.samples.extend(rate / self.fleet.ready for rate in self.rates)
        self.rates = (*self.rates[1:], self.arrived)
        self.arrived = 0
        return super().work(now, database_limit)


class SpareCapacity(Shedding):
    """Always runs enough servers for the expected peak."""

    def __init__(self, patience: int) -> None:
        super().__init__(patience)
        self.fleet = Fleet(PEAK_SERVERS, NORMAL_LOAD)
