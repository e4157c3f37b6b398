"""Conformance cases: inputs with the answers of real systems or their test suites.

Cases recorded for this book are in ``tests/data``. Cases derived from other projects
are not distributed with the repository. They are read from the directory named by
``LESSONS_ORACLES`` (by default ``../shared/oracles``), and a test that depends on them
is marked with ``needs``. tests/README.md lists their sources.
"""

from __future__ import annotations

import gzip
import json
import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.source import ROOT

RECORDED = ROOT / "tests" / "data"
FOLDER = Path(os.environ.get("LESSONS_ORACLES") or ROOT.parent / "shared" / "oracles")
NOT_FOUND = "no third-party cases for "


def needs(suite: str) -> pytest.MarkDecorator:
    """Skip a test if the third-party cases of a suite are not available.

    With ``LESSONS_CONFORMANCE=required``, their absence is an error instead.
    """
    is_missing = not (FOLDER / suite).is_dir()
    reason = f"{NOT_FOUND}{suite} (see LESSONS_ORACLES in tests/README.md)"
    if is_missing and os.environ.get("LESSONS_CONFORMANCE") == "required":
        pytest.fail(f"LESSONS_CONFORMANCE=required, but {reason}", pytrace=False)
    return pytest.mark.skipif(is_missing, reason=reason)


def skipped_suites(reasons: Iterable[str]) -> list[str]:
    """Return the suites that are named in the reasons of skipped tests."""
    return sorted(set(re.findall(rf"{NOT_FOUND}(\w+)", "\n".join(reasons))))


def files(suite: str, *patterns: str) -> list[Path]:
    """Return a suite's files that match a pattern, from both directories.

    The files in ``tests/data`` are compressed, so open them with ``read``.
    """
    external = {path for name in patterns for path in (FOLDER / suite).rglob(name)}
    recorded = {
        path for name in patterns for path in (RECORDED / suite).glob(f"{name}.gz")
    }
    # The external directory may hold copies of the recorded files.
    contents = {read(path) for path in recorded}
    distinct = [path for path in external if not contents or read(path) not in contents]
    return sorted(recorded) + sorted(distinct)


def read(path: Path) -> bytes:
    """Return the contents of a file, decompressed if its name ends in ``.gz``."""
    data = path.read_bytes()
    return gzip.decompress(data) if path.suffix == ".gz" else data


def documents(suite: str, *patterns: str) -> Iterator[Any]:
    """Yield the JSON documents in the files: one per line in ``.jsonl``, else one."""
    for path in files(suite, *patterns):
        data = read(path)
        texts = data.splitlines() if ".jsonl" in path.suffixes else [data]
        yield from (json.loads(text) for text in texts if text.strip())
