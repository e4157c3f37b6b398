"""Give a chapter's plain Markdown its form on the site.

- A section whose title begins with "Deeper:" is folded.
- An exercise and its cells are put in one box.
- A quotation that begins with a bold title, such as an algorithm, is put in a box.
- Paragraphs that begin with a bold term and a line break become a definition list, or
  in the glossary, its entries.
- A ``%%minimal`` cell is shown as a listing with a caption.
- A cell names the earlier examples whose results it uses.
- The paragraph above a cell tagged ``edit-test`` names the button that runs that cell.
- A lab extends into the margin.
- A short formula, or a number with its unit, stays on one line.
- A link to the glossary is resolved, and carries the first sentence of the definition.
- A link from a definition's name to a heading leads to its listing in that section.
- A link to another chapter's heading, in Jupyter's form, leads to that section.
- A link to a project's README leads to the page that includes it.
- A link to the bibliography leads to its entry, and keeps the work's title.
"""

import re
from collections.abc import Iterator
from functools import cache
from html import escape
from textwrap import indent
from typing import Any

from docutils import nodes
from sphinx import addnodes
from sphinx.application import Sphinx
from sphinx.environment import BuildEnvironment
from sphinx.transforms.post_transforms import SphinxPostTransform

from lessons.chapters import listing_path
from lessons.classroom.editing import MAGIC
from lessons.page.dependencies import examples_used

FIRST_SECTIONS = ("Why it exists", "The problem")  # Of a chapter, and a case study.
DEEPER = "Deeper:"
EXERCISE = re.compile(r"Exercise \d+: |Write it yourself$")
GLOSSARY = "book/glossary"
ENTRY = re.compile(r"^\*\*(.+)\*\*\\\n((?:.+\n?)+)", re.M)
PROJECT = re.compile(r"(?<=\.\./)src/lessons/(projects/\w+)/README\.md(?=[)#])")
BIBLIOGRAPHY = "book/bibliography"
FORMULA = re.compile(r"\S*(?:\s[+=<>≤≥≈⊔\N{MINUS SIGN}\N{MULTIPLICATION SIGN}]\s\S*)+")
QUANTITY = re.compile(r"\d\s(?:[mµn]?s|[kKMGT]i?B|km)\b")
MAX_UNBROKEN = 20  # In characters. Longer formulas would widen tables on a phone.
WORK = '<details class="lesson-work"><summary>Open the exercise</summary>'


def link_to_projects(app: Sphinx, page: str, source: list[str]) -> None:
    """Retarget links to a README, which notebooks use because Jupyter can show it."""
    source[0] = PROJECT.sub(r"book/\1.md", source[0])


def declare_terms(app: Sphinx, page: str, source: list[str]) -> None:
    """Put each section's entries in the directive that gives terms their anchors."""
    if page != GLOSSARY:
        return
    parts = []
    for section in re.split(r"(?m)^(?=## )", source[0]):
        parts.append(ENTRY.sub("", section))
        if found := ENTRY.findall(section):
            entries = [f"{term}\n{indent(text, '  ')}" for term, text in found]
            parts += ["```{glossary}", *entries, "```"]
    source[0] = "\n".join(parts)


def list_definitions(app: Sphinx, doctree: nodes.document) -> None:
    """Turn each series of paragraphs that define terms into a definition list."""
    for paragraph in list(doctree.findall(nodes.paragraph)):
        # MyST adds empty texts, and writes a line break once for each output format.
        match [child for child in paragraph.children if child.astext()]:
            case [nodes.strong() as term, nodes.raw() as html, nodes.raw(), *rest] if (
                html.astext().strip() == "<br />"
            ):
                item = nodes.definition_list_item(
                    "",
                    nodes.term("", "", *term.children),
                    nodes.definition("", nodes.paragraph("", "", *rest)),
                )
                previous = paragraph.previous_sibling()
                if isinstance(previous, nodes.definition_list):
                    previous.append(item)
                    paragraph.parent.remove(paragraph)
                else:
                    listed = nodes.definition_list("", item, classes=["simple", "myst"])
                    paragraph.replace_self(listed)


def shape(app: Sphinx, doctree: nodes.document) -> None:
    """Rearrange the sections, quotations and cells of a document."""
    note_examples(doctree)
    for element in list(doctree.findall(nodes.Element)):
        if isinstance(element, nodes.section):
            title = element[0].astext()
            if title.startswith(DEEPER):
                fold(element)
            elif EXERCISE.match(title):
                box_section(element)
            elif title in FIRST_SECTIONS:
                mark_subtitle(element.parent)
        elif isinstance(element, nodes.block_quote) and has_bold_title(element):
            element["classes"].append("lesson-box")
        elif is_cell(element) and code_of(element).startswith(MAGIC):
            caption_listing(element)
        elif is_cell(element) and "tag_edit-test" in element["classes"]:
            name_the_button(element)
        elif is_cell(element) and 'class="lesson-lab"' in element.astext():
            element["classes"].append("full-width")


def note_examples(doctree: nodes.document) -> None:
    """Tell run.js which outputs an edit of an example makes out of date."""
    inputs = [
        part
        for part in doctree.findall(nodes.container)
        if "cell_input" in part["classes"]
    ]
    sources = [part.astext() for part in inputs]
    for index, part in enumerate(inputs):
        if used := examples_used(sources[:index], sources[index]):
            numbers = " ".join(map(str, used))
            part.append(raw(f'<span hidden data-uses="{numbers}"></span>'))


def link_to_listings(app: Sphinx, doctree: nodes.document) -> None:
    """Retarget links such as ``[`Ring.owner`](#The-ring)``, which suit Jupyter.

    A link whose section has no such listing is left to MyST, which warns about it.
    """
    sections = {
        re.sub(r"\s", "-", section[0].astext()): section
        for section in doctree.findall(nodes.section)
    }
    for link in list(doctree.findall(addnodes.pending_xref)):
        section = sections.get(link["reftarget"].removeprefix("#"))
        if section is None or link.next_node(nodes.literal) is None:
            continue
        owner = link.astext().partition(".")[0]
        for cell in filter(is_cell, section.children):
            if re.search(rf"^class {owner}\b", code_of(cell), re.MULTILINE):
                assert isinstance(cell, nodes.Element)
                anchor = nodes.make_id(f"listing {owner}")
                cell["ids"] = [anchor]
                link.replace_self(nodes.reference("", "", *link.children, refid=anchor))
                break


def join_formulas(app: Sphinx, doctree: nodes.document) -> None:
    """Keep the short formulas and quantities in a document's prose on one line."""
    for text in list(doctree.findall(nodes.Text)):
        if isinstance(text.parent, nodes.paragraph | nodes.emphasis | nodes.strong):
            joined = QUANTITY.sub(unbroken, FORMULA.sub(unbroken, text))
            if joined != text:
                text.parent.replace(text, nodes.Text(joined))


def unbroken(match: re.Match[str]) -> str:
    """Return the matched text, with non-breaking spaces if it is short."""
    if len(match[0]) > MAX_UNBROKEN:
        return match[0]
    return re.sub(r"\s", "\N{NO-BREAK SPACE}", match[0])


def mark_subtitle(chapter: nodes.Element) -> None:
    """Style the paragraph that follows a chapter's title as its subtitle."""
    after_title = chapter[1]
    if isinstance(after_title, nodes.paragraph):
        after_title["classes"].append("lesson-subtitle")


def fold(section: nodes.section) -> None:
    """Let the reader open and close a section by clicking its title."""
    title, *rest = section.children
    opening, closing = raw('<details class="deeper"><summary>'), raw("</details>")
    section.children = []
    section.extend([opening, title, raw("</summary>"), *rest, closing])


def box_section(section: nodes.section) -> None:
    """Show an exercise's title and introduction, and fold its cells."""
    section["classes"].append("lesson-exercise")
    cells = [index for index, child in enumerate(section.children) if is_cell(child)]
    if cells:
        section.insert(cells[-1] + 1, raw("</details>"))
        section.insert(cells[0], raw(WORK))


def caption_listing(cell: nodes.Element) -> None:
    """Move the line with the magic into a caption, where run.js finds it."""
    block = next(cell.findall(nodes.literal_block))
    magic, _, code = block.astext().partition("\n")
    block.rawsource = code
    block[:] = [nodes.Text(code)]
    caption = listing_path(magic.split()[1])
    if code.startswith(" "):
        owner = magic.split()[-1].partition(".")[0]
        caption += f" \N{MIDDLE DOT} class {owner}, continued"
    html = f'<p class="lesson-place" data-magic="{escape(magic)}">{escape(caption)}</p>'
    block.parent.insert(0, raw(html))


def name_the_button(cell: nodes.Element) -> None:
    """Replace a notebook's instruction to run a cell, which the stylesheet hides."""
    instruction = cell.parent[cell.parent.index(cell) - 1]
    if isinstance(instruction, nodes.paragraph):
        instruction[:] = [
            nodes.Text("To test an idea of your own, edit any listing, and press "),
            nodes.emphasis(text="Test my edit"),
            nodes.Text(" below it."),
        ]


def has_bold_title(quote: nodes.block_quote) -> bool:
    """Return whether the first paragraph of a quotation is entirely bold."""
    title = quote.next_node(nodes.strong)
    return title is not None and title.astext() == quote[0].astext()


def is_cell(node: nodes.Node) -> bool:
    """Return whether a node is a notebook's code cell."""
    return isinstance(node, nodes.container) and "cell" in node["classes"]


def code_of(cell: nodes.Node) -> str:
    """Return the source of a cell."""
    return next((block.astext() for block in cell.findall(nodes.literal_block)), "")


def raw(html: str) -> nodes.raw:
    """Wrap a piece of HTML in a node."""
    return nodes.raw("", html, format="html")


class GlossaryLinks(SphinxPostTransform):
    """Turn links to ``glossary.md#term-...`` into references to terms."""

    default_priority = 5  # Before MyST, which only knows the anchors of headings.

    def run(self, **kwargs: Any) -> None:
        """Retarget the links of one document. MyST warns about unknown anchors."""
        objects = self.env.domaindata["std"]["objects"]
        terms = {
            place: name for (kind, name), place in objects.items() if kind == "term"
        }
        for link in self.document.findall(addnodes.pending_xref):
            if term := terms.get((link["reftarget"], link.get("reftargetid"))):
                link["refdomain"] = "std"
                link["reftype"] = "term"
                link["reftarget"] = term


class CitationLinks(SphinxPostTransform):
    """Resolve links to ``bibliography.md#cite-...``."""

    default_priority = GlossaryLinks.default_priority

    def run(self, **kwargs: Any) -> None:
        """Replace the links of one document. MyST would drop their titles."""
        for link in list(self.document.findall(addnodes.pending_xref)):
            if link["reftarget"] == BIBLIOGRAPHY and link.get("reftargetid"):
                page = self.app.builder.get_relative_uri(link["refdoc"], BIBLIOGRAPHY)
                target = nodes.reference("", "", *link.children, internal=True)
                target["refuri"] = f"{page}#{link['reftargetid']}"
                target["reftitle"] = link.get("title", "")
                link.replace_self(target)


class SectionLinks(SphinxPostTransform):
    """Resolve links such as ``raft.ipynb#Linearizable-reads``, which suit Jupyter."""

    default_priority = GlossaryLinks.default_priority

    def run(self, **kwargs: Any) -> None:
        """Replace the links of one document. The site's tests check their anchors."""
        for link in list(self.document.findall(addnodes.pending_xref)):
            chapter, heading = link["reftarget"], link.get("reftargetid")
            if heading and chapter.startswith("notebooks/"):
                page = self.app.builder.get_relative_uri(link["refdoc"], chapter)
                target = nodes.reference("", "", *link.children, internal=True)
                target["refuri"] = f"{page}#{nodes.make_id(heading)}"
                link.replace_self(target)


def explain(app: Sphinx, doctree: nodes.document, page: str) -> None:
    """Give each link to a glossary term the first sentence of its definition."""
    references = doctree.findall(nodes.reference)
    links = [link for link in references if "#term-" in link.get("refuri", "")]
    if not links or page == GLOSSARY:
        return
    known = definitions(app.env)
    for link in links:
        if meaning := known.get(link["refuri"].partition("#")[2]):
            link["classes"].append("term")
            link["reftitle"] = meaning


@cache
def definitions(env: BuildEnvironment) -> dict[str, str]:
    """Return the glossary's first sentences, loading its large doctree only once."""
    return dict(meanings(env.get_doctree(GLOSSARY)))


def meanings(glossary: nodes.document) -> Iterator[tuple[str, str]]:
    """Yield the anchor of each term, with the first sentence of its definition."""
    for item in glossary.findall(nodes.definition_list_item):
        text = re.sub(r"^\([^)]*\) ", "", without_citations(item[-1]))
        for term in item.findall(nodes.term):
            for name in term["ids"]:
                yield name, re.split(r"(?<=[.]) (?=[A-Z])", text)[0]


def without_citations(definition: nodes.Node) -> str:
    """Return a definition as one line, without its citations: the links with titles."""
    text = " ".join(definition.astext().split())
    for link in definition.findall(nodes.Element):
        if link.get("reftitle") or link.get("title"):
            text = text.replace(link.astext(), "", 1)
    return re.sub(r" \((; )*\)", "", text)


def setup(app: Sphinx) -> dict[str, object]:
    """Register the extension with Sphinx."""
    app.connect("source-read", link_to_projects)
    app.connect("source-read", declare_terms)
    app.connect("doctree-read", list_definitions, priority=899)
    app.connect("doctree-read", shape, priority=900)
    app.connect("doctree-read", link_to_listings, priority=900)
    app.connect("doctree-read", join_formulas, priority=901)
    app.add_post_transform(GlossaryLinks)
    app.add_post_transform(CitationLinks)
    app.add_post_transform(SectionLinks)
    app.connect("doctree-resolved", explain)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
