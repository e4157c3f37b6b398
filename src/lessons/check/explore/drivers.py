"""Drivers for a single node in isolation and for the whole system."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from itertools import count, permutations
from random import Random
from typing import Any

from lessons.check.explore.driver import TICK, Driver
from lessons.check.explore.fingerprint import Number, Reader, Reading
from lessons.check.explore.transitions import Move, MoveKind, Packet, Packets, Token
from lessons.node import deep_copy
from lessons.sim import NodeState, Simulation
from lessons.sim.event_loop import NUMBER, SUBJECT, TIME, Entry
from lessons.sim.machine import Machine
from lessons.sim.process import Process


@dataclass(frozen=True, eq=False, slots=True)
class View:
    """The part of a node's state that invariants see. Equal views are one object."""

    place: int
    state: NodeState


class Views:
    """The table of distinct views."""

    def __init__(self) -> None:
        self._known: dict[Reading, View] = {}

    def of(self, machine: Machine) -> View:
        """Return the current view of a machine."""
        shown = machine.state
        fields = {
            field: getattr(shown, field) for field in machine.watched if field in shown
        }
        reading = machine.name, shown.up, Reader().read(fields)
        if reading not in self._known:
            state = NodeState(machine.name, machine.kind, deep_copy(fields))
            state.up = shown.up
            self._known[reading] = View(len(self._known), state)
        return self._known[reading]


class SingleNodeDriver(Driver):
    """Runs one node. The caller supplies its input and collects its output."""

    def __init__(
        self, sim: Simulation, packets: Packets, after: float | None, name: str
    ) -> None:
        sim.set_invariants(())
        super().__init__(sim, packets, after)
        self.world.traffic.heal()
        self.world.review()
        self.machine = self.world.machine(name)
        self._foreign = count(-1, -1)
        self.has_drawn = False  # Whether the node has used its random generator.
        self.begin([name])

    def _run(self, machine: Machine | None, event: Entry) -> list[Packet]:
        before = self.machine.process
        sent = super()._run(machine, event)
        if machine is self.machine and (process := before or machine.process):
            unused = Random(machine.fixed_seed) if before else machine.new_rng()
            self.has_drawn |= process.rng.getstate() != unused.getstate()
        return sent

    def delivery(self, move: Move) -> tuple[Any, ...]:
        """Build the message as if its sender were running in this simulation."""
        packet: Packet = move.what
        number = Number(next(self._foreign))
        self._tokens[number] = packet.number
        answers = None if packet.answers is None else self._own(packet.answers)
        return number, packet.sender, deep_copy(packet.message), answers, self.sim.now

    def _own(self, token: Token) -> int:
        """Convert the token of one of this node's messages back to a message number."""
        life, call = token
        process = self.machine.process
        if process is None or life != self.machine.lives:
            return 0
        return list(process.waiting)[call - 1] if call else process.born

    @property
    def pending(self) -> list[tuple[str, bool]]:
        """The name of each pending timer, and whether it has a nonzero delay."""
        return [
            (event[SUBJECT].name, event[TIME] > self.sim.now)
            for event in self.timers[self.machine.name]
        ]

    def reading(self) -> Reading:
        """Return a fingerprint of everything that determines the node's behaviour.

        Raises:
            Unreadable: If the node holds an object that cannot be fingerprinted.
        """
        machine = self.machine
        process = self.machine.process
        world = self.world
        known = {
            id(self.sim): "simulation",
            id(world): "world",
            id(world.kernel): "kernel",
            id(machine): "machine",
        }
        if process is None:
            return machine.lives, Reader(known).read(machine.disk.contents())
        known |= {
            id(process): "host",
            id(process.send): "send",
            id(machine.disk): "disk",
            id(process.rng): "chance",
        }
        reader = Reader(known, self._tokens.get)
        inside = (
            process.node,
            machine.disk.contents(),
            list(process.tasks),
            self._calls(process),
            self._sleepers(),
        )
        return machine.lives, len(process.waiting), tuple(reader.all(inside))

    def _calls(self, process: Process) -> list[Any]:
        """Return the outstanding RPCs and their continuations."""
        calls = enumerate(process.waiting.values())
        return [(place, answer) for place, answer in calls if answer is not None]

    def _sleepers(self) -> list[Any]:
        return [event[SUBJECT] for event in self.timers[self.machine.name]]


class ClusterDriver(Driver):
    """Runs all nodes, passing messages between them and recording a trace."""

    tick = TICK

    def __init__(
        self,
        sim: Simulation,
        packets: Packets,
        after: float | None,
        flight: float = 1.0,
    ) -> None:
        super().__init__(sim, packets, after, flight)
        self.under_way: dict[Packet, list[Entry]] = defaultdict(list)
        self.begin(list(self.world.machines))

    def _stop_time(self, flight: float) -> None:
        """Remember the links of the simulation, which are about to be replaced."""
        pairs = permutations(self.world.machines, 2)
        self.links = list(map(self.world.traffic.link, pairs))
        super()._stop_time(flight)

    def sent(self, event: Entry) -> Packet:
        packet = super().sent(event)
        self.under_way[packet].append(event)
        return packet

    def delivery(self, move: Move) -> tuple[Any, ...]:
        events = self.under_way[move.what]
        event = events[0]
        if move.kind is not MoveKind.COPY:
            del events[0]
        return event[NUMBER], *event[3:]

    def perform(self, move: Move) -> list[Packet]:
        if move.kind is not MoveKind.LOSE:
            return super().perform(move)
        self.world.kernel.now += self.tick
        self.world.put("drop", move.what.to, self.delivery(move)[0], "loss")
        return []
