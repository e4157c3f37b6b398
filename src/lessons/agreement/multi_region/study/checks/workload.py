"""Clients, and region subclasses that expose their logs or delay replication."""

from __future__ import annotations

from typing import ClassVar

from lessons.agreement.multi_region import (
    ActiveRegion,
    HistoryLost,
    RegionConfig,
    RegionNode,
    RegionSession,
)
from lessons.agreement.multi_region.log import START, Position, RegionEntry
from lessons.agreement.multi_region.routing import UserOrigin
from lessons.agreement.multi_region.session import DIRECTORY_TTL
from lessons.agreement.replicated_kv import KVServer
from lessons.node import Client, OutcomeUnknown, Rejected, RequestId
from lessons.sim import observer

SHOWN = 200  # The number of log entries that figures display.


class RegionUser(Client):
    """Writes every ``pace`` seconds from ``begin`` to ``end``, and may also read."""

    watched = ("confirmed", "occupied")
    session_class: ClassVar[type[RegionSession]] = RegionSession

    def __init__(
        self,
        rules: RegionConfig,
        home: str,
        pace: float = 1.0,
        begin: float = 2.0,
        end: float = 0,
        reads: bool = False,
        directory_ttl: float = DIRECTORY_TTL,
    ) -> None:
        self.regions = self.session_class(
            self, rules, UserOrigin(home), directory_ttl=directory_ttl
        )
        self.pace = pace
        self.first = begin
        self.end = end
        self.reads = reads
        self.confirmed = 0
        self.sent = 0
        self.occupied = False

    async def session(self) -> None:
        """Run the workload, skipping a turn if a request takes too long."""
        await self.sleep(self.first - 0.6)
        await self.regions.survey()
        await self.sleep(max(0.0, self.first - self.now))
        while self.now < self.end:
            key = self.rng.choice("xy") if self.reads else ""
            if self.reads and self.rng.random() < 0.2:
                await self.ask_delete(key)
            else:
                await self.ask_write(key)
            if self.reads:
                await self.ask_read(self.rng.choice("xy"))
            await self.sleep(self.pace - (self.now + 1e-6) % self.pace + 1e-6)

    async def ask_write(self, key: str = "") -> None:
        """Write a unique value to a key, by default the client's name."""
        self.sent += 1
        await self.operate("write", key or self.name, f"{self.name[0]}{self.sent}")

    async def ask_delete(self, key: str = "") -> None:
        """Delete a key, by default the client's name."""
        await self.operate("write", key or self.name)

    async def ask_read(self, key: str = "") -> None:
        """Read a key, by default the client's name."""
        await self.operate("read", key or self.name)

    async def ask_promote(
        self, region: str = "west", accept_loss: bool = False
    ) -> None:
        """Make a region the primary, as an operator."""
        try:
            await self.regions.promote(region, accept_loss)
        except (Rejected, OutcomeUnknown, ValueError) as error:
            self.note("not promoted", reason=str(error))

    async def perform(self, name: str, key: str, *value: str) -> RegionEntry | None:
        """Run an operation. A write without a value is a deletion."""
        if name == "read":
            return await self.regions.read_entry(key)
        if value:
            return await self.regions.write(key, *value)
        return await self.regions.delete(key)

    async def operate(self, name: str, *args: str) -> None:
        """Run an operation and record its log entry in the history."""
        if self.occupied:
            self.note("still waits for an answer")
            return
        operation = self.begin(name, *args)
        self.occupied = True
        try:
            operation.ok(await self.perform(name, *args))
            self.confirmed += name == "write"
        except (HistoryLost, OutcomeUnknown) as error:
            operation.unknown(type(error).__name__)
        except (Rejected, ValueError) as error:
            operation.fail(str(error))
        self.occupied = False


@observer
class WatchedRegion(RegionNode):
    """A mixin that exposes the log and delays replication by ``lag`` seconds."""

    watched = (*RegionNode.watched, "entries", "set_aside")
    lag: ClassVar[float] = 0.0
    released = START
    shown: tuple[RegionEntry, ...] = ()

    @property
    def entries(self) -> tuple[RegionEntry, ...]:
        """The tail of the log."""
        if self.log.last != (self.shown[-1].position if self.shown else START):
            _, index = self.log.last
            self.shown = tuple(self.log.entries(after=max(index - SHOWN, 0)))
        return self.shown

    @property
    def set_aside(self) -> int | None:
        """How many writes were set aside, if any."""
        return len(self.aside) or None

    @property
    def published(self) -> Position:
        return self.released if self.lag else self.log.last

    def add_entry(
        self, key: str, value: str | None, id: RequestId | None
    ) -> RegionEntry:
        entry = super().add_entry(key, value, id)
        if self.lag and key:
            self.after(self.lag, self.release, entry.position)
        else:
            self.release(entry.position)
        return entry

    def release(self, position: Position) -> None:
        """Let followers fetch the log up to ``position``."""
        self.released = max(position, self.released)
        self.wake()


class QuietStore(KVServer):
    """A store server that hides its Raft state from figures."""

    watched = ()


class TicketSeller(ActiveRegion):
    """A mixin that lets a script sell tickets."""

    def ask_sell(self) -> None:
        """Sell a ticket, unless they are sold out."""
        self.note("sells a ticket" if self.sell() else "sold out")
