"""An incremental build keeps citations correct without formatting them again."""

import subprocess
import sys
from pathlib import Path

import pytest

from tests.source import ROOT

CONFIGURATION = f"""
import sys
sys.path.append({str(ROOT / "book" / "_ext")!r})
extensions = ["cached_bibliography"]
bibtex_bibfiles = ["references.bib"]
"""


@pytest.mark.extended
def test_new_citations_and_changed_entries_are_shown(tmp_path: Path) -> None:
    def build_with(file: str, text: str) -> None:
        (tmp_path / file).write_text(text)
        command = [sys.executable, "-m", "sphinx", "-qW", ".", "html"]
        subprocess.run(command, cwd=tmp_path, check=True)

    (tmp_path / "conf.py").write_text(CONFIGURATION)
    (tmp_path / "index.rst").write_text(".. bibliography::\n   :all:\n")
    build_with("references.bib", "@misc{paper, author={Alice}, title={Clocks}}")

    build_with("chapter.rst", ":orphan:\n\nSee :cite:t:`paper`.\n")
    assert "Alice" in (tmp_path / "html" / "chapter.html").read_text("utf8")

    build_with("references.bib", "@misc{paper, author={Alice}, title={Quorums}}")
    assert "Quorums" in (tmp_path / "html" / "index.html").read_text("utf8")
