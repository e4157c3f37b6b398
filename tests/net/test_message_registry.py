"""The wire codec preserves values and types, and rejects invalid input."""

from __future__ import annotations

import json
from enum import Enum, IntEnum
from math import inf, isnan, nan
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lessons.agreement.raft import Entry, EntryType, Raft
from lessons.agreement.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    InstallSnapshot,
    NotLeader,
    Propose,
)
from lessons.agreement.raft.study.checks.workload import CommandWriter
from lessons.agreement.replicated_kv import KVClient, KVServer
from lessons.agreement.replicated_kv.messages import Consistency, Read
from lessons.net.errors import Malformed
from lessons.net.message_registry import MessageRegistry
from lessons.node import ImmutableList, Node, ProtocolUsageError, message
from lessons.node.compact_json import compact

PROPERTY_SETTINGS = settings(deadline=None, max_examples=200)


class Colour(Enum):
    RED = "red"
    BLUE = 2


class Level(IntEnum):
    LOW = 1


@message
class Leaf:
    text: str = ""


@message
class Tree:
    """A recursive message with a field of every supported type."""

    number: int
    share: float
    flag: bool
    data: bytes
    maybe: str | None
    either: int | Leaf
    pair: tuple[str, int]
    trees: tuple[Tree, ...]
    names: frozenset[str]
    colour: Colour
    level: Level
    anything: Any


VOCABULARY = MessageRegistry([Tree])

scalars = (
    st.none()
    | st.booleans()
    | st.integers()
    | st.text()
    | st.binary()
    | st.floats(allow_nan=False)
)
keys = st.text() | st.integers() | st.tuples(st.integers(), st.text())
plain = st.recursive(
    scalars
    | st.sampled_from([Colour.RED, Colour.BLUE, Level.LOW, Leaf("leaf")])
    | st.frozensets(st.integers()),
    lambda inner: (
        st.lists(inner) | st.lists(inner).map(tuple) | st.dictionaries(keys, inner)
    ),
    max_leaves=12,
)
trees = st.recursive(
    st.builds(
        Tree,
        st.integers(),
        st.floats(allow_nan=False) | st.integers(),
        st.booleans(),
        st.binary(),
        st.none() | st.text(),
        st.integers() | st.builds(Leaf, st.text()),
        st.tuples(st.text(), st.integers()),
        st.just(()),
        st.frozensets(st.text()),
        st.sampled_from(Colour),
        st.just(Level.LOW),
        plain,
    ),
    lambda inner: st.builds(
        lambda tree, below: replaced(tree, tuple(below)),
        inner,
        st.lists(inner, max_size=3),
    ),
    max_leaves=4,
)


def replaced(tree: Tree, below: tuple[Tree, ...]) -> Tree:
    values = {name: getattr(tree, name) for name in Tree.__slots__}
    return Tree(**{**values, "trees": below})


def over_the_wire(vocabulary: MessageRegistry, sent: Any) -> Any:
    return vocabulary.unpack(*json.loads(compact(vocabulary.pack(sent))))


def shape(value: Any) -> Any:
    """Annotate a value with its types, to tell 1 from True and tuples from lists."""
    if isinstance(value, tuple | list | set | frozenset):
        items = [shape(item) for item in value]
        return type(value), items if isinstance(value, tuple | list) else sorted(
            items, key=repr
        )
    if isinstance(value, dict):
        return dict, [(shape(key), shape(item)) for key, item in value.items()]
    if isinstance(value, Tree):
        return Tree, [shape(getattr(value, name)) for name in Tree.__slots__]
    return type(value), value


@pytest.mark.extended
@given(trees)
@PROPERTY_SETTINGS
def test_a_message_round_trips_with_its_types(tree: Tree) -> None:
    assert shape(over_the_wire(VOCABULARY, tree)) == shape(tree)


@pytest.mark.extended
@given(plain)
@PROPERTY_SETTINGS
def test_plain_data_round_trips_with_its_types(value: Any) -> None:
    values = VOCABULARY.values
    assert shape(values.decode(json.loads(compact(values.encode(value))))) == shape(
        value
    )


def test_infinity_and_nan_round_trip() -> None:
    values = VOCABULARY.values
    text = compact(values.encode([inf, -inf, nan]))
    assert "Infinity" not in text and "NaN" not in text
    first, second, third = values.decode(json.loads(text))
    assert (first, second) == (inf, -inf) and isnan(third)


def test_excessive_nesting_is_rejected_with_a_short_error() -> None:
    deep: Any = ["l"]
    for _ in range(900):
        deep = ["t", deep]
    with pytest.raises(Malformed) as refused:
        VOCABULARY.values.decode(deep)
    assert len(str(refused.value)) < 100
    trees: list[Any] = []
    for _ in range(900):
        trees = [[*GOOD[:7], trees, *GOOD[8:]]]
    with pytest.raises(Malformed, match="too deep"):
        VOCABULARY.unpack(VOCABULARY.messages.index(Tree), trees[0])
    nested: Any = ["?"]
    for _ in range(50):
        nested = ["t", nested]
    with pytest.raises(Malformed) as refused:
        VOCABULARY.values.decode(nested)
    assert len(str(refused.value)) < 100


def test_an_immutable_list_round_trips_to_an_equal_value() -> None:
    values = VOCABULARY.values
    assert values.decode(values.encode(ImmutableList((1, "two")))) == ImmutableList(
        (1, "two")
    )


@pytest.mark.parametrize(
    "sent",
    [
        AppendEntries(
            3,
            2,
            1,
            (Entry(1, EntryType.NOOP), Entry(3, EntryType.COMMAND, "x=1")),
            2,
            9,
        ),
        AppendEntries(3, 2, 1, (), 2, 9),
        AppendEntriesResponse(3, True, 4, 9),
        InstallSnapshot(1, 2, 3, "n1,n2", 0, b"\x00\xff", True, 4),
        NotLeader(None),
        NotLeader("n2"),
        Read("get", Consistency.BOUNDED, 0.5),
        Read("get", Consistency.BOUNDED, 1),
    ],
    ids=str,
)
def test_raft_and_key_value_messages_round_trip(sent: Any) -> None:
    vocabulary = MessageRegistry.of(KVServer, KVClient)
    assert shape(over_the_wire(vocabulary, sent)) == shape(sent)


json_data = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=3) | st.floats(),
    lambda inner: (
        st.lists(inner, max_size=14)
        | st.dictionaries(st.text(max_size=3), inner, max_size=3)
    ),
    max_leaves=20,
)


@pytest.mark.extended
@given(st.integers(-2, 30) | json_data, json_data)
@PROPERTY_SETTINGS
def test_arbitrary_json_is_decoded_to_a_message_or_rejected(
    index: Any, fields: Any
) -> None:
    for vocabulary in (VOCABULARY, MessageRegistry.of(Raft, CommandWriter)):
        try:
            got = vocabulary.unpack(index, fields)
        except Malformed:
            continue
        assert type(got) in vocabulary.messages


GOOD = [1, 0.5, True, "AA==", None, 5, ["a", 1], [], ["b"], "red", 1, None]


@pytest.mark.parametrize(
    ("place", "value"),
    [
        (0, True),
        (0, 1.0),
        (0, "1"),
        (1, "x"),
        (1, True),
        (2, 1),
        (3, "no base64!"),
        (3, 7),
        (4, 5),
        (4, ["b", "AA=="]),
        (5, "text"),
        (5, ["m", "Tree", []]),
        (6, ["a"]),
        (6, ["a", "1"]),
        (7, {}),
        (7, [[]]),
        (8, [1]),
        (8, "b"),
        (9, "green"),
        (9, ["red"]),
        (10, 2),
        (11, ["m", "Nobody", []]),
        (11, ["e", "Colour", "green"]),
        (11, []),
        (11, ["?", 1]),
        (11, {"a": 1}),
        (11, ["d", [1]]),
        (11, ["d", [["l"], 1]]),
        (11, ["z", ["l"]]),
        (11, ["e", "Leaf", "x"]),
    ],
)
def test_a_wrong_value_is_refused(place: int, value: Any) -> None:
    index = VOCABULARY.messages.index(Tree)
    assert VOCABULARY.unpack(index, [*GOOD]).colour is Colour.RED
    with pytest.raises(Malformed):
        VOCABULARY.unpack(index, [*GOOD[:place], value, *GOOD[place + 1 :]])


@pytest.mark.parametrize(
    "fields", [GOOD[:-1], [*GOOD, 1], {"number": 1}, None, "tree"], ids=repr
)
def test_a_missing_or_surplus_field_is_refused(fields: Any) -> None:
    with pytest.raises(Malformed, match="Tree"):
        VOCABULARY.unpack(VOCABULARY.messages.index(Tree), fields)


@pytest.mark.parametrize("index", [-1, 2, True, 1.0, "0", None])
def test_an_invalid_message_index_is_rejected(index: Any) -> None:
    with pytest.raises(Malformed, match="there is no message"):
        VOCABULARY.unpack(index, [""])


def test_a_message_with_wrong_values_is_not_sent() -> None:
    with pytest.raises(
        ProtocolUsageError,
        match=(
            r"Propose\(command=7\) does not match its type annotations: 7 is not a "
            r"valid str"
        ),
    ):
        MessageRegistry.of(Raft).pack(Propose(7))  # type: ignore[arg-type]


def test_an_unregistered_message_is_not_sent() -> None:
    with pytest.raises(
        ProtocolUsageError,
        match="not registered in this cluster, whose messages are Leaf, Tree",
    ):
        VOCABULARY.pack(Propose("x"))


def test_classes_may_share_a_name_but_not_a_qualified_name() -> None:
    def other_leaf() -> Any:
        @message
        class Leaf:
            other: Any

        return Leaf

    other = other_leaf()
    registry = MessageRegistry([Tree, other])
    nested = other(other(1))
    assert registry.unpack(*json.loads(json.dumps(registry.pack(nested)))) == nested
    with pytest.raises(ValueError, match="two classes"):
        MessageRegistry([other, other_leaf()])


def test_a_registry_finds_messages_in_the_modules_of_nodes_and_their_bases() -> None:
    class Mine(Node):
        """A node whose module defines two messages."""

    assert [
        kind.__name__
        for kind in MessageRegistry.of(Mine).messages
        if kind.__module__ == __name__
    ] == ["Leaf", "Tree"]
    assert {AppendEntries, Entry, Propose} <= set(MessageRegistry.of(KVServer).messages)


def test_the_digest_depends_on_field_types() -> None:
    @message
    class Word:
        text: str

    first = Word

    @message  # type: ignore[no-redef]
    class Word:
        text: int

    assert (
        MessageRegistry([first]).digest
        == MessageRegistry([first]).digest
        != MessageRegistry([Word]).digest
    )


RAFT = MessageRegistry.of(Raft, CommandWriter)
APPEND = RAFT.messages.index(AppendEntries)


def test_batches_are_encoded_by_column_and_constant_columns_once() -> None:
    entries = tuple(Entry(3, EntryType.COMMAND, text) for text in "abc")
    index, fields = RAFT.pack(AppendEntries(3, 2, 1, entries, 2, 9))
    assert index == APPEND and fields[3] == {
        "columns": [[3], ["command"], ["a", "b", "c"]]
    }
    one = RAFT.pack(AppendEntries(3, 2, 1, entries[:1], 2, 9))
    assert one[1][3] == [(3, EntryType.COMMAND, "a")]


@pytest.mark.parametrize(
    "entries",
    [
        {},
        {"columns": []},
        {"columns": None},
        {"columns": [3, "command", "a"]},
        {"rows": [[3], ["command"], ["a"]]},
        {"columns": [[3], ["command"]]},
        {"columns": [[3], ["command"], ["a"], ["b"]]},
        {"columns": [[3], ["command"], []]},
        {"columns": [[3, 4], ["command"], ["a", "b", "c"]]},
        {"columns": [[3, 4, 5], ["command"], ["a"]]},
        {"columns": [[3], ["order"], ["a", "b"]]},
        {"columns": [[3, True], ["command"], ["a", "b"]]},
        {"columns": [[3], [["command"]], ["a", "b"]]},
        {"columns": [[3], ["command"], ["a", 1]]},
        {"columns": [[3], ["command"], ["a", "b"]], "more": 1},
    ],
    ids=repr,
)
def test_malformed_columns_are_rejected(entries: Any) -> None:
    assert (
        RAFT.unpack(
            APPEND, [3, 2, 1, {"columns": [[3], ["command"], ["a", "b"]]}, 2, 9]
        )
        .entries[1]
        .data
        == "b"
    )
    with pytest.raises(Malformed, match="Entry"):
        RAFT.unpack(APPEND, [3, 2, 1, entries, 2, 9])
