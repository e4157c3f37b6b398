"""A method of a listing, which the reader writes again as a plain function."""

from __future__ import annotations

import ast
import dis
import inspect
import linecache
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from enum import Enum
from importlib import import_module
from itertools import pairwise
from operator import attrgetter
from textwrap import dedent
from types import FunctionType, ModuleType
from typing import Any
from zlib import crc32

from lessons.chapters import listing_module
from lessons.classroom.editing import substituted, versions
from lessons.classroom.excerpt import names_read, with_imports
from lessons.classroom.sections import IMPORTS, Edit, names_bound_by, selected_text
from lessons.node.awaits import check_awaits

Function = Callable[..., Any]
ANSWER = "your_function"  # The name by which the listing calls an attempt.


class ListingFunction:
    """The subject of a *Write it yourself*, whose file declares it as ``FUNCTION``.

    Args:
        chapter: The chapter, as ``part/chapter``.
        definition: The method, such as ``"Acceptor.on_accept"``.

    Raises:
        LookupError: The listing has no such method.
    """

    def __init__(self, chapter: str, definition: str) -> None:
        self.chapter = chapter
        self.definition = definition
        self._owner, _, self.name = definition.partition(".")
        self._module = listing_module(chapter)
        self._listing, _ = versions(chapter)
        self._text = selected_text(self._listing, definition)
        self._globals = dict(vars(import_module(self._module)))
        self.is_async = f"async def {self.name}(" in self._text

    def original(self) -> Function:
        """Return the book's version as a plain function."""
        return self._compiled(self._listing)

    def changed(self, old: str, new: str) -> Function:
        """Return the book's version with a mistake planted in it.

        Raises:
            ValueError: The method does not contain ``old`` exactly once.
        """
        return self._compiled(Edit(self.definition, old, new).applied_to(self._listing))

    def source(self) -> str:
        """Return the book's commented version, with the imports that it needs."""
        code = dedent(self._text)
        body = ast.parse(self._listing).body
        own = [each for each in body if not isinstance(each, IMPORTS)]
        names = ", ".join(sorted(name for each in own for name in names_bound_by(each)))
        available = f"from {self._module} import {names}\n{self._listing}"
        return with_imports(available, code, names_read(code))

    def class_with(self, attempt: Function) -> Any:
        """Return a subclass of the method's class that uses an attempt instead.

        Raises:
            ForgottenAwait: The attempt does not await an asynchronous method.
        """
        kind = type(self._owner, (self._globals[self._owner],), {self.name: attempt})
        check_awaits(kind)
        return kind

    @contextmanager
    def replaced_by(self, attempt: Function) -> Iterator[None]:
        """Make the book's listing call an attempt, and then put everything back."""
        edit = Edit(self.definition, self._text, self._forwarder(attempt))
        with (
            substituted(self.chapter, edit.applied_to(self._listing)) as module,
            self.adapted(attempt) as function,
        ):
            vars(module)[ANSWER] = function
            yield

    @contextmanager
    def adapted(self, attempt: Function) -> Iterator[Function]:
        """Let an attempt and its helpers see the version of the listing now in use.

        Each version has its own classes. With those that its cell has imported, an
        attempt would build messages that no other node recognises.
        """
        if isinstance(attempt, FunctionType) and attempt.__module__ == self._module:
            attempt = _copy(attempt, dict(attempt.__globals__))  # Spare that module.
        module = sys.modules[self._module]
        namespaces = [self._globals, getattr(attempt, "__globals__", {})]
        changes = [
            (names, name, old, new)
            for names in namespaces
            for name, old in names.items()
            if (new := _counterpart(old, module)) is not old
        ]
        try:
            for names, name, _, new in changes:
                names[name] = new
            yield attempt
        finally:
            for names, name, old, _ in changes:
                names[name] = old

    def _forwarder(self, attempt: Function) -> str:
        """Return a version of the method that only calls the attempt."""
        (tree,) = ast.parse(dedent(self._text)).body
        assert isinstance(tree, ast.FunctionDef | ast.AsyncFunctionDef)
        header = self._text.splitlines()[: tree.body[0].lineno - 1]
        arguments = ", ".join(each.arg for each in tree.args.args)
        call = f"{'await ' * self.is_async}{ANSWER}({arguments})"
        # These annotations let name_conflicts see the fields of both versions.
        fields = _fields_set_by(attempt) | _fields_set_by(self.original())
        body = [f"self.{name}: object" for name in sorted(fields)]
        # Otherwise the method reaches its end, where a forgotten return is noticed.
        body += [f"if (result := {call}) is not None:", "    return result"]
        return "\n".join([*header, *(f"        {line}" for line in body)])

    def _compiled(self, listing: str) -> Function:
        code = dedent(selected_text(listing, self.definition)) + "\n"
        file = f"{self.definition}, version {crc32(code.encode())}"
        linecache.cache[file] = (len(code), None, code.splitlines(keepends=True), file)
        defined: dict[str, Function] = {}
        exec(compile(code, file, "exec"), self._globals, defined)
        return defined[self.name]


def _fields_set_by(function: Function) -> set[str]:
    """Return the attributes that a function assigns on its first argument."""
    if not isinstance(function, FunctionType):
        return set()
    first = function.__code__.co_varnames[:1]
    return {
        store.argval
        for load, store in pairwise(dis.get_instructions(function))
        # One instruction may load two variables, as in "value, self".
        if store.opname == "STORE_ATTR" and load.argrepr.split(", ")[-1] in first
    }


def _counterpart(value: object, module: ModuleType) -> object:
    """Return a listing's own version of a definition, or any other value as it is."""
    if inspect.ismodule(value):
        return module if value.__name__ == module.__name__ else value
    if isinstance(value, Enum):
        return getattr(_counterpart(type(value), module), str(value.name), value)
    if isinstance(value, type | FunctionType) and value.__module__ == module.__name__:
        try:
            return attrgetter(value.__qualname__)(module)
        except AttributeError:  # The reader has added it to the listing.
            return value
    return value


def _copy(function: FunctionType, names: dict[str, Any]) -> FunctionType:
    copy = FunctionType(
        function.__code__, names, None, function.__defaults__, function.__closure__
    )
    copy.__kwdefaults__ = function.__kwdefaults__
    return copy
