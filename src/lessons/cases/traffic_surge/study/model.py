"""Twenty minutes of traffic, with a surge that begins after the first."""

from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import count, islice
from math import ceil
from random import Random
from typing import NamedTuple

from lessons.cases.traffic_surge import designs
from lessons.cases.traffic_surge.designs import Request

BEGINS = 60  # In seconds.
RAMP = 60
RETRIES = ("No retry budget", "Retry budget: 20%")
#: The requests per second that the database can support.
DATABASES = {"Ample database": 1000, "Database limit: 8/s": 8}


@dataclass(frozen=True)
class Surge:
    """The conditions of a run.

    Attributes:
        ends: The minute at which the traffic returns to normal.
        factor: The peak, as a multiple of the normal load.
        target: The autoscaler's CPU target in percent.
        startup: The seconds until a new server is ready.
        retries: One of `RETRIES`.
        database: One of `DATABASES`.
        patience: The seconds for which a user waits for each attempt.
        minutes: The length of the run.
    """

    ends: int = 8
    factor: float = 10
    target: int = 50
    startup: int = 60
    retries: str = RETRIES[0]
    database: str = "Ample database"
    patience: int = 4
    minutes: int = 20

    def load(self, now: int) -> float:
        """Return the mean number of users who arrive in this second."""
        risen = min(1, (now - BEGINS) / RAMP) if BEGINS <= now < 60 * self.ends else 0
        return designs.NORMAL_LOAD * (1 + (self.factor - 1) * risen)


DESIGNS: dict[str, Callable[[Surge], designs.Queueing]] = {
    "Queue": lambda surge: designs.Queueing(),
    "Queue and retry": lambda surge: designs.Retrying(surge.retries == RETRIES[1]),
    "Shed load": lambda surge: designs.Shedding(surge.patience),
    "Autoscale": lambda it: designs.Autoscaling(it.patience, it.target, it.startup),
    "Spare capacity": lambda surge: designs.SpareCapacity(surge.patience),
}
#: The lab's designs, and the refinements of autoscaling that the page adds to them.
ALL_DESIGNS = DESIGNS | {
    "On arrivals": lambda it: designs.ScalingOnArrivals(
        it.patience, it.target, it.startup
    ),
    "Autoscale, tuned": lambda it: designs.Autoscaling(
        it.patience, target=30, startup=15
    ),
    "On arrivals, tuned": lambda it: designs.ScalingOnArrivals(
        it.patience, target=30, startup=15
    ),
}


class Outcome(NamedTuple):
    """What a run achieved, and what it cost.

    Attributes:
        arrived: The number of users who arrived in each second.
        served: How many of those got an answer in time.
        longest_wait: The most seconds that one of them waited.
        cost: The server-hours of a day that is normal apart from this run.
        servers: The largest number of servers that were ready.
        is_elastic: Whether that number changed.
    """

    arrived: Sequence[int]
    served: Sequence[int]
    longest_wait: int
    cost: float
    servers: int
    is_elastic: bool

    @property
    def failed(self) -> int:
        """The number of users who were never served."""
        return sum(self.arrived) - sum(self.served)

    @property
    def failed_share(self) -> float:
        """The same, as a share of all users."""
        return self.failed / sum(self.arrived)

    @property
    def has_recovered(self) -> bool:
        """Whether nearly all users of the last minute were served."""
        return sum(self.served[-60:]) >= 0.95 * sum(self.arrived[-60:])


@lru_cache(maxsize=3)  # All designs meet the same users, with and without a surge.
def first_attempts(surge: Surge, seed: int | str) -> list[tuple[Request, ...]]:
    """Return the requests of the users who arrive in each second."""
    rng = Random(seed)
    users = count()
    attempts = []
    for now in range(60 * surge.minutes):
        arrived = round(surge.load(now) * rng.uniform(0.6, 1.4))
        attempts.append(tuple(Request(user, now) for user in islice(users, arrived)))
    return attempts


def meet(design: str, surge: Surge, seed: int | str = 1) -> Outcome:
    """Run a surge on one of `ALL_DESIGNS`. The seed decides the arrivals."""
    outcome = _run(design, surge, seed)
    quiet = replace(surge, factor=1, ends=0, minutes=240 if outcome.is_elastic else 1)
    rest_of_day = _quiet_cost(design, quiet, seed) * (24 - surge.minutes / 60)
    return outcome._replace(cost=round(outcome.cost + rest_of_day))


@lru_cache(maxsize=256)
def _quiet_cost(design: str, quiet: Surge, seed: int | str) -> float:
    """Measure the usual hourly cost. An autoscaler also reacts to random variation."""
    return _run(design, quiet, seed).cost * 60 / quiet.minutes


def _run(design: str, surge: Surge, seed: int | str) -> Outcome:
    """Return an outcome whose cost is that of this run alone."""
    rng = Random(seed)
    seconds = range(60 * surge.minutes)
    traffic = Surge(surge.ends, surge.factor, minutes=surge.minutes)
    attempts = first_attempts(traffic, seed)
    arrived = [len(requests) for requests in attempts]
    arrival_of = [request.sent for requests in attempts for request in requests]
    sent = defaultdict(list, {now: list(attempts[now]) for now in seconds})
    service = ALL_DESIGNS[design](surge)
    waits: dict[int, int] = {}
    sizes = set()
    for now in seconds:
        sizes.add(service.fleet.ready)
        for request in sent[now]:
            service.offer(request)
        for request in service.work(now, DATABASES[surge.database]):
            if now - request.sent <= surge.patience:
                waits[request.user] = now - arrival_of[request.user]
        for request in sent.pop(now - surge.patience, []):
            if request.user in waits:
                continue
            if (delay := service.retry_delay(request, rng)) is not None:
                due = now + max(1, ceil(delay))  # This second's work is already done.
                retry = Request(request.user, due, request.attempt + 1)
                sent[retry.sent].append(retry)
    served = [0] * len(seconds)
    for user in waits:
        served[arrival_of[user]] += 1
    longest = max(waits.values(), default=0)
    cost = service.fleet.cost / 3600
    return Outcome(arrived, served, longest, cost, max(sizes), len(sizes) > 1)
