"""The code that runs in a sweep's worker processes."""

from __future__ import annotations

import signal
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Protocol

from lessons.check.sweeps.case import Case, Seed, Sweep
from lessons.check.sweeps.verdict import Finding, Unchecked, judge


class Flag(Protocol):
    """An event shared between processes."""

    def is_set(self) -> bool:
        """Return whether the event has been set."""


_stop: Flag | None = None


def prepare(stop: Flag) -> None:
    """Initialise a worker. It ignores Ctrl-C, and the parent sets ``stop`` instead."""
    global _stop
    _stop = stop
    signal.signal(signal.SIGINT, signal.SIG_IGN)


def run_chunk(sweep: Sweep, seeds: Sequence[Seed]) -> list[Finding | Unchecked]:
    """Return each seed's finding, or else its unchecked properties, until stopped."""
    findings: list[Finding | Unchecked] = []
    for seed in seeds:
        if _stop is not None and _stop.is_set():
            break
        result = judge(Case(sweep, seed))
        findings.append(result.finding or result.unchecked)
    return findings


@contextmanager
def ctrl_c_held_back() -> Iterator[None]:
    """Defer Ctrl-C. Processes started meanwhile inherit the blocked signal."""
    if not hasattr(signal, "pthread_sigmask"):
        yield
        return
    from multiprocessing import resource_tracker  # Unavailable in the browser.

    # Start the tracker first, because starting it unblocks SIGINT.
    resource_tracker.ensure_running()
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)
