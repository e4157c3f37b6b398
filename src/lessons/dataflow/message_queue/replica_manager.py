"""Leader election, ISR management and follower fetching.

There is no controller. Brokers change a partition's leader and in-sync replicas (ISR)
by compare-and-set in the metadata store. Compare PacificA (Lin et al. 2008).
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from typing import ClassVar
from zlib import crc32

from lessons.agreement.replicated_kv import (
    Compare,
    Event,
    Get,
    Grant,
    KeepAlive,
    KVClient,
    Put,
    SessionLost,
    Txn,
    TxnResponse,
    WatchStream,
    prefix_end,
    to_text,
)
from lessons.dataflow.message_queue.errors import RetriableError, reject
from lessons.dataflow.message_queue.messages import (
    DivergingEpoch,
    ReplicaFetch,
    ReplicaFetchResponse,
)
from lessons.dataflow.message_queue.partition import Partition
from lessons.dataflow.message_queue.records import Checksum
from lessons.dataflow.message_queue.topics import (
    DAY,
    PartitionState,
    Topic,
    TopicPartition,
    topic_of,
)
from lessons.node import DiskFull, Rejected, RetentionClock, Task, check_seconds

ROOT = "queue/"
BROKERS = f"{ROOT}brokers/"
TOPICS = f"{ROOT}topics/"
END = prefix_end(ROOT)
# Seconds before a retry.
RETRY_DELAY = 0.02


class ReplicaManager(KVClient):
    """Maintains a broker's replicas and their roles.

    Args:
        store: The servers of the metadata store.
        lease: Seconds without a keep-alive after which a broker is considered dead.
        lag: Seconds that a follower may lag before it is removed from the ISR.
        timeout: Seconds to wait for the reply to one request.
        checksum: The batch checksum, which must not change for a given disk. With
            ``crc32c``, which is slow in Python, Kafka's clients can read the files.
    """

    watched: ClassVar[tuple[str, ...]] = ("leads", "lines")
    partition_class: ClassVar[type[Partition]] = Partition
    #: Seconds between rounds of retention and compaction.
    cleanup_interval = 30.0
    #: How long the sequence numbers of an idle producer are remembered.
    producer_expiry_ms = 7 * DAY

    def __init__(
        self,
        store: tuple[str, ...],
        lease: float = 1.0,
        lag: float = 0.6,
        timeout: float = 0.3,
        checksum: Checksum = crc32,
    ) -> None:
        super().__init__(store, timeout)
        check_seconds("lease", lease, 0.001, 900.0)
        check_seconds("lag", lag, 0.001, 900.0)
        if not callable(checksum):
            reject("checksum", checksum, "a function, such as crc32c")
        self.lease_time = lease
        self.lag = lag
        self.checksum = checksum

    def start(self) -> None:
        """Start without metadata. It arrives through a watch on the store."""
        self.brokers: set[str] = set()
        self.topics: dict[str, Topic] = {}
        self.partitions: dict[TopicPartition, Partition] = {}
        self.following: dict[TopicPartition, Task] = {}
        # The latest leader epoch that we have claimed since starting.
        self.claimed: dict[TopicPartition, int] = {}
        # Proposed changes whose outcome is not yet known.
        self.pending: dict[str, Topic] = {}
        # A shorter grace period would let a clock jump expire active producers.
        self.retention_clock = RetentionClock(self, self.producer_expiry_ms / 1000)
        self.every(self.lag / 3, self.propose)
        self.every(self.cleanup_interval, self.clean)
        super().start()

    @property
    def leads(self) -> dict[str, int]:
        """The leader epoch of each partition that this broker leads."""
        return {
            f"{topic}-{number}": replica.epoch
            for (topic, number), replica in self.partitions.items()
            if replica.leads
        }

    @property
    def lines(self) -> dict[str, dict[str, int]]:
        """The end offset, high watermark and last stable offset of each replica."""
        return {
            f"{topic}-{number}": replica.lines
            for (topic, number), replica in self.partitions.items()
        }

    @property
    def states(self) -> dict[TopicPartition, PartitionState]:
        """The cached metadata of each partition."""
        return {
            (topic.name, number): state
            for topic in self.topics.values()
            for number, state in enumerate(topic.partitions)
        }

    # Metadata

    async def session(self) -> None:
        """Register this broker, then load and watch the metadata."""
        self.spawn(self.keep_registered())
        while True:
            await WatchStream(
                self,
                self.apply_metadata_event,
                ROOT,
                END,
                await self.load_metadata() + 1,
            ).run()

    async def load_metadata(self) -> int:
        """Load all metadata from the store and return its revision."""
        found = await self.read(Get(ROOT, END))
        revision = found.revision
        records = found.records
        while found.more:
            found = await self.read(Get(f"{records[-1].key}\0", END))
            records += found.records
        self.brokers = set()
        self.topics = {}
        self.pending = {}
        for record in records:
            self.update_cache(Event(revision, record.key, record))
        self.reconcile()
        return int(revision)

    async def keep_registered(self) -> None:
        """Keep this broker registered under a lease."""
        while True:
            try:
                lease = (await self.write(Grant(self.lease_time))).lease
                await self.write(Put(BROKERS + self.name, "", lease))
                while True:
                    await self.sleep(self.lease_time / 3)
                    await self.write(KeepAlive(lease))
            except (Rejected, SessionLost):
                # The lease expired, so register again.
                continue

    def apply_metadata_event(self, event: Event) -> None:
        """Apply a metadata change and adjust the replicas to it."""
        self.update_cache(event)
        self.reconcile()

    def update_cache(self, event: Event) -> None:
        """Update the cached metadata, ignoring changes older than the cache."""
        kind, _, name = event.key.removeprefix(ROOT).partition("/")
        if kind == "brokers":
            (self.brokers.add if event.record else self.brokers.discard)(name)
        elif kind == "topics" and (
            name not in self.topics or event.revision > self.topics[name].revision
        ):
            self.pending.pop(name, None)
            self.topics.pop(name, None)
            if event.record:
                self.topics[name] = topic_of(event.record)

    # Roles

    def reconcile(self) -> None:
        """Create, delete, lead and follow replicas as the metadata requires."""
        ours = {
            tp: state
            for tp, state in self.states.items()
            if self.name in state.replicas
        }
        names = {
            (topic, number): f"{topic}/{self.topics[topic].topic_id}/{number}"
            for topic, number in ours
        }
        for tp, replica in list(self.partitions.items()):
            if replica.name != names.get(tp):
                self.resign(tp)
                del self.partitions[tp]
                self.claimed.pop(tp, None)
        for file in self.disk.files():
            if file.rpartition("/")[0] not in names.values():
                self.disk.remove(file)
        for tp, state in ours.items():
            if tp not in self.partitions:
                settings = self.topics[tp[0]].settings
                self.partitions[tp] = self.partition_class(
                    self.disk, names[tp], settings, self.checksum
                )
            self.take_role(tp, state)
        self.propose()

    def take_role(self, tp: TopicPartition, state: PartitionState) -> None:
        """Become leader or follower. A restarted leader must claim a new epoch."""
        replica = self.partitions[tp]
        if replica.epoch != state.epoch:
            self.resign(tp)
            if state.leader != self.name:
                replica.become_follower(state.epoch)
                self.following[tp] = self.spawn(self.follow(tp, replica, state))
            elif self.claimed.get(tp) == state.epoch:
                replica.become_leader(state.epoch, state.isr, self.monotonic)
        if replica.leads:
            self.update_high_watermark(tp)

    def resign(self, tp: TopicPartition) -> None:
        """Stop leading or following a partition."""
        self.partitions[tp].become_follower(-1)
        if tp in self.following:
            self.following.pop(tp).cancel()

    def propose(self) -> None:
        """Propose any necessary changes of leader or ISR to the store."""
        for topic in self.topics.values():
            partitions = tuple(
                [
                    self.desired_state((topic.name, number), state)
                    for number, state in enumerate(topic.partitions)
                ]
            )
            if partitions != topic.partitions:
                self.spawn(self.update_topic(topic, partitions))

    def desired_state(
        self, tp: TopicPartition, state: PartitionState
    ) -> PartitionState:
        """Return the leader and ISR that a partition should have, in our view.

        Only an in-sync replica with an intact log may lead, so there is no unclean
        leader election.
        """
        replica = self.partitions.get(tp)
        if replica is not None and replica.leads and replica.intact:
            isr = (
                name
                for name in state.replicas
                if name == self.name
                or replica.is_in_sync(name, self.monotonic, self.lag, name in state.isr)
            )
            state = replace(state, isr=tuple(isr))
            successors = tuple(
                name for name in state.isr if name != self.name and name in self.brokers
            )
            if successors and self.monotonic - replica.full_at < self.lag:
                return state.led_by(successors[0], successors)
            return state.finish_reassignment(replica.settings.replication_factor)
        present = tuple(
            name for name in state.isr if name in self.brokers or name == self.name
        )
        others = tuple(name for name in present if name != self.name)
        if replica is None or self.name not in present or state.leader in others:
            return state
        if replica.intact:
            return state.led_by(self.name, present)
        # Our log is corrupt, so hand over to another in-sync replica if possible.
        return state.led_by(others[0], others) if others else state

    async def update_topic(
        self, topic: Topic, partitions: tuple[PartitionState, ...]
    ) -> None:
        """Update a topic by compare-and-set. The result arrives through the watch."""
        if topic.name in self.pending:
            return
        new = self.pending[topic.name] = replace(topic, partitions=partitions)
        for number, (before, after) in enumerate(
            zip(topic.partitions, partitions, strict=True)
        ):
            if after.epoch > before.epoch:
                self.claimed[topic.name, number] = after.epoch
        key = TOPICS + topic.name
        swap = Txn(
            (Compare(key, "modify", "=", topic.revision),), (Put(key, to_text(new)),)
        )
        while self.pending.get(topic.name) is new:
            try:
                await self.transact_metadata(swap)
                return
            except RetriableError:
                await self.sleep(RETRY_DELAY)

    async def transact_metadata(self, txn: Txn) -> TxnResponse:
        """Run a conditional transaction in the store, or raise RetriableError.

        After an error, the transaction may have been applied. Its condition must
        make a retry harmless.
        """
        try:
            response: TxnResponse = await self.write(txn)
        except (SessionLost, Rejected) as error:
            raise RetriableError(f"the metadata update failed: {error}") from error
        return response

    # As a leader

    def leader_replica(self, tp: TopicPartition, epoch: int | None = None) -> Partition:
        """Return a partition that we lead (in ``epoch``), or raise RetriableError."""
        replica = self.partitions.get(tp)
        if (
            replica is None
            or not (replica.leads and replica.intact)
            or epoch not in (None, replica.epoch)
        ):
            detail = f"{self.name} does not lead {tp[0]}/{tp[1]}"
            raise RetriableError(detail, redirect="")  # The caller looks the leader up.
        return replica

    def update_high_watermark(self, tp: TopicPartition) -> None:
        """Advance the high watermark.

        Replicas in a pending ISR change count too, because the store may already have
        accepted the change (KIP-497).
        """
        topics = self.topics[tp[0]], self.pending.get(tp[0])
        isr = {
            name for topic in topics if topic for name in topic.partitions[tp[1]].isr
        }
        self.partitions[tp].advance_high_watermark(isr - {self.name})

    async def until(
        self, replica: Partition, ready: Callable[[], bool], timeout: float
    ) -> bool:
        """Wait up to ``timeout`` seconds for ``ready()``, and return its value.

        Raises:
            RetriableError: The leader epoch changed during the wait.
        """
        epoch = replica.epoch
        alarm = self.after(timeout, replica.changed.notify_all)
        try:
            while not ready() and alarm.active:
                await replica.changed.wait()
                if replica.epoch != epoch:
                    raise RetriableError(
                        f"{self.name} does not lead {replica.name} any more"
                    )
            return ready()
        finally:
            alarm.cancel()

    def clean(self) -> None:
        """Apply retention and compaction to every local replica."""
        states = self.states
        for tp, replica in self.partitions.items():
            # A replica that is out of sync may still hold a deleted value. It must
            # fetch the tombstone, or the value would return when it becomes leader.
            lagging = set(states[tp].replicas) - set(states[tp].isr)
            # A damaged log must be repaired first, and compaction needs free space.
            with suppress(RetriableError, DiskFull):
                replica.clean(
                    int(1000 * self.retention_clock.now),
                    self.producer_expiry_ms,
                    keep_tombstones=bool(lagging),
                )

    # As a follower

    async def follow(
        self, tp: TopicPartition, replica: Partition, state: PartitionState
    ) -> None:
        """Fetch from the leader, truncating where logs diverge (KIP-101, KIP-279)."""
        topic_id = self.topics[tp[0]].topic_id
        wait = self.lag / 3
        while True:
            request = ReplicaFetch(
                *tp, state.epoch, replica.end, replica.epochs.latest, wait, topic_id
            )
            reply = await self.attempt(state.leader, request, wait + self.timeout)
            try:
                match reply:
                    # Corruption may have shortened our log during the call.
                    case ReplicaFetchResponse(batches, high_watermark, start) if (
                        replica.end == request.offset
                    ):
                        if start > replica.end:  # Retention has overtaken us.
                            replica.reset(start)
                        replica.append_from_leader(batches, high_watermark)
                    case DivergingEpoch(epoch, end):
                        _, our_end = replica.epochs.end_of(epoch, replica.end) or (
                            epoch,
                            end,
                        )
                        replica.truncate(min(end, our_end))
                    case _:
                        await self.sleep(RETRY_DELAY)
            except DiskFull:  # The leader will remove us from the ISR.
                await self.sleep(self.lag)
