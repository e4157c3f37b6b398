"""Test one node by playing its peers, one message at a time."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, cast

from lessons.node import Future, Node
from lessons.sim import Constant, DiskModel, Link, Simulation

DELAY = 0.001  # Seconds for each message.


def cut_power(sim: Simulation, name: str, keep: str | None = None) -> None:
    """Restart a node, which loses its unsynced writes.

    Args:
        sim: The simulation.
        name: The node.
        keep: Changes to keys or files whose names begin with this survive.
    """
    fates = [
        "kept" if keep is not None and target.startswith(keep) else "lost"
        for _, (target, *_) in sim.world.machines[name].disk.in_doubt()
    ]
    sim.faults.crash(name, fates)
    sim.faults.restart(name)


class _HandlesEverything(type(Node)):  # type: ignore[misc]
    """Gives a class a handler for every type of message."""

    def __getattr__(cls, name: str) -> Any:
        if not name.startswith("on_"):
            raise AttributeError(name)
        setattr(cls, name, cls.hold)
        return cls.hold


class Peer(Node, metaclass=_HandlesEverything):
    """Keeps each message that it receives, until the test supplies a reply."""

    def start(self) -> None:
        self.inbox: list[tuple[Any, Future[Any]]] = []

    async def hold(self, sender: str, message: Any) -> None:
        reply: Future[Any] = Future()
        self.inbox.append((message, reply))
        self.reply(await reply)


class Scripted:
    """One real node, whose peers do only what the test tells them to."""

    def __init__(
        self,
        kind: type[Node],
        peers: Iterable[str] = ("alice",),
        name: str = "n1",
        disk: DiskModel | None = None,
        **parameters: Any,
    ) -> None:
        self.name = name
        self.sim = Simulation(1, network=Link(Constant(DELAY)), disk=disk)
        self.sim.add(peers, Peer)
        self.sim.add(name, kind, **parameters)
        self.wait()

    @property
    def node(self) -> Any:
        """The node under test."""
        return self.sim.node(self.name)

    def wait(self, seconds: float = 3.5 * DELAY) -> None:
        """Let time pass: by default, enough for a round trip."""
        self.sim.run(self.sim.now + seconds)

    def spawn(self, coroutine: Any) -> list[Any]:
        """Start a coroutine on the node, and return a list that gets its result."""
        results = []

        async def run() -> None:
            results.append(await coroutine)

        self.node.spawn(run())
        self.wait()
        return results

    def send(self, message: Any, sender: str = "alice") -> Any:
        """Send a message to the node, and return its immediate reply, if any."""
        before = len(self.received(sender))
        self.sim.node(sender).send(self.name, message)
        self.wait()
        return next(iter(self.received(sender)[before:]), None)

    def received(self, peer: str, kind: type = object) -> list[Any]:
        """Return all the messages of a type that a peer has received."""
        inbox = cast(Peer, self.sim.node(peer)).inbox
        return [message for message, _ in inbox if isinstance(message, kind)]

    def answer(self, peer: str, kind: type, reply: Any) -> None:
        """Reply to the latest message of a type that a peer has received."""
        node = cast(Peer, self.sim.node(peer))
        futures = [future for each, future in node.inbox if isinstance(each, kind)]
        node.after(0.0, futures[-1].set, reply)
        self.wait()

    def expect(self, peer: str, kind: type) -> Any:
        """Wait for a peer to receive another message of a type, and return it."""
        before = len(self.received(peer, kind))
        deadline = self.sim.now + 10.0
        while len(self.received(peer, kind)) == before:
            assert self.sim.now < deadline, f"{peer} receives no {kind.__name__}"
            self.wait()
        return self.received(peer, kind)[-1]

    def cut_power(self, keep: str | None = None) -> None:
        """Restart the node. See the function of the same name."""
        cut_power(self.sim, self.name, keep)
        self.wait()
