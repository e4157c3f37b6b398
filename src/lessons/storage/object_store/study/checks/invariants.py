"""The store's guarantees, checked against its disks, metadata and client history.

``ObjectsAreIntact``, ``FragmentsAreStored``, ``OperationsAreLinearizable`` and
``DisksMatchMetadata`` judge both the minimal and the full store.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from functools import lru_cache
from itertools import pairwise
from math import inf
from typing import TYPE_CHECKING, Any, ClassVar

from lessons.check import Model, NotChecked, invariant, linearizable
from lessons.minimal import object_store as minimal
from lessons.sim.invariants import Verdict
from lessons.storage.object_store import StorageNode, erasure_code
from lessons.storage.object_store.data.blobs import etag_of
from lessons.storage.object_store.metadata.records import DAY, NULL, VersionStack
from lessons.storage.object_store.study.checks.observation import (
    CommittedStripes,
    Stacks,
    engine_of,
    stacks_in,
    stripe_of_blob,
)
from lessons.storage.object_store.study.checks.workload import REPAIR, RETENTION_DAYS
from lessons.trace import Operation

if TYPE_CHECKING:
    from lessons.sim import Simulation, State
    from lessons.sim.world import World

NO_OBJECTS = NotChecked("no object has been stored")


class StripeInvariant:
    """Base class of the invariants that compare the metadata with the disks."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.stripes = CommittedStripes(world)


@invariant("Every committed object has enough intact fragments to be decoded.")
class ObjectsAreIntact(StripeInvariant):
    """Compares the files with the checksums in the metadata."""

    def __call__(self, state: State) -> Verdict:
        for stripe in self.stripes:
            if (count := len(stripe.intact(self.world))) < stripe.needed:
                return (
                    f"the object {stripe.key!r} has {count} intact fragments, "
                    f"but needs {stripe.needed}"
                )
        return None if self.stripes.stripes else NO_OBJECTS


@invariant(
    "A committed object has a write quorum of fragments on different disks, "
    "and every file that the metadata refers to exists."
)
class FragmentsAreStored(StripeInvariant):
    """Disk failures may corrupt files, but only the store itself removes them."""

    def __call__(self, state: State) -> Verdict:
        machines = self.world.machines
        for stripe in self.stripes:
            placed = [(disk, file) for disk, file, _ in stripe.fragments if disk]
            disks = {
                disk for disk, file in placed if file in machines[disk].disk.seen.files
            }
            expected = max(len(placed), stripe.quorum)
            if len(disks) < expected:
                return (
                    f"the object {stripe.key!r} has fragments on {len(disks)} disks "
                    f"instead of {expected}"
                )
        return None if self.stripes.stripes else NO_OBJECTS


@invariant("No version is removed before its lifecycle rule allows it.")
class NoEarlyExpiry:
    """Assumes the workload's only rule, which keeps noncurrent versions for 30 days."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.commit = 0
        self.stacks: Stacks = {}

    def refresh(self) -> Stacks:
        """Update the cache. Return the previous state if it has changed, or else {}."""
        engine = engine_of(self.world)
        if engine is None or engine.last_sequence == self.commit:
            return {}
        before = self.stacks
        self.commit = engine.last_sequence
        self.stacks = stacks_in(engine)
        return before

    def __call__(self, state: State) -> str | None:
        for key, before in self.refresh().items():
            repair = self.world.machines[REPAIR].process
            left = {
                NULL,
                *(each.id for each in self.stacks.get(key, VersionStack()).versions),
            }
            for successor, version in pairwise(before.versions):
                if (
                    repair
                    and version.id not in left
                    and 1000 * repair.node.now < successor.time + RETENTION_DAYS * DAY
                ):
                    return f"a noncurrent version of {key} was removed too early"
        return None


@lru_cache(maxsize=1)
def _history(sim: Simulation, now: float) -> tuple[Operation, ...]:
    """Return the history, which is expensive to build and used by six checks."""
    return sim.trace.history()


def called(sim: Simulation, *names: str) -> list[Operation]:
    """Return the operations with these names."""
    return [each for each in _history(sim, sim.now) if each.name in names]


def succeeded(sim: Simulation, *names: str) -> list[Operation]:
    """Return the successful operations with these names."""
    return [each for each in called(sim, *names) if each.outcome == "ok"]


@invariant("Every version decodes to what was put, and no get returns a mixture.")
def ContentsMatchETags(sim: Simulation) -> str | None:
    """Decode every object, and inspect every get."""
    for key, stack in stacks_in(engine_of(sim.world)).items():
        for version in stack.versions:
            data = b""
            for blob in version.blobs:
                fragments = stripe_of_blob(key, blob).intact(sim.world)
                data += erasure_code(blob.code).decode(fragments, blob.size)
            is_single_put = not version.marker and not version.part_sizes
            if is_single_put and etag_of(data) != version.etag:
                return f"{key} decodes to bytes that were never written"
    for get in succeeded(sim, "get"):
        if get.value == "a mixture":
            return f"{get.client} read a mixture of versions"
    return None


@invariant("A get returns only what was put under the same key.")
def KeysAreIsolated(sim: Simulation) -> str | None:
    """Compare gets with puts, regardless of their order."""
    written = {each.args for each in called(sim, "put", "create")}
    read = {
        (get.args[0], get.value)
        for get in succeeded(sim, "get")
        if get.value != "nothing"
    }
    return next(
        (
            f"{key} has {content}, which was never stored under that key"
            for key, content in sorted(read - written)
        ),
        None,
    )


@invariant("Of two puts that require a key to be absent, at most one succeeds.")
def ConditionalPutIsExclusive(sim: Simulation) -> str | None:
    """Allow one further creation for each delete."""
    created = [each.args[0] for each in succeeded(sim, "create") if each.value == "ok"]
    deleted = [each.args[0] for each in called(sim, "delete")]
    return next(
        (
            f"{key} was created twice"
            for key in created
            if created.count(key) > 1 + deleted.count(key)
        ),
        None,
    )


@invariant("The pages of a listing are in order, and have no entry twice.")
def ListingsAreOrdered(sim: Simulation) -> str | None:
    """Inspect each listing that was read to its end."""
    listings = [list(each.value) for each in succeeded(sim, "list")]
    return next(
        (
            f"the pages are {entries}"
            for entries in listings
            if entries != sorted(set(entries))
        ),
        None,
    )


@invariant("A deleted key is not listed until it is put again.")
def DeletedKeysStayDeleted(sim: Simulation) -> str | None:
    """Inspect the deletes that came after all puts of their key."""
    puts, listings = called(sim, "put", "create"), succeeded(sim, "list")
    for delete in succeeded(sim, "delete"):
        key = delete.args[0]
        last = all(_end(put) < delete.called for put in puts if put.args[0] == key)
        if last and any(
            key in each.value and _end(delete) < each.called for each in listings
        ):
            return f"{key} was deleted, and is listed"
    return None


def _end(operation: Operation) -> float:
    return (
        inf
        if operation.returned is None or operation.outcome == "unknown"
        else operation.returned
    )


class BucketModel(Model):
    """The sequential specification of a bucket."""

    operations: ClassVar[Mapping[str, int]] = {
        "put": 2,
        "create": 2,
        "get": 1,
        "delete": 1,
    }
    readers: ClassVar[frozenset[str]] = frozenset({"get"})
    initial = "nothing"

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> tuple[Any, Any]:
        if name == "get":
            return state, state
        if name == "create" and state != self.initial:
            return state, "exists"
        return self.initial if name == "delete" else args[1], "ok"

    def key(self, name: str, args: tuple[Any, ...]) -> Hashable:
        return str(args[0])


@invariant("Puts, gets and deletes are linearizable.")
def OperationsAreLinearizable(sim: Simulation) -> Verdict:
    """Check the history against ``BucketModel``."""
    if not called(sim, *BucketModel.operations):
        return NotChecked("no operation was recorded")
    for get in succeeded(sim, "get"):
        if get.value == "a mixture":  # No order of the operations could explain it.
            return f"{get.client.title()} got a mixture of bytes that no client put"
    found = linearizable(called(sim, *BucketModel.operations), BucketModel())
    return None if found.holds else str(found)


def DisksMatchMetadata(sim: Simulation) -> str | None:
    """Check that the disks hold every fragment intact, and nothing else."""
    stored = {
        (name, file)
        for name, kind in sim.kinds.items()
        if issubclass(kind, StorageNode | minimal.StorageNode)
        for file in sim.world.machines[name].disk.files()
    }
    stripes = list(CommittedStripes(sim.world))
    referenced = {(disk, file) for it in stripes for disk, file, _ in it.fragments}
    missing = sum(len(it.fragments) - len(it.intact(sim.world)) for it in stripes)
    if not missing and stored == referenced:
        return None
    subject = "1 fragment is" if missing == 1 else f"{missing} fragments are"
    return f"{subject} missing or damaged, and {len(stored - referenced)} orphaned"


INVARIANTS = (FragmentsAreStored, ObjectsAreIntact, NoEarlyExpiry)
FINAL_CHECKS = (
    ContentsMatchETags,
    KeysAreIsolated,
    ConditionalPutIsExclusive,
    ListingsAreOrdered,
    DeletedKeysStayDeleted,
    OperationsAreLinearizable,
)
