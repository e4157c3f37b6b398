"""Interpret the value that a final check or a property returns."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping

from lessons.sim.state import NotChecked

#: None or True if the check passes. Otherwise False, or one or more descriptions.
CheckResult = bool | str | Iterable[str] | NotChecked | None


def reports(check: object, result: object) -> Iterator[str | NotChecked]:
    """Yield each failure in a check's result, or its reason for checking nothing.

    The value that a generator returns counts too, after the failures that it yields.

    Raises:
        TypeError: If the result is not a ``CheckResult``, or a description is empty.
            An empty string could mean either success or a failure without a reason.
    """
    name = getattr(check, "__name__", repr(check))
    if result is None or result is True:
        return
    if isinstance(result, NotChecked):
        yield result
        return
    if result is False:
        result = str(getattr(check, "description", f"{name} returned False"))
    if isinstance(result, str):
        result = [result]
    if not isinstance(result, Iterable) or isinstance(result, Mapping | bytes):
        raise TypeError(
            f"{name} returns a value of type {type(result).__name__}: it must return "
            "None or True if it passes, and False or descriptions if it fails"
        )
    items = iter(result)
    while True:  # A for loop would discard the value that a generator returns.
        try:
            item = next(items)
        except StopIteration as end:
            returned = end.value
            break
        if not item or not isinstance(item, str):
            raise TypeError(f"{name} reports {item!r}: it must describe a failure")
        yield item
    yield from reports(check, returned)


def failures(check: object, result: object) -> Iterator[str]:
    """Yield each failure in a check's result. See ``reports``."""
    return (each for each in reports(check, result) if isinstance(each, str))


def first_failure(check: object, result: object) -> str | None:
    """Return the first failure in a check's result, or None if there is none."""
    return next(failures(check, result), None)
