"""Check the outline of a chapter: its sections, questions, exercises and links."""

import re
from collections.abc import Iterator, Sequence

from tools.notebooks.files import Notebook, source_of
from tools.notebooks.links import ROLE, broken_links

SECTIONS = (
    "Why it exists",
    "Watch it break",
    "How it works",
    "System model and guarantees",
    "Build it",
    "Lab",
    "Beyond the minimal version",
    "Break it",
    "Measure it",
    "In real systems",
    "Summary",
    "Exercises",
)
#: An elective measures something only if the result can surprise.
OPTIONAL_IN_ELECTIVES = ("Measure it",)
CASE_STUDY_SECTIONS = (
    "The problem",
    "Estimate first",
    "The designs",
    "Compare them",
    "What we would choose",
    "It happened",
    "Your turn",
)
REPEATED_SENTENCE = re.compile(r"\b([A-Z].{20,}[.?!])\s+\1")
CODE_BLOCK = re.compile(r"^(```+)(?:[a-z]+)?\n.*?^\1$", re.M | re.S)
DIRECTIVE = re.compile(r"^[> ]*[`:]{3,}\{([\w:-]+)\}", re.M)
#: Inline code, or a role, whose name then precedes it.
CODE = re.compile(r"(?P<role>\{[\w:-]+\})?(`+)[^`]+\2")
OLD_DEFINITION = re.compile(r"^[> ]*(.+)\n\n?[> ]*: ", re.M)
#: A fence of colons, a label, a footnote or a comment.
OTHER_MYST = re.compile(r"^:::+$|^\([\w-]+\)=$|^\[\^\w+\]:|^% .*", re.M)
EXERCISE = re.compile(r"^### Exercise \d+: ", re.M)


def problems_of_shape(
    notebook: Notebook, sections: Sequence[str] = SECTIONS, optional: Sequence[str] = ()
) -> Iterator[str]:
    """Check a notebook's text. It needs the ``sections`` that are not ``optional``."""
    text = _prose(notebook)
    found = re.findall(r"^(#+)\s+(.+)$", text, re.M)
    headings = [(len(marks), title.strip()) for marks, title in found]
    yield from _check_headings(headings, sections, optional)
    for sentence in REPEATED_SENTENCE.findall(text):
        yield f"repeats a sentence: {sentence}"
    if "Exercises" in sections and not EXERCISE.search(text):
        yield "has no exercise: add a heading '### Exercise 1: Title'"
    for alt, target in re.findall(r"!\[([^\]]*)\]\(([^)]*)\)", text):
        if not alt.strip():
            yield f"has a picture without alt text: {target}"
    for link in broken_links(text):
        yield f"has a broken link: {link}"


def problems_of_prerequisites(
    notebook: Notebook, needs: Sequence[str]
) -> Iterator[str]:
    """Check that the text before the first section links to every prerequisite."""
    opening = _prose(notebook).partition("\n## ")[0]
    for slug in needs:
        if f"/{slug}.ipynb" not in opening:
            yield (
                f"does not link to {slug} under its title, but curriculum.yml needs it"
            )


def _prose(notebook: Notebook) -> str:
    """Return all text cells, without the code blocks in them."""
    cells = [cell for cell in notebook["cells"] if cell["cell_type"] == "markdown"]
    text = "\n\n".join(map(source_of, cells))
    return CODE_BLOCK.sub("", text)


def _check_headings(
    headings: list[tuple[int, str]], required: Sequence[str], optional: Sequence[str]
) -> Iterator[str]:
    titles = [title for level, title in headings if level == 1]
    if len(titles) != 1 or headings[0][0] != 1:
        yield f"must begin with its title and have no other: {titles}"
    names = [title.partition(":")[0] for level, title in headings if level == 2]
    sections = [name for name in names if name in required]
    for title in required:
        if title not in sections and title not in optional:
            yield f"has no section '## {title}'"
    if sections != sorted(sections, key=required.index):
        yield f"has its sections in the wrong order: {', '.join(sections)}"
    if not any(level > 1 and title.startswith("Predict") for level, title in headings):
        yield "asks no question: add a heading that begins with 'Predict'"


def problems_of_markdown(markdown: str) -> Iterator[str]:
    """Find MyST syntax, which JupyterLab and other viewers display as raw text."""
    text = CODE_BLOCK.sub("", markdown)
    for name in DIRECTIVE.findall(text):
        yield f"uses the directive {{{name}}}: write plain Markdown instead"
    for term in OLD_DEFINITION.findall(text):
        yield f"uses a definition list: write **{term}**\\ and the definition below it"
    for syntax in OTHER_MYST.findall(text):
        yield f"uses the MyST syntax {syntax!r}: write plain Markdown instead"
    for code in CODE.finditer(text):
        if ROLE.fullmatch(code[0]):
            yield f"has the unexpanded role {code[0]}: run make notebooks"
        elif code["role"]:
            yield f"uses the role {code[0]}: write plain Markdown instead"
