"""Three seconds of traffic through the minimal gateway, for the lab to draw."""

from collections import Counter
from collections.abc import Collection
from dataclasses import dataclass
from typing import NamedTuple, Self, cast

from lessons.check import with_mixin
from lessons.lab import InvariantStatus, invariants_of
from lessons.minimal.gateway import Gateway, HttpRequest, HttpResponse, Upstream
from lessons.operations.gateway.study.checks.workload import SHOP, USERS
from lessons.operations.gateway.study.experiments import percentile
from lessons.operations.gateway.study.minimal_scenarios import (
    FAULTY_PAGE,
    UnlimitedBudget,
    small_shop,
)
from lessons.sim import observer

DURATION = 3  # Seconds.
DEADLINE = 1.0  # Seconds for which a user waits.
BURST = min(5, Gateway({}, {}).burst)  # The picture has room for five tokens.
SAMPLES = 10  # Of the gateway's state, per second.
FAULTY_EVERY = 2  # If there is a faulty page, one request in this many is for it.


class Answer(NamedTuple):
    """When a request was sent, how many seconds it took, and its status."""

    sent: float
    latency: float
    status: int
    is_faulty: bool  # Whether it was for the faulty page.


class Call(NamedTuple):
    """One attempt at a request. Attempts are numbered from 1."""

    server: str
    attempt: int
    sent: float
    ended: float
    status: int


class Sample(NamedTuple):
    """The gateway's state. ``budget`` is None if retries are unlimited."""

    breakers: dict[str, str]
    tokens: float
    budget: float | None


@observer
class RecordsCalls(Gateway):
    """Mixin that keeps what the picture needs."""

    def start(self) -> None:
        super().start()
        self.recorded: list[Call] = []
        self.tries = Counter[str]()

    async def attempt(
        self, server: Upstream, request: HttpRequest, deadline: float
    ) -> HttpResponse:
        sent = self.now
        self.tries[request.query] += 1
        number = self.tries[request.query]
        response = await super().attempt(server, request, deadline)
        self.recorded.append(Call(server.name, number, sent, self.now, response.status))
        return response

    def sample(self) -> Sample:
        """Return the present state."""
        bucket = self.buckets.get(USERS)
        budget = self.budgets[SHOP]
        return Sample(
            {each.name: each.breaker.state for each in self.pools[SHOP]},
            bucket.tokens if bucket else BURST,
            None if isinstance(budget, UnlimitedBudget) else budget.balance,
        )


@dataclass(frozen=True)
class Traffic:
    """Every answer and call, oldest first, and the gateway's state over time."""

    answers: list[Answer]
    calls: list[Call]
    samples: list[Sample]
    invariants: list[InvariantStatus]

    def __deepcopy__(self, memo: object) -> Self:
        """Share the record, which never changes, between the boards of a drag."""
        return self

    @property
    def retries(self) -> int:
        """The number of calls that were not first attempts."""
        return sum(each.attempt > 1 for each in self.calls)

    @property
    def good_failed(self) -> int:
        """The number of failed requests that were not for the faulty page."""
        return sum(each.status >= 500 and not each.is_faulty for each in self.answers)

    @property
    def opens_despite_budget(self) -> bool:
        """Whether a breaker has opened, although retries were limited."""
        budgeted = (each for each in self.samples if each.budget is not None)
        return any("open" in each.breakers.values() for each in budgeted)

    @property
    def error_share(self) -> float:
        """The fraction of the requests that ended with a broken server's error."""
        errors = sum(each.status == 500 for each in self.answers)
        return errors / max(1, len(self.answers))

    @property
    def served(self) -> int:
        """The number of successful requests."""
        return sum(each.status == 200 for each in self.answers)

    @property
    def failed(self) -> int:
        """The number of errors and timeouts."""
        return sum(each.status >= 500 for each in self.answers)

    @property
    def rejected(self) -> int:
        """The number of requests that found no token."""
        return len(self.answers) - self.served - self.failed

    @property
    def p99(self) -> float:
        """The tail latency of the requests that were not rejected, in seconds."""
        times = [each.latency for each in self.answers if each.status != 429]
        return percentile(times, 99) if times else 0.0


def run_traffic(
    seed: int | str,
    design: type[Gateway],
    *,
    attempts: int,
    load: int,
    limit: int,
    broken: Collection[str],
    has_faulty_page: bool,
) -> Traffic:
    """Send ``load`` evenly spaced requests a second, and wait for their answers."""
    sim = small_shop(
        seed,
        design=with_mixin(design, RecordsCalls),
        utilization=0,
        attempts=attempts,
        rate=limit,
        burst=BURST,
    )
    sim.continue_after_violations()
    for server in sorted(broken):
        sim.at(0.001).ask(server, "fail")
    for number in range(1, load * DURATION + 1):
        is_faulty = has_faulty_page and number % FAULTY_EVERY == 0
        path = FAULTY_PAGE if is_faulty else "/shop"
        sim.at(number / load).ask(USERS, "request", [path, "GET", DEADLINE])
    samples = []
    for step in range(DURATION * SAMPLES + 1):
        sim.run(step / SAMPLES)
        gateway = cast(RecordsCalls, sim.node("g1"))
        samples.append(gateway.sample())
    answers = [
        Answer(
            each.called,
            each.returned - each.called,
            each.value.status,
            FAULTY_PAGE in each.args,
        )
        for each in sim.run(DURATION + 2 * DEADLINE).history()
        if each.returned
    ]
    calls = sorted(gateway.recorded, key=lambda call: call.sent)
    return Traffic(answers, calls, samples, invariants_of(sim))
