"""The JupyterLab widget of a lab, and ipywidgets for its parameters."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import cache
from importlib.resources import files
from typing import TYPE_CHECKING, Any

from lessons.classroom.editing import restore_listings
from lessons.lab import page
from lessons.lab.api import LabApi
from lessons.lab.fields import (
    BooleanField,
    Choice,
    Field,
    IntegerField,
    InvalidLabRequest,
    Number,
    RangeField,
)
from lessons.lab.registry import find
from lessons.viz.bundle import script
from lessons.viz.widget import results_style, style

if TYPE_CHECKING:
    from lessons.lab.lab import BaseLab

MODULE = "\nexport default { render: globalThis.LessonLab.render };\n"


def own(name: str) -> str:
    """Return the text of one of the lab's static files."""
    return files("lessons.lab").joinpath("static", name).read_text(encoding="utf-8")


def make(lab: BaseLab, previous: Any = None) -> Any:
    """Create a widget that shares the runs and settings of the lab's previous one."""
    import traitlets

    api = previous.api if previous else LabApi(_finder(lab))
    settings = {"seed": lab.start.seed, **lab.defaults}
    made = widget_class()(lab, api, document=page.document(lab), settings=settings)
    if previous:
        traitlets.link((previous, "settings"), (made, "settings"))
    return made


def _finder(lab: BaseLab) -> Callable[[object], BaseLab]:
    """Look a lab of the book up on every request, so that it follows edited code."""
    with suppress(InvalidLabRequest):
        if find(lab.name) is lab:
            return find
    return lambda name: lab


@cache
def widget_class() -> Any:
    """Define the widget class lazily, because anywidget is optional."""
    import anywidget
    import traitlets

    class LessonLab(anywidget.AnyWidget):  # type: ignore[misc, unused-ignore]
        """Shows a lab, and forwards the front end's requests to the kernel.

        ``state`` is the state of the current run. ``settings`` holds its seed and
        parameters, and can be assigned.
        """

        _esm = script("player.js") + script("lab.js") + MODULE
        _css = style() + results_style() + own("lab.css")
        document = traitlets.Dict().tag(sync=True)
        settings = traitlets.Dict().tag(sync=True)

        def __init__(self, lab: BaseLab, api: LabApi, **values: Any) -> None:
            self._lab = lab
            self.api = api
            self.is_unheard = False  # Whether a front end has had to ask twice.
            self.opened: dict[object, Any] = {}  # The replies to "open", by ID.
            super().__init__(**values)
            self.on_msg(_on_request)

        @property
        def state(self) -> dict[str, Any]:
            """The JSON form of the run that the reader used last."""
            states = [each.run.state for each in self.api.sessions.values()]
            return (states[-1] if states else self._lab.start).to_json()

        def __repr__(self) -> str:
            return f"LessonLab({self._lab.name!r})"

    return LessonLab


def _on_request(live: Any, content: dict[str, Any], buffers: Any) -> None:
    """Reply to a message from the front end of a widget."""
    number = content.get("id")
    # An interrupt leaves the run in the middle of a step, so it cannot go on.
    reply = {"lost": True, "message": "Interrupted.", "refused": "Interrupted."}
    request = content.get("request", {})
    if number in live.opened:  # A retry would enter an endless loop again.
        live.is_unheard = True
        live.send({"id": number, "reply": live.opened[number]})
        return
    try:
        if request.get("restore"):
            restore_listings()
        reply = live.api.answer(
            request,
            lambda part: live.send({"id": number, "done": part}),
        )
    finally:  # Always reply, or the front end would wait for ever.
        live.send({"id": number, "reply": reply})
        if "open" in request:
            live.opened[number] = reply


def controls(lab: BaseLab) -> dict[str, Any]:
    """Create ipywidgets for the seed and parameters, linked to the lab's widget."""
    import ipywidgets

    live = lab.live()
    made = {
        "seed": ipywidgets.Text(
            value=str(lab.start.seed), description="seed", continuous_update=False
        )
    }
    made |= {
        name: control(name, each, lab.defaults[name])
        for name, each in lab.parameters.items()
    }
    for name, each in made.items():
        each.observe(lambda change, name=name: _set(live, name, change["new"]), "value")
    live.observe(lambda change: _follow(made, change["new"]), "settings")
    return made


def control(name: str, field: Field, value: Any) -> Any:
    """Create the ipywidget for one parameter."""
    import ipywidgets

    about = {"description": name.replace("_", " "), "tooltip": field.help}
    match field:
        case RangeField(low=low, high=high, step=step):
            return ipywidgets.FloatRangeSlider(
                value=value, min=low, max=high, step=step or 0.1, **about, **_LATE
            )
        case IntegerField(low=low, high=high):
            return ipywidgets.BoundedIntText(
                value=value, min=int(low), max=int(high), **about
            )
        case Number(low=low, high=high, step=step):
            return ipywidgets.BoundedFloatText(
                value=value, min=low, max=high, step=step, **about
            )
        case BooleanField():
            return ipywidgets.Checkbox(value=value, **about)
        case Choice(options=options):
            return ipywidgets.Dropdown(value=value, options=list(options), **about)
    return ipywidgets.Text(value=value, **about, **_LATE)


# Rerun only for the final value, not while the reader drags a slider.
_LATE = {"continuous_update": False}


def _set(live: Any, name: str, value: Any) -> None:
    """Rerun the lab with a new value for one setting."""
    if name == "seed" and value.removeprefix("-").isdecimal():
        value = int(value)
    value = list(value) if isinstance(value, tuple) else value
    live.settings = {**live.settings, name: value}


def _follow(made: dict[str, Any], settings: dict[str, Any]) -> None:
    """Update the ipywidgets after the reader changes a setting in the lab."""
    for name, each in made.items():
        value = str(settings[name]) if name == "seed" else settings[name]
        if isinstance(each.value, tuple):
            value = tuple(value)
        if each.value != value:
            each.value = value
