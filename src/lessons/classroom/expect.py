"""Assertions for exercise checks, which report input, expected and actual result."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from copy import deepcopy
from typing import TYPE_CHECKING, Any

from lessons.classroom.explanation.values import Copier
from lessons.classroom.explanation.wording import difference

if TYPE_CHECKING:
    from lessons.trace import Trace

AT_A_GLANCE = 50  # Characters.


class CheckFailed(AssertionError):
    """An attempt did not behave as the exercise requires.

    The descriptions are Markdown, so put code and values in backticks.

    Args:
        given: The input or scenario.
        expected: The correct result or behaviour.
        actual: The result or behaviour of the attempt.
        trace: A run that shows the failure. The report plays it.
        difference: The part of a long result that is wrong.
    """

    def __init__(
        self,
        *,
        given: str,
        expected: str,
        actual: str,
        trace: Trace | None = None,
        difference: str = "",
    ) -> None:
        super().__init__(
            f"- Input: {given}\n- Expected: {expected}\n- Actual: {actual}"
            + (f"\n- **Difference:** {difference}" if difference else "")
        )
        self.trace = trace


def expect_equal(
    actual: object, expected: object, *, given: str, trace: Trace | None = None
) -> None:
    """Check that a result is the expected one.

    Args:
        actual: The result of the attempt.
        expected: The correct result.
        given: A description of the input, in Markdown.
        trace: The run that produced the result.

    Raises:
        CheckFailed: The results differ, or a part of ``actual`` equals everything.
    """
    if not is_equal(actual, expected):
        raise CheckFailed(
            given=given,
            expected=_code(expected),
            actual=_code(actual),
            trace=trace,
            difference=_difference(actual, expected),
        )


def expect_call(function: Callable[..., Any], *args: Any, returns: object) -> None:
    """Call a function on a copy of the arguments, and check its result.

    Raises:
        CheckFailed: The function raised an exception, or its result is not equal to
            ``returns``.
    """
    given = ", ".join(map(_code, args))
    try:
        actual = function(*deepcopy(args))
    except Exception as error:
        raise CheckFailed(
            given=given, expected=_code(returns), actual=f"raised {_code(error)}"
        ) from error
    expect_equal(actual, returns, given=given)


def is_equal(actual: object, expected: object) -> bool:
    """Compare like ``==``, but reject a result that equals everything."""
    return actual == expected and not _has_wildcard(actual)


def _has_wildcard(value: object) -> bool:
    """Whether a value is or contains an object like ``unittest.mock.ANY``."""
    if value == object():
        return True
    if isinstance(value, dict):
        value = list(value.values())
    return isinstance(value, list | tuple) and any(map(_has_wildcard, value))


def _difference(actual: object, expected: object) -> str:
    """Say where two results differ, unless that can be seen at a glance."""
    if max(len(repr(actual)), len(repr(expected))) > AT_A_GLANCE:
        with suppress(Exception):  # An attempt can return anything.
            return difference(*map(Copier().copy, (actual, expected)))
    return ""


def _code(value: object) -> str:
    """Format a value as inline code, even if it contains backticks."""
    text = repr(value)
    return f"`` {text} ``" if "`" in text else f"`{text}`"
