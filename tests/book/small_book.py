"""A book of a few pages, with the real one's tools, extensions and configuration."""

import json
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT

CHAPTER = "notebooks/foundations/simulation.ipynb"
CODE = "src/lessons/minimal"
PAGES = {
    "index": "# Book\n\n(short-route)=\n## Route\n\n[](other.md)",
    "other": "# Other\n\n(label)=\n## Old heading\n\nAardvark.",
    "linking": "# Linking\n\n[](#label)",
    "naming": "# Naming\n\n{py:class}`lessons.minimal.derived.Added`",
    "formal": "# Formal\n\n```{literalinclude} ../spec/a.tla\n:language: text\n```",
    "glossary": "# Glossary\n\n**Quorum**\\\nMost nodes.",
    "defining": "# Defining\n\n[quorum](glossary.md#term-Quorum)",
    "api": "# API\n\n```{exports} lessons.minimal.derived\n```",
    "bibliography": "# Works",
    "unrelated": "# Unrelated\n\n```{py:function} indexed()\n```",
}
FILES = {
    "spec/a.tla": "Init",
    "book/references.bib": "@misc{paper, author={Alice}, title={Clocks}, year=1978}",
    f"{CODE}/base.py": 'LIMIT = 111\nNAMES = ["Kept", "LIMIT"]\n',
    f"{CODE}/derived.py": "from lessons.minimal.base import LIMIT, NAMES as __all__\n"
    "class Kept: ...\nclass Added: ...\n",
    f"{CODE}/shown.py": "def shown():\n    return 333\n",
}
CHAPTER_TEXT = """# Simulation

A subtitle.

First version. A [quorum](../../book/glossary.md#term-Quorum), and
<a href="../../_modules/lessons/minimal/shown.html#shown">some source</a>."""


@dataclass
class SmallBook:
    """The folder of such a book."""

    top: Path

    def create(self) -> None:
        for name in ("tools", "src", "book/_ext", "book/_static", "book/_templates"):
            unused = shutil.ignore_patterns("study", "node_modules", "storage")
            shutil.copytree(ROOT / name, self.top / name, ignore=unused)
        for name in ("_config.yml", "book/curriculum.yml", "book/keywords.yml"):
            shutil.copy(ROOT / name, self.top / name)
        (self.top / "book/preview.png").touch()
        pages = {f"book/{name}.md": text for name, text in PAGES.items()}
        cell = {"cell_type": "markdown", "metadata": {}, "source": CHAPTER_TEXT}
        notebook = {"cells": [cell], "metadata": {}, "nbformat": 4, "nbformat_minor": 4}
        pages[CHAPTER] = json.dumps(notebook)
        root, *rest = [{"file": name.partition(".")[0]} for name in pages]
        contents = {"format": "jb-book", "root": root["file"], "chapters": rest}
        for name, text in (pages | FILES | {"_toc.yml": json.dumps(contents)}).items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)

    def edit(self, name: str, old: str, new: str) -> None:
        """Change a file and give it an older date, as unpacking an archive may."""
        path = self.top / name
        text, date = path.read_text(), path.stat().st_mtime - 3600
        assert old in text
        path.write_text(text.replace(old, new))
        os.utime(path, (date, date))

    @contextmanager
    def running(self, command: str) -> Iterator[subprocess.Popen[str]]:
        settings = {"LIVE": "0", "BOOK_PORT": "0", "PYTHONPATH": str(self.top / "src")}
        with subprocess.Popen(
            [sys.executable, "-m", "tools.site", command],
            cwd=self.top,
            env=os.environ | settings,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            process_group=0,
        ) as process:
            try:
                yield process
            finally:
                with suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)

    def build(self) -> str:
        with self.running("build") as process:
            output, _ = process.communicate(timeout=COMMAND_TIMEOUT)
        assert process.returncode == 0, output
        return output

    def site(self) -> dict[str, bytes]:
        html = self.top / "_build" / "html"
        files = filter(Path.is_file, html.rglob("*"))
        return {path.relative_to(html).as_posix(): path.read_bytes() for path in files}


def line_with(text: str, process: subprocess.Popen[str]) -> str:
    """Wait until a process prints a line that contains the text, and return it."""
    assert process.stdout
    lines: list[str] = []
    for line in process.stdout:
        lines.append(line)
        if text in line:
            return lines[-1]
    raise AssertionError(f"{text!r} was not printed:\n{''.join(lines)}")
