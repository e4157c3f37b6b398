"""Feature flags with percentage rollouts, user lists and constraints.

A flag is an ordinary value in Unleash's format, such as ``{"enabled": true,
"strategies": [...]}``. Each process evaluates it locally and gets the same result.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from math import isnan
from operator import eq, ge, gt, le, lt
from typing import Any

from lessons.replication.sketches import murmur3_32

Json = Mapping[str, Any]

NUMBERS: dict[str, Callable[[Any, Any], bool]] = {
    "NUM_EQ": eq,
    "NUM_GT": gt,
    "NUM_GTE": ge,
    "NUM_LT": lt,
    "NUM_LTE": le,
}
TEXTS: dict[str, Callable[[str, str], bool]] = {
    "STR_STARTS_WITH": str.startswith,
    "STR_ENDS_WITH": str.endswith,
    "STR_CONTAINS": str.__contains__,
}


def is_on(flag: Json, context: Json) -> bool:
    """Return whether a flag is enabled and one of its strategies selects the user.

    An enabled flag without strategies is on for everybody.

    Args:
        flag: The flag's definition.
        context: The request's ``userId``, ``sessionId``, ``properties`` and so on.
    """
    return bool(flag.get("enabled")) and any(
        all(
            holds(constraint, context)
            for constraint in strategy.get("constraints") or ()
        )
        and selects(strategy, context)
        for strategy in flag.get("strategies") or [{"name": "default"}]
    )


def selects(strategy: Json, context: Json) -> bool:
    """Return whether a strategy selects a context. Unknown strategies never do."""
    parameters = strategy.get("parameters") or {}
    match strategy.get("name"):
        case "default":
            return True
        case "userWithId":
            return value_of("userId", context) in [
                name.strip() for name in str(parameters.get("userIds", "")).split(",")
            ]
        case "flexibleRollout":
            return in_rollout(parameters, context)
    return False


def in_rollout(parameters: Json, context: Json) -> bool:
    """Return whether a percentage rollout includes a context."""
    try:
        percentage = float(parameters.get("rollout", 0))
    except (TypeError, ValueError, OverflowError):
        return False
    stickiness = parameters.get("stickiness") or "default"
    who = None if stickiness == "random" else value_of(stickiness, context)
    if who is None:
        # An anonymous user has no bucket, but 100% covers every bucket. A flag that
        # names its stickiness field still requires that field, as in Unleash.
        return stickiness in ("default", "random") and percentage >= 100
    return in_percentage(str(parameters.get("groupId", "")), who, percentage)


def in_percentage(group: str, who: str, share: float) -> bool:
    """Return whether a user is in the first ``share`` percent of a group.

    Users hash to buckets 1 to 100, so raising the percentage never removes anybody.
    """
    return murmur3_32(f"{group}:{who}") % 100 + 1 <= share


def value_of(name: str, context: Json) -> str | None:
    """Return a context field as text. "default" means the user ID or session ID."""
    if name == "default":
        return value_of("userId", context) or value_of("sessionId", context)
    found = context.get(name, (context.get("properties") or {}).get(name))
    return None if found is None else str(found)


def is_supported(constraint: Json) -> bool:
    """Return whether a constraint has a field, a known operator and a valid operand."""
    operator = str(constraint.get("operator"))
    if not isinstance(constraint.get("contextName"), str):
        return False
    if operator not in NUMBERS:
        return operator in ("IN", "NOT_IN", *TEXTS)
    try:
        return not isnan(float(constraint["value"]))
    except (KeyError, TypeError, ValueError, OverflowError):
        return False


def holds(constraint: Json, context: Json) -> bool:
    """Return whether a constraint holds, negating the result if it is ``inverted``.

    A constraint that cannot be evaluated never holds, even if it is inverted.
    """
    if not is_supported(constraint):
        return False
    held = compare(constraint, value_of(constraint["contextName"], context))
    return held != bool(constraint.get("inverted"))


def compare(constraint: Json, value: str | None) -> bool:
    """Evaluate a constraint's operator. A missing value satisfies only NOT_IN."""
    operator = constraint["operator"]
    values = [str(each) for each in constraint.get("values") or ()]
    if operator in ("IN", "NOT_IN"):
        return bool((value in values) == (operator == "IN"))
    if value is None:
        return False
    if operator in TEXTS:
        fold = str.lower if constraint.get("caseInsensitive") else str
        return any(TEXTS[operator](fold(value), fold(each)) for each in values)
    try:
        return bool(NUMBERS[operator](float(value), float(constraint["value"])))
    except (KeyError, TypeError, ValueError):
        return False
