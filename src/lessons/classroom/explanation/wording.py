"""Put the difference between two reactions into words, and leave out the rest."""

from __future__ import annotations

import re
from ast import literal_eval
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from itertools import chain, islice, zip_longest
from typing import Any

from lessons.classroom.explanation.steps import SYNCED, Reaction, Send
from lessons.classroom.explanation.values import Record, translated
from lessons.node import render
from lessons.viz import Style
from lessons.viz.retelling import actor

MAX_VALUE = 110  # Characters.
MAX_PHRASES = 4  # About variables, and as many about messages.
ABSENT = Record("absent")
BYTES = re.compile(r"""\bb('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*")""")


def contrast(yours: Reaction, books: Reaction, style: Style) -> tuple[str, str] | None:
    """Return what each version does that the other does not, or None if nothing."""
    mine = _phrases(yours, books, style)
    theirs = _phrases(books, yours, style)
    if mine == theirs or _is_only_a_sync(yours, books):
        return None
    return _clause(mine, yours), _clause(theirs, books)


def _is_only_a_sync(one: Reaction, other: Reaction) -> bool:
    """Whether a version merely saves what is already saved, and so takes longer."""
    same = (one.after, one.sends, one.results) == (
        other.after,
        other.sends,
        other.results,
    )
    return same and [*one.disk, *other.disk] == [SYNCED]


def _clause(phrases: list[str], reaction: Reaction) -> str:
    if reaction == Reaction({}, reaction.before):
        return "does nothing"
    return joined(phrases, ", and ") or "does only what both versions do"


def _phrases(own: Reaction, other: Reaction, style: Style) -> list[str]:
    fields = [name for name in own.after if name in other.after and name != "disk"]
    phrases = _changes(sorted(fields), own, other)
    disk = [each for each in own.disk if each not in other.disk]
    if phrases:  # Saving a change is part of making it.
        disk = disk if own.disk and other.disk else []
    elif "disk" in own.after and own.operations == other.operations:
        phrases = _changes(["disk"], own, other)
    phrases += [*disk, *_operations(own.operations, other.operations)]
    phrases += islice(_sends(own.sends, other.sends, style), MAX_PHRASES)
    if own.results != other.results:
        results = [_result(each, other.results) for each in own.results[:MAX_PHRASES]]
        phrases += results or ["returns no result yet"]
    if own.timers != other.timers and only_timers_differ(own, other):
        extra = [timer for timer in own.timers if timer not in other.timers]
        phrases += extra[:MAX_PHRASES] if own.timers else ["sets no timer"]
    return phrases


def _operations(own: list[str], others: list[str]) -> Iterator[str]:
    """Describe the operations on a disk around the first one that differs."""
    pairs = enumerate(zip_longest(own, others))
    first = next((index for index, (one, other) in pairs if one != other), None)
    if first is not None:
        shown = ", then ".join(own[max(0, first - 1) :][:MAX_PHRASES])
        yield f"calls the disk's {shown}" if own else "does not write to the disk"


def only_timers_differ(one: Reaction, other: Reaction) -> bool:
    """Return whether two reactions are the same, apart from their timers."""
    return one == replace(other, timers=one.timers)


def _result(value: Any, others: Sequence[Any]) -> str:
    if others and not (is_short(value) and is_short(others[0])):
        return f"returns a result with {_details('result', value, others[0])}"
    return f"returns {quoted(value)}"


def _changes(names: Sequence[str], own: Reaction, other: Reaction) -> list[str]:
    found = chain.from_iterable(
        _leaves(
            name, own.before.get(name, ABSENT), own.after[name], other.after.get(name)
        )
        for name in names
    )
    leaves = list(islice(found, MAX_PHRASES))
    phrases = [_change(path, old, new) for path, old, new in leaves if old != new]
    if kept := [f"`{path}`" for path, old, new in leaves if old == new]:
        is_unset = all(new is ABSENT for _, old, new in leaves if old == new)
        phrases.append(
            f"does not {'set' if is_unset else 'change'} {joined(kept, ' or ')}"
        )
    return phrases


def _leaves(
    path: str, old: Any, new: Any, other: Any
) -> Iterator[tuple[str, Any, Any]]:
    """Yield the path, old value and new value of each part where ``other`` differs."""
    if new == other:
        return
    ours, theirs = _parts(new), _parts(other)
    if _insertion(old, new) or _insertion(old, other) or not _is_divisible(new, other):
        yield path, old, new
        return
    earlier = _parts(old)
    keys = list(ours)
    if keys != list(theirs):  # Both versions' phrases must be about the same parts.
        keys = sorted(ours | theirs, key=lambda key: (len(key), key))
    for key in keys:
        parts = (each.get(key, ABSENT) for each in (earlier, ours, theirs))
        yield from _leaves(path + key, *parts)


def _insertion(old: Any, new: Any) -> str:
    """Describe the one item that a list has gained before its end, or return ""."""
    if isinstance(old, list) and isinstance(new, list):
        for index, (was, item) in enumerate(zip(old, new, strict=False)):
            if was != item:
                is_shifted = old[index:] == new[index + 1 :]
                return f"{quoted(item)} at index {index}" if is_shifted else ""
    return ""


def _is_divisible(one: Any, other: Any) -> bool:
    match one, other:
        case dict(), dict():
            return True
        case Record(), Record():
            return bool(one.kind == other.kind)
        case [*_], [*_]:
            return len(one) == len(other) and not (is_short(one) and is_short(other))
    return False


def _parts(value: Any) -> dict[str, Any]:
    match value:
        case Record():
            return {f".{name}": item for name, item in value.items}
        case dict():
            return {f"[{_text(key)}]": item for key, item in value.items()}
        case [*items]:
            return {f"[{index}]": item for index, item in enumerate(items)}
    return {}


def _change(path: str, old: Any, new: Any) -> str:
    name = f"`{path}`"
    if new is ABSENT:
        return f"deletes {name}"
    if inserted := _insertion(old, new):
        return f"inserts {inserted} of {name}"
    if type(old) is type(new) and isinstance(new, list | tuple | frozenset):
        is_pair = isinstance(new, tuple) and len(old) == len(new)
        added, removed = _extra(new, old), _extra(old, new)
        phrases = [f"removes {removed} from {name}"] if removed else []
        phrases += [f"adds {added} to {name}"] if added else []
        if phrases and not is_pair:
            return joined(phrases)
    if old is ABSENT or not is_short(old):
        return f"sets {name} to {quoted(new)}"
    return f"changes {name} from {quoted(old)} to {quoted(new)}"


def _extra(items: Any, others: Any) -> str:
    """Describe the items that ``others`` lacks, or has fewer of."""
    left = sorted(items, key=render) if isinstance(items, frozenset) else list(items)
    for item in others:
        with suppress(ValueError):
            left.remove(item)
    if len(left) > 1 and not is_short(left):
        return f"{quoted(left[0])} and {len(left) - 1} more"
    return joined([quoted(item) for item in left])


def _sends(own: list[Send], others: list[Send], style: Style) -> Iterator[str]:
    extra = [send for send in own if own.count(send) > others.count(send)]
    rivals = [send for send in others if others.count(send) > own.count(send)]
    if rivals and not extra:
        names = list(dict.fromkeys(actor(rival.to) for rival in rivals))
        yield (
            f"sends no such message to {joined(names, ' or ')}"
            if own
            else "sends nothing"
        )
    receivers: dict[str, list[str]] = {}
    for send in extra:
        words = _label(send, style)
        for rival in rivals:
            if rival.to == send.to and _label(rival, style) == words:
                words += f" (with {_details('', send.content, rival.content)})"
        receivers.setdefault(words, []).append(send.to)
    for words, names in receivers.items():
        yield f"sends {words} to {joined(list(map(actor, names)))}"


def _details(name: str, value: Any, other: Any) -> str:
    """Describe the parts of a value in which another differs from it."""
    phrases = []
    for path, theirs, ours in islice(_leaves(name, other, value, other), MAX_PHRASES):
        part = f"`{path.lstrip('.')}`"
        if ours is ABSENT:
            phrases.append(f"no {part}")
        elif isinstance(ours, list | tuple | frozenset) and not is_short(ours):
            extra = _extra(ours, theirs) if type(ours) is type(theirs) else ""
            including = f", including {extra}" if extra else ""
            phrases.append(f"{part} of length {len(ours)}{including}")
        else:
            phrases.append(f"{part} = {quoted(ours)}")
    return joined(phrases)


def _label(send: Send, style: Style) -> str:
    with suppress(Exception):  # The chapter's wording may not suit an edit's message.
        if words := style.label and style.label(translated(send.message)):
            return f"“{words}”"
    if is_short(send.content):
        return quoted(send.content)
    return f"`{type(send.message).__name__}`"


def _text(value: Any) -> str:
    """Format a value, showing only the start of a hash or of other binary data."""

    def abbreviate(found: re.Match[str]) -> str:
        if "\\x" not in found[0]:
            return found[0]
        with suppress(SyntaxError, ValueError):  # It was only a part of a string.
            data = literal_eval(found[0])
            return f"<{len(data)} bytes: {data[:4].hex()}{'…' * (len(data) > 4)}>"
        return found[0]

    text = BYTES.sub(abbreviate, render(value)).replace("`", "'")
    return re.sub(r"'([0-9a-f]{6})[0-9a-f]{26,}", r"'\1…", text)


def is_short(value: Any) -> bool:
    """Return whether a value can be shown in full."""
    return len(_text(value)) <= MAX_VALUE


def quoted(value: Any) -> str:
    """Format a value as code in Markdown, and cut it if it is long."""
    text = _text(value)
    return f"`{text[:MAX_VALUE]}{'…' * (len(text) > MAX_VALUE)}`"


def joined(phrases: Sequence[str], last: str = " and ") -> str:
    """Join phrases as in "a, b and c"."""
    return last.join(filter(None, [", ".join(phrases[:-1]), *phrases[-1:]]))
