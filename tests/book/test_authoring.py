"""Writing a notebook as text: cells, links, and the listings of the minimal module."""

from __future__ import annotations

from itertools import product
from pathlib import Path

import pytest

from tools.notebooks.execute import prepared
from tools.notebooks.files import (
    NOTEBOOKS,
    Notebook,
    all_notebooks,
    read,
    source_of,
    tags_of,
    write,
)
from tools.notebooks.links import (
    BIBLIOGRAPHY,
    DEFINITION,
    GLOSSARY,
    bibliography_page,
    broken_links,
    curriculum,
    expand,
    glossary_page,
)
from tools.notebooks.listings import problems_of_listings, refresh, selector_of
from tools.notebooks.rules import problems_in, problems_of
from tools.notebooks.shape import (
    SECTIONS,
    problems_of_markdown,
    problems_of_prerequisites,
    problems_of_shape,
)
from tools.notebooks.text import from_text, to_text

MINIMAL = "import math\n\n\nclass A:\n    x = 1\n\n    def f(self):\n        return 2\n"
TEXT = """# Title

```py
# shown, not run
```

## Section

```python hide-input alt='A plot.'
# a comment
1 + 1
```

%%minimal A.f
"""


def test_text_becomes_cells_and_back() -> None:
    notebook = from_text(TEXT)
    kinds = [cell["cell_type"] for cell in notebook["cells"]]
    assert kinds == ["markdown", "markdown", "code", "code"]
    assert notebook["cells"][2]["metadata"] == {
        "tags": ["hide-input"],
        "mystnb": {"image": {"alt": "A plot."}},
    }
    assert to_text(notebook) == TEXT


@pytest.mark.extended
def test_every_notebook_keeps_its_cells_ids_and_tags_in_a_round_trip() -> None:
    def cells(notebook: Notebook) -> list[object]:
        return [(it["id"], it["metadata"], it["source"]) for it in notebook["cells"]]

    for path in all_notebooks():
        stored = read(path)
        _, *kept = cells(prepared(from_text(f"# New\n{to_text(stored)}"), path))
        assert kept == cells(prepared(stored, path)), path.name


def test_any_two_cells_stay_apart_and_keep_their_tags() -> None:
    sources = {
        "Text": "markdown",
        "# A": "markdown",
        "1": "code",
        "%%minimal A": "code",
    }
    cells = [
        {"cell_type": kind, "source": source, "metadata": {"tags": tags}}
        for source, kind in sources.items()
        for tags in ([], ["remove-cell", "two words"])
    ]
    for pair in product(cells, repeat=2):
        again = from_text(to_text({"cells": pair}))["cells"]
        for part in (source_of, tags_of):
            assert list(map(part, again)) == list(map(part, pair))


def test_an_edited_listing_names_the_file_to_edit(tmp_path: Path) -> None:
    notebook = read(NOTEBOOKS / "foundations" / "clocks.ipynb")
    next(filter(selector_of, notebook["cells"]))["source"][-1] += "  # Corrected."
    write(tmp_path / "clocks.ipynb", notebook)
    problems = " ".join(problems_in(tmp_path / "clocks.ipynb"))
    assert "src/lessons/minimal/clocks.py: make your change there" in problems


def test_an_unclosed_block_is_an_error() -> None:
    with pytest.raises(ValueError, match="never closed"):
        from_text("```python\n1 + 1\n")


def test_an_admonition_becomes_a_quotation() -> None:
    (cell,) = from_text("```{admonition} ABD\nLoad.\n\nStore.\n```")["cells"]
    assert cell["source"] == "> **ABD**\n>\n> Load.\n>\n> Store."


@pytest.mark.parametrize(
    ("role", "link"),
    [
        ("{chapter}`consensus <raft>`", "[consensus](../agreement/raft.ipynb)"),
        ("{term}`Clock skew`", "[Clock skew](../../book/glossary.md#term-clock-skew)"),
        ("{cite}`lamport78`", "([Lamport 1978](https://doi.org/10.1145/359545.359563 "),
        ("{cite:t}`fischer85`", "[Fischer et al. (1985)](https://doi.org/"),
    ],
)
def test_a_role_becomes_a_link_that_resolves(role: str, link: str) -> None:
    assert expand(role).startswith(link)
    assert list(broken_links(expand(role))) == []


@pytest.mark.parametrize("role", ["cite", "term", "chapter"])
def test_an_unknown_target_is_an_error(role: str) -> None:
    with pytest.raises(LookupError, match="'zyzzyva'"):
        expand(f"{{{role}}}`zyzzyva`")


@pytest.mark.parametrize("key", ["lamport78", "nygard07", "kleppmann16"])
@pytest.mark.parametrize("anchor", ["", "#cite-renamed"])
def test_a_stored_citation_gets_its_current_address(key: str, anchor: str) -> None:
    link = expand(f"{{cite}}`{key}`")
    address = link.partition("](")[2].split()[0]
    assert address.startswith("https://") or address.endswith("#cite-nygard07")
    stored = link.replace(address, f"../../book/bibliography.md{anchor}")
    assert expand(stored) == link
    with pytest.raises(LookupError, match="no entry with the title"):
        expand(stored.replace(' "', ' "Not '))


def test_the_bibliography_is_current_and_readable_without_sphinx() -> None:
    page = BIBLIOGRAPHY.read_text("utf8")
    assert page == bibliography_page(), "run make notebooks"
    assert "Release It!" in page.partition('id="cite-nygard07"')[2].split("\n\n")[0]


def test_broken_links_are_found() -> None:
    text = "[a](../agreement/gone.ipynb) [b](../../book/glossary.md#term-gone)"
    assert len(list(broken_links(text))) == 2


def listed(*selectors: str) -> Notebook:
    cells = from_text("\n".join(f"%%minimal {each}" for each in selectors))["cells"]
    return {"cells": refresh(cells, "sample", MINIMAL)}


def test_listings_are_filled_from_the_file_once() -> None:
    notebook = listed("imports..A.x", "A.f")
    loader, _, method = map(source_of, notebook["cells"])
    assert loader == "%load_ext lessons.classroom"
    assert method == "%%minimal sample A.f\n    def f(self):\n        return 2"
    assert refresh(notebook["cells"], "sample", MINIMAL) == notebook["cells"]
    assert list(problems_of_listings(notebook, MINIMAL)) == []


@pytest.mark.parametrize(
    ("selectors", "minimal", "problem"),
    [
        (["imports", "A.x..A.f"], MINIMAL, "in no listing, first line 4: class A:"),
        (
            ["imports..A", "A.f"],
            MINIMAL,
            "2 lines of the module are listed twice",
        ),
        (["imports..A"], MINIMAL.replace("2", "3"), "differs from the module"),
        (["imports..A.f"], MINIMAL.replace("f(", "g("), "'A.f' is not defined"),
    ],
)
def test_listings_must_equal_the_whole_file(
    selectors: list[str], minimal: str, problem: str
) -> None:
    assert problem in " ".join(problems_of_listings(listed(*selectors), minimal))


def test_an_extra_section_is_allowed() -> None:
    headings = "".join(f"## {title}\n" for title in [*SECTIONS, "A second subject"])
    text = f"# Title\n{headings}### Predict: why?\n### Exercise 1: Do it\n"
    assert list(problems_of_shape(from_text(text))) == []


@pytest.mark.parametrize(
    "myst",
    [
        "```{note}\nHello.\n```",
        ":::{glossary}\nquorum\n  Most nodes.\n:::",
        "`Safety`\n: Nothing bad happens.",
        "> Safety\n>\n> : Nothing bad happens.",
        "Press {kbd}`Enter`.",
        "See {term}`quorum`.",
        "(label)=",
        "Yes.[^1]\n\n[^1]: Mostly.",
    ],
)
def test_syntax_that_only_myst_knows_is_refused_outside_code(myst: str) -> None:
    assert any(": write" in it or "role" in it for it in problems_of(from_text(myst)))
    assert not list(problems_of_markdown(f"````text\n{myst}\n````"))


def test_the_glossary_and_the_bibliography_are_plain_markdown() -> None:
    glossary = GLOSSARY.read_text("utf8")
    assert glossary == glossary_page(), "run make notebooks"
    assert not list(problems_of_markdown(glossary + BIBLIOGRAPHY.read_text("utf8")))
    # The site would put any other paragraph above its section's entries.
    sections = DEFINITION.sub("", glossary).partition("\n## ")[2]
    assert all(line.startswith("## ") for line in sections.split("\n")[1:] if line)


def test_prerequisites_must_be_linked_under_the_title() -> None:
    notebook = from_text(expand("# A\n{chapter}`raft`\n## B\n{chapter}`locks`"))
    (problem,) = problems_of_prerequisites(notebook, ["raft", "locks"])
    assert "does not link to locks" in problem


def test_a_chapter_needs_only_earlier_chapters() -> None:
    slugs = list(curriculum())
    for position, slug in enumerate(slugs):
        assert set(curriculum()[slug]["needs"]) <= set(slugs[:position]), slug
