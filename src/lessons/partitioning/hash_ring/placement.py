"""The interface shared by all algorithms that assign keys to nodes."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import chain
from math import fsum
from types import MappingProxyType
from typing import Any, Self

from lessons.node import UnknownNode, plain_number
from lessons.node.validation import convert_numbers
from lessons.partitioning.hash_ring.hashing import Hash, Key, blake

MIN_WEIGHT, MAX_WEIGHT = 1e-100, 1e100


@dataclass(frozen=True)
class Member:
    """A node of a placement.

    Attributes:
        name: The node's unique name.
        weight: Its relative capacity, from 1e-100 to 1e100. Twice the weight attracts
            twice as many keys.
        zone: Its failure domain, such as a rack. A node without a zone is a failure
            domain of its own.

    Raises:
        TypeError: If a field has the wrong type.
        ValueError: If the name is empty or not valid Unicode, or the weight is out of
            range.
    """

    name: str
    weight: float = 1.0
    zone: str | None = None

    def __post_init__(self) -> None:
        convert_numbers(self, "weight")
        if not isinstance(self.name, str) or not isinstance(self.zone, str | None):
            raise TypeError(
                f"name is {self.name!r}, zone is {self.zone!r}: they must be text"
            )
        if not self.name:
            raise ValueError("name is '': a node needs a name")
        if any("\ud800" <= letter <= "\udfff" for letter in self.name):
            raise ValueError(
                f"name is {self.name!r}: it must be valid Unicode, without surrogates"
            )
        if isinstance(self.weight, bool) or not isinstance(self.weight, int | float):
            raise TypeError(
                f"weight of {self.name!r} is {self.weight!r}: it must be a number"
            )
        if not MIN_WEIGHT <= self.weight <= MAX_WEIGHT:
            raise ValueError(
                f"weight of {self.name!r} is {self.weight!r}: "
                "it must be a number from 1e-100 to 1e100"
            )


class Placement(ABC):
    """An assignment of keys to nodes.

    A membership change returns a new placement. The old and the new one can therefore
    be compared, and a concurrent lookup never sees half of a change.

    Args:
        nodes: Node names, or members with weights and zones.
        hash: A stable function from a key to a 64-bit integer.

    Raises:
        TypeError: If an argument has the wrong type.
        ValueError: If there are no nodes, or a name occurs twice.
    """

    def __init__(self, nodes: Iterable[str | Member], hash: Hash = blake) -> None:
        if isinstance(nodes, str) or not isinstance(nodes, Iterable):
            raise TypeError(f"nodes is {nodes!r}: give a list of names")
        if not callable(hash):
            raise TypeError(f"hash is {hash!r}: it must map a key to a 64-bit integer")
        members: dict[str, Member] = {}
        for node in nodes:
            member = node if isinstance(node, Member) else Member(node)
            if member.name in members:
                raise ValueError(
                    f"node {member.name!r} occurs twice: names must be unique"
                )
            members[member.name] = member
        if not members:
            raise ValueError("nodes is empty: at least one node is required")
        self.members: Mapping[str, Member] = MappingProxyType(members)
        self.hash = hash

    def __repr__(self) -> str:
        return f"{type(self).__name__}({', '.join(self.members)})"

    # Lookups

    @abstractmethod
    def owner(self, key: Key) -> str:
        """Return the node that owns ``key``.

        Raises:
            TypeError: If the key is neither a string nor bytes.
        """

    def owners(self, keys: Sequence[Key]) -> list[str]:
        """Return the owner of each key, in order."""
        return list(map(self.owner, keys))

    def place(self, keys: Sequence[Key]) -> dict[Key, str]:
        """Map each key to its owner, assuming that there are no other keys."""
        return dict(zip(keys, self.owners(keys), strict=True))

    @abstractmethod
    def preference(self, key: Key) -> Iterator[str]:
        """Yield the key's preference list: every node once, the owner first."""

    def replicas(self, key: Key, count: int) -> list[str]:
        """Return ``count`` distinct nodes for the replicas of ``key``.

        The owner comes first. No zone gets a second replica while another has none.

        Raises:
            ValueError: Unless ``count`` is between 1 and the number of nodes.
        """
        self.check_count(count)
        return self.spread(self.preference(key), count)

    def spread(self, names: Iterable[str], count: int) -> list[str]:
        """Choose ``count`` of ``names``, spread as evenly as possible over the zones.

        Round 0 consists of the first node of each zone, round 1 of the second, and
        so on. Earlier rounds are preferred, and then earlier names.
        """
        rounds: defaultdict[int, list[str]] = defaultdict(list)
        seen_in_zone: Counter[object] = Counter()
        missing = count
        for name in names:
            member = self.members[name]
            zone = member.zone or member
            turn = seen_in_zone[zone]
            seen_in_zone[zone] += 1
            rounds[turn].append(name)
            # Stop as soon as later names can no longer displace the chosen ones.
            if self._nodes_before_round[turn] + len(rounds[turn]) <= count:
                missing -= 1
            if missing == 0:
                break
        ordered = chain.from_iterable(rounds[turn] for turn in sorted(rounds))
        return list(ordered)[:count]

    @cached_property
    def _nodes_before_round(self) -> Counter[int]:
        """For each round of ``spread``, the number of nodes in all earlier rounds."""
        zones = Counter(member.zone or member for member in self.members.values())
        sizes = Counter(turn for size in zones.values() for turn in range(size))
        before: Counter[int] = Counter()
        for turn in range(len(sizes)):
            before[turn + 1] = before[turn] + sizes[turn]
        return before

    def check_count(self, count: int) -> None:
        """Raise ValueError unless there are enough nodes for ``count`` replicas."""
        if (
            isinstance(count, bool)
            or not isinstance(plain_number(count), int)
            or not 1 <= count <= len(self.members)
        ):
            raise ValueError(
                f"count is {count!r}: it must be 1 to {len(self.members)}, "
                "the number of nodes"
            )

    # Membership changes

    def with_node(
        self, name: str, weight: float = 1.0, zone: str | None = None
    ) -> Self:
        """Return a placement with an additional node.

        Raises:
            ValueError: If the name is already in use.
        """
        return self._of([*self.members.values(), Member(name, weight, zone)])

    def without(self, name: str) -> Self:
        """Return a placement without the node ``name``.

        Raises:
            UnknownNode: If there is no such node.
            ValueError: If it is the only node.
        """
        self.member(name)
        return self._of(
            [member for member in self.members.values() if member.name != name]
        )

    def with_weight(self, name: str, weight: float) -> Self:
        """Return a placement with a new weight for ``name``, or raise UnknownNode."""
        changed = replace(self.member(name), weight=weight)
        return self._of(
            [
                changed if member.name == name else member
                for member in self.members.values()
            ]
        )

    def member(self, name: str) -> Member:
        """Return the member called ``name``, or raise UnknownNode."""
        if name not in self.members:
            raise UnknownNode(name, list(self.members))
        return self.members[name]

    def _of(self, members: Iterable[Member]) -> Self:
        return type(self)(members, **self._options())

    def _options(self) -> dict[str, Any]:
        """Return the constructor's arguments other than the nodes."""
        return {"hash": self.hash}

    # Costs and shares

    @property
    @abstractmethod
    def entries(self) -> int:
        """The number of entries in the lookup tables, including the node list."""

    @abstractmethod
    def cost(self, key: Key) -> int:
        """Return the number of steps (reads, jumps or scores) to look up ``key``."""

    def share(self, name: str) -> float:
        """Return the node's fraction of the total weight, or raise UnknownNode."""
        return self.member(name).weight / self.total_weight

    @cached_property
    def total_weight(self) -> float:
        """The sum of all weights."""
        return fsum(member.weight for member in self.members.values())


def check_unweighted(placement: Placement) -> None:
    """Raise ValueError unless every node has weight 1."""
    for member in placement.members.values():
        if member.weight != 1:
            kind = type(placement).__name__
            raise ValueError(
                f"weight of {member.name!r} is {member.weight!r}: "
                f"{kind} does not support weights, so it must be 1"
            )
