"""Generate source pages for the code that chapters show.

``show(Kernel.step)`` links to ``_modules/lessons/sim/kernel.html#Kernel.step``, but
viewcode generates pages only for documented modules. This extension registers each such
link with viewcode, so that the page exists, has the anchor, and links back to the
chapter.
"""

import re
from hashlib import sha256
from pathlib import Path
from typing import Any, NamedTuple

from docutils import nodes
from sphinx.application import Sphinx
from sphinx.environment import BuildEnvironment
from sphinx.errors import PycodeError
from sphinx.ext import viewcode
from sphinx.pycode import ModuleAnalyzer
from sphinx.util import logging

logger = logging.getLogger(__name__)
LINK = re.compile(r'href="(?:\.\./)*_modules/([\w/]+)\.html#([\w.]+)"')

BACKLINK = re.compile(
    r'(?P<start>id="(?P<name>[\w.]+)">\n<a class="viewcode-back" href="(?:\.\./)*'
    r'(?P<page>[^"#]*)\.html)#(?P<anchor>[^"]*)'
)
CONTENTS = "sbt-sidebar-nav.html"


class Shown(NamedTuple):
    """A definition on a page. ``package`` exports it, or is empty in a chapter."""

    module: str
    name: str
    package: str


def note_shown_source(app: Sphinx, doctree: nodes.document) -> None:
    """Record every definition to whose source a document links."""
    shown = [
        Shown(path.replace("/", "."), name, "")
        for raw in doctree.findall(nodes.raw)
        for path, name in LINK.findall(raw.astext())
    ]
    for link in doctree.findall(viewcode.viewcode_anchor):
        module = link["reftarget"].removeprefix("_modules/").replace("/", ".")
        shown.append(Shown(module, link["refid"], link.parent["module"]))
    app.env.metadata[app.env.docname]["shown_source"] = shown


def register_modules(app: Sphinx, env: BuildEnvironment) -> None:
    """Fill viewcode's registry of modules from the records of all pages.

    viewcode keeps only one page for each definition, so its own entries depend on which
    pages were read in this build, and in what order.
    """
    known = vars(env).get("_viewcode_modules", {})
    links = [
        (page, shown)
        for page in sorted(env.all_docs)
        for shown in env.metadata[page].get("shown_source", ())
    ]
    links.sort(key=lambda link: not link[1].package)  # Reference pages come first.
    modules: dict[str, Any] = {}
    for page, (module, name, package) in links:
        if module not in modules:
            code, tags = _analyse(app, module, known.get(module))
            modules[module] = code, tags, {}, package or module
        _, tags, used, _ = modules[module]
        if name in tags:
            used.setdefault(name, page)
        else:
            message = "%s shows %s, which is not in %s: run make notebooks"
            logger.warning(message, page, name, module)
    vars(env)["_viewcode_modules"] = modules
    _delete_outdated_pages(app, modules)


def _analyse(app: Sphinx, module: str, entry: Any) -> tuple[str, dict[str, Any]]:
    """Return a module's code and definitions, from its entry if that is current."""
    try:
        # Importing a chapter takes much longer than reading one of its files.
        if file := source_file(app, module):
            analyzer = ModuleAnalyzer.for_file(file, module)
        else:
            analyzer = ModuleAnalyzer.for_module(module)
        if entry and entry[0] == analyzer.code:
            return analyzer.code, entry[1]
        analyzer.find_tags()
    except PycodeError as error:
        logger.warning("%s has no source page: %s", module, error)
        return "", {}
    return analyzer.code, analyzer.tags


def _delete_outdated_pages(app: Sphinx, modules: dict[str, Any]) -> None:
    """Delete the source pages that would now differ. viewcode compares only dates."""
    current = {
        (module, sha256(repr((code, used, package)).encode()).digest())
        for module, (code, _, used, package) in modules.items()
    }
    for module, _ in current ^ vars(app.env).get("lesson_source_pages", set()):
        page = Path(app.outdir, "_modules", *module.split(".")).with_suffix(".html")
        page.unlink(missing_ok=True)
    vars(app.env)["lesson_source_pages"] = current


def fix_backlinks(
    app: Sphinx, page: str, template: str, context: dict[str, Any], doctree: object
) -> None:
    """Point each link from a source page at an anchor that exists, if there is one.

    viewcode assumes that one package exports all of a module's definitions. However,
    some modules serve two packages, and a chapter has no such anchors at all.
    """
    if not page.startswith("_modules/") or "body" not in context:
        return
    objects = app.env.domaindata["py"]["objects"].values()

    def corrected(link: re.Match[str]) -> str:
        anchors = [each.node_id for each in objects if each.docname == link["page"]]
        if link["anchor"] in anchors:
            return link[0]
        for anchor in anchors:
            if anchor.endswith(f".{link['name']}"):
                return f"{link['start']}#{anchor}"
        return link["start"]

    context["body"] = BACKLINK.sub(corrected, context["body"])


def omit_contents(
    app: Sphinx, page: str, template: str, context: dict[str, Any], doctree: object
) -> None:
    """Leave the table of contents out of source pages, where it is most of the cost."""
    if page.startswith("_modules/"):
        context["sidebars"] = [name for name in context["sidebars"] if name != CONTENTS]


def source_file(app: Sphinx, modname: str) -> str | None:
    """Return the file of one of the book's modules, without importing it."""
    path = Path(app.srcdir, "src", *modname.split("."))
    file = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
    return str(file) if file.is_file() else None


def setup(app: Sphinx) -> dict[str, Any]:
    """Called by Sphinx."""
    app.setup_extension("sphinx.ext.viewcode")
    # viewcode would import every module just to see whether its page is out of date.
    viewcode.get_module_filename = source_file
    app.connect("env-updated", register_modules)
    app.connect("doctree-read", note_shown_source, priority=600)  # after viewcode
    app.connect("html-page-context", fix_backlinks)
    app.connect("html-page-context", omit_contents, priority=400)  # before the theme
    return {"parallel_read_safe": True, "parallel_write_safe": True}
