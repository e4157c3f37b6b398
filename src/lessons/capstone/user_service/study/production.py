"""The whole assembly under steady traffic, for the opening, the lab and experiments."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace
from itertools import count
from typing import Any

from lessons.capstone.user_service import GatewayClient, UserRecord
from lessons.capstone.user_service.assembly import Assembly, Instance, run
from lessons.capstone.user_service.cache_aside import TTL, key_of
from lessons.capstone.user_service.study.checks.assembling import (
    GATEWAYS,
    assemble,
    simulation_of,
)
from lessons.capstone.user_service.study.checks.workload import Administrator
from lessons.capstone.user_service.study.machines import (
    OPENS,
    SYNC_TIME,
    ReleasedRepository,
    on_machine,
)
from lessons.capstone.user_service.study.on_call import OnCall
from lessons.check import with_mixin
from lessons.node import Client, TimedOut, check_int
from lessons.operations.gateway import HttpRequest
from lessons.replication.cache import CacheClient
from lessons.sim import DiskModel, Simulation, script
from lessons.storage.distributed_sql import CommitUnknown
from lessons.storage.sql_engine import SqlError

POPULAR = tuple(f"p{number}" for number in range(6))
#: Of ten requests, five read a cached profile, three miss the cache, and two write.
MIX = ("hit", "miss", "hit", "write", "hit", "miss", "hit", "miss", "hit", "write")
RATE = 10  # Requests per second.
CRAWL_RATE = 30
TIMEOUT = 1.0  # Seconds.
HISTORY = 30  # Seconds for which results are kept.


class Founder(Administrator):
    """Also creates the popular users, and puts them in the cache."""

    async def session(self) -> None:
        await super().session()
        rows = ", ".join(f"('{id}', '{id}', '', '', 1, 0)" for id in POPULAR)
        with suppress(SqlError, CommitUnknown):  # They exist if we have restarted.
            await self.config.database(self).run(f"INSERT INTO users VALUES {rows}")
        cache = CacheClient(self, self.config.caches)
        for id in POPULAR:
            await cache.put(key_of(id), UserRecord(id, id).pack(), 1, TTL)


class Visitors(Client):
    """Send requests at a fixed rate, whether or not the earlier ones have finished.

    Attributes:
        results: For each recent second, its number and how many requests succeeded
            and failed in it.
    """

    watched = ("results",)

    def __init__(self, rate: int, mix: tuple[str, ...]) -> None:
        self.rate = rate
        self.mix = mix
        self.results: tuple[tuple[int, int, int], ...] = ()
        self.outcomes: list[bool] = []
        self.apis = [GatewayClient(self, GATEWAYS), GatewayClient(self, GATEWAYS[::-1])]

    async def session(self) -> None:
        await self.sleep(max(0.0, OPENS - self.now))
        self.every(1.0, self.count_second)
        for number in count():
            self.spawn(self.visit(self.mix[number % len(self.mix)]))
            await self.sleep(1 / self.rate)

    def count_second(self) -> None:
        """Record the outcomes of the second that has just ended."""
        succeeded = sum(self.outcomes)
        result = round(self.now), succeeded, len(self.outcomes) - succeeded
        self.results = (*self.results, result)[-HISTORY:]
        self.outcomes.clear()

    async def visit(self, kind: str) -> None:
        """Make one request. A miss looks up an unused ID, so it succeeds with 404."""
        id = (
            self.rng.choice(POPULAR)
            if kind == "hit"
            else f"{self.rng.getrandbits(20):x}"
        )
        request = HttpRequest("GET", f"/users/{id}", timeout=TIMEOUT)
        if kind == "write":
            body = json.dumps({"username": id, "email": f"{id}@example.org"}).encode()
            request = HttpRequest("PUT", request.path, body=body, timeout=TIMEOUT)
        succeeded = False
        with suppress(TimedOut):
            response = await self.rng.choice(self.apis).send(request)
            succeeded = not response.failed
        self.outcomes.append(succeeded)


class Crawler(Client):
    """Somebody else's program, which lists users as often as it likes."""

    rate = 0

    async def session(self) -> None:
        while True:
            if self.rate:
                self.spawn(self.list_users())
            await self.sleep(self.rng.uniform(0.5, 1.5) / (self.rate or 2))

    async def list_users(self) -> None:
        """Request one page, and ignore the response."""
        api = GatewayClient(self, [self.rng.choice(GATEWAYS)])
        with suppress(TimedOut):
            await api.send(HttpRequest("GET", "/users", "after=p3", timeout=TIMEOUT))

    def ask_crawl(self, rate: int = CRAWL_RATE) -> None:
        """List users this many times per second, up to 40. Zero stops the crawler."""
        self.rate = max(0, min(rate, 40))


def production(
    seed: int = 1,
    *,
    design: type = Assembly,
    rate: int = RATE,
    mix: tuple[str, ...] = MIX,
    instances: int = 2,
) -> Simulation:
    """Return the assembly with visitors, an idle crawler and the person on call.

    Args:
        seed: The seed of the run.
        design: Replaces the assembly or the component of which it is a subclass.
        rate: The visitors' requests per second.
        mix: The kinds of request that they make in turn: "hit", "miss" or "write".
        instances: The number of instances.
    """
    check_int("rate", rate, minimum=1)
    servers = assemble(design, instances).items()
    nodes = {name: (on_machine(kind), given) for name, (kind, given) in servers}
    for kind, given in nodes.values():
        if issubclass(kind, Instance):
            config = given["config"]
            released = with_mixin(config.repository_class, ReleasedRepository)
            given["config"] = replace(config, repository_class=released)
    nodes["admin"] = Founder, nodes["admin"][1]
    monitor = nodes["monitor"][1]
    replicas = [name for shard in Assembly.shards for name in shard]
    targets = (*monitor["targets"], *Assembly.sql_servers, *replicas)
    monitor["targets"] = tuple(dict.fromkeys(targets))
    monitor.setdefault("timeout", monitor["interval"] / 2)
    nodes |= run("visitors", Visitors, rate=rate, mix=mix)
    nodes |= run("crawler", Crawler) | run("you", OnCall)
    return simulation_of(nodes, seed, disk=DiskModel(sync=SYNC_TIME))


def incident(design: type, story: str, **options: Any) -> Simulation:
    """Return ``production`` with a script of faults."""
    sim = production(design=design, **options)
    if story:
        sim.apply(script(story))
    return sim


def goodput(sim: Simulation) -> list[int]:
    """Return the number of the visitors' successful requests in each recent second."""
    return [succeeded for _, succeeded, _ in sim.state["visitors"].results]
