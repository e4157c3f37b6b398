"""Checks that the service acknowledges writes again once faults have stopped."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import partial

from lessons.agreement.multi_region.study.checks.workload import RegionUser
from lessons.agreement.multi_region.study.minimal_scenarios import WatchedSession
from lessons.check.sweeps.liveness import eventually
from lessons.sim import Simulation

PATIENCE = 20.0  # Virtual seconds, which allow for several failovers.
User = WatchedSession | RegionUser


def WritesResume(sim: Simulation) -> Iterator[str]:
    """Every client has a further write acknowledged."""
    for name in sorted(sim.world.clients):
        if not sim.state[name].up:
            continue
        user = sim.node(name)
        if not isinstance(user, User):
            continue
        if not eventually(sim, partial(try_write, sim, user), PATIENCE, every=0.5):
            yield f"no write by {name} is acknowledged within {PATIENCE:g} s"


def try_write(sim: Simulation, user: User) -> bool:
    """Ask a client to write, and return whether the write was acknowledged."""
    before = acknowledged_writes(user)
    with suppress(TimeoutError):
        sim.complete(user.name, user.ask_write(), PATIENCE)
    return acknowledged_writes(user) > before


def acknowledged_writes(user: User) -> int:
    """Count a client's acknowledged writes."""
    return user.confirmed if isinstance(user, RegionUser) else len(user.acknowledged)
