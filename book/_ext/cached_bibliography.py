"""Format the bibliography again only when it has changed.

sphinxcontrib-bibtex formats every entry in every build, because the entries of a
bibliography usually depend on what the pages cite. Ours lists all entries.
"""

from collections.abc import Iterable

from sphinx.application import Sphinx
from sphinxcontrib.bibtex.domain import BibtexDomain


class CachedBibtexDomain(BibtexDomain):
    """Keeps the formatted entries of the previous build."""

    def env_updated(self) -> Iterable[str]:
        """Format the entries, unless they are still in the environment.

        Sphinx discards them when the bibliography's page or the BibTeX file changes.
        """
        if self.citations and len(self.bibliographies) == 1:
            return []
        return super().env_updated()


def list_all_entries(app: Sphinx, page: str, source: list[str]) -> None:
    """Put the full list in place of the few entries that are there for JupyterLab."""
    if page == "book/bibliography":
        introduction = source[0].partition("\n## ")[0]
        source[0] = introduction + "\n\n```{bibliography}\n:all:\n```\n"


def setup(app: Sphinx) -> dict[str, object]:
    """Register the extension with Sphinx."""
    app.setup_extension("sphinxcontrib.bibtex")
    app.add_domain(CachedBibtexDomain, override=True)
    app.connect("source-read", list_all_entries)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
