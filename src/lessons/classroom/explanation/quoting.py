"""Abbreviate a copied value, but never the part in which it differs from its rivals."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from itertools import groupby
from math import isfinite
from typing import Any

from lessons.classroom.explanation.values import Record, shared_length
from lessons.node.plain_data import counted, sort_key

MAX_VALUE = 110  # Characters.
MAX_DIGITS = 12  # Of a hash or of binary data.
IDENTIFIER = 10**13  # Larger than a date in milliseconds, and hard to read.
HEXADECIMAL = re.compile(r"(?=.*[a-f])[0-9a-f]{32,}")


def quoted(value: Any, *rivals: Any) -> str:
    """Format a value as code in Markdown, so that it can be told from its rivals."""
    scalars = list(_scalars([value, *rivals]))
    text, *others = (
        written(each, lambda scalar: _abbreviated(scalar, scalars))
        for each in (value, *rivals)
    )
    return as_code(_cut(text, others, MAX_VALUE))


def as_code(text: str) -> str:
    """Put text between backticks."""
    return "`" + text.replace("`", "'") + "`"


def is_short(value: Any) -> bool:
    """Return whether every part of a value can be shown."""
    return len(written(value, lambda scalar: _abbreviated(scalar, []))) <= MAX_VALUE


def has_content(value: Any) -> bool:
    """Return False for the copy of an opaque object, such as a generator."""
    return not isinstance(value, Record) or bool(value.items)


def written(value: Any, scalar: Callable[[Any], str] = repr) -> str:
    """Format a value with its sets in order. By default, nothing is left out."""

    def text(part: Any) -> str:
        return written(part, scalar)

    match value:
        case Record():
            fields = (f"{name}={text(item)}" for name, item in value.items)
            return f"{value.kind}({', '.join(fields)})"
        case dict():
            pairs = (f"{text(key)}: {text(item)}" for key, item in value.items())
            return "{" + ", ".join(pairs) + "}"
        case frozenset():
            return "{" + ", ".join(map(text, sorted(value, key=sort_key))) + "}"
        case list():
            return f"[{', '.join(map(text, value))}]"
        case tuple():
            return f"({', '.join(map(text, value))}{',' * (len(value) == 1)})"
    return scalar(value)


def _scalars(value: Any) -> Iterator[Any]:
    match value:
        case Record():
            yield from _scalars([item for _, item in value.items])
        case dict():
            yield from _scalars(list(value.items()))
        case list() | tuple() | frozenset():
            for item in value:
                yield from _scalars(item)
        case _:
            yield value


def _abbreviated(value: Any, scalars: Iterable[Any]) -> str:
    others = (each for each in scalars if type(each) is type(value) and each != value)
    match value:
        case float() if isfinite(value) and float(rounded := f"{value:.6g}") != value:
            if all(f"{each:.6g}" != rounded for each in others):
                return f"≈{rounded}"
        case int() if value >= IDENTIFIER:
            return _cut(str(value), (str(n) for n in others if n >= IDENTIFIER), 8)
        case bytes() if "\\x" in repr(value):
            digits = _cut(value.hex(), (each.hex() for each in others), MAX_DIGITS)
            return f"<{counted(len(value), 'byte')}: {digits}>"
        case str() if HEXADECIMAL.fullmatch(value):
            return repr(_cut(value, others, MAX_DIGITS))
    return repr(value)


def _cut(text: str, others: Iterable[str], most: int) -> str:
    """Keep a text's start, and each place at which another first departs from it."""
    if len(text) <= most:
        return text
    places = {shared_length(text, each) for each in others if each != text}
    reach = most // 3
    kept = set(range(2 * reach if max(places, default=0) < most else reach))
    for place in places:
        even = place - place % 2  # A byte has two digits.
        kept.update(range(even - reach, even + reach))
    runs = groupby(range(len(text)), key=kept.__contains__)
    return "".join(
        "".join(text[index] for index in run) if is_kept else "…"
        for is_kept, run in runs
    )
