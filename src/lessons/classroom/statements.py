"""The sentences that state the properties of a listing's checks."""

from __future__ import annotations

from inspect import getdoc

from lessons.check import Counterexample, ExhaustiveCheck, PropertyCheck
from lessons.check.sweeps.case import Case, name_of


def statement_of(check: object) -> str:
    """Return the sentence given to ``invariant``, or else the docstring's summary."""
    text = getattr(check, "description", None) or getdoc(check) or name_of(check)
    return " ".join(text.partition("\n\n")[0].split())


def statements(trial: Case | Counterexample) -> dict[str, str]:
    """Return the statement of each property that a case declares, by name."""
    final = {}
    match trial:
        case Case():
            sim = trial.build()
            final = {name_of(each): statement_of(each) for each in trial.sweep.checks}
        case Counterexample(check=ExhaustiveCheck() as search):
            sim = search.build(trial.correct)
        case Counterexample(check=PropertyCheck(law=law)):
            return {name_of(law): statement_of(law)}
        case _:
            return {}
    return {rule.name: rule.description for rule in sim.trace.invariants} | final
