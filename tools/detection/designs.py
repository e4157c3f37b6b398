"""Find a chapter's naive designs, and put one in the place of the correct code."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cache, wraps
from importlib import import_module
from inspect import getattr_static, isclass, isfunction, signature
from pathlib import Path
from typing import Any

import yaml

from lessons.chapters import declaration
from lessons.check import Sweep
from lessons.check.detection import Detection, design_key

SYMPTOMS = Path(__file__).with_name("symptoms.yml")
CALLERS = Path(__file__).with_name("callers.yml")


@dataclass(frozen=True)
class Design:
    """A naive class or function, and the correct one that it replaces.

    Attributes:
        naive: The class or function that contains the mistake.
        correct: The correct class or function.
        symptoms: The names of the checks and exceptions that count as finding the
            mistake: the invariants of its counterexamples, and those in symptoms.yml.
        callers: For a function, the modules in which to replace it: the one that
            defines it, and those in callers.yml.
    """

    naive: Any
    correct: Any
    symptoms: frozenset[str] = frozenset()
    callers: tuple[str, ...] = ()

    def explains(self, result: Detection) -> bool:
        """Return whether all failures that a result counts are symptoms."""
        return self.symptoms.issuperset(result.violated)

    def control(self) -> Design:
        """Return a design that is substituted in the same way, but has no mistake."""
        if isclass(self.correct):
            if not issubclass(self.naive, self.correct):
                return Design(self.correct, self.correct)  # It is only a parameter.
            namespace = {"__module__": self.naive.__module__}
            return Design(
                type(self.naive.__name__, (self.correct,), namespace), self.correct
            )

        @wraps(self.correct, assigned=("__name__",))
        def copy(*arguments: Any, **options: Any) -> Any:
            return self.correct(*arguments, **options)

        return Design(copy, self.correct, callers=self.callers)


def designs(chapter: str) -> dict[str, Design]:
    """Return the designs of a chapter's counterexamples."""
    pairs = {}
    symptoms = defaultdict(set)
    for each in declaration(chapter, "checks.counterexamples", "COUNTEREXAMPLES"):
        pairs[design_key(each.naive)] = (each.naive, each.correct)
        symptoms[design_key(each.naive)].add(each.invariant)
    for key, names in further_symptoms().get(chapter, {}).items():
        symptoms[key].update(names)
    return {
        key: Design(
            naive, correct, frozenset(symptoms[key]), _callers(chapter, naive, correct)
        )
        for key, (naive, correct) in pairs.items()
    }


def _callers(chapter: str, naive: Any, correct: Any) -> tuple[str, ...]:
    if not isfunction(correct):
        return ()
    package = f"lessons.{chapter.replace('/', '.')}"
    listed = declared_callers().get(chapter, {}).get(design_key(correct), [])
    modules = [correct.__module__, *(f"{package}.{name}" for name in listed)]
    # The naive design may itself call the correct function.
    return tuple(module for module in modules if module != naive.__module__)


@cache
def declared_callers() -> dict[str, dict[str, list[str]]]:
    """Return the contents of callers.yml, by chapter and function."""
    return dict(yaml.safe_load(CALLERS.read_text(encoding="utf-8")))


@cache
def further_symptoms() -> dict[str, dict[str, list[str]]]:
    """Return the contents of symptoms.yml, by chapter and design."""
    return dict(yaml.safe_load(SYMPTOMS.read_text(encoding="utf-8")))


class Substitution:
    """Replaces the correct code by a naive design, for the rest of this process.

    Attributes:
        used: Whether the naive design's own code has run since this was last reset.
        created: Likewise, whether an instance of its class has been created.
    """

    def __init__(self, design: Design) -> None:
        self.design = design
        self.used = False
        self.created = False
        self._is_subclass = isclass(design.naive) and design.correct in (
            design.naive.__mro__
        )
        if self._is_subclass:
            self._replace_class()
        elif isfunction(design.correct):
            self._replace_function()

    def applied_to(self, sweep: Sweep) -> Sweep:
        """Pass the design to a sweep that has the correct one as a parameter."""
        for name, parameter in signature(sweep.build).parameters.items():
            if sweep.parameters.get(name, parameter.default) is self.design.correct:
                self.used = self.used or not self._is_subclass
                parameters = {**sweep.parameters, name: self.design.naive}
                return replace(sweep, parameters=parameters)
        return sweep

    def _replace_class(self) -> None:
        naive = self.design.naive
        correct = self.design.correct
        only_methods = self._watch_methods()

        @cache
        def combined(kind: type) -> type:
            if issubclass(kind, naive):
                return kind
            # A scenario's own subclass, such as one with watched fields, comes first.
            bases = (naive,) if issubclass(naive, kind) else (kind, naive)
            namespace = {"__module__": kind.__module__, **self._hidden_by(kind)}
            return type(kind.__name__, bases, namespace)

        def create(kind: type, /, *_: Any, **__: Any) -> Any:
            self.created = True
            self.used = self.used or not only_methods
            return object.__new__(combined(kind))

        correct.__new__ = staticmethod(create)
        for name in dir(correct):
            value = getattr_static(correct, name)
            if isinstance(value, classmethod) and not name.startswith("__"):
                self._replace_class_method(name)

    def _hidden_by(self, kind: type) -> dict[str, Any]:
        """Return the parts of the design that a scenario's subclass must not hide.

        They are its components, if the subclass only repeats the default ones, and the
        properties through which it shows its state to the invariants.
        """
        parts = {}
        for name, value in vars(self.design.naive).items():
            default = getattr(self.design.correct, name, None)
            is_component = isclass(value) and getattr(kind, name, None) is default
            if is_component or (isinstance(value, property) and default is None):
                parts[name] = value
        return parts

    def _replace_class_method(self, name: str) -> None:
        """Redirect calls such as ``Correct.parse()``, which involve no instance."""
        naive = self.design.naive
        correct = self.design.correct
        original = getattr(correct, name).__func__

        def call(kind: type, /, *arguments: Any, **options: Any) -> Any:
            if kind is correct:
                return getattr(naive, name)(*arguments, **options)
            return original(kind, *arguments, **options)

        setattr(correct, name, classmethod(call))

    def _watch_methods(self) -> bool:
        """Record calls of the design's methods, and return whether it has no more."""
        only_methods = True
        for kind in self.design.naive.__mro__:
            if kind in self.design.correct.__mro__:
                continue
            for name, value in list(vars(kind).items()):
                if isfunction(value):
                    setattr(kind, name, self._recorded(value))
                elif not name.startswith(("__", "_abc")):
                    only_methods = False
        return only_methods

    def _recorded(self, function: Callable[..., Any]) -> Callable[..., Any]:
        @wraps(function)
        def call(*arguments: Any, **options: Any) -> Any:
            self.used = True
            return function(*arguments, **options)

        return call

    def _replace_function(self) -> None:
        naive = self._recorded(self.design.naive)
        # Import them all first, or a module that is not listed could import the design.
        modules = [import_module(name) for name in self.design.callers]
        for module in modules:
            setattr(module, self.design.correct.__name__, naive)
