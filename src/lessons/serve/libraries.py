"""Install an adapter's libraries on first use, which keeps the basic set-up small."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterable
from importlib import invalidate_caches, metadata
from importlib.util import find_spec

from lessons.node import LessonsError
from lessons.resources import PACKAGE, install_advice, is_read_only

#: In a checkout, these files pin the versions with which the book is tested.
LOCKS = PACKAGE.parents[1] / "requirements"


class InstallationFailed(LessonsError):
    """A library is missing and could not be installed."""


def install_missing(libraries: Iterable[str]) -> None:
    """Install those of the named distributions that this environment lacks.

    Raises:
        InstallationFailed: If the installer fails, or if Python is not running in a
            virtual environment that this user can change. We never change the
            system's own packages.
    """
    missing = [name for name in libraries if not _is_installed(name)]
    if not missing:
        return
    names = " ".join(missing)
    if sys.prefix == sys.base_prefix or is_read_only():
        advice = install_advice(names, "serve")
        raise InstallationFailed(f"libraries are missing: {advice}")
    print(f"Installing {names}, which this command needs.", flush=True)
    constraints = [f"--constraint={lock}" for lock in sorted(LOCKS.glob("*.txt"))]
    for installer in _installers():
        if subprocess.run([*installer, *constraints, *missing]).returncode == 0:
            invalidate_caches()
            return
    raise InstallationFailed(f"could not install {names}: see the errors above")


def _is_installed(name: str) -> bool:
    try:
        metadata.distribution(name)
    except metadata.PackageNotFoundError:
        return False
    return True


def _installers() -> list[list[str]]:
    """Return the commands to try: uv is faster, but only pip reads pip's settings."""
    python = sys.executable
    pip = [python, "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
    uv = [python, "-m", "uv", "pip", "install", "--quiet", "--python", python]
    return [uv, pip] if find_spec("uv") else [pip]
