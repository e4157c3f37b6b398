"""The base class of sketches: serialisation, equality and compatibility."""

from __future__ import annotations

import json
from base64 import b64decode, b64encode
from collections.abc import Mapping
from copy import deepcopy
from typing import Any, ClassVar, Self

from lessons.node import check_int, plain_number
from lessons.replication.crdts import BadState, CrdtTypeMismatch
from lessons.replication.sketches.hashes import HASHES, Hash, name_of

# The upper bound of all counts.
MAX_COUNT = 1 << 64


class IncompatibleSketches(BadState):
    """Sketches with different parameters cannot be merged. Nothing has changed."""


class Sketch:
    """A compact summary. Sketches with equal parameters and state are equal.

    Attributes:
        kind: The type's name in serialised form.
        parameters: The constructor arguments that must match for a merge.
        state_fields: The constructor arguments that restore the state.
        raw: The state field that holds bytes, if any.
    """

    kind: ClassVar[str]
    parameters: ClassVar[tuple[str, ...]]
    state_fields: ClassVar[tuple[str, ...]]
    raw: ClassVar[str] = ""
    hash: Hash

    def state(self) -> dict[str, Any]:
        """Return the state in canonical form, as constructor arguments."""
        raise NotImplementedError

    @property
    def value(self) -> Any:
        """A summary for display. The default is the whole state."""
        return self.state()

    def merge(self, other: Self) -> Any:
        """Merge ``other`` into this sketch. An error leaves it unchanged.

        Raises:
            CrdtTypeMismatch: The other sketch has a different type.
            IncompatibleSketches: Its parameters differ.
        """
        raise NotImplementedError

    def union(self, other: Self) -> Self:
        """Return the merge of two sketches without changing either."""
        both = self.copy()
        both.merge(other)
        return both

    def copy(self) -> Self:
        """Return an independent copy."""
        return deepcopy(self)

    def __eq__(self, other: object) -> bool:
        return (
            isinstance(other, Sketch)
            and (other.kind, other._parameters()) == (self.kind, self._parameters())
            and other.state() == self.state()
        )

    __hash__ = None  # type: ignore[assignment]

    # Compatibility

    def check_compatible(self, other: Sketch) -> None:
        """Check that two sketches can be merged.

        Raises:
            CrdtTypeMismatch: The other sketch has a different type.
            IncompatibleSketches: Its parameters differ.
        """
        if other.__class__ is not self.__class__:
            raise CrdtTypeMismatch(self, other)
        mine = self._parameters()
        others = other._parameters()
        for name, value in mine.items():
            if value != others[name]:
                raise IncompatibleSketches(
                    f"{name} of other is {others[name]!r}: it must be {value!r}"
                )

    def _parameters(self) -> dict[str, Any]:
        return {
            name: name_of(self.hash) if name == "hash" else getattr(self, name)
            for name in self.parameters
        }

    # Serialisation

    def data(self) -> dict[str, Any]:
        """Serialise the sketch as canonical JSON data."""
        state = {
            name: b64encode(value).decode() if name == self.raw else value
            for name, value in self.state().items()
        }
        return {**self._parameters(), **state}

    def pack(self) -> bytes:
        """Serialise the sketch as a line of JSON followed by its raw bytes."""
        state = self.state()
        raw: bytes = state.pop(self.raw, b"")
        head = {"sketch": self.kind, **self._parameters(), **state}
        return json.dumps(head, separators=(",", ":")).encode() + b"\n" + raw

    @classmethod
    def unpack(cls, data: bytes, hash: Hash | None = None) -> Self:
        """Parse the result of ``pack``. See ``of``."""
        if not isinstance(data, bytes):
            raise BadState(f"data is {abbreviate(data)}: it must be bytes")
        line, end, raw = data.partition(b"\n")
        try:
            head = json.loads(line if end else b"")
        except (ValueError, RecursionError):
            head = None
        if (
            not isinstance(head, dict)
            or head.pop("sketch", None) != cls.kind
            or (raw and not cls.raw)
        ):
            raise BadState(
                f"data is {abbreviate(data)}: it must be a packed {cls.__name__}"
            )
        return cls.of(
            {**head, **({cls.raw: b64encode(raw).decode()} if cls.raw else {})}, hash
        )

    @classmethod
    def of(cls, data: Any, hash: Hash | None = None) -> Self:
        """Parse the result of ``data``. A hash that is not in ``HASHES`` must be given.

        Raises:
            BadState: The data is not the canonical form of such a sketch.
        """
        if not isinstance(data, Mapping) or set(data) != {
            *cls.parameters,
            *cls.state_fields,
        }:
            raise BadState(
                f"data is {abbreviate(data)}: it must be an object with "
                f"{', '.join(cls.parameters + cls.state_fields)}"
            )
        given = dict(data)
        try:
            if "hash" in data:
                given["hash"] = _known(data["hash"], hash)
            if cls.raw:
                given[cls.raw] = b64decode(data[cls.raw], validate=True)
            sketch = cls(**given)
        except (ValueError, TypeError, OverflowError) as error:
            raise BadState(
                f"data does not describe a {cls.__name__}: {error}"
            ) from None
        if sketch.data() != data:
            raise BadState(
                f"data is {abbreviate(data)}: it is not a canonical {cls.__name__}"
            )
        return sketch


def _known(name: object, hash: Hash | None) -> Hash:
    """Look up a hash by name, or check that the given hash has that name."""
    hashes = HASHES if hash is None else {name_of(hash): hash}
    if not isinstance(name, str) or name not in hashes:
        raise ValueError(
            f"hash is {abbreviate(name)}: it must be {', '.join(hashes)}, "
            "or be given as a function"
        )
    return hashes[name]


# Validation


def checked_int(name: str, value: Any, minimum: int, maximum: int) -> int:
    """Return an integer within inclusive bounds, or raise ValueError."""
    check_int(name, plain_number(value), minimum, maximum)
    return int(value)


def checked_fraction(name: str, value: Any, minimum: float = 0) -> float:
    """Return a float strictly between ``minimum`` and 1, or raise ValueError."""
    value = plain_number(value)
    if type(value) is not float or not minimum < value < 1:
        raise ValueError(
            f"{name} is {abbreviate(value)}: it must be a number "
            f"above {minimum:g} and below 1"
        )
    return value


def check_many(items: object) -> None:
    """Raise TypeError for a string or bytes where a collection is expected."""
    if isinstance(items, str | bytes):
        raise TypeError(
            f"items is {abbreviate(items)}: it must be a collection of items"
        )


def abbreviate(value: object) -> str:
    """Return a repr of at most 60 characters for an error message."""
    shown = repr(value[:60] if isinstance(value, str | bytes) else value)
    return shown if len(shown) <= 60 else f"{shown[:57]}..."
