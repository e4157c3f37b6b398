"""Fuzz every format that parses untrusted input.

Each input must either be rejected with the format's own error, or survive a round trip
through saving and loading. In both cases, the work must be linear in the input's size.
"""

from __future__ import annotations

import json
import sys
import zlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import Enum
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import pytest

from lessons.agreement.replicated_kv import (
    Append,
    BadCommand,
    Command,
    Compare,
    Get,
    Put,
    Txn,
    from_text,
    to_text,
)
from lessons.check.histories import UnreadableHistory, from_json, to_json
from lessons.check.isolation import BadHistory, history_lines, parse_history
from lessons.lab import InvalidLabRequest, LabState, from_link, to_link
from lessons.lab.state import from_text as lab_from_text
from lessons.net.errors import Malformed, StorageFailed
from lessons.net.handshake import Identity, hello, read
from lessons.net.journal import NAME
from lessons.net.message_registry import MessageRegistry
from lessons.net.node_server import parsed as frame
from lessons.node import message, strict_equal
from lessons.node.compact_json import compact
from lessons.replication.crdts import BadState, EgWalkerText, dumps, loads
from lessons.replication.crdts.codec import KINDS
from lessons.replication.crdts.text.encoding import MAGIC, pack, unpack
from lessons.sim import Action
from lessons.trace import Operation
from tests.net.test_journal_disk import contents, disk
from tests.replication.crdts.histories import Group


class Colour(Enum):
    RED = "red"


@message
class Part:
    number: int
    share: float = 0.5
    colour: Colour = Colour.RED


@message
class Parcel:
    parts: tuple[Part, ...]
    note: Any = None
    data: bytes = b""


REGISTRY = MessageRegistry([Parcel])


def frame_of(messages: list[Any]) -> str:
    return compact([[1, None, *REGISTRY.pack(each)] for each in messages])


def parse_frame(text: str | bytes) -> list[Any]:
    found = []
    for item in frame(
        text if isinstance(text, bytes) else text.encode(errors="surrogatepass")
    ):
        if type(item) is not list or len(item) != 4:
            raise Malformed("no message")
        found.append(REGISTRY.unpack(*item[2:]))
    return found


@dataclass(frozen=True)
class Format:
    """A format to fuzz.

    ``load`` parses text or raises ``error``, ``save`` is its inverse, and ``examples``
    generates a valid input.
    """

    load: Callable[[Any], Any]
    save: Callable[[Any], Any]
    error: type[Exception]
    examples: Callable[[Random], Any]


def replicas(kind: Any, rng: Random) -> str:
    steps = [
        (
            rng.choice(["update", "update", "merge"]),
            rng.randrange(3),
            rng.randrange(10**6),
        )
        for _ in range(9)
    ]
    return dumps(Group(kind).play(steps).states[1])


HISTORY = [
    Operation("ann", 0, "write", (1,), 0.0, 1.0, "ok", None),
    Operation("bob", 1, "read", (), 2.0, None, "unknown", [True, {"a": 1.5}]),
]
TRANSACTIONS = (
    '{"versions": {"z": [1, 2]}, "transactions": [{"operations": [["write", "z", 1], '
    '["read", "x", [3]]]}, {"name": "b", "outcome": "unknown", "start": 1, '
    '"operations": [["append", "x", 3], ["read", "z", null]]}]}'
)
RECORDED = to_json(HISTORY, "register")
IDENTITY = Identity("c", "a", "words")
TXN = Command(
    Txn(
        (Compare("a", "value", "=", "1"),),
        (Put("a", "2"), Get("b")),
        (Append("c", "x"),),
    ),
    3,
    4,
    2,
    0.5,
)
LAB = LabState(
    "part/chapter", 7, 2.5, {"a": 1, "b": True}, (Action(1.0, "crash", {"node": "n1"}),)
)
PARCELS = [
    Parcel((Part(1), Part(2, 1.5)), (1, True, {"a": {2}}), b"x"),
    Parcel((), [None, 1e300, "ü"]),
]

STATES = {
    name: Format(partial(loads, kind=it), dumps, BadState, partial(replicas, it))
    for name, it in KINDS.items()
}
FORMATS = STATES | {
    "messages": Format(parse_frame, frame_of, Malformed, lambda rng: frame_of(PARCELS)),
    "hello": Format(
        read,
        lambda it: compact(vars(it)),
        Malformed,
        lambda rng: hello(IDENTITY, "b", "node"),
    ),
    "history": Format(
        from_json,
        lambda it: to_json(it.operations, it.model, it.unit),
        UnreadableHistory,
        lambda rng: RECORDED,
    ),
    "transactions": Format(
        parse_history,
        lambda it: history_lines(it.transactions, it.versions),
        BadHistory,
        lambda rng: TRANSACTIONS,
    ),
    "command": Format(
        lambda text: from_text(text, Command),
        to_text,
        BadCommand,
        lambda rng: to_text(TXN),
    ),
    "lab": Format(
        lab_from_text,
        lambda it: json.dumps(it.to_json()),
        InvalidLabRequest,
        lambda _: json.dumps(LAB.to_json()),
    ),
}


def comparable(value: Any) -> Any:
    """Return the part to compare. For a history, this omits the line numbers."""
    return (
        getattr(value, "operations", None)
        or getattr(value, "transactions", None)
        or value
    )


EDGE_CASES = [
    "",
    "x",
    "\ud800",
    "\x00",
    "ann",
    None,
    True,
    False,
    0,
    1,
    -1,
    1.0,
    0.0,
    1e308,
    2**63,
    10**999,
    [],
    {},
    [[]],
]


def mutate(data: Any, rng: Random) -> Any:
    """Return ``data`` with one value replaced, removed, duplicated or deeply nested."""
    if isinstance(data, dict) and data and rng.random() < 0.9:
        key = rng.choice(sorted(data))
        if rng.random() < 0.15:
            return {name: value for name, value in data.items() if name != key}
        return {**data, key: mutate(data[key], rng)}
    if isinstance(data, list) and data and rng.random() < 0.9:
        at = rng.randrange(len(data))
        if rng.random() < 0.2:
            return [*data[:at], *[data[at]] * rng.choice([0, 2]), *data[at + 1 :]]
        return [*data[:at], mutate(data[at], rng), *data[at + 1 :]]
    if rng.random() < 0.1:
        for _ in range(rng.choice([1, 50, 70, 400])):
            data = [data] if rng.random() < 0.5 else {"a": data}
        return data
    return rng.choice(EDGE_CASES)


def corrupt(text: str, rng: Random) -> str:
    """Corrupt either the JSON structure of a text or one of its characters."""
    try:
        if rng.random() < 0.8:
            return json.dumps(mutate(json.loads(text), rng))
    except (ValueError, RecursionError):
        pass  # The text is JSON Lines, or is already corrupt.
    at = rng.randrange(len(text) + 1)
    return (
        text[:at]
        + rng.choice(["", "9" * 5000, "[" * 2000, '"', "\\", "NaN", "1e999", "}"])
        + text[at + 1 :]
    )


def steps(call: Callable[[], Any]) -> int:
    """Count the profiler's call and return events during ``call``."""
    count = 0

    def see(*event: Any) -> None:
        nonlocal count
        count += 1

    before = sys.getprofile()
    sys.setprofile(see)
    try:
        call()
    except Exception:  # The caller has already checked the outcome.
        pass
    finally:
        sys.setprofile(before)
    return count


@pytest.mark.parametrize("name", FORMATS)
def test_any_input_is_rejected_with_a_message_or_round_trips(
    name: str,
) -> None:
    form, refused = FORMATS[name], 0
    for seed in range(250):
        rng = Random(f"{name}/{seed}")
        text = form.examples(rng)
        for _ in range(rng.randrange(3)):
            text = corrupt(text, rng)
        try:
            found = form.load(text)
        except form.error as error:
            assert str(error)
            refused += 1
        else:
            again = form.load(form.save(found))
            assert strict_equal(comparable(again), comparable(found)) or comparable(
                again
            ) == comparable(found), f"seed {seed}"
            assert form.save(again) == form.save(found), f"seed {seed}"
        assert steps(partial(form.load, text)) < 3000 + 60 * len(text), f"seed {seed}"
    assert 25 < refused < 225, "too few or too many inputs were rejected"


@pytest.mark.extended
def test_unpacking_a_text_takes_work_linear_in_its_compressed_size() -> None:
    for seed in range(300):
        rng = Random(seed)
        state = loads(replicas(EgWalkerText, rng), EgWalkerText)
        data = bytearray(zlib.decompress(pack(state)[len(MAGIC) :]))
        for _ in range(rng.randrange(3)):
            at = rng.randrange(len(data) + 1)
            data[at : at + rng.randrange(2)] = rng.choice(
                [b"", b"\xff" * 40_000, bytes(40_000), rng.randbytes(2)]
            )
        packed = MAGIC + zlib.compress(bytes(data), 9)
        try:
            found = unpack(packed)
        except BadState:
            pass
        else:
            assert unpack(pack(found)) == found == loads(dumps(found), EgWalkerText)
        assert steps(partial(unpack, packed)) < 3000 + 300 * len(packed)


def test_a_corrupt_lab_link_is_rejected_or_round_trips() -> None:
    link = to_link(LAB)
    assert strict_equal(from_link(link), LAB)
    for seed in range(300):
        rng = Random(seed)
        at = rng.randrange(len(link))
        bad = link[:at] + rng.choice(["", "A", "_", "=", "/", "é"]) + link[at + 1 :]
        try:
            found = from_link(bad)
        except InvalidLabRequest as error:
            assert str(error)
        else:
            assert strict_equal(from_link(to_link(found)), found)


def journals(folder: Path) -> Iterator[bytes]:
    """Yield randomly corrupted copies of a disk's journal."""
    found = disk(folder)
    found.put("a", (1, True))
    found.write("f", 3, b"xyz")
    found.flush()
    found.put("b", [1.0])
    found.close()
    whole = (folder / NAME).read_bytes()
    for seed in range(200):
        rng = Random(seed)
        at = rng.randrange(len(whole))
        yield (
            whole[:at]
            + rng.choice([b"", b"\xff", b"\xf5J", rng.randbytes(30)])
            + whole[at + rng.randrange(2) :]
        )


def test_a_recovered_journal_has_the_same_contents_when_reopened(
    tmp_path: Path,
) -> None:
    for data in journals(tmp_path):
        (tmp_path / NAME).write_bytes(data)
        try:
            first = disk(tmp_path)
        except StorageFailed as error:
            assert "damaged at byte" in str(error) or "can't read" in str(error)
            continue
        recovered = contents(first)
        first.close()
        again = disk(tmp_path)
        assert strict_equal(contents(again), recovered)
        again.close()
