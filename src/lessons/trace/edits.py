"""Whether code that runs now may be a reader's edit of a listing.

``lessons.classroom`` makes the edits. Traces and figures only need to know about them,
because the book's captions may no longer be true.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable

from lessons.chapters import ASSEMBLY, PARTS

EDITED = " (edited)"  # The suffix of the file name of an edited listing.
#: The names of the modules that have ever been edited in this process.
rebuilt: set[str] = set()


def edited_modules() -> set[str]:
    """Return the names of the listings for which ``import`` finds an edited version."""
    return {
        name
        for name in rebuilt
        if getattr(sys.modules.get(name), "__file__", "").endswith(EDITED)
    }


def may_run_edit(kinds: Iterable[type] = ()) -> bool:
    """Return whether a run with these classes of node may depend on an edit.

    Any node can call a listing's functions, so only runs of a full package are exempt.
    """
    edited = edited_modules()
    if not edited:
        return False
    modules = {base.__module__ for kind in kinds for base in kind.__mro__}
    packages = tuple(f"lessons.{part}." for part in PARTS)
    is_full = any(m.startswith(packages) and ".study" not in m for m in modules)
    return bool(edited & {*modules, ASSEMBLY}) or not is_full


def prepared(text: str) -> str:
    """Return a caption, marked as describing the book's code if an edit is in use."""
    if text and edited_modules():
        return f"After your edit, with the wording for the book's code: {text}"
    return text
