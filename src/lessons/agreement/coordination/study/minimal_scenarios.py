"""Scripted and randomised runs of the minimal service.

The nodes expose the same fields as those of the full package, so that the same
invariants check both.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Iterator
from contextlib import suppress
from itertools import pairwise
from random import Random
from typing import Any, ClassVar

from lessons.agreement.coordination.study.checks import invariants
from lessons.agreement.coordination.study.checks.invariants import TreeState
from lessons.check import Succeeds, Sweep, invariant, log_uniform, with_mixin
from lessons.minimal import coordination as minimal
from lessons.minimal.coordination import Session, SessionLost
from lessons.node import Client
from lessons.sim import (
    Constant,
    Link,
    LogNormal,
    Nemesis,
    Network,
    Simulation,
    State,
    observer,
    script,
)
from lessons.sim.world import World

INVARIANTS = (
    invariants.TotalOrder,
    invariants.EphemeralCleanup,
    invariants.ReadYourWrites,
    invariants.MonotonicReads,
    invariants.NotificationOrder,
    invariants.AtomicConfig,
    invariants.OneLeader,
)
#: A replacement for the session or for the election recipe.
Design = type[Session] | Callable[[Session], Awaitable[int]]
USERS = ("publisher", "alice", "bob")


@observer
class Audited(minimal.Server):
    """Exposes a server's tree."""

    watched: ClassVar[tuple[str, ...]] = ("grown",)

    @property
    def grown(self) -> TreeState:
        """The current state of the tree."""
        tree = self.tree
        nodes = tuple(
            (path, znode.data, znode.owner) for path, znode in tree.znodes.items()
        )
        owners = {0, *tree.sessions}
        orphans = ", ".join(path for path, _, owner in nodes if owner not in owners)
        return TreeState(tree.zxid, nodes, "", orphans, tuple(tree.modified.items()))


@observer
class Recorded(Session):
    """Records what a session has written, seen and watched."""

    wrote = given = 0
    values: tuple[tuple[str, str], ...] = ()
    watched_since: tuple[tuple[str, int], ...] = ()

    async def write(
        self, operation: str, path: str = "", data: str = "", **flags: bool
    ) -> minimal.Result:
        """Write, and record the zxid."""
        result = await super().write(operation, path, data, **flags)
        self.wrote = self.given = self.last_zxid
        return result

    async def read(
        self, operation: str, path: str = "", watch: bool = False
    ) -> minimal.Result:
        """Read, and record the zxid, the value and the watch."""
        result = await super().read(operation, path, watch)
        self.given = self.last_zxid
        if path == minimal.READY:
            self.values = ()
        elif path.startswith("/config/"):
            self.values += ((path, str(result)),)
        if watch:
            since = dict(self.watched_since) | {path: self.last_zxid}
            self.watched_since = tuple(since.items())
        return result


class User(Client):
    """Performs the operations that a scenario asks for, reading from n2."""

    watched: ClassVar[tuple[str, ...]] = (
        *("wrote", "given", "waits", "settings", "leads"),
        *("watching", "session_id", "values", "queue"),
    )
    servers: ClassVar[tuple[str, ...]] = ("n2", "n3", "n1")

    def __init__(self, design: Design = Session) -> None:
        self.design = design if isinstance(design, type) else Session
        self.elect = minimal.acquire_leadership if isinstance(design, type) else design

    def start(self) -> None:
        self.reset()
        super().start()

    def reset(self) -> None:
        """Prepare a new session."""
        kind: Any = with_mixin(self.design, Recorded)
        self.current: Recorded = kind(self, "n1", self.servers)
        self.settings: str | None = None
        self.epoch = 0

    wrote = property(lambda self: self.current.wrote)
    given = property(lambda self: self.current.given)
    values = property(lambda self: self.current.values)
    session_id = property(lambda self: self.current.id)
    watching = property(lambda self: tuple(sorted(self.current.watches)))
    queue = property(lambda self: getattr(self.current, "queue", ()))

    @property
    def waits(self) -> tuple[tuple[str, int], ...]:
        """The path and zxid of each watch that has not fired."""
        watches = self.current.watched_since
        return tuple((path, zxid) for path, zxid in watches if path in self.watching)

    @property
    def leads(self) -> int | None:
        """Our epoch, while our session is certainly alive."""
        return self.epoch if self.epoch and self.current.alive else None

    async def open_session(self) -> None:
        """Open a new session."""
        self.reset()
        await self.current.open()

    async def ask_publish(self, value: int) -> None:
        """Give both settings the same new value."""
        await minimal.publish(self.current, {"a": f"v{value}", "b": f"v{value}"})

    async def ask_start(self) -> None:
        """Read the configuration."""
        values = await minimal.read_config(self.current, ["a", "b"])
        self.settings = ", ".join(map(str, values))

    async def ask_lead(self) -> None:
        """Wait for leadership."""
        self.epoch = await self.elect(self.current)
        self.spawn(self.wake_at_deadline(self.current))

    async def wake_at_deadline(self, session: Session) -> None:
        """Cause an event when the session ends, so that ``leads`` is recorded again."""
        while session.alive:
            await self.sleep(session.deadline - self.monotonic + 0.001)


class ScriptedUser(User):
    """Has two further requests for scripts, whose runs have no n3."""

    servers = ("n2", "n1")

    async def ask_open(self) -> None:
        """Open a new session."""
        await self.open_session()

    async def ask_update(self, value: object) -> None:
        """Write one setting and read it back."""
        await self.current.write("set", "/config/a", f"v{value}")
        await self.current.read("get", "/config/a")


class RandomUser(User):
    """Campaigns, and publishes or reads. It starts again if it loses its session."""

    done = False

    async def session(self) -> None:
        """Repeat the work until it succeeds within one session."""
        while not self.done:
            with suppress(SessionLost):
                await self.open_session()
                if self.name == "publisher":
                    # A write of our previous session may still be on its way. We are
                    # elected only once that session has ended, which voids the write.
                    await self.ask_lead()
                for version in range(3):
                    if self.name == "publisher":
                        await self.ask_publish(version)
                    else:
                        await self.ask_start()
                    await self.sleep(0.05 * self.rng.random())
                if self.name != "publisher":
                    await self.ask_lead()
                await self.sleep(0.4 * self.rng.random())
                await self.current.close()
                self.done = True


def add_servers(sim: Simulation, followers: Iterable[str] = ("n2", "n3")) -> None:
    """Add the leader, n1, and its followers."""
    sim.add("n1", with_mixin(minimal.Leader, Audited))
    sim.add(list(followers), with_mixin(minimal.Follower, Audited), leader="n1")


def scripted(
    design: Design,
    users: Iterable[str],
    steps: str,
    checks: Any = INVARIANTS,
    slow: Iterable[tuple[str, str]] = (),
) -> Simulation:
    """Build a run in which each user opens a session, and messages take 10 ms.

    Messages between the (sender, receiver) pairs in ``slow`` take 55 ms.
    """
    links = dict.fromkeys(slow, Link(Constant(0.055)))
    network = Network(Link(Constant(0.010)), links)
    sim = Simulation(1, network=network, invariants=checks)
    add_servers(sim, ["n2"])
    for user in users:
        sim.add(user, ScriptedUser, design=design)
        sim.at(0.001).ask(user, "open")
    sim.apply(script(steps))
    return sim


def config_update(design: type[Session]) -> Simulation:
    """Alice reads two settings over a slow link while the publisher changes them."""
    steps = "0.03 publisher publish 1; 0.3 alice start; 0.39 publisher publish 2"
    checks = [invariants.AtomicConfig]
    return scripted(design, ("publisher", "alice"), steps, checks, [("alice", "n2")])


def read_after_write(design: type[Session]) -> Simulation:
    """Alice writes at the leader and reads at a follower that lags behind."""
    steps = "0.03 alice publish 1; 0.3 alice update 2"
    return scripted(design, ["alice"], steps, slow=[("n1", "n2")])


def election(design: Design = Session) -> Simulation:
    """Three candidates queue. The second crashes, and later the first."""
    steps = (
        "0.05 alice lead; 0.15 bob lead; 0.25 carol lead; 0.5 crash bob; "
        "1.7 crash alice"
    )
    return scripted(design, ("alice", "bob", "carol"), steps)


def isolated_leader(design: type[Session]) -> Simulation:
    """Alice leads and is cut off, while Bob waits behind her."""
    steps = "0.05 alice lead; 0.15 bob lead; 0.3 isolate alice"
    return scripted(design, ("alice", "bob"), steps)


def with_faults(seed: int, design: type[Session] = Session) -> Simulation:
    """Build a run with crashes, pauses, partitions and message loss."""
    network = Link(LogNormal(0.005, 0.8), loss=0.01)
    sim = Simulation(seed, network=network, invariants=INVARIANTS)
    add_servers(sim)
    rng = Random(seed)
    sim.add(USERS, RandomUser, design=design)
    kinds = ("crash", "pause", "partition", "one_way")
    faults = Nemesis(kinds, every=0.3, duration=log_uniform(rng, 0.03, 1.0))
    sim.inject_random_faults(faults, 1.0)
    begin = rng.random()
    sim.at(begin).isolate(rng.choice(USERS))
    sim.at(begin + 1.5 * rng.random()).heal()
    return sim


def AllClientsFinish(sim: Simulation) -> str | None:
    """After the last fault, every client finishes its work and leads once."""
    while sim.violation is None:
        users: list[Any] = [sim.node(name) for name in USERS]
        waiting = [user.name for user in users if not user.done]
        if not waiting:
            break
        if sim.now > 30.0:
            return f"{', '.join(waiting)} did not finish"
        sim.run(sim.now + 0.25)
    return None


class Candidate(User):
    """Campaigns again and again, and leads for up to three session timeouts."""

    async def session(self) -> None:
        """Use a new session for each campaign."""
        while True:
            with suppress(SessionLost):
                await self.open_session()
                await self.ask_lead()
                self.begin("lead").ok(self.epoch)
                await self.sleep(3 * minimal.SESSION_TIMEOUT * self.rng.random())
                await self.current.close()


@invariant("A client regards its session as alive only if it has not expired.")
class AliveSessionsExist:
    """``OneLeader`` rests on this, but fails only if a successor is quick enough."""

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        processes = (machine.process for machine in self.world.machines.values())
        nodes: dict[str, Any] = {
            each.node.name: each.node for each in processes if each
        }
        if leader := nodes.get("n1"):
            for user in state.watching("session_id"):
                is_closed = (
                    user.session_id and user.session_id not in leader.tree.sessions
                )
                if is_closed and nodes[user.name].current.alive:
                    return f"{user.name.title()} still relies on a closed session"
        return None


def campaigns(seed: int, design: Design = minimal.acquire_leadership) -> Simulation:
    """Candidates, some with slow clocks, compete while nodes crash or are cut off."""
    rng = Random(seed)
    network = Link(LogNormal(log_uniform(rng, 0.002, 0.06), 0.8))
    sim = Simulation(
        seed, network=network, invariants=(*INVARIANTS, AliveSessionsExist)
    )
    add_servers(sim)
    names = ("alice", "bob", "carol", "dave")[: rng.randint(2, 4)]
    sim.add(names, Candidate, design=design)
    for name in names:
        sim.at(0).drift_clock(name, rng.choice((0.91, 1.0)))
    for _ in range(rng.randint(0, 2)):
        sim.at(3 * rng.random()).restart(rng.choice(("n1", rng.choice(names))))
    begin = 2 * rng.random()
    sim.at(begin).partition(rng.sample(names, len(names) // 2))
    sim.at(begin + log_uniform(rng, 0.5, 3.0)).heal()
    return sim


@invariant("Each elected client has a higher epoch than the one before.")
def EpochsIncrease(sim: Simulation) -> Iterator[str]:
    """Otherwise the epoch would be of no use as a fencing token."""
    for earlier, later in pairwise(sim.history()):
        if later.value <= earlier.value:
            yield f"epoch {later.value} follows epoch {earlier.value}"


ELECTION_SWEEP = Sweep(campaigns, 4.0, EpochsIncrease, work=Succeeds("lead"))
MINIMAL_SWEEP = Sweep(
    with_faults, until=1.0, final_checks=AllClientsFinish, aimed=True, asynchronous=True
)
