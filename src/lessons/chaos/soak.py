"""Soak tests: the clients and final checks that a chapter provides for chaos runs."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass

from lessons.chaos.experiment import Outcome
from lessons.chapters import chapters_with_module, declaration
from lessons.net import NodeServer, UnknownCluster
from lessons.net.clusters import full_name
from lessons.node import Client

#: Checks a finished experiment, and yields a description of each failure.
FinalCheck = Callable[[Outcome], Iterable[str]]


@dataclass(frozen=True)
class Soak:
    """A chapter's workload and checks for a long chaos experiment.

    Attributes:
        clients: Takes the server names and the number of clients, and returns a factory
            for each client by name.
        finish: Asks the running clients to stop. See ``ChaosExperiment.run``.
        final_checks: Functions that take the ``Outcome`` and yield descriptions of
            failures.
    """

    clients: Callable[[tuple[str, ...], int], Mapping[str, Callable[[], Client]]]
    finish: Callable[[Mapping[str, NodeServer]], object]
    final_checks: Sequence[FinalCheck]


def soak_chapters() -> str:
    """Name the chapters that have a soak test, separated by commas."""
    return ", ".join(chapters_with_module("cluster.soak"))


def find(chapter: str) -> Soak:
    """Return the ``SOAK`` in a chapter's ``study.cluster.soak`` module.

    Raises:
        UnknownCluster: If the chapter is unknown or has no soak test.
    """
    name = full_name(chapter)
    found: Soak | None = declaration(name, "cluster.soak", "SOAK")
    if found is None:
        raise UnknownCluster(f"{name} has no soak test; choose from: {soak_chapters()}")
    return found


def recovers(outcome: Outcome) -> Iterable[str]:
    """A final check that every client was served again after the last repair."""
    if outcome.recovered is None:
        yield "not every client was served again after everything was repaired"
