"""A worker for workflow tasks and activities. Its only state is a cache."""

from __future__ import annotations

import json
from collections.abc import Awaitable, Callable, Mapping
from contextlib import ExitStack
from functools import partial
from math import inf
from typing import Any, ClassVar

from lessons.node.validation import check_int, require
from lessons.operations.delayed_tasks import (
    Claim,
    NonRetryableError,
    TaskWorker,
)
from lessons.operations.delayed_tasks.messages import CompleteTask
from lessons.operations.delayed_tasks.worker import Handler, Report
from lessons.operations.workflow.client import WorkflowClient
from lessons.operations.workflow.history import as_json, check_name, events_of
from lessons.operations.workflow.replay import Program, Replayer
from lessons.operations.workflow.service import run_of

# Called with the worker, claim and argument. ``claim.id`` is its idempotency key.
Activity = Callable[[Any, Claim, Any], Awaitable[Any]]


class WorkflowWorker(TaskWorker):
    """Executes workflow tasks and activities.

    An application uses ``add_program`` and ``add_activity``.

    Args:
        service: The name of the service, or the names of its replicas.
        programs: Workflow functions, by name.
        activities: Activity functions, by name.
        concurrency: The number of tasks to run at once.
        cache_size: The number of runs kept in memory to avoid replaying them.
    """

    replayer_class: ClassVar[type[Replayer]] = Replayer

    def __init__(
        self,
        service: str | tuple[str, ...],
        programs: Mapping[str, Program],
        activities: Mapping[str, Activity],
        concurrency: int = 4,
        cache_size: int = 100,
    ) -> None:
        check_int("cache_size", cache_size)
        super().__init__(service, {}, concurrency)
        self.client = WorkflowClient(self, service)
        self.rpc = self.client.rpc  # Share what is known about the current leader.
        self.cache_size = cache_size
        self.programs: dict[str, Program] = {}
        self.cache: dict[int, Replayer] = {}  # By run, least recently used first.
        for name, program in programs.items():
            self.add_program(name, program)
        for name, activity in activities.items():
            self.add_activity(name, activity)

    def add_program(self, name: str, program: Program) -> None:
        """Register a workflow function. Raise ValueError if the name is taken."""
        check_name("name", name)
        require(
            callable(program),
            "program",
            program,
            "a coroutine function of a flow and an input",
        )
        self.register(f"turn of {name}", partial(self.run_workflow_task, name))
        self.programs[name] = program

    def add_activity(self, name: str, activity: Activity, timeout: float = inf) -> None:
        """Register an activity whose attempts fail after ``timeout`` seconds."""
        check_name("name", name)
        require(
            callable(activity),
            "activity",
            activity,
            "a coroutine function of a worker, a claim and an argument",
        )
        self.register(f"do {name}", partial(self.perform, activity), timeout)

    async def attempt(self, handler: Handler, claim: Claim) -> Report:
        """Report only failures: recording a result already completes the task."""
        outcome = await super().attempt(handler, claim)
        return None if isinstance(outcome, CompleteTask) else outcome

    async def perform(self, activity: Activity, claim: Claim) -> None:
        """Run an activity and report its result. A crash in between repeats it."""
        result = await activity(self, claim, json.loads(claim.task.payload))
        try:
            as_json("result", result)
        except ValueError as error:
            raise NonRetryableError(str(error)) from None
        run, command_id = map(int, claim.id.split("."))
        await self.client.call("answer", run, command_id, "completed", result)

    async def run_workflow_task(self, name: str, claim: Claim) -> None:
        """Run a workflow task, retrying with a fresh replay until it commits."""
        run = run_of(claim.id)
        committed = False
        while not committed:
            with ExitStack() as cleanup:
                replayer = self.recall(run, self.programs[name])
                cleanup.callback(replayer.close)
                if (work := await self.fetch(run, replayer.length)) is None:
                    return
                if committed := await self.play(run, replayer, *work):
                    cleanup.pop_all()
                    self.keep(run, replayer)

    async def fetch(
        self, run: int, length: int
    ) -> tuple[list[Any], list[Any], float] | None:
        """Return a run's history after ``length``, its pending events and the time.

        Returns None if the run has nothing to do.
        """
        history: list[Any] = []
        pending: list[Any] = []
        while reply := await self.client.call(
            "fetch", run, length + len(history), len(pending)
        ):
            more_history, more_pending, is_last, time = reply
            if more_history:
                history += more_history
                pending = []
            pending += more_pending
            if is_last:
                return history, pending, time
        return None

    async def play(
        self,
        run: int,
        replayer: Replayer,
        history: list[Any],
        new_events: list[Any],
        time: float,
    ) -> bool:
        """Replay, execute a new workflow task, and return whether it committed."""
        replayer.follow(events_of(history))
        base = replayer.length
        commands = replayer.turn(events_of(new_events), time)
        return bool(
            await self.client.call(
                "commit",
                run,
                base,
                len(new_events),
                time,
                commands,
                replayer.flow.shown,
            )
        )

    def recall(self, run: int, program: Program) -> Replayer:
        """Take a run's replayer from the cache, or create a new one."""
        cached = self.cache.pop(run, None)
        if cached is not None and cached.program is program:
            return cached
        if cached is not None:
            cached.close()
        return self.replayer_class(program)

    def keep(self, run: int, replayer: Replayer) -> None:
        """Cache an unfinished run, evicting the oldest if necessary."""
        if run in self.cache:  # Another slot has run a task for this run meanwhile.
            self.cache.pop(run).close()
        if replayer.main and not replayer.main.ended:
            self.cache[run] = replayer
        if len(self.cache) > self.cache_size:
            self.cache.pop(next(iter(self.cache))).close()
