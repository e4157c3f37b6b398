"""Fixtures: Pyodide under Node."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

if TYPE_CHECKING:
    from tests.page.inside import Inside


@pytest.fixture(scope="session")
def inside(tmp_path_factory: pytest.TempPathFactory) -> Inside:
    """The site's Pyodide, started by Node for each run."""
    # Imported here because Pyodide, which has no Node, also loads this file.
    from tests.page.inside import make

    return make(tmp_path_factory.mktemp("pyodide"))
