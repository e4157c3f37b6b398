"""A service registry with leases, health checks and watches, and its clients.

There is one service and one registry, which keeps its state in memory. An instance's
name is also its address. ``lessons.operations.service_registry`` adds replication,
remote probes and operator overrides.
"""

from collections import deque

from lessons.node import Client, Condition, Node, TimedOut, message

TTL = 30.0  # Seconds for which a lease lasts.
HEARTBEAT_INTERVAL = 10.0


@message
class Register:
    """Add the sender to the list, with a new lease."""


@message
class Renew:
    """A heartbeat: extend the sender's lease."""


@message
class Deregister:
    """Remove the sender from the list, without waiting for its lease to expire."""


@message
class Unknown:
    """The reply to a heartbeat from an instance that is not listed."""


class Instance(Node):
    """Registers at start-up, and keeps its lease alive with heartbeats."""

    def __init__(self, registry: str) -> None:
        self.registry = registry

    def start(self) -> None:
        self.register()
        self.every(HEARTBEAT_INTERVAL, self.heartbeat)

    def healthy(self) -> bool:
        """Return whether we can serve requests. An application overrides this."""
        return True

    def register(self) -> None:
        """Ask to be listed, provided that we can serve."""
        if self.healthy():
            self.send(self.registry, Register())

    def heartbeat(self) -> None:
        """Ask for another TTL, or withdraw if the health check fails."""
        self.send(self.registry, Renew() if self.healthy() else Deregister())

    def on_unknown(self, sender: str, reply: Unknown) -> None:
        """Register again, because the registry has removed or forgotten us."""
        self.register()


LONG_POLL = 10.0  # Seconds for which the registry may hold a watch.
HISTORY = 8  # Changes to retain. A real registry keeps far more.


@message
class Watch:
    """Ask for everything that has happened after ``revision`` of ``log``."""

    log: int
    revision: int


@message
class Change:
    """An instance was added to the list, or removed from it."""

    revision: int
    instance: str
    added: bool


@message
class Changes:
    """All changes after the requested revision, oldest first."""

    changes: tuple[Change, ...]


@message
class Snapshot:
    """The whole list, as of ``revision`` of ``log``."""

    log: int
    revision: int
    instances: tuple[str, ...]


class Registry(Node):
    """Lists the instances that hold a lease."""

    def start(self) -> None:
        self.renewed_at: dict[str, float] = {}  # The list, with the last renewals.
        # For watches (step 4).
        self.log = self.rng.getrandbits(63)  # Different after every restart.
        self.revision = 0
        self.history: deque[Change] = deque(maxlen=HISTORY)
        self.changed = Condition(self)
        self.every(1.0, self.evict_expired)

    def on_register(self, sender: str, request: Register) -> None:
        """List the sender if it is new, and start its lease."""
        if sender not in self.renewed_at:
            self.publish(sender, added=True)
        self.renewed_at[sender] = self.monotonic

    def on_renew(self, sender: str, request: Renew) -> None:
        if sender in self.renewed_at:
            self.renewed_at[sender] = self.monotonic
        else:
            self.reply(Unknown())

    def silent_for(self, seconds: float) -> list[str]:
        """Return the instances whose last renewal is older than ``seconds``."""
        cutoff = self.monotonic - seconds
        return [name for name, time in self.renewed_at.items() if time < cutoff]

    def evict_expired(self) -> None:
        """Remove every instance whose lease has expired."""
        for name in self.silent_for(TTL):
            del self.renewed_at[name]
            self.publish(name, added=False)

    def on_deregister(self, sender: str, request: Deregister) -> None:
        """Remove the sender, unless it has already gone."""
        if sender in self.renewed_at:
            del self.renewed_at[sender]
            self.publish(sender, added=False)

    def publish(self, instance: str, added: bool) -> None:
        """Record a change under the next revision, and wake the watchers."""
        self.revision += 1
        self.history.append(Change(self.revision, instance, added))
        self.after(0, self.changed.notify_all)  # Once the current update is complete.

    async def on_watch(self, sender: str, watch: Watch) -> None:
        if watch == Watch(self.log, self.revision):  # The client is up to date.
            await self.changed.wait(LONG_POLL)
        self.reply(self.since(watch))

    def since(self, watch: Watch) -> Changes | Snapshot:
        """Return the missing changes if we have all of them, or else a snapshot."""
        compacted = self.revision - len(self.history)  # The last discarded revision.
        if watch.log != self.log or watch.revision < compacted:
            return Snapshot(self.log, self.revision, tuple(self.renewed_at))
        return Changes(tuple(c for c in self.history if c.revision > watch.revision))


class DiscoveryClient(Client):
    """Keeps a cached copy of the registry's list."""

    def __init__(self, registry: str) -> None:
        self.registry = registry
        self.log = 0
        self.revision = 0
        self.instances: set[str] = set()  # The registry's list at that revision.
        self.retained: set[str] = set()  # See step 5.
        self.retained_until = 0.0

    async def session(self) -> None:
        while True:
            watch = Watch(self.log, self.revision)
            try:
                reply = await self.call(self.registry, watch, LONG_POLL + 1)
            except TimedOut:
                continue  # Keep the cache, and ask again.
            if isinstance(reply, Snapshot):
                self.install(reply)
            else:
                for change in reply.changes:
                    self.apply(change)

    def apply(self, change: Change) -> None:
        """Advance the cache by one revision."""
        if change.added:
            self.instances.add(change.instance)
        else:
            self.instances.discard(change.instance)
        self.retained.discard(change.instance)
        self.revision = change.revision

    def install(self, snapshot: Snapshot) -> None:
        """Replace the cache, but retain what a restarted registry has forgotten."""
        if snapshot.log != self.log:
            self.retained = set(self.lookup())
            self.retained_until = self.monotonic + TTL
        self.retained -= set(snapshot.instances)
        self.instances = set(snapshot.instances)
        self.log = snapshot.log
        self.revision = snapshot.revision

    def lookup(self) -> list[str]:
        """Return the addresses to try, without contacting the registry."""
        if self.monotonic < self.retained_until or not self.instances:
            return sorted(self.instances | self.retained)
        return sorted(self.instances)


def within_threshold(total: int, missing: int) -> bool:
    """Return whether at most one instance, or 15% of them, are missing."""
    return missing <= max(1, 0.15 * total)


class SelfPreservingRegistry(Registry):
    """Stops evicting when too many instances are silent at once."""

    def start(self) -> None:
        super().start()
        self.mode = "ready"
        self.preserved_at = self.monotonic
        self.evicted_at: list[float] = []

    def evict_expired(self) -> None:
        """Evict expired instances, unless a partition is the likelier explanation."""
        now = self.monotonic
        self.evicted_at = [time for time in self.evicted_at if now - time < TTL]
        total = len(self.renewed_at) + len(self.evicted_at)
        missing = len(self.silent_for(TTL / 2)) + len(self.evicted_at)
        if not within_threshold(total, missing):
            self.mode = "self-preserving"
            self.preserved_at = now
            return
        self.mode = "ready"
        # After self-preservation, every instance gets a full TTL in which to renew.
        if now - self.preserved_at > TTL:
            self.evicted_at += [now] * len(self.silent_for(TTL))
            super().evict_expired()
