"""The two things that the reader builds in the lab: a legal order, and a run."""

from collections.abc import Hashable

from lessons.minimal.verification import (
    Checker,
    Operation,
    ServerModel,
    State,
    is_linearizable,
)
from lessons.replication.verification.study import histories
from lessons.replication.verification.study.histories import describe

MAX_STEPS = 12
STEPS = ("write", "read", "sync", "crash")
HISTORIES = {
    "Two writes": histories.TWO_WRITES,
    "Four clients": histories.FOUR_CLIENTS,
    "Vanishing": histories.VANISHING_WRITE,
}


def _name(op: Operation) -> str:
    return f"{op.client.title()}'s {describe(op)}"


class Ordering:
    """A history and the start of an order, which the checker's own rules extend."""

    def __init__(self, title: str) -> None:
        self.title = title
        self.history = HISTORIES[title]
        self.checker = Checker()
        self.order: list[Operation] = []
        self.refused: Operation | None = None

    @property
    def remaining(self) -> list[Operation]:
        """The operations that have not been placed."""
        return [op for op in self.history if op not in self.order]

    @property
    def values(self) -> list[Hashable]:
        """The register's value at first, and after each placed operation."""
        values: list[Hashable] = [self.checker.initial]
        for op in self.order:
            value, _ = self.checker.specification(values[-1], op)
            values.append(value)
        return values

    @property
    def finished(self) -> bool:
        """Whether the order explains the whole history."""
        return self.checker.is_finished(self.remaining)

    @property
    def is_dead_end(self) -> bool:
        """Whether operations remain, but none can come next."""
        return not self.finished and all(map(self.objection, self.remaining))

    def objection(self, op: Operation) -> str:
        """Return the reason why an operation cannot come next, or ""."""
        if op not in self.checker.candidates(self.remaining):
            earlier = min(self.remaining, key=lambda each: each.returned)
            return f"{_name(earlier)} ended before it began, and must be placed first"
        _, result = self.checker.specification(self.values[-1], op)
        if not self.checker.fits(op, result):
            return f"the register holds {self.values[-1]}, so its result would differ"
        return ""

    def click(self, op: Operation) -> tuple[str, str]:
        """Place an operation or take it back, and return a sentence and its tone."""
        self.refused = None
        if op in self.order:
            del self.order[self.order.index(op) :]
            return (
                f"Back to before {_name(op)}, with the value {self.values[-1]}.",
                "new",
            )
        if objection := self.objection(op):
            self.refused = op
            return f"{_name(op)} cannot be next: {objection}.", "failed"
        self.order.append(op)
        text = f"After {_name(op)}, the register holds {self.values[-1]}."
        if self.finished:
            return f"{text} Every response is explained.", "ok"
        if self.is_dead_end:
            return f"{text} No candidate fits that value: a dead end.", "pending"
        return text, "new"


class ModelRun:
    """A list of the model's steps, some of which the reader has struck out."""

    def __init__(self, model: ServerModel) -> None:
        self.model = model
        self.steps: list[str] = []
        self.removed: set[int] = set()

    @property
    def states(self) -> list[State]:
        """The initial state, and the state after each step."""
        states = [State()]
        for number, step in enumerate(self.steps):
            possible = {} if number in self.removed else self.model.steps(states[-1])
            states.append(possible.get(step, states[-1]))
        return states

    @property
    def length(self) -> int:
        """The number of steps that are not struck out."""
        return len(self.steps) - len(self.removed)

    @property
    def fails(self) -> bool:
        """Whether the run's history has no legal order."""
        return not is_linearizable(self.states[-1])

    def fails_with(self, kept: list[int]) -> bool:
        """Strike out all other steps, and return whether the run then fails."""
        self.removed = set(range(len(self.steps))) - set(kept)
        return self.fails

    def explain_last_step(self) -> str:
        """Say what the last step did."""
        before, after = self.states[-2:]
        step = self.steps[-1]
        if before == after:
            return f"Memory and disk agree, so the {step} leads back to the same state."
        if step == "write":
            return f"{after.memory} is in memory. The write is pending until a sync."
        if step == "sync":
            return f"{after.disk} is now on disk, so its write is acknowledged."
        if step == "crash":
            return (
                f"The crash erases {before.memory}, and the disk restores {after.disk}."
            )
        value = after.history[-1].result
        place = "on disk" if value == after.disk else "only in memory"
        return f"The reader gets {value}, which is {place}."
