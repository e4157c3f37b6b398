"""Run one coroutine on a simulated node, on behalf of code outside the simulation."""

from __future__ import annotations

from collections.abc import Coroutine
from inspect import CORO_CREATED, getcoroutinestate, iscoroutine
from typing import TYPE_CHECKING, Any, TypeVar

from lessons.node import Cancelled, Future, check_seconds, plain_number
from lessons.node.errors import DiskFailed
from lessons.sim.errors import EndlessRun, RunIsOver, busiest, suggest_await
from lessons.sim.event_loop import TIME

if TYPE_CHECKING:
    from lessons.sim.simulation import Simulation

T = TypeVar("T")

#: The default limit on the duration of an operation, in virtual seconds.
TIMEOUT = 120.0


def complete(
    sim: Simulation,
    name: str,
    operation: Coroutine[Any, Any, T],
    timeout: float,
    limit: int,
) -> T:
    """Implement ``Simulation.complete``, running at most ``limit`` events."""
    if not iscoroutine(operation):
        raise TypeError(
            f"operation is {operation!r}: it must be a call of an async function"
        )
    outcome: Future[T] = Future()
    try:
        timeout = plain_number(timeout)
        check_seconds("timeout", timeout)
        node = sim.node(name)

        async def request() -> None:
            try:
                # Start inside an event, which waits for syncs and checks invariants.
                await node.sleep(0.0)
                outcome.set(await operation)
            except (Cancelled, DiskFailed):
                raise
            except Exception as error:  # An uncaught error would end the whole run.
                suggest_await(error)
                outcome.fail(error)

        task = node.spawn(request())
        try:
            _wait(sim, name, outcome, sim.now + timeout, limit)
        finally:
            task.cancel()
    finally:
        if getcoroutinestate(operation) == CORO_CREATED:
            operation.close()  # Avoid a warning that it was never awaited.
    if not outcome.done:
        raise TimeoutError(
            f"{operation.__qualname__} on {name} did not finish within {timeout:g} s "
            "of virtual time, and may or may not take effect. Faults in effect: "
            f"{'; '.join(sim.active_faults) or 'none'}"
        )
    return outcome.result()


def _wait(
    sim: Simulation, name: str, outcome: Future[T], deadline: float, limit: int
) -> None:
    """Run events until there is an outcome or the deadline is reached."""
    machine = sim.world.machine(name)
    process = machine.process
    kernel = sim.world.kernel
    for _ in range(limit):
        if not kernel.agenda or kernel.agenda[0][TIME] > deadline:
            sim.run(deadline)
            return
        if not sim.step():
            raise RunIsOver(sim.trace)
        if machine.process is not process:
            raise LookupError(f"{name} crashed before its operation had finished")
        if outcome.done and not machine.stalled:
            return
    raise EndlessRun(sim.trace, limit, busiest(kernel.log))
