"""Wrong ways for the minimal gateway to retry, and the runs that expose them."""

from math import inf

from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.gateway import (
    BASE_BACKOFF,
    Gateway,
    HttpRequest,
    HttpResponse,
    TokenBucket,
    Upstream,
)
from lessons.operations.gateway.study.minimal_scenarios import (
    SERVERS,
    NoBudget,
    small_shop,
)
from lessons.sim import Simulation, script


class RetriesPosts(Gateway):
    """Retries a request whatever its method."""

    async def forward(
        self, client: str, service: str, request: HttpRequest, deadline: float
    ) -> HttpResponse:
        """Call servers until one gives an answer, or no more retries are allowed."""
        tried: list[str] = []
        response = HttpResponse(504)
        while self.monotonic < deadline:
            server = self.choose(service, tried)
            if server is None:
                return response if tried else HttpResponse(503)
            if not tried:  # The client pays once, and only if a server is available.
                if client not in self.buckets:
                    self.buckets[client] = TokenBucket(self.rate, self.burst)
                if wait := self.buckets[client].take(self.monotonic):
                    return HttpResponse(429, retry_after=wait)
                self.budgets[service].deposit()
            tried.append(server.name)
            response = await self.attempt(server, request, deadline)
            if response.status < 500 or len(tried) >= self.attempts:
                break
            backoff = self.rng.uniform(0, BASE_BACKOFF * 2 ** (len(tried) - 1))
            if self.monotonic + backoff >= deadline:
                break
            # Pay before sleeping, so that concurrent requests see the new balance.
            if not self.budgets[service].withdraw():
                break
            await self.sleep(backoff)
        return response


class FullTimeouts(Gateway):
    """Gives each attempt a whole timeout, however little time is left."""

    async def attempt(
        self, server: Upstream, request: HttpRequest, deadline: float
    ) -> HttpResponse:
        return await super().attempt(server, request, deadline=inf)


def lost_responses(request: str) -> SimulationCheck:
    """Return a check in which the servers work, but their responses are lost."""

    def build(design: type[Gateway]) -> Simulation:
        sim = small_shop(design=design, utilization=0)
        for server in SERVERS:
            sim.at(0.1).cut(server, "g1")
        sim.apply(script(f"0.2 users {request}"))
        return sim

    return SimulationCheck(build, 2.0)


SHOWN = (
    Counterexample(
        "retries any method",
        RetriesPosts,
        Gateway,
        "OnlyIdempotentRetried",
        lost_responses("request /shop POST"),
        "A response is lost, so the gateway places the order again.",
        "RFC 9110, 9.2.2",
    ),
    Counterexample(
        "gives every attempt a full timeout",
        FullTimeouts,
        Gateway,
        "DeadlineRespected",
        lost_responses("request /shop GET 1.5"),
        "The client has half a second left, but its retry is given a whole second.",
        "Beyer et al. 2016, chapter 22",
    ),
    Counterexample(
        "has no retry budget",
        NoBudget,
        Gateway,
        "RetriesWithinBudget",
        lost_responses("burst 6"),
        "Six requests time out together, and all of them try again.",
        "Beyer et al. 2016, chapter 22",
    ),
)
