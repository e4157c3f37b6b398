"""The four invariants of a replicated log, for both the minimal and the full broker."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from lessons.check import invariant
from lessons.dataflow.message_queue import Broker
from lessons.dataflow.message_queue.study.checks.observation import (
    Acknowledgement,
    Entry,
    Replica,
    acknowledgements,
    living,
    replicas,
)

if TYPE_CHECKING:
    from lessons.sim import State
    from lessons.sim.world import World


@invariant(
    "Two replicas are identical below the lower of their high watermarks.",
    cite="Kreps 2011",
)
class ReplicasAgreeBelowWatermark:
    """Compares each record that a watermark passes with the first one seen there."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.checked: dict[tuple[str, str], int] = {}
        self.committed: dict[tuple[str, int], Entry] = {}

    def __call__(self, state: State) -> str | None:
        before, self.checked = self.checked, {}
        for broker, replica in replicas(self.world, state):
            self.checked[broker, replica.name] = replica.high_watermark
            start = before.get((broker, replica.name), 0)
            for entry in replica.entries(start, replica.high_watermark):
                position = (replica.name, entry.offset)
                if self.committed.setdefault(position, entry) != entry:
                    return f"{broker} has another record at offset {entry.offset}"
        return None


@dataclass
class Term:
    """What an invariant has read of one broker's log while it leads in one epoch."""

    end: int = 0
    seen: set[Hashable] = field(default_factory=set)


class LeaderInvariant:
    """Base class of invariants that read each leader's log once, as it grows."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.terms: dict[tuple[str, str, int], Term] = {}

    def leaders(self, state: State) -> Iterator[tuple[str, Replica, Term]]:
        """Yield each leader, and forget those that have crashed or stepped down."""
        before, self.terms = self.terms, {}
        for broker, replica in replicas(self.world, state):
            if replica.leads:
                key = (broker, replica.name, replica.epoch)
                self.terms[key] = before.get(key) or Term()
                yield broker, replica, self.terms[key]

    def unread(self, replica: Replica, term: Term) -> Iterator[Entry]:
        """Return the records that a leader has gained since the last call."""
        start, term.end = term.end, replica.end
        return replica.entries(start, replica.end)


@invariant(
    "A committed record keeps its offset in every later leader's log.", cite="KIP-101"
)
class CommittedRecordsSurvive(LeaderInvariant):
    """Remembers each committed record, and how far each epoch has committed."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.ends: dict[str, dict[int, int]] = {}
        self.committed: dict[tuple[str, int], Entry] = {}

    def __call__(self, state: State) -> str | None:
        for broker, replica, term in self.leaders(state):
            ends = self.ends.setdefault(replica.name, {})
            own = ends.setdefault(replica.epoch, 0)
            required = max(end for epoch, end in ends.items() if epoch <= replica.epoch)
            if replica.end < required:
                return f"{broker} leads without committed offset {replica.end}"
            for entry in replica.entries(term.end, required):
                if self.committed.get((replica.name, entry.offset), entry) != entry:
                    return f"{broker} leads without committed offset {entry.offset}"
            for entry in replica.entries(required, replica.high_watermark):
                self.committed.setdefault((replica.name, entry.offset), entry)
            ends[replica.epoch] = max(own, replica.high_watermark)
            term.end = max(required, replica.high_watermark)
        return None


@invariant(
    "The current leader has every acknowledged record at its offset.",
    cite="Kingsbury 2022",
)
class NoAcknowledgedRecordLost(LeaderInvariant):
    """Compares the producers' acknowledgements with the latest leader's log."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.latest: dict[str, int] = {}

    def __call__(self, state: State) -> str | None:
        leaders = list(self.leaders(state))
        for _, replica, _ in leaders:
            epoch = self.latest.get(replica.name, 0)
            self.latest[replica.name] = max(epoch, replica.epoch)
        acknowledged = acknowledgements(self.world, state)
        for broker, replica, term in leaders:
            expected: set[Acknowledgement] = acknowledged.get(replica.label, set())
            if not expected or replica.epoch < self.latest[replica.name]:
                continue
            term.seen.update((it.offset, it.value) for it in self.unread(replica, term))
            for offset, value in sorted(expected - term.seen):
                if offset >= replica.kept_from:
                    return f"{broker} leads without acknowledged record {value}"
        return None


@invariant(
    "A record appears in a log at most once, however often it is sent.", cite="KIP-98"
)
class NoDuplicateRecords(LeaderInvariant):
    """Looks for a repeated producer and sequence number. Followers only copy."""

    def __call__(self, state: State) -> str | None:
        for broker, replica, term in self.leaders(state):
            for entry in self.unread(replica, term):
                if entry.origin is not None and entry.origin in term.seen:
                    return f"{broker} has appended a record twice"
                term.seen.add(entry.origin)
        return None


@invariant("Retention deletes a committed record only after the retention time.")
class OnlyOldRecordsExpire:
    """Justifies the other checks, which excuse records before the start of a log.

    It assumes that no topic has a limit in bytes, and that the brokers' clocks agree.
    """

    def __init__(self, world: World) -> None:
        self.world = world
        self.ends: dict[str, int] = {}
        self.times: dict[str, dict[int, int]] = {}  # By partition and offset.

    def __call__(self, state: State) -> str | None:
        for broker in living(self.world, Broker):
            for log in broker.partitions.values():
                if log.settings.compact:
                    continue
                times = self.times.setdefault(log.name, {})
                end = self.ends.get(log.name, 0)
                if end < log.high_watermark:
                    self.ends[log.name] = log.high_watermark
                    times.update(
                        (record.offset, record.time)
                        for batch in log.batches(end)
                        for record in batch.records
                        if record.offset < log.high_watermark
                    )
                for offset in [each for each in times if each < log.start]:
                    age = 1000 * broker.now - times.pop(offset)
                    if age < log.settings.retention_ms:
                        return f"{broker.name} deleted a record after {age:.0f} ms"
        return None


LOG_INVARIANTS = (
    CommittedRecordsSurvive,
    ReplicasAgreeBelowWatermark,
    NoAcknowledgedRecordLost,
    NoDuplicateRecords,
)
