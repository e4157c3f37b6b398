"""The protocol-independent data that the player displays."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any

from lessons.node import plain_number
from lessons.trace.encode import encode_run
from lessons.trace.events import Changed, Started
from lessons.viz.deltas import splice
from lessons.viz.draw import Scene
from lessons.viz.draw.moment import NEEDS_OBSERVER
from lessons.viz.narration import Narrator
from lessons.viz.style import Style, is_index

if TYPE_CHECKING:
    from lessons.trace import Trace

FORMAT = "lessons-player/1"
PANELS = ("cluster", "lanes", "table", "events")
MAX_RUNS = 8


@dataclass(frozen=True, slots=True)
class Mark:
    """A caption for an event. *Next* and *Back* move from one mark to another.

    Args:
        event: The index of the event, or a substring of its line. The first matching
            line of the transcript is used, or else the first matching sentence in the
            player. 0 stands for the beginning, when the first nodes have all started.
        text: The annotation.
        run: The index of the run, if the player has several.
        flag: A few words on why this step matters most. Its button then stands out.
    """

    event: int | str
    text: str
    run: int = 0
    flag: str = ""


@dataclass(frozen=True, slots=True)
class Prediction:
    """A multiple-choice question that the player asks before it shows an event.

    Args:
        event: The event, given as in :class:`Mark`.
        question: The question.
        options: At least two possible answers.
        answer: The zero-based index of the correct option.
        why: The explanation shown after the reader has answered.
        run: The index of the run, if the player has several.
        about: The name of the panel that the reader needs in order to answer. By
            default, the first panel.

    Raises:
        ValueError: There are fewer than two options, or ``answer`` is out of range.
    """

    event: int | str
    question: str
    options: Sequence[str]
    answer: int
    why: str
    run: int = 0
    about: str = ""

    def __post_init__(self) -> None:
        if isinstance(self.options, str) or len(self.options) < 2:
            raise ValueError(
                f"options is {self.options!r}: a prediction needs two options or more"
            )
        if not is_index(self.answer, len(self.options)):
            raise ValueError(
                f"answer is {self.answer!r}: "
                f"it must be 0 to {len(self.options) - 1}, an option"
            )


@dataclass(frozen=True)
class PlayerData:
    """Recorded runs and the settings for showing them.

    The fields correspond to the arguments of :func:`play`, except that ``predict`` is
    called ``predictions``, and that ``title`` and ``caption`` are required. The
    player first shows the run and the event in ``opens_at``, if that is given.
    ``drawings`` has the encoded scenes of each run, if they have been drawn already.

    Raises:
        ValueError: The title or caption is empty; the id is not a slug; there are no
            runs, more than 8, or one without events; the layout is invalid; a named
            field is not watched; or a mark, prediction or pair refers to something that
            does not exist.
    """

    title: str
    caption: str
    runs: Mapping[str, Trace]
    id: str = ""
    layout: Sequence[str | Scene] | None = None
    style: Style = field(default_factory=Style)
    marks: Sequence[Mark] = ()
    predictions: Sequence[Prediction] = ()
    pair: tuple[int, int] | None = None
    opening: bool = False
    opens_at: tuple[int, int] | None = None
    drawings: Sequence[Any] = field(default=(), compare=False, repr=False)
    at_end: bool = False

    def __post_init__(self) -> None:
        for name in ("title", "caption"):
            if not getattr(self, name).strip():
                raise ValueError(f"{name} is empty: describe what the player shows")
        object.__setattr__(self, "id", self.id or slug(self.title))
        if not re.fullmatch(r"[a-z][a-z0-9]*(-[a-z0-9]+)*", self.id):
            raise ValueError(
                f"id is {self.id!r}: it must be a slug such as 'lost-update'"
            )
        self._check_runs()
        self._check_layout()
        for prediction in self.predictions:
            if prediction.about and prediction.about not in (self.layout or ()):
                raise ValueError(
                    f"about is {prediction.about!r}: it must be a panel of the layout"
                )
        for name, what in (("marks", "mark"), ("predictions", "prediction")):
            placed = tuple(self._placed(item, what) for item in getattr(self, name))
            object.__setattr__(self, name, placed)
        marks = tuple(
            replace(mark, event=mark.event or self._beginning(mark.run))
            for mark in self.marks
        )
        object.__setattr__(self, "marks", marks)

    def _beginning(self, run: int) -> int:
        """Return the event by which the first nodes have started and set their fields.

        It comes before the run's other marks and its predictions.
        """
        trace = self.traces[run]
        items: list[Any] = [*self.marks, *self.predictions]
        later = [item.event for item in items if item.run == run and item.event]
        started: set[str] = set()
        beginning = 0
        for event in trace.events[: min(later, default=len(trace))]:
            if event.time > trace[0].time:
                break
            if isinstance(event, Started) and event.node not in started:
                started.add(event.node)
                beginning = event.index
            elif isinstance(event, Changed) and event.index == beginning + 1:
                beginning = event.index
        return beginning

    def _check_runs(self) -> None:
        if not 1 <= len(self.runs) <= MAX_RUNS:
            raise ValueError(
                f"runs has {len(self.runs)} runs: a player shows 1 to {MAX_RUNS}"
            )
        for label, trace in self.runs.items():
            if not trace.events:
                raise ValueError(
                    f"runs[{label!r}] has no events: run the simulation first"
                )
        if self.pair is not None and not all(
            is_index(run, len(self.runs)) for run in self.pair
        ):
            raise ValueError(
                f"pair is {self.pair!r}: "
                f"it must name two runs, 0 to {len(self.runs) - 1}"
            )
        watched = {
            name
            for trace in self.traces
            for names in trace.watched.values()
            for name in names
        }
        for what, name in self.style.fields().items():
            if name not in watched:
                known = ", ".join(sorted(watched)) or "none"
                raise ValueError(
                    f"{what} is {name!r}: it must be a watched field, one of {known}. "
                    f"{NEEDS_OBSERVER}"
                )

    def _check_layout(self) -> None:
        if self.layout is None:
            object.__setattr__(self, "layout", PANELS)
        given = [] if isinstance(self.layout, str) else list(self.layout or ())
        panels = [panel for panel in given if not isinstance(panel, Scene)]
        if (
            not given
            or len(set(panels)) < len(panels)
            or not set(panels) <= set(PANELS)
        ):
            raise ValueError(
                f"layout is {self.layout!r}: "
                f"list each panel once, out of {', '.join(PANELS)}"
            )

    def _placed(self, item: Any, what: str) -> Any:
        """Resolve the event of a mark or prediction to its index."""
        if not is_index(item.run, len(self.runs)):
            raise ValueError(
                f"run of a {what} is {item.run!r}: it must be 0 to {len(self.runs) - 1}"
            )
        trace = self.traces[item.run]
        event = plain_number(item.event)
        if isinstance(event, str) and not any(event in line for line in trace.lines()):
            event = next(
                (
                    number
                    for number, line in enumerate(self.lines(item.run))
                    if event in line
                ),
                event,
            )
        return replace(item, event=event_number(trace, event, what))

    @property
    def traces(self) -> tuple[Trace, ...]:
        """The runs without their labels."""
        return tuple(self.runs.values())

    @property
    def scenes(self) -> list[Scene]:
        """The scenes in the layout, in order."""
        return [panel for panel in self.layout or () if isinstance(panel, Scene)]

    def marks_of(self, run: int) -> list[Mark]:
        """Return the marks of one run, sorted by event."""
        return sorted(
            (mark for mark in self.marks if mark.run == run),
            key=lambda mark: mark.event,
        )

    def document(self) -> dict[str, Any]:
        """Return the JSON data that player.js reads, including the transcripts."""
        scenes = [{"title": scene.title} for scene in self.scenes]
        return {
            "format": FORMAT,
            **({"opening": True} if self.opening else {}),
            **({"opensAt": list(self.opens_at)} if self.opens_at else {}),
            **({"atEnd": True} if self.at_end else {}),
            "id": self.id,
            "title": self.title,
            "caption": self.caption,
            "layout": [
                panel if isinstance(panel, str) else {"scene": self.scenes.index(panel)}
                for panel in self.layout or ()
            ],
            **({"scenes": scenes} if scenes else {}),
            "look": self.style.data(),
            "runs": [self._run(number) for number in range(len(self.runs))],
            **self._lockstep(),
            "predict": [_asked(prediction) for prediction in self.predictions],
        }

    def _run(self, number: int) -> dict[str, Any]:
        label, trace = list(self.runs.items())[number]
        run = encode_run(trace, label, lines=False)
        self.style.tell(run, trace)
        if self.drawings:
            run["scenes"] = self.drawings[number]
        elif self.scenes:
            run["scenes"] = [scene.encode(trace) for scene in self.scenes]
        splice(run)
        run["lines"] = self.lines(number)
        marks = [
            {"event": mark.event, "text": mark.text}
            | ({"flag": mark.flag} if mark.flag else {})
            for mark in self.marks_of(number)
        ]
        return {**run, "marks": marks}

    def lines(self, number: int) -> list[str]:
        """Return the player's sentences for run ``number``."""
        trace = self.traces[number]
        quiet = {self.style.deadline: "sets its timer"}
        return trace.lines(0, Narrator(trace, self.style, quiet).sentences)

    def _lockstep(self) -> dict[str, Any]:
        if self.pair is None:
            return {}
        mine, theirs = (self.traces[run] for run in self.pair)
        difference = mine.diff(theirs)
        if difference is None:
            return {"pair": list(self.pair)}
        # A run that ends while the other goes on differs at its last event.
        return {
            "pair": list(self.pair),
            "diff": [
                min(difference.index, len(run.events) - 1) for run in (mine, theirs)
            ],
        }


def event_number(trace: Trace, event: int | str, what: str) -> int:
    """Resolve an index or a transcript substring to an event, or raise ValueError."""
    if not isinstance(event, str):
        if not is_index(event, len(trace.events)):
            raise ValueError(
                f"event of a {what} is {event!r}: "
                f"it must be 0 to {len(trace.events) - 1}"
            )
        return event
    for number, line in enumerate(trace.lines()):
        if event in line:
            return number
    raise ValueError(
        f"event of a {what} is {event!r}: no line of the run's transcript contains it"
    )


def slug(title: str) -> str:
    """Convert a title to lower-case ASCII words joined by hyphens."""
    return re.sub(r"[^a-z0-9]+", "-", title.lower()).strip("-")


def _asked(prediction: Prediction) -> dict[str, Any]:
    return {
        "run": prediction.run,
        "event": prediction.event,
        "question": prediction.question,
        "options": list(prediction.options),
        "answer": prediction.answer,
        "why": prediction.why,
        **({"about": prediction.about} if prediction.about else {}),
    }
