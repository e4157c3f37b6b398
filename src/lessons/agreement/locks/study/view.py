"""Pictures and tables of runs: holders, waiters, tokens and the stored document."""

from __future__ import annotations

from functools import lru_cache, partial
from typing import Any

from lessons.agreement.locks.commands import (
    LockClaim,
)
from lessons.agreement.locks.state_machine import LockMachine, LockServer
from lessons.agreement.locks.study.minimal_view import draw_leases
from lessons.minimal import locks as minimal
from lessons.sim import observer
from lessons.trace import Changed, Fired, Invoked, Returned, Trace
from lessons.viz import Style, Table, table
from lessons.viz.draw import Scene


@observer
class WatchedServer(LockServer):
    """A lock server that shows its lock table and role, but not its log."""

    watched = ("locks", "role")

    @property
    def locks(self) -> str:
        """A description of the holders and waiters."""
        machine: Any = self.machine
        claims = claims_at(machine, machine.executed)
        return "; ".join(map(in_words, claims)) or "no locks"


@lru_cache(maxsize=16)
def claims_at(machine: LockMachine, executed: int) -> tuple[LockClaim, ...]:
    """Return the claims after ``executed`` commands, which is the cache's key."""
    return tuple(machine.claims())


def in_words(claim: LockClaim) -> str:
    """Describe a claim in a few words."""
    if claim.lease < 0:
        return f"{claim.lock} is in its lock-delay"
    if claim.count:
        return f"{claim.note} holds “{claim.lock}”, token {claim.token}"
    return f"{claim.note} waits for “{claim.lock}”"


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.Write(value=text):
            return f"write “{text}”"
        case minimal.Document():
            return "accepted"
    return type(message).__name__.lower()


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked(name="holds"):
            return "enters the critical section"
        case Invoked(name=name):
            return f"tries to {name}"
        case Returned():
            return "finishes the operation"
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "handles a timer"
        case Changed(after={"holder": holder}):
            return f"leases the lock to {holder.title()}" if holder else "is free"
        case Changed(after={"working": token}):
            return "enters the critical section" if token else "is idle"
        case Changed(after={"last_rejected": token}) if token:
            return f"rejects token {token}"
        case Changed(after={"value": value}):
            return f"stores “{value}”" if value else "is empty"
        case Changed():
            return "updates its state"
    return ""


def results(caption: str, traces: dict[str, Trace]) -> Table:
    """Tabulate the outcomes of the same operations under several designs."""
    rows = []
    for versions in zip(*(trace.history() for trace in traces.values()), strict=True):
        first = versions[0]
        request = " ".join((first.name, *first.args))
        rows.append([first.client.title(), request, *(op.value for op in versions)])
    return table(rows, caption, ["client", "operation", *traces])


def message_tone(message: object) -> str | None:
    """Hide the replies that would cover the document."""
    visible = not isinstance(message, minimal.Document)
    return "new" if visible else None


def view(draw: Any) -> dict[str, Any]:
    """Return the options of ``play`` for a picture."""
    scene = Scene(draw, messages=message_tone)
    return {"style": Style(label=label, narrate=narrate), "layout": [scene]}


OPENING_VIEW = view(partial(draw_leases, tokens=False))
LEASE_VIEW = view(draw_leases)
