"""The directive ``{benchmark-results}``, which shows the named recorded results."""

import json
from collections.abc import Iterator
from typing import Any

from curriculum_data import ROOT
from generated_markdown import MarkdownDirective, escaped, table
from sphinx.application import Sphinx

RESULTS = ROOT / "benchmarks" / "results"


def cell(value: str | float) -> str:
    """Format a value for a table."""
    return escaped(value) if isinstance(value, str) else f"{value:,}"


def sentence(text: str) -> str:
    """Escape a text and capitalise its first letter."""
    return escaped(text[:1].upper() + text[1:])


def section(report: dict[str, Any]) -> Iterator[str]:
    """Yield the Markdown for one file of results."""
    yield from (
        f"### {sentence(report['title'])}",
        "",
        sentence(report["workload"]),
        "",
    )
    first = report["rows"][0]
    numeric = [cell(column) for column in first if not isinstance(first[column], str)]
    rows = [[cell(row[column]) for column in first] for row in report["rows"]]
    yield from table([cell(column) for column in first], rows, numeric)
    yield from (escaped(report["conclusion"]), "")
    for name, reason in report["skipped"].items():
        yield f"- Not run: {escaped(name)} ({escaped(reason)})."
    yield ""
    yield f"Unit: {escaped(report['unit'])}. Repetitions: {report['repetitions']}."
    yield f"Recorded on Python {report['python']} with"
    yield from (f"`python -m benchmarks {report['name']}`.", "")


class BenchmarkResults(MarkdownDirective):
    """A section with the given title, for the benchmarks named in the content."""

    required_arguments = 1
    final_argument_whitespace = True
    has_content = True

    def markdown(self) -> Iterator[str]:
        """Write a subsection for each benchmark."""
        yield from (f"## {self.arguments[0]}", "")
        for name in " ".join(self.content).split():
            path = RESULTS / f"{name}.json"
            self.env.note_dependency(str(path))
            yield from section(json.loads(path.read_text(encoding="utf8")))


def setup(app: Sphinx) -> dict[str, object]:
    """Register the extension with Sphinx."""
    app.add_directive("benchmark-results", BenchmarkResults)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
