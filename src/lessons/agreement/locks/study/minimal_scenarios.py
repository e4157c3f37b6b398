"""Scenarios for the minimal lock, and the instrumentation that they need."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Any

from lessons.agreement.locks.study.minimal_invariants import LEASING, NoStaleWrites
from lessons.check import invariant, log_uniform, with_mixin
from lessons.check.observing import request_in_hand, visible_writes
from lessons.check.sweeps.early_sends import last_messages
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.minimal.locks import (
    Document,
    Lease,
    LeaseClient,
    LockServer,
    Read,
    Storage,
    Write,
)
from lessons.node import Node, TimedOut
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    Uniform,
    observer,
    script,
)

TTL = LockServer().ttl
BUSY_PERIOD = 10.0  # Seconds.
STEADY = Link(Constant(0.02))
PAUSED_HOLDER = (
    "0.05 alice acquire; 0.4 pause alice; 0.45 alice write Alice; 1.15 bob acquire; "
    "1.35 bob write Bob; 1.8 resume alice"
)
INTERLEAVED_UPDATES = (
    "0.05 alice acquire; 0.1 alice write 5; 0.2 alice read; 0.3 pause alice; "
    "1.15 bob acquire; 1.2 bob read; 1.3 resume alice; 1.35 alice write 6; "
    "1.45 bob write 6"
)
RESTART_WHILE_FREE = (
    "0.05 alice acquire; 0.15 alice release; 0.2 restart lock; 0.3 bob acquire"
)
SERVER_RESTART = "0.05 alice acquire; 0.2 restart lock; 0.3 bob acquire"


@observer
class WatchedServer(LockServer):
    """Shows the holder and the token."""

    watched = ("holder", "token")


@observer
class WatchedStorage(Storage):
    """Shows the document, and the outcome of the latest request."""

    watched = ("value", "highest", "served", "last_rejected", "overwritten")
    served: tuple[str, str, int] | None = None  # The client, operation and token.
    last_rejected: int | None = None
    overwritten = ""

    def start(self) -> None:
        super().start()
        self._last_value = self.value

    def reply(self, message: Any) -> None:
        """Record whether a read or a write was accepted."""
        sender, request = request_in_hand(self)
        if isinstance(request, Write):
            self.overwritten, self._last_value = self._last_value, self.value
        if isinstance(request, Read | Write):
            if isinstance(message, Document):
                operation = "write" if isinstance(request, Write) else "read"
                self.served = (sender, operation, request.token)
                self.last_rejected = None
            else:
                self.last_rejected = request.token
        super().reply(message)


@observer
class WatchedClient(LeaseClient):
    """Acts on request. It uses its last token without checking the deadline.

    ``working`` is that token, until the client releases it or storage rejects it.
    """

    watched = ("working",)
    working: int | None = None
    lease: Lease | None = None

    async def acquire(self, *args: Any, **options: Any) -> Lease | None:
        """Try to acquire the lock, and record the lease."""
        lease = await super().acquire(*args, **options)
        if lease is not None:
            self.lease = lease
            self.working = lease.token
        return lease

    def release(self, *args: Any, **options: Any) -> None:
        """Release the lock, and record that the work is over."""
        super().release(*args, **options)
        self.working = None

    async def ask_acquire(self) -> None:
        """Try to acquire the lock."""
        operation = self.begin("acquire")
        lease = await self.acquire()
        if lease is None:
            operation.fail("not granted")
            return
        operation.ok(f"token {lease.token}")

    async def ask_release(self) -> None:
        """Release the lock."""
        if self.lease is not None:
            self.release(self.lease)

    async def ask_write(self, text: str = "") -> None:
        """Write the document with the most recent token."""
        if self.lease is not None:
            value = str(text) or self.name.title()
            await self.access(Write(self.lease.token, value), "write", value)

    async def ask_read(self) -> None:
        """Read the document with the most recent token."""
        if self.lease is not None:
            await self.access(Read(self.lease.token), "read")

    async def access(self, request: Read | Write, name: str, *args: str) -> None:
        """Send a request to storage, and record it in the history."""
        operation = self.begin(name, *args)
        try:
            reply = await self.call("storage", request, 0.3)
        except TimedOut:
            operation.unknown("timeout")
            return
        if isinstance(reply, Document):
            operation.ok(reply.value if name == "read" else "accepted")
        else:
            operation.fail("rejected")
            if self.working == request.token:
                self.working = None


class BusyClient(WatchedClient):
    """Competes for the lock, and updates the document whenever it wins."""

    async def session(self) -> None:
        """Acquire, use the document and release, until the busy period ends."""
        while self.now < BUSY_PERIOD:
            await self.sleep(self.rng.uniform(0.05, 0.5))
            await self.ask_acquire()
            if self.working is not None:
                await self.rng.choice((self.ask_read, self.ask_write))()
                await self.sleep(self.rng.uniform(0.0, 1.0))
                if self.rng.random() < 0.3:
                    await self.ask_read()
                await self.ask_write()
                await self.ask_release()


def cluster(
    *designs: type[Node],
    seed: int | str = 1,
    network: Link = STEADY,
    ttl: float = TTL,
    client: type[WatchedClient] = WatchedClient,
) -> Simulation:
    """Build the nodes lock, storage, alice and bob.

    Each of ``designs`` replaces the class of ``minimal`` from which it is derived.
    """

    def choose(base: type[Node], mixin: type[Node]) -> type[Node]:
        kind = next((each for each in designs if issubclass(each, base)), base)
        return with_mixin(kind, mixin)

    disk = DiskModel(keep=0.0)  # A crash loses everything that was not synced.
    sim = Simulation(seed, network=network, disk=disk, invariants=LEASING)
    sim.add("lock", choose(LockServer, WatchedServer), ttl=ttl)
    sim.add("storage", choose(Storage, WatchedStorage))
    sim.add(["alice", "bob"], choose(LeaseClient, client), server="lock")
    return sim


def scripted_run(actions: str, *designs: type[Node]) -> Simulation:
    """Build a cluster that follows a script. Messages take 20 ms."""
    sim = cluster(*designs)
    sim.apply(script(actions))
    return sim


def paused_holder(design: type[Node] = Storage) -> Simulation:
    """Alice pauses just before her write, and resumes after Bob has written."""
    sim = scripted_run(PAUSED_HOLDER, design)
    sim.set_invariants([NoStaleWrites])
    return sim


def slow_clock(design: type[Node] = LeaseClient) -> Simulation:
    """Alice, whose clock is 8% slow, acquires the lock and is then cut off."""
    sim = scripted_run("0.05 alice acquire; 0.2 isolate alice", design)
    sim.at(0.01).drift_clock("alice", 0.92)
    return sim


def busy_lock(seed: int, design: type[Node] = Storage) -> Simulation:
    """Two clients compete under pauses, crashes, loss and clock drift."""
    network = Link(Uniform(0.001, 0.04), loss=0.05, duplicate=0.05)
    sim = cluster(design, seed=seed, network=network, client=BusyClient)
    rng = sim.world.rng_for("faults")
    for name in sim.kinds:
        sim.at(0.0).drift_clock(name, rng.choice((0.95, 1.05)))
    crashes = Nemesis(("crash",), every=1.0, duration=0.1)
    pauses = Nemesis(("pause",), every=2.0, duration=1.8)
    end = min(BUSY_PERIOD, 2.0 + seed / 2)  # The first seeds fail early, if at all.
    sim.apply(crashes.plan(rng, tuple(sim.kinds), 0.0, end))
    sim.apply(pauses.plan(rng, ("alice", "bob"), 0.0, end))
    for _ in range(5):
        sim.at(rng.uniform(0.5, end)).replay_messages(8)
    return sim


def random_steps(seed: int) -> Simulation:
    """Clients use their latest tokens in any order, between restarts and outages.

    The TTL may be as short as a few round trips, so that messages often race with the
    end of a lease.
    """
    rng = Random(seed)
    ttl = TTL * log_uniform(rng, 0.08, 1.0)
    if seed % 8 == 7:  # It may also be far longer than the default.
        ttl *= 30
    network = Link(Uniform(0.001, rng.choice((0.01, 0.07))))
    sim = cluster(seed=seed, network=network, ttl=ttl)
    for name in ("alice", "bob"):
        sim.at(0.0).drift_clock(name, rng.choice((0.905, 0.905, 1.1)))
    time = 0.01
    for turn in range(rng.randint(2, 12)):
        holder = rng.choice(("alice", "bob"))
        sim.at(time).ask(holder, "acquire")
        for step in range(rng.randint(1, 6)):
            time += rng.uniform(0.02, 0.15)
            plan_step(sim, rng, time, f"{turn}.{step}")
        time += 0.05
        if rng.random() < 0.5:
            sim.at(time).ask(holder, "release")
        else:
            sim.at(time).pause(holder)
            time += ttl * rng.choice((rng.uniform(0.5, 1), log_uniform(rng, 1, 100)))
            sim.at(time).resume(holder)
        time += 0.05
        if rng.random() < 0.3:
            sim.at(time).ask(holder, "release")
    return sim


def plan_step(sim: Simulation, rng: Random, time: float, text: str) -> None:
    """Plan one request to storage, or one brief fault."""
    client = rng.choice(("alice", "bob"))
    match rng.choice(("write", "write", "write", "read", "read", "replay", "clock")):
        case "write":
            sim.at(time).ask(client, "write", [text])
        case "read":
            sim.at(time).ask(client, "read")
        case "replay":
            sim.at(time).replay_messages(4, "lock")
        case "clock":  # Only the time of day jumps.
            sim.at(time).step_clock(rng.choice((client, "lock")), rng.uniform(-2, 2))
    if rng.random() < 0.3:
        sim.at(time).restart(rng.choice(("lock", "storage", "storage")))


@invariant("A read returns the latest write that storage has accepted.")
def ReadsMatchWrites(sim: Simulation) -> Iterator[str]:
    """Allow any write that no other one is known to have replaced."""
    finish_plan(sim)
    history = sim.history()
    writes = [op for op in history if op.name == "write" and op.outcome != "fail"]
    for read in history:
        if read.name == "read" and read.outcome == "ok":
            visible = visible_writes(writes, read)
            if read.value not in [op.args[0] if op else "" for op in visible]:
                name = read.client.title()
                yield f"{name} reads “{read.value}”, which is not the latest write"


@invariant("Storage remembers the token of every request that it has accepted.")
def FencesSurviveRestart(sim: Simulation) -> Iterator[str]:
    """Otherwise, it would again accept the writes of an earlier holder."""
    for _, request, recovered in last_messages(sim, Document):
        if recovered["highest"] < request.token:
            yield (
                f"storage accepts token {request.token}, but restarts with "
                f"{recovered['highest']} as its highest token"
            )


def acquires(sim: Simulation, name: str) -> bool:
    """Let a client keep asking for the lock, and return whether it gets it."""

    def attempt() -> bool:
        sim.faults.ask(name, "acquire")
        return sim.state[name].working is not None

    return eventually(sim, attempt, within=5 + 5 * TTL, every=0.1 + TTL / 10)


def LockIsHandedOver(sim: Simulation) -> Iterator[str]:
    """A client can keep and use the lock, and another gets it after a crash."""
    sim.faults.set_link(loss=0.0)
    if not acquires(sim, "alice"):
        yield "Alice cannot acquire the lock"
        return
    sim.run(sim.now + 2 * TTL)
    alice: Any = sim.node("alice")
    if not alice.holds(alice.lease):
        yield "Alice loses her lease, although nothing fails"
        return
    start = sim.now
    for operation in ("write", "write", "read", "read", "write"):
        sim.faults.ask("alice", operation)
        sim.run(sim.now + 0.1)
    for each in sim.trace.history():
        if each.called >= start and each.outcome != "ok":
            yield f"Alice's {each.name} does not succeed, although she holds the lock"
    sim.faults.crash("alice")
    if sim.world.rng_for("handover").random() < 0.5:
        sim.faults.restart("lock")
    if not acquires(sim, "bob"):
        yield "Bob cannot acquire the lock after Alice has crashed"
