"""Paste the printed solution of an exercise into its cell, as a reader would."""

from __future__ import annotations

import ast
import html
import json
import linecache
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from lessons.classroom import solution
from lessons.classroom.exercise import name_of
from tests.source import ROOT


@cache
def _calls_of_check(part: str, chapter: str) -> dict[str, str]:
    """Return the expression that a page passes to ``check``, for each exercise."""
    notebook = ROOT / "notebooks" / part / f"{chapter}.ipynb"
    calls = {}
    for cell in json.loads(notebook.read_text("utf8"))["cells"]:
        source = "".join(cell["source"])
        if cell["cell_type"] == "code" and "\ncheck(" in source:
            match ast.parse(source).body[-1]:
                case ast.Expr(ast.Call(args=[ast.Constant(str(name)), attempt])):
                    calls[name] = ast.unparse(attempt)
    return calls


@contextmanager
def pasted_solution(path: Path) -> Iterator[Any]:
    """Yield what the page checks if the solution replaces the rest of the cell."""
    name = name_of(path)
    calls = _calls_of_check(*path.parts[-3:-1])
    if name not in calls:
        pytest.fail(f'Add a cell to the notebook that ends with check("{name}", ...).')
    listing = re.findall("<pre.*?</pre>", solution(name).html(), re.DOTALL)[-1]
    code = html.unescape(re.sub("<[^>]+>", "", listing))
    page = ModuleType("page")
    file = f"<cell of {name}>"
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(sys.modules, "page", page)
        patch.setitem(linecache.cache, file, (0, None, code.splitlines(True), file))
        exec(compile(code, file, "exec", dont_inherit=True), vars(page))
        yield eval(calls[name], vars(page))
