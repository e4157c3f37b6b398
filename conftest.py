"""Configuration for all tests: fixtures, Hypothesis settings, tiers and ordering.

This file is at the top level so that it applies to ``notebooks/`` as well.
"""

from __future__ import annotations

import gc
from typing import Any

import pytest
from hypothesis import HealthCheck, settings
from hypothesis.internal.conjecture import providers

from tests import kernel, oracles
from tests.browser import browser, page  # noqa: F401
from tests.effort import LONG, examples
from tests.tiers import Tiers, file_of

gc.set_threshold(kernel.GC_THRESHOLD)

# A busy machine must not fail a test. Settings made earlier (in Pyodide) are kept.
settings.register_profile(
    "unhurried",
    settings.default,
    max_examples=min(settings.default.max_examples, examples(100)),
    # Hypothesis's defaults for the following depend on whether it detects CI.
    derandomize=not LONG,
    database=None,
    print_blob=True,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("unhurried")
# Hypothesis also draws constants from every imported module. Parsing them is slow, and
# it would make the examples depend on the tests that ran before.
providers.is_local_module_file = lambda path: False

# These start first, so that no worker is left alone with one of them at the end.
SLOW_FILES = (
    "tests/chapters/",
    "tests/page/",
    "tests/benchmarks/",
    "tests/book/",
    "tests/viz/browser/",
    "tests/lab/browser/",
    "tests/projects/",
    "tests/chaos/",
    "tests/classroom/test_exercises",
    "tests/agreement/raft/",
    "notebooks/",
    "tests/net/test_clusters",
    "tests/real/",
)


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add options. Unlike environment variables, a nested pytest does not see them."""
    parser.addoption("--tier", type=int, choices=(1, 2), help="run only this tier")
    parser.addoption(
        "--alone", action="store_true", help="with ONLY, omit dependent tests"
    )
    parser.addoption(
        "--fault-seeds",
        type=int,
        default=0,
        metavar="N",
        help="also run seeds 0 to N-1 of the standard fault suite",
    )


def pytest_configure(config: pytest.Config) -> None:
    """Register the plugin that selects tests, and set nbval up."""
    config.pluginmanager.register(Tiers(config))
    if config.getoption("nbval", False) or config.getoption("nbval_lax", False):
        import nbval.kernel

        # nbval pretty-prints every message from the kernel, even with its debug log
        # turned off. Pass the message as it is, and the logger formats it on demand.
        nbval.kernel.pformat = lambda message: message
        kernel.use_for_nbval()


@pytest.hookimpl(wrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Any:
    """Make every second xdist worker collect directories in reverse order.

    Every worker imports every test file. In a fresh clone, workers that went in the
    same order would all compile each file, instead of using each other's bytecode.
    """
    report = yield
    worker = getattr(collector.config, "workerinput", {}).get("workerid", "gw0")
    if isinstance(collector, pytest.Directory) and int(worker.removeprefix("gw")) % 2:
        report.result.reverse()
    return report


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Put slow files first."""
    items.sort(key=_starting_order)  # Stable, so a file's tests keep their order.


def _starting_order(item: pytest.Item) -> tuple[int, str]:
    for position, prefix in enumerate(SLOW_FILES):
        if item.nodeid.startswith(prefix):
            return position, file_of(item)
    return len(SLOW_FILES), file_of(item)


def pytest_collection_finish() -> None:
    """Hide the collected objects from the garbage collector, which rescans them."""
    gc.collect()
    gc.freeze()


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Count the conformance suites that were not run."""
    skipped = terminalreporter.stats.get("skipped", [])
    if suites := oracles.skipped_suites(str(report.longrepr) for report in skipped):
        terminalreporter.write_line(
            f"Third-party conformance cases were not run for {len(suites)} suites "
            "(see tests/README.md)."
        )
