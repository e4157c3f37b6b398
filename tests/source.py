"""Parse the project's source files, so that tests can check their structure."""

from __future__ import annotations

import ast
import gc
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
SRC = ROOT / "src"
Function = ast.FunctionDef | ast.AsyncFunctionDef
Definition = Function | ast.ClassDef


@dataclass(frozen=True)
class Import:
    """An import of a module from ``lessons``.

    Attributes:
        module: The dotted name of the imported module.
        line: The line number of the import statement.
        lazy: Whether the import is inside a function.
        typing: Whether the import is guarded by ``TYPE_CHECKING``.
    """

    module: str
    line: int
    lazy: bool
    typing: bool


@dataclass(frozen=True)
class Module:
    """A Python file of the project, with its dotted module name."""

    name: str
    path: Path

    @cached_property
    def tree(self) -> ast.Module:
        """The parsed file."""
        tree = ast.parse(self.path.read_text(encoding="utf8"))
        gc.freeze()  # Or the collector would rescan every cached tree many times.
        return tree

    @property
    def place(self) -> str:
        """The file's path relative to the repository, for error messages."""
        return str(self.path.relative_to(ROOT))

    def imports(self) -> Iterator[Import]:
        """Yield every import from ``lessons``, including those inside functions."""
        yield from _imports(self.tree, lazy=False, typing=False)

    def functions(self) -> Iterator[tuple[str, Function]]:
        """Yield every function and method with its dotted name."""
        for name, node in self.definitions():
            if not isinstance(node, ast.ClassDef):
                yield name, node

    def definitions(self) -> Iterator[tuple[str, Definition]]:
        """Yield every class, function and method that is not inside a function."""
        yield from _definitions(self.tree, "")


def modules(top: Path, prefix: str = "") -> list[Module]:
    """Return every module below a folder."""
    found = []
    for path in sorted(top.rglob("*.py")):
        parts = path.relative_to(top).with_suffix("").parts
        name = ".".join(
            part for part in (prefix, *parts) if part and part != "__init__"
        )
        found.append(Module(name, path))
    return found


@cache
def is_module(name: str) -> bool:
    """Return whether a dotted name refers to a module or package in ``src``."""
    path = SRC.joinpath(*name.split("."))
    return path.is_dir() or path.with_suffix(".py").is_file()


def _imports(node: ast.AST, lazy: bool, typing: bool) -> Iterator[Import]:
    if isinstance(node, ast.Import):
        for alias in node.names:
            if alias.name.split(".")[0] == "lessons":
                yield Import(alias.name, node.lineno, lazy, typing)
    elif (
        isinstance(node, ast.ImportFrom)
        and (node.module or "").split(".")[0] == "lessons"
    ):
        for alias in node.names:
            # "from lessons.viz import svg" imports the module lessons.viz.svg, not only
            # lessons.viz.
            inner = f"{node.module}.{alias.name}"
            yield Import(
                inner if is_module(inner) else str(node.module),
                node.lineno,
                lazy,
                typing,
            )
    lazy = lazy or isinstance(node, Function)
    if isinstance(node, ast.If) and "TYPE_CHECKING" in ast.unparse(node.test):
        typing = True
    for child in ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):  # An expression cannot contain an import.
            yield from _imports(child, lazy, typing)


def _definitions(node: ast.AST, prefix: str) -> Iterator[tuple[str, Definition]]:
    for child in ast.iter_child_nodes(node):
        if isinstance(child, Definition):
            yield prefix + child.name, child
            if isinstance(child, ast.ClassDef):
                yield from _definitions(child, f"{prefix}{child.name}.")
        elif isinstance(child, ast.If | ast.Try):
            yield from _definitions(child, prefix)
