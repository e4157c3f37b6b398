"""A time-series database on one node: a label index, compressed chunks and a log.

Each series must be written in time order, with timestamps from 0 to 2**62. The
database must be reopened after a disk error. ``lessons.storage.time_series`` adds
blocks, retention, out-of-order samples, PromQL and replication.
"""

import json
import math
import struct
from io import StringIO
from itertools import pairwise
from typing import Any

from lessons.minimal.storage_engine import WriteAheadLog
from lessons.node import Disk

Labels = dict[str, str]
Sample = tuple[int, float]  # A timestamp in milliseconds, and a value.


def series_key(labels: Labels) -> str:
    """Return a string that is equal for two label sets only if they are equal."""
    return json.dumps(labels, sort_keys=True)


class Index:
    """Gives each series an id, and finds series by their labels."""

    def __init__(self) -> None:
        self.ids: dict[str, int] = {}
        self.postings: dict[tuple[str, str], set[int]] = {}

    def add(self, series_id: int, labels: Labels) -> None:
        """Register a new series."""
        self.ids[series_key(labels)] = series_id
        for label in labels.items():
            self.postings.setdefault(label, set()).add(series_id)

    def select(self, selector: Labels) -> set[int]:
        """Return the ids of the series that have all of the selector's labels."""
        lists = [self.postings.get(label, set()) for label in selector.items()]
        if not lists:
            return set(self.ids.values())
        return min(lists, key=len).intersection(*lists)


# Each prefix announces the width of the number that follows it.
WIDTHS = {"10": 14, "110": 17, "1110": 20, "1111": 64}


def binary(number: int, width: int) -> str:
    """Return the lowest ``width`` bits of a number, in two's complement."""
    return format(number % 2**width, f"0{width}b")


def encode_dod(dod: int) -> str:
    """Encode a delta-of-delta in the narrowest width that holds it."""
    if dod == 0:
        return "0"
    for prefix, width in WIDTHS.items():
        if -(2 ** (width - 1)) <= dod < 2 ** (width - 1):
            return prefix + binary(dod, width)
    raise ValueError(f"the delta-of-delta {dod} does not fit in 64 bits")


def decode_dod(stream: StringIO) -> int:
    """Read one delta-of-delta from a stream of bits."""
    prefix = stream.read(1)
    if prefix == "0":
        return 0
    for _ in range(3):  # The longest prefix has three more bits.
        if prefix not in WIDTHS:
            prefix += stream.read(1)
    bits = stream.read(WIDTHS[prefix])
    is_negative = bits[0] == "1"
    return int(bits, 2) - (1 << len(bits) if is_negative else 0)


def float_to_int(value: float) -> int:
    """Return the integer that has the same 64 bits as a float."""
    return int.from_bytes(struct.pack(">d", value), "big")


def int_to_float(number: int) -> float:
    """Return the float that has the same 64 bits as an integer."""
    return float(struct.unpack(">d", number.to_bytes(8, "big"))[0])


class XorCodec:
    """Encodes or decodes one sequence of floats (Pelkonen et al. 2015, 4.1.2)."""

    def __init__(self) -> None:
        self.previous: int | None = None
        # The zeros around the meaningful bits. No XOR fits these initial values.
        self.leading = 64
        self.trailing = 64

    def encode(self, value: float) -> str:
        """Return the bits for the next value."""
        previous = self.previous
        self.previous = current = float_to_int(value)
        if previous is None:
            return binary(current, 64)
        if current == previous:
            return "0"
        xor = binary(current ^ previous, 64)
        leading = len(xor) - len(xor.lstrip("0"))
        trailing = len(xor) - len(xor.rstrip("0"))
        if leading >= self.leading and trailing >= self.trailing:
            header = "10"
        else:
            self.leading = min(leading, 31)  # Five bits can only count to 31.
            self.trailing = trailing
            length = 64 - self.leading - self.trailing
            header = "11" + binary(self.leading, 5) + binary(length, 6)
        return header + xor[self.leading : 64 - self.trailing]

    def decode(self, stream: StringIO) -> float:
        """Read the next value from a stream of bits."""
        if self.previous is None:
            self.previous = int(stream.read(64), 2)
        elif stream.read(1) == "1":
            if stream.read(1) == "1":
                self.leading = int(stream.read(5), 2)
                # Six bits store 64 as 0, which is never a real length.
                length = int(stream.read(6), 2) or 64
                self.trailing = 64 - self.leading - length
            meaningful = stream.read(64 - self.leading - self.trailing)
            self.previous ^= int(meaningful, 2) << self.trailing
        return int_to_float(self.previous)


class Chunk:
    """Consecutive samples of one series, as a string of "0" and "1" characters."""

    def __init__(self) -> None:
        self.bits = ""
        self.count = 0
        self.first_time = 0
        self.last_time = 0
        self.delta = 0
        self.encoder = XorCodec()

    def append(self, time: int, value: float) -> None:
        """Add a sample without changing the bits of any earlier one."""
        if self.count == 0:
            self.first_time = time
            self.bits += binary(time, 64)
        else:
            delta = time - self.last_time
            self.bits += encode_dod(delta - self.delta)
            self.delta = delta
        self.bits += self.encoder.encode(value)
        self.last_time = time
        self.count += 1

    def samples(self) -> list[Sample]:
        """Decode the chunk from its beginning."""
        stream = StringIO(self.bits)
        decoder = XorCodec()
        samples = []
        delta = 0
        for number in range(self.count):
            if number == 0:
                time = int(stream.read(64), 2)
            else:
                delta += decode_dod(stream)
                time += delta
            samples.append((time, decoder.decode(stream)))
        return samples


class Database:
    """Keeps chunks in memory, and rebuilds them from its log when it is opened."""

    def __init__(self, disk: Disk, chunk_size: int = 120) -> None:
        self.chunk_size = chunk_size
        self.index = Index()
        self.chunks: dict[int, list[Chunk]] = {}
        self.log = WriteAheadLog(disk, "samples.log")
        for record in self.log.recover():
            self.apply(record)

    def write(self, labels: Labels, samples: list[Sample]) -> None:
        """Store samples durably, or raise ValueError if a timestamp is invalid."""
        series_id = self.index.ids.get(series_key(labels), len(self.chunks))
        chunks = self.chunks.get(series_id)
        newest = chunks[-1].last_time if chunks else -1
        # Check before logging, so that every record in the log can be replayed.
        times = [newest, *(time for time, _ in samples)]
        if not all(isinstance(time, int) and time <= 2**62 for time in times):
            raise ValueError("timestamps must be integers, up to 2**62")
        if any(later <= earlier for earlier, later in pairwise(times)):
            raise ValueError("the timestamps of a series must increase")
        encoded = [(time, float_to_int(value)) for time, value in samples]
        record: dict[str, Any] = {"id": series_id, "samples": encoded}
        if series_id not in self.chunks:
            record["labels"] = labels  # Later records carry only the id.
        self.log.append(record)  # This also syncs the log.
        self.apply(record)

    def apply(self, record: dict[str, Any]) -> None:
        """Add a log record to memory, either during a write or during replay."""
        if "labels" in record:
            self.index.add(record["id"], record["labels"])
            self.chunks[record["id"]] = []
        chunks = self.chunks[record["id"]]
        for time, number in record["samples"]:
            if not chunks or chunks[-1].count == self.chunk_size:
                chunks.append(Chunk())
            chunks[-1].append(time, int_to_float(number))

    def select(self, selector: Labels, start: int, end: int) -> dict[int, list[Sample]]:
        """Return the samples from ``start`` to ``end`` inclusive, by series id."""
        ids = sorted(self.index.select(selector))
        return {series_id: self.read(series_id, start, end) for series_id in ids}

    def read(self, series_id: int, start: int, end: int) -> list[Sample]:
        """Return one series' samples, decoding only chunks that overlap the range."""
        return [
            (time, value)
            for chunk in self.chunks[series_id]
            if chunk.first_time <= end and start <= chunk.last_time
            for time, value in chunk.samples()
            if start <= time <= end
        ]


def rate(samples: list[Sample]) -> float:
    """Return a counter's increase per second, given at least two of its samples."""
    increases = [
        after - before if after >= before else after  # A decrease is a reset to 0.
        for (_, before), (_, after) in pairwise(samples)
    ]
    times = [time for time, _ in samples]
    return math.fsum(increases) / ((times[-1] - times[0]) / 1000)
