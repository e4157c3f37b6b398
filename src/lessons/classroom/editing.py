"""The ``%%minimal`` cell magic: editable listings of a chapter's minimal module.

A listing is a code cell that names a section of the file and contains its text::

    %%minimal quorums QuorumClient.read
        async def read(self) -> str | None:
            ...

Running it makes the section's names available to later cells. If the reader has
changed the text, the module is rebuilt in memory with the new text in place of that
section. The chapter's scenarios, lab and exercises are then imported again, so that
everything uses the edited code. The file on disk never changes.
"""

from __future__ import annotations

import linecache
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from importlib import import_module
from pathlib import Path
from types import ModuleType
from typing import Any

from lessons.chapters import full_name, listing_module
from lessons.classroom.sections import changed_names, defined_names, select
from lessons.classroom.stopped import UnusableEdit, handle_errors
from lessons.node.awaits import check_awaits
from lessons.trace.edits import EDITED, rebuilt

MAGIC = "%%minimal"
LOAD_EXTENSION = "%load_ext lessons.classroom"
#: The full implementations that import their chapter's listing.
BUILT_ON_LISTING = {
    "agreement/byzantine": ("lessons.agreement.byzantine.",),
    "agreement/isolation": ("lessons.agreement.isolation.",),
}

#: For each chapter, the reader's text for each section that differs from the file.
_edits: dict[str, dict[range, str]] = {}
#: For each edited chapter, its modules as they were before the first edit.
_unedited: dict[str, dict[str, ModuleType]] = {}


def load_ipython_extension(shell: Any) -> None:
    """Register ``%%minimal``. IPython calls this for ``%load_ext``."""

    def minimal(arguments: str, text: str) -> None:
        """Run a section of a chapter's minimal module, including your edits to it."""
        run_listing(arguments, text, shell.user_ns)

    shell.register_magic_function(minimal, "cell")
    handle_errors(shell, in_browser=sys.platform == "emscripten")


def run_listing(arguments: str, text: str, namespace: dict[str, Any]) -> bool:
    """Use ``text`` as a section of the minimal module, and define the section's names.

    If the edited module fails to compile or import, the error is raised and the
    previous version stays in use.

    Args:
        arguments: A chapter and a section, such as ``"quorums Load..Ack"``. See
            :func:`lessons.classroom.sections.select`.
        text: The code of the section, indented as in the file.
        namespace: The notebook's global variables.

    Returns:
        Whether the code in use has changed.

    Raises:
        ValueError: ``arguments`` does not name a chapter and a section.
        LookupError: The file has no such section.
        UnusableEdit: The chapter's other code cannot be imported with this text.
    """
    name, _, selector = arguments.strip().partition(" ")
    chapter = full_name(name)
    if chapter is None or not selector:
        raise ValueError(f"expected '{MAGIC} CHAPTER SECTION', got {arguments!r}")
    original = _original(chapter)
    span = select(original, selector.strip())

    text = text.rstrip().lstrip("\n")
    previous = _edits.get(chapter, {})
    edits = {**previous, span: text}
    if text.splitlines() == original.splitlines()[span.start : span.stop]:
        del edits[span]
    source = _apply(edits, original)
    module = import_module(listing_module(chapter))
    if edits != previous:
        module = _reload(chapter, module, source, namespace)
        _edits[chapter] = edits

    # Edits further up may have moved the section.
    start = span.start + sum(
        len(edit.splitlines()) - len(other)
        for other, edit in edits.items()
        if other.start < span.start
    )
    names = defined_names(source, range(start, start + len(text.splitlines())))
    namespace.update({key: vars(module)[key] for key in names & vars(module).keys()})
    return edits != previous


def restore_listings() -> None:
    """Put every edited module back as it is on disk. The cells' text stays as it is."""
    for chapter in [name for name, edits in _edits.items() if edits]:
        slug = chapter.partition("/")[2]
        module = import_module(listing_module(slug))
        source = _original(slug)
        _reload(chapter, module, source, vars(sys.modules["__main__"]))
        del _edits[chapter]


def edited_sections(chapter: str) -> tuple[str, ...]:
    """Return the names of a chapter's edited definitions, such as "Ring.add"."""
    if not is_edited(chapter):
        return ()
    return changed_names(*versions(chapter)) or (listing_module(chapter),)


def versions(chapter: str) -> tuple[str, str]:
    """Return the source of a chapter's listing: the book's, and the one in use."""
    original = _original(chapter)
    return original, _apply(_edits.get(chapter, {}), original)


def is_edited(chapter: str) -> bool:
    """Return whether a chapter, given as ``part/chapter``, runs an edited listing."""
    return bool(_edits.get(chapter))


@contextmanager
def original_code(chapter: str) -> Iterator[None]:
    """Make imports find the book's version of a chapter, and afterwards the reader's.

    A lab uses this to compare the two, while the notebook's cells keep the edit.
    """
    if not is_edited(chapter):
        yield
        return
    edited = _swap(chapter, _unedited[chapter])
    try:
        yield
    finally:
        _unedited[chapter] = _swap(chapter, edited)


def _swap(chapter: str, modules: Mapping[str, ModuleType]) -> dict[str, ModuleType]:
    """Install other modules for a listing and its users, and return the old ones."""
    package = chapter.replace("/", ".")
    listing = listing_module(chapter.partition("/")[2])
    users: tuple[str, ...] = (
        f"{listing}.",
        f"lessons.{package}.study.",
        f"exercises.{package}.",
    )
    users += BUILT_ON_LISTING.get(chapter, ())
    names = [name for name in sys.modules if f"{name}.".startswith(users)]
    old = {name: sys.modules.pop(name) for name in names}
    for name in names:  # Otherwise "from parent import child" would find the old one.
        parent, _, child = name.rpartition(".")
        if parent in sys.modules:
            vars(sys.modules[parent]).pop(child, None)
    sys.modules.update(modules)
    for module in modules.values():
        _install(module)
    return old


def _original(slug: str) -> str:
    package, _, name = listing_module(slug).rpartition(".")
    folder = import_module(package).__path__[0]
    return Path(folder, f"{name}.py").read_text(encoding="utf8")


def _apply(edits: Mapping[range, str], source: str) -> str:
    """Replace sections of the source, last first so that line numbers stay valid."""
    lines = source.splitlines()
    for span in sorted(edits, key=lambda span: span.start, reverse=True):
        lines[span.start : span.stop] = edits[span].splitlines()
    return "\n".join(lines) + "\n"


def _reload(
    chapter: str, module: ModuleType, source: str, namespace: dict[str, Any]
) -> ModuleType:
    """Replace the module and its users, and update the notebook's references."""
    is_restored = source == _original(chapter) and is_edited(chapter)
    old = _swap(chapter, _unedited[chapter] if is_restored else {})
    try:
        if not is_restored:
            _execute(module.__name__, source)
        # Exercises are loaded by path, when they are next checked.
        new = {name: _import(name) for name in old if name.startswith("lessons.")}
    except BaseException:
        _swap(chapter, old)
        raise
    if not is_edited(chapter):
        _unedited[chapter] = old
    _rebind(namespace, [(old[name], new[name]) for name in new])
    return new[module.__name__]


def _import(name: str) -> ModuleType:
    """Import one of the listing's users, which a new edit may no longer suit."""
    try:
        return import_module(name)
    except Exception as error:
        raise UnusableEdit(error) from error


def _execute(name: str, source: str) -> None:
    """Create a module from source that tracebacks and ``inspect`` can display."""
    module = ModuleType(name)
    module.__file__ = f"{name.replace('.', '/')}.py{EDITED}"
    rebuilt.add(name)
    code = compile(source, module.__file__, "exec", dont_inherit=True)
    lines = source.splitlines(keepends=True)
    linecache.cache[module.__file__] = (len(source), None, lines, module.__file__)
    _install(module)
    exec(code, vars(module))
    check_awaits(module)


def _install(module: ModuleType) -> None:
    """Make ``import`` find this module."""
    sys.modules[module.__name__] = module
    parent, _, child = module.__name__.rpartition(".")
    if parent in sys.modules:
        setattr(sys.modules[parent], child, module)


def _rebind(
    namespace: dict[str, Any], replaced: list[tuple[ModuleType, ModuleType]]
) -> None:
    """Point the names that earlier cells imported at the new modules."""
    for name, value in list(namespace.items()):
        if name.startswith("__"):
            continue
        for old, new in replaced:
            if value is old:
                namespace[name] = new
            elif name in vars(old) and vars(old)[name] is value:
                if name in vars(new):
                    namespace[name] = vars(new)[name]
                    break
                namespace.pop(name, None)
