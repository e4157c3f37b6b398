"""Sequential specifications of common objects, for the consistency checkers."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar

from lessons.check.consistency.fifo import implied_enqueue_order
from lessons.check.consistency.values import exact
from lessons.trace import Operation

if TYPE_CHECKING:
    from lessons.check.consistency.calls import Call

# The next state and the result, or None if the operation cannot take effect.
Applied = tuple[Any, Any] | None


class Model:
    """The sequential specification of an object: its behaviour without concurrency.

    To define a model, set ``operations`` and ``initial`` and implement ``apply``.
    States must be hashable, and lists in arguments arrive as tuples. The other members
    are optional, and either speed up the search or relax the comparison of results.

    >>> class Counter(Model):
    ...     operations = {"increment": 0}
    ...     initial = 0
    ...     def apply(self, state, name, args):
    ...         return state + 1, state + 1
    >>> from lessons.check import linearizable, parse_ascii_history
    >>> history = parse_ascii_history("alice [increment = 1] [increment = 1]")
    >>> linearizable(history, Counter()).holds
    False

    Attributes:
        operations: The number of arguments of each operation, by name.
        readers: The operations that never change the state.
        silent: The operations whose results are not checked.
        initial: The initial state.
    """

    operations: ClassVar[Mapping[str, int]] = {}
    readers: ClassVar[frozenset[str]] = frozenset()
    silent: ClassVar[frozenset[str]] = frozenset()
    initial: Hashable = None

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        """Return the next state and the result, or None if the operation is blocked."""
        raise NotImplementedError

    def key(self, name: str, args: tuple[Any, ...]) -> Hashable | None:
        """Return the key that an operation touches, or None for the whole object.

        A history is linearizable if its operations on each key are, so keys are checked
        separately. This is Herlihy and Wing's locality property, which Horn and
        Kroening (2015) extended to parts of one object.
        """
        return None

    def reads(self, name: str, args: tuple[Any, ...], answer: Any) -> bool:
        """Return whether an operation with this result never changes the state."""
        return name in self.readers

    def agrees(self, name: str, given: Any, answer: Any) -> bool:
        """Return whether a client's result ``given`` matches the model's ``answer``."""
        return name in self.silent or exact(given) == exact(answer)

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        """Return the states that the operation's arguments and result single out.

        For example, a read that returned 5 singles out the state 5.
        """
        return ()

    def resets(self, name: str, args: tuple[Any, ...]) -> tuple[Any, ...]:
        """Return a 1-tuple of the state that the operation overwrites the object with.

        The result is ``()`` if the operation never overwrites the state. The search
        prunes with this method and ``grows``, so both must be conservative.
        """
        return ()

    def grows(self, state: Any, answer: Any) -> bool:
        """Return whether ``state`` may later be read as ``answer`` without a reset.

        A model that overrides this must guarantee two things. Every operation can be
        applied in every state, although its result may differ. And an operation behaves
        the same in all states that cannot grow into one that it ``implied_states``.
        """
        return True

    def order(self, calls: Sequence[Call]) -> Iterable[tuple[Call, Call]]:
        """Return pairs of calls whose order is certain, given the initial state."""
        return ()

    @property
    def looks_ahead(self) -> bool:
        """Whether the model overrides ``grows``."""
        return type(self).grows is not Model.grows

    def arguments(self, operation: Operation) -> tuple[Any, ...]:
        """Return the arguments to pass to ``apply`` for an operation."""
        return operation.args

    def __repr__(self) -> str:
        return f"{type(self).__name__}()"


class Register(Model):
    """A single value with ``read()`` and ``write(value)``, starting at ``initial``."""

    operations: ClassVar[Mapping[str, int]] = {"read": 0, "write": 1}
    readers: ClassVar[frozenset[str]] = frozenset({"read"})
    silent: ClassVar[frozenset[str]] = frozenset({"write"})

    def __init__(self, initial: Hashable = None) -> None:
        self.initial = initial

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        return (state, state) if name == "read" else (args[0], None)

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        return (answer,) if name == "read" else ()

    def resets(self, name: str, args: tuple[Any, ...]) -> tuple[Any, ...]:
        return args[-1:]


class CASRegister(Register):
    """A register that also has compare-and-set.

    ``cas(old, new)`` writes ``new`` and returns True if the value is ``old``. Otherwise
    it returns False.
    """

    operations: ClassVar[Mapping[str, int]] = {**Register.operations, "cas": 2}

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        return (
            swapped(state, *args) if name == "cas" else super().apply(state, name, args)
        )

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        return args[:1] if name == "cas" else super().implied_states(name, args, answer)

    def reads(self, name: str, args: tuple[Any, ...], answer: Any) -> bool:
        return super().reads(name, args, answer) or (name == "cas" and answer is False)


@dataclass(frozen=True, slots=True)
class InvalidAppend:
    """The result of appending values of incompatible types. No read can match it."""

    value: Any
    more: Any


class KeyValue(Model):
    """A key-value store whose keys are checked independently.

    The operations are ``get(key)``, ``put(key, value)``, ``append(key, text)``,
    ``delete(key)`` and ``cas(key, old, new)``.

    Args:
        missing: The result of reading an absent key. Appending to an absent key sets
            it.
    """

    operations: ClassVar[Mapping[str, int]] = {
        "get": 1,
        "put": 2,
        "append": 2,
        "delete": 1,
        "cas": 3,
    }
    readers: ClassVar[frozenset[str]] = frozenset({"get"})
    silent: ClassVar[frozenset[str]] = frozenset({"put", "append", "delete"})

    def __init__(self, missing: Hashable = None) -> None:
        self.initial = missing

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        if name == "get":
            return state, state
        if name == "put":
            return args[1], None
        if name == "delete":
            return self.initial, None
        return (
            swapped(state, *args[1:]) if name == "cas" else self._append(state, args[1])
        )

    def _append(self, state: Any, more: Any) -> Applied:
        if exact(state) == exact(self.initial):
            return more, None
        fitting = isinstance(state, str | tuple) and type(state) is type(more)
        return (state + more if fitting else InvalidAppend(state, more)), None

    def key(self, name: str, args: tuple[Any, ...]) -> Hashable | None:
        return exact(args[0])

    def reads(self, name: str, args: tuple[Any, ...], answer: Any) -> bool:
        return super().reads(name, args, answer) or (name == "cas" and answer is False)

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        return {"get": (answer,), "cas": args[1:2]}.get(name, ())

    def resets(self, name: str, args: tuple[Any, ...]) -> tuple[Any, ...]:
        return {"put": args[1:], "delete": (self.initial,), "cas": args[2:]}.get(
            name, ()
        )

    def grows(self, state: Any, answer: Any) -> bool:
        if isinstance(state, str | tuple) and isinstance(answer, type(state)):
            return state == self.initial or answer[: len(state)] == state
        return state in (self.initial, answer)


def swapped(state: Any, old: Any, new: Any) -> tuple[Any, bool]:
    """Return the state after a compare-and-set, and whether it succeeded."""
    return (new, True) if exact(state) == exact(old) else (state, False)


class Queue(Model):
    """A FIFO queue with ``enqueue(item)`` and ``dequeue()``.

    ``dequeue`` returns None if the queue is empty, so None cannot be an item.
    """

    operations: ClassVar[Mapping[str, int]] = {"enqueue": 1, "dequeue": 0}
    silent: ClassVar[frozenset[str]] = frozenset({"enqueue"})
    initial: tuple[Any, ...] = ()

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        if name == "enqueue":
            return (*state, args[0]), None
        return (state[1:], state[0]) if state else (state, None)

    def reads(self, name: str, args: tuple[Any, ...], answer: Any) -> bool:
        return name == "dequeue" and answer is None

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        return (() if answer is None else (answer,),) if name == "dequeue" else ()

    def arguments(self, operation: Operation) -> tuple[Any, ...]:
        if operation.args == (None,):
            raise ValueError(
                "args is (None,): None can't be an item, because dequeue returns it "
                "for an empty queue"
            )
        return operation.args

    def order(self, calls: Sequence[Call]) -> Iterable[tuple[Call, Call]]:
        return implied_enqueue_order(calls)


class Lock(Model):
    """A mutex with ``acquire()``, ``try_acquire()`` and ``release()``.

    ``acquire`` takes effect only when the lock is free, and ``release`` only when its
    client holds the lock. Their results are not checked. ``try_acquire`` returns
    whether it succeeded. Record an abandoned ``acquire`` with outcome "fail".
    """

    operations: ClassVar[Mapping[str, int]] = {
        "acquire": 0,
        "try_acquire": 0,
        "release": 0,
    }
    silent: ClassVar[frozenset[str]] = frozenset({"acquire", "release"})

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        (client,) = args
        if name == "release":
            return (None, None) if state == client else None
        if state is None:
            return client, True
        return (state, False) if name == "try_acquire" else None

    def reads(self, name: str, args: tuple[Any, ...], answer: Any) -> bool:
        return name == "try_acquire" and answer is False

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        return args if name == "release" else (None,)

    def arguments(self, operation: Operation) -> tuple[Any, ...]:
        return (operation.client,)


class Set(Model):
    """A set with ``add(item)``, ``remove(item)``, ``contains(item)`` and ``read()``.

    ``read`` returns all items. ``add`` and ``remove`` return whether they changed the
    set, or None if that is not reported.
    """

    operations: ClassVar[Mapping[str, int]] = {
        "add": 1,
        "remove": 1,
        "contains": 1,
        "read": 0,
    }
    readers: ClassVar[frozenset[str]] = frozenset({"contains", "read"})
    initial: frozenset[Any] = frozenset()

    def apply(self, state: Any, name: str, args: tuple[Any, ...]) -> Applied:
        if name == "read":
            return state, state
        item = exact(args[0])
        if name == "contains":
            return state, item in state
        after = state | {item} if name == "add" else state - {item}
        return after, after != state

    def key(self, name: str, args: tuple[Any, ...]) -> Hashable | None:
        return exact(args[0]) if args else None

    def implied_states(
        self, name: str, args: tuple[Any, ...], answer: Any
    ) -> tuple[Any, ...]:
        if name == "read":
            return (
                (frozenset(map(exact, answer)),)
                if isinstance(answer, tuple | frozenset)
                else ()
            )
        return (frozenset(), frozenset({exact(args[0])}))

    def agrees(self, name: str, given: Any, answer: Any) -> bool:
        if name == "read":
            return (
                isinstance(given, tuple | frozenset)
                and frozenset(map(exact, given)) == answer
            )
        return (given is None and name in ("add", "remove")) or super().agrees(
            name, given, answer
        )
