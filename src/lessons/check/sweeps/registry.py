"""Look up a sweep by name, in a chapter or in any module."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from importlib import import_module
from typing import Any

from lessons.chapters import chapters_declaring, declaration, suggestion
from lessons.check.sweeps.case import Sweep
from lessons.check.sweeps.fault_suite import FaultSuite
from lessons.node import LessonsError

_CHAPTER = re.compile(r"[a-z_]+/[a-z_]+")


class UnknownWorld(LessonsError, LookupError):
    """A name does not identify a scenario that can be swept."""


def find(place: str) -> list[Sweep]:
    """Return the sweeps that a name refers to.

    Args:
        place: The name. ``agreement/raft`` selects all of the ``SWEEPS`` in
            that chapter's ``study.checks.scenarios``, and ``agreement/raft:three``
            selects one of them. ``agreement/raft:suite`` selects the chapter's standard
            fault suite, and ``agreement/raft:suite.full_disk`` one of its faults.
            ``package.module:name`` selects a ``Sweep``, or a function that builds a
            simulation from a seed.

    Raises:
        UnknownWorld: If nothing matches.
    """
    where, _, name = place.partition(":")
    if not _CHAPTER.fullmatch(where):
        return [of_module(where, name)]
    offered = offers(where)
    if name.partition(".")[0] == "suite":
        offered = fault_sweeps(where)
        name = "" if name == "suite" else name
    if not offered:
        raise UnknownWorld(
            f"{where} declares no sweeps: the chapters that do are "
            f"{', '.join(chapters())}{suggestion(where)}"
        )
    if name and name not in offered:
        raise UnknownWorld(
            f"{where} has no sweep {name!r}: choose from {', '.join(offered)}"
        )
    return [
        replace(offered[each], name=f"{where}:{each}")
        for each in ([name] if name else offered)
    ]


def find_one(place: str) -> Sweep:
    """Return the single sweep that a name refers to. See ``find``.

    Raises:
        UnknownWorld: If no sweep matches, or several do.
    """
    found = find(place)
    if len(found) > 1:
        raise UnknownWorld(
            f"{place} declares several sweeps: choose "
            f"{' or '.join(each.name for each in found)}"
        )
    return found[0]


def of_module(module: str, name: str) -> Sweep:
    """Import ``module:name`` as a sweep, or raise UnknownWorld."""
    try:
        found: Any = getattr(import_module(module), name)
        return found if isinstance(found, Sweep) else Sweep(found)
    except (ImportError, AttributeError, TypeError, ValueError) as error:
        place = f"{module}:{name}".removesuffix(":")
        raise UnknownWorld(
            f"{place} must be a chapter, such as agreement/raft, or a name in "
            f"a module ({error}){suggestion(module)}"
        ) from None


def offers(chapter: str) -> Mapping[str, Sweep]:
    """Return a chapter's sweeps by name. An unknown chapter has none."""
    found: Mapping[str, Sweep] = (
        declaration(chapter, "checks.scenarios", "SWEEPS") or {}
    )
    return found


def fault_sweeps(chapter: str) -> Mapping[str, Sweep]:
    """Return the sweeps of a chapter's standard fault suite, by name."""
    suite: FaultSuite | None = declaration(chapter, "checks.faults", "FAULT_SUITE")
    if suite is None:
        return {}
    return {f"suite.{fault}": sweep for fault, sweep in suite.sweeps().items()}


def chapters() -> Sequence[str]:
    """Return the chapters that declare sweeps."""
    return chapters_declaring("checks.scenarios", "SWEEPS")
