"""The label that says which code a lab runs, and the designs that it can switch to."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from inspect import isclass, isfunction
from typing import TYPE_CHECKING, Any, NamedTuple

from lessons.classroom.editing import is_edited
from lessons.classroom.names import wrong_definitions
from lessons.lab.fields import Choice
from lessons.sim.observers import is_observer

if TYPE_CHECKING:
    from lessons.lab.lab import BaseLab
    from lessons.lab.run import Run

Parameters = Mapping[str, Any]
CORRECT_LABEL = "Correct"
NAIVE = "Naive: "


class Option(NamedTuple):
    """An entry of the selector: the parameters that it sets, on which code."""

    label: str
    parameters: Parameters
    naive: bool
    edit: bool = False

    def to_json(self) -> dict[str, Any]:
        """Describe the entry for the front end."""
        tone = "pending" if self.naive else "ok"
        return {
            "label": self.label,
            "parameters": self.parameters,
            "edit": self.edit,
            "tone": "new" if self.edit else tone,
        }


def has(parameters: Parameters, wanted: Parameters) -> bool:
    """Return whether each of the wanted parameters has its wanted value."""
    return all(parameters.get(name) == value for name, value in wanted.items())


def chapter_of(name: str) -> str:
    """Return the chapter whose listing the lab of this name runs."""
    return "/".join(name.split("/")[:2])


def selected(lab: BaseLab, run: Run) -> Option:
    """Return the design that a run uses, apart from any edit of the reader's."""
    for option in _options(lab, run):
        if has(run.parameters, option.parameters):
            return option
    return _option(lab, {name: run.parameters[name] for name in _choices(lab)})


def selector(lab: BaseLab, run: Run, uses_edit: bool) -> dict[str, Any]:
    """Describe the selector.

    Returns:
        Its ``options``, the index of the ``selected`` one, and whether the reader has
        ``switched`` away from the design that the challenge describes.
    """
    choices = _choices(lab)
    options = list(_options(lab, run))
    current = selected(lab, run)
    if current not in options:  # Several choices differ from their defaults.
        options.append(current)
    if is_edited(chapter_of(lab.name)):
        correct = [each for each in options if each.label == CORRECT_LABEL]
        edited = {each.label: _edited(lab, each) for each in [*correct, current]}
        options[:0] = edited.values()
        current = edited[current.label] if uses_edit else current
    given = {**lab.defaults, **(run.challenge.parameters if run.challenge else {})}
    return {
        "options": [each.to_json() for each in options],
        "selected": options.index(current),
        "switched": not has(run.parameters, {name: given[name] for name in choices}),
    }


def is_other_mistake(lab: BaseLab, run: Run) -> bool:
    """Return whether a run has a naive design that its challenge does not explain."""
    if not run.challenge:
        return False
    given = {**lab.defaults, **run.challenge.parameters}
    return any(
        run.parameters[name] != given[name] and lab.is_naive(run.parameters[name])
        for name in _choices(lab)
    )


def _choices(lab: BaseLab) -> dict[str, Choice]:
    fields = lab.parameters.items()
    return {name: field for name, field in fields if isinstance(field, Choice)}


def _options(lab: BaseLab, run: Run) -> Iterator[Option]:
    """Yield the default design, and each one that differs from it in one choice."""
    choices = _choices(lab)
    defaults = {name: lab.defaults[name] for name in choices}
    challenge = run.challenge
    if challenge and challenge.correct and choices.keys().isdisjoint(challenge.correct):
        # Here the mistake is a setting, such as the size of a quorum.
        given = {**lab.defaults, **challenge.parameters}
        naive = {name: given[name] for name in (*choices, *challenge.correct)}
        yield Option(f"{NAIVE}{challenge.mistake}", naive, naive=True)
        if has(run.parameters, naive):
            defaults |= challenge.correct
    mistake = getattr(run.view, "unsafe_setting", "")
    if mistake and has(run.parameters, defaults):
        yield Option(f"{NAIVE}{mistake}", run.parameters, naive=True)
        defaults = dict(lab.defaults)
    yield _option(lab, lab.defaults if mistake else defaults)
    for name, field in choices.items():
        others = (each for each in field.options if each != defaults[name])
        yield from (_option(lab, {**defaults, name: each}) for each in others)


def _option(lab: BaseLab, parameters: Parameters) -> Option:
    labels = [lab.design_label(parameters[name]) for name in _choices(lab)]
    label = "; ".join(each for each in labels if each != CORRECT_LABEL)
    usual = CORRECT_LABEL if labels else lab.design
    naive = any(lab.is_naive(parameters[name]) for name in _choices(lab))
    return Option(label or usual, parameters, naive)


def _edited(lab: BaseLab, option: Option) -> Option:
    is_usual = option.label in (CORRECT_LABEL, lab.design)
    base = "" if is_usual else f" + {option.label}"
    return Option(f"Your edit{base}", option.parameters, option.naive, edit=True)


def by_class(lab: BaseLab) -> dict[str, dict[str, Any]]:
    """Return how to run each wrong design, by the name of its class or function.

    Returns:
        The design's ``parameters``, and the number of the ``challenge`` that breaks
        it, or 0 if there is none.
    """
    found: dict[str, dict[str, Any]] = {}
    numbered = list(enumerate(lab.challenges, start=1))
    for name, field in _choices(lab).items():
        usual = _names_in(field.value(lab.defaults[name]))
        for option in field.options:
            wanted = {name: option}
            numbers = [n for n, each in numbered if has(each.parameters, wanted)]
            entry = {"parameters": wanted, "challenge": max(numbers, default=0)}
            for each in sorted(_names_in(field.value(option)) - usual):
                found.setdefault(each, entry)
    return found


def definitions(lab: BaseLab) -> set[Any]:
    """Return the code of a chapter's wrong designs, and of its lab's alternatives."""
    wrong = wrong_definitions(chapter_of(lab.name))
    offered = set()
    for field in _choices(lab).values():
        usual = [it for it in field.options if lab.design_label(it) == CORRECT_LABEL]
        parts = set(_parts([field.value(it) for it in field.options]))
        offered |= parts - set(_parts([field.value(it) for it in usual]))
    # Other base classes are workloads, but one that extends a wrong design is wrong.
    bases = {base for kind in filter(isclass, offered) for base in kind.__mro__}
    wrong |= {base for base in bases if wrong.intersection(base.__mro__)}
    return {each for each in wrong | offered if not is_observer(each)}


def _names_in(design: object) -> set[str]:
    return {part.__name__ for part in _parts(design)}


def _parts(design: object) -> Iterator[Any]:
    """Yield the classes and functions of which a design consists."""
    if isclass(design) or isfunction(design):
        yield design
    elif isinstance(design, Mapping):
        yield from _parts(tuple(design.values()))
    elif isinstance(design, tuple | list):
        for item in design:
            yield from _parts(item)
    else:
        yield from _parts(getattr(design, "__dict__", {}))
