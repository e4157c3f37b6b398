"""Collects the figures of a notebook or a Python file, and puts them on a test page."""

from __future__ import annotations

import json
import re
import runpy
from importlib import import_module
from pathlib import Path
from typing import NamedTuple

import yaml

from lessons.viz.bundle import SCRIPTS, script

ROOT = Path(__file__).parents[2]
COLUMN = 757  # The width of the book's text column in a 1366 px window.
RAW_REPR = re.compile(r"<[\w.]+ (object )?at 0x|<Figure size|^\[?[A-Z]\w+\(\w+=")

STYLE = f"""
html {{ --pst-font-family-base-system: sans-serif; --pst-font-family-monospace-system: monospace; }}
body {{
  margin: 0; font: 16px/1.6 var(--pst-font-family-base, sans-serif);
  background: var(--pst-color-background); color: var(--pst-color-text-base);
}}
html[data-theme=light] {{ --pst-color-background: #fff; --pst-color-text-base: #222832; }}
html[data-theme=dark] {{ --pst-color-background: #14181e; --pst-color-text-base: #ced6dd; }}
main {{ max-width: {COLUMN}px; margin: 0 auto; padding: 0 16px; }}
figure {{ margin: 0; }}
img {{ max-width: 100%; }}
.shot {{ display: flow-root; }}
@media (min-width: 1200px) {{ .shot:has(.lesson-lab:not(.is-small)) {{ margin: 0 -140px; }} }}
.lp-dock {{ position: static !important; }}
.lp-foot, figure.lesson-player > details {{ display: none !important; }}
"""  # noqa: E501

# Stands in for Python in the browser: labs are answered by the process of this tool.
BRIDGE = """
globalThis.LessonPython = Object.assign(new EventTarget(), {
  size: 0, state: "asleep", progress: 0,
  async start() {},
  request: async (kind, payload) => JSON.parse(await python(JSON.stringify(payload))),
});
"""


class Output(NamedTuple):
    """The HTML of one figure, player or lab, and a name for its screenshots."""

    name: str
    html: str


def collect(source: str) -> tuple[list[Output], list[str]]:
    """Return the figures of a source, and the problems that need no browser to find.

    Args:
        source: ``part/chapter`` or the path of a notebook, for its stored outputs; the
            path of a Python file, for the figures in its global variables; or
            ``module:name,name``, for figures or functions that return them.

    Raises:
        FileNotFoundError: There is no such notebook or file.
    """
    if ":" in source:
        module, _, names = source.partition(":")
        found = {
            name: getattr(import_module(module), name) for name in names.split(",")
        }
        values = {
            name: each() if callable(each) else each for name, each in found.items()
        }
    elif source.endswith(".py"):
        values = runpy.run_path(source)
    elif source.endswith(".ipynb"):
        return _stored_outputs(Path(source))
    else:
        return _stored_outputs(ROOT / "notebooks" / f"{source}.ipynb")
    return [
        Output(name, value._repr_mimebundle_()["text/html"])
        for name, value in values.items()
        if hasattr(value, "_repr_mimebundle_") and not isinstance(value, type)
    ], []


def _stored_outputs(path: Path) -> tuple[list[Output], list[str]]:
    outputs = []
    problems = []
    for number, cell in enumerate(json.loads(path.read_text("utf-8"))["cells"]):
        for position, output in enumerate(cell.get("outputs", ())):
            data = output.get("data", {})
            name = f"cell{number:03}" + (f".{position}" if position else "")
            html = "".join(data.get("text/html", ""))
            text = "".join(data.get("text/plain", ""))
            if "image/png" in data and not html:
                png = "".join(data["image/png"])
                html = f'<figure><img src="data:image/png;base64,{png}"></figure>'
                options = cell.get("metadata", {}).get("mystnb", {}).get("image", {})
                if not options.get("alt"):
                    problems.append(f"{name}: an image has no text alternative")
            if "<figure" in html:
                outputs.append(Output(name, html))
            elif not html and RAW_REPR.search(text):
                problems.append(f"{name}: raw repr output: {text[:60]}")
    return outputs, problems


def page_html(outputs: list[Output]) -> str:
    """Return a page with these outputs, and the book's own scripts and styles."""
    config = yaml.safe_load((ROOT / "_config.yml").read_text("utf-8"))["sphinx"][
        "config"
    ]

    def address(name: str) -> str:
        entries = (Path(ROOT, entry) for entry in config["html_static_path"])
        paths = (entry / name if entry.is_dir() else entry for entry in entries)
        return next(p for p in paths if p.name == name and p.exists()).as_uri()

    head = [
        f'<link rel="stylesheet" href="{address(name)}">'
        for name in config["html_css_files"]
    ]
    head.append(f"<style>{STYLE}</style><script>{BRIDGE}</script>")
    head += [f"<script>{script(name)}</script>" for name in SCRIPTS]
    body = [f'<div class="shot" id="{name}">{html}</div>' for name, html in outputs]
    return (
        '<!doctype html><html lang="en" data-theme="light"><meta charset="utf-8">'
        f"<title>Figures</title>{''.join(head)}<main "
        f'class="bd-article">{"".join(body)}</main>'
    )
