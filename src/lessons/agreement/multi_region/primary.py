"""The primary role: it orders writes for as long as it holds the lease."""

from __future__ import annotations

from dataclasses import replace
from math import inf

from lessons.agreement.multi_region.follower import RegionFollower
from lessons.agreement.multi_region.log import (
    START,
    Position,
    RegionEntry,
    check_texts,
)
from lessons.agreement.multi_region.messages import (
    FetchRegionLog,
    PositionGone,
    RegionAnswer,
    RegionWrite,
)
from lessons.node import DiskFull, ErrorReply, RequestId, Timer
from lessons.node.rpc import UNKNOWN, error_reply

NOT_PRIMARY = ErrorReply("not_primary", retriable=True)


class RegionPrimary(RegionFollower):
    """A region that accepts writes ``until`` a time on its monotonic clock.

    Attributes:
        accepted: The last position that it assigned.
        reached: The position that each follower has acknowledged.
    """

    def start(self) -> None:
        """Start as a follower, because a lease does not survive a restart."""
        self.until = -inf
        self.accepted = START
        self.alarm: Timer | None = None
        self.reached: dict[str, Position] = {}
        super().start()

    @property
    def accepting(self) -> bool:
        """Whether we are primary. Reads the clock, as a pause delays timers."""
        return self.accepted[0] == self.epoch and self.monotonic < self.until

    @property
    def published(self) -> Position:
        """The last position that followers may fetch."""
        return self.log.last

    def open_epoch(self, until: float) -> None:
        """Start the epoch with an entry that outranks the logs of all older epochs."""
        self.reached = {}
        self.add_entry("", self.name, None)
        self.hold(until)

    def hold(self, until: float) -> None:
        """Accept writes until the given monotonic time."""
        if self.alarm is not None:
            self.alarm.cancel()
        self.until = until
        left = until - self.monotonic
        self.alarm = self.after(left, self.hold, -inf) if left > 0 else None
        self.wake()

    def add_entry(
        self, key: str, value: str | None, id: RequestId | None
    ) -> RegionEntry:
        """Append a write at the next index. Raises DiskFull."""
        _, index = self.log.last
        entry = RegionEntry(self.epoch, index + 1, key, value, id)
        self.log.append([entry])
        self.accepted = entry.position
        self.wake()
        return entry

    async def on_region_write(self, user: str, write: RegionWrite) -> None:
        """Append a write, and acknowledge it once enough replicas have it."""
        outcome = self.execute(write)
        if not isinstance(outcome, RegionEntry):
            self.reply(outcome)
            return
        position = self.log.last
        if await self.wait_for(lambda: self.is_replicated(position), 2 * self.timeout):
            self.reply(RegionAnswer(outcome, position))
        else:
            self.reply(ErrorReply(UNKNOWN, "not confirmed", retriable=True))

    def execute(self, write: RegionWrite) -> RegionEntry | ErrorReply | PositionGone:
        """Return the write's entry, which is appended only once, or a refusal."""
        try:
            check_texts(key=write.key, value=write.value, session=write.id.session)
        except ValueError as error:
            return error_reply(error)
        if not self.accepting:
            return NOT_PRIMARY
        if objection := self.objection(write.position):
            return objection
        # A session has one request at a time, so its latest entry reveals duplicates.
        latest = self.log.latest_of(write.id.session)
        if latest and latest.id and latest.id.timestamp >= write.id.timestamp:
            if (latest.id, latest.key, latest.value) == (
                write.id,
                write.key,
                write.value,
            ):
                return latest
            detail = "the session has already used this request ID"
            return ErrorReply(UNKNOWN, detail, retriable=True)
        try:
            return self.add_entry(write.key, write.value, write.id)
        except DiskFull:
            self.note_full_disk()
            return ErrorReply("disk_full", retriable=True)

    def is_replicated(self, position: Position) -> bool:
        """Return whether enough followers acknowledged a position in our epoch."""
        have = sum(reached >= position for reached in self.reached.values())
        return position[0] == self.epoch and have >= self.rules.sync_replicas

    async def on_fetch_region_log(self, follower: str, fetch: FetchRegionLog) -> None:
        """Record a follower's progress, and reply as soon as there are new entries."""
        if follower in self.others and self.log.has(fetch.position):
            self.reached[follower] = max(
                fetch.position, self.reached.get(follower, START)
            )
            self.wake()
        if fetch.wait:
            await self.wait_for(
                lambda: self.published > fetch.position or not self.accepting,
                self.rules.heartbeat_interval,
            )
        if not self.accepting:
            self.reply(NOT_PRIMARY)
            return
        batch = self.batch_for(fetch.position)
        if not batch.full_copy:
            visible = (e for e in batch.entries if e.position <= self.published)
            batch = replace(batch, entries=tuple(visible))
        self.reply(batch)
