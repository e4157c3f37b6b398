"""The consumer, which reads partitions directly or as a member of a group."""

from __future__ import annotations

import json
from dataclasses import dataclass, replace
from math import inf
from typing import Any, NamedTuple

from lessons.dataflow.message_queue.admin_client import METADATA_AGE, AdminClient
from lessons.dataflow.message_queue.errors import (
    MAX_VALUE,
    OffsetOutOfRange,
    UnknownMemberId,
    check_name,
    reject,
)
from lessons.dataflow.message_queue.messages import (
    FETCH_SIZE,
    MAX_SESSION,
    FetchRecords,
    FetchRecordsResponse,
    GroupAssignment,
    GroupHeartbeat,
)
from lessons.dataflow.message_queue.producer import Producer
from lessons.dataflow.message_queue.records import Bytes, Headers
from lessons.dataflow.message_queue.topics import OFFSETS, TopicPartition
from lessons.node import Node, TimedOut, check_int, check_seconds

# Seconds that a poll waits on one partition before trying the next.
POLL_INTERVAL = 0.1


class ConsumerRecord(NamedTuple):
    """A record as delivered. ``time`` is in milliseconds since 1970."""

    topic: str
    partition: int
    offset: int
    time: int
    key: Bytes
    value: Bytes
    headers: Headers


@dataclass(eq=False)
class AssignedPartition:
    """The consumer's state for an assigned partition.

    Attributes:
        key: The key of the group's committed offset in the offsets partition.
        position: The offset of the next record to poll.
        committed_offset: The position at the last commit.
        paused: Whether ``poll`` skips this partition.
        unvalidated: Whether ``seek`` set a position that no broker has checked yet.
    """

    key: str
    position: int
    committed_offset: int
    paused: bool = False
    unvalidated: bool = False


class Consumer:
    """Reads records from brokers. Create it in the ``start`` method of its node.

    Args:
        node: The node that makes the calls.
        brokers: The names of the brokers.
        group: The consumer group, if any. A member resumes each partition at the
            group's committed offset, or else at the start of the log.
        committed: Whether to hide open and aborted transactions (read committed).
        session: The brokers' session timeout in seconds. A member that cannot reach the
            coordinator gives up its partitions within this time.
        metadata_age: Seconds after which cached metadata is refreshed.
    """

    def __init__(
        self,
        node: Node,
        brokers: tuple[str, ...],
        group: str = "",
        committed: bool = True,
        session: float = 1.0,
        metadata_age: float = METADATA_AGE,
    ) -> None:
        if group != "":
            check_name(group, "group")
        if type(committed) is not bool:
            reject("committed", committed, "True or False")
        check_seconds("session", session, 0.001, MAX_SESSION)
        self.node = node
        self.brokers = AdminClient(node, brokers, metadata_age)
        self.group = group
        self.committed = committed
        self.session = session
        # Offset commits are records in an internal topic.
        self.producer = Producer(node, brokers, metadata_age=metadata_age)
        self.topics: tuple[str, ...] = ()
        # The partitions polled since the last commit.
        self.polled: dict[TopicPartition, AssignedPartition] = {}
        self.reset_membership()

    async def read(
        self,
        tp: TopicPartition,
        offset: int,
        wait: float = 0.0,
        time: int | None = None,
        total_timeout: float = inf,
        size: int = FETCH_SIZE,
    ) -> tuple[tuple[ConsumerRecord, ...], FetchRecordsResponse]:
        """Send one ``FetchRecords`` request, and return the records and the reply."""
        request = FetchRecords(*tp, offset, wait, self.committed, time, size)
        try:
            found: FetchRecordsResponse = await self.brokers.call_with_retry(
                request, tp, wait, total_timeout
            )
        # A deposed leader may have a shorter log, so refresh the metadata once.
        except OffsetOutOfRange:
            self.brokers.known.pop(tp[0], None)
            found = await self.brokers.call_with_retry(request, tp, wait, total_timeout)
        return tuple(
            ConsumerRecord(
                *tp,
                record.offset,
                record.time,
                record.key,
                record.value,
                record.headers,
            )
            for batch in found.batches
            for record in batch.records
            if record.offset >= offset and (time is None or record.time >= time)
        ), found

    async def fetch(
        self,
        topic: str,
        partition: int,
        offset: int,
        wait: float = 0.0,
        max_records: int = 1 << 30,
        size: int = FETCH_SIZE,
    ) -> tuple[ConsumerRecord, ...]:
        """Return the records from ``offset`` on, without using a group.

        Waits up to ``wait`` seconds for a record. Returns about ``size`` bytes (at
        least one batch), and at most ``max_records`` records.

        Raises:
            OffsetOutOfRange: The offset is outside the log.
            InvalidQueueRequest: The partition does not exist.
        """
        check_int("max_records", max_records, 1, 1 << 30)
        return (await self.read((topic, partition), offset, wait, size=size))[0][
            :max_records
        ]

    async def find(self, topic: str, partition: int, time: int) -> int:
        """Return the first offset with a timestamp of ``time`` (ms) or later."""
        records, found = await self.read((topic, partition), 0, time=time)
        return records[0].offset if records else found.next

    # In a group

    async def subscribe(self, *topics: str) -> None:
        """Join the group and share these topics with its other members."""
        if not self.group:
            reject("group", self.group, "a name, to subscribe")
        for topic in topics:
            await self.brokers.topic(topic)
        joining = not self.topics
        self.topics = topics
        if joining and topics:
            self.node.spawn(self.heartbeat_loop())

    async def poll(self, wait: float = 1.0) -> tuple[ConsumerRecord, ...]:
        """Return the next records of one assigned partition.

        Tries each partition at least once, and returns nothing after ``wait`` seconds.

        Raises:
            OffsetOutOfRange: The position is beyond the end of the log, because of
                ``seek`` or, briefly, because the topic has been recreated.
        """
        check_seconds("wait", wait, 0, MAX_VALUE)
        deadline = self.node.monotonic + wait
        while True:
            active = [
                tp for tp, assigned in self.assigned.items() if not assigned.paused
            ]
            if not active:
                await self.node.sleep(POLL_INTERVAL)
            for tp in active:
                if records := await self.poll_partition(tp, min(wait, POLL_INTERVAL)):
                    return records
            if self.node.monotonic >= deadline:
                return ()

    async def poll_partition(
        self, tp: TopicPartition, wait: float
    ) -> tuple[ConsumerRecord, ...]:
        """Fetch from one partition, advance its position, and move it to the back."""
        if tp not in self.assigned:
            return ()
        assigned = self.assigned[tp] = self.assigned.pop(tp)
        try:
            records, found = await self.read(
                tp, assigned.position, wait, total_timeout=POLL_INTERVAL
            )
        except TimedOut:
            return ()
        except OffsetOutOfRange:
            start = await self.find(*tp, time=0)
            if assigned.position > start:
                raise
            self.node.note(
                "records expired before they were read",
                tp=tp,
                since=assigned.position,
                start=start,
            )
            assigned.position = start
            return ()
        if self.assigned.get(tp) is not assigned:
            # The partition was revoked or repositioned during the fetch.
            return ()
        assigned.position = found.next
        assigned.unvalidated = False
        if records:
            self.polled.setdefault(tp, assigned)
        return records

    async def commit(self, producer: Producer | None = None) -> None:
        """Commit the current positions, so that the next owner resumes there.

        Args:
            producer: If given, the offsets become part of its open transaction.

        Raises:
            UnknownMemberId: A partition was reassigned. Abort the transaction, if there
                is one, and call ``rewind``.
            OffsetOutOfRange: ``seek`` moved a position outside the log.
        """
        await self.check_positions(producer)
        moved = [
            (assigned, assigned.position)
            for assigned in self.assigned.values()
            if assigned.position != assigned.committed_offset
        ]
        if moved:
            records = [
                (
                    assigned.key.encode(),
                    json.dumps([position, self.member, self.epoch]).encode(),
                )
                for assigned, position in moved
            ]
            sender = await (producer or self.producer).sender(OFFSETS)
            sent = [sender.add(*record) for record in records]
            for (assigned, position), written in zip(moved, sent, strict=True):
                await written
                assigned.committed_offset = position

    async def check_positions(self, producer: Producer | None) -> None:
        """Refuse invalid positions, and transactions whose input was reassigned."""
        for tp, assigned in [*self.assigned.items()]:
            if assigned.unvalidated:
                await self.read(tp, assigned.position)
        lost = [
            tp
            for tp, assigned in self.polled.items()
            if self.assigned.get(tp) is not assigned
        ]
        if lost and producer:
            producer.error = UnknownMemberId(
                f"{lost[0][0]}/{lost[0][1]} was revoked after it was polled"
            )
            raise producer.error
        self.polled = {}

    def update_partition(self, topic: str, partition: int, **changes: Any) -> None:
        """Update an assigned partition's state, or raise UnknownMemberId."""
        if (topic, partition) not in self.assigned:
            raise UnknownMemberId(f"{topic}/{partition} is not assigned to us")
        before = self.assigned[topic, partition]
        # Replacing the object invalidates any fetch in flight.
        self.assigned[topic, partition] = replace(before, **changes)
        if self.polled.get((topic, partition)) is before:
            self.polled[topic, partition] = self.assigned[topic, partition]

    def seek(self, topic: str, partition: int, offset: int) -> None:
        """Set the position in an assigned partition, or raise UnknownMemberId."""
        check_int("offset", offset, 0, MAX_VALUE)
        self.update_partition(topic, partition, position=offset, unvalidated=True)

    def pause(self, topic: str, partition: int, paused: bool = True) -> None:
        """Pause or resume an assigned partition, or raise UnknownMemberId."""
        self.update_partition(topic, partition, paused=paused)

    async def lag(self) -> dict[TopicPartition, int]:
        """Return the consumer lag of each assigned partition, in offsets."""
        return {
            tp: (await self.read(tp, assigned.position))[1].limit - assigned.position
            for tp, assigned in [*self.assigned.items()]
        }

    # Group membership

    def reset_membership(self) -> None:
        """Give up all partitions and take a new member ID."""
        self.assigned: dict[TopicPartition, AssignedPartition] = {}
        self.member = f"{self.node.name}-{self.node.rng.getrandbits(32):08x}"
        self.epoch = 0

    async def rewind(self) -> None:
        """Return to the committed offsets, as needed after an aborted transaction."""
        self.assigned = {}
        self.polled = {}
        await self.heartbeat()

    async def close(self) -> None:
        """Leave the group, so that its partitions are reassigned immediately."""
        if self.topics:
            self.topics = ()
            await self.brokers.call_with_retry(
                GroupHeartbeat(self.group, self.member, self.epoch, ()), OFFSETS
            )
            self.reset_membership()

    async def heartbeat_loop(self) -> None:
        """Send heartbeats while subscribed, and rejoin if the session is lost."""
        while self.topics:
            try:
                if not await self.heartbeat():
                    await self.node.sleep(self.session / 4)
            except (UnknownMemberId, TimedOut):
                self.reset_membership()

    async def heartbeat(self) -> bool:
        """Send a heartbeat and apply the assignment in its reply.

        Returns:
            Whether to send the next heartbeat at once, for example because another
            member is waiting for a partition that we have just released.
        """
        request = GroupHeartbeat(
            self.group,
            self.member,
            self.epoch,
            self.topics,
            tuple(sorted(self.assigned)),
        )
        share: GroupAssignment = await self.brokers.call_with_retry(
            request, OFFSETS, total_timeout=self.session / 2
        )
        if (
            request.member != self.member
            or request.owned != tuple(sorted(self.assigned))
            or not self.topics
        ):
            # The reply refers to an earlier membership or assignment.
            return True
        mine = {
            (topic, number): AssignedPartition(key, position, position)
            for topic, number, position, key in share.owned
        }
        kept = {
            tp: assigned
            for tp, assigned in self.assigned.items()
            if tp in mine and assigned.key == mine[tp].key
        }
        self.epoch = share.epoch
        added = {tp: mine[tp] for tp in mine if tp not in kept}
        self.assigned = kept | added
        return len(kept) < len(request.owned)
