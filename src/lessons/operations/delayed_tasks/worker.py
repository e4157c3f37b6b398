"""A worker that claims tasks, extends their leases and reports the outcomes."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping
from math import inf

from lessons.node import (
    Cancelled,
    Node,
    OutcomeUnknown,
    Rejected,
    RetryPolicy,
    RpcClient,
    Task,
    TimedOut,
    check_int,
    check_seconds,
    check_text,
    require,
)
from lessons.operations.delayed_tasks.lease import Claim
from lessons.operations.delayed_tasks.messages import (
    ClaimTask,
    CompleteTask,
    ExtendClaim,
    FailTask,
    LeaseLost,
    ReleaseTask,
)
from lessons.operations.delayed_tasks.queue import MAX_ERROR_LENGTH
from lessons.operations.delayed_tasks.task import MAX_NAME_LENGTH

Handler = Callable[[Claim], Awaitable[object]]
Report = CompleteTask | FailTask | ReleaseTask | None
WAIT = 10.0  # Seconds of a long poll.
POLL_POLICY = RetryPolicy(timeout=WAIT + 1.0, deadline=inf)


class NonRetryableError(Exception):
    """Raised by a handler to dead-letter its task without further attempts."""


class Run:
    """A running handler, with the ``outcome`` to report if it is interrupted."""

    def __init__(self, claim: Claim, work: Task) -> None:
        self.claim = claim
        self.work = work
        self.outcome: Report = None

    def end(self, outcome: Report) -> None:
        """Interrupt the handler, unless it has finished."""
        if not self.work.done:
            self.outcome = outcome
            self.work.cancel()


class TaskWorker(Node):
    """Executes tasks with at-least-once semantics.

    A handler may run more than once for a task, so it should pass ``claim.id`` to
    external systems as an idempotency key.

    An application uses ``register`` and ``stop``.

    Args:
        store: The name of the task store, or the names of its replicas.
        handlers: A coroutine function for each kind of task.
        concurrency: The number of tasks to run at once.
    """

    def __init__(
        self,
        store: str | tuple[str, ...],
        handlers: Mapping[str, Handler],
        concurrency: int = 1,
    ) -> None:
        check_int("concurrency", concurrency, minimum=1)
        self.rpc = RpcClient(self, store, RetryPolicy(deadline=inf))

        self.concurrency = concurrency
        self.handlers: dict[str, tuple[Handler, float]] = {}
        for kind, handler in handlers.items():
            self.register(kind, handler)

    def register(self, kind: str, handler: Handler, timeout: float = inf) -> None:
        """Add a handler, whose attempts fail after ``timeout`` seconds.

        Raises:
            ValueError: An argument is invalid, or the kind already has a handler.
        """
        check_text("kind", kind, MAX_NAME_LENGTH)
        require(kind not in self.handlers, "kind", kind, "one without a handler")
        require(callable(handler), "handler", handler, "a coroutine function")
        check_seconds("timeout", timeout, maximum=inf)
        self.handlers[kind] = handler, timeout

    def start(self) -> None:
        """Start one polling loop for each slot."""
        self.stopping = False
        self.active: list[Run] = []
        self.serving = [self.spawn(self.serve()) for _ in range(self.concurrency)]

    async def serve(self) -> None:
        """Claim and run tasks, one at a time, until the worker stops."""
        while not self.stopping:
            claim = await self.poll()
            if claim is not None and self.stopping:
                await self.report(ReleaseTask(claim.id, claim.token))
            elif claim is not None:
                await self.report(await self.work(claim))

    async def poll(self) -> Claim | None:
        """Long-poll the store for a task that this worker can handle."""
        reply = await self.rpc.call(ClaimTask(tuple(self.handlers), WAIT), POLL_POLICY)
        claim: Claim | None = reply.result
        return claim

    async def work(self, claim: Claim) -> Report:
        """Run a task while extending its lease, and return the report to send."""
        handler, timeout = self.handlers[claim.task.kind]
        run = Run(claim, self.spawn(self.attempt(handler, claim)))
        self.active.append(run)
        timers = [self.every(claim.task.lease / 3, self.extend, run)]
        if timeout < inf:
            failure = FailTask(claim.id, claim.token, f"timed out after {timeout:g} s")
            timers.append(self.after(timeout, run.end, failure))
        try:
            outcome: Report = await run.work
            return outcome
        except Cancelled:
            return run.outcome
        finally:
            self.active.remove(run)
            for timer in timers:
                timer.cancel()

    async def attempt(self, handler: Handler, claim: Claim) -> Report:
        """Call the handler, and turn any exception into a failure report."""
        try:
            await handler(claim)
        except Cancelled:
            raise
        except Exception as error:
            non_retryable = isinstance(error, NonRetryableError)
            text = f"{type(error).__name__}: {error}"[:MAX_ERROR_LENGTH]
            return FailTask(claim.id, claim.token, text, non_retryable)
        return CompleteTask(claim.id, claim.token)

    def extend(self, run: Run) -> None:
        """Start a lease extension. This is called after each third of the lease."""
        self.spawn(self.extend_once(run))

    async def extend_once(self, run: Run) -> None:
        """Request an extension, and interrupt the handler if the lease is lost."""
        claim = run.claim
        try:
            answer = await self.call(
                self.rpc.target,
                ExtendClaim(claim.id, claim.token),
                claim.task.lease / 3,
            )
        except TimedOut:
            return  # The lease leaves time for another extension.
        if isinstance(answer, LeaseLost):
            run.end(None)

    async def report(self, outcome: Report) -> None:
        """Send a report, retrying until the store replies."""
        if outcome is not None:
            try:
                await self.rpc.call(outcome)
            except (Rejected, OutcomeUnknown) as error:
                self.note("report rejected", reason=str(error))

    async def stop(self, deadline: float) -> None:
        """Shut down gracefully, releasing unfinished tasks after ``deadline`` s."""
        self.stopping = True
        timer = self.after(deadline, self.release_all)
        for slot in self.serving:
            await slot
        timer.cancel()

    def release_all(self) -> None:
        """Interrupt all handlers and return their tasks to the queue."""
        for run in list(self.active):
            run.end(ReleaseTask(run.claim.id, run.claim.token))
