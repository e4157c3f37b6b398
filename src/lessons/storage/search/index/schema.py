"""The schema of an index: its fields and settings."""

from __future__ import annotations

import struct
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

from lessons.node import check_int, check_number, check_text, check_tuple, message
from lessons.node.validation import LARGEST, in_range, require
from lessons.storage.search.text.analysis import MAX_TERM, MAX_TEXT, Analyzer
from lessons.storage.search.text.similarity import Similarity
from lessons.storage.search.validation import check_choice, check_flags, check_name

KINDS = {
    "text": "a string",
    "keyword": f"a string of at most {MAX_TERM} characters",
    "integer": "an integer of 64 bits",
    "float": "a finite number",
    "boolean": "True or False",
    "date": "ISO 8601, or milliseconds since 1970",
    "geo": "[latitude, longitude] in degrees",
    "vector": "a list of {} finite numbers, not all 0",
    "object": "a dictionary",
}
SCALARS = ("keyword", "integer", "float", "boolean", "date")
POINTS = ("geo", "vector")
CHANGEABLE = ("replication_factor", "refresh", "merge", "merge_factor", "unknown")
MAX_FIELDS = 100
SIGN = 1 << 63
ENGLISH = Analyzer()
BM25 = Similarity()


@message
class SearchField:
    """A field of an index.

    Attributes:
        name: The name. Fields of an object have dotted names, such as ``author.name``.
        kind: One of ``KINDS``.
        analyzer: Turns the values of a text field into terms.
        stored: Whether the value is returned with a hit.
        indexed: Whether the field can be searched.
        required: Whether every document must have it.
        positions: Whether to store term positions, which phrase queries need.
        doc_values: Whether to store values for sorting, facets and function scores.
        dimensions: The length of a vector.
    """

    name: str
    kind: str = "text"
    analyzer: Analyzer = ENGLISH
    stored: bool = True
    indexed: bool = True
    required: bool = False
    positions: bool = True
    doc_values: bool = True
    dimensions: int = 0

    def __post_init__(self) -> None:
        check_text("name", self.name, MAX_TERM)
        for part in self.name.split("."):
            check_name("name", part)
        check_choice("kind", self.kind, KINDS)
        require(
            isinstance(self.analyzer, Analyzer),
            "analyzer",
            self.analyzer,
            "an Analyzer",
        )
        check_flags(stored=self.stored, indexed=self.indexed, required=self.required)
        check_flags(positions=self.positions, doc_values=self.doc_values)
        check_int(
            "dimensions",
            self.dimensions,
            *((1, 4096) if self.kind == "vector" else (0, 0)),
        )

    def parse(self, value: Any) -> Any:
        """Validate a value and return its normal form. Dates become milliseconds."""
        if self.kind == "date" and isinstance(value, str):
            with suppress(ValueError):
                time = datetime.fromisoformat(value)
                return round(1000 * time.replace(tzinfo=time.tzinfo or UTC).timestamp())
        require(
            self._fits(value),
            f"the {self.kind} field {self.name}",
            value,
            KINDS[self.kind].format(self.dimensions),
        )
        if isinstance(value, str):
            # Text that the analyzer rejects would make every later refresh fail.
            check_text(f"the field {self.name}", value, MAX_TEXT, min_length=0)
        if self.kind == "float":
            return value + 0.0  # This also turns -0.0 into 0.0.
        return value

    def _fits(self, value: Any) -> bool:
        if self.kind in POINTS and not isinstance(value, list | tuple):
            return False
        match self.kind, value:
            case ("text", str()) | ("boolean", bool()) | ("object", dict()):
                return True
            case "keyword", str():
                return len(value) <= MAX_TERM
            case "integer" | "date", int():
                return in_range(value, -SIGN, SIGN - 1)
            case "float", int() | float():
                return in_range(value, -LARGEST, LARGEST)
            case "geo", [int() | float() as latitude, int() | float() as longitude]:
                return in_range(latitude, -90, 90) and in_range(longitude, -180, 180)
            case "vector", [*numbers] if len(numbers) == self.dimensions:
                return all(
                    isinstance(x, int | float) and in_range(x, -1e150, 1e150)
                    for x in numbers
                ) and any(numbers)
        return False

    def term(self, value: Any) -> str:
        """Encode a value as a term, preserving order so that ranges can be scanned."""
        value = self.parse(value)
        if isinstance(value, str):
            # Converting to upper case can turn one letter into three.
            check_text("term", value, 3 * MAX_TERM, min_length=0)
            return value
        if isinstance(value, float):
            # The bits of a non-negative float sort in the same order as its value.
            (magnitude,) = struct.unpack("q", struct.pack("d", abs(value)))
            value = -magnitude if value < 0 else magnitude
        return f"{value + SIGN:016x}"


@message
class IndexSchema:
    """The fields and settings of an index.

    Attributes:
        fields: The fields.
        shards: The number of shards, which cannot be changed.
        replication_factor: Replicas per shard, including the primary.
        unknown: What to do with an unknown field: "reject" the document, "drop" the
            field, or "add" it to the schema.
        similarity: The scoring model.
        refresh: Seconds between refreshes.
        commit: Seconds between commits.
        buffer: The number of operations that forces an earlier commit.
        history: Operations kept in the log after a commit, for replicas that rejoin.
        merge: The merge policy: "tiered", "count" or "never".
        merge_factor: The number of segments in one merge.
        version: Increases with every change of the schema.
    """

    fields: tuple[SearchField, ...] = ()
    shards: int = 1
    replication_factor: int = 1
    unknown: str = "reject"
    similarity: Similarity = BM25
    refresh: float = 1.0
    commit: float = 30.0
    buffer: int = 1000
    history: int = 100
    merge: str = "tiered"
    merge_factor: int = 10
    version: int = 1

    def __post_init__(self) -> None:
        check_tuple("fields", self.fields, SearchField, MAX_FIELDS)
        kinds = {"": "object"}
        for field in self.fields:
            require(field.name not in kinds, "field", field.name, "declared only once")
            require(
                kinds.get(field.name.rpartition(".")[0]) == "object",
                "field",
                field.name,
                "declared after its object",
            )
            kinds[field.name] = field.kind
        check_int("shards", self.shards, 1, 64)
        check_int("replication_factor", self.replication_factor, 1, 9)
        check_choice("unknown", self.unknown, ("reject", "drop", "add"))
        require(
            isinstance(self.similarity, Similarity),
            "similarity",
            self.similarity,
            "a Similarity",
        )
        check_number("refresh", self.refresh, 0.001, 86_400)
        check_number("commit", self.commit, 0.001, 86_400)
        check_int("buffer", self.buffer, 1, 100_000)
        check_int("history", self.history, 0, 10_000)
        check_choice("merge", self.merge, ("tiered", "count", "never"))
        check_int("merge_factor", self.merge_factor, 2, 100)
        check_int("version", self.version, 0, SIGN)

    def get(self, name: str) -> SearchField | None:
        """Return the field with this name, or None."""
        return next((field for field in self.fields if field.name == name), None)

    def field(
        self,
        name: str,
        kinds: tuple[str, ...] = ("text", *SCALARS),
        option: str = "indexed",
    ) -> SearchField:
        """Return a field that a query refers to.

        Raises:
            ValueError: It is missing, is not one of ``kinds``, or has ``option`` off.
        """
        field = self.get(name)
        if field is None or field.kind not in kinds or not getattr(field, option):
            raise ValueError(
                f"field is {name!r:.100}: it must name a field with {option}=True, "
                f"of kind {'/'.join(kinds)}"
            )
        return field

    def changed(
        self, fields: tuple[SearchField, ...] = (), /, **settings: Any
    ) -> IndexSchema:
        """Return the next version, with added fields and ``CHANGEABLE`` settings."""
        check_tuple("fields", fields, SearchField, MAX_FIELDS)
        new = tuple(field for field in fields if field not in self.fields)
        for field in new:
            require(
                not field.required,
                "the new field",
                field.name,
                "optional, because older documents lack it",
            )
        for name in settings:
            check_choice("setting", name, CHANGEABLE)
        after = replace(self, fields=self.fields + new, **settings)
        return self if after == self else replace(after, version=self.version + 1)

    def check_follows(self, old: IndexSchema) -> None:
        """Raise ValueError unless this is a compatible, newer version of ``old``."""
        keeps = set(old.fields) <= set(self.fields) and (
            self.shards == old.shards or not old.version
        )
        require(
            keeps and self.version > old.version,
            "schema",
            self,
            "the current schema, or derived from it with changed()",
        )

    @classmethod
    def of(cls, data: dict[str, Any]) -> IndexSchema:
        """Rebuild a schema from the JSON form of ``dataclasses.asdict``."""
        fields = tuple(
            SearchField(**each | {"analyzer": _analyzer(each["analyzer"])})
            for each in data["fields"]
        )
        return cls(
            **data | {"fields": fields, "similarity": Similarity(**data["similarity"])}
        )


def _analyzer(data: dict[str, Any]) -> Analyzer:
    return Analyzer(**{name: _frozen(value) for name, value in data.items()})


def _frozen(value: Any) -> Any:
    return tuple(map(_frozen, value)) if isinstance(value, list) else value
