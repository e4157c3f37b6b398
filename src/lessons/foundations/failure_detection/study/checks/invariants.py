"""Safety invariants and liveness checks for group membership."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace

from lessons.check import invariant
from lessons.foundations.failure_detection.member_state import MemberState, SwimMember
from lessons.foundations.failure_detection.swim import Swim
from lessons.sim import NodeState, Simulation, State


def observers(state: State) -> list[NodeState]:
    """Return the running nodes that have a membership table."""
    return state.watching("members")


class _TableHistory:
    """Compares each table with its earlier contents, since the node last started."""

    def __init__(self) -> None:
        self.seen: dict[str, tuple[SwimMember, ...]] = {}
        self.started_at: dict[str, float] = {}
        self.before: dict[str, dict[str, SwimMember]] = {}

    def __call__(self, state: State) -> str | None:
        is_minimal = state.has("started_at")
        for node in state.values():
            # A minimal member restarts with a full table, which reveals no restart.
            if is_minimal and "started_at" in node:
                if self.started_at.get(node.name) != node.started_at:
                    self.before.pop(node.name, None)
                    self.seen.pop(node.name, None)
                self.started_at[node.name] = node.started_at
            if "members" in node and not (node.up and node.members):
                self.before.pop(node.name, None)
            elif "members" in node and self.seen.get(node.name) is not node.members:
                self.forget_expired(node.name, node.members)
                self.seen[node.name] = node.members
                violation = self.check_table(
                    node.name, node.members, self.before.setdefault(node.name, {})
                )
                if violation is not None:
                    return violation
        return None

    def forget_expired(self, observer: str, members: tuple[SwimMember, ...]) -> None:
        """Forget the members whose tombstones the node has kept and then purged."""
        names = {each.name for each in members}
        for each in self.seen.get(observer, ()):
            if each.gone and each.name not in names:
                self.before.get(observer, {}).pop(each.name, None)

    def check_table(
        self,
        observer: str,
        members: tuple[SwimMember, ...],
        before: dict[str, SwimMember],
    ) -> str | None:
        """Describe a violation, if there is one, and update ``before``."""
        raise NotImplementedError


@invariant(
    "A member never suspects itself, and only it increments its incarnation.",
    cite="SWIM, section 4.2",
)
class OwnsIncarnation(_TableHistory):
    """Tracks the highest incarnation that each member has announced."""

    def __init__(self) -> None:
        super().__init__()
        self.announced: dict[str, int] = {}

    def check_table(
        self,
        observer: str,
        members: tuple[SwimMember, ...],
        before: dict[str, SwimMember],
    ) -> str | None:
        """Check a table. A node may list itself as dead until it has rejoined."""
        for each in members:
            if each.address != observer:
                if each.incarnation > self.announced.get(each.name, each.incarnation):
                    return f"{observer} has {each}, which was never announced"
            elif each.state in (MemberState.ALIVE, MemberState.LEFT):
                before[each.name] = each
                self.announced[each.name] = max(
                    each.incarnation, self.announced.get(each.name, 0)
                )
            elif each.name in before:
                return f"{observer} considers itself {each.state.value}"
        return None


@invariant(
    "A table entry is only replaced by one that overrides it.", cite="SWIM, section 4.2"
)
class MonotonicUpdates(_TableHistory):
    """Tracks each node's previous entry for each member."""

    def check_table(
        self,
        observer: str,
        members: tuple[SwimMember, ...],
        before: dict[str, SwimMember],
    ) -> str | None:
        """Report an entry whose precedence has decreased."""
        for each in members:
            known = before.get(each.name, each)
            if each.precedence < known.precedence:
                return f"{observer} goes back from {known} to {each}"
            before[each.name] = each
        return None


@invariant("Until its tombstone expires, a dead member needs a higher incarnation.")
class NoResurrection(_TableHistory):
    """Tracks tombstones, including those that the node has failed to keep."""

    def check_table(
        self,
        observer: str,
        members: tuple[SwimMember, ...],
        before: dict[str, SwimMember],
    ) -> str | None:
        """Report a member that returns without a higher incarnation."""
        for name in before.keys() - {each.name for each in members}:
            # A member that was removed without a tombstone counts as dead.
            before[name] = replace(before[name], state=MemberState.DEAD)
        for each in members:
            known = before.get(each.name, each)
            if known.gone and not each.gone and each.incarnation <= known.incarnation:
                return f"{observer} resurrects {known} as {each}"
            before[each.name] = each
        return None


def accurate(*healthy: str) -> Callable[[State], str | None]:
    """Return the accuracy invariant for nodes that stay up and connected."""

    @invariant("No healthy member declares another healthy member dead.")
    def Accurate(state: State) -> str | None:
        for node in observers(state):
            for each in node.members:
                if (
                    node.name in healthy
                    and each.name in healthy
                    and each.name != node.name
                    and each.gone
                ):
                    return f"{node.name} declares the healthy {each.name} dead"
        return None

    return Accurate


def Complete(sim: Simulation) -> Iterator[str]:
    """Every running member lists every crashed member as dead."""
    down = [node.name for node in sim.state.values() if not node.up]
    for node in observers(sim.state):
        for each in node.members:
            if each.address in down and not each.gone:
                yield f"{node.name} lists {each}, but that node is down"


def ViewsConverge(sim: Simulation) -> Iterator[str]:
    """After the last fault, all tables become equal and list every running node."""
    nodes = observers(sim.state)
    for node in nodes:
        if node.members != nodes[0].members:
            yield f"{nodes[0].name} and {node.name} have different tables"
        live = {each.address for each in node.members if not each.gone}
        for missing in sorted({each.name for each in nodes} - live):
            yield f"{node.name} does not list {missing} as a member"


def GossipStops(sim: Simulation) -> Iterator[str]:
    """Once the tables agree, the gossip queues drain within a bounded time."""
    nodes = [
        node
        for each in observers(sim.state)
        if isinstance(node := sim.node(each.name), Swim)
    ]
    for node in nodes:
        pings = len(node.gossip) * node.gossip.limit(len(node.members))
        slowest_period = node.options.period * (1 + node.options.max_health_score)
        deadline = sim.now + pings * slowest_period
        while node.gossip and sim.now < deadline and sim.violation is None:
            sim.run(until=sim.now + node.options.period)
        if node.gossip:
            yield f"{node.name} still spreads {len(node.gossip)} updates"


INVARIANTS: tuple[Callable[..., object], ...] = (
    OwnsIncarnation,
    MonotonicUpdates,
    NoResurrection,
)
