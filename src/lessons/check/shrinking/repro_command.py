"""Build a one-line command that reproduces a case."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from shlex import quote
from typing import Any

from lessons.check.shrinking.parameters import (
    NotSerializable,
    address,
    expression,
    to_plain,
)
from lessons.check.sweeps.case import Case

COMMAND = "lessons replay"


def command_for(case: Case) -> str:
    """Return a shell command that reproduces a case.

    If the scenario or a parameter cannot be imported by name, the result is a Python
    call to ``replay`` instead.
    """
    if (case.is_aimed or case.has_heavy_tails) and not case.sweep.name:
        case = case.with_explicit_faults()  # The command names only ``build``.
    try:
        return " ".join([COMMAND, *arguments(case)])
    except NotSerializable:
        return f"replay({', '.join(operands(case))})"


def arguments(case: Case) -> Iterator[str]:
    """Yield the shell command's arguments, or raise NotSerializable."""
    scenario = case.sweep
    parameters = (
        case.parameters if scenario.name else {**scenario.parameters, **case.parameters}
    )
    yield quote(scenario.name or address(scenario.build))
    yield quote(as_json(case.seed))
    if case.end is not None and (case.until is not None or not scenario.name):
        yield f"--until {case.end!r}"
    if parameters:
        plain = {name: to_plain(value) for name, value in parameters.items()}
        yield f"--parameters {quote(as_json(plain))}"
    if case.actions is not None:
        actions = [action.to_json() for action in case.actions]
        yield f"--actions {quote(as_json(actions))}"
    if not scenario.name:
        yield from (
            f"--final-check {quote(address(check))}" for check in scenario.checks
        )


def operands(case: Case) -> Iterator[str]:
    """Yield the arguments of the Python call to ``replay``."""
    scenario = case.sweep
    parameters: Mapping[str, Any] = {**scenario.parameters, **case.parameters}
    yield expression(scenario.build)
    yield repr(case.seed)
    if case.end is not None:
        yield f"until={case.end!r}"
    if scenario.checks:
        yield f"final_checks={expression(scenario.checks)}"
    if parameters:
        items = (f"{name!r}: {expression(value)}" for name, value in parameters.items())
        yield "parameters={" + ", ".join(items) + "}"
    if case.actions is not None:
        yield f"actions={[action.to_json() for action in case.actions]!r}"


def as_json(data: Any) -> str:
    """Serialise data as compact JSON."""
    return json.dumps(data, separators=(",", ":"), ensure_ascii=False)
