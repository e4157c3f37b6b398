"""The cluster state: all indexes and their shard map, updated atomically."""

from __future__ import annotations

import json
from dataclasses import asdict, astuple, replace

from lessons.node import check_text, message
from lessons.node.compact_json import compact
from lessons.node.validation import require
from lessons.partitioning.hash_ring import Member
from lessons.partitioning.sharding import Shard, ShardMap, initial_shard_map, place
from lessons.storage.search.index.schema import IndexSchema
from lessons.storage.search.validation import check_name

NO_SHARDS = ShardMap(by="list")
# In characters of JSON. The limit is low because every write carries the schema.
MAX_SCHEMA = 16_000


@message
class IndexEntry:
    """An index in the cluster state.

    Its ``number`` is never reused, so a new index cannot inherit the files of a deleted
    one with the same name.
    """

    name: str
    number: int
    schema: IndexSchema

    def __post_init__(self) -> None:
        check_name("index", self.name)
        require(
            isinstance(self.schema, IndexSchema) and self.schema.version,
            "schema",
            self.schema,
            "an IndexSchema",
        )
        require(
            self.schema.fields or self.schema.unknown == "add",
            "fields",
            (),
            "at least one",
        )
        check_text("the schema as JSON", compact(asdict(self.schema)), MAX_SCHEMA)

    @property
    def keys(self) -> list[str]:
        """The key of each of the index's shards in the list-partitioned map."""
        return [f"{self.number}/{shard}" for shard in range(self.schema.shards)]


@message
class ClusterState:
    """The metadata of the cluster.

    Attributes:
        indexes: The indexes, sorted by name.
        map: The shard map. Its version increases with every change of the state.
        revision: Increases only when an index is created, changed or deleted.
    """

    indexes: tuple[IndexEntry, ...] = ()
    map: ShardMap = NO_SHARDS
    revision: int = 0

    def get(self, name: str) -> IndexEntry | None:
        """Return the index with this name, or None."""
        return next((entry for entry in self.indexes if entry.name == name), None)

    def entry(self, name: str) -> IndexEntry:
        """Return the index with this name, or raise ValueError."""
        if (entry := self.get(name)) is None:
            raise ValueError(f"index is {name!r:.100}: it must be an existing index")
        return entry

    def shards(self, entry: IndexEntry) -> tuple[Shard, ...]:
        """Return the shards of an index."""
        return tuple(map(self.map.shard, entry.keys))

    def put(
        self, name: str, schema: IndexSchema, servers: list[Member]
    ) -> ClusterState:
        """Return a state with a newer schema, or with a new index on ``servers``.

        Raises:
            ValueError: The schema change is not allowed, or there is no server.
        """
        if present := self.get(name):
            schema.check_follows(present.schema)
            return self._with(
                name, [replace(present, schema=schema)], self.map.swapped((), ())
            )
        require(
            servers,
            "the number of servers that are up and have room",
            0,
            "at least 1",
        )
        entry = IndexEntry(name, self.map.version, schema)
        homes = initial_shard_map(
            servers, schema.shards, schema.replication_factor
        ).shards
        places = (place(key, "list") for key in entry.keys)
        shards = tuple(
            replace(home, start=at, end=at + "01")
            for home, at in zip(homes, places, strict=True)
        )
        return self._with(name, [entry], self.map.swapped((), shards))

    def without(self, number: int) -> ClusterState:
        """Return a state without the index that has this number."""
        entry = next((entry for entry in self.indexes if entry.number == number), None)
        return (
            self._with(entry.name, [], self.map.swapped(self.shards(entry), ()))
            if entry
            else self
        )

    def _with(
        self, name: str, entries: list[IndexEntry], shards: ShardMap
    ) -> ClusterState:
        others = [entry for entry in self.indexes if entry.name != name]
        return ClusterState(
            tuple(sorted(others + entries, key=lambda entry: entry.name)),
            shards,
            self.revision + 1,
        )

    def __bytes__(self) -> bytes:
        rows = [*map(astuple, self.map.shards)]
        return compact(
            [[*map(asdict, self.indexes)], rows, self.map.version, self.revision]
        ).encode()

    @classmethod
    def of(cls, data: str | bytes) -> ClusterState:
        """Decode a state that was encoded with ``bytes()``."""
        indexes, rows, version, revision = json.loads(data)
        shards = tuple(
            Shard(start, end, tuple(members), *rest)
            for start, end, members, *rest in rows
        )
        entries = tuple(
            IndexEntry(**each | {"schema": IndexSchema.of(each["schema"])})
            for each in indexes
        )
        return cls(entries, ShardMap(shards, "list", version=version), revision)
