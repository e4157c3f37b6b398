"""The repair service: garbage collection, scrubbing, repair and lifecycle rules."""

from __future__ import annotations

import json
from collections.abc import Awaitable
from dataclasses import replace
from functools import lru_cache

from lessons.node import RetentionClock, batches
from lessons.storage.object_store.data.blobs import written_before
from lessons.storage.object_store.data.fragments import PAGE, DeleteFragments, inventory
from lessons.storage.object_store.data.placement import DiskMap
from lessons.storage.object_store.errors import ObjectError
from lessons.storage.object_store.metadata.records import (
    BUCKETS,
    CLUSTER,
    DAY,
    DEDUP,
    BucketRecord,
    DedupRecord,
    UploadRecord,
)
from lessons.storage.object_store.metadata.transaction import (
    Cursor,
    MetadataClient,
    Transaction,
    blob_owners,
)
from lessons.storage.object_store.operations import lifecycle
from lessons.storage.object_store.operations.buckets import bucket_of
from lessons.storage.object_store.operations.versions import KeyEntry
from lessons.storage.object_store.repair import Survey, repair
from lessons.storage.object_store.retry import in_parallel

BATCH = 50  # Deduplication records deleted in one commit.


@lru_cache(maxsize=16)
def _rules(text: str) -> list[lifecycle.LifecycleRule]:
    return lifecycle.read_rules(json.loads(text))


def rules_for(config: BucketRecord, key: str) -> list[lifecycle.LifecycleRule]:
    """Return the bucket's lifecycle rules whose prefix matches a key."""
    return [rule for rule in _rules(config.rules) if key.startswith(rule.prefix)]


async def next_epoch(tx: Transaction) -> DiskMap:
    """Start a new epoch, which aborts every transaction that read the old one."""
    cluster = await tx.cluster()
    cluster = replace(cluster, epoch=cluster.epoch + 1)
    tx.put(CLUSTER, cluster)
    return cluster


async def forget_requests(tx: Transaction, records: dict[str, DedupRecord]) -> None:
    """Delete deduplication records, and raise the horizon past their requests."""
    cluster = await tx.cluster()
    latest = max(record.timestamp for record in records.values())
    tx.put(CLUSTER, replace(cluster, dedup_horizon=max(cluster.dedup_horizon, latest)))
    for key in records:
        tx.put(key, None)


class RepairService(MetadataClient):
    """Runs a round every ``settings.period`` seconds. It stores only its clock."""

    due = staticmethod(lifecycle.due)
    #: Milliseconds after which an unused multipart upload is aborted.
    idle_upload = 7 * DAY
    #: Milliseconds for which a deduplication record is kept.
    dedup_retention = DAY
    #: Milliseconds for which expiry ignores a forward jump of the clock.
    clock_grace = 7 * DAY

    @property
    def retention_time(self) -> int:
        """The time that decides what has expired, in milliseconds since 1970."""
        return int(1000 * self.retention_clock.now)

    async def start(self) -> None:
        self.retention_clock = RetentionClock(self, grace=self.clock_grace / 1000)
        self.disk.sync()
        while True:
            await self.sleep(self.settings.period)
            await self.best_effort(self.round())

    async def best_effort(self, work: Awaitable[object]) -> None:
        """Do some work. If it fails, report it and leave it for the next round."""
        try:
            await work
        except ObjectError as error:
            self.note("left for the next round", error=str(error))

    async def round(self) -> None:
        """Run one round. Garbage is collected first, to make space for the repairs."""
        survey = await self.survey()
        for disk, files in self.garbage(survey).items():
            for batch in batches(files, PAGE):
                self.send(disk, DeleteFragments(batch))
        await self.repair_all(survey)
        await self.apply_lifecycle(survey)
        await self.expire_dedup_records()

    async def survey(self) -> Survey:
        """Start a new epoch, read the metadata, and scrub the disks, in that order."""
        cluster = await self.atomically(next_epoch)
        records = await blob_owners(self.metadata)
        disks = [disk.name for disk in cluster.disks]
        found = await in_parallel(
            self, (inventory(self, disk, self.settings.timeout) for disk in disks)
        )
        files = {
            disk: each
            for disk, each in zip(disks, found, strict=True)
            if each is not None
        }
        return Survey(cluster, records, files)

    def garbage(self, survey: Survey) -> dict[str, list[str]]:
        """Return each disk's unreferenced files from earlier epochs.

        No later commit can refer to them, because their epoch has ended.
        """
        blobs = [blob for record in survey.records.values() for blob in record.blobs]
        referenced = {
            (location.disk, location.file)
            for blob in blobs
            for location in blob.locations
        }
        return {
            disk: [
                file
                for file in files
                if (disk, file) not in referenced
                and written_before(file, survey.cluster.epoch)
            ]
            for disk, files in survey.files.items()
        }

    async def repair_all(self, survey: Survey) -> None:
        """Repair a few blobs at a time, starting with those closest to being lost."""
        work = [
            (key, blob)
            for key, record in survey.records.items()
            for blob in record.blobs
            if survey.to_move(blob)
        ]
        queue = iter(sorted(work, key=lambda item: survey.margin(item[1])))

        async def worker() -> None:
            for key, blob in queue:
                await self.best_effort(self.atomically(repair, key, blob, survey))

        await in_parallel(
            self, (worker() for _ in range(min(len(work), self.settings.max_repairs)))
        )

    async def apply_lifecycle(self, survey: Survey) -> None:
        """Apply lifecycle rules. Each transaction rechecks its possibly stale
        candidate.
        """
        buckets = await Cursor(self.metadata, BucketRecord, BUCKETS).take()
        for path, record in survey.records.items():
            _, bucket, name = path.split("/", 2)
            if isinstance(record, UploadRecord):
                await self.best_effort(
                    self.atomically(self.expire_upload, bucket, path)
                )
            elif bucket in buckets and self.due(
                record.versions, rules_for(buckets[bucket], name), self.retention_time
            ):
                await self.best_effort(
                    self.atomically(self.expire_versions, bucket, name)
                )

    async def expire_versions(self, tx: Transaction, bucket: str, key: str) -> None:
        """Carry out the actions that are due for a key, oldest version first."""
        entry = await KeyEntry.read(tx, bucket, key)
        if not entry.stack.versions:
            return
        rules = rules_for(entry.config, key)
        actions = self.due(entry.stack.versions, rules, self.retention_time)
        for id, action in reversed(actions.items()):
            if action == lifecycle.EXPIRE:
                entry.delete()
            elif action == lifecycle.REMOVE:
                entry.remove(id)
            else:
                blobs = await tx.copy_blobs(entry.version(id).blobs, action)
                entry.change(id, storage_class=action, blobs=blobs)

    async def expire_upload(self, tx: Transaction, bucket: str, path: str) -> None:
        """Abort an upload that has been idle too long, or that a rule has expired."""
        if upload := await tx.get(path, UploadRecord):
            rules = rules_for(await bucket_of(tx, bucket), upload.key)
            ends = [
                upload.used + self.idle_upload,
                *(rule.uploads.reached(upload.version.time) for rule in rules),
            ]
            if min(ends) <= self.retention_time:
                tx.put(path, None)

    async def expire_dedup_records(self) -> None:
        """Delete the deduplication records that are older than their retention."""
        cursor = Cursor(self.metadata, DedupRecord, "", DEDUP)
        cutoff = self.retention_time - self.dedup_retention
        while records := await cursor.take(BATCH):
            # A client's clock may be far ahead. Its timestamp must not become the
            # horizon yet, or the requests of all other clients would be refused.
            expired = {
                key: record
                for key, record in records.items()
                if record.time < cutoff and record.timestamp < 1000 * cutoff
            }
            if expired:
                await self.atomically(forget_requests, expired)
