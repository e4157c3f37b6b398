"""The safety and liveness properties of the minimal queue and the full one."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

from lessons.check import invariant
from lessons.operations.delayed_tasks.study.checks.observation import Card
from lessons.operations.delayed_tasks.study.checks.workload import SHOP, STORE

if TYPE_CHECKING:
    from lessons.sim import Simulation, State
    from lessons.sim.world import World

MAX_LATENESS = 600  # Milliseconds by which a lease's expiry may be late.


def cards_of(state: State) -> tuple[Card, ...] | None:
    """Return the server's tasks, or None while it is down."""
    store = state[STORE]
    return store.cards if store.up and "cards" in store else None


class CardInvariant:
    """Base class of invariants that compare a changed task with its previous state."""

    def __init__(self, world: World) -> None:
        self.before: dict[str, Card] = {}
        self.checked: tuple[Card, ...] = ()

    def __call__(self, state: State) -> str | None:
        cards = cards_of(state)
        if cards is None or cards is self.checked:
            return None
        before = self.before
        # Keep the cards of tasks that the store has forgotten, in case they return.
        self.before = before | {card.id: card for card in cards}
        self.checked = cards
        for card in cards:
            if problem := self.violation(card, before.get(card.id, card)):
                return problem
        return None

    def violation(self, card: Card, before: Card) -> str | None:
        """Describe the violation, or return None."""


class AcceptedInvariant:
    """Checks that accepted tasks are stored, either after restarts or between them."""

    after_restart: ClassVar[bool] = False

    def __init__(self, world: World) -> None:
        self.world = world
        self.process: object = None
        self.completed: set[str] = set()  # The store may forget these.

    def __call__(self, state: State) -> str | None:
        cards = cards_of(state)
        if cards is None:
            return None
        self.completed.update(card.id for card in cards if card.state == "done")
        process = self.world.machines[STORE].process
        restarted = process is not self.process
        self.process = process
        if restarted != self.after_restart:
            return None
        accepted = {id for shop in state.watching("accepted") for id in shop.accepted}
        lost = sorted(accepted - self.completed - {card.id for card in cards})
        return f"{lost[0]} was accepted but is not stored" if lost else None


@invariant("The queue has a record of every task that it has accepted.")
class AcceptedTaskIsStored(AcceptedInvariant):
    """Checked while the server is running."""


@invariant("An accepted task survives a crash of the server.")
class AcceptedTasksSurviveRestart(AcceptedInvariant):
    """Checked when the server has recovered."""

    after_restart = True


@invariant("No task is claimed before it is due by the server's clock.")
class NeverClaimedEarly(CardInvariant):
    """Compares the start of the first lease with the producer's due time."""

    def violation(self, card: Card, before: Card) -> str | None:
        start = card.due - card.lease
        if before.attempts == 0 and card.state == "leased" and start < before.earliest:
            return f"{card.id} was claimed at {start} ms, before {before.earliest} ms"
        return None


@invariant("A task has at most one valid lease.", cite="Gray and Cheriton 1989")
class AtMostOneLease(CardInvariant):
    """A new claim must follow an expiry, a failure or a release."""

    def violation(self, card: Card, before: Card) -> str | None:
        ended = before.state != "leased" or card.errors != before.errors
        # One step may end a lease and grant the next. Allow 1 ms for rounding.
        expired = card.due - card.lease >= before.due - 1
        if card.attempts > before.attempts and not (ended or expired):
            return f"{card.id} was claimed again during a lease until {before.due} ms"
        return None


@invariant("A completed task is never delivered again.")
class CompletedTasksStayCompleted(CardInvariant):
    """No transition leaves the state "done"."""

    def violation(self, card: Card, before: Card) -> str | None:
        if before.state == "done" and card.state != "done":
            return f"{card.id} was done, and is now {card.state}"
        return None


@invariant("A task's claims, except released ones, never exceed its attempt limit.")
class AttemptsAreBounded(CardInvariant):
    """Applies to tasks that are never revived."""

    def violation(self, card: Card, before: Card) -> str | None:
        if card.attempts > card.max_attempts:
            return f"{card.id} has had {card.attempts} of {card.max_attempts} attempts"
        return None


@invariant("After a worker crashes, each accepted task is in the queue or the inbox.")
def TaskSurvivesWorkerCrash(state: State) -> str | None:
    """The opening's weaker form of ``AcceptedTaskIsStored``."""
    if all(node.up for node in state.values()):
        return None
    found = {card.id for card in cards_of(state) or ()}
    found.update(id for inbox in state.watching("got") for id in inbox.got)
    lost = sorted(set(state[SHOP].accepted) - found)
    return f"{lost[0]} is now lost" if lost else None


INVARIANTS = (
    AcceptedTaskIsStored,
    AcceptedTasksSurviveRestart,
    NeverClaimedEarly,
    AtMostOneLease,
    CompletedTasksStayCompleted,
    AttemptsAreBounded,
)


def ExpiredLeaseIsReleased(sim: Simulation) -> str | None:
    """A task becomes available again when its lease expires."""
    for card in cards_of(sim.state) or ():
        if card.state == "leased" and card.due + MAX_LATENESS < sim.now * 1000:
            return f"{card.id} is still leased after {card.due} ms"
    return None


def EveryTaskCompletes(sim: Simulation) -> str | None:
    """Every accepted task eventually completes after the last fault.

    This assumes that tasks have enough attempts.
    """
    cards = cards_of(sim.state)
    if cards is None:
        return "the server is down"
    left = [f"{card.id} is {card.state}" for card in cards if card.state != "done"]
    return "; ".join(left) or None
