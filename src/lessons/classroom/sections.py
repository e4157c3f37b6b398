"""Select a run of lines of a module by the names that it defines."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

HEADER = "imports"  # Selects the module's docstring and its imports.
IMPORTS = ast.Import | ast.ImportFrom
Function = ast.FunctionDef | ast.AsyncFunctionDef


class Edit(NamedTuple):
    """Replaces the text ``old`` with ``new`` in a definition, such as "Ring.owner"."""

    definition: str
    old: str
    new: str

    def applied_to(self, source: str) -> str:
        """Return the text of a module with this edit.

        Raises:
            LookupError: The module has no such definition.
            ValueError: The definition does not contain ``old`` exactly once.
        """
        text = selected_text(source, self.definition)
        if text.count(self.old) != 1:
            raise ValueError(
                f"old is {self.old!r}: it must occur exactly once in {self.definition}"
            )
        span = select(source, self.definition)
        lines = source.splitlines()
        lines[span.start : span.stop] = [text.replace(self.old, self.new)]
        return "\n".join(lines) + "\n"


def select(source: str, selector: str) -> range:
    """Return the zero-based numbers of the lines that a selector covers.

    A definition includes its decorators and the comments above it.

    Args:
        source: The text of a module.
        selector: ``NAME``, or ``FIRST..LAST`` for everything from one name through
            another. A name is ``imports``, a top-level name, or ``Class.member``.
            ``Class.__doc__`` is the docstring of a class.

    Raises:
        LookupError: The module does not define one of the names.
        ValueError: ``FIRST`` starts after ``LAST``.
    """
    spans = _spans_by_name(source)
    first, _, last = selector.partition("..")
    last = last or first
    for name in (first, last):
        if name not in spans:
            raise LookupError(
                f"{name!r} is not defined; choose from {', '.join(spans)}"
            )
    if spans[first].start > spans[last].start:
        raise ValueError(f"{first} comes after {last}")
    return range(spans[first].start, spans[last].stop)


def selected_text(source: str, selector: str) -> str:
    """Return the lines that a selector covers. See :func:`select`."""
    span = select(source, selector)
    return "\n".join(source.splitlines()[span.start : span.stop])


def defined_names(source: str, span: range) -> set[str]:
    """Return the top-level names of the statements that overlap these lines."""
    names: set[str] = set()
    for statement in ast.parse(source).body:
        if statement.lineno <= span.stop and _end(statement) > span.start:
            names.update(names_bound_by(statement))
    return names


def every_name(source: str) -> set[str]:
    """Return the names of a module's classes, functions, fields and constants."""
    tree = ast.parse(source)
    own = [each for each in tree.body if not isinstance(each, IMPORTS)]
    names = {name for statement in own for name in names_bound_by(statement)}
    for node in ast.walk(tree):
        match node:
            case ast.ClassDef(body=body):
                names.update(*map(names_bound_by, body))
            case ast.Attribute(attr=name, ctx=ast.Store()):
                names.add(name)
    return names


def changed_names(before: str, after: str) -> tuple[str, ...]:
    """Return the innermost definitions that differ between two versions of a module."""
    old, new = (
        {name: selected_text(source, name) for name in _spans_by_name(source)}
        for source in (before, after)
    )
    changed = [name for name in old | new if old.get(name) != new.get(name)]
    classes = {name.rpartition(".")[0] for name in changed}
    return tuple(name for name in changed if name not in classes)


@lru_cache(maxsize=8)  # A chapter selects many sections of the same module.
def _spans_by_name(source: str) -> dict[str, range]:
    lines = source.splitlines()
    spans: dict[str, range] = {}
    for name, span in _named_spans(ast.parse(source).body, lines, prefix=""):
        # A name can cover several statements, such as a property and its setter.
        spans[name] = range(spans.get(name, span).start, span.stop)
    return spans


def _named_spans(
    body: Sequence[ast.stmt], lines: Sequence[str], prefix: str
) -> Iterator[tuple[str, range]]:
    for position, statement in enumerate(body):
        span = range(_start(statement, lines), _end(statement))
        if position == 0 and isinstance(statement, ast.Expr):
            yield (f"{prefix}__doc__" if prefix else HEADER), span
        elif isinstance(statement, IMPORTS):
            yield prefix + HEADER, span
        else:
            for name in names_bound_by(statement):
                yield prefix + name, span
        if isinstance(statement, ast.ClassDef):
            yield from _named_spans(statement.body, lines, f"{prefix}{statement.name}.")


def _start(statement: ast.stmt, lines: Sequence[str]) -> int:
    """Find the first line of a statement, counting decorators and comments."""
    decorators = getattr(statement, "decorator_list", [])
    start: int = min(node.lineno for node in [statement, *decorators]) - 1
    comment = " " * statement.col_offset + "#"
    for number in reversed(range(start)):
        if lines[number].startswith(comment):
            start = number
        elif lines[number].strip():
            break
    return start


def _end(statement: ast.stmt) -> int:
    return statement.end_lineno or statement.lineno


def names_bound_by(statement: ast.stmt) -> list[str]:
    """Return the names that a definition, an import or an assignment binds."""
    match statement:
        case ast.ClassDef() | ast.FunctionDef() | ast.AsyncFunctionDef():
            return [statement.name]
        case ast.Import() | ast.ImportFrom():
            return [
                alias.asname or alias.name.partition(".")[0]
                for alias in statement.names
            ]
        case ast.Assign() | ast.AnnAssign():
            return [
                node.id
                for node in ast.walk(statement)
                if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)
            ]
    return []


def functions(source: str) -> dict[str, Function]:
    """Return a module's functions and methods, by names such as "Ring.add"."""
    found = {}
    pending = [("", node) for node in ast.parse(source).body]
    for prefix, node in pending:
        if isinstance(node, ast.ClassDef):
            pending += [(f"{prefix}{node.name}.", each) for each in node.body]
        elif isinstance(node, Function):
            found[prefix + node.name] = node
    return found
