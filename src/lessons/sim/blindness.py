"""Notice a check that had nothing to look at, and so could not have failed."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from lessons.chapters import chapters, declaration, is_listing
from lessons.node import Node
from lessons.sim.observers import observers
from lessons.sim.state import NotChecked, Query


def matches(query: Query, kind: type[Node]) -> bool:
    """Return whether a query finds the nodes of a class."""
    if isinstance(query, NotChecked):
        return False
    if isinstance(query, str):
        return query in kind.watched
    return (
        kind.__name__ in query if isinstance(query, tuple) else issubclass(kind, query)
    )


def unanswered(queries: Iterable[Query], kinds: Collection[type[Node]]) -> list[Query]:
    """Return the queries that no node of a run could ever have matched."""
    empty = (each for each in queries if not any(matches(each, k) for k in kinds))
    return sorted(empty, key=str)


def describe(query: Query) -> str:
    """Say that a query has found nothing."""
    if isinstance(query, NotChecked):
        return query.reason
    if isinstance(query, str):
        return f"no node watches {query!r}"
    names = query if isinstance(query, tuple) else [query.__name__]
    return f"no node has the class {' or '.join(names)}"


def remedy(query: Query, kinds: Collection[type[Node]], module: str) -> str:
    """Say what should replace a plain node for a query to find it, or return "".

    Args:
        query: The query that found nothing.
        kinds: The classes of the run's nodes.
        module: The module of the invariant, which identifies its chapter.
    """
    package, in_study, _ = module.partition(".study.")
    chapter = package.removeprefix("lessons.").replace(".", "/")
    plain = [kind for kind in kinds if not any(map(_is_study, kind.__mro__))]
    if not plain or not in_study or chapter not in chapters():
        return ""
    if not any(map(_listed_bases, kinds)):
        return ""  # A full package's cluster comes with invariants for every workload.
    declaration(chapter, "checks.scenarios", "SWEEPS")  # Its observers now exist.
    able = [
        kind
        for kind in observers()
        if kind.__module__.startswith(package + in_study)
        and issubclass(kind, Node)
        and matches(query, kind)
    ]
    bases = {base for kind in plain for base in _listed_bases(kind)}
    fitting = [kind for kind in able if bases.intersection(_listed_bases(kind)[:1])]
    if best := min(fitting, key=_rank, default=None):
        return f"use {best.__name__} from {best.__module__}"
    has_own_node = any(not kind.__module__.startswith("lessons.") for kind in plain)
    if has_own_node and isinstance(query, str) and not able:  # Workloads record it.
        return "let your own node record and watch it, or leave this invariant out"
    return ""


def _rank(kind: type[Node]) -> tuple[int, int, str]:
    """Prefer the observer that shows the most, and then the simplest class."""
    return -len(kind.watched), len(kind.__mro__), kind.__name__


def _is_study(kind: type) -> bool:
    return ".study." in kind.__module__


def _listed_bases(kind: type) -> list[type]:
    """Return the listings' classes that a class is or extends, nearest first."""
    return [base for base in kind.__mro__ if is_listing(base.__module__)]
