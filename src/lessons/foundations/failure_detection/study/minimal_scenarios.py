"""Scenarios for the minimal implementation, judged by the chapter's invariants."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import lru_cache
from itertools import accumulate
from math import ceil
from random import Random

from lessons.check import Delivers, Sweep, log_uniform, with_mixin
from lessons.foundations.failure_detection.member_state import MemberState, SwimMember
from lessons.foundations.failure_detection.study.checks.common import (
    NEMESIS,
    NETWORK,
    names,
)
from lessons.foundations.failure_detection.study.checks.invariants import (
    INVARIANTS,
    Complete,
    MonotonicUpdates,
    NoResurrection,
    accurate,
)
from lessons.minimal.failure_detection import Ping, SwimNode, Update
from lessons.sim import Constant, Simulation, observer
from lessons.trace import Changed, Sent

ALL_HEALTHY = (*INVARIANTS, accurate(*names(4)))


@lru_cache(maxsize=256)
def _as_members(entries: tuple[Update, ...]) -> tuple[SwimMember, ...]:
    return tuple(
        SwimMember(each.name, each.name, MemberState(each.state), each.incarnation)
        for each in entries
    )


@observer
class WatchedMember(SwimNode):
    """Exposes the table in the full package's format, and the suspicion timers."""

    watched = ("members", "countdowns", "started_at")

    def start(self) -> None:
        """Start the member, and record when, so that invariants notice a restart."""
        self.started_at = self.now
        self.seconds_left: dict[Update, int] = {}
        super().start()

    @property
    def members(self) -> tuple[SwimMember, ...]:
        """The entries of the table."""
        return _as_members(tuple(self.table.values()))

    @property
    def countdowns(self) -> dict[str, int]:
        """The seconds that each suspected member has left, rounded up."""
        return {
            update.name: seconds
            for update, seconds in self.seconds_left.items()
            if self.table[update.name] == update
        }

    def apply(self, update: Update) -> None:
        """Apply an update, and count down if it has started a suspicion."""
        before = self.table[update.name]
        super().apply(update)
        if update.state == "suspect" and before != update == self.table[update.name]:
            self.count_down(update, ceil(self.suspicion_timeout))

    def count_down(self, update: Update, seconds: int) -> None:
        """Record the time left, once a second while the suspicion lasts."""
        self.seconds_left[update] = seconds
        if seconds > 1 and self.table[update.name] == update:
            self.after(1.0, self.count_down, update, seconds - 1)


def observed(design: type[SwimNode]) -> type[SwimNode]:
    """Return ``design`` with the watched fields of ``WatchedMember``."""
    return with_mixin(design, WatchedMember)


def fixed_group(
    seed: int = 1,
    design: type[SwimNode] = SwimNode,
    *,
    members: int = 4,
    invariants: Iterable[Callable[..., object]] = INVARIANTS,
) -> Simulation:
    """Build a group of minimal members, named n1, n2 and so on."""
    sim = Simulation(seed, network=NETWORK, invariants=invariants)
    sim.add(names(members), observed(design))
    return sim


def broken_link(design: type[SwimNode] = SwimNode) -> Simulation:
    """All messages between n1 and n2 are lost."""
    sim = fixed_group(1, design, invariants=ALL_HEALTHY)
    sim.at(0.5).cut("n1", "n2")
    sim.at(0.5).cut("n2", "n1")
    return sim


def short_pause(design: type[SwimNode] = SwimNode) -> Simulation:
    """n3 is paused for 3 s."""
    sim = fixed_group(1, design, invariants=ALL_HEALTHY)
    sim.at(0.5).pause("n3")
    sim.at(3.5).resume("n3")
    return sim


def random_broken_link(seed: int) -> Simulation:
    """A member loses a link or two, and the others may be only just fast enough."""
    rng = Random(seed)
    group = names(rng.randint(3, 6))
    invariants = (*INVARIANTS, accurate(*group))
    sim = fixed_group(seed, members=len(group), invariants=invariants)
    if rng.random() < 0.5:
        sim.at(0.0).set_link(
            latency=Constant(SwimNode.timeout * rng.uniform(0.2, 0.49))
        )
    intermediaries = min(SwimNode().indirect_probes, len(group) - 2)
    broken = rng.randint(1, 2) if intermediaries > 1 else 1
    first, *others = rng.sample(group, 1 + broken)
    time = rng.uniform(0, 3)
    for second in others:
        sim.at(time).cut(first, second)
        if rng.random() < 0.5:
            sim.at(time).cut(second, first)
    return sim


def mild_fault(seed: int) -> Simulation:
    """One link fails, or one member pauses three times. None may be declared dead."""
    if seed % 3 == 0:
        return random_broken_link(seed)
    sim = fixed_group(seed, invariants=ALL_HEALTHY)
    rng = sim.world.rng_for("pause")
    member = rng.choice(names(4))
    # A second suspicion may still be open when the timer of the first expires.
    for time in accumulate(rng.uniform(*gap) for gap in ((0, 2), (4, 6), (4, 6))):
        sim.at(time).pause(member)
        sim.at(time + rng.uniform(0.1, 2.0)).resume(member)
    return sim


def ProbesSucceed(sim: Simulation) -> Iterator[str]:
    """Every probe gets an ack, if some intermediary can reach its target."""
    if all(action.name != "pause" for action in sim.actions):
        for change in sim.trace.only(Changed):
            for name in change.after.get("countdowns", ()):
                yield f"{change.node} suspects {name} at {change.time:.1f} s"


class Messenger(WatchedMember):
    """A member that also passes on any report that it is asked to."""

    async def ask_tell(self, name: str, state: str, incarnation: int) -> None:
        """Ping n1 with this update."""
        await self.request(
            "n1", Ping((Update(name, state, incarnation),)), self.timeout
        )


def lone_survivor(seed: int, design: type[SwimNode] = SwimNode) -> Simulation:
    """n1 gets arbitrary old reports about two crashed members, and is then alone.

    Faults rarely make a member miss just the refutation between two suspicions, and
    when they do, the others' gossip usually covers up any mistake.
    """
    invariants = (MonotonicUpdates, NoResurrection)
    sim = Simulation(seed, network=NETWORK, invariants=invariants)
    sim.add(names(4), with_mixin(design, Messenger))
    rng = sim.world.rng_for("reports")
    end = rng.uniform(1, 8)
    for name in ("n3", "n4"):
        sim.at(0.0).crash(name)
        for state in rng.choices(("alive", "suspect", "suspect", "dead"), k=3):
            report = [name, state, rng.randint(1, 4)]
            sim.at(rng.uniform(0, end)).ask("n2", "tell", report)
    sim.at(end).crash("n2")
    return sim


def two_outages(seed: int) -> Simulation:
    """A member crashes or pauses twice, and may be declared dead each time."""
    sim = fixed_group(seed)
    rng = sim.world.rng_for("outages")
    member = rng.choice(names(4))
    for time in (0.5, 15.0):
        end = time + rng.uniform(1, 10)
        if rng.random() < 0.5:
            sim.at(time).crash(member)
            sim.at(end).restart(member)
        else:
            sim.at(time).pause(member)
            sim.at(end).resume(member)
    return sim


def GossipSpreads(sim: Simulation) -> str | None:
    """Members tell each other about a member that they have declared dead."""
    tables = [change.after.get("members", ()) for change in sim.trace.only(Changed)]
    dead = {each.name for table in tables for each in table if each.gone}
    for sent in sim.trace.only(Sent):
        updates = getattr(sent.message, "updates", ())
        dead -= {update.name for update in updates} - {sent.node, sent.to}
    return f"no message between the others mentions {min(dead)}" if dead else None


def faults_then_crash(seed: int) -> Simulation:
    """A group suffers random faults for 12 s, and then some members crash for good."""
    rng = Random(seed)
    size = rng.randint(2, 6)
    sim = fixed_group(seed, members=size)
    nemesis = replace(NEMESIS, duration=log_uniform(rng, 0.5, 10.0))
    sim.inject_random_faults(nemesis, until=12.0)
    for name in rng.sample(names(size), rng.randint(1, size - 1)):
        sim.at(rng.uniform(12.5, 16.0)).crash(name)
    return sim


RANDOM_FAULTS = Sweep(
    faults_then_crash,
    until=50.0,
    asynchronous=True,
    final_checks=(Complete,),
    aimed=True,
    work=Delivers("Ack"),
)
