"""Format operations, values and times for verdicts and figures."""

from __future__ import annotations

from collections.abc import Sequence

from lessons.check.consistency.models import Model
from lessons.check.consistency.values import StrictFloat
from lessons.node import render
from lessons.trace import Operation

MAX_VALUE_LENGTH = 32
OUTCOME_LABELS = {"fail": "failed", "unknown": "no response"}


def label(operation: Operation, model: Model) -> str:
    """Format an operation and its outcome, as in "read() = 1" or "write(3), failed"."""
    if operation.outcome != "ok":
        return f"{called(operation)}, {OUTCOME_LABELS[operation.outcome]}"
    has_result = operation.name not in model.silent
    return called(operation) + f" = {short(operation.value)}" * has_result


def named(operation: Operation, model: Model) -> str:
    """Format an operation with its outcome and client, as in "read() = 1 by alice"."""
    if operation.outcome == "ok":
        return f"{label(operation, model)} by {operation.client}"
    return (
        f"{called(operation)} by {operation.client} "
        f"({OUTCOME_LABELS[operation.outcome]})"
    )


def called(operation: Operation) -> str:
    """Format an invocation, as in "cas(1, 2)"."""
    return f"{operation.name}({', '.join(map(short, operation.args))})"


def short(value: object) -> str:
    """Format a value, eliding the middle of a long one."""
    text = render(StrictFloat(value) if isinstance(value, float) else value)
    half = MAX_VALUE_LENGTH // 2 - 2
    return (
        text if len(text) <= MAX_VALUE_LENGTH else f"{text[:half]} ... {text[-half:]}"
    )


def span(begin: float, end: float, unit: str) -> str:
    """Format an interval, as in "lines 12 to 31" or "from 0.25 to 0.5 s"."""
    if unit == "line":
        return f"lines {begin:g} to {end:g}"
    return f"from {begin:.9g} to {end:.9g} {unit}".rstrip()


def either(words: Sequence[str], limit: int = 6) -> str:
    """Join alternatives as in "a, b or c", abbreviating a long list."""
    if len(words) > limit:
        words = [*words[: limit - 1], f"{len(words) - limit + 1} more"]
    return " or ".join([", ".join(words[:-1]), words[-1]] if len(words) > 1 else words)


def listed(words: Sequence[str], total: int) -> str:
    """Join words with commas, and say how many more of ``total`` are omitted."""
    return ", ".join(words) + (
        f" and {total - len(words):,} more" if total > len(words) else ""
    )
