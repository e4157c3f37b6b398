"""Chain replication with reads at any node: CRAQ (Terrace and Freedman 2009)."""

from __future__ import annotations

from lessons.agreement.multi_region.failover import gather_replies
from lessons.agreement.multi_region.log import check_texts
from lessons.agreement.multi_region.messages import check_names
from lessons.agreement.transactions import Inbox
from lessons.node import DiskFull, ErrorReply, Node, message
from lessons.node.rpc import error_reply
from lessons.node.validation import require, seconds

# Maximum number of unacknowledged versions of a key.
MAX_DIRTY = 64


@message
class ChainWrite:
    """A write, sent to the head. Duplicates of an ``id`` get no reply."""

    key: str
    value: str
    id: str


@message
class ChainRead:
    """Asks any region for the latest value of a key."""

    key: str


@message
class ChainVersion:
    """A numbered version of a key, or number 0 if it has never been written."""

    key: str
    number: int
    value: str


class ChainRegion(Node):
    """One region of a fixed chain. Writes block while any region is unreachable.

    Each key has one clean version, which the tail has, and any newer dirty ones.

    Args:
        chain: The regions, head first.
        timeout: Seconds allowed for each hop.
    """

    def __init__(self, chain: tuple[str, ...], timeout: float = 0.5) -> None:
        check_names("chain", chain, min_count=1)
        self.chain = chain
        self.timeout = seconds("timeout", timeout, 0.001)

    def start(self) -> None:
        """At the head, resume the writes that were in progress."""
        require(
            self.name in self.chain,
            "name",
            self.name,
            f"one of {', '.join(self.chain)}",
        )
        self.behind = self.chain[self.chain.index(self.name) + 1 :]
        self.inbox = Inbox.of(self.disk.get("inbox", Inbox(1000).data()))
        for name in self.disk.keys() if self.name == self.chain[0] else ():
            if name.startswith("key/"):
                self.spawn(self.push(self.disk.get(name)[-1]))

    def versions(self, key: str) -> list[ChainVersion]:
        """Return a key's clean version, followed by its dirty ones."""
        return list(self.disk.get(f"key/{key}", [ChainVersion(key, 0, "")]))

    def keep(self, version: ChainVersion, clean: bool) -> None:
        """Store a version durably. A clean version replaces all older ones."""
        had = self.versions(version.key)
        oldest = max(had[0].number, version.number if clean else 0)
        kept = sorted(
            {each for each in (*had, version) if each.number >= oldest},
            key=lambda each: each.number,
        )
        self.disk.put(f"key/{version.key}", kept)
        self.disk.sync()

    async def on_chain_write(self, user: str, write: ChainWrite) -> None:
        """Number the write, and acknowledge it once the tail has it."""
        try:
            check_texts(key=write.key, value=write.value, id=write.id)
            require(
                self.name == self.chain[0],
                "region",
                self.name,
                f"the head, {self.chain[0]}",
            )
            require(
                len(self.versions(write.key)) <= MAX_DIRTY,
                "key",
                write.key,
                "one with fewer writes under way",
            )
        except ValueError as error:
            self.reply(error_reply(error))
            return
        if not self.inbox.first_time(write.id):
            return
        number = self.versions(write.key)[-1].number + 1
        version = ChainVersion(write.key, number, write.value)
        try:
            # The ID goes first: a crash may then drop the write, but not repeat it.
            self.disk.put("inbox", self.inbox.data())
            self.disk.sync()
            self.keep(version, clean=False)
        except DiskFull:
            self.reply(ErrorReply("disk_full", "repeat the write with a new ID"))
            return
        await self.push(version)
        self.reply(version)

    async def push(self, version: ChainVersion) -> None:
        """Retransmit a version until it, or a later one, is clean."""
        while self.versions(version.key)[0].number < version.number:
            await self.pass_on(version)

    async def pass_on(self, version: ChainVersion) -> bool:
        """Store and forward a version, and return whether the tail has it."""
        try:
            if self.behind:
                self.keep(version, clean=False)
                timeout = self.timeout * len(self.behind)
                if not await gather_replies(self, self.behind[:1], version, timeout):
                    return False
            self.keep(version, clean=True)
        except DiskFull:
            await self.sleep(self.timeout)  # The head will try again.
            return False
        return True

    async def on_chain_version(self, sender: str, version: ChainVersion) -> None:
        """Accept a version from upstream, and reply once the tail has it."""
        if (
            sender in self.chain
            and sender not in self.behind
            and await self.pass_on(version)
        ):
            self.reply(version)

    async def on_chain_read(self, user: str, read: ChainRead) -> None:
        """Reply with the clean version, or ask the tail if there is a dirty one."""
        try:
            check_texts(key=read.key)
        except ValueError as error:
            self.reply(error_reply(error))
            return
        clean, *dirty = self.versions(read.key)
        tail = self.chain[-1]
        answers = (
            await gather_replies(self, [tail], read, self.timeout)
            if dirty
            else {tail: clean}
        )
        self.reply(answers.get(tail, ErrorReply("tail_unreachable", retriable=True)))
