"""Interpret the value that a final check or a property returns."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from lessons.sim.state import NotChecked

#: None or True if the check passes. Otherwise False, or one or more descriptions.
CheckResult = bool | str | Iterable[str] | NotChecked | None


def first_failure(check: object, result: object) -> str | None:
    """Return the first failure in a check's result, or None if the check passed.

    Raises:
        TypeError: If the result is not a ``CheckResult``, or a description is empty.
            An empty string could mean either success or a failure without a reason.
    """
    name = getattr(check, "__name__", repr(check))
    if result is None or result is True or isinstance(result, NotChecked):
        return None
    if result is False:
        return str(getattr(check, "description", f"{name} returned False"))
    if isinstance(result, str):
        result = [result]
    if not isinstance(result, Iterable) or isinstance(result, Mapping | bytes):
        raise TypeError(
            f"{name} returns a value of type {type(result).__name__}: it must return "
            "None or True if it passes, and False or descriptions if it fails"
        )
    for item in result:
        if not item or not isinstance(item, str):
            raise TypeError(f"{name} reports {item!r}: it must describe a failure")
        return item
    return None
