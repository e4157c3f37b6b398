"""Take screenshots of a chapter's figures and report what is hard to read.

    python -m tools.figures replication/quorums build/figures
    python -m tools.figures sketch.py build/figures

The exit status is 1 if there are problems.
"""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from playwright.sync_api import sync_playwright

from tests.browser import FLAGS, chromium_path
from tools.figures.outputs import collect
from tools.figures.review import DARK, LAPTOP, PHONE, open_review_page, review
from tools.figures.sheets import contact_sheets


def main() -> int:
    """Run the command, and return its exit status."""
    parser = argparse.ArgumentParser(
        prog="python -m tools.figures", description=__doc__
    )
    parser.add_argument(
        "source", help="part/chapter, a notebook, a Python file, or module:name,name"
    )
    parser.add_argument("folder", type=Path, help="where the screenshots are written")
    parser.add_argument("--only", nargs="+", metavar="NAME", help="such as cell012")
    arguments = parser.parse_args()
    try:
        outputs, problems = collect(arguments.source)
    except FileNotFoundError as error:
        parser.error(f"{error.filename} does not exist")
    if arguments.only:
        outputs = [output for output in outputs if output.name in arguments.only]
    if not outputs:
        parser.error(f"{arguments.source} has no figures")
    folder = arguments.folder
    folder.mkdir(parents=True, exist_ok=True)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(
            executable_path=chromium_path(), args=list(FLAGS)
        )
        page = open_review_page(browser)
        for view, shown in ((LAPTOP, outputs), (PHONE, outputs), (DARK, outputs[:1])):
            for pattern in (f"*-{view.name}.png", f"sheet-{view.name}-*.png"):
                for stale in folder.glob(pattern):
                    stale.unlink()
            found, shots = review(page, shown, view, folder)
            if view != DARK:  # Its layout is the same as in light mode.
                problems += found
            print(*contact_sheets(shots, folder / f"sheet-{view.name}"), sep="\n")
    print(*problems, f"{len(outputs)} figures, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
