"""Empty each function of a listing, and drop each ``return``.

A system that does nothing satisfies most safety properties. *Test my edit* must still
reject these mutants, unless the chapter's guarantees do not depend on the omitted code.
"""

from __future__ import annotations

import ast
from collections import Counter
from collections.abc import Collection, Iterator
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


def omissions(function: Function) -> Iterator[tuple[str, str]]:
    """Yield a description of each omission, and the function's code with it."""
    match function.body[bool(ast.get_docstring(function)) :]:
        case [] | [ast.Pass() | ast.Raise() | ast.Expr(ast.Constant())]:
            return  # The function is a hook, or abstract.
        case [ast.Return()]:
            pass  # Dropping the return is the subtler mistake.
        case _:
            empty = type(function)(**{**vars(function), "body": [ast.Pass()]})
            yield "is empty", ast.unparse(empty)
    tree = ast.Module([function], [])
    seen: Counter[str] = Counter()
    returns = (node for node in ast.walk(function) if isinstance(node, ast.Return))
    for node in sorted(returns, key=lambda node: node.lineno):
        text = ast.unparse(node)[:40].strip()
        if node is function.body[-1] and text == "return None":
            continue
        seen[text] += 1
        name = f"drops `{text}`" + (f" ({seen[text]})" if seen[text] > 1 else "")
        new = ast.Expr(node.value) if node.value else ast.Pass()
        yield name, ast.unparse(Change(name, tree, node, new).apply())


def mutants(chapter: str) -> Iterator[Mutant]:
    """Yield the mutants of a chapter's listing, if *Test my edit* covers it."""
    if not declaration(chapter, "checks.scenarios", "LISTING_SWEEPS"):
        return
    source, _ = versions(chapter)
    for section, function in functions(source).items():
        for description, code in omissions(function):
            # Without this line, the function itself would raise ForgottenReturn, and
            # we would learn nothing about the chapter's properties.
            text = indent(f"{code}\n    return", " " * function.col_offset)
            test = partial(first_problem, chapter, section, text)
            yield Mutant(f"{section} {description}", source, test, SECONDS)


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
    chapter: str, explained: Collection[str], record: Path
) -> dict[str, str | None]:
    """Return the failure of each mutant, or None if it survives or is ``explained``.

    Survivors are always tried again, because the checks may have been strengthened.
    """
    known = runner.load_record(record)
    caught = {name: each for name, each in known.items() if each["caught_by"]}
    runner.save_record(record, caught)
    every = list(mutants(chapter))
    found = runner.results((m for m in every if m.name not in explained), record)
    return {mutant.name: found.get(mutant.name) for mutant in every}
