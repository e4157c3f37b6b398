"""The user of a device, and devices on a network that a script controls."""

from copy import copy
from typing import Any

from lessons.node import Node
from lessons.projects.crdt.properties import LocalEffect, show
from lessons.projects.script import LATENCY, Script, require

#: The method that shows the result of each edit.
READERS = {
    "increment": "value",
    "add": "elements",
    "remove": "elements",
    "insert": "text",
    "delete": "text",
}


def read(replica: Node, method: str) -> Any:
    """Return a copy of what a device shows."""
    value = getattr(replica, method)()
    return set(value) if method == "elements" else copy(value)


class User(Node):
    """Added to the solution's class, to make edits and note what the user sees.

    A position is a fraction from 0 to 1, so an edit is valid whatever the device shows.
    """

    def ask_edit(self, method: str, *args: Any) -> None:
        """Call one of the editing methods."""
        before = read(self, READERS[method])
        getattr(self, method)(*args)
        self.note(
            method,
            checked=True,
            args=args,
            before=before,
            after=read(self, READERS[method]),
        )

    def ask_remove_one(self, position: float) -> None:
        """Remove one of the set's elements."""
        if elements := sorted(read(self, "elements")):
            self.ask_edit("remove", elements[int(position * len(elements))])

    def ask_type(self, position: float, word: str) -> None:
        """Type a word from left to right."""
        start = int(position * (len(read(self, "text")) + 1))
        for index, character in enumerate(word, start):
            self.ask_edit("insert", index, character)
        self.note("types", word=word, checked=True)

    def ask_delete_one(self, position: float) -> None:
        """Delete one character."""
        if text := read(self, "text"):
            self.ask_edit("delete", int(position * len(text)))

    def ask_fill(self, method: str, number: int) -> None:
        """Add many long elements or many characters, without recording each edit."""
        for index in range(number):
            args = [index, "."] if method == "insert" else [f"{self.name}{index:.>60}"]
            getattr(self, method)(*args)

    def ask_churn(self, prefix: str, number: int, *methods: str) -> None:
        """Call the methods on each of many elements, without recording the edits."""
        for index in range(number):
            for method in methods:
                getattr(self, method)(f"{prefix}.{index}")

    def ask_read(self, method: str) -> None:
        """Note what the device shows."""
        self.note("reads", checked=True, method=method, value=read(self, method))


class DeviceScript(Script):
    """The steps of the CRDT scripts, which delay and repeat messages unread."""

    sync = 0.0

    def begin(self, size: int = 2) -> None:
        """Start a new chain of devices."""
        self.reset()
        self.names = [f"d{number}" for number in range(1, size + 1)]
        replica = type("Replica", (self.solution.Replica, User), {})
        for index, name in enumerate(self.names):
            neighbours = self.names[:index][-1:] + self.names[index + 1 :][:1]
            self.sim.add(name, replica, neighbours=tuple(neighbours))

    def edit(self, device: str, method: str, *args: Any) -> None:
        """Make an edit, and check its effect on the device itself."""
        self.sim.faults.ask(device, "edit", [method, *args])
        self.wait(LATENCY)
        self.check(LocalEffect)

    def gossip(self) -> None:
        """Leave enough time for an edit to reach the other end of the chain."""
        self.wait(0.4 * len(self.names))

    def reconnect(self) -> None:
        """Repair the network, and let the devices gossip."""
        self.sim.faults.heal()
        self.stop_holding()
        self.gossip()

    def show_all(self, method: str) -> None:
        """Record what every device shows, for the picture of a failure."""
        for name in self.names:
            self.sim.faults.ask(name, "read", [method])
        self.wait(LATENCY)

    def require_shown(self, method: str, expected: Any, *devices: str) -> None:
        """Check what these devices show, or by default all."""
        self.show_all(method)
        for name in devices or self.names:
            actual = read(self.sim.node(name), method)
            require(
                actual == expected,
                f"{name} has {show(actual)} instead of {show(expected)}",
            )
