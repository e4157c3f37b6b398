"""Trace validation: TLC checks that a run is a behaviour of the specification."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from lessons.agreement.raft.messages import RequestVote
from lessons.agreement.raft.study.checks.formal.steps import Step, steps
from lessons.agreement.raft.study.checks.formal.tla_values import NOBODY
from lessons.real.tla import tlc, written
from lessons.real.workspace import Workspace
from lessons.resources import data_directory
from lessons.trace import Sent, Trace

SAFETY = (
    "ElectionSafety",
    "LogMatching",
    "LeaderCompleteness",
    "StateMachineSafety",
    "Persistence",
)
PASSED = re.compile(r'<<"passed", (\d+), (\d+)>>')


@dataclass(frozen=True)
class SpecVerdict:
    """The result of validating one run. It is truthy if the run is ``accepted``.

    Attributes:
        steps: The number of steps in the run.
        passed: The number of steps that the specification allowed.
        stuck: The first step that it did not allow, if any.
        event: The transcript line of that step.
        broken: An invariant violated by the specification itself, if any.
    """

    steps: int
    passed: int
    stuck: Step | None = None
    event: str = ""
    broken: str = ""

    @property
    def accepted(self) -> bool:
        """Whether the run is non-empty and the specification allows all of it."""
        return 0 < self.steps == self.passed and not self.broken

    def __bool__(self) -> bool:
        return self.accepted

    def __str__(self) -> str:
        if self.broken:
            return f"{self.broken} is broken after {self.passed} of {self.steps} steps"
        if not self.steps:
            return "no steps: nothing was judged"
        if self.stuck is None:
            return f"{self.steps} steps: the specification allows them all"
        action = f'"{self.stuck.action}" of {self.stuck.server}'
        return (
            f"{self.passed} of {self.steps} steps, "
            f"then {action} is not allowed: {self.event.strip()}"
        )


def validate(traces: Iterable[Trace]) -> list[SpecVerdict]:
    """Validate each run against the specification.

    Raises:
        ValueError: If a run changes the membership.
        Missing: If Java or TLC is not installed.
    """
    recorded = [(trace, steps(trace)) for trace in traces]
    worlds = [(servers_of(trace), uses_pre_vote(trace)) for trace, _ in recorded]
    verdicts: dict[int, SpecVerdict] = {}
    for world in dict.fromkeys(worlds):
        places = [place for place, each in enumerate(worlds) if each == world]
        found = judged([recorded[place][1] for place in places], *world)
        verdicts |= {
            place: shown(recorded[place][0], each)
            for place, each in zip(places, found, strict=True)
        }
    return [verdicts[place] for place in range(len(recorded))]


def shown(trace: Trace, verdict: SpecVerdict) -> SpecVerdict:
    """Add the transcript line of the rejected step to a verdict."""
    return (
        replace(verdict, event=trace.lines()[verdict.stuck.event])
        if verdict.stuck
        else verdict
    )


def servers_of(trace: Trace) -> tuple[str, ...]:
    """The Raft servers of a run."""
    return tuple(
        sorted(name for name, fields in trace.watched.items() if "entries" in fields)
    )


def uses_pre_vote(trace: Trace) -> bool:
    """Whether the servers of a run use pre-votes."""
    return any(
        isinstance(each.message, RequestVote) and each.message.pre
        for each in trace.only(Sent)
    )


def judged(
    runs: Sequence[Sequence[Step]], servers: Sequence[str], pre_vote: bool
) -> list[SpecVerdict]:
    """Run TLC on the steps of runs that have the same servers."""
    with Workspace("run") as space:
        recorded = space.write("Recorded.tla", module_of(runs))
        extra_files = [specification("Raft.tla"), recorded]
        found = tlc(
            specification("RaftTrace.tla"),
            configuration(servers, pre_vote),
            extra_files,
        )
    passed = [0] * (1 + len(runs))
    for number, place in PASSED.findall(found.text):
        passed[int(number)] = max(passed[int(number)], int(place))
    return [
        verdict(run, count, found.broken)
        for run, count in zip(runs, passed[1:], strict=True)
    ]


def verdict(run: Sequence[Step], passed: int, broken: str) -> SpecVerdict:
    """Build the verdict for a run of which ``passed`` steps were allowed."""
    return SpecVerdict(
        len(run), passed, run[passed] if passed < len(run) else None, broken=broken
    )


def module_of(runs: Sequence[Sequence[Step]]) -> str:
    """A module of TLA+ that holds runs."""
    listed = ",\n".join("<<\n" + ",\n".join(map(record, run)) + "\n>>" for run in runs)
    return f"---- MODULE Recorded ----\nRuns == <<\n{listed}\n>>\n====\n"


def record(step: Step) -> str:
    """A step as RaftTrace reads it."""
    seen = () if step.seen is None else (step.seen,)
    return written(
        {"s": step.server, "act": step.action, "arg": step.argument, "seen": seen}
    )


def configuration(servers: Sequence[str], pre_vote: bool) -> str:
    """Return the TLC configuration for the given servers."""
    return "\n".join(
        [
            f"CONSTANTS Server = {written(list(servers))} "
            f"Nobody = {written(NOBODY)} Value = {{}}",
            f"PreVote = {written(pre_vote)}",
            f"SPECIFICATION Traced INVARIANTS {' '.join(SAFETY)} "
            f"PROPERTIES LeaderAppendOnly",
        ]
    )


def specification(name: str) -> Path:
    """Return the path of a file of the TLA+ specification.

    Raises:
        FileNotFoundError: The specification has no such file.
    """
    path = data_directory("spec") / name
    if not path.is_file():
        raise FileNotFoundError(
            f"{name} is not at {path}: the specification is in the book's repository"
        )
    return path
