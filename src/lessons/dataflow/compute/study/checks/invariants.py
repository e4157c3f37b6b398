"""Invariants over the master's state, the workers' attempts and clients' results.

All except ``NoOvercommit`` judge both the minimal MapReduce and the full package.
"""

from __future__ import annotations

from collections import Counter
from math import fsum, isclose
from typing import TYPE_CHECKING, Any

from lessons.check import invariant
from lessons.dataflow.compute.study.checks.observation import job_state, nodes_watching

if TYPE_CHECKING:
    from lessons.sim import Simulation, State
    from lessons.sim.world import World


class NodeInvariant:
    """Base class of invariants that inspect the nodes' internal state."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.machines: Any = world.machines

    def nodes(self, state: State, field: str) -> list[Any]:
        """Return the running nodes that watch ``field``."""
        return nodes_watching(self.world, state, field)


@invariant(
    "The output equals that of a sequential run on one machine.",
    cite="Dean and Ghemawat 2004, section 3.3",
)
class MatchesSequentialRun(NodeInvariant):
    """Compares the output with an independent count of the words."""

    def __call__(self, state: State) -> str | None:
        for text, pairs in job_state(self.world, state).word_counts():
            counts = sorted(Counter(text.split()).items())
            if sorted(pairs) != counts:
                found = f"{len(pairs)} counts for {len(counts)} words"
                wrong = sorted(pair for pair in pairs if pair not in counts)
                return f"{found}; wrong: {wrong}" if wrong else found
        return None


@invariant(
    "Of each task exactly one attempt's output is visible.",
    cite="Dean and Ghemawat 2004, section 3.3",
)
class OneCommittedOutput(NodeInvariant):
    """Compares the writers of each output with the attempt that was accepted."""

    def __call__(self, state: State) -> str | None:
        for task, accepted, writers in job_state(self.world, state).writers():
            if writers != [accepted]:
                return (
                    f"attempt {accepted} of {task} succeeded, "
                    f"but the output was written by {' and '.join(writers)}"
                )
        return None


@invariant(
    "Allocations match the running attempts, and no worker exceeds its capacity."
)
class NoOvercommit(NodeInvariant):
    """Checks both the master's accounting and the workers' actual load."""

    def __call__(self, state: State) -> str | None:
        for master in self.nodes(state, "tasks") if state.has("tasks") else ():
            for name, pool in master.tracker.pools.items():
                used = needs_of(
                    [
                        each
                        for each in master.tracker.running.values()
                        if each.worker == name
                    ]
                )
                if pool.free != {
                    resource: has - used.get(resource, 0)
                    for resource, has in pool.capacity.items()
                }:
                    return (
                        f"{name} uses {used or 'nothing'} of {pool.capacity}, "
                        f"but only {pool.free} is free"
                    )
        for worker in self.nodes(state, "running"):
            for resource, amount in needs_of(worker.executions.values()).items():
                if amount > (has := worker.capacity.get(resource, 0)) and not isclose(
                    amount, has
                ):
                    return (
                        f"{worker.name} has {has:g} {resource}, "
                        f"but runs tasks that need {amount:g}"
                    )
        return None


def needs_of(attempts: Any) -> dict[str, float]:
    """Return the total resources that the attempts need."""
    demands = [each.spec.demand for each in attempts]
    return {
        resource: fsum(each.get(resource, 0) for each in demands)
        for demand in demands
        for resource in demand
    }


@invariant("No attempt starts before all parents of its task have finished.")
class ParentsFinishFirst(NodeInvariant):
    """Remembers the tasks of which some attempt has finished."""

    done: frozenset[str] = frozenset()

    def __call__(self, state: State) -> str | None:
        attempts = list(job_state(self.world, state).attempts())
        self.done |= {task for task, _, is_done in attempts if is_done}
        for task, parents, _ in attempts:
            if not self.done.issuperset(parents):
                return f"{task} runs before its parents are done"
        return None


@invariant("Once a task has an outcome, it is never changed or withdrawn.")
class OutcomeIsFinal(NodeInvariant):
    """Also checks that outcomes reported to clients survive a failover."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.ended: dict[int, dict[str, object]] = {}

    def __call__(self, state: State) -> str | None:
        job = job_state(self.world, state)
        for token, outcomes in job.outcomes():
            if token not in self.ended:
                is_successor = token > max(self.ended, default=0)
                self.ended[token] = dict(job.reported()) if is_successor else {}
            ended = self.ended[token]
            for task, outcome in outcomes.items():
                before = ended.get(task, outcome)
                if before is not outcome and before != outcome:
                    change = "been withdrawn" if outcome is None else "changed"
                    return f"the outcome of {task} has {change}"
                if outcome is not None:
                    ended[task] = outcome
        return None


def AllJobsFinish(sim: Simulation) -> str | None:
    """Every job finishes."""
    return "; ".join(job_state(sim.world, sim.state).unfinished()) or None


CORE_INVARIANTS = (
    OneCommittedOutput,
    MatchesSequentialRun,
    ParentsFinishFirst,
    OutcomeIsFinal,
)
INVARIANTS = (*CORE_INVARIANTS, NoOvercommit)
