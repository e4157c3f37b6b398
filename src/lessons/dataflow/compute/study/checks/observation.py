"""The progress of a job on either master, in the one form that the invariants read."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Protocol

from lessons.dataflow.compute import pairs_of
from lessons.dataflow.compute.study.checks.workload import VERSE
from lessons.minimal import compute as minimal

if TYPE_CHECKING:
    from lessons.sim import State
    from lessons.sim.world import World

#: The outcome of each task, or None if the task has not ended.
Outcomes = Mapping[str, object]


class JobState(Protocol):
    """What the invariants need to know."""

    def word_counts(self) -> Iterator[tuple[str, Sequence[tuple[str, Any]]]]:
        """Yield the input text and the output of each finished word count."""

    def writers(self) -> Iterator[tuple[str, str, list[str]]]:
        """Yield a task, its accepted attempt, and the writers of its output."""

    def attempts(self) -> Iterator[tuple[str, Sequence[str], bool]]:
        """Yield each attempt's task, the task's parents, and whether it is done."""

    def outcomes(self) -> Iterator[tuple[int, Outcomes]]:
        """Yield each active master's fencing token, and the outcomes that it holds."""

    def reported(self) -> Outcomes:
        """Return the outcomes that clients have been told."""

    def unfinished(self) -> list[str]:
        """Describe the results that are still missing."""


def nodes_watching(world: World, state: State, field: str) -> list[Any]:
    """Return the running nodes that watch ``field``."""
    machines: Any = world.machines
    return [machines[each.name].process.node for each in state.watching(field)]


def job_state(world: World, state: State) -> JobState:
    """Return the state of whichever implementation is being simulated."""
    if world.has(minimal.Master) and "commits" in state["master"]:
        return MinimalJob(state["master"])
    return FullJob(world, state)


class MinimalJob:
    """Reads the watched fields of the minimal master, which has no separate client."""

    def __init__(self, master: Any) -> None:
        self.master = master

    def word_counts(self) -> Iterator[tuple[str, Sequence[tuple[str, Any]]]]:
        """Yield the text and the output, once every reduce task has finished."""
        if not self.master.remaining:
            yield " ".join(self.master.splits.values()), self.master.result

    def writers(self) -> Iterator[tuple[str, str, list[str]]]:
        """Yield the attempts whose results were added for each reduce task."""
        for task in dict.fromkeys(task for task, _, _ in self.master.commits):
            ids = [str(id) for name, id, _ in self.master.commits if name == task]
            yield task, ids[0], ids

    def attempts(self) -> Iterator[tuple[str, Sequence[str], bool]]:
        """Yield all attempts. Every map task is a parent of every reduce task."""
        maps = list(self.master.splits)
        for _, _, _, label, _, _ in self.master.bars:
            task = label.rstrip("+")
            yield task, [] if task in maps else maps, task in self.master.accepted

    def outcomes(self) -> Iterator[tuple[int, Outcomes]]:
        """Yield the part of the output that each reduce task has contributed."""
        result = set(self.master.result)
        ended = {task: result & set(pairs) for task, _, pairs in self.master.commits}
        yield 0, ended | dict.fromkeys(self.master.remaining)

    def reported(self) -> Outcomes:
        """Return nothing, because the output stays at the master."""
        return {}

    def unfinished(self) -> list[str]:
        """Name the reduce tasks that have not finished."""
        return [f"{task} is unfinished" for task in self.master.remaining]


class FullJob:
    """Reads the clients, workers and masters of the full package."""

    def __init__(self, world: World, state: State) -> None:
        self.world = world
        self.state = state

    def nodes(self, field: str) -> list[Any]:
        """Return the running nodes that watch ``field``."""
        return nodes_watching(self.world, self.state, field)

    def word_counts(self) -> Iterator[tuple[str, Sequence[tuple[str, Any]]]]:
        """Yield the sample verse, and the counts that a client has collected."""
        for user in self.nodes("left"):
            tasks = [task for task in user.last if task.kind == "words.reduce"]
            if tasks and not user.left:
                text = "".join(user.outputs[task.id] for task in tasks)
                yield " ".join(VERSE), list(pairs_of(text))

    def writers(self) -> Iterator[tuple[str, str, list[str]]]:
        """Yield the tasks whose output is the id of the attempt that wrote it."""
        for user in self.nodes("left"):
            for task in user.last:
                if task.kind == "sign" and task.id in user.outputs:
                    accepted = user.outcomes[task.id].attempt
                    yield task.id, accepted, user.outputs[task.id].split()

    def attempts(self) -> Iterator[tuple[str, Sequence[str], bool]]:
        """Yield what the workers execute, regardless of the master's state."""
        for worker in self.nodes("running"):
            for run in worker.executions.values():
                parents = run.spec.after + run.spec.reads
                yield run.spec.id, parents, run.report.state == "done"

    def outcomes(self) -> Iterator[tuple[int, Outcomes]]:
        """Yield the outcomes in each active master's job tracker."""
        for master in self.nodes("tasks"):
            if master.active:
                tasks = master.tracker.tasks.items()
                yield master.tracker.token, {id: task.outcome for id, task in tasks}

    def reported(self) -> Outcomes:
        """Return the outcomes that the job owners have received."""
        users = self.nodes("left")
        return dict(item for user in users for item in user.outcomes.items())

    def unfinished(self) -> list[str]:
        """Name the clients that lack results."""
        users = self.state.watching("left")
        return [f"{user.name} lacks {user.left} results" for user in users if user.left]
