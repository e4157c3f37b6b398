"""A leaderless replicated register: quorum reads and writes with read repair.

This is the complete algorithm of Attiya, Bar-Noy and Dolev (1995), in the
multi-writer form of Lynch and Shvartsman (1997). It stores a single value.
``lessons.replication.quorums`` adds many keys, concurrent versions, hinted handoff and
anti-entropy.
"""

from collections.abc import Sequence

from lessons.node import Client, Node, message


@message
class Versioned:
    """A value and its version. Versions compare by counter first, then by writer."""

    counter: int
    writer: str
    value: str | None

    @property
    def version(self) -> tuple[int, str]:
        """The pair by which values are ordered."""
        return (self.counter, self.writer)


EMPTY = Versioned(counter=0, writer="", value=None)


@message
class Load:
    """Ask a replica for its current value."""


@message
class Store:
    """Ask a replica to keep ``item``, unless it already has a newer one."""

    item: Versioned


@message
class Ack:
    """The replica has ``item``, or something newer, on its disk."""


class Replica(Node):
    """One of the N replicas. It never talks to the others."""

    def current(self) -> Versioned:
        """Return the stored value."""
        item: Versioned = self.disk.get("item", EMPTY)
        return item

    def on_load(self, sender: str, request: Load) -> None:
        """Reply with the stored value and its version."""
        self.reply(self.current())

    def on_store(self, sender: str, request: Store) -> None:
        """Keep the newer of the two values, and acknowledge."""
        # Messages can be delayed or duplicated, so an old write may arrive last.
        if request.item.version > self.current().version:
            self.disk.put("item", request.item)
        # Acknowledge only what would survive a crash.
        self.disk.sync()
        self.reply(Ack())


class RegisterClient(Client):
    """Reads from R replicas and writes to W. Linearizable if R + W > N.

    Args:
        replicas: Names of the N replicas.
        r: Number of replies that a read waits for (the read quorum).
        w: Number of acknowledgements that a write waits for (the write quorum).
        timeout: Seconds to wait for a quorum in each phase.
    """

    def __init__(
        self, replicas: Sequence[str], r: int, w: int, timeout: float = 0.2
    ) -> None:
        self.replicas = replicas
        self.r = r
        self.w = w
        self.timeout = timeout

    async def load_newest(self) -> Versioned:
        """Ask all replicas, and return the newest of the first R replies."""
        replies: dict[str, Versioned] = await self.gather(
            self.replicas, Load(), first=self.r, timeout=self.timeout
        )
        return max(replies.values(), key=lambda item: item.version)

    async def store(self, item: Versioned) -> None:
        """Send ``item`` to all replicas, and wait for W acknowledgements."""
        await self.gather(
            self.replicas, Store(item), first=self.w, timeout=self.timeout
        )

    async def write(self, value: str) -> None:
        """Replace the value.

        Raises:
            TimedOut: No quorum replied. The write may still take effect later.
        """
        newest = await self.load_newest()
        # An unfinished write of ours may sit on a replica outside this quorum. We
        # remember our last counter on disk, so two values never share a version.
        counter = max(self.disk.get("counter", 0), newest.counter) + 1
        self.disk.put("counter", counter)
        self.disk.sync()
        await self.store(Versioned(counter, self.name, value))

    async def read(self) -> str | None:
        """Return the newest value, or None if nothing has been written.

        Raises:
            TimedOut: No quorum replied.
        """
        newest = await self.load_newest()
        # Read repair: the value may be on a single replica so far. Copy it to a
        # write quorum first, so that no later read can return an older one.
        await self.store(newest)
        return newest.value
