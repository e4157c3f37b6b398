"""Short, directed runs, in which the checks play the peers and control the network.

A random run finds a broken rule only if that happens to cause damage. A script creates
the situation that the rule is about, and stops at the message that breaks it.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from math import inf
from types import ModuleType
from typing import Any, Generic, NamedTuple, TypeVar

from lessons.check.check_result import failures
from lessons.node import Client, Node, render
from lessons.projects.slips import check_rates
from lessons.sim import Constant, DiskModel, Link, Simulation
from lessons.sim.event_loop import NUMBER, TIME, Entry
from lessons.trace import Trace, TraceEvent
from lessons.trace.decode import Decoder, send_entries

LATENCY = 0.002
SYNC = 0.002
REPLY_TIME = 0.12  # Seconds to wait for a reply. Less than any election timeout.
POLL_INTERVAL = 0.02  # Seconds between two looks at whether a run has settled.
BUSY_EVENTS = 5000  # So many within BUSY_SECONDS are searched for a runaway timer.
BUSY_SECONDS = 0.6
M = TypeVar("M")


class RuleBroken(Exception):
    """The solution has broken the named rule, or else the one that the script tests."""

    def __init__(self, violation: str, rule: str = "") -> None:
        super().__init__(violation)
        self.rule = rule


class NoProgress(Exception):
    """The solution has not done something without which the script cannot go on."""


class Stuck(NoProgress):
    """A node has not done what it must. Its messages, and the others', are reported."""

    def __init__(self, node: str, reason: str, *others: str) -> None:
        super().__init__(reason)
        self.node = node
        self.others = others


class Loss(NamedTuple):
    """A message to lose: its class, its link and its number among those, from 1."""

    kind: str
    sender: str
    to: str
    number: int


@dataclass(frozen=True)
class Packet(Generic[M]):
    """A message that has left its sender. ``delivery`` is the simulator's event."""

    sender: str
    to: str
    message: M
    delivery: Entry


class Peer(Node):
    """A server that the script plays. It does nothing by itself."""

    def attach_to_host(self, host: Any) -> None:
        super().attach_to_host(host)
        host.handlers = defaultdict(lambda: self.receive)

    def receive(self, sender: str, message: Any) -> None:
        """Ignore a message of any class."""


class User(Peer, Client):
    """A client that the script plays."""


def require(condition: object, violation: str) -> None:
    """Report that the rule is broken, unless the condition holds."""
    if not condition:
        raise RuleBroken(violation)


class Script:
    """Runs a solution step by step. A project's subclass adds the nodes.

    Attributes:
        solution: The student's module.
        sim: The simulation.
        packets: All messages sent so far.
        held: The messages that are being held back.
        story: A sentence for each thing that has happened, for a report.
        loss: The message to lose after ``allow_loss``, if any.
        possible_losses: The solution's messages since ``allow_loss``.
        lost: The message that has been lost.
    """

    sync = SYNC
    messages_shown = 5  # Of a node that is stuck.

    def __init__(
        self, solution: ModuleType, seed: int = 0, loss: Loss | None = None
    ) -> None:
        self.solution = solution
        self.seed = seed
        self.loss = loss
        self.story: list[str] = []
        self.reset()

    def reset(self) -> None:
        """Begin a new run without any nodes, so that a failure shows only this one."""
        network = Link(Constant(LATENCY))
        disk = DiskModel(sync=self.sync)
        self.sim = Simulation(self.seed, network=network, disk=disk)
        self.packets: list[Packet[Any]] = []
        self.held: list[Packet[Any]] = []
        self._holds: list[Callable[[Packet[Any]], bool]] = []
        self._log_position = 0
        self._recent = 0  # The first packet after the script's latest action.
        self._decoder = Decoder()
        self._events = 0
        self._rates_checked = 0.0
        self._sent: Counter[tuple[str, str, str]] | None = None
        self.possible_losses: list[Loss] = []
        self.lost: Packet[Any] | None = None

    # Time

    def wait(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        """Let time pass, and return whether it ended early because ``until`` held."""
        deadline = self.sim.now + seconds
        self.sim.world.kernel.schedule(deadline, lambda event: None)
        self._collect()
        while not until():
            if self.sim.now >= deadline:
                return False
            self.sim.step()
            self._collect()
            self._events += 1
            if self._events % BUSY_EVENTS == 0:
                if self.sim.now - self._rates_checked < BUSY_SECONDS:
                    check_rates(self.sim.trace, self._rates_checked)
                self._rates_checked = self.sim.now
        return True

    def _collect(self) -> None:
        kernel = self.sim.world.kernel
        withheld = set()
        for delivery in send_entries(kernel.log[self._log_position :]):
            _, number, receive, sender, message, _, _ = delivery
            packet = Packet(sender, receive.__self__.name, message, tuple(delivery))
            self.packets.append(packet)
            if any(applies(packet) for applies in self._holds):
                self.held.append(packet)
                withheld.add(number)
            elif self._is_to_be_lost(packet):
                self.lost = packet
                self.tell(
                    f"The {render(message)} from {sender} to {packet.to} is lost."
                )
                self.sim.world.withhold([(packet.to, number)])
                withheld.add(number)
        self._log_position = len(kernel.log)
        if withheld:
            kernel.withdraw(lambda event: event[NUMBER] in withheld)

    # Progress

    def allow_loss(self) -> None:
        """End a situation's preparation. From now on, one message may be lost."""
        self._collect()
        self._sent = Counter()

    def is_relevant(self, message: Any) -> bool:
        """Return False for the traffic within given code, which is not under test."""
        return True

    def may_lose(self, packet: Packet[Any]) -> bool:
        """Return whether a solution must cope with the loss of this message."""
        is_played = issubclass(self.sim.world.kinds[packet.sender], Peer)
        return not is_played and self.is_relevant(packet.message)

    def _is_to_be_lost(self, packet: Packet[Any]) -> bool:
        never_arrives = packet.delivery[TIME] == inf
        if self._sent is None or never_arrives or not self.may_lose(packet):
            return False
        stream = (type(packet.message).__name__, packet.sender, packet.to)
        self._sent[stream] += 1
        self.possible_losses.append(Loss(*stream, self._sent[stream]))
        return self.possible_losses[-1] == self.loss

    def settle(self, stuck: Callable[[], Iterator[Stuck]], within: float) -> None:
        """Wait until ``stuck`` yields nothing, or raise its first after these seconds.

        It may also repeat a request, if the specification says that clients do so.
        """
        deadline = self.sim.now + within
        while first := next(stuck(), None):
            if self.sim.now >= deadline:
                raise Stuck(first.node, f"after {within:g} s, {first}", *first.others)
            self.wait(POLL_INTERVAL)

    # Observing

    def tell(self, sentence: str) -> None:
        """Add a sentence to the report of a failure."""
        self.story.append(sentence)

    def news(self) -> list[TraceEvent]:
        """Return the events since the last call."""
        return self._decoder.follow(self.sim.world.kernel.log)

    def mark(self) -> None:
        """Disregard the messages so far. Sending and crashing also do this."""
        self._collect()
        self._recent = len(self.packets)

    def recent(self, kind: type[M], sender: str = "", to: str = "") -> list[Packet[M]]:
        """Return the matching messages since the latest mark."""
        return [
            packet
            for packet in self.packets[self._recent :]
            if isinstance(packet.message, kind)
            and sender in ("", packet.sender)
            and to in ("", packet.to)
        ]

    def watch(
        self, kind: type[M], sender: str, to: str = "", within: float = REPLY_TIME
    ) -> Packet[M] | None:
        """Return the first such message since the mark, as soon as it has left."""
        self.wait(within, lambda: self.recent(kind, sender, to))
        return next(iter(self.recent(kind, sender, to)), None)

    def expect(
        self, kind: type[M], sender: str, to: str = "", within: float = 1.0
    ) -> Packet[M]:
        """Like ``watch``, but raise NoProgress if there is no such message."""
        packet = self.watch(kind, sender, to, within)
        if packet is None:
            receiver = f" to {to}" if to else ""
            raise NoProgress(
                f"{sender} sent no {kind.__name__}{receiver} within {within:g} s"
            )
        return packet

    def check(self, violations: Callable[[Trace], Iterator[str]]) -> None:
        """Report that the rule is broken if the run so far violates a property."""
        for violation in failures(violations, violations(self.sim.trace)):
            raise RuleBroken(violation)

    # Acting

    def send(
        self, sender: str, to: str, message: Any, answers: int | None = None
    ) -> None:
        """Send a message in a node's name, once those in flight have arrived."""
        self.wait(LATENCY)
        world = self.sim.world
        number = next(world.kernel.numbers)
        world.transmit(number, sender, world.port(to), message, answers)
        self.mark()

    def answer(self, request: Packet[Any], message: Any) -> None:
        """Reply to a request in the name of its receiver."""
        self.send(request.to, request.sender, message, request.delivery[NUMBER])

    def call(self, sender: str, to: str, message: Any, reply: type[M]) -> M:
        """Send a request, and return the reply as soon as it has left."""
        self.send(sender, to, message)
        return self.expect(reply, to, sender).message

    def hold(self, applies: Callable[[Packet[Any]], bool]) -> None:
        """Hold back the matching messages from now on."""
        self._holds.append(applies)

    def stop_holding(self) -> None:
        """Lose the held messages, and hold back no more."""
        self.sim.world.withhold((each.to, each.delivery[NUMBER]) for each in self.held)
        self.held = []
        self._holds = []

    def release(self) -> None:
        """Deliver the held messages, and hold back no more."""
        self.deliver(self.held)
        self.stop_holding()

    def deliver(self, packets: Iterable[Packet[Any]]) -> None:
        """Deliver held messages, or late duplicates of earlier ones."""
        for packet in packets:
            self.held = [each for each in self.held if each is not packet]
            self.sim.world.redeliver(self.sim.now + LATENCY, packet.delivery)
        self.mark()

    def crash(self, name: str, writes: Sequence[str] | None = None) -> None:
        """Crash a node. By default, it loses every write that it has not synced."""
        self.sim.run(self.sim.now)
        unsynced = self.sim.world.machine(name).disk.in_doubt()
        self.sim.faults.crash(name, writes or ["lost"] * len(unsynced))
        self.mark()

    def restart(self, *names: str) -> None:
        """Crash these nodes if they are running, and start them again."""
        for name in names:
            if self.sim.world.machine(name).process is not None:
                self.crash(name)
            self.sim.faults.restart(name)

    def crash_outcomes(self, name: str) -> list[tuple[str, ...]]:
        """List what a crash could do: keep or lose all unsynced writes but one."""
        self.sim.run(self.sim.now)
        choices = self.sim.world.machine(name).disk.possible_fates()
        outcomes = {
            (usual,) * index + (fate,) + (usual,) * (len(choices) - index - 1)
            for usual in ("kept", "lost")
            for index, fates in enumerate(choices)
            for fate in fates
        }
        return sorted(outcomes) or [()]
