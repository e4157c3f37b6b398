"""Tell each page where to find Python for the browser.

tools.site sets ``python_in_page``, and fills in the configuration when it has packaged
Python. Otherwise, as with LIVE=0, there are no tags, and python.js says so.
"""

from html import escape

from sphinx.application import Sphinx

NOTEBOOKS = "notebooks/"
META = '<meta name="{}" content="{}">'


def add_meta_tags(
    app: Sphinx, page: str, template: str, context: dict[str, str], doctree: object
) -> None:
    """Add meta tags for the configuration and, in a chapter, its JupyterLite URL."""
    if not app.config.python_in_page:
        return
    tags = [META.format("lesson-python", "")]
    if page.startswith(NOTEBOOKS):
        notebook = (
            f"lite/notebooks/index.html?path={page.removeprefix(NOTEBOOKS)}.ipynb"
        )
        tags.append(META.format("lesson-notebook", escape(notebook)))
    context["metatags"] = context.get("metatags", "") + "".join(tags)


def setup(app: Sphinx) -> dict[str, object]:
    """Called by Sphinx."""
    app.add_config_value("python_in_page", False, "html")
    app.connect("html-page-context", add_meta_tags)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
