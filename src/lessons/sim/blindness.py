"""Notice a check that had nothing to look at, and so could not have failed."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator

from lessons.chapters import chapters, declaration, is_listing
from lessons.node import Node
from lessons.sim.observers import is_observer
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
    plain = {_base(kind) for kind in kinds if not any(map(_is_study, kind.__mro__))}
    plain = {k for k in plain if is_listing(k.__module__) or ".node." in k.__module__}
    if not plain or not in_study or chapter not in chapters():
        return ""
    if not any(is_listing(base.__module__) for k in kinds for base in k.__mro__):
        return ""  # A full package's cluster comes with invariants for every workload.
    declaration(chapter, "checks.scenarios", "SWEEPS")  # This imports the classes.
    plain |= {base for k in plain for base in k.__mro__ if is_listing(base.__module__)}
    found = [k for base in plain for k in _extensions(base, package + in_study)]
    best = min((k for k in found if matches(query, k)), key=_rank, default=None)
    if best is None:
        return ""
    if isinstance(query, str) and not is_listing(_base(best).__module__):
        return "let your own node record and watch it, or leave this invariant out"
    return f"use {best.__name__} from {best.__module__}, or a subclass of it"


def _rank(kind: type[Node]) -> tuple[bool, int, int, str]:
    """Prefer the observer that shows the most, and then the simplest class."""
    shown = len(kind.watched) if is_observer(kind) else 0
    return not is_observer(kind), -shown, len(kind.__mro__), kind.__name__


def _is_study(kind: type) -> bool:
    return ".study." in kind.__module__


def _base(kind: type) -> type:
    """Return the class of the book that an observer, or a reader's class, extends."""
    ours = (base for base in kind.__mro__ if base.__module__.startswith("lessons."))
    return next(base for base in ours if not _is_study(base))


def _extensions(base: type, package: str) -> Iterator[type[Node]]:
    """Yield the classes of node that a package derives from ``base``."""
    children: list[type] = base.__subclasses__()
    for kind in children:
        if kind.__module__.startswith(package) and issubclass(kind, Node):
            if _base(kind) is _base(base):
                yield kind
            yield from _extensions(kind, package)
