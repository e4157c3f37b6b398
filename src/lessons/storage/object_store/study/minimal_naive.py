"""Wrong designs of the minimal module, each with a short case that exposes it."""

from __future__ import annotations

from functools import partial
from zlib import crc32

from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.object_store import (
    K,
    MetadataServer,
    Read,
    Record,
    StoreClient,
    Write,
    decode,
    encode,
)
from lessons.node import TimedOut
from lessons.storage.object_store.study.checks.invariants import (
    OperationsAreLinearizable,
)
from lessons.storage.object_store.study.minimal_scenarios import (
    InPlaceClient,
    UnfencedMetadata,
    interrupted_put,
    scripted,
    stalled_put,
)


class TrustsFragments(StoreClient):
    """Decodes any fragment that is not empty."""

    async def download(self, record: Record) -> bytes:
        reads = {i: Read(record.file) for i in range(len(self.disks))}
        replies = await self.call_each(reads)
        intact = {i: reply.data for i, reply in replies.items() if reply.data}
        return decode(intact, record.size)


class WaitsForFour(StoreClient):
    """Commits as soon as the object could be decoded."""

    async def upload(self, data: bytes, epoch: int) -> Record:
        file = self.new_file(epoch)
        fragments = encode(data)
        writes = {i: Write(file, fragment) for i, fragment in enumerate(fragments)}
        if len(await self.call_each(writes)) < K:
            raise TimedOut("four acknowledgements", self.timeout)
        return Record(file, len(data), tuple(crc32(each) for each in fragments))


SHOWN = (
    Counterexample(
        "overwrites in place",
        InPlaceClient,
        StoreClient,
        "ObjectsAreIntact",
        SimulationCheck(interrupted_put, 0.22),
        "An interrupted put leaves three fragments of each version.",
        "the write hole of RAID",
    ),
    Counterexample(
        "skips the checksums",
        TrustsFragments,
        StoreClient,
        "OperationsAreLinearizable",
        SimulationCheck(
            partial(scripted, "0.1 d1 corrupt; 0.15 bob get"),
            0.22,
            OperationsAreLinearizable,
        ),
        "Bob decodes a corrupt fragment, and gets bytes that were never put.",
        "step 3 of this chapter",
    ),
    Counterexample(
        "waits for only four disks",
        WaitsForFour,
        StoreClient,
        "FragmentsAreStored",
        SimulationCheck(
            partial(scripted, "0.09 crash d5; 0.09 crash d6; 0.1 alice put v2"), 0.3
        ),
        "The record promises six fragments, but one more failure would destroy v2.",
        "compare rustfs/rustfs#4309",
    ),
    Counterexample(
        "commits without checking the epoch",
        UnfencedMetadata,
        MetadataServer,
        "ObjectsAreIntact",
        SimulationCheck(stalled_put, 0.3),
        "Alice commits files that the garbage collector has already deleted.",
        "git-gc(1), on concurrent writers",
    ),
)
