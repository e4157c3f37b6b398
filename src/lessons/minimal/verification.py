"""A linearizability checker, a shrinker, and a model checker with a model to check.

``lessons.check`` has faster versions, which work directly on simulated nodes.
"""

from collections import deque
from collections.abc import Callable, Hashable, Iterable, Sequence
from math import inf
from typing import Any, NamedTuple, TypeVar

T = TypeVar("T")


class Operation(NamedTuple):
    """One operation of a history. Without a response, it is pending."""

    client: str
    name: str
    args: tuple[Hashable, ...]
    called: float
    returned: float = inf
    result: Hashable = None

    @property
    def pending(self) -> bool:
        """Whether the client never learned the outcome."""
        return self.returned == inf


def register(value: Hashable, op: Operation) -> tuple[Hashable, Hashable]:
    """Return a register's next value, and the result that the operation should have."""
    if op.name == "read":
        return value, value
    if op.name == "write":
        return op.args[0], None
    expected, new = op.args  # Compare-and-set.
    if value == expected:
        return new, True
    return value, False


class Checker:
    """Searches for a legal order of a history (Wing and Gong 1993)."""

    def __init__(
        self,
        specification: Callable[[Any, Operation], tuple[Hashable, Hashable]] = register,
        initial: Hashable = 0,
    ) -> None:
        self.specification = specification
        self.initial = initial

    def check(self, history: Iterable[Operation]) -> list[Operation] | None:
        """Return a legal order that respects real time, or None if there is none."""
        self.visited: set[Hashable] = set()
        # The order of the responses is a good first guess.
        by_response = sorted(history, key=lambda op: op.returned)
        return self.search(tuple(by_response), self.initial)

    def candidates(self, remaining: Sequence[Operation]) -> list[Operation]:
        """Return the operations that no remaining operation precedes in real time."""
        first_response = min(op.returned for op in remaining)
        return [op for op in remaining if op.called <= first_response]

    def search(
        self, remaining: tuple[Operation, ...], value: Hashable
    ) -> list[Operation] | None:
        """Order the remaining operations, given the value after the earlier ones."""
        if self.is_finished(remaining):
            return []
        if self.was_visited(remaining, value):
            return None
        for op in self.candidates(remaining):
            next_value, result = self.specification(value, op)
            if op.pending and next_value == value:
                continue
            if self.fits(op, result):
                others = tuple(other for other in remaining if other is not op)
                rest = self.search(others, next_value)
                if rest is not None:
                    return [op, *rest]
        return None  # A dead end: the caller tries its next candidate.

    def fits(self, op: Operation, result: Hashable) -> bool:
        """Return whether a result agrees with the response, if there was one."""
        return op.pending or result == op.result

    def is_finished(self, remaining: Sequence[Operation]) -> bool:
        """Return whether the remaining operations may all have had no effect."""
        return all(op.pending for op in remaining)

    def was_visited(self, remaining: tuple[Operation, ...], value: Hashable) -> bool:
        """Record a configuration, and return whether it has failed before."""
        configuration = (remaining, value)
        if configuration in self.visited:
            return True
        self.visited.add(configuration)
        return False


def shrink(steps: Sequence[T], fails: Callable[[list[T]], bool]) -> list[T]:
    """Remove steps from a failing run until no single step can be removed."""
    kept = list(steps)
    size = max(1, len(kept) // 2)
    while size >= 1:
        for start in range(0, len(kept), size):
            candidate = kept[:start] + kept[start + size :]
            if fails(candidate):
                kept = candidate
                break  # Start again: an earlier chunk may have become unnecessary.
        else:
            size //= 2  # No chunk of this size can be removed.
    return kept


class State(NamedTuple):
    """Everything that decides the server's future, or the verdict on its past."""

    memory: int = 0
    disk: int = 0
    waiting: tuple[Operation, ...] = ()  # The writes that the next sync acknowledges.
    history: tuple[Operation, ...] = ()

    @property
    def now(self) -> int:
        """A logical time: the number of invocations and responses so far."""
        return sum(1 if op.pending else 2 for op in self.history)

    def number_of(self, name: str) -> int:
        """Return how many reads or writes the history has."""
        return sum(op.name == name for op in self.history)


class ServerModel:
    """A server with group commit, which gets a bounded number of requests."""

    def __init__(self, writes: int = 1, reads: int = 2) -> None:
        self.writes = writes
        self.reads = reads

    def steps(self, state: State) -> dict[str, State]:
        """Return each step that is possible in a state, with the next state."""
        steps = {}
        if state.number_of("write") < self.writes:
            steps["write"] = self.write(state)
        if state.number_of("read") < self.reads:
            steps["read"] = self.read(state)
        steps["sync"] = self.sync(state)
        steps["crash"] = self.crash(state)
        return steps

    def write(self, state: State) -> State:
        """Store a new client's value in memory, without replying yet."""
        value = state.number_of("write") + 1
        op = Operation(f"writer {value}", "write", (value,), state.now)
        return State(value, state.disk, (*state.waiting, op), (*state.history, op))

    def sync(self, state: State) -> State:
        """Make the value durable, and acknowledge the writes that were waiting."""
        history = tuple(
            op._replace(returned=state.now) if op in state.waiting else op
            for op in state.history
        )
        return State(state.memory, state.memory, (), history)

    def crash(self, state: State) -> State:
        """Restart from the disk. The waiting writes stay pending for ever."""
        return state._replace(memory=state.disk, waiting=())

    def read(self, state: State) -> State:
        """Answer a read at once."""
        value = self.visible_value(state)
        op = Operation("reader", "read", (), state.now, state.now + 1, value)
        return state._replace(history=(*state.history, op))

    def visible_value(self, state: State) -> int:
        """Return the value that readers get."""
        return state.disk


def is_linearizable(state: State) -> bool:
    """Return whether the history that led to a state has a legal order."""
    return Checker().check(state.history) is not None


class Exploration(NamedTuple):
    """A shortest run that violates the invariant, if any, and the states found."""

    counterexample: tuple[str, ...] | None
    states: int


def explore(
    initial: T, steps: Callable[[T], dict[str, T]], invariant: Callable[[T], bool]
) -> Exploration:
    """Check an invariant in every reachable state, by breadth-first search."""
    paths: dict[T, tuple[str, ...]] = {initial: ()}  # Also the set of states seen.
    queue = deque([initial])
    while queue:
        state = queue.popleft()
        if not invariant(state):
            return Exploration(paths[state], len(paths))
        for step, successor in steps(state).items():
            if successor not in paths:
                paths[successor] = (*paths[state], step)
                queue.append(successor)
    return Exploration(None, len(paths))
