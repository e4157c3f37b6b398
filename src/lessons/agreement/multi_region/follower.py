"""The follower role: it replicates the log, honours fencing, and serves reads."""

from __future__ import annotations

from collections.abc import Callable
from math import inf

from lessons.agreement.multi_region.log import Position, RegionEntry, RegionLog
from lessons.agreement.multi_region.messages import (
    AskSetAside,
    FenceEpoch,
    FetchLogPage,
    FetchRegionLog,
    LogBatch,
    PositionGone,
    RegionAnswer,
    RegionRead,
)
from lessons.agreement.multi_region.primary_lease import RegionConfig
from lessons.agreement.replicated_kv import KVClient
from lessons.node import Condition, DiskFull, ErrorReply, batches
from lessons.node.validation import require

# Further requests are answered without waiting.
MAX_WAITING = 1000


PAGE_ATTEMPTS = 5  # Timeouts of one page after which a full copy is abandoned.


class RegionFollower(KVClient):
    """A read replica.

    Args:
        servers: The servers of the store that holds the lease.
        rules: The configuration that all regions share.

    Attributes:
        log: The replicated log.
        epoch: The highest epoch seen.
        primary: The primary of that epoch.
        aside: Writes lost in a failover, kept for an operator to reconcile.
    """

    def __init__(self, servers: tuple[str, ...], rules: RegionConfig) -> None:
        require(isinstance(rules, RegionConfig), "rules", rules, "RegionConfig")
        super().__init__(servers, rules.timeout, total_timeout=rules.lease / 2)
        self.rules = rules

    def start(self) -> None:
        """Recover from disk."""
        require(
            self.name in self.rules.regions,
            "name",
            self.name,
            f"one of {', '.join(self.rules.regions)}",
        )
        self.others = [name for name in self.rules.regions if name != self.name]
        self.save_epoch(*self.load_epoch())
        self.slot: int = self.disk.get("slot", 0)
        self.disk.put("slot", self.slot)
        self.erase(1 - self.slot)  # A crash may have interrupted a full copy.
        self.log = self.open_log(self.slot)
        self.disk_full_until = -inf
        self.aside: tuple[RegionEntry, ...] = tuple(self.disk.get("aside", ()))
        self.following = False
        self.changed = Condition(self)
        super().start()

    def load_epoch(self) -> tuple[int, str]:
        """Return the highest epoch on disk, and its primary."""
        epoch, primary = self.disk.get("epoch", ("0", b""))
        return int(epoch), primary.rstrip(b"\0").decode()

    def save_epoch(self, epoch: int, primary: str) -> None:
        """Store the epoch at a fixed width, so that a full disk can still be fenced."""
        # The name is stored as bytes, because characters vary in their encoded size.
        width = max(len(name.encode()) for name in self.rules.regions)
        self.disk.put("epoch", (f"{epoch:019d}", primary.encode().ljust(width, b"\0")))
        self.disk.sync()
        self.epoch = epoch
        self.primary = primary

    def learn(self, epoch: int, primary: str) -> None:
        """Durably adopt an epoch if it is newer than ours."""
        if epoch > self.epoch:
            self.save_epoch(epoch, primary)
            self.wake()

    def open_log(self, slot: int) -> RegionLog:
        """Open one of two logs: the current one, or the one that a full copy fills."""
        return RegionLog(self.disk, f"region{slot}", self.rules.retention)

    def erase(self, slot: int) -> None:
        """Delete the files of the log in a slot."""
        for name in self.disk.files():
            if name.startswith(f"region{slot}"):
                self.disk.remove(name)

    def note_full_disk(self) -> None:
        """Report this region as degraded for long enough that another can take over."""
        self.disk_full_until = self.monotonic + 2 * self.rules.lease
        self.note("the disk is full")

    async def follow(self) -> bool:
        """Fetch one batch from the primary, and return whether it was applied."""
        source = self.primary
        if source not in self.others:
            return False
        fetch = FetchRegionLog(self.log.last, wait=self.following)
        wait = self.rules.heartbeat_interval if fetch.wait else 0
        batch = await self.attempt(source, fetch, self.timeout + wait)
        if not isinstance(batch, LogBatch) or batch.epoch < self.epoch:
            return False
        self.learn(batch.epoch, source)
        return await self.adopt(source, batch)

    async def adopt(self, source: str, batch: LogBatch) -> bool:
        """Append a batch or make the full copy that it begins; return success."""
        try:
            if batch.full_copy:
                return await self.copy_log(source, batch)
            if batch.entries:
                self.log.append(batch.entries)
                self.wake()
        except DiskFull:
            self.note_full_disk()
            return False
        return True

    async def copy_log(self, source: str, first: LogBatch) -> bool:
        """Copy the source's compacted log page by page, then switch to it atomically.

        The source can go on writing: an entry that is compacted during the copy has
        been superseded by one on a later page. A partial copy is not a consistent
        prefix, however, so the old log stays in use until the last page has arrived.
        """
        spare = 1 - self.slot
        self.erase(spare)
        try:
            copy = self.open_log(spare)
            batch = first
            while batch.entries[-1].position != batch.position:
                copy.append(batch.entries)
                page = await self.fetch_page(source, first.epoch, copy.last)
                if page is None:
                    return False
                batch = page
            copy.append(batch.entries, dict(batch.ends))
            self.set_aside_lost_writes(copy)
            self.disk.put("slot", spare)
            self.disk.sync()
            self.slot = spare
            self.log = copy
        except DiskFull:
            self.erase(spare)
            raise
        self.erase(1 - spare)
        self.wake()
        return True

    async def fetch_page(
        self, source: str, epoch: int, position: Position
    ) -> LogBatch | None:
        """Return the page after ``position``, or None if the transfer must restart."""
        _, index = position
        for _ in range(PAGE_ATTEMPTS):
            page = await self.attempt(source, FetchLogPage(epoch, index), self.timeout)
            if self.epoch != epoch or isinstance(page, ErrorReply):
                break
            if isinstance(page, LogBatch) and page.entries:
                return page
        return None

    def on_fetch_log_page(self, sender: str, fetch: FetchLogPage) -> None:
        """Serve a page. Within one epoch our log only grows, so pages fit together."""
        if fetch.epoch == self.epoch:
            self.reply(self.page(fetch.after))
        else:
            self.reply(ErrorReply("wrong_epoch"))

    def page(self, after: int) -> LogBatch:
        """Return a page of a full copy."""
        entries = self.log.page(after)
        ends = tuple(self.log.ends.items())
        return LogBatch(self.epoch, self.log.last, entries, True, ends)

    def batch_for(self, position: Position) -> LogBatch:
        """Return the next entries for a region, or else the start of a full copy."""
        if self.log.last <= position:
            return LogBatch(self.epoch, self.log.last)
        if entries := self.log.since(position):
            return LogBatch(self.epoch, self.log.last, entries)
        return self.page(after=0)

    def set_aside_lost_writes(self, new: RegionLog) -> None:
        """Save the writes that the new log lacks, before the old log is deleted."""
        known = set(self.aside)
        lost = [entry for entry in self.log.missing_in(new) if entry not in known]
        if lost:
            self.keep_aside((*self.aside, *lost))
            self.note("sets writes aside", count=len(lost))

    def on_fence_epoch(self, primary: str, fence: FenceEpoch) -> None:
        """Durably promise to reject older epochs, and only then report our log."""
        if primary in self.others:
            self.learn(fence.epoch, primary)
            self.reply(self.batch_for(fence.position))

    def on_ask_set_aside(self, operator: str, ask: AskSetAside) -> None:
        """Discard the lost writes that are settled, and list the remaining ones."""
        settled = set(ask.settled)
        left = tuple(entry for entry in self.aside if entry.position not in settled)
        if left != self.aside:
            self.keep_aside(left)
        page = next(batches(self.aside), ())
        self.reply(LogBatch(self.epoch, self.log.last, page))

    def keep_aside(self, entries: tuple[RegionEntry, ...]) -> None:
        """Durably replace the list of lost writes."""
        self.disk.put("aside", entries)
        self.disk.sync()
        self.aside = entries

    async def on_region_read(self, user: str, read: RegionRead) -> None:
        """Serve a read, waiting briefly for the log to reach the session's position."""
        await self.wait_for(lambda: self.log.last >= read.position, self.timeout)
        entry = self.log.find(read.key)
        seen = max(read.position, entry.position) if entry else read.position
        self.reply(self.objection(read.position) or RegionAnswer(entry, seen))

    def objection(self, position: Position) -> ErrorReply | PositionGone | None:
        """Return the reason why a session at ``position`` cannot be served, or None."""
        if self.log.last < position:
            return ErrorReply("behind", retriable=True)
        return None if self.log.has(position) else PositionGone(self.log.last)

    async def wait_for(self, holds: Callable[[], bool], seconds: float) -> bool:
        """Wait at most ``seconds`` for a condition, and return whether it holds."""
        if self.changed.waiting >= MAX_WAITING:
            return holds()
        return await self.changed.wait_for(holds, seconds)

    def wake(self) -> None:
        """Wake all tasks that are waiting for a condition."""
        self.changed.notify_all()
