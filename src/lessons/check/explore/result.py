"""The result and statistics of an exploration."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from typing import Literal

from lessons.check.explore.invariants import Finding
from lessons.check.explore.transitions import Move, describe
from lessons.node.plain_data import counted
from lessons.trace import Trace, TraceEvent

Outcome = Literal["exhausted", "bounded", "violated"]


@dataclass(frozen=True)
class ExplorationStats:
    """The amount of work that an exploration has done.

    Attributes:
        states: The number of global states found.
        transitions: The number of transitions taken between them.
        depth: The number of completed levels of the breadth-first search.
        waiting: The number of states queued for the next level.
        learned: The number of single-node transitions computed by running node code.
    """

    states: int
    transitions: int
    depth: int
    waiting: int
    learned: int

    def __str__(self) -> str:
        return (
            f"{counted(self.states, 'state')}, "
            f"{counted(self.transitions, 'transition')}, depth {self.depth}, "
            f"{counted(self.learned, 'node event')} executed"
        )


@dataclass(frozen=True)
class ExplorationResult:
    """The result of ``Explorer.run``.

    It is truthy only if it ``holds`` and no invariant is ``unchecked``, so a test can
    be written as ``assert Explorer(build).run()``. Print it too, because it can be
    truthy although there was no invariant, or a timer was stopped at its limit.

    Attributes:
        outcome: "exhausted" if every schedule within the bounds satisfies the
            invariants, "bounded" if the search stopped early without finding a
            violation, or "violated".
        stats: The amount of work done.
        bound: The limit that stopped a bounded search: "depth", "states" or "seconds".
        finding: The violation, if any.
        schedule: A shortest sequence of moves that causes the violation.
        remarks: What the search ignored, such as a node's random choices.
        rerun: Runs a schedule and returns its trace.
        unchecked: The names of the invariants that had nothing to examine.
        unhandled: The handlers that a node lacked when it received a message.
    """

    outcome: Outcome
    stats: ExplorationStats
    bound: str = ""
    finding: Finding | None = None
    schedule: tuple[Move, ...] = ()
    remarks: tuple[str, ...] = ()
    rerun: Callable[[tuple[Move, ...]], Trace] | None = None
    unchecked: tuple[str, ...] = ()
    unhandled: tuple[str, ...] = ()

    @property
    def holds(self) -> bool:
        """Whether the search made a move, and finished without finding a violation.

        As in a sweep, a message that had no handler counts as a failure.
        """
        is_exhausted = self.outcome == "exhausted"
        return is_exhausted and self.transitions > 0 and not self.unhandled

    def __bool__(self) -> bool:
        return self.holds and not self.unchecked

    @property
    def states(self) -> int:
        """The number of global states found."""
        return self.stats.states

    @property
    def transitions(self) -> int:
        """The number of transitions taken."""
        return self.stats.transitions

    @property
    def invariant(self) -> str | None:
        """The name of the violated invariant, or None."""
        return self.finding.invariant if self.finding else None

    @property
    def reason(self) -> str | None:
        """A description of the violation, or None."""
        return self.finding.reason if self.finding else None

    @cached_property
    def trace(self) -> Trace:
        """The trace of the shortest failing schedule.

        Raises:
            LookupError: If no invariant was violated.
        """
        return self.replay()

    def replay(self) -> Trace:
        """Run the failing schedule again and return a new trace.

        Raises:
            LookupError: If no invariant was violated.
        """
        if self.finding is None or self.rerun is None:
            raise LookupError(f"there is no run to show: {self}")
        return self.rerun(self.schedule)

    def transcript(self, *kinds: type[TraceEvent]) -> str:
        """Return the failing run as text. See ``Trace.transcript``.

        Raises:
            LookupError: If no invariant was violated.
        """
        return self.trace.transcript(*kinds)

    def __str__(self) -> str:
        return "\n".join([self._verdict(), *(f"Note: {it}." for it in self.remarks)])

    def _verdict(self) -> str:
        if self.finding is not None:
            reason = self.finding.reason.removesuffix(".")
            return (
                f"violated: {self.finding.invariant} is broken: {reason}. The shortest "
                f"schedule has {counted(len(self.schedule), 'move')} ({self.stats}):\n"
                f"{describe(self.schedule)}"
            )
        but = "".join(f"; {name} had nothing to check" for name in self.unchecked)
        if self.outcome == "bounded":
            return (
                "bounded: no violation found before reaching the limit on "
                f"{self.bound} ({self.stats}){but}"
            )
        return (
            "exhausted: no schedule within the bounds violates an invariant "
            f"({self.stats}){but}"
        )

    __repr__ = __str__
