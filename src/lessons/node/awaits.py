"""Find a forgotten ``await`` in a reader's code, before that code runs.

A run cannot always reveal this mistake: ``self.sleep(1)`` alone does nothing, and a
loop around it never returns to the simulator. We therefore read the source. A call is
reported only if its function is known to be asynchronous and nothing can run the
result. The simulator explains the errors that other stray coroutines cause.
"""

from __future__ import annotations

import ast
import inspect
import linecache
from collections import Counter
from collections.abc import Iterator
from functools import lru_cache
from types import CoroutineType, FunctionType, ModuleType

from lessons.node.errors import ForgottenAwait

Definition = ast.FunctionDef | ast.AsyncFunctionDef
AWAITABLE = inspect.CO_COROUTINE | inspect.CO_ITERABLE_COROUTINE
#: Syntax that looks inside a value, and syntax that only tests it.
READS = ast.Attribute | ast.Subscript | ast.BinOp | ast.For | ast.Starred | ast.Match
TESTS = ast.If | ast.While | ast.Assert | ast.Compare | ast.UnaryOp
#: Calls that never run a coroutine which is passed to them.
NEED_VALUES = {"isinstance", "len", "print", "self.note", "self.reply", "self.send"}


def check_awaits(code: object) -> None:
    """Check the functions of a module or class, or one function.

    Other objects, and functions whose source is not available, are ignored.

    Raises:
        ForgottenAwait: A call of an ``async`` function would never run.
    """
    for function in _functions(code):
        for call in function.parents:
            if isinstance(call, ast.Call) and function.never_runs(call):
                name = ast.unparse(call.func)
                text = linecache.getline(function.file, call.lineno)
                raise ForgottenAwait(
                    f"{name}(...) is asynchronous, so this call alone does nothing. "
                    "Did you forget `await`? Await it in an `async def`, or pass it "
                    "to the node's `spawn`",
                    (function.file, call.lineno, call.col_offset + 1, text),
                )


def _functions(code: object, owner: type | None = None) -> Iterator[_Function]:
    if isinstance(code, ModuleType):
        for member in vars(code).values():
            if getattr(member, "__module__", None) == code.__name__:
                yield from _functions(member)
    elif isinstance(code, type) and owner is None:
        for member in vars(code).values():
            yield from _functions(member, code)
    elif isinstance(code, FunctionType):
        function = inspect.unwrap(code)
        if isinstance(function, FunctionType):
            file = function.__code__.co_filename
            linecache.checkcache(file)
            definitions = _definitions("".join(linecache.getlines(file)))
            if tree := definitions.get(function.__code__.co_firstlineno):
                yield _Function(function, tree, owner)


@lru_cache(maxsize=8)
def _definitions(source: str) -> dict[int, Definition]:
    """Return a file's functions by their first lines, which include decorators."""
    try:
        tree = ast.parse(source)
    except SyntaxError:  # A cell with IPython's own syntax.
        return {}
    return {
        min([node.lineno, *(each.lineno for each in node.decorator_list)]): node
        for node in ast.walk(tree)
        if isinstance(node, Definition)
    }


def _attribute(owner: object, name: str) -> object:
    """Return the class of a field that is set on starting, or else a member."""
    for base in owner.__mro__ if isinstance(owner, type) else ():
        for method in map(vars(base).get, ("start", "__init__")):
            if isinstance(method, FunctionType) and name in method.__code__.co_names:
                for function in _functions(method):
                    if value := function.assigned.get(f"self.{name}"):
                        return function.resolve(value)
    return inspect.getattr_static(owner, name, None)


class _Function:
    """The syntax tree of a function, and what its names are known to refer to."""

    def __init__(
        self, function: FunctionType, tree: Definition, owner: type | None
    ) -> None:
        self.file = function.__code__.co_filename
        self.globals = function.__globals__
        self.owner = owner
        self.parents = {
            child: node
            for node in ast.walk(tree)
            for child in ast.iter_child_nodes(node)
        }
        self.bindings = Counter(function.__code__.co_freevars)
        self.assigned: dict[str, ast.expr | None] = {}
        for node in self.parents:
            match node:
                case ast.arg(name, annotation):
                    self.bindings[name] += 1
                    self.assigned[name] = annotation
                case ast.Name(name, ast.Store()) | ast.FunctionDef(name):
                    self.bindings[name] += 1
                case ast.Assign([target], value):
                    self.assigned[ast.unparse(target)] = value

    def never_runs(self, call: ast.Call) -> bool:
        """Whether a call creates a coroutine that nothing can run."""
        callee = self.resolve(call.func)
        return (
            isinstance(callee, FunctionType)
            and bool(callee.__code__.co_flags & AWAITABLE)
            and self._is_lost(call)
        )

    def resolve(self, node: ast.expr | None) -> object:
        """Return an expression's value, or its class, or None if that is unknown."""
        match node:
            case ast.Name(name) if not self.bindings[name]:
                return self.globals.get(name)
            case ast.Name("self") if self.bindings["self"] == 1:
                return self.owner
            case ast.Name(name) if self.bindings[name] == 1:
                value = self.assigned.pop(name, None)  # It may refer to itself.
                found = self.resolve(value)
                self.assigned[name] = value
                return found
            case ast.Attribute(ast.Call(ast.Name("super"), []), name) if self.owner:
                bases = map(vars, self.owner.__mro__[1:])
                return next((base[name] for base in bases if name in base), None)
            case ast.Attribute(value, name):
                return _attribute(self.resolve(value), name)
            case ast.Call(callee) if isinstance(kind := self.resolve(callee), type):
                return kind
        return None

    def _is_lost(self, node: ast.AST) -> bool:
        """Whether an expression's value is discarded, or used only as data."""
        match parent := self.parents[node]:
            case ast.Expr() | ast.FormattedValue() | ast.Assign([ast.Tuple()]):
                return True
            case ast.BoolOp() | ast.IfExp():
                return self._is_lost(parent)
            case ast.Attribute(attr=name):
                return not hasattr(CoroutineType, name)
            case ast.Call(callee):
                return ast.unparse(callee) in NEED_VALUES
            case ast.Subscript(value):
                return node is value
            case ast.Return():  # The caller of a plain function may await its result.
                return isinstance(self._scope(node), ast.AsyncFunctionDef)
            case ast.Assign([ast.Name(name)]) | ast.AnnAssign(ast.Name(name)):
                return isinstance(node, ast.Call) and self._is_variable_lost(name)
        return isinstance(parent, READS | TESTS | ast.AugAssign | ast.comprehension)

    def _is_variable_lost(self, name: str) -> bool:
        uses = []
        for node in self.parents:
            match node:
                case ast.Global(names) | ast.Nonlocal(names) if name in names:
                    return False
                case ast.Name(used, ast.Load()) if used == name:
                    uses.append(node)
        lost = [self.parents[use] for use in uses if self._is_lost(use)]
        if self.bindings[name] == 1 and any(isinstance(use, READS) for use in lost):
            return True
        return len(lost) == len(uses)

    def _scope(self, node: ast.AST) -> ast.AST:
        while not isinstance(node, Definition):
            node = self.parents[node]
        return node
