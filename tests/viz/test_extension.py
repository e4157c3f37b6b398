"""The JupyterLab extension, as far as it can be checked without a browser."""

import re

from tests.source import ROOT
from tools import sources
from tools.notebooks.files import read

SCRIPT = ROOT / "src/lessons/viz/jupyterlab/lessons-book/static/remoteEntry.js"


def test_the_extension_recognises_every_html_output_of_the_book() -> None:
    (kinds,) = re.findall(r'KINDS = "(.*)"', SCRIPT.read_text("utf8"))
    ours = re.compile(
        rf'<\w+ class="lesson-({kinds.replace(" ", "|")})( \w+)? mathjax_ignore"'
        r'|<div class="lesson-lab[^>]*>\s*<figure class="ll-still'
    )
    for path in sources.notebooks():
        for cell in read(path)["cells"]:
            for output in cell.get("outputs", ()):
                html = "".join(output.get("data", {}).get("text/html", ""))
                assert not html or ours.match(html), (path.name, html[:80])
