"""Futures and tasks: coroutines that are driven by a node's messages and timers.

A task runs an ``async def`` function that awaits ``sleep``, ``call``, ``gather``, a
``Future`` or another task. Only the node's own events resume it, one at a time, so no
other event is handled on that node between two awaits.
"""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Generator
from contextlib import suppress
from inspect import isawaitable
from types import CoroutineType, GeneratorType
from typing import Any, Generic, Protocol, TypeVar

from lessons.node.errors import Cancelled, ProtocolUsageError

T = TypeVar("T")

#: A host throws only ``Cancelled`` into a waiting task. A RuntimeError comes from
#: asyncio, which runs a cell's ``await`` and rejects the object that we yield.
AWAITED_OUTSIDE = (
    "only a node's own tasks can await its operations. In a cell, leave out `await` "
    "and write cluster.run(cluster.node.put(...)), or sim.complete(name, operation). "
    "A request that this call has already sent may still take effect"
)


class Future(Generic[T]):
    """A result that is set once and that tasks can await.

    Attributes:
        done: Whether the future has a value or an error.
    """

    __slots__ = ("_callbacks", "_error", "_value", "done")

    def __init__(self) -> None:
        self.done = False
        self._value: T | None = None
        self._error: BaseException | None = None
        self._callbacks: tuple[Callable[[], None], ...] = ()

    def set(self, value: T) -> None:
        """Set the value and resume the waiting tasks. Ignored if already done."""
        if not self.done:
            self.done = True
            self._value = value
            self._notify()

    def fail(self, error: BaseException) -> None:
        """Raise ``error`` in the waiting tasks. Ignored if already done."""
        if not self.done:
            self.done = True
            self._error = error
            self._notify()

    def _notify(self) -> None:
        callbacks = self._callbacks
        self._callbacks = ()
        for callback in callbacks:
            callback()

    def then(self, callback: Callable[[], None]) -> None:
        """Call ``callback()`` when the future is done, or now if it already is."""
        if self.done:
            callback()
        else:
            self._callbacks += (callback,)

    def forget(self, callback: Callable[[], None]) -> None:
        """Remove a callback that was added with ``then``, if it is still pending."""
        self._callbacks = tuple(each for each in self._callbacks if each != callback)

    def result(self) -> T:
        """Return the value, or raise the error that was passed to ``fail``.

        Raises:
            ProtocolUsageError: If the future is not done yet.
        """
        if not self.done:
            raise ProtocolUsageError("this future has no value yet: await it")
        if self._error is not None:
            raise self._error
        return self._value  # type: ignore[return-value]

    def __await__(self) -> Generator[Any, None, T]:
        if not self.done:
            try:
                yield self
            except RuntimeError:
                raise ProtocolUsageError(AWAITED_OUTSIDE) from None
        return self.result()


class Runner(Protocol):
    """What a task needs from its host."""

    name: str

    def run(self, task: Task) -> None:
        """Resume ``task`` within the current event, and schedule it if it sleeps."""

    def ended(self, task: Task) -> None:
        """Release a task that has finished."""


class Task(Future[Any]):
    """A running coroutine, as returned by ``Node.spawn``.

    Awaiting a task returns the coroutine's result or raises its exception. If a task
    fails while nothing is awaiting it, the exception propagates to the host.

    Attributes:
        name: The name of the coroutine function.
        cancelled: Whether the task was cancelled before it finished.
    """

    __slots__ = (
        "_coroutine",
        "_waiting_for",
        "cancelled",
        "context",
        "host",
        "name",
        "plain",
        "step",
    )

    def __init__(
        self, host: Runner, coroutine: Coroutine[Any, Any, Any], context: Any
    ) -> None:
        if not isinstance(coroutine, CoroutineType | GeneratorType) or not isawaitable(
            coroutine
        ):
            raise ProtocolUsageError(
                f"{host.name} spawns {coroutine!r}: pass the result of calling an "
                "async method, such as self.work()"
            )
        super().__init__()
        self.host = host
        self._coroutine = coroutine
        # Runs the coroutine to its next suspension and returns the awaited object.
        self.step: Callable[[None], Any] = coroutine.send
        self._waiting_for: Future[Any] | None = None
        self.cancelled = False
        # True while the host may resume this task on its fast path.
        self.plain = False
        self.name = getattr(coroutine, "__name__", "workflow")
        # The message whose handler started this task, and which `reply` answers.
        self.context = context

    def resume(self) -> float | None:
        """Run the task to its next suspension. Used by hosts.

        This calls ``step`` and then ``stopped`` or ``settle``. A host may call those
        directly to save a function call.

        Returns:
            The seconds to sleep, or None if the task finished or awaits a future.
        """
        try:
            awaitable = self.step(None)
        except Exception as error:
            self.stopped(error)
            return None
        return self.settle(awaitable)

    def stopped(self, error: Exception) -> None:
        """Finish the task after ``step`` raised StopIteration or an error."""
        if isinstance(error, StopIteration):
            self.set(error.value)
        else:
            self._failed(error)

    def settle(self, awaitable: Any) -> float | None:
        """Wait for the object that ``step`` returned. For a sleep, return seconds."""
        if self.done:
            return None  # the step finished a cancelled task
        if self.cancelled:
            self._unwind()  # cancelled while running, perhaps by itself
            return None
        if type(awaitable) is float:
            return awaitable
        self._wait_for(awaitable)
        return None

    def _failed(self, error: Exception) -> None:
        awaited = bool(self._callbacks)
        self.fail(error)
        if not awaited:  # otherwise the error would go unnoticed
            raise error

    def _notify(self) -> None:
        self.plain = False
        self.host.ended(self)
        super()._notify()

    def _wait_for(self, future: Any) -> None:
        if not isinstance(future, Future):
            raise ProtocolUsageError(
                f"task {self.name} awaits {future!r}: await self.sleep, self.call, "
                "self.gather, a Future or another task (asyncio awaitables are not "
                "supported)"
            )
        if future is self:
            raise ProtocolUsageError(
                f"task {self.name} awaits its own task: it would wait for ever"
            )
        self._waiting_for = future
        future.then(self._on_future_done)

    def _on_future_done(self) -> None:
        # Another task that awaited the same future may have just cancelled this one.
        if self._waiting_for is not None:
            self._waiting_for = None
            self.host.run(self)

    def cancel(self) -> None:
        """Raise ``Cancelled`` inside the task, at the ``await`` where it is waiting.

        The task may clean up but cannot wait again. A task that is currently running,
        for example one that cancels itself, is interrupted at its next suspension.
        Cancelling a finished task has no effect.
        """
        if self.done:
            return
        if self._waiting_for is not None:
            self._waiting_for.forget(self._on_future_done)
            self._waiting_for = None
        self.cancelled, self.plain, self.step = True, False, self._unwind
        if not _is_running(self._coroutine):
            self.host.run(self)

    def _unwind(self, _: None = None) -> None:
        error = Cancelled(f"task {self.name} was cancelled")
        try:
            self._coroutine.throw(error)
        except (Cancelled, StopIteration):
            pass
        except Exception as failure:
            self._failed(failure)
        else:
            self._coroutine.close()
        self.fail(error)

    def abandon(self) -> None:
        """Close the task after a crash, without notifying the tasks that await it."""
        self.done = True
        self._callbacks = ()
        self._waiting_for = None
        with suppress(Exception):  # cleanup errors are irrelevant after a crash
            self._coroutine.close()


def _is_running(coroutine: Any) -> bool:
    """Return whether a coroutine, or the generator from ``sleep``, is executing."""
    return bool(
        coroutine.cr_running
        if isinstance(coroutine, CoroutineType)
        else coroutine.gi_running
    )
