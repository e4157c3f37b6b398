"""The logs of either broker, in the one form that the invariants read."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from lessons.dataflow.message_queue import Broker, Partition
from lessons.dataflow.message_queue.study.checks.workload import Writer, named

if TYPE_CHECKING:
    from lessons.sim import State
    from lessons.sim.world import World

#: The offset and the value of a record that a producer was told is stored.
Acknowledgement = tuple[int, str]
ONLY_PARTITION = "log"


@dataclass(frozen=True)
class Entry:
    """A record in a log.

    Attributes:
        offset: Its offset.
        value: Its value, as text.
        origin: Its producer and sequence number, if it has them.
        record: Everything that is stored about it, for comparing replicas.
    """

    offset: int
    value: str
    origin: Hashable | None
    record: object


class MinimalReplica:
    """The log of a minimal broker, as its watched fields show it."""

    name = label = ONLY_PARTITION
    kept_from = 0

    def __init__(self, broker: Any) -> None:
        self.log = broker.log
        self.epoch: int = broker.epoch
        self.leads: bool = broker.leading
        self.high_watermark: int = broker.high_watermark
        self.end = len(self.log)

    def entries(self, start: int, end: int) -> Iterator[Entry]:
        """Yield the records from offset ``start`` up to, but excluding, ``end``."""
        for offset, record in enumerate(self.log[start:end], start):
            origin = (record.producer, record.sequence)
            yield Entry(offset, record.value, origin, record)


class FullReplica:
    """One partition of a full broker, whose log is too large to watch."""

    def __init__(self, partition: Partition) -> None:
        self.partition = partition
        self.name = partition.name
        self.epoch = partition.epoch
        self.leads = partition.leads
        self.high_watermark = partition.high_watermark
        self.end = partition.end

    @property
    def label(self) -> str:
        """The name by which producers know the partition."""
        topic, _, number = self.name.split("/")
        return named((topic, number))

    @property
    def kept_from(self) -> int:
        """The offset below which retention or compaction may have removed records."""
        return self.end if self.partition.settings.compact else self.partition.start

    def entries(self, start: int, end: int) -> Iterator[Entry]:
        """Yield the records from offset ``start`` up to, but excluding, ``end``."""
        for batch in self.partition.batches(start) if start < end else ():
            if batch.first >= end:
                return
            for record in batch.records:
                sequence = batch.sequence + record.offset - batch.first
                origin = (batch.producer, batch.producer_epoch, sequence)
                is_numbered = batch.producer >= 0 and batch.sequence >= 0
                if start <= record.offset < end:
                    yield Entry(
                        record.offset,
                        (record.value or b"").decode(errors="replace"),
                        origin if is_numbered else None,
                        (batch.epoch, record),
                    )


Replica = MinimalReplica | FullReplica


def living(world: World, kind: type) -> Iterator[Any]:
    """Yield the running nodes of a class."""
    for machine in world.machines.values():
        if machine.process and isinstance(machine.process.node, kind):
            yield machine.process.node


def replicas(world: World, state: State) -> Iterator[tuple[str, Replica]]:
    """Yield each running replica with the name of its broker."""
    if not world.has(Broker):
        for node in state.watching("log"):
            yield node.name, MinimalReplica(node)
    for broker in living(world, Broker):
        for partition in broker.partitions.values():
            yield broker.name, FullReplica(partition)


def acknowledgements(world: World, state: State) -> dict[str, set[Acknowledgement]]:
    """Return what the running producers have been told, by partition label."""
    found: dict[str, set[Acknowledgement]] = {}
    if not world.has(Writer):
        for producer in state.watching("acknowledged"):
            found.setdefault(ONLY_PARTITION, set()).update(producer.acknowledged)
    for writer in living(world, Writer):
        for label, records in writer.acknowledged.items():
            found.setdefault(label, set()).update(records)
    return found
