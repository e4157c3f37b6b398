"""What real machines add to the assembly: work takes time, and exporters measure it.

In the simulator, computation is instantaneous, so nothing could ever be overloaded.
These mixins charge for queries and for starting an instance. They change no protocol.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from lessons.capstone.user_service import UserRecord, UserRepository
from lessons.capstone.user_service.assembly import Instance, MeteredGateway, ShardServer
from lessons.node import DiskFull, Semaphore, message
from lessons.operations.deployment import ServiceSpec
from lessons.operations.gateway import HttpRequest, HttpResponse, RateLimit
from lessons.operations.monitoring import MetricRegistry
from lessons.operations.monitoring.messages import MetricsText, ScrapeMetrics
from lessons.operations.tracing import TraceSpan
from lessons.sim import observer
from lessons.storage.distributed_sql import SqlServer
from lessons.storage.distributed_sql.errors import StatementCancelled
from lessons.storage.distributed_sql.sql.session import SqlConnection
from lessons.storage.sql_engine import SqlResult

QUERY_TIME = 0.05  # Seconds of processor time to read from the users table.
START_TIME = 3.0  # Seconds to start an instance.
SYNC_TIME = 0.001  # Seconds.
OPENS = 3.0  # The time at which the system has been set up, and traffic begins.
FAULTY_RELEASE = "v3"
LISTINGS_PER_SECOND = 2


class TimedConnection(SqlConnection):
    """Waits for the server's processor before it reads from the users table."""

    server: OneCoreSqlServer

    async def run(self, text: str, values: Sequence[object]) -> SqlResult:
        if "FROM users" in text:
            self.server.queries += 1
            try:
                async with self.server.processor:
                    if self.closing:
                        raise StatementCancelled("the client has disconnected")
                    await self.server.sleep(QUERY_TIME)
            finally:
                self.server.queries -= 1
        return await super().run(text, values)


class OneCoreSqlServer(SqlServer):
    """Executes one query at a time, and reports how many are running or waiting."""

    connection_class = TimedConnection

    def start(self) -> None:
        self.processor = Semaphore(1)
        self.queries = 0
        super().start()

    def on_scrape_metrics(self, monitor: str, request: ScrapeMetrics) -> None:
        metrics = MetricRegistry()
        metrics.gauge("sql_queries", "Running and waiting queries.").set(self.queries)
        self.reply(MetricsText(metrics.text()))


@observer
class WatchedShard(ShardServer):
    """Syncs before it answers a scrape, so the scrape's duration measures the disk."""

    watched = ("primary_of",)

    @property
    def primary_of(self) -> int:
        """The number of shards of which this server is the primary."""
        shards = getattr(self, "shards", ())
        return sum(shard.members[0] == self.name for shard in shards)

    def on_scrape_metrics(self, monitor: str, request: ScrapeMetrics) -> None:
        with suppress(DiskFull):
            self.disk.put("probe", self.now)
            self.disk.sync()
            self.reply(MetricsText(MetricRegistry().text()))


@observer
class WatchedInstance(Instance):
    """Takes time to start, except while the system is being set up."""

    watched = ("state", "release")

    @property
    def release(self) -> str:
        """The version that this slot runs, or "" if it is free."""
        return self.revision.version if self.revision else ""

    async def load(self, revision: ServiceSpec) -> bool:
        if self.now >= OPENS:
            await self.sleep(START_TIME)
        return revision.version == FAULTY_RELEASE or await super().load(revision)

    async def route(
        self, span: TraceSpan, version: str, request: HttpRequest, deadline: float
    ) -> HttpResponse:
        api_version = "v2" if version == FAULTY_RELEASE else version
        return await super().route(span, api_version, request, deadline)


class ReleasedRepository(UserRepository):
    """In the faulty release, reads a column that nobody has added to the table."""

    async def find(self, id: str, deadline: float) -> UserRecord | None:
        instance = self.pool.node
        if isinstance(instance, WatchedInstance) and instance.release == FAULTY_RELEASE:
            query = "SELECT avatar FROM users WHERE id = ?"
            await self.pool.run(lambda session: self.sql(session, query, id), deadline)
        return await super().find(id, deadline)


@message
class LimitListings:
    """Switches the rate limit on ``GET /users`` on or off."""

    enabled: bool


class OperatedGateway(MeteredGateway):
    """A gateway whose routes the person on call can change."""

    def start(self) -> None:
        super().start()
        self.configured = self.table

    def on_limit_listings(self, operator: str, request: LimitListings) -> None:
        """Add or remove a more specific route, which has a rate limit."""
        routes = self.configured.routes
        route = self.configured.match(HttpRequest("GET", "/users"))
        if route is None or not request.enabled:
            self.replace(routes)
            return
        limit = RateLimit("listings", LISTINGS_PER_SECOND, burst=LISTINGS_PER_SECOND)
        limited = replace(
            route, path="/users", exact=True, limits=(*route.limits, limit)
        )
        others = [each for each in routes if each is not route or not each.exact]
        self.replace((*others, limited))


#: The class that is mixed into each class of the assembly.
MACHINES: dict[type, type] = {
    SqlServer: OneCoreSqlServer,
    ShardServer: WatchedShard,
    Instance: WatchedInstance,
    MeteredGateway: OperatedGateway,
}


def on_machine(kind: type) -> type:
    """Return a server's class with the costs and the exporter of its machine."""
    for base, mixin in MACHINES.items():
        if issubclass(kind, base):
            return type(kind.__name__, (mixin, kind), {})
    return kind
