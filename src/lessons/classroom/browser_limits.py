"""Recognise cells that cannot run in a browser."""

from __future__ import annotations

import sys

#: Compiled packages that the site does not serve. A page loads them only on request.
ON_REQUEST = ("numpy", "matplotlib")


def missing_features(error: BaseException) -> list[str]:
    """Return the unavailable packages or features that caused an error, if any."""
    if is_missing_server(error):
        return ["servers"]
    if isinstance(error, ModuleNotFoundError):
        package = (error.name or "").partition(".")[0]
        return [package] if package in ON_REQUEST else []
    message = " ".join(part for part in error.args if isinstance(part, str))
    if isinstance(error, RuntimeError) and "start new thread" in message:
        return ["threads"]
    if isinstance(error, OSError) and "does not support processes" in message:
        return ["processes"]
    return []


def is_missing_server(value: object) -> bool:
    """Whether a value or exception reports that a real server is unavailable."""
    real = sys.modules.get("lessons.real")
    return real is not None and isinstance(value, real.Missing)
