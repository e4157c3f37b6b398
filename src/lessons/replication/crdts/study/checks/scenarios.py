"""The invariants of the chapter, and the simulations that test them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from random import Random
from typing import Any

from lessons.check import Sweep, input_sweep, invariant, log_uniform, variant
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.minimal import crdts as minimal
from lessons.node import LessonsError, render
from lessons.replication.crdts.causal_broadcast import CausalBroadcast
from lessons.replication.crdts.codec import KINDS
from lessons.replication.crdts.gossip import DeltaGossip, StateGossip
from lessons.replication.crdts.op_based import OpDelta
from lessons.replication.crdts.replica import LoggedUpdate, Replica
from lessons.replication.crdts.study.checks import laws
from lessons.replication.crdts.study.checks.audit import (
    SPECIFICATIONS,
    comparable,
    format_value,
    updates_in,
)
from lessons.replication.crdts.study.checks.observation import (
    BusyReplica,
    Phone,
    ScriptedReplica,
    apply_update,
    random_update,
)
from lessons.replication.crdts.study.checks.updates import choose
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    NodeState,
    Simulation,
    State,
    Uniform,
    script,
)
from lessons.trace import Changed

NAMES = ("alice", "bob", "carol")
NETWORK = Link(Uniform(0.005, 0.05), loss=0.1, duplicate=0.1)
NEMESIS = Nemesis(
    ("crash", "pause", "partition", "one_way", "storm", "clock_step", "full_disk"),
    every=0.25,
    duration=0.3,
)

Script = dict[str, tuple[tuple[float, str, tuple[Any, ...]], ...]]


def replicas(state: State) -> list[NodeState]:
    """Return the replicas that are running."""
    return state.watching("seen")


@invariant(
    "Replicas that have seen the same updates have the same value.",
    cite="Shapiro et al. 2011",
)
def StrongConvergence(state: State) -> str | None:
    """The value depends only on the set of updates, not on their arrival order."""
    first: dict[tuple[Any, ...], NodeState] = {}
    for node in replicas(state):
        other = first.setdefault(tuple(sorted(node.seen.items())), node)
        if other.value != node.value:
            values = f"{format_value(other.value)} and {format_value(node.value)}"
            if not (other.value or node.value):  # Both might be shown as "nothing".
                values = f"{other.value!r} and {node.value!r}"
            names = f"{other.name.title()} and {node.name.title()}"
            return f"{names} saw the same updates but have {values}"
    return None


class _SpecificationCheck:
    """Compares each replica's value with the specification of its type."""

    def __init__(self) -> None:
        self.logs: dict[str, Sequence[LoggedUpdate]] = {}
        self.checked: dict[str, tuple[Any, Any]] = {}

    def changed(self, state: State) -> Iterator[tuple[NodeState, Any, Any, Any]]:
        """Yield (replica, lower bound, value, upper bound) for changed replicas."""
        for node in state.values():
            if "log" in node and len(node.log) > len(self.logs.get(node.name, ())):
                self.logs[node.name] = node.log
        for node in replicas(state):
            if self.checked.get(node.name) == (node.seen, node.value):
                continue
            self.checked[node.name] = dict(node.seen), node.value
            lower, upper = SPECIFICATIONS[node.of](updates_in(self.logs, node.seen))
            yield node, lower, comparable(node.of, node.value), upper


@invariant(
    "An update that a replica has seen stays in effect until a later one overrides it."
)
class NoLostUpdates(_SpecificationCheck):
    """The value is at least the specified lower bound (Burckhardt et al. 2014)."""

    def __call__(self, state: State) -> str | None:
        for node, lower, value, _ in self.changed(state):
            if not lower <= value:
                expected = f"but should have at least {format_value(lower)}"
                return f"{node.name.title()} has {format_value(value)}, {expected}"
        return None


@invariant("Removed or overwritten values never reappear, and no update counts twice.")
class NoResurrection(_SpecificationCheck):
    """The value is at most the specified upper bound."""

    def __call__(self, state: State) -> str | None:
        for node, _, value, upper in self.changed(state):
            if not value <= upper:
                expected = f"but should have at most {format_value(upper)}"
                return f"{node.name.title()} has {format_value(value)}, {expected}"
        return None


@invariant("A replica keeps every update that it has applied, even after a crash.")
class Durability:
    """A replica's own entry in its version vector never decreases."""

    def __init__(self) -> None:
        self.done: dict[str, int] = {}

    def __call__(self, state: State) -> str | None:
        for node in replicas(state):
            count = node.seen.get(node.name, 0)
            applied = self.done.get(node.name, 0)
            if state.has("completed") and "completed" in node:
                applied = max(applied, node.completed)
            if count < applied:
                return f"{node.name.title()} completed update {applied}, but lacks it"
            self.done[node.name] = count
        return None


@invariant("A replica keeps every update that it has merged, even after a crash.")
class NoLostMerges:
    """The part of ``NoLostUpdates`` that comparing values cannot check."""

    def __init__(self) -> None:
        self.seen: dict[str, dict[str, int]] = {}

    def __call__(self, state: State) -> str | None:
        for node in replicas(state):
            for author, count in self.seen.get(node.name, {}).items():
                if node.seen.get(author, 0) < count:
                    update = f"{author.title()}'s update {count}"
                    return f"{node.name.title()} had seen {update}, but has lost it"
            self.seen[node.name] = dict(node.seen)
        return None


INVARIANTS: tuple[Callable[..., Any], ...] = (
    StrongConvergence,
    NoLostUpdates,
    NoResurrection,
    Durability,
)


class RandomWorkload(Replica):
    """A mixin that makes a replica generate its own updates.

    Args:
        of: The type of the CRDT.
        updates: The number of random updates to make.
        max_pause: The longest pause before an update, in seconds.
        script: If given, each replica makes these (time, name, arguments) updates
            instead. A crash ends its script.
        **options: Passed on to the replica class.
    """

    keeps_log = True

    def __init__(
        self,
        of: str,
        updates: int = 5,
        max_pause: float = 0.4,
        script: Script | None = None,
        **options: Any,
    ):
        super().__init__(of, **options)
        self.updates = updates
        self.max_pause = max_pause
        self.script = script

    def start(self) -> None:
        """Start the workload, or resume it after a restart."""
        super().start()
        if self.script is None:
            self.spawn(self.work())
        elif not self.log:
            for time, name, args in self.script.get(self.name, ()):
                self.after(time, self.do, name, args)

    async def work(self) -> None:
        """Make random updates."""
        while len(self.log) < self.updates:
            await self.sleep(self.max_pause * self.rng.random())
            state = self.state.state if isinstance(self.state, OpDelta) else self.state
            self.do(*choose(state, self.rng, self.name))

    def do(self, name: str, args: tuple[Any, ...] = ()) -> int:
        """Apply an update and return its number, or return 0 if it is rejected."""
        try:
            return super().do(name, args)
        except LessonsError as error:
            self.note("rejects an update", reason=str(error))
            return 0


_WORKLOAD_CLASSES: dict[str, type[Replica]] = {}


def with_workload(node: type[Replica]) -> type[Replica]:
    """Return a subclass of ``node`` that generates its own updates."""
    name = f"{node.__module__}.{node.__qualname__}"
    if name not in _WORKLOAD_CLASSES:
        _WORKLOAD_CLASSES[name] = variant(node, mixins=[RandomWorkload])
    return _WORKLOAD_CLASSES[name]


def crdt_run(
    seed: int,
    node: type[Replica] = DeltaGossip,
    kind: str = "or-set",
    *,
    names: Sequence[str] = NAMES,
    network: Link | None = NETWORK,
    nemesis: Nemesis | None = None,
    until: float = 2.0,
    rules: Iterable[Callable[..., object]] = INVARIANTS,
    disk: DiskModel | None = None,
    **parameters: Any,
) -> Simulation:
    """Build a simulation of replicas that update a CRDT.

    Args:
        seed: The random seed.
        node: The replica class, which determines the protocol.
        kind: The type of the CRDT.
        names: The names of the replicas.
        network: The behaviour of every link.
        nemesis: Random faults to inject, if any.
        until: The simulated time at which the faults stop, in seconds.
        rules: The invariants to check.
        disk: The disk model. By default, a sync takes 1 ms.
        **parameters: Passed on to ``RandomWorkload``.
    """
    sim = Simulation(
        seed, network=network, disk=disk or DiskModel(sync=0.001), invariants=rules
    )
    sim.add(names, with_workload(node), of=kind, **parameters)
    if nemesis is not None:
        sim.inject_random_faults(nemesis, until)
    return sim


def converged(sim: Simulation) -> bool:
    """Return whether all replicas are up, have seen every update and are equal."""
    nodes = list(replicas(sim.state))
    everything = {node.name: len(node.log) for node in nodes if node.log}
    return len(nodes) == len(sim.state) and all(
        node.seen == everything and node.value == nodes[0].value for node in nodes
    )


def trial(seed: int, node: type[Replica] = DeltaGossip) -> Simulation:
    """Inject faults into three replicas for two seconds. The seed picks the CRDT."""
    return crdt_run(seed, node, list(KINDS)[seed % len(KINDS)], nemesis=NEMESIS)


def phones(crdt: type, steps: str) -> Simulation:
    """Alice and Bob edit a set of this type, and send it only when ``steps`` says so.

    Args:
        crdt: A set type with the interface of ``minimal.ORSet``.
        steps: A script, such as "0.1 alice add milk; 0.2 alice send bob".
    """
    sim = Simulation(1, network=Link(Constant(0.05)), invariants=INVARIANTS)
    sim.add(NAMES[:2], Phone, initial=crdt(), period=3600.0)
    sim.apply(script(steps))
    return sim


def shopping(crdt: type) -> Simulation:
    """Alice removes milk while Bob adds tea, and then they exchange their lists."""
    return phones(
        crdt,
        "0.05 alice add milk; 0.1 alice add eggs; 0.15 alice send bob; "
        "0.3 alice remove milk; 0.35 bob add tea; 0.45 bob send alice; "
        "0.6 alice send bob",
    )


MINIMAL_TYPES = (
    minimal.GCounter,
    minimal.PNCounter,
    minimal.LWWRegister,
    minimal.TombstoneSet,
    minimal.ORSet,
)


def random_names(rng: Random) -> tuple[str, ...]:
    """Draw the names of two to four replicas."""
    return (*NAMES, "dave")[: rng.choice((2, 3, 3, 4))]


def minimal_trial(seed: int, crdt: type | None = None) -> Simulation:
    """Inject faults into minimal replicas. By default the seed picks the type."""
    crdt = crdt or MINIMAL_TYPES[seed % len(MINIMAL_TYPES)]
    disk = DiskModel(sync=0.001)
    rules = (*INVARIANTS, NoLostMerges)
    sim = Simulation(seed, network=NETWORK, disk=disk, invariants=rules)
    rng = sim.world.rng_for("scenario")
    sim.add(random_names(rng), BusyReplica, initial=crdt())
    faults = ("crash", "pause", "partition", "one_way", "storm")
    outage = log_uniform(rng, 0.02, 2.0)
    sim.inject_random_faults(Nemesis(faults, every=0.25, duration=outage), until=2.0)
    return sim


def random_exchanges(seed: int) -> Simulation:
    """Replicas update a few elements, restart, and send states that may arrive late."""
    rng = Random(seed)
    crdt = rng.choice((*MINIMAL_TYPES, minimal.TombstoneSet, *[minimal.ORSet] * 3))
    network = Link(Uniform(0.001, log_uniform(rng, 0.005, 0.2)), duplicate=0.1)
    rules = (*INVARIANTS, NoLostMerges)
    sim = Simulation(seed, network=network, disk=DiskModel(keep=0.0), invariants=rules)
    names = random_names(rng)
    sim.add(names, ScriptedReplica, initial=crdt(), period=3600.0)
    choices = rng.choice((1, 1, 2, 3))
    for step in range(1, round(log_uniform(rng, 15, 70))):
        name, other = rng.sample(names, 2)
        if rng.random() < 0.05:
            sim.at(step / 100).restart(name)
        elif rng.random() < 0.6:
            sim.at(step / 100).ask(name, "update", [choices])
        else:
            sim.at(step / 100).ask(name, "send", [other])
    return sim


def long_offline(seed: int) -> Simulation:
    """One replica is offline while the updates are made, and for up to a minute."""
    sim = minimal_trial(seed)
    sim.replan(())
    rng = Random(seed)
    sim.at(rng.random()).isolate(rng.choice(list(sim.kinds)))
    sim.at(log_uniform(rng, 3.0, 60.0)).heal()
    return sim


def random_steps(crdt: type, rng: Random) -> Iterator[tuple[Any, Any]]:
    """Update and merge replicas without a network. Yield each old and new state."""
    states = {name: crdt() for name in random_names(rng)}
    choices = rng.randint(1, 3)
    for _ in range(round(log_uniform(rng, 3, 60))):
        name, other = rng.sample(list(states), 2)
        before = states[name]
        if rng.random() < 0.3:
            states[name] = before.merge(states[other])
        else:
            update = random_update(before, rng, choices)
            states[name] = apply_update(before, name, *update)
        yield before, states[name]


@invariant("The merge is idempotent, commutative and associative.")
def MergeLaws(rng: Random) -> Iterator[str]:
    """Merge three states from a random history of each minimal type."""
    for crdt in MINIMAL_TYPES:
        recent = [after for _, after in random_steps(crdt, rng)][-8:]
        states = rng.sample(recent, 3)
        for reason in laws.MergeLaws(*states):
            yield f"{reason}, among the states {render(states)}"


@invariant("A replica's new state includes its old one.")
def Inflationary(rng: Random) -> Iterator[str]:
    """Check every step of a random history of each minimal type."""
    for crdt in MINIMAL_TYPES:
        for before, after in random_steps(crdt, rng):
            for reason in laws.Inflationary(before, after):
                yield f"when {render(before)} becomes {render(after)}, {reason}"


def EventualConvergence(sim: Simulation) -> str | None:
    """After the faults end, all replicas see every update and reach the same value."""
    finish_plan(sim)
    if eventually(sim, lambda: converged(sim), within=10.0, every=0.25):
        return None
    nodes = replicas(sim.state)
    states = [node.crdt for node in nodes if "crdt" in node]
    if len(states) == len(sim.state) and all(each == states[0] for each in states):
        return None  # An update that changed nothing need not be sent.
    values = [node.value for node in nodes]
    if all(value == values[0] for value in values):
        return "the values are equal, but a replica has not merged every update"
    return f"the replicas have {render(values)}"


def merges_something(sim: Simulation) -> str | None:
    """Require that some replica has changed its state by merging another's."""
    for change in sim.trace.only(Changed):
        if "crdt" in change.before and "log" not in change.after:  # Not its own update.
            return None
    return "no replica merges another's update"


#: The sweeps that ``lessons sweep replication/crdts`` runs.
SWEEPS = {
    "minimal": Sweep(
        minimal_trial, 2.5, EventualConvergence, aimed=True, asynchronous=True
    ),
    "minimal_set": Sweep(
        minimal_trial,
        until=2.5,
        final_checks=EventualConvergence,
        parameters={"crdt": minimal.ORSet},
        aimed=True,
    ),
    "minimal_exchanges": Sweep(random_exchanges, 1.0, work=merges_something),
    "minimal_offline": Sweep(long_offline, 2.5, EventualConvergence),
    "deltas": Sweep(trial, until=6.0, final_checks=EventualConvergence, aimed=True),
    "states": Sweep(
        partial(trial, node=StateGossip),
        until=6.0,
        final_checks=EventualConvergence,
        aimed=True,
    ),
    "operations": Sweep(
        partial(trial, node=CausalBroadcast),
        until=6.0,
        final_checks=EventualConvergence,
        aimed=True,
    ),
    "laws": input_sweep(MergeLaws, Inflationary),
}
#: The sweeps that test an edit of the listing, and how many seeds each gets.
LISTING_SWEEPS = {
    "minimal": 18,
    "minimal_set": 4,
    "minimal_exchanges": 40,
    "minimal_offline": 3,
    "laws": 50,
}
