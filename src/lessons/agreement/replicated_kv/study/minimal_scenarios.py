"""Scripted and randomised runs of the minimal store."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from random import Random
from typing import ClassVar, cast

from lessons.agreement.replicated_kv.study.checks.invariants import (
    ExactlyOnce,
    SameState,
)
from lessons.agreement.replicated_kv.study.minimal_invariants import Linearizable
from lessons.check import (
    Sweep,
    input_sweep,
    invariant,
    log_uniform,
    variant,
    with_mixin,
)
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.minimal.replicated_kv import (
    Command,
    KVClient,
    KVServer,
    OutcomeUnknown,
    Result,
    Store,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    LogNormal,
    Nemesis,
    Simulation,
    observer,
)

SERVERS = ("n1", "n2", "n3")
INVARIANTS = (ExactlyOnce, SameState)
NEVER = 60.0  # An election timeout longer than any scripted run, in seconds.


@observer
class WatchedServer(KVServer):
    """Exposes the fields that the invariants and the pictures read."""

    watched: ClassVar[tuple[str, ...]] = ("effects", "last_applied", "digest")
    watched += ("role", "commands", "contents", "session_table")

    def __init__(self, election_timeout: tuple[float, float] | None = None) -> None:
        super().__init__()
        self.election_timeout = election_timeout or self.election_timeout

    def start(self) -> None:
        self.effects: tuple[tuple[int, str, int], ...] = ()
        super().start()
        vars(self.store)["execute"] = partial(self.record, self.store.execute)

    def record(self, execute: Callable[[Command], Result], command: Command) -> Result:
        """Execute a request, and note the log index at which that happened."""
        self.effects += ((self.last_applied, command.session, command.sequence),)
        return execute(command)

    @property
    def digest(self) -> str:
        """The whole state machine, as text."""
        return repr((self.store.data, self.sessions))

    @property
    def commands(self) -> tuple[tuple[int, str], ...]:
        """The index and command of each log entry, except for no-ops."""
        entries = enumerate(self.log)
        return tuple((index, each.command) for index, each in entries if each.command)

    @property
    def contents(self) -> tuple[tuple[str, str], ...]:
        """The keys and their values."""
        return tuple(self.store.data.items())

    @property
    def session_table(self) -> tuple[str, ...]:
        """A line for each session."""
        return tuple(
            f"{name} #{session.sequence} → {session.result}"
            for name, session in self.sessions.items()
        )


class ScriptedClient(KVClient):
    """Performs the operations that a scenario asks for."""

    is_busy = False
    last_read: Result = None

    async def ask_execute(self, operation: str, args: list[str | None]) -> None:
        """Perform one operation, whose outcome goes into the history."""
        while self.is_busy:  # A session allows only one request at a time.
            await self.sleep(0.01)
        self.is_busy = True
        with suppress(OutcomeUnknown):
            result = await self.execute(operation, *args)
            if operation == "get":
                self.last_read = result
        self.is_busy = False


class RandomClient(ScriptedClient):
    """Performs random operations on two keys, and sometimes gives up early."""

    watched = ("has_finished",)
    has_finished = False
    mix: tuple[str, ...] = ("get", "get", "put", "append", "cas")

    def __init__(self, servers: tuple[str, ...], operations: int = 6) -> None:
        super().__init__(servers)
        self.planned_operations = operations

    async def session(self) -> None:
        """Perform the operations, and then read until a read succeeds."""
        for number in range(self.planned_operations):
            await self.sleep(0.1 * self.rng.random())
            self.max_attempts = self.rng.choice((2, KVClient.max_attempts))
            value = f"{self.name[0]}{number}" if self.rng.random() < 0.85 else ""
            key = self.rng.choice("xxxy")
            operation = self.rng.choice(self.mix)
            expected = None if self.last_read is None else str(self.last_read)
            others = {"get": [], "cas": [expected, value]}
            await self.ask_execute(operation, [key, *others.get(operation, [value])])
        self.max_attempts = KVClient.max_attempts
        pause = 0.05
        while not self.has_finished:
            await self.sleep(pause)
            pause *= 2  # Every failed attempt lengthens the log.
            with suppress(OutcomeUnknown):
                await self.execute("get", "x")
                self.has_finished = True


def scripted(design: type[KVServer], n2_timeout: float = NEVER) -> Simulation:
    """Build three servers, of which n1 is elected first. A message takes 10 ms."""
    sim = Simulation(
        1,
        network=Link(Constant(0.010)),
        disk=DiskModel(sync=0.001, keep=0.0),
        invariants=INVARIANTS,
    )
    server_class = with_mixin(design, WatchedServer)
    for name, timeout in zip(SERVERS, (0.1, n2_timeout, NEVER), strict=True):
        sim.add(name, server_class, election_timeout=(timeout, timeout))
    return sim


def lost_response(design: type[KVServer]) -> Simulation:
    """Alice appends eggs and then milk. The second response is lost."""
    sim = scripted(design)
    sim.add("alice", ScriptedClient, servers=("n1",))
    sim.at(0.16).ask("alice", "execute", ["append", ["list", "eggs "]])
    sim.at(0.24).ask("alice", "execute", ["append", ["list", "milk "]])
    sim.at(0.275).cut("n1", "alice")
    sim.at(0.30).heal()
    return sim


def failover(design: type[KVServer], operation: str, *args: str | None) -> Simulation:
    """n1 executes Alice's operation, but its response is lost and it crashes."""
    sim = scripted(design, n2_timeout=0.15)
    sim.add("alice", ScriptedClient, servers=SERVERS)
    sim.at(0.20).ask("alice", "execute", [operation, list(args)])
    sim.at(0.235).cut("n1", "alice")
    sim.at(0.27).crash("n1")
    sim.at(0.27).heal()
    return sim


def deposed_leader(design: type[KVServer]) -> Simulation:
    """Bob writes at the new leader, n2. Alice then reads at the old leader, n1."""
    sim = scripted(design, n2_timeout=0.15)
    sim.add("alice", ScriptedClient, servers=SERVERS)
    sim.add("bob", ScriptedClient, servers=("n2", "n3", "n1"))
    sim.at(0.16).ask("alice", "execute", ["put", ["x", "1"]])
    sim.at(0.22).bridge("alice", ["n1"], ["n2", "n3"])
    sim.at(0.45).ask("bob", "execute", ["put", ["x", "2"]])
    sim.at(0.55).ask("alice", "execute", ["get", ["x"]])
    return sim


def with_faults(seed: int, design: type[KVServer] = KVServer) -> Simulation:
    """Build three or four servers and two random clients, with a second of faults.

    Alice also restarts, old requests arrive again, and one server finally stays down.
    """
    rng = Random(seed)
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.005, 0.8), loss=0.05, duplicate=0.05),
        disk=DiskModel(sync=0.001, keep=0.5),
        invariants=INVARIANTS,
    )
    servers = (*SERVERS, "n4")[: rng.choice((3, 3, 4))]
    sim.add(servers, with_mixin(design, WatchedServer))
    for name in ("alice", "bob"):
        order = tuple(rng.sample(servers, len(servers)))
        sim.add(name, RandomClient, servers=order)
    outage = log_uniform(rng, 0.15, 0.7)
    sim.inject_random_faults(Nemesis(every=outage / 2, duration=outage), 1.0)
    sim.at(rng.uniform(0.4, 1.0)).restart("alice")
    sim.at(rng.uniform(0.6, 1.0)).replay_messages(30)
    sim.at(1.05).crash(rng.choice(servers))
    if seed % 3 == 2:  # Her third session must differ from her second.
        sim.at(rng.uniform(0.3, 1.0)).restart("alice")
    return sim


def isolated_leader(seed: int) -> Simulation:
    """Clients can still reach a leader that the others replace. Carol only reads."""
    rng = Random(seed)
    sim = Simulation(seed, network=Link(LogNormal(0.004, 0.5)), invariants=INVARIANTS)
    servers = (*SERVERS, "n4", "n5")[: rng.choice((3, 3, 4, 5))]
    sim.add("n1", WatchedServer, election_timeout=(0.08, 0.12))
    sim.add(servers[1:], WatchedServer)
    sim.add("bob", RandomClient, servers=servers, operations=10)
    reader = variant(RandomClient, mix=("get",))
    sim.add("carol", reader, servers=servers, operations=14)
    start = rng.uniform(0.15, 0.3)
    minority = rng.randint(1, (len(servers) - 1) // 2)
    sim.at(start).bridge("carol", servers[:minority], servers[minority:])
    sim.at(start + log_uniform(rng, 0.3, 0.8)).heal()
    return sim


def many_sessions(seed: int) -> Simulation:
    """Clients come and go, and old requests return after up to an hour's silence.

    A cluster of one server makes long histories cheap.
    """
    rng = Random(seed)
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.005, 0.8), loss=0.15),
        disk=DiskModel(keep=0.0),
        invariants=INVARIANTS,
    )
    sim.add("n1", WatchedServer)
    clients = ("alice", "bob", "carol")[: rng.randint(1, 3)]
    operations = round(log_uniform(rng, 2, 14))
    sim.add(clients, RandomClient, servers=("n1",), operations=operations)
    for _ in range(rng.randint(0, 24 // operations)):
        sim.at(rng.uniform(0.3, 1.8)).restart(rng.choice(clients))
    if rng.random() < 0.5:
        sim.at(rng.uniform(0.5, 1.8)).restart("n1")
    later = 2.0 + log_uniform(rng, 0.1, 3600.0)
    for name in sim.kinds:
        sim.at(2.0).pause(name)
        sim.at(later).resume(name)
    sim.at(later + 0.2).replay_messages(15, "n1")
    return sim


@invariant("Even an invalid command has a result, which is the same on every server.")
def SameResults(rng: Random) -> Iterator[str]:
    """Give two stores the same commands, many of which are malformed."""
    one, other = Store(), Store()
    for _ in range(20):
        operation = rng.choice(("get", "put", "append", "cas", "unknown"))
        command = Command(operation, rng.choices(("x", "", None), k=rng.randint(0, 3)))
        if (first := one.execute(command)) != (second := other.execute(command)):
            yield f"{command} returns {first!r} here, and {second!r} elsewhere"


@invariant("A lone client's calls return what a single copy of the store would.")
def CallersGetResults(rng: Random) -> Iterator[str]:
    """Judge the returned values, because the client records its own history."""
    sim = Simulation(rng.getrandbits(32), network=Link(Constant(0.001)))
    sim.add("n1", KVServer)
    sim.add("alice", KVClient, servers=("n1",))
    sim.run(2.0)
    client = cast(KVClient, sim.node("alice"))
    refusal = Store().execute(Command("unknown", []))
    expected = ""
    for operation in ("put", *rng.choices(("put", "append"), k=2)):
        value = rng.choice("abc")
        expected = value if operation == "put" else expected + value
        try:
            written = sim.complete("alice", client.execute(operation, "x", value))
            read = sim.complete("alice", client.execute("get", "x"))
        except OutcomeUnknown:  # Giving up is a lack of progress, and not an error.
            raise TimeoutError("Alice gives up") from None
        if read != expected:
            yield f"get(x) returns {read!r} instead of {expected!r}"
        if refusal is not None and written == refusal:
            yield f"{operation}(x, {value}) takes effect, but returns {written!r}"


def AllOperationsComplete(sim: Simulation) -> Iterator[str]:
    """While a majority can communicate, all clients complete their final read."""
    finish_plan(sim)

    def waiting() -> list[str]:
        clients = sim.state.watching("has_finished")
        return [client.name.title() for client in clients if not client.has_finished]

    if not eventually(sim, lambda: not waiting(), within=15.0, every=0.2):
        yield f"{waiting()[0]} is still trying"


MINIMAL_SWEEP = Sweep(
    with_faults,
    until=1.1,
    final_checks=(AllOperationsComplete, Linearizable),
    aimed=True,
    asynchronous=True,
)
SESSIONS_SWEEP = Sweep(many_sessions, 2.0, (AllOperationsComplete, Linearizable))
LEADERS_SWEEP = Sweep(isolated_leader, 1.1, (AllOperationsComplete, Linearizable))
COMMANDS_SWEEP = input_sweep(SameResults, CallersGetResults)
