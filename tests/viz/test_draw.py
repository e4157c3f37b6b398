"""The drawing kit: layout, overlays, moments and the encoding of frames."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from itertools import combinations, pairwise, product
from typing import Any
from xml.etree import ElementTree

import drawing_examples
import pytest

from lessons.trace import Returned, Sent, Trace
from lessons.viz import play
from lessons.viz.draw import (
    Arrow,
    Box,
    Canvas,
    Chip,
    Column,
    Content,
    Figure,
    Graph,
    Moment,
    Plot,
    Region,
    Row,
    Scene,
    Series,
    Span,
    Text,
    Timeline,
)
from lessons.viz.draw.charts import LogAxis
from lessons.viz.draw.geometry import Rect
from lessons.viz.draw.metrics import text_width
from lessons.viz.draw.render import NARROW, Frame, encode, lay_out
from lessons.viz.draw.text import flatten


def primitives(content: Content, narrow: bool = False) -> dict[str, Any]:
    return lay_out([Frame(flatten(content))], narrow)[0].primitives


def rect(drawn: dict[str, Any], key: str) -> Rect:
    return Rect(*drawn[f"#{key}:"][3:7])


@pytest.fixture(scope="module")
def trace() -> Trace:
    return drawing_examples.sloppy_quorum().run(until=1)


def test_a_box_grows_to_hold_its_title_and_content() -> None:
    title = "A rather long title for a box"
    drawn = primitives(Box(title, Chip("x", key="chip"), key="box", width=10))
    assert rect(drawn, "box").contains(rect(drawn, "chip"))
    assert rect(primitives(Box(title, key="box")), "box").width > text_width(title, 14)


@pytest.mark.parametrize("shape", [Box, Chip])
def test_a_long_row_fits_a_phone_without_overlaps(shape: Callable[..., Any]) -> None:
    names = [f"replica {number}" for number in range(6)]
    row = Row([shape(name, key=name) for name in names])
    assert len({rect(primitives(row), name).y for name in names}) == 1
    rects = [rect(primitives(row, narrow=True), name) for name in names]
    assert Rect.around(rects).width <= NARROW
    assert not any(a.overlap(b) for a, b in combinations(rects, 2))


def test_a_box_keeps_its_largest_size_throughout_an_animation() -> None:
    frames = [Frame((Box("Log", text, key="log"),)) for text in ("a", "a long entry")]
    first, second = (rect(each.primitives, "log") for each in lay_out(frames))
    assert first == second


def test_an_arrow_goes_around_a_box_in_its_way() -> None:
    def height(middle: Content) -> float:
        shapes = [Row([Box("a"), middle, Box("c")], gap=40), Arrow("a", "c")]
        return lay_out([Frame(flatten(shapes))])[0].extent.height

    assert height(Box("b")) > height(None)


def test_a_region_does_not_enclose_a_box_that_is_not_a_member() -> None:
    boxes = Row([Box(name, key=name) for name in "abc"])
    drawn = primitives([boxes, Region(["a", "c"])])
    outlines = [Rect(*each[3:7]) for each in drawn.values() if "region" in each[2]]
    assert len(outlines) == 2
    assert not any(outline.overlap(rect(drawn, "b")) for outline in outlines)


@pytest.mark.parametrize("layout", ["down", "right", "circle", "spring"])
@pytest.mark.parametrize("narrow", [False, True])
def test_the_vertices_of_a_graph_do_not_overlap(layout: Any, narrow: bool) -> None:
    names = [f"task {number}" for number in range(7)]
    edges = [(names[(n - 1) // 2], names[n]) for n in range(1, 7)]
    edges.append((names[6], names[0]))
    graph = Graph([Box(name, key=name) for name in names], edges, layout=layout)
    drawn = primitives(graph, narrow)
    assert not any(
        rect(drawn, a).overlap(rect(drawn, b)) for a, b in combinations(names, 2)
    )


def test_a_backwards_graph_puts_the_target_of_an_arrow_first() -> None:
    boxes = [Box(name, key=name) for name in ("child", "parent")]
    drawn = primitives(Graph(boxes, [("child", "parent")], backwards=True))
    assert rect(drawn, "parent").y < rect(drawn, "child").y


def test_overlapping_spans_are_stacked() -> None:
    spans = [Span(0, 2, key="a"), Span(1, 3, key="b"), Span(2, 4, key="c")]
    drawn = primitives(Timeline({"lane": spans}))
    assert rect(drawn, "a").y == rect(drawn, "c").y < rect(drawn, "b").y


@pytest.mark.parametrize("tone", ["ok", "pending", "failed"])
def test_a_semantic_tone_differs_in_more_than_colour(tone: str) -> None:
    def without_colour(tone: str) -> str:
        return str(primitives(Chip("x", tone=tone))).replace(tone, "")

    others = {"new", "ok", "pending", "failed"} - {tone}
    assert without_colour(tone) not in map(without_colour, others)


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (lambda: [Box("a"), Arrow("a", "b")], "no shape has the key or label 'b'"),
        (lambda: [Box("a"), Box("a"), Arrow("a", "a")], "2 shapes are labelled 'a'"),
        (lambda: [Chip(key="k"), Chip(key="k")], "two shapes have the key 'k'"),
        (lambda: Chip("a", tone="red"), "tone is 'red'"),
        (lambda: Chip(("a", 1)), "a label must be a string"),  # type: ignore[arg-type]
        (lambda: Text("a", size=9), "at least 13"),
        (lambda: Canvas(Box("a")), "needs a position"),
        (lambda: None, "nothing to draw"),
    ],
)
def test_mistakes_are_explained(content: Callable[[], Content], message: str) -> None:
    with pytest.raises((TypeError, ValueError), match=message):
        Figure(content(), alt="A figure.")


def test_text_is_never_markup() -> None:
    hostile = "</script><b>&"
    figure = Figure(Box(hostile), alt=hostile, caption=hostile)
    assert "<b>" not in figure.html()
    assert hostile in ElementTree.fromstring(figure.svg()).itertext()


def test_a_frame_stores_only_what_has_changed() -> None:
    def frame(tone: str) -> Frame:
        return Frame((Column([*map(Chip, range(30)), Chip("x", tone=tone)]),))

    [layout] = encode([frame("new"), frame("muted")])["layouts"]
    assert list(layout["frames"][1].values()) == [{"2": "chip muted"}]


def test_a_moment_does_not_reveal_the_future(trace: Trace) -> None:
    seen = {}

    def draw(moment: Moment) -> Content:
        write = moment.last_operation("alice")
        seen[moment.event.index] = (
            moment["r3"].value,
            write and write.outcome,
            len(moment.messages),
            moment.connected("r1", "r3"),
            moment["r4"].up,
        )
        return "nothing"

    assert len(list(Scene(draw).frames(trace))) < len(seen) == len(trace)
    assert seen[0] == ("1 ticket", None, 0, True, True)
    assert seen[trace.only(Sent)[1].index] == ("1 ticket", "unknown", 2, False, True)
    assert seen[trace.only(Returned)[0].index] == ("2 tickets", "ok", 0, False, True)
    assert seen[len(trace) - 1][-1] is False


def test_skipping_events_does_not_change_the_frames(trace: Trace) -> None:
    def at_every_event(moment: Moment) -> Content:
        assert moment.time >= 0
        return drawing_examples.draw_replicas(moment)

    skipping = Scene(drawing_examples.draw_replicas)
    assert skipping.encode(trace) == Scene(at_every_event).encode(trace)


def test_a_scene_describes_partitions_and_crashes(trace: Trace) -> None:
    frame = Scene(drawing_examples.draw_replicas).frame_at(trace, len(trace))
    assert "r4 is down" in frame.describe()
    drawn = lay_out([frame])[0].primitives
    texts = {each[5] for each in drawn.values() if each[0] == "t"}
    assert {"network partition", "down"} <= texts


def test_an_unwatched_field_is_reported_with_the_event(trace: Trace) -> None:
    scene = Scene(lambda moment: moment["r1"].colour)
    with pytest.raises(AttributeError, match=r"(?s)not a watched field.*event 0"):
        play(trace, layout=[scene]).html()


def test_messages_can_be_hidden_by_type(trace: Trace) -> None:
    def tone(message: object) -> str | None:
        return "pending" if isinstance(message, drawing_examples.Read) else None

    scene = Scene(drawing_examples.draw_replicas, messages=tone)
    reads = [event.index for event in trace.only(Sent, node="bob")]
    assert json.loads(json.dumps(scene.encode(trace)))["messages"] == {"pending": reads}


def test_an_area_is_filled_in_the_plot_and_in_its_legend() -> None:
    triangle = Series("excess", [(0, 0), (1, 2), (2, 0)], kind="area")
    drawn = primitives(Plot([triangle]))
    assert sum("area" in str(shape) for shape in drawn.values()) == 2


def test_a_logarithmic_axis_spaces_equal_ratios_evenly_and_refuses_zero() -> None:
    axis = LogAxis.covering([5], (1, 100))
    assert [axis.fraction(tick) for tick in axis.ticks(2)] == [0, 0.5, 1]
    with pytest.raises(ValueError, match="logarithmic"):
        primitives(Plot([Series("", [(1, 0)])], log_y=True))


@pytest.mark.parametrize(("log_x", "log_y"), list(product([False, True], repeat=2)))
@pytest.mark.parametrize(
    "xs", [[0.01], [1, 10, 100], [0.1, 0.2, 5], [1, 1e3, 1e6], range(1, 30)], ids=str
)
def test_bars_stand_apart_within_their_axis(
    xs: Sequence[float], log_x: bool, log_y: bool
) -> None:
    counts = [(x, (1 + at) % 3) for at, x in enumerate(xs)]  # With some empty bins.
    plot = Plot([Series("", counts, kind="bars")], log_x=log_x, log_y=log_y)
    drawn = primitives(plot)
    bars = [Rect(*shape[3:7]) for shape in drawn.values() if "level" in shape[2]]
    assert [bar.height > 0 for bar in bars] == [count > 0 for _, count in counts]
    assert drawn["/plot:axis"][3] <= bars[0].x + 1 and bars[-1].right <= plot.width
    assert all(left.right <= right.x + 1 for left, right in pairwise(bars))


def test_an_arrow_is_described_by_the_titles_of_its_boxes() -> None:
    plan = Row([Box("Filter", key="0"), Row(Box("Scan", key="0.0")), Arrow("0.0", "0")])
    assert plan.describe()[-1] == "Scan to Filter"


def test_a_screen_reader_hears_a_count_instead_of_a_long_repetition() -> None:
    row = Row([Chip(letter) for letter in "aab" + "c" * 60 + "a"])
    assert ", ".join(row.describe()) == "a, a, b, c (60 times), a"


def test_an_area_is_described_by_the_interval_that_it_shades():
    def words(corners):
        return " ".join(Plot([Series("slow", corners, kind="area")]).describe()).split()

    outline = [(0, 0), (2, 0), (2, 40), (4, 40), (4, 0), (2, 0), (0, 0)]
    assert [word for word in words(outline) if word.isdigit()] == ["2", "4"]
    assert "slow" not in words([(2, 0), (2, 40), (2, 40), (2, 0)])
