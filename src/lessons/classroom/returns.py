"""Make an edited function fail where it forgets ``return``, and not somewhere later."""

from __future__ import annotations

import ast
import re

from lessons.classroom.sections import Function, functions, names_bound_by
from lessons.node import LessonsError

#: Annotations under which a function may rely on returning None at its end.
MAY_BE_NONE = {"None", "Optional", "Any", "object", "bool", "TypeVar"}


class ForgottenReturn(LessonsError):
    """An edited function has ended without the result that it declares."""

    def __init__(self, function: str) -> None:
        super().__init__(f"{function} ends without a result, so it needs `return`")


def guard_returns(source: str, original: str, file: str) -> ast.Module:
    """Parse a listing, making changed functions raise if they end without a result."""
    tree = ast.parse(source, file)
    unchanged = set(map(ast.dump, functions(original).values()))
    aliases = {
        name: ast.unparse(statement.value)
        for statement in tree.body
        if isinstance(statement, ast.Assign | ast.AnnAssign) and statement.value
        for name in names_bound_by(statement)
    }
    for node in [each for each in ast.walk(tree) if isinstance(each, Function)]:
        if ast.dump(node) not in unchanged and _needs_result(node, aliases):
            _guard(node.body, node.name)
    return tree


def _needs_result(function: Function, aliases: dict[str, str]) -> bool:
    annotation = ast.unparse(function.returns) if function.returns else "None"
    nodes = list(ast.walk(function))
    if annotation == "None" or any(
        type(n) in (ast.Yield, ast.YieldFrom) for n in nodes
    ):
        return False
    words = re.findall(r"\w+", annotation)
    for word in words:
        words += set(re.findall(r"\w+", aliases.get(word, ""))) - set(words)
    if MAY_BE_NONE.isdisjoint(words):
        return True
    match function.body[-1]:
        case ast.Expr(value) if type(value) not in (ast.Call, ast.Await):
            return True  # Such an expression is of no use unless it is returned.
    return not any(isinstance(node, ast.Return) for node in nodes)


def _guard(body: list[ast.stmt], function: str) -> None:
    """Raise at the end of a block, as if on the line of its last statement."""
    last = body[-1]
    if isinstance(last, ast.If):
        for branch in filter(None, (last.body, last.orelse)):
            _guard(branch, function)
    guard = ast.parse(
        f"from {__name__} import ForgottenReturn; raise ForgottenReturn({function!r})"
    )
    for node in ast.walk(guard):
        ast.copy_location(node, last)
    body += guard.body
