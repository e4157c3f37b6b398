"""Mutants of the exercises' solutions, which the exercises' checks should reject."""

from __future__ import annotations

import ast
import inspect
import sys
from collections.abc import Iterator
from functools import partial
from random import Random
from zlib import crc32

from lessons import classroom
from lessons.classroom.exercise import FIXED_SEED, Exercise, files, read
from tools.mutation.mutant import Change, Mutant, changes

MAX_MUTANTS = 10  # Of one exercise.
SECONDS = 5
SEARCH_SECONDS = 60  # For "Write it yourself".
COMPARISONS: dict[type[ast.cmpop], ast.cmpop] = {
    ast.Lt: ast.LtE(),
    ast.LtE: ast.Lt(),
    ast.Gt: ast.GtE(),
    ast.GtE: ast.Gt(),
    ast.Eq: ast.NotEq(),
    ast.NotEq: ast.Eq(),
    ast.In: ast.NotIn(),
    ast.NotIn: ast.In(),
    ast.Is: ast.IsNot(),
    ast.IsNot: ast.Is(),
}
ARITHMETIC: dict[type[ast.operator], ast.operator] = {
    ast.Add: ast.Sub(),
    ast.Sub: ast.Add(),
    ast.Mult: ast.Add(),
    ast.Div: ast.Mult(),
    ast.FloorDiv: ast.Mult(),
    ast.Mod: ast.FloorDiv(),
}
FUNCTIONS = {"min": "max", "max": "min", "any": "all", "all": "any"}


def mistakes(node: ast.AST) -> Iterator[ast.AST]:
    """Change an operator, or leave out a condition or a statement."""
    match node:
        case ast.Compare(left, operators, operands):
            for index, operator in enumerate(operators):
                changed = list(operators)
                changed[index] = COMPARISONS[type(operator)]
                yield ast.Compare(left, changed, operands)
        case ast.BinOp(left, sign, right) if type(sign) in ARITHMETIC:
            yield ast.BinOp(left, ARITHMETIC[type(sign)], right)
        case ast.BoolOp(connective, operands):
            for omitted in operands:
                rest = [each for each in operands if each is not omitted]
                yield ast.BoolOp(connective, rest) if len(rest) > 1 else rest[0]
        case ast.UnaryOp(ast.Not(), operand):
            yield operand
        case ast.Call(ast.Name(name), arguments, keywords) if name in FUNCTIONS:
            yield ast.Call(ast.Name(FUNCTIONS[name], ast.Load()), arguments, keywords)
        case (
            ast.Expr(ast.Call() | ast.Await())
            | ast.Assign([ast.Attribute() | ast.Subscript()])
            | ast.AugAssign()
            | ast.Delete()
        ):
            yield ast.Pass()


def mutants(chapter: str) -> Iterator[Mutant]:
    """Yield a fixed sample of the mutants of each of a chapter's exercises."""
    for path in files():
        if not path.parent.match(chapter):
            continue
        exercise = read(path)
        source = inspect.getsource(exercise.solution)
        version = path.read_text(encoding="utf-8") + source
        candidates = list(changes(ast.parse(source), mistakes))
        candidates.sort(key=lambda change: crc32(change.name.encode()))
        for change in candidates[:MAX_MUTANTS]:
            test = partial(failing_check, exercise, change)
            seconds = SEARCH_SECONDS if exercise.function else SECONDS
            yield Mutant(f"{path.stem}: {change.name}", version, test, seconds)


def failing_check(exercise: Exercise, change: Change) -> str | None:
    """Return the first check that rejects a changed solution whatever the seed."""
    # The checks may compare with the original, so it must stay in its module.
    names = dict(vars(sys.modules[exercise.solution.__module__]))
    exec(compile(change.apply(), "<mutant>", "exec"), names)
    attempt = names[exercise.solution.__name__]
    running = "creating the checks"
    try:
        for check in exercise.checks(attempt, Random(FIXED_SEED)):
            running = check.__name__
            check()
    except Exception:
        return running
    if exercise.function and not classroom.check(
        exercise.name, attempt, seed=FIXED_SEED
    ):
        return "the search"
    return None
