"""The invariants of physical clocks, logical clocks and snapshots."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations
from typing import TYPE_CHECKING, Any

from lessons.check import invariant
from lessons.foundations.clocks import VectorTimestamp
from lessons.foundations.clocks.study.checks.workload import INITIAL_BALANCE
from lessons.minimal.clocks import Post
from lessons.trace import Noted

if TYPE_CHECKING:
    from lessons.sim import Simulation, State
    from lessons.sim.world import World


@invariant("A client's interval contains the true time.", cite="Cristian 1989")
class TimeWithinErrorBound:
    """Checks each interval once, at the moment when the client reports it."""

    def __init__(self, world: World) -> None:
        self.kernel = world.kernel  # Its clock is the true time.
        self.seen: dict[str, object] = {}  # The last interval checked per node.

    def __call__(self, state: State) -> str | None:
        now = self.kernel.now
        for client in state.watching("latest"):
            known = client.earliest, client.latest
            is_new = client.latest is not None and known != self.seen.get(client.name)
            if is_new and not client.earliest <= now <= client.latest:
                return (
                    f"{client.name} reports {client.earliest:.3f} to "
                    f"{client.latest:.3f} s, but the true time is {now:.3f} s"
                )
            self.seen[client.name] = known
        return None


@invariant("A clock never goes backwards between restarts.")
class MonotonicReadings:
    """Compares each reading of a client's clock with the previous one."""

    def __init__(self) -> None:
        self.last: dict[str, float | None] = {}

    def __call__(self, state: State) -> str | None:
        for client in state.watching("shows"):
            before = self.last.get(client.name)
            now = client.shows
            if before is not None and now is not None and now < before:
                return f"{client.name} showed {before:.3f} s, and now {now:.3f} s"
            self.last[client.name] = now
        return None


def inversions(logs: Mapping[str, Sequence[Post]]) -> list[tuple[Post, Post]]:
    """Return the (cause, effect) pairs whose timestamps do not increase.

    Args:
        logs: Each user's posts in order of arrival. A post's direct causes are the
            posts that precede it in its author's log.
    """
    return [
        (cause, effect)
        for name, posts in logs.items()
        for cause, effect in combinations(posts, 2)
        if effect.author == name and not cause.timestamp < effect.timestamp
    ]


def clock_condition(*, after_delivery: bool) -> type:
    """Return the invariant ``ClockCondition``.

    Args:
        after_delivery: Whether to judge a post only when all users have it, so that a
            scripted run continues until every window shows the mistake.
    """

    @invariant("A cause has a smaller timestamp than its effect.", cite="Lamport 1978")
    class ClockCondition:
        """Remembers the posts that each user has seen, even across a restart."""

        def __init__(self) -> None:
            self.logs: dict[str, list[Post]] = {}

        def __call__(self, state: State) -> str | None:
            for node in state.watching("posts"):
                log = self.logs.setdefault(node.name, [])
                log += [post for post in node.posts if post not in log]
            for cause, effect in inversions(self.logs):
                delivered = all(effect in log for log in self.logs.values())
                if delivered or not after_delivery:
                    return (
                        f"“{effect.text}” was written after reading “{cause.text}”, "
                        "but does not have a larger timestamp"
                    )
            return None

    return ClockCondition


ClockCondition = clock_condition(after_delivery=False)


@invariant("All windows show posts in the same order, with causes before effects.")
def WindowsAgree(sim: Simulation) -> Iterator[str]:
    """Compare each pair of posts in a window with the other users' views of them."""
    users = sim.state.watching("window")
    shown = {pair for user in users for pair in combinations(user.window, 2)}
    for user in users:
        for upper, lower in combinations(user.window, 2):
            order = f"{user.name} shows “{upper.text}” above “{lower.text}”"
            if (lower, upper) in combinations(sim.state[upper.author].posts, 2):
                yield f"{order}, which its author had already read"
            elif (lower, upper) in shown:
                yield f"{order}, but another window does the opposite"


def PostsAreShown(sim: Simulation) -> Iterator[str]:
    """Every window shows every post, if the network loses none."""
    written = sum(action.name == "ask" for action in sim.actions)
    for user in sim.state.watching("window"):
        if len(user.window) != written:
            yield f"{user.name} shows {len(user.window)} of {written} posts"


@invariant(
    "Vector timestamps are ordered exactly by happens-before.", cite="Mattern 1989"
)
def StrongClockCondition(sim: Simulation) -> Iterator[str]:
    """Compare the order of vector timestamps with happens-before in the trace."""
    trace = sim.trace
    noted = [
        event
        for event in trace.only(Noted)
        if isinstance(event.facts.get("timestamp"), VectorTimestamp)
    ]
    for place, later in enumerate(noted):
        past = trace.causal_past(later.index)
        for earlier in noted[:place]:
            truth = "before" if earlier.index in past else "concurrent"
            first, second = earlier.facts["timestamp"], later.facts["timestamp"]
            order = first.compare(second).value
            if order != truth:
                yield (
                    f"{first} of {earlier.node} is {truth} {second} of {later.node}, "
                    f"but they compare as {order}"
                )


@invariant(
    "No hybrid timestamp is ahead of the fastest clock.",
    cite="Kulkarni and others 2014",
)
class CloseToWallClock:
    """The physical part of a hybrid timestamp comes from some node's clock."""

    def __init__(self, world: World) -> None:
        self.world = world

    def __call__(self, state: State) -> str | None:
        fastest = max(
            machine.clock.read(self.world.kernel.now)
            for machine in self.world.machines.values()
        )
        for chat in state.watching("posts"):
            for post in chat.posts:
                time, _ = post.timestamp
                if time > round(1000 * fastest):
                    return f"{time} ms is ahead of the fastest clock ({fastest:.3f} s)"
        return None


@invariant(
    "A snapshot counts every coin exactly once.",
    cite="Chandy, Lamport 1985",
)
def MoneyConserved(state: State) -> str | None:
    """The recorded balances and coins in flight add up to the initial total."""
    # The full package's initiator collects the parts, and reports their total.
    if state.has("counted"):
        branches = [node for node in state.values() if "counted" in node]
        totals = [total for branch in branches for total in branch.counted]
        expected = INITIAL_BALANCE * len(branches)  # This includes crashed branches.
    else:  # The minimal branches keep their parts.
        branches = [node for node in state.values() if "recorded_balance" in node]
        total = snapshot_total(branches)
        totals = [] if total is None else [total]
        expected = sum(branch.initial for branch in branches)
    for total in totals:
        if total != expected:
            return f"the snapshot contains {total} coins, but there are {expected}"
    return None


def snapshot_total(branches: Sequence[Any]) -> int | None:
    """Add up the minimal branches' snapshot, or return None if it is incomplete."""
    if any(node.recorded_balance is None or node.awaiting for node in branches):
        return None
    parts: list[int] = [b.recorded_balance + b.recorded_in_flight for b in branches]
    return sum(parts)


def SnapshotCompletes(sim: Simulation) -> Iterator[str]:
    """Every branch records its balance, and receives a marker on each channel."""
    if any(action.args.get("operation") == "snapshot" for action in sim.actions):
        for branch in sim.state.values():
            if snapshot_total([branch]) is None:
                yield f"{branch.name} has not completed its part of the snapshot"
