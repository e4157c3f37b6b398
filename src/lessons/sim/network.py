"""The simulated network: latency, loss, duplication, reordering and partitions."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Callable, Container, Iterable, Mapping
from dataclasses import dataclass, field
from random import Random
from typing import Any

from lessons.node import encode
from lessons.node.validation import (
    LARGEST,
    SMALLEST_POSITIVE,
    convert_numbers,
    in_range,
)
from lessons.sim.latency import Latency, Sampler, Uniform, checked

Pair = tuple[str, str]

WITHHELD = "withheld"  # drop reason: excluded by Faults.deliver_only
DROPPED = "dropped"  # drop reason: removed by Faults.drop


@dataclass(frozen=True)
class Link:
    """The behaviour of the network in one direction between two nodes.

    Attributes:
        latency: The distribution of the one-way delay (default: 1 to 10 ms).
        loss: The probability that a message is lost.
        duplicate: The probability that a message is delivered twice.
        reorder: The probability that a message is allowed to overtake earlier ones. Use
            1 to model datagrams and 0 to model a TCP connection.
        bandwidth: Bytes per second, measured on the message's JSON encoding, or None
            for no limit.

    Raises:
        TypeError: If ``latency`` is not a distribution.
        ValueError: If a probability or the bandwidth is out of range.
    """

    latency: Latency = field(default_factory=lambda: Uniform(0.001, 0.010))
    loss: float = 0.0
    duplicate: float = 0.0
    reorder: float = 1.0
    bandwidth: float | None = None

    def __post_init__(self) -> None:
        convert_numbers(self, "loss", "duplicate", "reorder", "bandwidth")
        if not hasattr(self.latency, "sampler"):
            raise TypeError(
                f"latency is {self.latency!r}: it must be a distribution, such as "
                "Constant(0.01)"
            )
        for name in ("loss", "duplicate", "reorder"):
            if not in_range(getattr(self, name), 0, 1):
                raise ValueError(
                    f"{name} is {getattr(self, name)!r}: it must be a probability from "
                    "0 to 1"
                )
        if self.bandwidth is not None and not in_range(
            self.bandwidth, SMALLEST_POSITIVE, LARGEST
        ):
            raise ValueError(
                f"bandwidth is {self.bandwidth!r}: it must be over 0 bytes per second, "
                "or None"
            )

    @property
    def only_delays(self) -> bool:
        """Whether latency is the link's only effect on messages."""
        return not (self.loss or self.duplicate or self.reorder < 1 or self.bandwidth)


class Network:
    """The configuration of all the links in a simulation.

    Args:
        default: The link between any two nodes that are not listed in ``links``.
        links: Links for specific ``(sender, receiver)`` pairs.
    """

    def __init__(
        self, default: Link | None = None, links: Mapping[Pair, Link] | None = None
    ) -> None:
        self.default = default or Link()
        self.links = dict(links or {})

    def between(self, one: Iterable[str], other: Iterable[str], link: Link) -> Network:
        """Return a copy that uses ``link`` between two groups, in both directions."""
        some = list(one)
        others = list(other)
        pairs = {(a, b): link for a in some for b in others if a != b}
        backward = {(b, a): link for a, b in pairs}
        return Network(self.default, {**self.links, **pairs, **backward})


class Traffic:
    """The state of a running network, which decides when each message arrives."""

    def __init__(self, network: Network, rng_for: Callable[[str], Random]) -> None:
        self._network = network
        self._latencies = rng_for("latency")
        self._losses = rng_for("loss")
        self._copies = rng_for("duplicate")
        self._orders = rng_for("reorder")
        self._samplers: dict[int, tuple[Latency, Sampler]] = {}
        self._line_free: dict[Pair, float] = {}
        self._last_arrival: dict[Pair, float] = {}
        self.cuts: set[Pair] = set()
        # The numbers of the messages to deliver on each link, or None for all.
        self.chosen: Mapping[Pair, Container[int]] | None = None
        self._numbers: Counter[Pair] = Counter()
        self.first = self.default = network.default
        self.quick: Sampler | None = None
        self.refresh()

    def refresh(self) -> None:
        """Enable the fast path if all links are alike and only delay messages."""
        plain = (
            self.default.only_delays
            and not self._network.links
            and not self.cuts
            and self.chosen is None
        )
        self.quick = self._sampler(self.default) if plain else None

    def reconfigure(self, network: Network) -> None:
        """Switch to another network configuration. Existing cuts remain."""
        self._network = network
        self.first = network.default
        self.default = network.default
        self.refresh()

    def change_default(self, link: Link) -> None:
        """Replace the default link."""
        self.default = link
        self.refresh()

    def cut(self, pairs: Iterable[Pair]) -> list[Pair]:
        """Cut the given links and return those that were newly cut, sorted."""
        fresh = sorted(set(pairs) - self.cuts)
        self.cuts.update(fresh)
        self.refresh()
        return fresh

    def heal(self) -> list[Pair]:
        """Restore all cut links and return them, sorted."""
        healed = sorted(self.cuts)
        self.cuts.clear()
        self.refresh()
        return healed

    def choose(
        self, chosen: Mapping[Pair, Container[int]], sent: Counter[Pair]
    ) -> None:
        """Deliver only the chosen messages. ``sent`` counts those already sent."""
        self.chosen = chosen
        self._numbers = sent
        self.refresh()

    def link(self, pair: Pair) -> Link:
        """Return the current link from a sender to a receiver."""
        return self._network.links.get(pair, self.default)

    def fate(self, pair: Pair, message: Any, now: float) -> list[float] | str:
        """Return a message's arrival times (two if duplicated), or a drop reason."""
        # Draw even for a withheld message, so that the other messages are unaffected.
        fate = self._fate(pair, message, now)
        if self.chosen is not None:
            self._numbers[pair] += 1
            if self._numbers[pair] not in self.chosen.get(pair, ()):
                return WITHHELD
        return fate

    def _fate(self, pair: Pair, message: Any, now: float) -> list[float] | str:
        if pair in self.cuts:
            return "partition"
        link = self.link(pair)
        if link.loss and self._losses.random() < link.loss:
            return "loss"
        copies = 2 if link.duplicate and self._copies.random() < link.duplicate else 1
        return [self._arrival(link, pair, message, now) for _ in range(copies)]

    def _arrival(self, link: Link, pair: Pair, message: Any, now: float) -> float:
        arrival = now + self._sampler(link)()
        if link.bandwidth is not None:
            arrival += self._queueing(link.bandwidth, pair, message, now)
        if link.reorder < 1 and self._orders.random() >= link.reorder:
            arrival = max(arrival, self._last_arrival.get(pair, 0.0))
        self._last_arrival[pair] = max(arrival, self._last_arrival.get(pair, 0.0))
        return arrival

    def _queueing(
        self, bandwidth: float, pair: Pair, message: Any, now: float
    ) -> float:
        """Return the queueing delay plus the transmission time, in seconds."""
        size = len(json.dumps(encode(message), separators=(",", ":")))
        free = max(now, self._line_free.get(pair, 0.0)) + size / bandwidth
        self._line_free[pair] = free
        return free - now

    def _sampler(self, link: Link) -> Sampler:
        key = id(link.latency)
        if key not in self._samplers:
            self._samplers[key] = (link.latency, checked(link.latency, self._latencies))
        return self._samplers[key][1]
