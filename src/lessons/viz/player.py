"""The player, which replays recorded runs in a page or a notebook."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Literal

from lessons.node.plain_data import counted
from lessons.trace import Trace
from lessons.viz import widget
from lessons.viz.alt_text import alt_text, cut_in_the_middle, verdict_of
from lessons.viz.bundle import script
from lessons.viz.draw import Scene
from lessons.viz.draw.render import to_svg
from lessons.viz.html_helpers import STILL_NOTE, escape, image, script_data
from lessons.viz.player_data import Mark, PlayerData, Prediction
from lessons.viz.portable import portable
from lessons.viz.retelling import retold, story
from lessons.viz.saving import IMAGE_SUFFIXES, save_image, suffix_of
from lessons.viz.spacetime_svg import picture
from lessons.viz.style import Style, is_index

LINES = 60  # The number of transcript lines in the text form.


class Player:
    """A displayable replay of one or more runs. Create one with :func:`play`.

    A terminal shows text, and JupyterLab with a running kernel shows a widget. A web
    page shows static HTML, which player.js makes interactive.

    Args:
        scene: The runs and how to show them.
    """

    def __init__(self, scene: PlayerData) -> None:
        self.scene = scene
        self._widget: Any = None

    def __repr__(self) -> str:
        return f"Player({self.scene.title!r}, {counted(len(self.scene.runs), 'run')})"

    @property
    def document(self) -> dict[str, Any]:
        """The JSON data that player.js reads, including the transcripts."""
        return self.scene.document()

    def text(self) -> str:
        """Return the title, caption, verdicts and abbreviated transcripts."""
        share = max(8, LINES // len(self.scene.runs))
        parts = [self.scene.title, self.scene.caption]
        for number, (label, trace) in enumerate(self.scene.runs.items()):
            name = f"{label}: " if label else ""
            parts += [
                "",
                f"{name}{counted(len(trace.events), 'event')}, {verdict_of(trace)}",
            ]
            parts += cut_in_the_middle(self.scene.lines(number), share)
        return "\n".join(parts)

    def svg(self, run: int = 0) -> str:
        """Return the picture of a run as portable SVG. See ``save``."""
        count = len(self.scene.runs)
        if not is_index(run, count):
            raise ValueError(f"run is {run!r}: it must be 0 to {count - 1}")
        images, alts = zip(*self._stills(run), strict=True)
        return portable(*images, title=" ".join(alts))

    def html(self) -> str:
        """Return the static figure, with the data for player.js."""
        first, _ = self.scene.opens_at or (0, 0)
        stills = "".join(
            image(svg.encode(), "image/svg+xml", alt)
            for svg, alt in self._stills(first)
        )
        pictures = f"{stills}{STILL_NOTE}\n"
        if self.scene.predictions:  # Hide everything that gives the answers away.
            told = f"{pictures}<p>{escape(self.scene.caption)}</p>"
            shown = self._questions() + (
                '<details class="lesson-told"><summary>What happens</summary>'
                f"{told}</details>"
            )
        else:
            shown = f"{pictures}<figcaption>{escape(self.scene.caption)}</figcaption>"
        name = f"player-{escape(self.scene.id)}"
        return (
            f'<figure class="lesson-player mathjax_ignore" data-lesson="1" id="{name}">'
            f"\n{shown}{script_data(self.document)}\n</figure>"
        )

    def deferred_html(self) -> str:
        """Return a player that starts when the ``<details>`` around it is opened.

        Without JavaScript, only the caption is shown.
        """
        caption = f"<p>{escape(self.scene.caption)}</p>"
        return (
            f'<div class="lesson-deferred">{caption}{script_data(self.document)}</div>'
        )

    def save(self, path: str | Path, run: int = 0) -> None:
        """Write the player as a web page, or one of its runs as a picture.

        The page needs no server or other file. The picture shows the scenes at the last
        mark, or at the end if the player opens there or has no marks. A player without
        scenes gives a space-time diagram. It has at most 60 events, even with
        ``at_end``: those before a violation, around a ``Mark``, or else the first.

        Args:
            path: The file, which must end in ``.html``, ``.svg`` or ``.png``.
            run: The index of the run that a picture shows.

        Raises:
            ValueError: The file has another suffix, or there is no such run.
            ModuleNotFoundError: A PNG needs ``resvg-py``, which is not installed.
        """
        if suffix_of(path, (".html", *IMAGE_SUFFIXES)) in IMAGE_SUFFIXES:
            save_image(self.svg(run), path)
            return
        page = (
            '<!doctype html>\n<html lang="en">\n<meta charset="utf-8">\n'
            '<meta name="viewport" content="width=device-width, initial-scale=1">\n'
            f"<title>{escape(self.scene.title)}</title>\n"
            "<style>body { font-family: system-ui; max-width: 60rem; margin: auto }\n"
            f"{widget.static('player.css')}</style>\n<main>{self.html()}</main>\n"
            f"<script>{script('player.js')}</script>\n</html>\n"
        )
        Path(path).write_text(page, encoding="utf-8")

    def _questions(self) -> str:
        """Render the prediction questions for browsers without JavaScript."""
        asked = [
            [prediction.question, *prediction.options]
            for prediction in self.scene.predictions
        ]
        return "".join(
            f'<div class="lesson-asked"><p><strong>{escape(question)}</strong></p>'
            f"<ul>{''.join(f'<li>{escape(option)}</li>' for option in options)}</ul>"
            "</div>\n"
            for question, *options in asked
        )

    def _stills(self, run: int) -> list[tuple[str, str]]:
        """Return the SVG and alt text of each scene of a run, or of its diagram."""
        trace = self.scene.traces[run]
        marks = self.scene.marks_of(run)
        event: Any = marks[-1].event if marks and not self.scene.at_end else len(trace)
        if self.scene.opens_at and self.scene.opens_at[0] == run:
            _, event = self.scene.opens_at
        stills = []
        for scene in self.scene.scenes:
            frame = scene.frame_at(trace, event)
            alt = ". ".join([scene.title or self.scene.title, *frame.describe()])
            stills.append((to_svg(frame), alt))
        if not stills:
            diagram = picture(trace, self.scene.style, marks)
            stills.append((diagram, f"{self.scene.title}. {alt_text(trace)}"))
        return stills

    def live(self) -> Any:
        """Return this player's widget, creating it on first use. Needs anywidget."""
        if self._widget is None:
            self._widget = widget.make(self.document)
        return self._widget

    def _repr_mimebundle_(self, **_: Any) -> dict[str, Any]:
        forms = {"text/plain": self.text(), "text/html": self.html()}
        return {**forms, **widget.view(self.live())} if widget.can_run() else forms


def play(
    runs: Trace | Mapping[str, Trace],
    *,
    title: str = "",
    caption: str = "",
    id: str = "",
    style: Style | None = None,
    marks: Sequence[Mark] | Literal["auto"] = (),
    predict: Sequence[Prediction] = (),
    layout: Sequence[str | Scene] | None = None,
    pair: tuple[int, int] | None = None,
    opening: bool = False,
    at_end: bool = False,
) -> Player:
    """Create a player for one or more recorded runs.

    Runs of an edited listing get their title, caption and marks from their own events.

    Args:
        runs: A trace, or 1 to 8 traces by label, between which the reader can switch.
        title: The heading. By default, the title of the first run.
        caption: A description of what the player shows. By default, the first run's
            event count and verdict.
        id: A slug that is unique on the page. By default, it is derived from the title.
        style: How to show nodes and messages.
        marks: Annotations on events, or "auto" to caption the faults and results.
        predict: Questions to ask before events are shown.
        layout: The panels in display order: names from ``PANELS``, or scenes. By
            default, all named panels.
        pair: The indexes of two runs to play side by side.
        opening: Whether this shows a wrong design, and so opens on its last mark.
        at_end: Whether to open after the last event, unless a question comes before.

    Raises:
        TypeError: A run is not a trace.
        ValueError: An argument is invalid; see :class:`PlayerData`.
    """
    labelled = _labelled(runs)
    first = next(iter(labelled.values()), None)
    if first is not None:
        title = title or first.title or f"Run of seed {first.seed}"
        caption = caption or f"{counted(len(first), 'event')}; {verdict_of(first)}."
    style = style or Style()
    start: dict[str, Any] = {"pair": pair, "opening": opening, "at_end": at_end}
    about = (title, caption, labelled, id)
    if any(trace.edited for trace in labelled.values()):
        return Player(retold(PlayerData(*about, **start), style, layout))
    marks = story(labelled.values(), style) if marks == "auto" else marks
    return Player(PlayerData(*about, layout, style, marks, predict, **start))


def _labelled(runs: Trace | Mapping[str, Trace]) -> dict[str, Trace]:
    for run in runs.values() if isinstance(runs, Mapping) else [runs]:
        if not isinstance(run, Trace):
            raise TypeError(
                f"a player shows a Trace, not this {type(run).__name__}: write "
                "play(sim.trace) for a simulation, play(cluster.sim.trace) for a "
                'simulated cluster, or play({"first": trace, ...}) for several runs'
            )
    return dict(runs) if isinstance(runs, Mapping) else {f"seed {runs.seed}": runs}


def compare(
    broken: Trace,
    right: Trace,
    *,
    labels: tuple[str, str] = ("naive design", "corrected"),
    **options: Any,
) -> Player:
    """Play two runs side by side, and mark the first event at which they differ.

    Args:
        broken: The run of the faulty design.
        right: The run of the corrected design.
        labels: The names of the two runs, in the same order.
        **options: Passed to :func:`play`.

    Raises:
        ValueError: ``labels`` is not two different strings, or :func:`play` rejects an
            option.
    """
    if len(labels) != 2 or labels[0] == labels[1]:
        raise ValueError(f"labels is {labels!r}: it must be two different strings")
    return play(dict(zip(labels, (broken, right), strict=True)), pair=(0, 1), **options)
