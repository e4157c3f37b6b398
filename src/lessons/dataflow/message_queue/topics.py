"""Topic metadata, which brokers keep in the metadata store."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from dataclasses import replace

from lessons.agreement.replicated_kv import Record, from_text, text_message
from lessons.dataflow.message_queue.errors import MAX_VALUE, reject
from lessons.node import check_int, message

# A topic name and a partition number.
TopicPartition = tuple[str, int]
# The internal partitions for transaction state and committed offsets.
TRANSACTIONS = ("_state", 0)
OFFSETS = ("_state", 1)
# Milliseconds.
DAY = 86_400_000


@text_message
@message
class TopicSettings:
    """The configuration of a topic.

    Attributes:
        partitions: The number of partitions.
        replication_factor: The number of replicas of each partition.
        min_insync_replicas: The smallest ISR that accepts writes with ``ACKS_ALL``.
        max_record_bytes: The size limit of a record.
        retention_bytes: Old segments are deleted beyond this size. 0 means no limit.
        retention_ms: Segments other than the newest are deleted once their latest
            record has this age. 0 means no limit.
        segment_bytes: The size at which a new segment starts.
        segment_ms: The age from which the next write starts a new segment.
        compact: Whether to keep each key's latest value instead of applying retention.
        delete_retention_ms: How long compaction keeps tombstones. They are kept for
            longer while a replica is out of sync.
    """

    partitions: int = 1
    replication_factor: int = 1
    min_insync_replicas: int = 1
    max_record_bytes: int = 1 << 20
    retention_bytes: int = 0
    retention_ms: int = 7 * DAY
    segment_bytes: int = 1 << 20
    segment_ms: int = 7 * DAY
    compact: bool = False
    delete_retention_ms: int = DAY

    def __post_init__(self) -> None:
        limits = {
            "partitions": (1, 60),
            "replication_factor": (1, 16),
            "min_insync_replicas": (1, self.replication_factor),
            "max_record_bytes": (1, 1 << 20),
            "segment_bytes": (1, MAX_VALUE),
            "segment_ms": (1, MAX_VALUE),
            "retention_bytes": (0, MAX_VALUE),
            "retention_ms": (0, MAX_VALUE),
            "delete_retention_ms": (0, MAX_VALUE),
        }
        for name, (minimum, maximum) in limits.items():
            check_int(name, getattr(self, name), minimum, maximum)
        if type(self.compact) is not bool:
            reject("compact", self.compact, "True or False")


@text_message
@message
class PartitionState:
    """A partition's replicas, in-sync replicas (ISR), leader and leader epoch.

    During a reassignment, the replicas that will be removed are listed last.
    """

    replicas: tuple[str, ...]
    isr: tuple[str, ...]
    leader: str
    epoch: int = 0

    def led_by(self, leader: str, isr: tuple[str, ...]) -> PartitionState:
        """Return the state with this leader and ISR, in the next epoch."""
        return replace(self, leader=leader, isr=isr, epoch=self.epoch + 1)

    def finish_reassignment(self, count: int) -> PartitionState:
        """Drop the other replicas once the first ``count`` are all in sync."""
        staying = self.replicas[:count]
        if staying == self.replicas or not {*staying} <= {*self.isr}:
            return self
        done = replace(self, replicas=staying, isr=staying)
        return done if self.leader in staying else done.led_by(staying[0], staying)


@text_message
@message
class Topic:
    """A topic's metadata.

    Attributes:
        topic_id: The store revision that created it. A recreated topic has a new ID.
        revision: The store revision of its last change.
    """

    name: str
    settings: TopicSettings
    partitions: tuple[PartitionState, ...]
    topic_id: int = 0
    revision: int = 0


def topic_of(record: Record) -> Topic:
    """Decode a topic from a record of the store."""
    topic: Topic = from_text(str(record.value), Topic)
    return replace(topic, topic_id=record.create, revision=record.modify)


def place_replicas(
    settings: TopicSettings, brokers: Iterable[str], others: Iterable[Topic]
) -> tuple[PartitionState, ...]:
    """Place a new topic's replicas and leaders on the least loaded brokers."""
    before = [state for topic in others for state in topic.partitions]
    replicas = Counter(name for state in before for name in state.replicas)
    leads = Counter(state.leader for state in before)
    states = []
    for _ in range(settings.partitions):
        chosen = tuple(
            sorted(brokers, key=lambda name: (replicas[name], leads[name], name))[
                : settings.replication_factor
            ]
        )
        leader = min(chosen, key=lambda name: leads[name])
        replicas.update(chosen)
        leads[leader] += 1
        states.append(PartitionState(chosen, chosen, leader))
    return tuple(states)
