"""Discover chapters and the names that their ``study`` modules declare.

>>> full_name("raft")
'agreement/raft'
>>> "agreement/raft" in chapters_with_module("checks.scenarios")
True

Names are checked against the chapters that exist before anything is imported, so
untrusted input cannot cause an arbitrary module to be imported.
"""

from __future__ import annotations

from difflib import get_close_matches
from functools import cache
from importlib import import_module
from pkgutil import iter_modules
from typing import Any

import lessons

#: The parts in the order of the book, as in ``book/curriculum.yml``.
PARTS = (
    "foundations",
    "partitioning",
    "replication",
    "agreement",
    "storage",
    "dataflow",
    "operations",
    "capstone",
)
#: The folder of the case studies, which takes the place of a part in their names.
CASES = "cases"
#: Other names for the chapters whose folders do not resemble their titles.
ALIASES = {
    "mapreduce": "compute",
    "backpressure": "event_processing",
    "distributed_training": "machine_learning",
}
#: The capstone's listing assembles full packages, so it is not in ``lessons.minimal``.
ASSEMBLY = "lessons.capstone.user_service.assembly"


@cache
def chapters() -> tuple[str, ...]:
    """Return all chapter names, such as "agreement/raft", sorted by part and name."""
    return tuple(
        f"{part}/{name}"
        for part in PARTS
        for name, is_package in _inside(part)
        if is_package
    )


@cache
def case_studies() -> tuple[str, ...]:
    """Return the names of the case studies, such as "cases/last_ticket".

    They are not chapters, but the functions below find their labs and listings too.
    """
    return tuple(f"{CASES}/{name}" for name, is_package in _inside(CASES) if is_package)


@cache
def chapters_declaring(module: str, name: str) -> tuple[str, ...]:
    """Return the chapters whose ``study.<module>`` defines ``name``.

    This imports that module in every chapter that has it.
    """
    return tuple(
        chapter
        for chapter in chapters_with_module(module)
        if declaration(chapter, module, name) is not None
    )


@cache
def chapters_with_module(module: str) -> tuple[str, ...]:
    """Return the chapters that have a ``study.<module>``, without importing it."""
    folder, _, name = f"study.{module}".replace(".", "/").rpartition("/")
    return tuple(
        chapter
        for chapter in (*chapters(), *case_studies())
        if name in dict(_inside(f"{chapter}/{folder}"))
    )


def declaration(chapter: str, module: str, name: str) -> Any:
    """Return ``name`` from a chapter's ``study.<module>``, or None if it is missing."""
    if chapter not in chapters_with_module(module):
        return None
    return getattr(
        import_module(f"lessons.{chapter.replace('/', '.')}.study.{module}"), name, None
    )


def full_name(chapter: str) -> str | None:
    """Return a chapter's name including its part, or None if it does not exist.

    >>> full_name("mapreduce")
    'dataflow/compute'
    """
    part, slash, slug = chapter.rpartition("/")
    chapter = part + slash + ALIASES.get(slug, slug)
    names = (*chapters(), *case_studies())
    return next(
        (name for name in names if chapter in (name, name.partition("/")[2])), None
    )


def suggestion(chapter: str) -> str:
    """Return the end of an error message about a misspelt chapter, or "".

    >>> suggestion("rafft")
    '. Did you mean raft?'
    """
    slugs = [*ALIASES, *(name.partition("/")[2] for name in chapters())]
    close = get_close_matches(chapter.rpartition("/")[2], slugs, 1, cutoff=0.75)
    return f". Did you mean {close[0]}?" if close and not full_name(chapter) else ""


def listing_module(chapter: str) -> str:
    """Return the name of the module that a chapter prints in full.

    >>> listing_module("agreement/raft")
    'lessons.minimal.raft'
    """
    slug = chapter.rpartition("/")[2]
    if f"{CASES}/{slug}" in case_studies():
        return f"lessons.{CASES}.{slug}.designs"
    return ASSEMBLY if slug == "user_service" else f"lessons.minimal.{slug}"


def listing_path(chapter: str) -> str:
    """Return the file of a chapter's listing, such as "lessons/minimal/raft.py"."""
    return listing_module(chapter).replace(".", "/") + ".py"


def is_listing(module: str) -> bool:
    """Return whether a chapter prints the module with this name in full."""
    if module.startswith(f"lessons.{CASES}."):
        return module.endswith(".designs")
    return module == ASSEMBLY or module.startswith("lessons.minimal.")


@cache
def _inside(folder: str) -> tuple[tuple[str, bool], ...]:
    """List a folder's modules as sorted pairs of name and whether it is a package."""
    found = iter_modules([f"{path}/{folder}" for path in lessons.__path__])
    return tuple(sorted((each.name, each.ispkg) for each in found))
