"""A distributed lock with leases, and storage that checks fencing tokens.

Leases follow Gray and Cheriton (1989), and fencing follows Chubby's sequencers
(Burrows 2006, section 2.4). There is one server, one exclusive lock and one document.
``lessons.agreement.locks`` adds replication, wait queues, shared locks and Redlock.
"""

from dataclasses import dataclass

from lessons.node import Client, Node, TimedOut, Timer, message


@message
class Acquire:
    """Ask for the lock. The request is refused if the lock is taken."""


@message
class Renew:
    """Extend the lease that was granted with ``token``."""

    token: int


@message
class Release:
    """End the lease that was granted with ``token``."""

    token: int


@message
class Granted:
    """The lease has ``token``, and lasts ``ttl`` seconds on the server's clock."""

    token: int
    ttl: float


@message
class Refused:
    """The lock is taken, or the request's token is stale."""


class LockServer(Node):
    """Grants one lock, which expires ``ttl`` seconds after its last renewal."""

    def __init__(self, ttl: float = 1.0) -> None:
        self.ttl = ttl
        self.holder: str | None = None
        self.token = 0  # The token of the most recent grant.
        self.timer: Timer | None = None

    def on_acquire(self, sender: str, request: Acquire) -> None:
        """Grant the lock with a new token, if it is free."""
        if self.holder is not None:
            self.reply(Refused())
            return
        self.token += 1
        self.set_holder(sender)
        self.restart_timer()
        self.reply(Granted(self.token, self.ttl))

    def set_holder(self, holder: str | None) -> None:
        """Record the holder and the token, so that both survive a crash."""
        self.holder = holder
        self.disk.put("lock", (self.holder, self.token))
        self.disk.sync()

    def restart_timer(self) -> None:
        """Let the lease run for a full TTL from now."""
        if self.timer is not None:
            self.timer.cancel()
        self.timer = self.after(self.ttl, self.expire)

    def expire(self) -> None:
        """Free the lock, unless its holder has already released it."""
        if self.holder is not None:
            self.set_holder(None)

    def is_current(self, token: int) -> bool:
        """Return whether the lease with this token is still in force."""
        return self.holder is not None and token == self.token

    def on_release(self, sender: str, request: Release) -> None:
        """Free the lock, if the token is current."""
        # A delayed release must not free the lock of a later holder.
        if self.is_current(request.token):
            self.set_holder(None)

    def on_renew(self, sender: str, request: Renew) -> None:
        """Extend the lease, if the token is current."""
        if self.is_current(request.token):
            self.restart_timer()
            self.reply(Granted(self.token, self.ttl))
        else:
            self.reply(Refused())

    def start(self) -> None:
        self.holder, self.token = self.disk.get("lock", (None, 0))
        # The holder may have renewed just before the crash, so allow a full TTL.
        if self.holder is not None:
            self.restart_timer()


@message
class Write:
    """Replace the document."""

    token: int
    value: str


@message
class Read:
    """Ask for the document."""

    token: int


@message
class Document:
    """The request was accepted, and the document now contains ``value``."""

    value: str


class Storage(Node):
    """Stores a document, and rejects the requests of superseded lock holders."""

    def start(self) -> None:
        self.highest, self.value = self.disk.get("document", (0, ""))

    def on_write(self, sender: str, request: Write) -> None:
        if request.token < self.highest:
            self.reply(Refused())
            return
        self.save(request.token, request.value)
        self.reply(Document(self.value))

    def save(self, token: int, value: str) -> None:
        """Store both in one record, so that a crash cannot separate them."""
        self.highest = token
        self.value = value
        self.disk.put("document", (token, value))
        self.disk.sync()

    def on_read(self, sender: str, request: Read) -> None:
        if request.token < self.highest:
            self.reply(Refused())
            return
        # From now on, no earlier holder can change the value that we return.
        self.save(request.token, self.value)
        self.reply(Document(self.value))


@dataclass
class Lease:
    """A client's record of a grant. ``deadline`` is on its monotonic clock."""

    token: int
    deadline: float
    released: bool = False


class LeaseClient(Client):
    """Acquires the lock from ``server``, and renews it in the background."""

    drift = 0.1  # Our clock runs at most 10% slower than the server's.
    timeout = 0.1  # Seconds to wait for a reply.

    def __init__(self, server: str) -> None:
        self.server = server

    async def request_lease(self, request: Acquire | Renew) -> Lease | None:
        """Return the lease, or None if the server refuses or does not reply."""
        # The server cannot have started its timer before we sent the request.
        sent = self.monotonic
        try:
            reply = await self.call(self.server, request, self.timeout)
        except TimedOut:
            return None
        if isinstance(reply, Refused):
            return None
        self.ttl: float = reply.ttl
        return Lease(reply.token, deadline=sent + self.ttl * (1 - self.drift))

    def holds(self, lease: Lease) -> bool:
        """Return whether the lease is certainly valid at this instant."""
        return not lease.released and self.monotonic < lease.deadline

    async def acquire(self) -> Lease | None:
        """Try once to acquire the lock, and return None on failure."""
        lease = await self.request_lease(Acquire())
        if lease is not None:
            self.spawn(self.keep_alive(lease))
        return lease

    async def keep_alive(self, lease: Lease) -> None:
        """Renew the lease until it is released or its deadline passes."""
        await self.sleep(self.ttl / 3)
        while self.holds(lease):
            renewed = await self.request_lease(Renew(lease.token))
            if renewed is not None:  # Otherwise try again: there may still be time.
                lease.deadline = renewed.deadline
            await self.sleep(self.ttl / 3)

    def release(self, lease: Lease) -> None:
        """Give up the lock. If the message is lost, the lease expires instead."""
        lease.released = True
        self.send(self.server, Release(lease.token))
