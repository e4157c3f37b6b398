"""Maelstrom's workloads: the requests that clients send, and the checks on
responses.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Iterator, Sequence
from random import Random
from typing import Any

from lessons.chaos.maelstrom.exchange import Exchange
from lessons.chaos.maelstrom.histories import operation, seen_of, transaction
from lessons.check import linearizable, models
from lessons.check.isolation import BadHistory, check_isolation
from lessons.check.log_checker import anomalies
from lessons.node import strict_equal

Request = tuple[str, dict[str, Any]]  # The type and the other fields.


class Workload(ABC):
    """A generator of requests and a checker of their responses.

    Attributes:
        topology: Whether the nodes first receive a ``topology`` message.
        last: A final request to send to each node after the network has healed, or
            None.
    """

    topology = False
    last: Request | None = None

    @abstractmethod
    def request(self, rng: Random, number: int) -> Request:
        """Return a request's type and fields. ``number`` is unique within the run."""

    @abstractmethod
    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Yield a description of each failure.

        Args:
            done: The clients' exchanges, in order of invocation.
            last: The final exchange with each node, if the workload has a final
                request.
        """


class EchoWorkload(Workload):
    """Each node must return the payload that it receives."""

    def request(self, rng: Random, number: int) -> Request:
        """Return a request with a unique payload."""
        return "echo", {"echo": [f"please say {number}", {"again": rng.random() < 0.5}]}

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report missing and altered responses."""
        for each in done:
            if not each.ok or each.response_field("echo") != each.fields["echo"]:
                yield (
                    f"{each.node} was sent {each.fields['echo']!r}, but returned "
                    f"{each.response_field('echo')!r}"
                )


class UniqueIdsWorkload(Workload):
    """Every node must generate globally unique IDs, even during a partition."""

    def request(self, rng: Random, number: int) -> Request:
        """Return a request for a new ID."""
        return "generate", {}

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report duplicate IDs and unsuccessful requests."""
        given = Counter(repr(each.response_field("id")) for each in done if each.ok)
        yield from (
            f"{name} was generated {times} times"
            for name, times in given.items()
            if times > 1
        )
        yield from unanswered(done)


class SetWorkload(Workload):
    """A grow-only set. The g-set and broadcast workloads differ only in their names."""

    def __init__(self, add: str, element: str, elements: str) -> None:
        self.add = add
        self.element = element
        self.elements = elements
        self.last = ("read", {})
        self.topology = add == "broadcast"

    def request(self, rng: Random, number: int) -> Request:
        """Return a read, or the addition of a new element."""
        return (
            ("read", {}) if rng.random() < 0.3 else (self.add, {self.element: number})
        )

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report lost elements, unexpected elements and unsuccessful requests."""
        adds = [each for each in done if each.what == self.add]
        added = {repr(each.fields[self.element]) for each in adds if each.ok}
        possible = {
            repr(each.fields[self.element]) for each in adds if each.outcome != "fail"
        }
        for read in last:
            elements = read.response_field(self.elements)
            if not isinstance(elements, list):
                yield (
                    f"{read.node} answers a read with {elements!r}: {self.elements} "
                    "must be a list"
                )
                continue
            found = set(map(repr, elements))
            if lost := added - found:
                yield (
                    f"{read.node} is missing {len(lost)} acknowledged values, such as "
                    f"{min(lost)}"
                )
            if unexpected := found - possible:
                yield f"{read.node} has {min(unexpected)}, which no client added"
        yield from unanswered(done)


class CounterWorkload(Workload):
    """A counter with increments between ``min_delta`` and ``max_delta``."""

    def __init__(self, min_delta: int, max_delta: int) -> None:
        self.min_delta = min_delta
        self.max_delta = max_delta
        self.last = ("read", {})

    def request(self, rng: Random, number: int) -> Request:
        """Return a read or an increment."""
        return (
            ("read", {})
            if rng.random() < 0.3
            else ("add", {"delta": rng.randint(self.min_delta, self.max_delta)})
        )

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report final values that no subset of the uncertain increments explains."""
        adds = [each for each in done if each.what == "add"]
        sums = {sum(each.fields["delta"] for each in adds if each.ok)}
        for each in adds:
            if each.outcome == "unknown":
                sums |= {known + each.fields["delta"] for known in sums}
        for read in last:
            value = read.response_field("value")
            if type(value) is not int or value not in sums:
                yield (
                    f"{read.node} returned {value!r}: possible values range from "
                    f"{min(sums)} to {max(sums)}"
                )
        yield from unanswered(done)


class LinKVWorkload(Workload):
    """A linearizable key-value store with read, write and compare-and-set."""

    def request(self, rng: Random, number: int) -> Request:
        """Return a request, using few values so that comparisons often succeed."""
        key = rng.randrange(3)
        some = rng.randrange(5)
        return rng.choice(
            (
                ("read", {"key": key}),
                ("write", {"key": key, "value": some}),
                ("cas", {"key": key, "from": rng.randrange(5), "to": some}),
            )
        )

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report a history that is not linearizable, or too hard to decide."""
        result = linearizable(map(operation, done, range(len(done))), models.KeyValue())
        # The runner reports a history with no successful operations as inconclusive.
        if result.holds is not True:
            yield str(result)


class TxnWorkload(Workload):
    """Strict serializable transactions over registers or lists.

    Args:
        change: The write operation: "w" for registers or "append" for lists.
        missing: The value of a key that was never written.
    """

    def __init__(self, change: str, missing: Any) -> None:
        self.change = change
        self.missing = missing

    def request(self, rng: Random, number: int) -> Request:
        """Return a transaction of one to four steps that writes unique values."""
        steps: list[list[Any]] = []
        for place in range(rng.randint(1, 4)):
            key = rng.randrange(4)
            steps.append(
                ["r", key, None]
                if rng.random() < 0.5
                else [self.change, key, 10 * number + place]
            )
        return "txn", {"txn": steps}

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report malformed responses and isolation anomalies."""
        for each in done:
            if each.ok and not is_transaction(
                each.response_field("txn"), each.fields["txn"]
            ):
                yield (
                    f"{each.node} answers {each.fields['txn']} with "
                    f"{each.response_field('txn')!r}: the response must repeat the "
                    "steps"
                )
                return
        history = (
            transaction(each, number, self.missing) for number, each in enumerate(done)
        )
        try:
            verdict = check_isolation(history, order="real-time")
        except BadHistory as error:
            yield str(error)
            return
        yield from (
            f"{anomaly.title}: {', '.join(map(str, anomaly.transactions))}"
            for anomaly in verdict.anomalies
        )


class KafkaWorkload(Workload):
    """Append-only logs by key, which clients poll from an offset."""

    last = "poll", {"offsets": {"0": 0, "1": 0, "2": 0}}

    def request(self, rng: Random, number: int) -> Request:
        """Return one of the four request types for one of three keys."""
        key = str(rng.randrange(3))
        offset = rng.randrange(10)
        return rng.choice(
            (
                ("send", {"key": key, "msg": number}),
                ("poll", {"offsets": {key: offset}}),
                ("commit_offsets", {"offsets": {key: offset}}),
                ("list_committed_offsets", {"keys": [key]}),
            )
        )

    def check(
        self, done: Sequence[Exchange], last: Sequence[Exchange]
    ) -> Iterator[str]:
        """Report log anomalies and lost records. Each poll counts as a new consumer."""
        yield from anomalies(
            [seen_of(each, number) for number, each in enumerate((*done, *last))]
        )
        sent = {
            (each.fields["key"], each.response_field("offset"))
            for each in done
            if each.ok and each.what == "send"
        }
        for each in last:
            there = {
                (key, offset)
                for key, found in (each.response_field("msgs") or {}).items()
                for offset, _ in found
            }
            if lost := sent - there:
                yield (
                    f"{each.node} is missing {len(lost)} acknowledged values, such as "
                    f"{min(lost)}"
                )


def is_transaction(answer: Any, asked: list[list[Any]]) -> bool:
    """Return whether a response repeats the requested steps, with values for reads."""
    return (
        isinstance(answer, list)
        and len(answer) == len(asked)
        and all(map(is_step, answer, asked))
    )


def is_step(returned: Any, asked: list[Any]) -> bool:
    """Return whether a returned step matches the request, ignoring a read's value."""
    if not isinstance(returned, list) or len(returned) != 3:
        return False
    return strict_equal(returned, asked) or (
        returned[0] == "r" and strict_equal(returned[:2], asked[:2])
    )


def unanswered(done: Sequence[Exchange]) -> Iterator[str]:
    """Report unsuccessful requests to a service that must always be available."""
    failed = [each for each in done if not each.ok]
    if failed:
        yield (
            f"{len(failed)} requests did not succeed, such as {failed[0].what} at "
            f"{failed[0].node}: {failed[0].code}"
        )


#: The workloads that the book has nodes for, by their names in Maelstrom.
WORKLOADS: dict[str, Workload] = {
    "echo": EchoWorkload(),
    "unique-ids": UniqueIdsWorkload(),
    "broadcast": SetWorkload("broadcast", "message", "messages"),
    "g-set": SetWorkload("add", "element", "value"),
    "g-counter": CounterWorkload(0, 5),
    "pn-counter": CounterWorkload(-5, 5),
    "lin-kv": LinKVWorkload(),
    "kafka": KafkaWorkload(),
    "txn-rw-register": TxnWorkload("w", None),
    "txn-list-append": TxnWorkload("append", ()),
}
