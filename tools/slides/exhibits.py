"""What a slide shows of a cell, as HTML: a listing, an output, a table or a box."""

import re
from collections.abc import Sequence
from html import escape, unescape
from textwrap import dedent
from typing import Any

from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode
from mdit_py_plugins.deflist import deflist_plugin

from lessons.classroom.sections import selected_text
from lessons.classroom.show import highlight
from tools.notebooks.files import Cell, source_of, text_of
from tools.notebooks.links import DEFINITION
from tools.notebooks.listings import selector_of

MARKDOWN = MarkdownIt().enable("table").use(deflist_plugin)
LAB_PICTURE = re.compile(
    r'id="(lab-[^"]*)">\s*<figure class="ll-still[^>]*>(<img[^>]*>)'
)
DESIGN = re.compile(r"<details[^>]*><summary>(<b>.*?)<small>", re.DOTALL)
LISTING = re.compile(r'(?<=<div class="highlight"><pre>).*?(?=</pre>)', re.DOTALL)
QUIZ = '<div class="lesson-quiz'
FOLDED = re.compile(r"<details><summary>.*?</summary>(.*)</details>", re.DOTALL)
ANSWER = re.compile(r'<div class="answer fragment">(.*?)</div>', re.DOTALL)


def exhibit_of(cell: Cell, show: str, minimal: str) -> str:
    """Return what the words after ``slide`` select, given the minimal module's text."""
    if show == "none":
        return ""
    if show == "code":
        return highlight(source_of(cell)) + outputs_of(cell)
    if show == "result":
        return _output(cell, cell["outputs"][-1])
    if sections := (show or selector_of(cell) or "").split():
        parts = [dedent(selected_text(minimal, section)) for section in sections]
        return highlight("\n\n".join(parts))
    if cell["cell_type"] == "code":
        return outputs_of(cell)
    text = DEFINITION.sub(r"\1\n: \2", source_of(cell))  # As deflist_plugin reads it.
    for block in SyntaxTreeNode(MARKDOWN.parse(text)).children:
        if block.type == "fence":
            language = "python" if block.info in ("py", "python") else "text"
            return highlight(block.content, language)
        has_image = any(node.type == "image" for node in block.walk())
        if has_image or block.type in ("table", "blockquote", "dl"):
            return str(
                MARKDOWN.renderer.render(block.to_tokens(), MARKDOWN.options, {})
            )
    return ""


def plain(html: str) -> str:
    """Return HTML without its tags."""
    return unescape(re.sub(r"<[^>]*>", "", html))


def marked(exhibit: str, marks: Sequence[Sequence[str]]) -> str:
    """Label the lines of a listing with the numbers of the points that mark them.

    Raises:
        LookupError: There is no listing, or a mark does not identify its lines.
    """
    if not marks:
        return exhibit
    if not (listing := LISTING.search(exhibit)):
        raise LookupError("it has a mark, but shows no listing")
    lines = listing[0].splitlines()
    code = [plain(line) for line in lines]
    chosen = [{at for mark in point for at in _lines(mark, code)} for point in marks]
    html = ""
    for at, line in enumerate(lines):
        points = ",".join(str(n) for n, each in enumerate(chosen, 1) if at in each)
        html += f'<span data-points="{points}">{line}\n</span>'
    return exhibit[: listing.start()] + html + exhibit[listing.end() :]


def _lines(mark: str, code: list[str]) -> range:
    """Return the lines of a mark: ``text``, ``text @2`` or ``first .. last``."""
    text, _, last = mark.partition(" .. ")
    nth = re.fullmatch(r"(.*) @([1-9]\d*)", text)
    found = [at for at, line in enumerate(code) if (nth[1] if nth else text) in line]
    if nth:
        found = found[int(nth[2]) - 1 :][:1]
    if not found:
        raise LookupError(f"no line of its listing contains {text!r}")
    if len(found) > 1:
        raise LookupError(
            f"{len(found)} lines contain {text!r}: quote more, or add @1, @2 and so on"
        )
    (start,) = found
    for end in range(start + bool(last), len(code)):
        if last in code[end]:
            return range(start, end + 1)
    raise LookupError(f"no line after {text!r} contains {last!r}")


def outputs_of(cell: Cell) -> str:
    """Return the stored outputs of a cell."""
    return "".join(_output(cell, output) for output in cell.get("outputs", ()))


def _output(cell: Cell, output: dict[str, Any]) -> str:
    data = output.get("data", {})
    if html := text_of(data.get("text/html", "")):
        if lab := LAB_PICTURE.search(html):
            return f'<div data-lab="{lab[1]}">{lab[2]}</div>'
        if html.startswith(QUIZ):
            return FOLDED.sub(r'<div class="answer fragment">\1</div>', html)
        if html.startswith('<div class="lesson-designs'):
            return "".join(f"<p>{design}</p>" for design in DESIGN.findall(html))
        return html
    if "image/png" in data:
        alt = escape(cell["metadata"]["mystnb"]["image"]["alt"])
        picture = text_of(data["image/png"]).strip()
        return f'<img alt="{alt}" src="data:image/png;base64,{picture}">'
    text = text_of(output.get("text") or data["text/plain"])
    return f'<pre class="printed">{escape(text)}</pre>'
