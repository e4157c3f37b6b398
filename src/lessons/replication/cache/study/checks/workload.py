"""A price database and the clients that read it through caches."""

from __future__ import annotations

from contextlib import suppress
from typing import Any, ClassVar, cast

from lessons.node import Client, DiskFull, Node, RpcError, Task, TimedOut, message
from lessons.replication.cache import (
    DEFAULT_CACHE,
    Cache,
    CacheClient,
    CachePut,
    CacheServer,
    LoadingCache,
    SingleFlight,
)
from lessons.sim import observer

DATABASE = "database"


@message
class AskPrice:
    """Read a price."""

    key: str


@message
class WritePrice:
    """Write a price, or delete it with None."""

    key: str
    value: str | None


@message
class PriceFound:
    """A price and its version."""

    value: str | None
    version: int


@message
class PriceOperation:
    """A completed read or write. ``done`` is False if an invalidation is pending."""

    kind: str
    key: str
    version: int
    begun: float
    ended: float
    done: bool = True


class PriceDatabase(Node):
    """The source of truth. It replies to a read after ``pace`` seconds."""

    watched = ("prices", "asked")

    def __init__(self, pace: float = 0.03) -> None:
        self.pace = pace

    def start(self) -> None:
        """Recover the rows from disk."""
        self.rows = {
            key: PriceFound(*self.disk.get(key)) for key in list(self.disk.keys())
        }
        self.asked = 0

    @property
    def prices(self) -> str:
        """The prices that have been written, for display."""
        return (
            ", ".join(f"{key} {row.value}" for key, row in self.rows.items())
            or "price 10"
        )

    def row(self, key: str) -> PriceFound:
        """Return a row. A key that was never written has price 10 and version 1."""
        return self.rows.get(key, PriceFound("10", 1))

    async def on_ask_price(self, sender: str, request: AskPrice) -> None:
        """Read immediately and reply after a delay."""
        row = self.row(request.key)
        self.asked += 1
        await self.sleep(self.pace)
        self.reply(row)

    def on_write_price(self, sender: str, request: WritePrice) -> None:
        """Write a price durably with the next version."""
        row = PriceFound(request.value, self.row(request.key).version + 1)
        try:
            self.disk.put(request.key, [row.value, row.version])
        except DiskFull as error:
            return self.note("cannot write", reason=str(error))  # The client times out.
        self.disk.sync()
        self.rows[request.key] = row
        self.reply(row)


@observer
class WatchedCache(CacheServer):
    """A cache server that displays its entries and leases."""

    watched = ("holds", "fetching")

    @property
    def holds(self) -> str:
        """Each key with its value."""
        puts: list[CachePut] = [
            entry.value.put for entry in self.caches[DEFAULT_CACHE].entries.values()
        ]
        return (
            ", ".join(f"{put.key} {(put.value or b'none').decode()}" for put in puts)
            or "nothing"
        )

    @property
    def fetching(self) -> str:
        """The keys with an outstanding lease."""
        return ", ".join(map(str, self.leases[DEFAULT_CACHE].granted)) or "none"


class PriceUser(Client):
    """Base class of clients. ``sees`` is the last price that it read."""

    watched: ClassVar[tuple[str, ...]] = ("sees", "completed")

    def start(self) -> None:
        """Start with no completed operations."""
        self.sees = "?"
        self.completed: tuple[PriceOperation, ...] = ()
        super().start()

    async def load(self, key: str) -> PriceFound:
        """Query the database."""
        return cast(PriceFound, await self.call(DATABASE, AskPrice(key), 1.0))

    async def write(self, key: str, value: str | None) -> PriceFound:
        """Write to the database."""
        return cast(PriceFound, await self.call(DATABASE, WritePrice(key, value), 1.0))

    def record(
        self, kind: str, key: str, version: int, begun: float, done: bool = True
    ) -> None:
        """Record a completed operation for the invariants."""
        self.completed = (
            *self.completed,
            PriceOperation(kind, key, version, begun, self.now, done),
        )


class Customer(PriceUser):
    """A cache-aside client that works through ``keys``.

    ``options`` are passed to ``CacheClient``.
    """

    def __init__(
        self,
        caches: tuple[str, ...],
        keys: tuple[str, ...] = (),
        ttl: float = 300.0,
        **options: Any,
    ) -> None:
        self.caches = caches
        self.keys = keys
        self.ttl = ttl
        self.options = options

    def start(self) -> None:
        """Create the cache client."""
        self.cache = CacheClient(self, self.caches, **self.options)
        super().start()

    async def session(self) -> None:
        """Use all of the cache's operations at random."""
        for number, key in enumerate(self.keys):
            await self.sleep(0.1 * self.rng.random())
            choice = self.rng.random()
            if choice < 0.25:
                await self.ask_write(key, f"{number}")
            elif choice < 0.3:
                await self.cache.clear()
            elif choice < 0.4:
                await self.store_after_write(key, f"{number}")
            elif choice < 0.45:
                with suppress(RpcError):
                    await self.cache.touch(key, self.ttl / 10)
                await self.cache.statistics()
            else:
                await self.ask_read(key)

    async def store_after_write(self, key: str, value: str) -> None:
        """Write a price, and cache it by compare-and-set or, failing that, by add."""
        begun = self.now
        with suppress(TimedOut, RpcError):
            version = (await self.write(key, value)).version
            with suppress(RpcError):
                await self.cache.compare_and_set(
                    key, version - 1, value.encode(), version, self.ttl
                )
            done = await self.cache.remove(key, version - 1)
            self.record("write", key, version, begun, done)
            await self.cache.add(key, value.encode(), version, self.ttl)

    async def ask_read(self, key: str = "price") -> None:
        """Read a price through the cache."""

        async def load() -> tuple[bytes | None, int]:
            found = await self.load(key)
            return None if found.value is None else found.value.encode(), found.version

        begun = self.now
        try:
            found = await self.cache.fetch(key, load, self.ttl)
        except TimedOut:
            return
        self.sees = "not sold" if found.value is None else found.value.decode()
        self.record("read", key, found.version, begun)

    async def ask_write(self, key: str = "price", value: str = "12") -> None:
        """Write a price to the database, then delete it from the cache."""
        begun = self.now
        try:
            written = await self.write(key, value or None)
        except TimedOut:
            return
        done = await self.cache.remove(key, written.version)
        self.record("write", key, written.version, begun, done)


class Shop(PriceUser):
    """A process with many readers and a local cache of the given classes."""

    watched = (*PriceUser.watched, "loads")

    def __init__(
        self,
        loading: type[LoadingCache] = LoadingCache,
        flights: type[SingleFlight] = SingleFlight,
    ) -> None:
        self.kinds = loading, flights

    def start(self) -> None:
        """Start with an empty cache."""
        loading, flights = self.kinds
        self.cache = loading(self, Cache(10_000), self.load_version, self.store_price)
        self.cache.flights = flights()
        self.readers: list[Task] = []
        # The number of database queries in progress.
        self.loads = 0
        super().start()

    async def load_version(self, key: Any) -> bytes:
        """Load the version of a price, which is all that the invariants need."""
        self.loads += 1
        try:
            return str((await self.load(key)).version).encode()
        finally:
            self.loads -= 1

    async def store_price(self, key: Any, value: bytes) -> None:
        """Write a price."""
        await self.write(key, value.decode())

    def ask_read(self, key: str = "price", readers: int = 1) -> None:
        """Start ``readers`` concurrent reads."""
        self.readers += [self.spawn(self.read(key)) for _ in range(readers)]

    async def read(self, key: str) -> None:
        """Read a price and record its version."""
        begun = self.now
        version = await self.cache.get(key) or b"0"
        self.record("read", key, int(version), begun)

    def ask_cancel(self) -> None:
        """Cancel the first reader."""
        self.readers.pop(0).cancel()

    async def ask_write(self, key: str = "price", value: str = "12") -> None:
        """Write a price to the database, then invalidate it locally."""
        begun = self.now
        written = await self.write(key, value)
        self.cache.forget(key)
        self.record("write", key, written.version, begun)
