"""Nodes of the full store that expose their keys and fragments."""

from __future__ import annotations

from functools import cache

from lessons.sim import observer
from lessons.storage.object_store import MetadataServer, erasure_code
from lessons.storage.object_store.data.blobs import etag_of
from lessons.storage.object_store.settings import CLASSES
from lessons.storage.object_store.study.checks.observation import stacks_in
from lessons.storage.object_store.study.checks.workload import (
    FaultyStorageNode,
    body_of,
)

TONES = {f"v{number}": (0, 4, 2, 3, 5)[(number - 1) % 5] for number in range(1, 10)}
CONTENTS = {etag_of(body_of(content)): content for content in TONES}


@cache
def known_fragments() -> dict[bytes, tuple[str, str]]:
    """Return the content and label of every fragment that a figure can show."""
    known = {}
    for code in map(erasure_code, CLASSES.values()):
        for content in TONES:
            for number, fragment in enumerate(code.encode(body_of(content))):
                kind = "data" if number < code.needed else "parity"
                known[fragment] = (
                    content,
                    "copy" if code.needed == 1 else f"{kind} {number}",
                )
    return known


@observer
class WatchedDisk(FaultyStorageNode):
    """A disk that shows its fragments."""

    watched = ("holds",)

    @property
    def holds(self) -> dict[str, tuple[str, int]]:
        """A tile for each content on this disk, and one for any corrupted fragment."""
        files = filter(None, map(self.disk.read, self.disk.files()))
        found = [known_fragments().get(data, ("bit rot", "damaged")) for data in files]
        return {content: (label, TONES.get(content, 1)) for content, label in found}


@observer
class WatchedMetadata(MetadataServer):
    """A metadata server that shows its keys."""

    watched = ("holds",)

    @property
    def holds(self) -> dict[str, tuple[str, int]]:
        """The key that leads to each content."""
        keys = {
            CONTENTS.get(version.etag, "other"): key
            for key, stack in stacks_in(self.engine).items()
            for version in stack.versions
            if not version.marker
        }
        return {
            content: (key.partition("/")[2], TONES.get(content, 7))
            for content, key in keys.items()
        }
