"""The minimal lock, and the tasks that the lab sets."""

from __future__ import annotations

from functools import partial

import pytest

from lessons.agreement.locks.study.checks import naive
from lessons.agreement.locks.study.checks.naive import ForgetsHolder, NoFencing
from lessons.agreement.locks.study.minimal_scenarios import (
    PAUSED_HOLDER,
    SERVER_RESTART,
    busy_lock,
    scripted_run,
)
from lessons.check import sweep
from lessons.minimal.locks import LockServer, Storage
from lessons.sim import Simulation


def violated(sim: Simulation) -> str | None:
    return sim.violation.invariant if sim.violation else None


def outcomes(actions: str, until: float) -> list[object]:
    sim = scripted_run(actions)
    history = sim.run(until).history()
    assert violated(sim) is None
    return [operation.value for operation in history]


def after_takeover(actions: str, design: type) -> Simulation:
    """Alice is paused beyond her lease, and Bob has acquired the lock and written."""
    takeover = "0.3 alice acquire; 0.6 pause alice; 1.7 bob acquire; 1.9 bob write Bob"
    return scripted_run(f"{takeover}; {actions}", design)


def test_renewals_keep_the_lock_although_one_is_lost() -> None:
    actions = "0.05 alice acquire; 0.4 isolate alice; 0.5 heal; 3 bob acquire"
    assert outcomes(actions, 3.5) == ["token 1", "not granted"]


def test_a_late_release_does_not_free_the_next_holders_lock() -> None:
    actions = f"{PAUSED_HOLDER}; 2 alice release; 2.1 alice acquire"
    assert outcomes(actions, 2.5)[-1] == "not granted"


def test_a_restarted_server_honours_the_lease_and_then_expires_it() -> None:
    actions = f"{SERVER_RESTART}; 0.15 crash alice; 1.1 bob acquire; 1.3 bob acquire"
    assert outcomes(actions, 1.5)[1:] == ["not granted", "not granted", "token 2"]


def test_storage_remembers_the_highest_token_after_a_restart() -> None:
    assert outcomes(f"{PAUSED_HOLDER}; 1.6 restart storage", 2.2)[-1] == "rejected"


def test_the_invariants_hold_under_random_faults() -> None:
    assert not sweep(busy_lock, range(20), until=10.0).failures


@pytest.mark.parametrize("design", [naive.NoFencing, naive.ForgetsHolder])
def test_the_sweep_detects_naive_designs(design: type) -> None:
    assert sweep(partial(busy_lock, design=design), range(15), until=10.0).failures


@pytest.mark.parametrize(
    ("design", "invariant"), [(Storage, None), (NoFencing, "NoStaleWrites")]
)
def test_alices_late_write(design: type, invariant: str | None) -> None:
    sim = after_takeover("2.1 resume alice; 2.5 alice write A", design)
    sim.run(2.9)
    assert violated(sim) == invariant


@pytest.mark.parametrize(
    ("design", "invariant"), [(LockServer, None), (ForgetsHolder, "LeaseSafety")]
)
def test_restarting_the_server(design: type, invariant: str | None) -> None:
    sim = after_takeover("2.1 crash lock; 2.2 restart lock", design)
    sim.run(4.0)
    assert invariant or sim.state["lock"].holder == "bob"
    assert violated(sim) == invariant


def test_a_fast_server_clock_breaks_lease_safety() -> None:
    sim = after_takeover("2.5 isolate bob", LockServer)
    sim.at(2.1).drift_clock("lock", 2.0)
    sim.run(4.0)
    assert violated(sim) == "LeaseSafety"
