"""Locate the data outside the package, and say how to install what is missing."""

import os
import sys
import sysconfig
from pathlib import Path

PACKAGE = Path(__file__).parent


def data_directory(name: str) -> Path:
    """Return a directory of the repository, in a checkout or in an installed wheel.

    Args:
        name: ``"exercises"``, ``"benchmarks/results"`` or ``"spec"``. The wheel has
            copies of these under ``lessons/bundled`` (see pyproject.toml).
    """
    bundled = PACKAGE / "bundled"
    return bundled / name if bundled.is_dir() else PACKAGE.parents[1] / name


def is_read_only() -> bool:
    """Return whether this user cannot install packages, as on a shared server."""
    folders = (sys.prefix, sysconfig.get_path("purelib"))
    return not all(os.access(folder, os.W_OK) for folder in folders)


def install_advice(packages: str, extra: str) -> str:
    """Say how to get some packages, which an extra of pyproject.toml includes."""
    if is_read_only():
        return f"ask your administrator to install the book's extra [{extra}]"
    return f"pip install {packages}"
