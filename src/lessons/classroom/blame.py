"""Decide from an exception's frames whether the reader's code caused it, and where."""

from __future__ import annotations

import sys
from dataclasses import dataclass
from difflib import SequenceMatcher
from traceback import extract_tb, walk_tb

from lessons.chapters import listing_module
from lessons.classroom.editing import edited_chapters, versions
from lessons.trace.edits import EDITED


@dataclass(frozen=True)
class Frame:
    """One call on an exception's stack.

    Attributes:
        module: The name of the function's module.
        function: The name of the function.
        line: The code that it was executing, or "" if it has no source.
        is_listed: Whether it belongs to an edited listing, or stands in for a part.
        is_changed: Whether the reader wrote that line.
    """

    module: str
    function: str
    line: str
    is_listed: bool
    is_changed: bool

    def __str__(self) -> str:
        return f"in `{self.function}`" + (f", at `{self.line}`" if self.line else "")


def listing_line(error: BaseException) -> str:
    """Describe the line of an edited listing that caused an exception.

    Return "" if the chapter's other code raised it, and no changed line called that.
    """
    frames = _frames(error)[::-1]
    changed = next((frame for frame in frames if frame.is_changed), None)
    called = ""
    for frame in frames:
        if frame.is_listed:
            if changed is None or changed is frame:
                return str(frame)
            return f"{frame}, during your call {changed}"
        # An observer that calls the method which it overrides only passes errors on.
        if "study" in frame.module.split(".") and frame.function != called:
            break
        called = frame.function
    return str(changed or "")


def _frames(error: BaseException) -> list[Frame]:
    """Return an exception's frames, the outermost first."""
    changes = {
        sys.modules[listing_module(each)].__file__: _changed_lines(each)
        for each in edited_chapters()
    }
    frames: list[Frame] = []
    stack = error.__traceback__
    for (frame, first), summary in zip(walk_tb(stack), extract_tb(stack), strict=False):
        module = str(frame.f_globals.get("__name__", ""))
        if is_listed := summary.filename in changes:
            lines = range(first, (summary.end_lineno or first) + 1)
            is_changed = not changes[summary.filename].isdisjoint(lines)
        else:  # A changed line may call a function from one of the reader's cells.
            package = module.partition(".")[0]
            is_library = package == "lessons" or package in sys.stdlib_module_names
            is_own = not is_library or summary.filename.endswith(EDITED)
            is_listed = is_changed = is_own and any(f.is_changed for f in frames)
        line = (summary.line or "").partition("  #")[0]
        frames.append(Frame(module, summary.name, line, is_listed, is_changed))
    return frames


def _changed_lines(chapter: str) -> set[int]:
    """Return the numbers, from 1, of the lines that are not in the book's listing."""
    before, after = (source.splitlines() for source in versions(chapter))
    numbers = set(range(1, len(after) + 1))
    for _, start, size in SequenceMatcher(None, before, after).get_matching_blocks():
        numbers -= set(range(start + 1, start + size + 1))
    return numbers
