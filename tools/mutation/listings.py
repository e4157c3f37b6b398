"""Make three kinds of mistake in each function of a listing.

*Test my edit* must reject these mutants, unless they keep the chapter's guarantees.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Callable, Collection, Iterator
from copy import deepcopy
from functools import partial
from pathlib import Path
from textwrap import indent

from lessons.chapters import declaration
from lessons.classroom.edit_search import Search
from lessons.classroom.editing import run_listing, versions
from lessons.classroom.sections import Function, functions
from tools.mutation import runner
from tools.mutation.mutant import Change, Mutant

SECONDS = 15  # Several times the length of a search that finds nothing.
KINDS = ("omissions", "operands", "syncs")
SENDS = {"self.send", "self.reply", "self.broadcast", "self.call", "self.gather"}
SYNC = "self.disk.sync"
# The sync may be inside a helper, whose other effects must keep their place.
WITHOUT_SYNC = """
from unittest.mock import patch
with patch.object(self.disk, "sync", lambda: None):
    {}
"""


def omissions(function: Function) -> Iterator[tuple[str, str]]:
    """Empty a function, and drop each ``return``. Yield descriptions and code.

    A system that does nothing satisfies most safety properties.
    """
    match function.body[bool(ast.get_docstring(function)) :]:
        case [] | [ast.Pass() | ast.Raise() | ast.Expr(ast.Constant())]:
            return  # The function is a hook, or abstract.
        case [ast.Return()]:
            pass  # Dropping the return is the subtler mistake.
        case _:
            empty = type(function)(**{**vars(function), "body": [ast.Pass()]})
            yield "is empty", ast.unparse(empty)
    tree = ast.Module([function], [])
    returns = (node for node in ast.walk(function) if isinstance(node, ast.Return))
    for node in sorted(returns, key=lambda node: node.lineno):
        text = _quote(node)
        if node is function.body[-1] and text == "return None":
            continue
        name = f"drops `{text}`"
        new = ast.Expr(node.value) if node.value else ast.Pass()
        yield name, ast.unparse(Change(name, tree, node, new).apply())


def operands(function: Function) -> Iterator[tuple[str, str]]:
    """Drop each operand of ``and`` and ``or`` in the test of an ``if`` or ``while``."""
    tree = ast.Module([function], [])
    tests = (n.test for n in ast.walk(function) if isinstance(n, ast.If | ast.While))
    for test in sorted(tests, key=lambda node: node.lineno):
        for node in (n for n in ast.walk(test) if isinstance(n, ast.BoolOp)):
            for operand in node.values:
                rest = [value for value in node.values if value is not operand]
                new = ast.BoolOp(node.op, rest) if len(rest) > 1 else rest[0]
                name = f"drops `{_quote(operand)}`"
                yield name, ast.unparse(Change(name, tree, node, new).apply())


def syncs(function: Function, source: str) -> Iterator[tuple[str, str]]:
    """Postpone each sync until the function has sent its next message."""
    sending = _callers(SENDS, source)
    syncing = _callers({SYNC}, source)
    for statement, rest in _simple_statements(function.body, []):
        calls = _calls(statement)
        if not calls & syncing or any(
            isinstance(node, ast.Await) for node in ast.walk(statement)
        ):
            continue
        if calls & (sending - syncing):  # As in self.reply(self.save()).
            rest = [statement]
        if send := next((each for each in rest if _calls(each) & sending), None):
            unsynced = ast.parse(WITHOUT_SYNC.format(ast.unparse(statement)))
            # deepcopy takes an entry in its memo for a copy that it has already made.
            memo = {id(statement): unsynced}
            sync = ast.parse(f"{SYNC}()").body
            memo[id(send)] = ast.Module([deepcopy(send, dict(memo)), *sync], [])
            name = f"sends before `{_quote(statement)}`"
            yield name, ast.unparse(deepcopy(function, memo))


def _simple_statements(
    block: list[ast.stmt], after: list[ast.stmt]
) -> Iterator[tuple[ast.stmt, list[ast.stmt]]]:
    """Yield each expression or assignment, with the statements that run after it."""
    if block and isinstance(block[-1], ast.Return | ast.Raise):
        after = []
    for number, statement in enumerate(block, 1):
        rest = block[number:] + after
        if isinstance(statement, ast.Expr | ast.Assign | ast.AnnAssign):
            yield statement, rest
        clauses = getattr(statement, "handlers", []) + getattr(statement, "cases", [])
        for clause in (statement, *clauses):
            for part in ("body", "orelse", "finalbody"):
                yield from _simple_statements(getattr(clause, part, []), rest)


def _calls(tree: ast.AST) -> set[str]:
    return {ast.unparse(n.func) for n in ast.walk(tree) if isinstance(n, ast.Call)}


def _callers(names: set[str], source: str) -> set[str]:
    """Return ``names``, and the methods that call them, directly or indirectly."""
    methods = [(f"self.{f.name}", _calls(f)) for f in functions(source).values()]
    while more := {name for name, calls in methods if calls & names} - names:
        names = names | more
    return names


def _quote(node: ast.AST) -> str:
    return ast.unparse(node)[:40].strip()


def mutants(kind: str, chapter: str) -> Iterator[Mutant]:
    """Yield the mutants of a chapter's listing, if *Test my edit* covers it."""
    if not declaration(chapter, "checks.scenarios", "LISTING_SWEEPS"):
        return
    source, _ = versions(chapter)
    operators: dict[str, Callable[[Function], Iterator[tuple[str, str]]]] = {
        "omissions": omissions,
        "operands": operands,
        "syncs": partial(syncs, source=source),
    }
    seen: Counter[str] = Counter()
    for section, function in functions(source).items():
        for description, code in operators[kind](function):
            name = f"{section} {description}"
            seen[name] += 1
            name += f" ({seen[name]})" if seen[name] > 1 else ""
            # Without this line, the function itself would raise ForgottenReturn, and
            # we would learn nothing about the chapter's properties.
            text = indent(f"{code}\n    return", " " * function.col_offset)
            test = partial(first_problem, chapter, section, text)
            yield Mutant(name, source, test, SECONDS)


def first_problem(chapter: str, section: str, text: str) -> str | None:
    """Edit a listing, and name the first failure that keeps it from passing."""
    try:
        run_listing(f"{chapter} {section}", text, {})
    except Exception as error:  # The listing's own cell shows this.
        return f"refused: {type(error).__name__}"
    search = Search(chapter, 1, tell=lambda progress: None)
    search.run(stop_at_first=True)
    failures = (
        each for each in search.problems if each.sweep or each.outcome != "untested"
    )
    return next((f"{each.outcome}: {each.name}" for each in failures), None)


def results(
    kind: str, chapter: str, explained: Collection[str], record: Path
) -> dict[str, str | None]:
    """Return the failure of each mutant, or None if it survives or is ``explained``.

    Survivors are always tried again, because the checks may have been strengthened.
    """
    known = runner.load_record(record)
    caught = {name: each for name, each in known.items() if each["caught_by"]}
    runner.save_record(record, caught)
    every = list(mutants(kind, chapter))
    found = runner.results((m for m in every if m.name not in explained), record)
    return {mutant.name: found.get(mutant.name) for mutant in every}
