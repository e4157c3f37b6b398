"""Show stored results of benchmarks that are too slow or noisy to run in a page."""

from __future__ import annotations

import json

from lessons.node.errors import LessonsError
from lessons.resources import data_directory
from lessons.viz import Table, table


class NotRecorded(LessonsError, LookupError):
    """No benchmark result with this name has been recorded."""


def recorded(name: str) -> Table:
    """Return a benchmark's stored results as a table.

    The caption gives the workload. The benchmarks page says how it was recorded.

    Args:
        name: The name of a JSON file in ``benchmarks/results``, without its extension.

    Raises:
        NotRecorded: There is no such result.
    """
    folder = data_directory("benchmarks/results")
    path = folder / f"{name}.json"
    if not path.is_file():
        known = ", ".join(sorted(path.stem for path in folder.glob("*.json"))) or "none"
        raise NotRecorded(
            f"name is {name!r}: the recorded results are {known}; run python -m "
            "benchmarks NAME to record one"
        )
    result = json.loads(path.read_text(encoding="utf8"))
    title = result["title"]
    caption = f"{title[:1].upper()}{title[1:]}: {result['workload']}"
    return table(result["rows"], caption)
