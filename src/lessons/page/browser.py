"""The entry point that the Pyodide worker calls from JavaScript."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from importlib.machinery import ModuleSpec
from zipimport import zipimporter

from lessons.page.requests import JsonHandler, create_handler


class WheelFinder:
    """Downloads one of the site's packages when it is first imported.

    Args:
        wheels: The name of the wheel for each top-level module.
        download: Fetches a wheel, and returns its path, or "" on failure.
    """

    def __init__(
        self, wheels: Mapping[str, str], download: Callable[[str], str]
    ) -> None:
        self._wheels = wheels
        self._download = download

    def find_spec(
        self, name: str, path: object, target: object = None
    ) -> ModuleSpec | None:
        """Find a module inside its wheel, or raise ImportError without a connection."""
        if name not in self._wheels:
            return None
        wheel = self._download(self._wheels[name])
        if not wheel:
            raise ImportError(f"{name} could not be downloaded: check your connection")
        return zipimporter(wheel).find_spec(name)


def serve(wheels: Mapping[str, str], download: Callable[[str], str]) -> JsonHandler:
    """Return the request handler for the worker.

    The arguments are those of :class:`WheelFinder`.
    """
    sys.meta_path.append(WheelFinder(wheels, download))
    return create_handler()
