"""Run Sphinx on the book, in parallel. ``tools.site`` starts this as a process.

The ``jupyter-book build`` command cannot use more than one core, so this module calls
the function behind it.
"""

import gc
import os
import sys
from types import ModuleType

import sphinx_multitoc_numbering
from jupyter_book.sphinx import build_sphinx
from sphinx.application import Sphinx
from sphinx.util.console import nocolor

from tools.environment import ROOT

MAX_WORKERS = 4  # Each worker holds a copy of Sphinx's environment.


def declare_parallel_safe(extension: ModuleType) -> None:
    """Make an extension's ``setup`` declare that it supports parallel builds."""
    original = extension.setup

    def setup(app: Sphinx) -> dict[str, bool]:
        original(app)
        return {"parallel_read_safe": True, "parallel_write_safe": True}

    vars(extension)["setup"] = setup


def main() -> int:
    """Build the pages that are out of date. Return 1 on any warning, else 0."""
    # Sphinx creates millions of long-lived nodes, which the garbage collector would
    # otherwise scan over and over.
    gc.set_threshold(200_000, 50, 100)
    # Jupyter Book always loads this extension, which declares nothing. It is safe,
    # because it numbers the sections only after all pages have been read.
    declare_parallel_safe(sphinx_multitoc_numbering)
    nocolor()  # tools.site parses the progress lines.
    result = build_sphinx(
        ROOT,
        ROOT / "_build" / "html",
        noconfig=True,
        path_config=ROOT / "_config.yml",
        confoverrides={
            "external_toc_path": (ROOT / "_toc.yml").as_posix(),
            "latex_individualpages": False,
        },
        warningiserror=True,
        keep_going=True,
        jobs=min(os.cpu_count() or 1, MAX_WORKERS),
    )
    return 0 if result == 0 else 1


if __name__ == "__main__":
    code = main()
    # Freeing Sphinx's objects one by one would take several more seconds.
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code)
