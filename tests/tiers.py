"""Divide the tests into two tiers.

The first tier (``make test``) needs only the reader's packages and the test tools. The
second (``make test-extended``) consists of the tests marked ``extended``, plus any test
or notebook cell that the first tier had to skip because a package was missing.

The marker is applied automatically by path and by fixture. Plain ``pytest`` runs the
first tier. If it is given paths or ``-m`` but no ``--tier``, it selects from both.
"""

from __future__ import annotations

import ast
import builtins
import os
from collections.abc import Iterable, Iterator
from fnmatch import fnmatch
from itertools import groupby
from pathlib import Path
from typing import Any

import pytest

from lessons.real import Missing
from tools.notebooks.files import missing_dependency

EXTENDED_PATHS = (
    "tests/*/browser/*",
    "tests/*/test_serve_compared.py",
    "tests/*/test_real_systems.py",
    "tests/*/test_serve.py",
    "tests/agreement/raft/formal/*",
    "tests/benchmarks/*",
    "tests/chaos/*",
    "tests/check/test_sweep.py",
    "tests/check/test_sweep_command.py",
    "tests/net/test_clusters.py",
    "tests/page/test_labs.py",
    "tests/real/*",
)
EXTENDED_FIXTURES = {"browser", "inside", "site"}
CELL_SKIPPED = "output not compared"


def is_extended_path(path: str) -> bool:
    """Return whether all tests in a file, relative to the root, are extended."""
    return any(fnmatch(path, pattern) for pattern in EXTENDED_PATHS)


def is_cell(item: pytest.Item) -> bool:
    """Return whether an item is a notebook cell collected by nbval."""
    return item.path.suffix == ".ipynb"


def file_of(item: pytest.Item) -> str:
    """Return the path of an item's file, relative to the root."""
    return item.nodeid.partition("::")[0]


def is_self_contained(sources: Iterable[str]) -> bool:
    """Return whether these cells define every name that they use."""
    try:
        tree = ast.parse("\n".join(sources))
    except SyntaxError:  # An IPython magic.
        return False
    defined, used = set(dir(builtins)), set()
    for node in ast.walk(tree):
        match node:
            case ast.Name(id=name, ctx=ast.Load()):
                used.add(name)
            case ast.Name(id=name) | ast.arg(arg=name):
                defined.add(name)
            case ast.alias():
                defined.add(node.asname or node.name.partition(".")[0])
    return used <= defined


def cells_to_rerun(cells: list[Any], skipped: set[str]) -> list[Any]:
    """Select a notebook's skipped cells, and the earlier ones if they need them."""
    wanted = [
        cell for cell in cells if cell.nodeid in skipped and not cell.options["skip"]
    ]
    if is_self_contained(cell.cell.source for cell in wanted):
        return wanted
    return cells[: cells.index(wanted[-1]) + 1]


class Tiers:
    """The plugin that selects a tier and passes skipped tests on to the second."""

    def __init__(self, config: pytest.Config) -> None:
        self.config = config
        self.tier: int | None = config.getoption("tier", None)
        has_paths = config.args_source is not pytest.Config.ArgsSource.TESTPATHS
        if self.tier is None and not has_paths and not config.getoption("markexpr"):
            self.tier = 1
        self.listing: Path | None = config.getoption("skipped", None)
        self.skipped: set[str] = set()
        self.uncompared_cells = 0

    def pytest_ignore_collect(self, collection_path: Path) -> bool | None:
        """Do not import second-tier files in the first tier: they may need packages."""
        if self.tier != 1 or not collection_path.is_relative_to(self.config.rootpath):
            return None
        path = collection_path.relative_to(self.config.rootpath).as_posix()
        return (
            is_extended_path(f"{path}/" if collection_path.is_dir() else path) or None
        )

    @pytest.hookimpl(tryfirst=True)  # Before pytest evaluates -m.
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        """Apply the marker, and keep only the selected tier."""
        for item in items:
            fixtures = getattr(item, "fixturenames", ())
            if is_extended_path(file_of(item)) or EXTENDED_FIXTURES & set(fixtures):
                item.add_marker("extended")
        if self.tier == 1:
            items[:] = [
                item for item in items if not item.get_closest_marker("extended")
            ]
        elif self.tier == 2:
            items[:] = self._second_tier(items)

    def _second_tier(self, items: list[pytest.Item]) -> Iterator[pytest.Item]:
        skipped = set()
        if self.listing and self.listing.exists():
            skipped = set(self.listing.read_text(encoding="utf8").splitlines())
        for file, group in groupby(list(items), key=file_of):
            tests = list(group)
            if is_cell(tests[0]):
                yield from cells_to_rerun(tests, skipped)
                continue
            for test in tests:
                was_skipped = file in skipped or test.nodeid in skipped
                if was_skipped or test.get_closest_marker("extended"):
                    yield test

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item: Any, call: pytest.CallInfo[None]) -> Any:
        """Skip a test or cell that lacks a server or client, unless it is required."""
        report = yield
        required = os.environ.get("LESSONS_SERVERS") == "required"
        reason = None
        if call.excinfo and call.excinfo.errisinstance(Missing) and not required:
            reason = str(call.excinfo.value)
        elif call.when == "call" and is_cell(item):
            line = missing_dependency(item.test_outputs or [])
            # An uncompared cell may use a server that no lock file provides.
            if line and not (required and item.options["check"]):
                reason = f"{CELL_SKIPPED}: {line}"
        if reason:
            report.outcome = "skipped"
            report.longrepr = (str(item.path), 1, reason)
        return report

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        """Note a file that was skipped as a whole."""
        if report.skipped:
            self.skipped.add(report.nodeid)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Note a skipped test."""
        if report.skipped and not hasattr(report, "wasxfail"):
            self.skipped.add(report.nodeid)
            self.uncompared_cells += CELL_SKIPPED in str(report.longrepr)

    def pytest_sessionfinish(self) -> None:
        """Save the first tier's skipped tests. An xdist worker sees only some."""
        if self.tier == 1 and self.listing and not hasattr(self.config, "workerinput"):
            self.listing.write_text("\n".join(sorted(self.skipped)), encoding="utf8")

    def pytest_terminal_summary(self, terminalreporter: Any) -> None:
        """Say what was left out."""
        if self.uncompared_cells:
            terminalreporter.write_line(
                f"{self.uncompared_cells} notebook cells were not compared, because "
                "they need a server or library that is not installed."
            )
        if self.tier == 1:
            terminalreporter.write_line(
                "This was the first tier. `make test-extended` runs the second, and "
                "those skipped tests that need more packages."
            )
