"""The shrinking loop, which applies each kind of reduction until none helps."""

from __future__ import annotations

import inspect
from bisect import bisect_left
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from itertools import chain
from typing import Any

from lessons.check.shrinking.ddmin import ddmin
from lessons.check.shrinking.fault_pairs import with_repairs
from lessons.check.shrinking.messages import Message, delivered, is_choice, only
from lessons.check.sweeps.case import Case, name_of
from lessons.check.sweeps.progress import Show
from lessons.check.sweeps.result import Failure
from lessons.check.sweeps.verdict import CaseResult, Finding, FindingKind, judge
from lessons.node import LessonsError
from lessons.sim import Action

TIME_LIMIT_FACTOR = 2.0  # A candidate may take this many times as long to fail.
Accept = Callable[[Case, Finding], bool]


class NotReproduced(LessonsError):
    """The case given to ``shrink`` does not fail when it is run again."""


class OutOfRuns(Exception):
    """The limit on the number of runs was reached."""


class Shrinker:
    """Tracks the smallest failing ``case`` found so far, and its ``result``.

    Two failures are the same if they name the same invariant, final check or exception.
    Liveness checks need extra care, because any protocol fails them if a fault is never
    repaired or messages are dropped. If the original run repaired all of its faults, a
    candidate must do so too, and messages are never dropped.
    """

    def __init__(
        self,
        case: Case,
        max_runs: int,
        messages: bool,
        show: Show,
        accept: Accept | None = None,
    ) -> None:
        self.accept = accept
        self.max_runs = max_runs
        self.messages = messages
        self.show = show
        self.runs = 0
        self.case = case
        self.result = judge(case)
        self.wanted = self.finding.kind, self.finding.name
        self.is_liveness = (
            self.finding.kind is FindingKind.FINAL_CHECK
            and not is_safety_check(case, self.finding.name)
        )
        self.was_repaired = (
            self.result.sim is not None and not self.result.sim.active_faults
        )
        self.limit = TIME_LIMIT_FACTOR * self.finding.time
        self.start = 0.0 if self.result.sim is None else self.settle()

    @property
    def finding(self) -> Finding:
        """The current failure. Raises NotReproduced if the case passes."""
        finding = self.result.finding
        if finding is None:
            raise NotReproduced(
                f"seed {self.case.seed}: the case does not fail with this code and "
                "these parameters. If it failed before, a node may use the modules "
                "random or time instead of self.rng and self.now"
            )
        return finding

    def settle(self) -> float:
        """Make the scheduled faults explicit, and return their earliest possible
        time.
        """
        self.case = self.case.with_explicit_faults()
        return self.case.build().now

    def failure(self) -> Failure:
        """Return the current case as a ``Failure``."""
        return Failure(self.case, self.case.seed, self.finding)

    # Testing candidates

    def still_fails(self, candidate: Case) -> bool:
        """Run a candidate, and adopt it if it fails in the same way."""
        if self.runs >= self.max_runs:
            raise OutOfRuns
        self.runs += 1
        end = self.end_of(candidate)
        result = judge(replace(candidate, until=end))
        if end != candidate.end and result.finding and result.finding.time > (end or 0):
            # A final check continued the run, so the failure depends on that end.
            candidate = replace(candidate, until=end)
        same = self.is_same(result)
        if same and self.accept and result.finding:
            same = self.accept(candidate, result.finding)
        if same:
            self.case = candidate
            self.result = result
        self.show(1, f"{len(self.case.actions or ())} faults left")
        return same

    def is_same(self, result: CaseResult) -> bool:
        """Return whether a run fails in the same way as the original."""
        finding = result.finding
        sim = result.sim
        if finding is None or (finding.kind, finding.name) != self.wanted:
            return False
        return not (
            self.is_liveness
            and self.was_repaired
            and (sim is None or sim.active_faults)
        )

    def end_of(self, candidate: Case) -> float | None:
        """Return the virtual time in seconds at which to stop a candidate."""
        if self.finding.kind is FindingKind.FINAL_CHECK:
            return candidate.end
        return self.limit if candidate.end is None else min(candidate.end, self.limit)

    # Reductions

    def shrink(self) -> None:
        """Apply all reductions until a whole round changes nothing."""
        before = None
        while before != self.case:
            before = self.case
            self.leave_out_faults()
            for name in self.case.sweep.operations:
                self.leave_out_operations(name)
            if not self.case.sweep.name:
                self.leave_out_parameters()
            if not self.is_liveness and self.result.sim is not None:
                self.move_faults_earlier()
                self.end_earlier()
                if self.messages:
                    self.withhold_messages()
                self.end_earlier()

    def leave_out_faults(self) -> None:
        """Remove faults, first paired with their repairs and then individually."""
        choice, faults = self.plan()

        def fails(kept: Iterable[Action]) -> bool:
            return self.still_fails(
                replace(self.case, actions=(*choice, *in_order(kept, faults)))
            )

        ddmin(with_repairs(faults), lambda units: fails(chain.from_iterable(units)))
        ddmin(self.plan()[1], fails)

    def plan(self) -> tuple[tuple[Action, ...], list[Action]]:
        """Return the message filter, if there is one, and the other actions."""
        actions = self.case.actions or ()
        first = (
            actions[:1]
            if actions and is_choice(actions[0]) and actions[0].at == self.start
            else ()
        )
        return first, list(actions[len(first) :])

    def leave_out_operations(self, name: str) -> None:
        """Remove items from the workload parameter ``name``."""
        ddmin(parameter(self.case, name), lambda kept: self.with_parameter(name, kept))

    def with_parameter(self, name: str, kept: Sequence[Any]) -> bool:
        """Return whether the case still fails with only these items in a parameter."""
        return self.still_fails(
            replace(self.case, parameters={**self.case.parameters, name: tuple(kept)})
        )

    def leave_out_parameters(self) -> None:
        """Remove final checks, and parameters other than the workload."""
        given = self.case.sweep.parameters
        fixed = {
            name: value
            for name, value in given.items()
            if name in self.case.sweep.operations
        }
        others = [name for name in given if name not in fixed]
        ddmin(
            others,
            lambda kept: self.with_sweep(
                parameters={**fixed, **{name: given[name] for name in kept}}
            ),
        )
        ddmin(
            self.case.sweep.checks,
            lambda kept: self.with_sweep(final_checks=tuple(kept)),
        )

    def with_sweep(self, **changes: Any) -> bool:
        """Return whether the case still fails with these changes to the sweep."""
        return self.still_fails(
            replace(self.case, sweep=replace(self.case.sweep, **changes))
        )

    def withhold_messages(self) -> None:
        """Drop messages. Leave the case unchanged if all of them are needed."""
        before = (self.case, self.result)
        messages = delivered(self.result.trace)
        if self.with_messages(messages) and len(
            ddmin(messages, self.with_messages)
        ) == len(messages):
            self.case, self.result = before

    def with_messages(self, messages: Sequence[Message]) -> bool:
        """Return whether the case still fails when only these messages arrive."""
        _, faults = self.plan()
        return self.still_fails(
            replace(self.case, actions=(only(messages, self.start), *faults))
        )

    def move_faults_earlier(self) -> None:
        """Move each fault to an earlier event's time, keeping the faults in order."""
        choice, faults = self.plan()
        for place in range(len(faults)):
            faults = self.plan()[1]
            earliest = faults[place - 1].at if place else self.start
            times = sorted(
                {
                    event.time
                    for event in self.result.trace
                    if earliest < event.time <= faults[place].at
                }
            )
            bisect_left(
                times,
                True,
                key=lambda time: self.with_time(choice, faults, place, time),
            )

    def with_time(
        self, choice: tuple[Action, ...], faults: list[Action], place: int, time: float
    ) -> bool:
        """Return whether the case still fails with one fault moved to ``time``."""
        moved = [*faults[:place], replace(faults[place], at=time), *faults[place + 1 :]]
        return time == faults[place].at or self.still_fails(
            replace(self.case, actions=(*choice, *moved))
        )

    def end_earlier(self) -> None:
        """End the run at the failure, or as early as the final check still fails."""
        if self.finding.kind is not FindingKind.FINAL_CHECK:
            earlier = replace(self.case, until=self.finding.time)
            # The failure may have come while a final check continued the run.
            if not earlier.sweep.checks or judge(earlier).finding == self.finding:
                self.case = earlier
            return
        times = sorted({event.time for event in self.result.trace})
        bisect_left(
            times,
            True,
            key=lambda time: self.still_fails(replace(self.case, until=time)),
        )


def is_safety_check(case: Case, name: str) -> bool:
    """Return whether the named final check is decorated with ``invariant``."""
    return any(
        hasattr(check, "description")
        for check in case.sweep.checks
        if name_of(check) == name
    )


def in_order(some: Iterable[Action], actions: Sequence[Action]) -> list[Action]:
    """Return the actions in ``some`` in the order that they have in ``actions``."""
    kept = list(some)
    return [action for action in actions if any(action is each for each in kept)]


def parameter(case: Case, name: str) -> tuple[Any, ...]:
    """Return a workload parameter's value. Raise ValueError if it is not a tuple."""
    given = {**case.sweep.parameters, **case.parameters}
    signature = inspect.signature(case.sweep.build).parameters
    value = given.get(name, signature[name].default if name in signature else None)
    if not isinstance(value, tuple):
        raise ValueError(
            f"operations has {name!r}: {name_of(case.sweep.build)} has no tuple "
            "parameter of that name"
        )
    return value
