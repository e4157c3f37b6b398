"""A key-value store with one leader, asynchronous followers and session tokens.

The leader never changes, and the log is never compacted.
``lessons.replication.consistency_models`` adds shards, retries, argument checks and
size limits.
"""

from collections.abc import Sequence

from lessons.node import Client, Condition, Node, RequestId, RequestIds, message


@message
class Put:
    """A write. The same record serves as the request and as the log entry."""

    id: RequestId  # Distinguishes two writes of the same value.
    key: str
    value: int | str


@message
class Get:
    """A read, to be answered from a log with at least ``token`` entries."""

    key: str
    token: int


@message
class Result:
    """A key's value as of a log position. The first entry has position 1."""

    value: int | str
    position: int


@message
class Append:
    """The entries that follow the first ``start`` entries of the leader's log."""

    start: int
    entries: tuple[Put, ...]


@message
class Fetch:
    """Ask the leader for whatever follows the first ``start`` entries."""

    start: int


class Replica(Node):
    """Holds a log of writes, and answers reads from it."""

    def start(self) -> None:
        """Begin with an empty log."""
        self.log: tuple[Put, ...] = ()
        self.log_grew = Condition()

    def lookup(self, key: str) -> int | str:
        """Return the key's last value in the log, or 0 if it has none."""
        for entry in reversed(self.log):
            if entry.key == key:
                return entry.value
        return 0

    async def on_get(self, sender: str, request: Get) -> None:
        """Answer as soon as the log has caught up with the client's token."""
        await self.log_grew.wait_for(lambda: len(self.log) >= request.token)
        self.reply(Result(self.lookup(request.key), len(self.log)))


class Leader(Replica):
    """Decides the order of all writes, and sends them to its followers."""

    def __init__(self, followers: Sequence[str]) -> None:
        self.followers = followers

    def start(self) -> None:
        """Recover the log from disk."""
        super().start()
        self.log = self.disk.get("log", ())

    def on_put(self, sender: str, request: Put) -> None:
        """Append the write, and acknowledge it without waiting for any follower."""
        # A late duplicate must not be appended again, or it would undo newer writes.
        if request not in self.log:
            start = len(self.log)
            self.log += (request,)
            self.disk.put("log", self.log)
            self.disk.sync()  # No other node may see an entry that a crash could erase.
            self.broadcast(Append(start, (request,)), self.followers)
        self.reply(Result(request.value, self.log.index(request) + 1))

    def on_fetch(self, sender: str, request: Fetch) -> None:
        """Send a follower the entries that it lacks."""
        if missing := self.log[request.start :]:
            self.send(sender, Append(request.start, missing))


class Follower(Replica):
    """Copies the leader's log into memory. After a crash, it fetches it again."""

    def __init__(self, leader: str, fetch_interval: float = 0.2) -> None:
        self.leader = leader
        self.fetch_interval = fetch_interval

    def start(self) -> None:
        """Ask for missing entries periodically, because any message can be lost."""
        super().start()
        self.every(self.fetch_interval, self.fetch)

    def fetch(self) -> None:
        """Tell the leader how many entries we have."""
        self.send(self.leader, Fetch(len(self.log)))

    def on_append(self, sender: str, append: Append) -> None:
        """Add the entries that are new, unless that would leave a gap."""
        if append.start <= len(self.log):
            already_held = len(self.log) - append.start
            self.log += append.entries[already_held:]
            self.log_grew.notify_all()


class SessionClient(Client):
    """Performs one operation at a time, and never goes back to an earlier state.

    Both operations raise ``TimedOut`` after ``timeout`` seconds without a reply. A
    write that has timed out may still take effect.
    """

    def __init__(self, leader: str, timeout: float = 1.0) -> None:
        self.leader = leader
        self.timeout = timeout

    def start(self) -> None:
        """Begin a new session."""
        self.ids = RequestIds(self)
        self.token = 0  # The highest log position that we have written or read.
        super().start()

    async def put(self, key: str, value: int | str) -> None:
        """Write through the leader."""
        request = Put(self.ids.next(), key, value)
        result: Result = await self.call(self.leader, request, self.timeout)
        self.token = result.position

    async def get(self, key: str, replica: str) -> int | str:
        """Read from the given replica, which may be the leader or a follower."""
        result: Result = await self.call(replica, Get(key, self.token), self.timeout)
        self.token = result.position
        return result.value
