"""The lab's board: what the reader can do, and what the lab says about it."""

from __future__ import annotations

from copy import copy
from itertools import groupby
from math import inf
from typing import Literal, cast

from lessons.lab import (
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    refuse_unless,
)
from lessons.minimal.file_system import (
    CHUNK_SIZE,
    LEASE_DURATION,
    TIMEOUT,
    Apply,
    Chunk,
    ChunkServer,
    Data,
    FileClient,
    GetPrimary,
    Heartbeat,
    PushData,
    RaiseVersion,
    Read,
    Replica,
    Versions,
    Write,
)
from lessons.node import TimedOut
from lessons.storage.file_system.study.lab.view import FilePicture
from lessons.storage.file_system.study.minimal_scenarios import (
    PATH,
    SERVERS,
    as_text,
    cluster,
)
from lessons.trace import Sent

ServerName = Literal["c1", "c2", "c3", "c4"]
WORDS = (
    "bluebird",
    "starling",
    "redstart",
    "nuthatch",
    "kestrels",
    "lapwings",
    "pheasant",
)
#: Seconds after each action, in which a lease can expire unless it is very long.
SETTLE_TIME = min(LEASE_DURATION, 5.0) + 0.1
WRITE_TIMEOUT = SETTLE_TIME + 4 * TIMEOUT
#: The word for each message of a read or a write, and for those of a heartbeat.
TRANSFER_STEPS: dict[type, str] = {
    PushData: "push",
    GetPrimary: "ask",
    RaiseVersion: "new version",
    Chunk: "reply",
    Write: "write",
    Apply: "apply",
    Read: "read",
    Data: "data",
}
HEARTBEAT_STEPS: dict[type, str] = {Heartbeat: "heartbeat", Versions: "versions"}


class FileBoard(Board):
    """Runs the cluster until each of the reader's actions has taken effect."""

    def __init__(self, seed: int = 1, *, design: type = ChunkServer) -> None:
        self.sim = cluster(seed, design=design)
        self.sim.set_invariants(())  # The reader may continue after a stale read.
        self.sim.run(0.01)
        self.down: set[str] = set()
        self.cut: set[str] = set()
        self.replicas: dict[str, dict[int, Replica]] = {}
        expired = copy(cast(ChunkServer, self.sim.node("c1")))
        expired.lease_until = -inf
        self.uses_leases = not expired.is_current(1)
        self.acknowledged: dict[int, str] = {}
        self.unconfirmed: dict[int, set[str]] = {0: set(), 1: set()}  # Since then.
        self.writes = 0
        self.served_stale = False
        self.refused_current = False
        self.ask_write(0)
        self.ask_write(1)
        count = len(self.chunk(0).servers)
        self.caption = f"Alice has written two chunks, each to {count} of the servers."

    def chunk(self, index: int) -> Chunk:
        """Return the master's metadata for a chunk."""
        return cast(Chunk, self.sim.state["master"].chunks[f"{PATH}#{index}"])

    def stale(self, index: int) -> list[str]:
        """Return the servers whose replica of a chunk has an old version."""
        chunk = self.chunk(index)
        return [
            name
            for name, held in self.replicas.items()
            if chunk.handle in held and held[chunk.handle].version < chunk.version
        ]

    def status(self, name: str) -> tuple[str, str]:
        """Return the label of a chunkserver, and its tone."""
        if name in self.down:
            return "✕ crashed", "failed"
        if not self.uses_leases:
            return "running", ""
        server = cast(ChunkServer, self.sim.node(name))
        if server.monotonic < server.lease_until:
            return "has lease", ""
        return "no lease", "pending"

    def steps(self) -> list[tuple[str, list[Sent]]]:
        """Group the last action's messages. Of the acks, only a write's is kept."""
        sent = [it for it in self.sim.trace.only(Sent) if it.time >= self.began]
        names = HEARTBEAT_STEPS if self.subject else TRANSFER_STEPS
        if self.subject:
            first = [it.index for it in sent if it.node == self.subject][:1]
            sent = [it for it in sent if it.index in first or it.answers in first]
        writes = {it.index for it in sent if isinstance(it.message, Write)}

        def name(each: Sent) -> str:
            return (
                "ack" if each.answers in writes else names.get(type(each.message), "")
            )

        return [(word, [*group]) for word, group in groupby(filter(name, sent), name)]

    def _begin(self, subject: str = "") -> None:
        """Start an action. ``subject`` is a server whose heartbeat is to be drawn."""
        self.began = self.sim.now
        self.subject = subject
        self.last_read: tuple[int, str] | None = None

    def _settle(self) -> None:
        self.sim.run(self.sim.now + SETTLE_TIME)
        self.tone = "new"
        self._observe_replicas()

    def _observe_replicas(self) -> None:
        for name in SERVERS:
            if name not in self.down:
                self.replicas[name] = dict(self.sim.state[name].replicas)

    def ask_write(self, index: int = 0) -> None:
        """Let Alice overwrite a chunk with the next word."""
        refuse_unless(index in (0, 1), "index", index, "0 or 1")
        self._begin()
        word = WORDS[self.writes % len(WORDS)][:CHUNK_SIZE]
        self.writes += 1
        alice = cast(FileClient, self.sim.node("alice"))
        write = alice.write(PATH, index * CHUNK_SIZE, word.encode())
        try:
            self.sim.complete("alice", write, WRITE_TIMEOUT)
        except TimeoutError:
            self.unconfirmed[index].add(word)
            self.caption = (
                "Alice gives up. The write needs a new version, but the master hears "
                "from no current replica."
            )
        else:
            self.acknowledged[index] = word
            self.unconfirmed[index].clear()
            self._observe_replicas()
            chunk = self.chunk(index)
            self.caption = (
                f"“{word}” is acknowledged, because every replica of version "
                f"{chunk.version} has it: {', '.join(chunk.servers)}."
            )
            if stale := self.stale(index):
                self.caption += f" Left out, and so stale: {', '.join(stale)}."
        self._settle()

    def ask_power(self, server: ServerName = "c3") -> None:
        """Crash a chunkserver, or restart it."""
        self._begin(server)
        self.down ^= {server}
        if server in self.down:
            self.sim.faults.crash(server)
            self.caption = f"{server} crashes. No version changes until a write fails."
        else:
            self.sim.faults.restart(server)
            learns = "cannot learn" if server in self.cut else "learns"
            self.caption = (
                f"{server} restarts with the replicas on its disk, and {learns} the "
                "current versions from the master."
            )
        self._settle()

    def ask_link(self, server: ServerName = "c3") -> None:
        """Cut a chunkserver's link to the master, or repair it."""
        self._begin(server)
        self.cut ^= {server}
        self.sim.faults.heal()
        for name in sorted(self.cut):
            self.sim.faults.cut(name, "master")
        self.caption = f"Heartbeats from {server} can reach the master again."
        if server in self.down:
            state = "cut" if server in self.cut else "repaired"
            self.caption = f"The link to the master is {state}. {server} is still down."
        elif server in self.cut:
            effect = (
                "its lease expires" if self.uses_leases else "it learns no versions"
            )
            self.caption = (
                f"Heartbeats from {server} are lost, so {effect}. Clients and other "
                "servers can still reach it."
            )
        self._settle()

    def ask_read(self, server: ServerName = "c3", index: int = 0) -> None:
        """Let Bob read from one replica, as if he had cached its location."""
        refuse_unless(index in (0, 1), "index", index, "0 or 1")
        chunk = self.chunk(index)
        refuse_unless(
            chunk.handle in self.replicas[server], "server", server, "a replica"
        )
        self._begin()
        is_stale = server in self.stale(index)
        request = Read(chunk.handle, 0, CHUNK_SIZE)
        call = self.sim.node("bob").call(server, request, TIMEOUT)
        try:
            reply = self.sim.complete("bob", call)
        except TimedOut:
            self.refused_current |= not is_stale and server not in self.down
            self.last_read = (index, "")
            self.caption = f"Bob gets no answer, because {self._refusal(server)}."
            self.tone = "pending"
            return
        word = as_text(reply.data)
        self.last_read = (index, word)
        knows = "has not heard of" if is_stale else "has the current"
        self.caption = (
            f"Bob reads “{word}” from {server}, which {knows} version {chunk.version}."
        )
        is_stale |= word not in {self.acknowledged.get(index), *self.unconfirmed[index]}
        self.served_stale |= is_stale
        self.tone = "failed" if is_stale else "ok"

    def _refusal(self, server: str) -> str:
        if server in self.down:
            return f"{server} is down"
        if server in self.cut and self.uses_leases:
            return f"{server} has no lease, so its replica might be stale"
        return f"a heartbeat reply has told {server} that its replica is stale"

    def draw(self, stage: Stage) -> Picture:
        return self.picture(FilePicture(self, stage))

    def controls(self) -> list[Button | Slider]:
        return []

    def invariants(self) -> list[InvariantStatus]:
        description = "No read is served from a stale replica."
        return [InvariantStatus("NoStaleReads", description, not self.served_stale)]
