"""Find a server's executable in an environment variable, a wheel or PATH."""

from __future__ import annotations

import os
import shutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from functools import wraps
from importlib import import_module, metadata
from pathlib import Path
from typing import Any, ParamSpec, TypeVar

from lessons.resources import install_advice

P = ParamSpec("P")
T = TypeVar("T")


class Missing(LookupError):
    """A server or client library is not installed. The message says how to get it."""

    def __repr__(self) -> str:
        return str(self)


@dataclass(frozen=True)
class Binary:
    """The places in which to look for a server's executable.

    Attributes:
        title: The name of the server, for error messages.
        program: The name of the executable on PATH.
        variable: An environment variable that can hold its path.
        wheel: A Python distribution that contains it, if there is one.
        inside: The end of its path within that distribution.
        folders: Glob patterns, relative to ``/``, of further directories to search.
        extra: The book's extra that includes ``wheel``.
    """

    title: str
    program: str
    variable: str
    wheel: str = ""
    inside: str = ""
    folders: tuple[str, ...] = ()
    extra: str = "real"

    def find(self) -> Path:
        """Return the path of the executable.

        Raises:
            Missing: If it is not found, the variable names a file that is not
                executable, or the platform is not supported.
        """
        if sys.platform in ("emscripten", "win32"):
            raise Missing(
                f"{self.title} cannot be started on this platform: run this notebook "
                "on Linux, macOS or WSL."
            )
        named = os.environ.get(self.variable)
        if named:
            return self._checked(Path(named))
        found = self._in_wheel() or self._on_path()
        if found is None:
            raise Missing(f"{self.title} is missing: {self._advice()}")
        return found

    def _advice(self) -> str:
        wheel = f"{install_advice(self.wheel, self.extra)}, or " if self.wheel else ""
        return f"{wheel}put {self.program} on PATH, or name it in {self.variable}."

    def _checked(self, path: Path) -> Path:
        if not _is_program(path):
            raise Missing(
                f"{self.title} is missing: {self.variable} is {str(path)!r}, which is "
                "not an executable file."
            )
        return path

    def _in_wheel(self) -> Path | None:
        found = in_wheel(self.wheel, self.inside) if self.wheel else None
        return found if found and _is_program(found) else None

    def _on_path(self) -> Path | None:
        found = shutil.which(self.program)
        elsewhere = (
            place / self.program
            for pattern in self.folders
            for place in sorted(Path("/").glob(pattern))
        )
        return Path(found) if found else next(filter(_is_program, elsewhere), None)


def in_wheel(wheel: str, inside: str) -> Path | None:
    """Return the file of an installed wheel that ends with ``inside``, or None."""
    try:
        files = metadata.files(wheel) or []
    except metadata.PackageNotFoundError:
        return None
    return next(
        (
            Path(str(file.locate())).resolve()
            for file in files
            if str(file).endswith(inside)
        ),
        None,
    )


def _is_program(path: Path) -> bool:
    return path.is_file() and os.access(path, os.X_OK)


def client(module: str, wheel: str) -> Any:
    """Import and return a client library.

    Args:
        module: The name of the module.
        wheel: The package to suggest for ``pip install``.

    Raises:
        Missing: If the module is not installed.
    """
    try:
        return import_module(module)
    except ModuleNotFoundError:
        raise Missing(
            f"The client library {module} is missing: pip install {wheel}."
        ) from None


def if_installed(run: Callable[P, T], /) -> Callable[P, T | Missing]:
    """Decorate a function so that it returns ``Missing`` instead of raising it.

    A notebook then shows one line of installation instructions instead of a traceback.
    """

    @wraps(run)
    def wrapper(*args: P.args, **kwargs: P.kwargs) -> T | Missing:
        try:
            return run(*args, **kwargs)
        except Missing as missing:
            return missing

    return wrapper
