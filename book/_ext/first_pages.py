"""Build only the files in ``first_pages``, which can be read during the real build.

The other pages are read as outlines, which is enough for the sidebar and for links.
"""

import json
import re
from pathlib import Path

from chapter_form import GLOSSARY
from sphinx.application import Sphinx

#: Headings, labels, and included files, which may hold the title.
OUTLINE = re.compile(r"^(?:#+ .*|\([\w-]+\)=|```\{include\}.*\n```)$", re.M)
CODE_BLOCK = re.compile(r"^(`{3,})[^`\n]*\n.*?^\1$", re.M | re.S)


def wanted(app: Sphinx) -> set[str | None]:
    """Return the names of the first pages. In an ordinary build, there are none."""
    return {app.env.path2doc(file) for file in app.config.first_pages}


def outline(app: Sphinx, page: str, source: list[str]) -> None:
    """Shorten a page that will not be shown. Links quote the glossary, so it stays."""
    if not wanted(app) or page in {*wanted(app), GLOSSARY}:
        return
    if Path(app.env.doc2path(page)).suffix == ".ipynb":
        notebook = json.loads(source[0])
        source[0] = json.dumps(notebook | {"cells": notebook["cells"][:1]})
    else:
        text = CODE_BLOCK.sub(
            lambda it: it[0] if OUTLINE.match(it[0]) else "", source[0]
        )
        source[0] = "\n\n".join(OUTLINE.findall(text))


def remove_outlines(app: Sphinx, error: Exception | None) -> None:
    """Delete the incomplete pages that Sphinx has written too, such as the indexes."""
    if wanted(app):
        kept = {Path(app.outdir, f"{page}.html") for page in ("index", *wanted(app))}
        for path in set(Path(app.outdir).rglob("*.html")) - kept:
            path.unlink()


def setup(app: Sphinx) -> dict[str, object]:
    """Register the extension with Sphinx."""
    app.add_config_value("first_pages", [], "env")
    app.connect("source-read", outline)
    app.connect("build-finished", remove_outlines)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
