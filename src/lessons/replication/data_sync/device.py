"""A node that accepts edits while offline and synchronises with its peers."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import Any, ClassVar

from lessons.foundations.merkle_trees import TreeRequest
from lessons.node import (
    Deduplicator,
    DiskFull,
    Node,
    OutcomeUnknown,
    Rejected,
    RequestId,
    TimedOut,
    check_seconds,
    message,
    rpc_handler,
)
from lessons.node.rpc import error_reply
from lessons.node.validation import require
from lessons.replication.data_sync.backpressure import SyncLimits
from lessons.replication.data_sync.messages import AskChanges, AskVersions
from lessons.replication.data_sync.resolvers import (
    Resolver,
    check_resolvers,
    check_symmetric,
    resolve_conflict,
    resolver_for,
)
from lessons.replication.data_sync.session import SyncRequest, SyncSession, answer, pull
from lessons.replication.data_sync.statistics import SyncReport
from lessons.replication.data_sync.store import SyncStore, check_key
from lessons.replication.data_sync.strategies import HYBRID, SyncPlan

GRACE = 30 * 86_400.0  # seconds
# Maximum seconds between rounds of tombstone collection.
MAINTENANCE_INTERVAL = 3600.0
LIMITS = SyncLimits()
# Disk key of the highest checkpoint that a peer has for our store.
ACKNOWLEDGED = "acknowledged"


@message
class EditItem:
    """Write a value, or delete with None. With ``version``, the write is conditional.

    With an ``id``, the edit is applied at most once, however late a duplicate arrives.
    """

    key: str
    value: Any
    version: str | None = None
    id: RequestId | None = None


@message
class ReadItem:
    """Read a key."""

    key: str


@message
class ItemFound:
    """A key's sibling values, and the version that identifies them."""

    key: str
    values: tuple[Any, ...]
    version: str


@message
class NewChanges:
    """Announces that the sender's change feed has reached ``sequence``."""

    sequence: int


class Device(Node):
    """Serves users from a local store, and pulls changes from its peers.

    An application uses ``put``, ``go``, ``synchronise`` and ``restore``.

    Args:
        plan: When to synchronise.
        resolvers: Conflict resolvers by key prefix, the same on every device.
        grace: Seconds to keep tombstones. A peer that has been away for longer falls
            back to comparing Merkle trees.
        timeout: Seconds to wait for a reply.
        bits: Size parameter of the ``KeyTree``, the same on every device.
        limits: When to refuse edits.

    Raises:
        ValueError: An argument is invalid, or a resolver is not symmetric.
    """

    watched: ClassVar[tuple[str, ...]] = ("status", "shown", "followed")

    def __init__(
        self,
        plan: SyncPlan = HYBRID,
        resolvers: Mapping[str, Resolver] | None = None,
        grace: float = GRACE,
        timeout: float = 1.0,
        bits: int = 6,
        limits: SyncLimits = LIMITS,
    ) -> None:
        check_seconds("grace", grace)
        check_seconds("timeout", timeout)
        if not isinstance(plan, SyncPlan):
            raise ValueError(f"plan is {plan!r}: it must be a SyncPlan")
        require(isinstance(limits, SyncLimits), "limits", limits, "SyncLimits")
        check_resolvers(resolvers := dict(resolvers or {}))
        for resolver in resolvers.values():
            check_symmetric(resolver)
        self.plan = plan
        self.resolvers = resolvers
        self.grace = grace
        self.timeout = timeout
        self.bits = bits
        self.limits = limits

    def start(self) -> None:
        """Open the store and start the timers."""
        self.store = self.open_store()
        self.dedup = Deduplicator(self.disk)
        self.online = True
        # Peers with a session in progress.
        self.busy: set[str] = set()
        # The last sequence number that was announced.
        self.announced = self.store.sequence
        # Each peer's reported checkpoint.
        self.reached = dict.fromkeys(self.peers, 0)
        self.totals = {peer: SyncReport() for peer in self.peers}
        self.every(min(MAINTENANCE_INTERVAL, self.grace / 2), self.maintain)
        if self.plan.pull:
            self.every(self.plan.pull, self.pull_all)
        if self.plan.push:
            self.every(self.plan.retry_interval, self.announce)

    def open_store(self) -> SyncStore:
        """Open the store on disk, or create one."""
        return SyncStore(self.new_name(), self.disk, self.bits)

    def new_name(self) -> str:
        """Return a replica ID that has never been used."""
        return f"{self.name}.{self.rng.getrandbits(32):08x}"

    @property
    def time(self) -> int:
        """The wall-clock time in milliseconds."""
        return int(1000 * self.now)

    @property
    def status(self) -> str:
        """Whether the device is online or offline."""
        return "online" if self.online else "offline"

    @property
    def shown(self) -> dict[str, dict[str, Any]]:
        """The values of each key, by dot."""
        store = self.store
        return {
            key: {
                name: each.written.value for name, each in store.versions(key).items()
            }
            for key in store.records
        }

    @property
    def followed(self) -> dict[str, int]:
        """The checkpoint for each peer."""
        return {
            peer: checkpoint.sequence
            for (peer, prefix), checkpoint in self.store.checkpoints.items()
            if not prefix
        }

    @property
    def acknowledged(self) -> int:
        """The highest sequence number that a peer has acknowledged, if there are peers.

        Without peers, every change counts as acknowledged.
        """
        name, number = self.disk.get(ACKNOWLEDGED, ("", 0))
        if not self.peers:
            return self.store.sequence
        return int(number) if name == self.store.name else 0

    # People

    def put(self, key: str, value: Any, version: str | None = None) -> str:
        """Apply a user's edit, and return its version.

        Raises:
            BacklogFull: A limit is reached. See also ``SyncStore.put``.
        """
        check_key(key)
        self.limits.admit(self.store, key, self.acknowledged)
        return self.store.put(key, value, self.time, version)

    def on_edit_item(self, user: str, edit: EditItem) -> None:
        """Apply an edit locally, without waiting for any peer."""
        write = partial(self.put, edit.key, edit.value, edit.version)
        try:
            version = self.dedup.execute(edit.id, write) if edit.id else write()
        except OutcomeUnknown:
            return
        except (ValueError, DiskFull, Rejected) as error:
            self.reply(error_reply(error))
            return
        # A duplicate gets the same reply, even if the key has changed since.
        values = () if edit.value is None else (edit.value,)
        self.reply(ItemFound(edit.key, values, version))
        self.changed()

    @rpc_handler
    def on_read_item(self, user: str, request: ReadItem) -> ItemFound:
        """Read the local siblings. A result too large to send becomes an error."""
        key = request.key
        check_key(key)
        return ItemFound(key, tuple(self.store.values(key)), self.store.version(key))

    def go(self, online: bool) -> None:
        """Go offline, or go online and synchronise immediately."""
        self.online = online
        if online:
            self.pull_all()
            self.announce()

    def restore(self, backup: Mapping[str, Any]) -> None:
        """Restore a result of ``store.backup()``. Peers supply the later changes."""
        self.store.restore(backup, self.new_name())
        self.announced = self.store.sequence
        self.reached = dict.fromkeys(self.peers, 0)

    def maintain(self) -> None:
        """Discard old tombstones and tree snapshots."""
        self.store.tree.expire_snapshots(self.monotonic)
        with suppress(DiskFull):  # The deletions are kept until the next attempt.
            self.store.collect_tombstones(max(0, self.time - int(1000 * self.grace)))

    # When to synchronise

    def changed(self) -> None:
        """Announce local changes if enough have accumulated."""
        if self.plan.push and self.store.sequence >= self.announced + self.plan.push:
            self.announce()

    def announce(self) -> None:
        """Notify the peers that are behind."""
        self.announced = self.store.sequence
        behind = [
            peer for peer in self.peers if self.reached[peer] < self.store.sequence
        ]
        if self.online:
            self.broadcast(NewChanges(self.store.sequence), behind)

    def on_new_changes(self, peer: str, news: NewChanges) -> None:
        """Pull the changes if the sender is a peer."""
        if peer in self.peers:
            self.spawn(self.synchronise(peer))

    def pull_all(self) -> None:
        """Start a sync session with every peer."""
        for peer in self.peers:
            self.spawn(self.synchronise(peer))

    # Synchronise

    async def synchronise(
        self, peer: str, prefix: str = "", key: str | None = None
    ) -> None:
        """Pull changes to all keys, a ``prefix`` or one ``key``, and resolve conflicts.

        After a failure, the next session resumes from the checkpoint.

        Raises:
            ValueError: The peer is unknown.
        """
        if peer not in self.peers:
            raise ValueError(
                f"peer is {peer!r}: it must be one of {', '.join(self.peers)}"
            )
        if not self.online or peer in self.busy:
            return
        self.busy.add(peer)
        report = SyncReport()
        try:
            report = await self.drive(peer, self.session(peer, prefix, key))
        except (TimedOut, ValueError, DiskFull) as error:
            self.note(f"sync with {peer} failed", reason=str(error))
        finally:
            self.busy.discard(peer)
        self.totals[peer].add(report)
        for failed, reason in report.failed.items():
            self.note(f"cannot merge {failed}", reason=reason)
        self.changed()

    def session(self, peer: str, prefix: str, key: str | None) -> SyncSession:
        """Create the generator that runs one sync session."""
        return pull(self.store, peer, self.time, prefix, key)

    async def drive(self, peer: str, session: SyncSession) -> SyncReport:
        """Send the session's requests, and feed it the replies."""
        request = next(session)
        while True:
            reply = await self.call(peer, request, self.timeout)
            try:
                request = session.send(reply)
            except StopIteration as end:
                report: SyncReport = end.value
                self.resolve_conflicts(report)
                return report

    def resolve_conflicts(self, report: SyncReport) -> None:
        """Resolve all conflicts, including those left by interrupted sessions."""
        for key in sorted(self.store.conflicting):
            try:
                resolve_conflict(self.store, key, resolver_for(self.resolvers, key))
            except Exception as error:  # A resolver may fail on any peer's value.
                self.note(f"cannot resolve {key}", reason=str(error))

    def serve(self, peer: str, request: SyncRequest) -> None:
        """Answer a valid sync request, unless the device is offline."""
        if self.online:
            try:
                self.reply(answer(self.store, request, self.monotonic))
            except ValueError as error:
                self.note(f"rejects a request from {peer}", reason=str(error))

    def on_ask_changes(self, peer: str, request: AskChanges) -> None:
        """Serve the change feed. The request acknowledges all earlier changes."""
        if (
            request.store == self.store.name
            and not request.prefix
            and peer in self.reached
        ):
            self.reached[peer] = request.since
            if self.acknowledged < request.since <= self.store.sequence:
                # An outdated number is safe: it only makes us refuse edits sooner.
                with suppress(DiskFull):
                    self.disk.put(ACKNOWLEDGED, (request.store, request.since))
        self.serve(peer, request)

    def on_ask_versions(self, peer: str, request: AskVersions) -> None:
        """Serve the states of some keys."""
        self.serve(peer, request)

    def on_tree_request(self, peer: str, request: TreeRequest) -> None:
        """Serve a part of the Merkle tree."""
        self.serve(peer, request)
