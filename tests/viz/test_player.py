"""The player's text, HTML and widget forms are deterministic and escape text."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from html.parser import HTMLParser
from pathlib import Path

import pytest

from lessons.agreement.raft import Raft
from lessons.agreement.raft.study.checks.counterexamples import early_reply
from lessons.node import Node
from lessons.sim import Simulation
from lessons.viz import compare, play, widget
from lessons.viz.bundle import script
from tests.processes import COMMAND_TIMEOUT
from tests.viz.runs import chatter, everything, lost_update, spoken
from tools.notebooks.kernels import reserved_ports

EVIL = """</script></pre><img src=x onerror="alert(1)"> & ' " <!-- \x00 \ud800"""


class Page(HTMLParser):
    """Collects the elements of a page, and the text in the ones that matter."""

    def __init__(self, html: str) -> None:
        super().__init__()
        self.tags: list[str] = []
        self.attributes: list[dict[str, str | None]] = []
        self.texts: dict[str, list[str]] = {
            "script": [],
            "figcaption": [],
        }
        self._open = ""
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.tags.append(tag)
        self.attributes.append(dict(attrs))
        if tag in self.texts:
            self._open = tag
            self.texts[tag].append("")

    def handle_endtag(self, tag: str) -> None:
        if tag == self._open:
            self._open = ""

    def handle_data(self, data: str) -> None:
        if self._open:
            self.texts[self._open][-1] += data


def test_the_text_has_title_caption_verdict_and_transcript() -> None:
    text = play(lost_update(), caption="Two clerks add 1.").text()
    assert text.startswith(
        "Lost update\nTwo clerks add 1.\n\nseed 31: 14 events, NoLostUpdate is broken "
        "at 0.100 s:"
    )
    assert text.splitlines()[-1].endswith(
        "INVARIANT NoLostUpdate is broken: 2 additions returned, but the total is 1"
    )


def test_a_client_request_is_not_labelled_as_a_fault() -> None:
    trace = early_reply(Raft).run(until=0.25)
    page = play(trace).html().lower()
    assert (
        "ask alice: propose" in page
        and "fault: bridge" in page
        and "fault: ask" not in page
    )
    assert "request: ask(client='alice'" in trace.transcript()


def test_a_set_is_formatted_the_same_in_the_html_and_the_svg() -> None:
    class Cart(Node):
        watched = ("items",)

        def start(self) -> None:
            self.items: set[str] = set()
            self.after(0.1, self.items.add, "milk")

    sim = Simulation(1)
    sim.add("ann", Cart)
    player = play(sim.run(until=1))
    for form in (player.html(), player.svg()):
        assert set(re.findall(".milk.", form)) == {"{milk}"}


def test_a_run_without_violations_says_that_its_invariants_held() -> None:
    assert (
        "every invariant held (NoLostUpdate)" in play(lost_update(broken=False)).text()
    )


def test_a_long_transcript_is_cut_in_the_middle_with_a_notice() -> None:
    lines = play(chatter(100), title="Long").text().splitlines()
    assert len(lines) <= 64
    assert any("244 lines omitted" in line for line in lines)


def test_the_static_form_has_picture_caption_and_document() -> None:
    player = play(lost_update(), caption="Two clerks add 1.")
    page = Page(player.html())
    assert page.tags == [
        "figure",
        "img",
        "p",
        "em",
        "figcaption",
        "script",
    ]
    assert page.attributes[0] == {
        "class": "lesson-player mathjax_ignore",
        "data-lesson": "1",
        "id": "player-lost-update",
    }
    assert str(page.attributes[1]["src"]).startswith("data:image/svg+xml;base64,")
    assert str(page.attributes[1]["alt"]).startswith(
        "Lost update. Space-time diagram of 14 events"
    )
    assert page.texts["figcaption"] == ["Two clerks add 1."]


def test_the_document_in_the_page_has_the_transcript_of_every_run() -> None:
    player = compare(everything(), lost_update(), title="Both")
    document = json.loads(Page(player.html()).texts["script"][0])
    assert document == player.document
    transcripts = [run["lines"] for run in document["runs"]]
    assert transcripts == [player.scene.lines(0), player.scene.lines(1)]


def test_untrusted_text_stays_text_everywhere() -> None:
    player = play(spoken(EVIL), id="evil", title=EVIL, caption=EVIL)
    html = player.html()
    assert Page(html).tags == [
        "figure",
        "img",
        "p",
        "em",
        "figcaption",
        "script",
    ]
    assert html.count("</script>") == 1
    assert "<!--" not in html and "\x00" not in html
    html.encode("utf-8")
    document = json.loads(Page(html).texts["script"][0])
    assert document["runs"][0]["nodes"] == [EVIL]


def test_a_transcript_has_one_line_per_event_even_with_newlines_in_texts() -> None:
    trace = spoken("two\nlines\r\nand\u2028more")
    (data,) = Page(play(trace, id="lines", title="Lines").html()).texts["script"]
    assert len(json.loads(data)["runs"][0]["lines"]) == len(trace)


def test_without_a_kernel_the_bundle_has_deterministic_text_and_html_only() -> None:
    first, second = (
        play(everything(), title="All")._repr_mimebundle_() for _ in range(2)
    )
    assert first == second
    assert list(first) == ["text/plain", "text/html"]


def test_the_repr_of_a_player_has_no_memory_address() -> None:
    assert repr(play(lost_update())) == "Player('Lost update', 1 run)"


def test_trace_play_returns_a_player() -> None:
    assert lost_update().play(title="Mine").scene.title == "Mine"


def test_the_page_of_a_chapter_run_is_small() -> None:
    assert len(play(chatter(100), title="Long").html()) < 150_000


def test_the_widget_carries_the_document_and_the_players_own_files() -> None:
    pytest.importorskip("anywidget")
    player = play(lost_update())
    live = player.live()
    assert live.document == player.document
    assert player.live() is live
    assert repr(live) == "LessonPlayer('Lost update')"
    assert str(live._esm).startswith(script("player.js"))
    assert str(live._esm).endswith(
        "export default { render: globalThis.LessonPlayer.render };\n"
    )


def test_with_a_kernel_the_bundle_also_has_the_widget(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    pytest.importorskip("anywidget")
    monkeypatch.setattr(widget, "can_run", lambda: True)
    bundle = play(lost_update())._repr_mimebundle_()
    assert list(bundle) == [
        "text/plain",
        "text/html",
        "application/vnd.jupyter.widget-view+json",
    ]


def test_importing_the_pictures_needs_the_standard_library_only() -> None:
    code = (
        "import sys; import lessons.viz, lessons.classroom;"
        "late = ('anywidget', 'markdown_it', 'matplotlib', 'pygments', 'IPython', "
        "'ipywidgets');print([name for name in late if name in sys.modules])"
    )
    done = subprocess.run(
        [sys.executable, "-c", code],
        capture_output=True,
        text=True,
        check=True,
        timeout=COMMAND_TIMEOUT,
    )
    assert done.stdout.strip() == "[]"


def test_the_html_refers_to_no_external_host() -> None:
    assert not re.findall(r"https?://", play(everything(), title="All").html())


CELL = (
    "from tests.viz.runs import lost_update; lost_update().play(caption='Two clerks.')"
)


@pytest.mark.extended
def test_in_a_running_kernel_a_cell_gets_all_three_forms() -> None:
    nbformat = pytest.importorskip("nbformat")
    nbclient = pytest.importorskip("nbclient")
    pytest.importorskip("anywidget")
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(CELL)])
    root = str(Path(__file__).parents[2])
    done = nbclient.NotebookClient(
        notebook,
        config=reserved_ports(),
        timeout=60,
        resources={"metadata": {"path": root}},
    ).execute()
    data = done.cells[0].outputs[0].data
    player = play(lost_update(), caption="Two clerks.")
    assert data["text/plain"] == player.text() and data["text/html"] == player.html()
    assert "application/vnd.jupyter.widget-view+json" in data
