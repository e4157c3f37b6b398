"""The request pipeline: route, filters, balancer, breaker, rate limit and retries."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from math import ceil

from lessons.node import (
    Node,
    TimedOut,
    UnknownNode,
    backoff,
    check_int,
    check_seconds,
    check_tuple,
)
from lessons.node.validation import require
from lessons.operations.gateway.circuit_breaker import Permit
from lessons.operations.gateway.global_rate_limit import GlobalRateLimit, QuotaClient
from lessons.operations.gateway.load_balancer import Upstream
from lessons.operations.gateway.messages import (
    HttpError,
    HttpRequest,
    HttpResponse,
    is_valid_response,
    normalize_request,
)
from lessons.operations.gateway.pool import ServicePolicy, UpstreamPool
from lessons.operations.gateway.rate_limiter import ClientBuckets
from lessons.operations.gateway.retry import first_done, is_idempotent, wait_for
from lessons.operations.gateway.routes import MAX_ROUTES, Route, RouteTable
from lessons.operations.gateway.validation import check_flag
from lessons.operations.service_registry import RegistryClient

# Bounds of the backoff delay before a retry, in seconds.
BASE_BACKOFF = 0.025
MAX_BACKOFF = 0.25


def check_wait(wait: float) -> None:
    """Raise a 429 HttpError if a rate limit demands a wait, in seconds."""
    if wait:
        raise HttpError(429, "over the rate limit", ("retry-after", str(ceil(wait))))


@dataclass
class Forwarding:
    """The state of a request that is being forwarded.

    Attributes:
        deadline: A time on the gateway's monotonic clock.
        tried: The server id of each attempt so far.
        refused: How many of these attempts are known not to have reached a server.
    """

    client: str
    request: HttpRequest
    route: Route
    pool: UpstreamPool
    quota: QuotaClient | None
    deadline: float
    tried: list[str] = field(default_factory=list)
    refused: int = 0


class Gateway(Node):
    """A reverse proxy for the services in a registry. It keeps nothing on disk.

    An application uses ``add``, ``remove``, ``replace`` and ``respond``.

    Args:
        registries: Names of the service registries.
        routes: The initial route table.
        policies: Policies by service name. Other services use the default.
        capacity: Maximum concurrent requests. Further requests get 503.
        send_405: Respond to a wrong method with 405, instead of the 404 that the
            Kubernetes Gateway API requires.
        grace: Seconds for which instances stay in use if a registry suddenly lacks
            many of them.

    Raises:
        ValueError: An argument is invalid.
    """

    def __init__(
        self,
        registries: tuple[str, ...],
        routes: Iterable[Route],
        policies: Mapping[str, ServicePolicy] | None = None,
        capacity: int = 10_000,
        send_405: bool = False,
        grace: float = 30.0,
    ) -> None:
        require(
            isinstance(policies, Mapping | None),
            "policies",
            policies,
            "a mapping of services to their policies",
        )
        self.registries = registries
        self.table = RouteTable(routes)
        self.policies = dict(policies or {})
        check_tuple(
            "policies", tuple(self.policies.values()), ServicePolicy, MAX_ROUTES
        )
        check_int("capacity", capacity, minimum=1)
        check_flag("send_405", send_405)
        check_seconds("grace", grace, minimum=0)
        self.grace = grace
        self.capacity = capacity
        self.send_405 = send_405
        self.active = 0
        self.buckets = ClientBuckets()
        self.pools: dict[str, UpstreamPool] = {}
        self.quotas: dict[GlobalRateLimit, QuotaClient] = {}

    def start(self) -> None:
        """Start watching the services named in the routes."""
        self.registry = RegistryClient(self, self.registries, grace=self.grace)
        self.replace(self.table.routes)

    # Configuration

    def replace(self, routes: Iterable[Route]) -> None:
        """Replace the route table. Buckets and breakers keep their state.

        Raises:
            ValueError: The table is invalid. Nothing has changed.
        """
        self.table = RouteTable(routes)
        services = {route.service for route in self.table.routes if route.service}
        for service in sorted(self.pools.keys() - services):
            self.pools.pop(service).close()
        for service in sorted(services - self.pools.keys()):
            policy = self.policies.get(service) or ServicePolicy()
            self.pools[service] = UpstreamPool(self, self.registry, service, policy)
        shared = (
            route.global_limit for route in self.table.routes if route.global_limit
        )
        self.quotas = {
            limit: self.quotas.get(limit) or QuotaClient(self, limit)
            for limit in shared
        }

    def add(self, route: Route) -> None:
        """Add a route, or raise ValueError if one has the same conditions."""
        self.replace((*self.table.routes, route))

    def remove(self, route: Route) -> bool:
        """Remove a route, and return whether it existed."""
        before = self.table.routes
        self.replace(each for each in before if each != route)
        return route in before

    # A request

    async def on_http_request(self, client: str, request: HttpRequest) -> None:
        """Reply to a request from another node."""
        self.reply(await self.respond(client, request))

    async def respond(self, client: str, request: HttpRequest) -> HttpResponse:
        """Return the response to a request. Errors become 4xx and 5xx responses.

        Args:
            client: The identity used for rate limits and sticky sessions.
            request: The request as received, before validation.
        """
        self.active += 1
        try:
            if self.active > self.capacity:
                raise HttpError(503, "the gateway is at its capacity")
            return await self.handle(client, normalize_request(request))
        except HttpError as error:
            return error.response
        except Exception as error:  # A bug in a filter must fail only its own request.
            self.note("internal error", error=repr(error))
            return HttpResponse(500, b"internal error of the gateway")
        finally:
            self.active -= 1

    async def handle(self, client: str, request: HttpRequest) -> HttpResponse:
        """Route, filter and forward a normalized request, or raise HttpError."""
        route = self.match(request)
        passed = []
        if route.filters:
            # A client that is over its limit must not learn whether its key is right.
            self.take_tokens(self.monotonic, route, client, peek=True)
        for stage in route.filters:
            result = stage.before(request, route.prefix)
            if isinstance(result, HttpResponse):
                # Otherwise a client could guess API keys at any rate.
                self.take_tokens(self.monotonic, route, client)
                break
            request = result
            passed.append(stage)
        else:
            result = await self.forward(self.prepare(client, request, route))
        for stage in reversed(passed):
            result = stage.after(result)
        require(
            is_valid_response(result),
            "the result of a filter",
            result,
            "a valid response",
        )
        return result

    def match(self, request: HttpRequest) -> Route:
        """Return the request's route, or raise a 404 or 405 HttpError."""
        if route := self.table.match(request):
            return route
        if self.send_405 and (
            methods := {each.method for each in self.table.candidates(request)}
        ):
            raise HttpError(
                405,
                f"no route for the method {request.method}",
                ("allow", ", ".join(sorted(methods))),
            )
        raise HttpError(404, "no route")

    def prepare(self, client: str, request: HttpRequest, route: Route) -> Forwarding:
        """Fix the deadline, pool and quota, so a reload cannot affect the request."""
        if not route.service:
            raise HttpError(503, "the route has no service")
        deadline = self.monotonic + min(request.timeout, route.timeout)
        quota = self.quotas[route.global_limit] if route.global_limit else None
        return Forwarding(
            client, request, route, self.pools[route.service], quota, deadline
        )

    async def forward(self, job: Forwarding) -> HttpResponse:
        """Make the first attempt, and retry failures while that is allowed."""
        if job.quota:
            await job.quota.refill(job.deadline)
        response = await (self.hedged(job) if job.route.hedge else self.attempt(job))
        while (
            response.failed
            and job.tried
            and self.is_retriable(job)
            and await self.back_off(job)
        ):
            calls = len(job.tried)
            retried = await self.attempt(job)
            if len(job.tried) == calls:
                # The retry was never sent, so report how the last real attempt ended.
                break
            response = retried
        return response

    def is_retriable(self, job: Forwarding) -> bool:
        """Return whether the request is idempotent and has attempts left."""
        return is_idempotent(job.request) and len(job.tried) < job.route.attempts

    async def back_off(self, job: Forwarding) -> bool:
        """Wait before a retry. Return False if the deadline or budget forbids one."""
        pause = backoff(len(job.tried) - 1, self.rng, BASE_BACKOFF, MAX_BACKOFF)
        if self.monotonic + pause >= job.deadline or not job.pool.budget.try_acquire(
            self.monotonic
        ):
            return False
        await self.sleep(pause)
        return True

    async def hedged(self, job: Forwarding) -> HttpResponse:
        """Make an attempt, and a second concurrent one if the first is slow.

        The slower attempt is not cancelled, so its breaker still learns the result.
        """
        if job.pool.hedge_delay.seconds is None:
            return await self.attempt(job)
        first = self.spawn(self.attempt(job))
        await wait_for(self, first, job.pool.hedge_delay.seconds)
        if (
            not first.done
            and self.is_retriable(job)
            and job.pool.budget.try_acquire(self.monotonic)
        ):
            first, second = await first_done(first, self.spawn(self.attempt(job)))
            if first.result().failed:
                first = second
        response: HttpResponse = await first
        return response

    # One attempt

    async def attempt(self, job: Forwarding) -> HttpResponse:
        """Call one server, unless a stage of the pipeline rejects the request."""
        server = permit = ok = None
        try:
            now = self.monotonic
            timeout = self.time_left(now, job)
            server, permit = job.pool.acquire(now, job.client, job.tried)
            if not job.tried:
                self.charge(now, job)
            response = await self.call_server(job, server, timeout)
            ok = self.outcome(job.route, response, timeout)
            return response
        except HttpError as error:
            return error.response
        finally:
            if server:
                self.release(server, permit, ok)

    def time_left(self, now: float, job: Forwarding) -> float:
        """Return the next attempt's timeout in seconds, or raise a 504 HttpError."""
        if now >= job.deadline:
            raise HttpError(504, "the deadline has passed")
        return min(job.route.attempt_timeout, job.deadline - now)

    def charge(self, now: float, job: Forwarding) -> None:
        """Take tokens from every limit, or take none and raise a 429 HttpError."""
        if job.quota:
            check_wait(job.quota.wait(now))
        self.take_tokens(now, job.route, job.client)
        if job.quota:
            job.quota.spend()
        job.pool.budget.record_request(now)

    def take_tokens(
        self, now: float, route: Route, client: str, peek: bool = False
    ) -> None:
        """Charge a request to the route's local limits, or raise HttpError, 429."""
        check_wait(self.buckets.take(now, route.limits, client, route.cost, peek))

    async def call_server(
        self, job: Forwarding, server: Upstream, timeout: float
    ) -> HttpResponse:
        """Return the server's response, 504 on timeout or 502 if it is invalid."""
        job.tried.append(server.id)
        began = self.monotonic
        try:
            request = replace(job.request, timeout=timeout)
            response = await self.send_upstream(server, request)
        except TimedOut:
            return HttpResponse(504, b"the server did not answer in time")
        except UnknownNode:
            return HttpResponse(502, b"the address of the server is unknown")
        if not is_valid_response(response):
            return HttpResponse(
                502, b"the response of the server is invalid or too large"
            )
        if job.route.hedge and response.status < 400:
            job.pool.hedge_delay.add(self.monotonic - began)
        return response

    async def send_upstream(self, server: Upstream, request: HttpRequest) -> object:
        """Send one request and return the reply. Override it to use real HTTP.

        Raises:
            TimedOut: No reply arrived within ``request.timeout`` seconds.
            UnknownNode: The server's address cannot be resolved.
        """
        return await self.call(server.instance.address, request, request.timeout)

    def outcome(
        self, route: Route, response: HttpResponse, timeout: float
    ) -> bool | None:
        """Classify a response as a success, a failure or neither (None).

        Client errors do not count against a server. Nor does a timeout when the client
        allowed less than half of the usual time.
        """
        rushed = (
            response.status == 504
            and timeout < min(route.attempt_timeout, route.timeout) / 2
        )
        return None if rushed or 400 <= response.status < 500 else not response.failed

    def release(self, server: Upstream, permit: Permit | None, ok: bool | None) -> None:
        """Release the outstanding-request count and permit of an attempt."""
        server.outstanding -= 1
        if permit:
            permit.leave(self.monotonic, ok)
