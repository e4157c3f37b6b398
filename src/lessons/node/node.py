"""``Node``, the base class of every protocol participant."""

from __future__ import annotations

from collections.abc import Callable, Coroutine, Generator, Iterable
from inspect import CO_VARARGS, signature
from math import inf
from random import Random
from types import FunctionType, coroutine
from typing import Any, ClassVar

from lessons.node.errors import DiskFailed, ProtocolUsageError, TimedOut
from lessons.node.host import Disk, Host, Timer
from lessons.node.role_report import RoleReport, role_name
from lessons.node.tasks import AWAITED_OUTSIDE, Future, Task
from lessons.node.validation import SMALLEST_POSITIVE, seconds

#: The members of a node that hosts and libraries use.
SERVICES = frozenset(
    {"after", "call", "every", "gather", "note", "reply", "sleep", "spawn"}
    | {"attach_to_host", "exit_check_interval", "monotonic", "now", "watched"}
)


class Node:
    """A state machine whose message and timer handlers run one at a time.

    A subclass handles messages of class ``Add`` in a method ``on_add(self, sender,
    add)``, which may be a coroutine. To keep runs deterministic, a node must use only
    its own ``now``, ``monotonic``, ``rng`` and ``disk``, and must not perform other
    I/O.

    The environment sets the attributes below, except the first two, before it calls
    ``start``. After a crash it creates a new instance with the same constructor
    arguments, so only the data on disk survives.

    Attributes:
        watched: The names of the fields that are recorded in the trace and are visible
            to invariants. A subclass sets this class attribute.
        exit_check_interval: If a subclass sets this, a call with a timeout checks at
            this interval, in seconds, whether all the receivers that have not replied
            are known to have exited. If so, it times out early.
        name: This node's name, which is also its address.
        peers: The sorted names of the other nodes, excluding clients.
        rng: This node's random number generator.
        disk: This node's durable storage.
        send: ``send(to, message)`` sends a message without waiting for a reply. The
            network may lose, delay, duplicate or reorder it.
    """

    watched: ClassVar[tuple[str, ...]] = ()
    exit_check_interval: ClassVar[float | None] = None
    # Attributes that the host sets, and that a subclass therefore must not define.
    _reserved: ClassVar = frozenset({"name", "peers", "rng", "disk", "send"})

    name: str
    peers: tuple[str, ...]
    rng: Random
    disk: Disk
    _host: Host
    send: Callable[[str, Any], Any]

    def __init_subclass__(cls) -> None:
        if isinstance(cls.watched, str):
            raise ProtocolUsageError(
                f"{cls.__name__}.watched is {cls.watched!r}: write a tuple, "
                f"({cls.watched!r},)"
            )
        cls._reject_reserved(vars(cls).keys())
        for name in sorted(SERVICES.intersection(vars(cls))):
            if not _can_replace(vars(cls)[name], vars(Node)[name]):
                raise ProtocolUsageError(
                    f"{cls.__name__}.{name} hides Node.{name}, which other code relies "
                    "on: use another name, or keep its parameters to override it"
                )

    def __repr__(self) -> str:
        name = getattr(self, "name", "(not started)")
        return f"<{type(self).__name__} {name}>"

    @classmethod
    def _reject_reserved(cls, names: Iterable[str]) -> None:
        for name in sorted(cls._reserved.intersection(names)):
            raise ProtocolUsageError(
                f"{cls.__name__} sets {name}, which the host sets on every node: use "
                "another name"
            )

    def start(self) -> object:
        """Initialise the node after each start or restart. May be a coroutine."""

    def report_role(self) -> RoleReport:
        """Describe this server for ``lessons status`` and the dashboard.

        The default reports the attributes ``role`` and ``term``, if there are any.
        """
        name = role_name(self)
        term = getattr(self, "term", None)
        return RoleReport(name, name == "leader", term if type(term) is int else None)

    def attach_to_host(self, host: Host) -> None:
        """Attach the node to its host. The environment calls this before ``start``.

        Raises:
            ProtocolUsageError: If the node has already set an attribute that the host
                provides, such as ``name``.
        """
        # Avoid vars(self), which would slow down all later attribute access.
        self._reject_reserved(name for name in self._reserved if hasattr(self, name))
        self._host = host
        self.name = host.name
        self.peers = host.peers
        self.rng = host.rng
        self.disk = host.disk
        self.send = host.send

    @property
    def now(self) -> float:
        """The time-of-day clock in seconds. It can drift and jump either way."""
        return self._host.now

    @property
    def monotonic(self) -> float:
        """The monotonic clock in seconds, for measuring durations.

        It can drift but never jumps, and its starting point is arbitrary.
        """
        return self._host.monotonic

    # Messages

    def reply(self, message: Any) -> None:
        """Reply to the message that is being handled.

        If the sender used ``call``, the call returns ``message``. Otherwise the
        sender's handler for ``message`` receives it.

        Raises:
            ProtocolUsageError: If called outside a message handler or a task that a
                message handler started.
        """
        self._host.reply(message)

    def broadcast(self, message: Any, to: Iterable[str] | None = None) -> None:
        """Send ``message`` to each node in ``to``, in order (default: all peers)."""
        for name in self.peers if to is None else to:
            self._host.send(name, message)

    # Timers

    def after(self, delay: float, action: Callable[..., object], *args: Any) -> Timer:
        """Call ``action(*args)`` once, after ``delay`` seconds on this node's clock.

        Returns:
            A timer that can be cancelled. Timers do not survive a crash.

        Raises:
            BadDelay: If ``delay`` is negative or not a finite number.
            TypeError: If ``action`` is not callable.
        """
        return self._host.after(delay, action, args)

    def every(
        self, interval: float, action: Callable[..., object], *args: Any
    ) -> Timer:
        """Call ``action(*args)`` every ``interval`` seconds.

        Returns:
            A timer that first fires one interval from now and repeats until it is
            cancelled.

        Raises:
            BadDelay: If ``interval`` is not a finite, positive number.
            TypeError: If ``action`` is not callable.
        """
        return RepeatingTimer(
            self._host,
            seconds("the interval of every()", interval, SMALLEST_POSITIVE),
            action,
            args,
        )

    # Tasks

    def spawn(self, workflow: Coroutine[Any, Any, Any]) -> Task:
        """Run a coroutine as a task, concurrently with the node's handlers.

        The task runs up to its first suspension before this method returns.

        Args:
            workflow: A coroutine object, such as ``self.replicate()``.

        Returns:
            The task, which can be awaited or cancelled.

        Raises:
            ProtocolUsageError: If ``workflow`` is not a coroutine object.
        """
        return self._host.spawn(workflow)

    async def sleep(self, delay: float) -> None:
        """Suspend the task for ``delay`` seconds: ``await self.sleep(0.5)``.

        Raises:
            BadDelay: If ``delay`` is negative or not a finite number.
        """
        if not (type(delay) is float and 0.0 <= delay < inf):
            delay = seconds("the delay of sleep()", delay)
        try:
            await _suspend(delay)
        except RuntimeError:
            raise ProtocolUsageError(AWAITED_OUTSIDE) from None

    async def call(self, to: str, message: Any, timeout: float | None = None) -> Any:
        """Send a request once and wait for its reply.

        Args:
            to: The name of the receiver.
            message: The request.
            timeout: Seconds to wait. With None, the call never returns if the request
                or the reply is lost.

        Returns:
            The reply.

        Raises:
            TimedOut: If no reply arrives in time. The receiver may still have processed
                the request.
            BadDelay: If ``timeout`` is negative or not a finite number.
        """
        answers = await self.gather([to], message, first=1, timeout=timeout)
        return answers[to]

    async def gather(
        self,
        to: Iterable[str],
        message: Any,
        first: int | None = None,
        timeout: float | None = None,
    ) -> dict[str, Any]:
        """Send a request to several nodes and wait for enough replies.

        Args:
            to: The names of the receivers.
            message: The request.
            first: The number of replies to wait for, such as a quorum (default: all).
            timeout: Seconds to wait, or None to wait indefinitely.

        Returns:
            The replies keyed by sender, in order of arrival.

        Raises:
            TimedOut: If too few replies arrive in time. Its ``answers`` attribute holds
                those that did.
            ValueError: If a receiver is listed twice, or ``first`` is negative or
                exceeds the number of receivers.
            BadDelay: If ``timeout`` is negative or not a finite number.
        """
        receivers = list(to)
        if len(set(receivers)) < len(receivers):
            raise ValueError(f"to is {receivers!r}: name each node once")
        needed = len(receivers) if first is None else first
        if not 0 <= needed <= len(receivers):
            raise ValueError(
                f"first is {first!r}: it must be 0 to {len(receivers)}, the number of "
                "receivers"
            )
        limit = None if timeout is None else seconds("the timeout", timeout)
        poll = Poll(self._host, receivers, message, needed)
        if limit is not None:
            what = f"{type(message).__name__} to {', '.join(receivers)}"
            poll.limit(limit, what)
            if self.exit_check_interval:
                poll.check_for_exits(self.exit_check_interval, what)
        try:
            return await poll.answers
        finally:
            poll.close()

    # Tracing

    def note(self, text: str, **facts: Any) -> None:
        """Add an annotation to the trace, with named plain-data values as details."""
        self._host.note(text, facts)


@coroutine
def _suspend(delay: float) -> Generator[float, None, None]:
    """Hand a delay to the host. Python would not warn if this were never awaited."""
    yield delay


def _can_replace(new: object, old: object) -> bool:
    """Tell an override from an unrelated method, by the name of its first parameter."""
    if not isinstance(new, FunctionType):
        return callable(new) or not callable(old)
    if not isinstance(old, FunctionType):
        return False
    if new.__code__.co_flags & CO_VARARGS:
        return True
    return list(signature(new).parameters)[1:2] == list(signature(old).parameters)[1:2]


def call_listener(node: Node, listener: Callable[..., object], *args: object) -> None:
    """Call an application's listener from a library that runs on ``node``.

    If the listener raises an exception, the node raises it in an event of its own. The
    error is therefore still reported, but does not interrupt the library's own work.
    """

    def report(error: Exception) -> None:
        raise error

    try:
        listener(*args)
    except DiskFailed:
        raise  # The node must stop at once.
    except Exception as error:
        node.after(0.0, report, error)


def check_action(action: object) -> None:
    """Raise TypeError if ``action`` is not callable."""
    if not callable(action):
        raise TypeError(
            f"action is {action!r}: pass the method itself (self.tick), not the result "
            "of calling it (self.tick())"
        )


class RepeatingTimer:
    """A timer that reschedules itself each time it fires."""

    def __init__(
        self,
        host: Host,
        interval: float,
        action: Callable[..., object],
        args: tuple[Any, ...],
    ) -> None:
        check_action(action)
        self._host = host
        self._interval = interval
        self._action = action
        self._args = args
        self.__name__ = getattr(action, "__name__", type(action).__name__)
        self._next = host.after(interval, self, ())

    def __call__(self) -> object:
        self._next = self._host.after(self._interval, self, ())
        return self._action(*self._args)

    def cancel(self) -> None:
        """Stop firing."""
        self._next.cancel()

    @property
    def active(self) -> bool:
        """Whether the timer will fire again."""
        return self._next.active


class Poll:
    """Collects the replies to one request that was sent to several nodes."""

    def __init__(
        self, host: Host, receivers: list[str], message: Any, needed: int
    ) -> None:
        self.answers: Future[dict[str, Any]] = Future()
        self._host = host
        self._needed = needed
        self._replies: dict[str, Any] = {}
        self._receivers = receivers
        self._timer: Timer | None = None
        self._exit_check: Timer | None = None
        self._numbers = [host.send(name, message) for name in receivers]
        for number in self._numbers:
            host.expect(number, self._on_reply)
        self._check_done()

    def limit(self, timeout: float, what: str) -> None:
        """Fail with TimedOut after ``timeout`` seconds."""
        self._timer = self._host.after(timeout, self._on_timeout, (what, timeout))

    def check_for_exits(self, interval: float, what: str, waited: float = 0.0) -> None:
        """Fail with TimedOut once every receiver that has not replied has exited."""
        silent = (name for name in self._receivers if name not in self._replies)
        # Failing without any wait would make a caller's retry loop spin.
        if waited and all(map(self._host.has_exited, silent)):
            self._on_timeout(what, waited)
        else:
            args = interval, what, waited + interval
            self._exit_check = self._host.after(interval, self.check_for_exits, args)

    def _on_reply(self, sender: str, message: Any) -> None:
        self._replies[sender] = message
        self._check_done()

    def _check_done(self) -> None:
        if len(self._replies) >= self._needed:
            self.answers.set(self._replies)

    def _on_timeout(self, what: str, timeout: float) -> None:
        self.answers.fail(TimedOut(what, timeout, self._replies))

    def close(self) -> None:
        """Cancel the timeout and discard any further replies."""
        if self._timer is not None:
            self._timer.cancel()
            # The timer refers back to us. That cycle would keep the replies, which may
            # be megabytes, in memory until the next garbage collection.
            self._timer = None
        if self._exit_check is not None:
            self._exit_check.cancel()
            self._exit_check = None
        for number in self._numbers:
            self._host.forget(number)
