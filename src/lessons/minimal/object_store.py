"""An object store with a 4 + 2 Reed-Solomon code, on six fixed disks.

A put writes fragments to new files, and then commits one metadata record.
``lessons.storage.object_store`` adds gateways, placement, deletes, listing, versioning
and multipart uploads, and copes with duplicated messages and full disks.
"""

from collections.abc import Sequence
from functools import cache
from typing import Any
from zlib import crc32

from lessons.node import Client, Node, TimedOut, message


def multiply(a: int, b: int) -> int:
    """Multiply two bytes in GF(256): long multiplication with XOR as addition."""
    product = 0
    for bit in range(8):
        if b & (1 << bit):
            product ^= a
        a <<= 1
        if a > 255:
            a ^= 0b1_0001_1101  # Reduce modulo x^8 + x^4 + x^3 + x^2 + 1.
    return product


@cache
def reciprocal(a: int) -> int:
    """Return the byte whose product with ``a`` is 1. ``a`` must not be 0."""
    return next(b for b in range(256) if multiply(a, b) == 1)


def add_multiple(row: bytes, factor: int, other: bytes) -> bytes:
    """Return ``row + factor * other``, byte by byte. Subtraction is the same."""
    return bytes(x ^ multiply(factor, y) for x, y in zip(row, other, strict=True))


K = 4  # The number of data fragments.
MATRIX = (
    (1, 0, 0, 0),
    (0, 1, 0, 0),
    (0, 0, 1, 0),
    (0, 0, 0, 1),
    (1, 1, 1, 1),  # P = a + b + c + d
    (1, 2, 3, 4),  # Q = a + 2b + 3c + 4d
)


def encode(data: bytes) -> list[bytes]:
    """Return four data fragments, padded with zeros, and two parity fragments."""
    length = (len(data) + K - 1) // K
    padded = data.ljust(K * length, b"\0")
    slices = [padded[i * length : (i + 1) * length] for i in range(K)]
    fragments = []
    for coefficients in MATRIX:
        fragment = bytes(length)
        for coefficient, piece in zip(coefficients, slices, strict=True):
            fragment = add_multiple(fragment, coefficient, piece)
        fragments.append(fragment)
    return fragments


class TooFewFragments(Exception):
    """Fewer than four intact fragments are available."""


def decode(fragments: dict[int, bytes], size: int) -> bytes:
    """Recover ``size`` bytes of data from fragments, keyed by their row of MATRIX."""
    if len(fragments) < K:
        raise TooFewFragments(f"{len(fragments)} fragments, but {K} are needed")
    # Each row is an equation: four coefficients, followed by the right-hand side.
    rows = [bytes(MATRIX[i]) + fragments[i] for i in sorted(fragments)[:K]]
    for column in range(K):
        # Find an equation that contains this unknown, and scale its coefficient to 1.
        found = next(i for i in range(column, K) if rows[i][column])
        pivot = rows.pop(found)
        factor = reciprocal(pivot[column])
        pivot = bytes(multiply(factor, byte) for byte in pivot)
        # Eliminate the unknown from the other three equations.
        rows = [add_multiple(row, row[column], pivot) for row in rows]
        rows.insert(column, pivot)
    return b"".join(row[K:] for row in rows)[:size]


@message
class Write:
    """Store a fragment in a file."""

    file: str
    fragment: bytes


@message
class Read:
    """Ask for the bytes of a file. They are empty if it does not exist."""

    file: str


@message
class Scrub:
    """Ask for the name and the checksum of every file."""


@message
class Remove:
    """Delete these files. There is no reply."""

    files: tuple[str, ...]


@message
class Ack:
    """The fragment is on disk."""


@message
class Fragment:
    """The reply to Read."""

    data: bytes


@message
class Checksums:
    """The reply to Scrub."""

    files: dict[str, int]


class StorageNode(Node):
    """A server with one disk. It knows nothing about keys or erasure codes."""

    def on_write(self, sender: str, request: Write) -> None:
        """Acknowledge the fragment once it would survive a crash."""
        self.disk.write(request.file, 0, request.fragment)
        self.disk.sync()
        self.reply(Ack())

    def on_read(self, sender: str, request: Read) -> None:
        """Reply with whatever the disk returns."""
        self.reply(Fragment(self.disk.read(request.file)))

    def on_scrub(self, sender: str, request: Scrub) -> None:
        """Read every file, and compute its checksum afresh."""
        files = {file: crc32(self.disk.read(file)) for file in self.disk.files()}
        self.reply(Checksums(files))

    def on_remove(self, sender: str, request: Remove) -> None:
        """Delete those of the files that still exist."""
        for file in self.disk.files():
            if file in request.files:
                self.disk.remove(file)
        self.disk.sync()


@message
class Record:
    """An object's metadata. Disk i holds fragment i, in a file called ``file``."""

    file: str
    size: int
    checksums: tuple[int, ...]


@message
class Lookup:
    """Ask for a Snapshot with the record of one key, if it has one."""

    key: str


@message
class Commit:
    """Set a key's record, if the epoch and the old record are still as expected."""

    key: str
    epoch: int
    expected: Record | None
    record: Record


@message
class NextEpoch:
    """Increment the epoch, and ask for a Snapshot with all records."""


@message
class Snapshot:
    """The epoch and some records, as they were at one instant."""

    epoch: int
    records: dict[str, Record]


@message
class Outcome:
    """The reply to Commit."""

    committed: bool


class MetadataServer(Node):
    """Maps keys to records. It handles one request at a time."""

    @property
    def epoch(self) -> int:
        """The number of the current round of garbage collection."""
        return int(self.disk.get("epoch", 1))

    @property
    def records(self) -> dict[str, Record]:
        """The record of each key."""
        return dict(self.disk.get("records", {}))

    def on_lookup(self, sender: str, request: Lookup) -> None:
        """Reply with the epoch and the record."""
        found = {key: each for key, each in self.records.items() if key == request.key}
        self.reply(Snapshot(self.epoch, found))

    def on_commit(self, sender: str, request: Commit) -> None:
        """Compare and swap, and reply whether the swap took place."""
        current = self.records.get(request.key)
        unchanged = request.epoch == self.epoch and request.expected == current
        if unchanged:
            self.disk.put("records", self.records | {request.key: request.record})
            self.disk.sync()
        self.reply(Outcome(unchanged))

    def on_next_epoch(self, sender: str, request: NextEpoch) -> None:
        """Fence off all puts in progress, and reply with a snapshot."""
        self.disk.put("epoch", self.epoch + 1)
        self.disk.sync()
        self.reply(Snapshot(self.epoch, self.records))


class StoreClient(Client):
    """Puts and gets objects, given the names of the six storage nodes."""

    timeout = 0.1  # Seconds to wait for a reply.

    def __init__(self, disks: Sequence[str]) -> None:
        self.disks = disks

    async def call_each(self, requests: dict[int, Any]) -> dict[int, Any]:
        """Send request i to disk i, in parallel. Return the replies that arrive."""
        replies = {}

        async def call_one(i: int) -> None:
            try:
                replies[i] = await self.call(self.disks[i], requests[i], self.timeout)
            except TimedOut:
                return

        for task in [self.spawn(call_one(i)) for i in requests]:
            await task
        return replies

    def new_file(self, epoch: int) -> str:
        """Return a file name that has never been used."""
        return f"{epoch}-{self.rng.getrandbits(128):x}"

    async def upload(self, data: bytes, epoch: int) -> Record:
        """Write all six fragments, and return a record that describes them."""
        file = self.new_file(epoch)
        fragments = encode(data)
        writes = {i: Write(file, fragment) for i, fragment in enumerate(fragments)}
        if len(await self.call_each(writes)) < len(writes):
            raise TimedOut("six acknowledgements", self.timeout)
        return Record(file, len(data), tuple(crc32(each) for each in fragments))

    async def download(self, record: Record) -> bytes:
        """Read the fragments, and decode those that have the right checksum."""
        reads = {i: Read(record.file) for i in range(len(self.disks))}
        replies = await self.call_each(reads)
        intact = {
            i: reply.data
            for i, reply in replies.items()
            if crc32(reply.data) == record.checksums[i]
        }
        return decode(intact, record.size)

    async def put(self, key: str, data: bytes, if_absent: bool = False) -> bool:
        """Store an object. Return False if ``if_absent`` is set and the key exists.

        Raises:
            TimedOut: A server did not reply. The put may or may not take effect.
        """
        while True:
            seen = await self.call("metadata", Lookup(key), self.timeout)
            old = seen.records.get(key)
            if if_absent and old is not None:
                return False
            record = await self.upload(data, seen.epoch)
            commit = Commit(key, seen.epoch, old, record)
            outcome = await self.call("metadata", commit, self.timeout)
            if outcome.committed:
                return True

    async def get(self, key: str) -> bytes | None:
        """Return an object, or None if the key does not exist.

        Raises:
            TimedOut: The metadata server did not reply.
            TooFewFragments: The object cannot be read at the moment.
        """
        seen = await self.call("metadata", Lookup(key), self.timeout)
        if key not in seen.records:
            return None
        return await self.download(seen.records[key])


class RepairService(StoreClient):
    """Rebuilds damaged fragments and deletes garbage, in periodic rounds."""

    period = 0.3  # Seconds between rounds.

    async def session(self) -> None:
        """Run rounds for ever."""
        while True:
            await self.sleep(self.period)
            await self.run_round()

    async def run_round(self) -> None:
        """Compare the metadata with the contents of the disks that reply."""
        try:
            seen = await self.call("metadata", NextEpoch(), self.timeout)
        except TimedOut:
            return
        scrubs = await self.call_each({i: Scrub() for i in range(len(self.disks))})
        for record in seen.records.values():
            await self.repair(record, scrubs)
        self.collect(seen, scrubs)

    async def repair(self, record: Record, scrubs: dict[int, Checksums]) -> None:
        """Rewrite the fragments of one object that are missing or corrupt."""
        damaged = [
            i for i in scrubs if scrubs[i].files.get(record.file) != record.checksums[i]
        ]
        if not damaged:
            return
        try:
            fragments = encode(await self.download(record))
        except TooFewFragments:
            return  # Some disks may only be unreachable. Try again in the next round.
        await self.call_each({i: Write(record.file, fragments[i]) for i in damaged})

    def collect(self, seen: Snapshot, scrubs: dict[int, Checksums]) -> None:
        """Delete the unreferenced files of earlier epochs."""
        referenced = {record.file for record in seen.records.values()}
        for i, scrub in scrubs.items():
            garbage = tuple(
                file
                for file in scrub.files
                if file not in referenced and int(file.split("-")[0]) < seen.epoch
            )
            if garbage:
                self.send(self.disks[i], Remove(garbage))
