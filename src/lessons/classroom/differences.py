"""Find the code in which a wrong design differs from the correct one."""

from __future__ import annotations

import difflib
import inspect
import re
from collections.abc import Iterator
from itertools import takewhile
from typing import Any

from lessons.chapters import is_listing
from lessons.classroom.source import listing
from lessons.sim.observers import SET_UP, is_observer

#: Attributes that only affect how a run is recorded, or that Python sets by itself.
IGNORED = re.compile(r"watched|_abc_impl|__\w+__")
PLAIN = (bool, int, float, str, tuple, type(None))
MISSING = object()


def line_diff(before: str, after: str, *, reverse: bool = False) -> str:
    """Return two listings as one, marking removed code with - and added code with +.

    Unchanged code has the layout and comments of ``after``, even if ``reverse`` asks
    for the changes that lead back to ``before``.
    """
    layouts = {_unwrapped(statement): statement for statement in _statements(after)}
    rewrapped = (layouts.get(_unwrapped(each), each) for each in _statements(before))
    old = "\n".join(rewrapped).splitlines()
    new = after.splitlines()
    lines = []
    matcher = difflib.SequenceMatcher(None, old, new, autojunk=False)
    for change, old_start, old_end, new_start, new_end in matcher.get_opcodes():
        removed = old[old_start:old_end]
        added = new[new_start:new_end]
        is_code = any(line.strip()[:1] not in ("", "#") for line in removed + added)
        if change != "equal" and is_code:
            if reverse:
                removed, added = added, removed
            lines += ["-" + line for line in removed] + ["+" + line for line in added]
        else:
            lines += [" " + line for line in added]
    return "\n".join(line.rstrip() for line in lines)


def short_diff(before: str, after: str, context: int = 2) -> str:
    """Return the changed lines of a module, with their context and function's name."""
    lines = line_diff(before, after).splitlines()
    kept: set[int] = set()
    heading = 0
    for number, line in enumerate(lines):
        if re.match(r".(\w| {4}(async )?def )", line):
            heading = number
        if line.startswith(("+", "-")) and line[1:]:
            kept |= {heading, *range(max(heading, number - context), number + 1)}
            following = lines[number + 1 : number + 1 + context]
            kept |= {n for n, _ in enumerate(takewhile(bool, following), number + 1)}
    shown: list[str] = []
    for number in sorted(kept):
        if shown and number - 1 not in kept:
            shown.append("         ...")
        shown.append(lines[number])
    return "\n".join(shown)


def _statements(source: str) -> Iterator[str]:
    """Yield the lines of a listing, keeping together those that brackets continue."""
    lines: list[str] = []
    depth = 0
    for line in source.splitlines():
        lines.append(line)
        depth += sum(map(line.count, "([{")) - sum(map(line.count, ")]}"))
        if depth <= 0:
            yield "\n".join(lines)
            lines, depth = [], 0
    yield from lines


def _unwrapped(statement: str) -> str:
    """Return a statement as it would be written on one line."""
    joined = re.sub(r"(?<=[(\[{])\n *|,?\n *(?=[)\]}])", "", statement)
    return re.sub(r"\n *", " ", joined)


def design_diff(wrong: Any, correct: Any) -> str:
    """Return the changes from the correct class or function (-) to a wrong one (+).

    For classes, only the members that differ are shown. A component that the wrong
    design replaces with a subclass is compared too.
    """
    return "\n\n".join(dict.fromkeys(_changes(wrong, correct, set())))


def _changes(wrong: Any, correct: Any, seen: set[Any]) -> Iterator[str]:
    if wrong in seen:
        return
    seen.add(wrong)
    if not (inspect.isclass(wrong) and inspect.isclass(correct)):
        yield line_diff(_source("", wrong), _source("", correct), reverse=True)
        return
    for name in _member_names(wrong, correct):
        ours = inspect.getattr_static(wrong, name, MISSING)
        theirs = inspect.getattr_static(correct, name, MISSING)
        before = _source(name, ours)
        after = _source(name, theirs)
        if inspect.isclass(ours) and inspect.isclass(theirs):
            yield from _changes(ours, theirs, seen)
        elif f"super().{name}(" in before and issubclass(wrong, correct):
            yield from _overrides(name, wrong, correct)
        elif before != after:
            yield line_diff(before, after, reverse=True)
        for helper in _helpers(before, wrong, correct):
            yield from _changes(helper, getattr(helper, "__base__", MISSING), seen)


def _overrides(name: str, wrong: type, correct: type) -> Iterator[str]:
    """Follow ``super()`` calls until they reach or replace the correct method."""
    owners = [kind for kind in wrong.__mro__ if name in vars(kind)]
    for depth, owner in enumerate(owners):
        if is_observer(owner):
            continue
        source = _source(name, vars(owner)[name])
        if owner in correct.__mro__:
            is_on_page = is_listing(owner.__module__)
            if is_on_page and name not in SET_UP:  # Those would explain nothing.
                context = line_diff(source, source)
                yield f" # Here, super() is the correct code:\n{context}"
            return
        heading = f" # Here, super() is {owner.__name__}:\n" if depth else ""
        if f"super().{name}(" not in source:
            replaced = _source(name, inspect.getattr_static(correct, name, MISSING))
            yield heading + line_diff(source, replaced, reverse=True)
            return
        yield heading + line_diff("", source)


def _member_names(wrong: type, correct: type) -> list[str]:
    """Return the names that the two classes do not inherit from a common base."""
    common = set(wrong.__mro__) & set(correct.__mro__)
    owners = [kind for kind in (*wrong.__mro__, *correct.__mro__) if kind not in common]
    return [
        name
        for owner in owners
        if not is_observer(owner)
        for name in vars(owner)
        if name != "__annotate_func__"  # Python 3.14 generates it from the whole class.
    ]


def _helpers(source: str, wrong: type, correct: type) -> Iterator[Any]:
    """Yield the definitions beside a wrong design that this source refers to."""
    if wrong.__module__ == correct.__module__:
        return
    names = vars(inspect.getmodule(wrong))
    for word in re.findall(r"(?<![.\w])\w+", source):
        found = names.get(word)
        is_definition = inspect.isclass(found) or inspect.isfunction(found)
        if is_definition and found.__module__ == wrong.__module__:
            yield found


def _unqualified(source: str, member: Any) -> str:
    """Write ``minimal.Read`` as ``Read``, as the minimal module itself does."""
    names = getattr(inspect.getmodule(member), "__dict__", {})
    for alias, value in names.items():
        if inspect.ismodule(value) and is_listing(value.__name__):
            members = "|".join(vars(value))  # A variable may have the module's name.
            source = re.sub(rf"(?<![.\w]){alias}\.(?=({members})\b)", "", source)
    return source


def _source(name: str, member: Any) -> str:
    """Return the code of a member, or "" if it has none that a reader needs."""
    try:
        return _unqualified(listing(member, docstring=False).text, member)
    except (TypeError, OSError, SyntaxError):  # It is data, a lambda or generated code.
        is_shown = isinstance(member, PLAIN) and not IGNORED.fullmatch(name)
        return f"{name} = {member!r}" if is_shown else ""
