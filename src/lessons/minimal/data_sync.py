"""Multi-leader replication for devices that accept writes while offline.

Conflicts are detected with version vectors (Parker et al. 1983), and devices exchange
records through a change feed, as in CouchDB. ``lessons.replication.data_sync`` adds
automatic conflict resolution, tombstone collection, Merkle trees and recovery from
backups.
"""

from lessons.node import Node, TimedOut, message


@message
class Version:
    """The result of one write. A value of None is a tombstone."""

    value: str | None
    timestamp: float
    replica: str
    counter: int


def write_order(version: Version) -> tuple[float, str, int]:
    """Order versions by timestamp, breaking ties in the same way on every replica."""
    return (version.timestamp, version.replica, version.counter)


@message
class Record:
    """A key's current versions (siblings), and its version vector."""

    siblings: tuple[Version, ...]
    vector: dict[str, int]

    def has_seen(self, version: Version) -> bool:
        """Return whether this record contains the version, or has replaced it."""
        return version.counter <= self.vector.get(version.replica, 0)


def merge(mine: Record, theirs: Record) -> Record:
    """Combine two records of one key, dropping the versions that were replaced."""
    # A version that the other record has seen, but no longer holds, was replaced.
    kept = [v for v in mine.siblings if v in theirs.siblings or not theirs.has_seen(v)]
    new = [v for v in theirs.siblings if not mine.has_seen(v)]
    vector = {
        replica: max(mine.vector.get(replica, 0), theirs.vector.get(replica, 0))
        for replica in sorted({*mine.vector, *theirs.vector})
    }
    return Record(tuple(sorted(kept + new, key=write_order)), vector)


@message
class Entry:
    """A record, and the sequence number of its latest change on this replica."""

    sequence: int
    record: Record


@message
class GetChanges:
    """Ask for the records that have changed after sequence number ``since``."""

    since: int


@message
class Changes:
    """Changed records by key, and the sequence number up to which they are complete."""

    records: dict[str, Record]
    upto: int


class Replica(Node):
    """One device. It pulls from its peers every ``interval`` seconds, if given."""

    def __init__(self, interval: float | None = None) -> None:
        self.interval = interval

    def start(self) -> None:
        """Recover the records and checkpoints from disk."""
        names = self.disk.keys()
        self.entries: dict[str, Entry] = {
            name.removeprefix("key/"): self.disk.get(name)
            for name in names
            if name.startswith("key/")
        }
        self.sequence = max((e.sequence for e in self.entries.values()), default=0)
        self.checkpoints: dict[str, int] = self.disk.get("checkpoints", {})
        if self.interval:
            self.every(self.interval, self.pull_all)

    def record(self, key: str) -> Record:
        """Return a key's record, which is empty if the key is unknown."""
        return self.entries[key].record if key in self.entries else Record((), {})

    def save(self, key: str, record: Record) -> None:
        """Store a record durably, under the next sequence number."""
        self.sequence += 1
        self.entries[key] = Entry(self.sequence, record)
        self.disk.put(f"key/{key}", self.entries[key])
        self.disk.sync()

    def write(self, key: str, value: str | None) -> None:
        """Replace all versions of a key that this replica has seen."""
        vector = dict(self.record(key).vector)
        vector[self.name] = vector.get(self.name, 0) + 1
        version = Version(value, self.now, self.name, vector[self.name])
        self.save(key, Record((version,), vector))

    def receive(self, key: str, theirs: Record) -> None:
        """Merge a peer's record into ours. This never creates a version."""
        merged = merge(self.record(key), theirs)
        # Saving an unchanged record would send it back and forth for ever.
        if merged != self.record(key):
            self.save(key, merged)

    def delete(self, key: str) -> None:
        """Delete a key by writing a tombstone."""
        self.write(key, None)

    def read(self, key: str) -> list[str]:
        """Return a key's values: none if it was deleted, several after a conflict."""
        siblings = self.record(key).siblings
        return [version.value for version in siblings if version.value is not None]

    def on_get_changes(self, sender: str, request: GetChanges) -> None:
        """Serve the change feed."""
        records = {
            key: entry.record
            for key, entry in self.entries.items()
            if entry.sequence > request.since
        }
        self.reply(Changes(records, upto=self.sequence))

    async def pull(self, peer: str) -> None:
        """Fetch and merge a peer's changes since our checkpoint."""
        request = GetChanges(since=self.checkpoints.get(peer, 0))
        try:
            changes: Changes = await self.call(peer, request, timeout=0.5)
        except TimedOut:
            return  # The peer is unreachable. The next pull will catch up.
        for key, record in changes.records.items():
            self.receive(key, record)
        # The checkpoint may advance only after the records are on disk.
        self.checkpoints[peer] = max(changes.upto, self.checkpoints.get(peer, 0))
        self.disk.put("checkpoints", self.checkpoints)
        self.disk.sync()

    def pull_all(self) -> None:
        """Start a pull from every peer."""
        for peer in self.peers:
            self.spawn(self.pull(peer))
