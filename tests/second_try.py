"""Select the test files to retry after a failure that a busy machine may have caused.

Only tests that use a browser are retried. Any other failure may be a rare
counterexample, such as a race between real processes, which a retry would hide.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path

import pytest

MAX_FILES = 4  # Failures in more files are unlikely to be caused by load.
BROWSER_FIXTURES = {"browser", "tab"}  # Chromium, and the other engines.
NO_RETRY = "final"


@dataclass(eq=False)
class SecondTry:
    """A pytest plugin that writes the files to retry to ``listing``, one per line.

    It writes nothing unless all tests have run and every failure may be retried.
    """

    listing: Path
    failures: list[pytest.TestReport] = field(default_factory=list)
    finished: int = 0

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> object:
        """Mark the report of a failure that must not be retried."""
        report = yield
        uses_browser = BROWSER_FIXTURES.intersection(getattr(item, "fixturenames", ()))
        if report.failed and (
            not uses_browser or item.get_closest_marker("hypothesis")
        ):
            report.user_properties.append((NO_RETRY, True))
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        """Count the finished tests and collect the failures."""
        self.finished += report.when == "teardown"
        if report.failed:
            self.failures.append(report)

    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        """Write the list, provided that this process has seen every result.

        An xdist worker sees only its own tests, and a module that fails to import
        produces no test report.
        """
        if (
            hasattr(session.config, "workerinput")
            or exitstatus != pytest.ExitCode.TESTS_FAILED
        ):
            return
        complete = (
            self.finished == session.testscollected
            and len(self.failures) == session.testsfailed
        )
        final = any(
            NO_RETRY in dict(report.user_properties) for report in self.failures
        )
        files = sorted({report.fspath for report in self.failures})
        if complete and not final and len(files) <= MAX_FILES:
            self.listing.write_text("".join(f"{file}\n" for file in files))
