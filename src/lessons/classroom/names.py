"""Find the names over which an edited listing and the chapter's other code disagree.

The observers in ``study`` subclass the listing, so they depend on some of its names and
occupy others. The reader cannot see either kind, and must not be blamed for them.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import lru_cache
from importlib import import_module
from inspect import CO_VARARGS
from pathlib import Path
from types import FunctionType
from typing import Any

from lessons.chapters import declaration, listing_module
from lessons.classroom.editing import is_edited, versions
from lessons.classroom.sections import every_name, names_bound_by
from lessons.sim.observers import is_observer

PACKAGES = Path(__file__).parents[2]
CHECKS = ("checks.scenarios", "checks.counterexamples")
IMPORT = re.compile(r"from ([\w.]+) import (\([^)]*\)|.*)")


@dataclass(frozen=True)
class NameConflicts:
    """The names that may keep the book's code from working with an edit.

    Attributes:
        lost: The names that the book's listing defines, and the edit does not.
        renamed: Those of them that the study uses, if the edit has new names instead.
        clashing: The edit's new fields and methods that an observer also defines.
        reshaped: The methods with a new parameter that an observer's wrapper lacks.
    """

    lost: frozenset[str]
    renamed: frozenset[str]
    clashing: frozenset[str]
    reshaped: frozenset[str]

    @property
    def clash(self) -> str:
        """A clause that asks for a change that suits the observers, or ""."""
        if self.reshaped:
            name = min(self.reshaped)
            return f"the book's checks observe `{name}`, so keep its parameters"
        if not self.clashing:
            return ""
        return (
            "the book's checks and pictures already use the name "
            f"`{min(self.clashing)}`, so choose another"
        )


def name_conflicts(chapter: str, only_checks: bool = False) -> NameConflicts:
    """Compare the listing in use with the book's, and with the chapter's study.

    Args:
        chapter: The chapter, as ``part/chapter``.
        only_checks: Whether to leave out the modules that *Test my edit* does not use,
            so that its answer is the same whichever cells have run before.
    """
    original, edited = versions(chapter)
    before, after = every_name(original), every_name(edited)
    lost = frozenset(before - after)
    study = _study(chapter, only_checks)
    text = "\n".join(study.values()) if after - before else ""
    renamed = {name for name in lost if _is_used(name, text, original)}
    clashing: set[str] = set()
    reshaped: set[str] = set()
    for kind, observer in _extensions(chapter, study):
        taken = _members(study[observer.__module__]).get(observer.__name__, set())
        clashing |= taken & _new_members(kind, original, edited)
        reshaped |= {name for name in taken if _takes_fewer(observer, kind, name)}
    return NameConflicts(lost, *map(frozenset, (renamed, clashing, reshaped)))


def _is_used(name: str, study: str, listing: str) -> bool:
    """Whether a study's text uses one of its listing's names."""
    is_declared = re.search(rf"(?m)^ {{4}}(def )?{name}\b", listing)
    # Sequences have an ``index`` too, which says nothing about an internal field.
    owner = "self" if hasattr(tuple, name) and not is_declared else ""
    return bool(re.search(rf"({owner}\.|def ){name}\b", study))


@lru_cache(maxsize=4)
def _study(chapter: str, only_checks: bool) -> dict[str, str]:
    """Return the source of a study's modules, or of those that its checks import."""
    sources = {}
    for path in Path(PACKAGES, "lessons", chapter, "study").rglob("*.py"):
        name = ".".join(path.relative_to(PACKAGES).with_suffix("").parts)
        sources[name.removesuffix(".__init__")] = path.read_text(encoding="utf8")
    if not only_checks:
        return sources
    used = [f"lessons.{chapter.replace('/', '.')}.study.{name}" for name in CHECKS]
    for name in used:  # The list grows with the imports of each module.
        for module, names in IMPORT.findall(sources.get(name, "")):
            inner = (f"{module}.{each}" for each in re.findall(r"\w+", names))
            used += ({module, *inner} & sources.keys()) - set(used)
    return {name: text for name, text in sources.items() if name in used}


def wrong_definitions(chapter: str) -> set[Any]:
    """Return the classes and functions of a chapter's declared wrong designs."""
    try:
        cases = declaration(chapter, "checks.counterexamples", "COUNTEREXAMPLES") or ()
    except Exception:
        if not is_edited(chapter):
            raise
        return set()  # The edit has removed something that they need.
    found = set()
    for case in cases:
        wrong = getattr(case.naive, "__mro__", [case.naive])
        found |= set(wrong) - set(getattr(case.correct, "__mro__", [case.correct]))
    study = f"lessons.{chapter.replace('/', '.')}.study."
    ours = {each for each in found if each.__module__.startswith(study)}
    return {each for each in ours if not is_observer(each)}


def _extensions(chapter: str, study: Mapping[str, str]) -> Iterator[tuple[type, type]]:
    """Yield each class of the listing with each observer or workload built on it."""
    before, after = map(_members, versions(chapter))
    listing = vars(import_module(listing_module(chapter)))
    wrong = wrong_definitions(chapter)
    for name in before.keys() & after.keys() & listing.keys():
        kinds = [listing[name]]
        for kind in kinds:  # The list grows until it has every descendant.
            kinds += [each for each in type.__subclasses__(kind) if each not in wrong]
        for base in {base for kind in kinds for base in kind.__mro__} - wrong:
            if base.__module__ in study:
                yield listing[name], base


def _new_members(kind: type, original: str, edited: str) -> set[str]:
    """Return the names that an edit adds to a class. An inherited one is not new."""
    new = set(_members(edited)[kind.__name__])
    for base in kind.__mro__:
        listed = _members(original).get(base.__name__, ())
        new -= set(listed if base.__module__ == kind.__module__ else vars(base))
    return new


def _takes_fewer(observer: type, kind: type, name: str) -> bool:
    """Whether an observer's method takes fewer arguments than the one it overrides."""
    ours, theirs = vars(observer).get(name), vars(kind).get(name)
    if not isinstance(ours, FunctionType) or not isinstance(theirs, FunctionType):
        return False
    if name == "__init__" or ours.__code__.co_flags & CO_VARARGS:
        return False
    return ours.__code__.co_argcount < theirs.__code__.co_argcount


@lru_cache(maxsize=32)
def _members(source: str) -> dict[str, set[str]]:
    """Return the methods and fields that each class of a module defines itself."""
    members: dict[str, set[str]] = {}
    for kind in ast.walk(ast.parse(source)):
        if isinstance(kind, ast.ClassDef):
            names = members.setdefault(kind.name, set())
            names.update(*map(names_bound_by, kind.body))
            for node in ast.walk(kind):
                match node:
                    case ast.Attribute(ast.Name("self"), name, ast.Store()):
                        names.add(name)
    return members
