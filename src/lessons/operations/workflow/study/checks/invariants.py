"""The workflow engine's safety and liveness properties."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import closing
from types import SimpleNamespace
from typing import Any

from lessons.check import invariant
from lessons.dataflow.compute.study.checks.invariants import NodeInvariant
from lessons.minimal import workflow as minimal
from lessons.operations.workflow import (
    NondeterminismError,
    Program,
    Replayer,
    WorkflowEvent,
    WorkflowInstance,
    WorkflowTask,
)
from lessons.operations.workflow.history import RESULTS, Events
from lessons.operations.workflow.study.programs import DIAMOND
from lessons.sim import Simulation, State
from lessons.sim.world import World


def replay_error(
    program: Program, history: Events, kind: type[Replayer] = Replayer
) -> str | None:
    """Return why a program is incompatible with a history, or None."""
    with closing(kind(program)) as replayer:
        try:
            replayer.follow(history)
        except NondeterminismError as error:
            return str(error)
    return None


def instances(sim: Simulation, service: str = "service") -> dict[str, WorkflowInstance]:
    """Return the workflows in a service's history store."""
    return dict(vars(sim.node(service))["history_store"].instances)


def applied_index(service: Any) -> int:
    """Return how much of the Raft log a replica has applied, or 0 for a lone server."""
    return getattr(service, "last_applied", 0)


def translated(workflow_id: str, events: minimal.History) -> Any:
    """Describe a minimal history with the fields of a WorkflowInstance."""
    history = list[WorkflowEvent]()
    inbox = [WorkflowEvent("began")]
    ids = dict[str, int]()  # The latest command with each name.
    count = 0
    state = "running"
    for event in events[1:]:
        if event.kind == "result":
            inbox.append(WorkflowEvent("completed", ids.get(event.name, 0)))
            continue
        if event.kind == "complete":
            command = WorkflowEvent("finished")
            state = "completed"
        else:
            count += 1
            ids[event.name] = count
            kind = "scheduled" if event.kind == "activity" else "timer"
            command = WorkflowEvent(kind, count, event.name)
        history += [*inbox, WorkflowEvent("turn"), command]
        inbox = []
    return SimpleNamespace(
        id=workflow_id,
        run=workflow_id,
        name=events[0].name,
        state=state,
        history=history,
        inbox=inbox,
    )


class WorkflowInvariant(NodeInvariant):
    """Base class of invariants that inspect the history store."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.seen: dict[Any, Any] = {}
        self.highest_applied = 0

    def current_services(self, state: State) -> list[Any]:
        """Return the running services, except replicas that are known to lag."""
        services = self.nodes(state, "state")
        self.highest_applied = max(
            [self.highest_applied, *map(applied_index, services)]
        )
        return [
            each for each in services if applied_index(each) == self.highest_applied
        ]

    def instances(self, state: State) -> Iterator[WorkflowInstance]:
        """All workflows, if the service is up."""
        if state.has("state"):
            for service in self.current_services(state):
                yield from service.history_store.instances.values()
            return
        for service in self.nodes(state, "histories"):
            for workflow_id, events in service.histories.items():
                yield translated(workflow_id, events)


@invariant(
    ("Replaying some deployed program reproduces exactly the recorded commands."),
    cite="Burckhardt et al. 2021",
)
class HistoryReplays(WorkflowInvariant):
    """Replays each history with every program that a worker has ever had."""

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.deployed: dict[Program, str] = {}

    def __call__(self, state: State) -> str | None:
        for worker in self.nodes(
            state, "replayed" if state.has("replayed") else "code"
        ):
            self.deployed |= {
                program: name for name, program in worker.programs.items()
            }
        for each in self.instances(state):
            if self.seen.get(each.run, 0) != len(each.history):
                self.seen[each.run] = len(each.history)
                found = [
                    replay_error(program, each.history)
                    for program, name in self.deployed.items()
                    if name == each.name
                ]
                if all(found):
                    # Omit the numbers of events and commands, which are not drawn.
                    reason = re.sub(r"^event \d+: |scheduled| \d+ ?", "", str(found[0]))
                    return f"no deployed code matches {each.id}: {reason}"
        return None


@invariant("A history only grows, also through a crash.")
class HistoryIsAppendOnly(WorkflowInvariant):
    """Compares each history with the one seen at the previous check."""

    def __call__(self, state: State) -> str | None:
        for each in self.instances(state):
            before = self.seen.get(each.run, [])
            if each.history[: len(before)] != before:
                return f"the first {len(before)} events of {each.id} have changed"
            self.seen[each.run] = list(each.history)
        return None


@invariant("Each command has at most one result.")
class OneResultPerCommand(WorkflowInvariant):
    """Looks for two results with the same command ID."""

    def __call__(self, state: State) -> str | None:
        for each in self.instances(state):
            ids = [
                event.id for event in each.history + each.inbox if event.kind in RESULTS
            ]
            if len(set(ids)) < len(ids):
                repeated = max(ids, key=ids.count)
                names = (
                    it.name for it in each.history if it.id == repeated and it.name
                )
                command = next(names, f"command {repeated}")
                return f"the history of {each.id} has two results for {command}"
        return None


@invariant("A workflow that has ended never changes its state or history.")
class FinalStateIsPermanent(WorkflowInvariant):
    """Checks that a workflow that has ended stays as it was."""

    def __call__(self, state: State) -> str | None:
        for each in self.instances(state):
            now = each.state, len(each.history)
            if self.seen.get(each.id, now) != now:
                return f"{each.id} changed after it ended, and is now {each.state}"
            if each.state != "running":
                self.seen[each.id] = now
        return None


@invariant("A workflow is deleted only after it has ended, and never returns.")
class OnlyEndedWorkflowsExpire(WorkflowInvariant):
    """Applies to workloads that never reuse a workflow's ID."""

    def __call__(self, state: State) -> str | None:
        for service in self.current_services(state):
            stored = service.history_store.instances
            for id, previous in self.seen.items():
                if previous == "running" and id not in stored:
                    return f"{id} has disappeared while it was running"
                if previous == "deleted" and id in stored:
                    return f"{id} was deleted, and has been started again"
            self.seen = dict.fromkeys(self.seen, "deleted")
            self.seen |= {id: each.state for id, each in stored.items()}
        return None


@invariant("The customer is charged at most once for the order.")
def ChargedOnce(state: State) -> str | None:
    """The shop's own requirement, which also depends on the bank."""
    for bank in state.watching("charges"):
        if len(bank.charges) > 1:
            return f"Alice was charged {len(bank.charges)} times"
    return None


def JoinRunsOnce(tasks: Sequence[WorkflowTask], history: Events) -> str | None:
    """Each task of an unconditional graph runs once, after its predecessors."""
    names = dict[int, str]()
    done = set[str]()
    needs = {task.kind: task.after for task in tasks}
    for event in history:
        if event.kind == "completed":
            done.add(names[event.id])
        elif event.kind == "scheduled":
            names[event.id] = event.name
            if not done.issuperset(needs[event.name]):
                return f"{event.name} begins before all that it needs is done"
    counts = Counter(names.values())
    return next(
        (f"{name} runs {counts[name]} times" for name in needs if counts[name] != 1),
        None,
    )


def NoSignalLost(sim: Simulation) -> str | None:
    """The collector has consumed each of its three signals once, in order."""
    return lost_signals(instances(sim)["items"])


def lost_signals(collector: WorkflowInstance) -> str | None:
    """Describe a collector's result, unless it is the list of its three signals."""
    taken = json.loads(collector.result)
    return (
        None
        if taken == [1, 2, 3]
        else f"signals 1, 2 and 3 were accepted, but the result is {taken}"
    )


@invariant("The collector gets all its signals, and the graph runs each task once.")
class OutcomesAreCorrect(WorkflowInvariant):
    """Checks the random scenario's workflows as they end, because they may expire."""

    def __call__(self, state: State) -> str | None:
        for each in self.instances(state):
            if each.state == "running" or each.run in self.seen:
                continue
            self.seen[each.run] = each.state
            if each.state == "failed":
                return f"{each.id} has failed: {each.result}"
            if each.name == "collector" and (problem := lost_signals(each)):
                return problem
            if each.name == "graph" and (
                problem := JoinRunsOnce(DIAMOND, each.history)
            ):
                return problem
        return None


def HistoryWithinLimit(sim: Simulation) -> str | None:
    """No workflow exceeded the history limit. This is its author's responsibility."""
    return next(
        (
            f"{id}: {each.result}"
            for id, each in instances(sim).items()
            if "events" in each.result
        ),
        None,
    )


DURABLE = (
    HistoryReplays,
    HistoryIsAppendOnly,
    OneResultPerCommand,
    FinalStateIsPermanent,
)
