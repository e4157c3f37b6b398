"""The minimal replica, with the instrumentation that invariants and pictures need."""

from __future__ import annotations

from contextlib import suppress
from random import Random
from typing import Any, ClassVar

from lessons.check.observing import world_of
from lessons.minimal.crdts import (
    GCounter,
    Gossip,
    LWWRegister,
    ORSet,
    PNCounter,
    Replica,
    TombstoneSet,
    Vector,
)
from lessons.node import DiskFull, message
from lessons.replication.crdts.replica import Log
from lessons.replication.crdts.study.checks.naive import UnionSet
from lessons.replication.crdts.study.checks.provenance import Provenance, UnknownUpdates
from lessons.replication.crdts.study.checks.workload import SetCommands
from lessons.sim import observer

#: The name of the specification that each type is checked against.
KIND_OF: dict[type, str] = {
    GCounter: "g-counter",
    PNCounter: "pn-counter",
    LWWRegister: "lww-register",
    TombstoneSet: "tagged-set",
    ORSet: "or-set",
    UnionSet: "or-set",
}


def apply_update(crdt: Any, replica: str, name: str, args: tuple[Any, ...]) -> Any:
    """Return the state of a minimal type after the update with this name."""
    arguments = args if name == "remove" else (replica, *args)
    return getattr(crdt, name)(*arguments)


@message
class MergeRecord:
    """The two inputs of a merge that changed the receiver's state."""

    time: float
    sender: str
    local: Any
    remote: Any


@observer
class WatchedReplica(Replica):
    """A minimal replica that shows its updates and merges to the simulator."""

    watched: ClassVar[tuple[str, ...]] = (
        "of",
        "value",
        "seen",
        "log",
        "crdt",
        "last_merge",
    )
    last_merge: MergeRecord | None = None

    def __init__(self, initial: Any, **options: float) -> None:
        super().__init__(initial, **options)
        self.of = KIND_OF[type(initial)]

    def start(self) -> None:
        """Continue the record, and note what each message carries from now on."""
        self.provenance = Provenance(world_of(self), self.name, self.initial)
        send = self.send

        def send_and_record(to: str, message: Any) -> Any:
            if isinstance(message, Gossip):
                with suppress(UnknownUpdates):  # Raised again after the handler.
                    self.provenance.follow(self.state)
                self.provenance.sending(message)
            return send(to, message)

        self.send = send_and_record
        super().start()

    @property
    def crdt(self) -> Any:
        """The state, under the name by which the pictures know it."""
        return self.state

    @property
    def value(self) -> Any:
        """The value that a read returns."""
        return self.crdt.value

    @property
    def seen(self) -> Vector:
        """How many of each replica's updates the state includes."""
        return self.provenance.follow(self.state).seen

    @property
    def log(self) -> Log:
        """This replica's own updates."""
        return self.provenance.follow(self.state).log

    def do(self, name: str, args: tuple[Any, ...] = ()) -> int:
        """Apply the update with this name, and return its sequence number.

        Raises:
            ValueError: The amount of an increment or decrement is not positive.
        """
        if name in ("increment", "decrement") and args[0] < 1:
            raise ValueError(f"amount is {args[0]}: it must be an integer, 1 or more")

        def change(state: Any) -> Any:
            self.provenance.follow(self.state)
            result = apply_update(state, self.name, name, args)
            self.provenance.updating(name, args, result)
            return result

        try:
            self.update(change)
        except DiskFull:
            self.provenance.abandon_update()
            raise
        return len(self.log)

    def on_gossip(self, sender: str, gossip: Gossip) -> None:
        """Merge a state, and remember the inputs if anything has changed."""
        before = self.crdt
        self.provenance.receiving(gossip)
        try:
            super().on_gossip(sender, gossip)
        except DiskFull:  # Nothing has changed, and later gossip repeats the state.
            self.note("cannot save a merge, as its disk is full")
        self.provenance.follow(self.state)
        self.provenance.receiving(None)
        if self.crdt != before:
            self.last_merge = MergeRecord(self.now, sender, before, gossip.state)


class Phone(SetCommands, WatchedReplica):
    """Holds a shopping list, and sends it when a script says so."""

    def ask_send(self, to: str) -> None:
        """Send the whole state to another phone."""
        self.send(to, Gossip(self.state))


class ScriptedReplica(Phone):
    """Holds any type, and makes a random update when a script says so."""

    def ask_update(self, choices: int = 3) -> None:
        """Make an update with one of this many different arguments."""
        self.do(*random_update(self.crdt, self.rng, choices))


class BusyReplica(WatchedReplica):
    """Makes six random updates, and counts them independently of its state."""

    watched = (*WatchedReplica.watched, "completed")

    def start(self) -> None:
        """Start the workload, or resume it after a restart."""
        super().start()
        self.completed = len(self.log)
        self.spawn(self.work())

    async def work(self) -> None:
        """Pause for up to 0.4 seconds before each update."""
        while self.completed < 6:
            await self.sleep(0.4 * self.rng.random())
            self.do(*random_update(self.crdt, self.rng))
            self.completed += 1


def random_update(
    crdt: Any, rng: Random, choices: int = 3
) -> tuple[str, tuple[Any, ...]]:
    """Choose the name and arguments of an update that a minimal type supports."""
    names = ("increment", "decrement", "write", "add", "remove")
    name = rng.choice([each for each in names if hasattr(crdt, each)])
    arguments = (1, 2, 3) if hasattr(crdt, "increment") else ("a", "", "c")
    return name, (rng.choice(arguments[:choices]),)
