"""Durable execution of sequential workflows, by replay (Burckhardt et al. 2021).

``lessons.operations.workflow`` adds signals, parallel branches, failed activities,
cancellation, version markers, continue-as-new, caching and replication.
"""

from collections.abc import Awaitable, Callable, Coroutine, Generator
from contextlib import closing
from dataclasses import replace
from typing import Any

from lessons.node import Node, TimedOut, message


@message
class Event:
    """One entry of a history.

    The first event has the kind "started". After it, commands ("activity", "timer"
    or "complete") alternate with their results ("result").
    """

    kind: str
    name: str = ""  # The name of the workflow function or of the activity.
    value: Any = None  # An argument, a duration or a result.
    time: float = 0.0  # When the service recorded the event.

    def __await__(self) -> Generator["Event", Any, Any]:
        # Hand this command to the caller of send(), and wait to be sent its result.
        return (yield self)


class Flow:
    """Creates the commands that a workflow can await. It performs no I/O."""

    def do(self, name: str, argument: Any = None) -> Event:
        """Ask for an activity to be executed."""
        return Event("activity", name, argument)

    def sleep(self, seconds: float) -> Event:
        """Ask for a durable timer."""
        return Event("timer", value=seconds)


History = tuple[Event, ...]
Program = Callable[[Any, Any], Coroutine[Any, Any, Any]]


def resume(coroutine: Coroutine[Any, Any, Any], result: Any) -> Event:
    """Give a workflow the result it is waiting for, and return its next command."""
    try:
        command: Event = coroutine.send(result)
    except StopIteration as stop:  # The workflow function has returned.
        command = Event("complete", value=stop.value)
    return command


def replay(program: Program, history: History) -> Event:
    """Run a workflow from its first line, and return its first unrecorded command.

    Every command in the history must have its result.
    """
    commands = history[1::2]
    results = history[2::2]
    with closing(program(Flow(), history[0].value)) as coroutine:
        issued = resume(coroutine, None)
        for recorded, result in zip(commands, results, strict=False):
            check_command(recorded, issued)
            issued = resume(coroutine, result.value)
    return issued


class NondeterminismError(Exception):
    """The workflow's code does not match its history."""


def check_command(recorded: Event, issued: Event) -> None:
    """Raise NondeterminismError unless both have the same kind and name."""
    if (recorded.kind, recorded.name) != (issued.kind, issued.name):
        raise NondeterminismError(
            f"the history has {recorded.name or recorded.kind}, "
            f"but the code issues {issued.name or issued.kind}"
        )


@message
class Append:
    """Add an event to a history, provided that it still has ``length`` events."""

    workflow_id: str
    length: int
    event: Event


@message
class Ack:
    """The event is durable, or the history had already moved on."""


class HistoryService(Node):
    """Stores the histories and hands out tasks. It never runs workflow code."""

    lease = 0.5  # Seconds before an unfinished task is offered again.

    def start(self) -> None:
        workflow_ids = self.disk.keys()
        self.histories: dict[str, History] = {
            workflow_id: self.disk.get(workflow_id) for workflow_id in workflow_ids
        }
        self.leased_until: dict[str, float] = {}

    def on_append(self, sender: str, request: Append) -> None:
        """Accept only the first event that is proposed for each position."""
        if len(self.histories.get(request.workflow_id, ())) == request.length:
            self.append(request.workflow_id, request.event)
        self.reply(Ack())

    def append(self, workflow_id: str, event: Event) -> None:
        """Record an event durably, which ends the workflow's current task."""
        history = (*self.histories.get(workflow_id, ()), replace(event, time=self.now))
        self.disk.put(workflow_id, history)
        self.disk.sync()
        self.histories[workflow_id] = history
        self.leased_until.pop(workflow_id, None)

    def on_poll(self, sender: str, request: "Poll") -> None:
        """Lease a workflow that has work to do to the polling worker."""
        self.fire_timers()
        for workflow_id, history in self.histories.items():
            has_work = history[-1].kind not in ("timer", "complete")
            deadline = self.leased_until.get(workflow_id, self.monotonic)
            if has_work and deadline <= self.monotonic:
                self.leased_until[workflow_id] = self.monotonic + self.lease
                # Move it to the back, so that a stuck workflow starves no other.
                self.histories[workflow_id] = self.histories.pop(workflow_id)
                self.reply(Task(workflow_id, history))
                return
        self.reply(NoTask())

    def fire_timers(self) -> None:
        """Record a result for every timer whose deadline has passed."""
        for workflow_id, history in list(self.histories.items()):
            last = history[-1]
            if last.kind == "timer" and self.now >= last.time + last.value:
                self.append(workflow_id, Event("result"))


@message
class Poll:
    """Ask for a task."""


@message
class Task:
    """Produce the next event of this history."""

    workflow_id: str
    history: History


@message
class NoTask:
    """There is nothing to do at the moment."""


#: Called with the worker, an idempotency key and the activity's argument.
Activity = Callable[[Node, str, Any], Awaitable[Any]]


class Worker(Node):
    """Executes workflow tasks and activities, and keeps no state between them."""

    def __init__(
        self, programs: dict[str, Program], activities: dict[str, Activity]
    ) -> None:
        self.programs = programs
        self.activities = activities

    async def start(self) -> None:
        while True:
            try:
                task = await self.call("service", Poll(), timeout=0.2)
                if isinstance(task, NoTask):
                    await self.sleep(0.1)
                    continue
                event = await self.execute(task)
                request = Append(task.workflow_id, len(task.history), event)
                await self.call("service", request, timeout=0.2)
            except (TimedOut, NondeterminismError) as error:
                # Give up. The task is offered again when its lease expires.
                self.note(str(error))

    async def execute(self, task: Task) -> Event:
        """Return the result of the pending activity, or else the next command."""
        last = task.history[-1]
        if last.kind != "activity":
            return self.next_command(task.history)
        # Every attempt at this activity sees the same length, and so the same key.
        key = f"{task.workflow_id}/{len(task.history)}"
        result = await self.activities[last.name](self, key, last.value)
        return Event("result", last.name, result)

    def next_command(self, history: History) -> Event:
        """Execute a workflow task."""
        return replay(self.programs[history[0].name], history)
