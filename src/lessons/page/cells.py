"""Run the cells of a page in a shared namespace."""

from __future__ import annotations

import ast
import builtins
import inspect
import io
import linecache
import sys
import tokenize
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from types import ModuleType
from typing import Any

from lessons.classroom.attempt import ON_EXAMPLE
from lessons.classroom.browser_limits import is_missing_server, missing_features
from lessons.classroom.editing import LOAD_EXTENSION, MAGIC, run_listing
from lessons.classroom.stopped import explain
from lessons.page.dependencies import Step, names_in, prerequisites
from lessons.page.errors import check_listing, place_of, problem_of
from lessons.page.figures import figures
from lessons.page.outputs import Output, Outputs, Printed

ProgressCallback = Callable[[dict[str, Any]], None]


class Cells:
    """The namespace in which a page's cells run.

    Creating an instance replaces ``sys.modules["__main__"]``, so that definitions
    belong to ``__main__`` as they do in a notebook.
    """

    def __init__(self) -> None:
        self.main = ModuleType("__main__")
        self.main.__dict__["__builtins__"] = builtins
        self._runs: Counter[int] = Counter()
        self._listings: dict[int, str] = {}
        self._done: set[Step] = set()
        self._bound_by: dict[str, int] = {}  # The cell that last bound each name.
        sys.modules["__main__"] = self.main

    async def run(
        self,
        source: str,
        number: int,
        on_progress: ProgressCallback = lambda update: None,
        above: Sequence[str] = (),
    ) -> list[Output]:
        """Run a cell.

        Args:
            source: The cell's code. Top-level ``await`` is allowed.
            number: The cell's number on the page, used in tracebacks.
            on_progress: Called periodically with ``{"printed": text}`` while the
                cell produces output, with ``{"needed": number}`` for other cells, and
                with ``{"example": claim}`` for each check of an exercise.
            above: The code of all earlier cells. Those that this cell needs run first,
                and their outputs are discarded.

        Returns:
            The outputs in nbformat form. Any exception, including KeyboardInterrupt,
            becomes an error output. After an edit, its "why" explains it, and the run
            so far may follow it.
        """
        outputs = Outputs(lambda printed: on_progress({"printed": printed}))
        listener = ON_EXAMPLE.set(lambda claim: on_progress({"example": claim}))
        with (
            redirect_stdout(Printed(outputs, "stdout")),
            redirect_stderr(Printed(outputs, "stderr")),
            quietly(),
        ):
            try:
                await self._prepare(Step(number, source), above, on_progress)
                self.main.__dict__["display"] = outputs.display
                value = await self._run_step(Step(number, source))
                outputs.display(*figures())
                if isinstance(value, BaseException) and is_missing_server(value):
                    raise value
                if value is not None and not is_silenced(source):
                    outputs.result(value)
            except BaseException as error:
                place = place_of(error, self._listings)
                problem = {**problem_of(error), "place": place}
                sentence, player = explain(error) or ("", None)
                outputs.problem({**problem, "why": sentence} if sentence else problem)
                if player:
                    outputs.display(player)
            finally:
                ON_EXAMPLE.reset(listener)
        return outputs.all

    async def _prepare(
        self, cell: Step, above: Sequence[str], on_progress: ProgressCallback
    ) -> None:
        """Run a cell's prerequisites, unless their results are all still in place."""
        steps = prerequisites(above, cell.source)
        if self._are_current(steps, cell):
            return
        self.main.__dict__["display"] = lambda *values, **options: None
        with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
            for index, step in enumerate(steps, 1):
                on_progress({"needed": step.number})
                try:
                    await self._run_step(step)
                except Exception as error:
                    # A chart that merely shares a variable must not block this cell.
                    later = [names_in(each.source) for each in (*steps[index:], cell)]
                    binds = names_in(step.source).binds
                    is_needed = any(binds & names.reads for names in later)
                    if is_needed or not missing_features(error):
                        raise
                figures()  # Closes them.
        on_progress({"needed": cell.number})

    def _are_current(self, steps: list[Step], cell: Step) -> bool:
        """Whether the steps have run, and no other cell has rebound a needed name."""
        expected = {
            name: step.number for step in steps for name in names_in(step.source).binds
        }
        return self._done.issuperset(steps) and all(
            self._bound_by.get(name) == expected[name]
            for step in (*steps, cell)
            for name in names_in(step.source).reads & expected.keys()
        )

    async def _run_step(self, step: Step) -> object:
        """Run a cell or a prerequisite, and record which results are now current."""
        number, source = step.number, step.source
        if source.startswith(MAGIC):
            self._listings[number] = source.partition("\n")[2]
        # Later cells may have used the values that this one replaces.
        self._done = {
            done for done in self._done if done.number < number or done.is_import
        }
        self._bound_by.update(dict.fromkeys(names_in(source).binds, number))
        value = await self._value(source, self._name(source, number))
        imports = names_in(source).imports.values()
        self._done.update([step], (Step(number, line) for line in imports))
        return value

    def _name(self, source: str, number: int) -> str:
        """Register the source under a file name, for tracebacks and ``inspect``."""
        self._runs[number] += 1
        again = f", run {self._runs[number]}" if self._runs[number] > 1 else ""
        name = f"cell {number}{again}"
        linecache.cache[name] = (
            len(source),
            None,
            source.splitlines(keepends=True),
            name,
        )
        return name

    async def _value(self, source: str, name: str) -> object:
        """Execute ``source``; return the value of a final expression."""
        first_line, _, rest = source.partition("\n")
        if first_line.startswith(MAGIC):
            check_listing(rest, name)
            if run_listing(first_line.removeprefix(MAGIC), rest, self.main.__dict__):
                self._done.clear()  # Even earlier cells have used the old code.
            return None
        if source.strip() == LOAD_EXTENSION:  # Only IPython has to load the magic.
            return None
        tree = ast.parse(source, name)
        last = tree.body[-1] if tree.body else None
        if not isinstance(last, ast.Expr):
            return await self._execute(tree, name) and None
        tree.body.pop()
        await self._execute(tree, name)
        return await self._execute(ast.Expression(last.value), name)

    async def _execute(self, tree: ast.Module | ast.Expression, name: str) -> object:
        mode = "exec" if isinstance(tree, ast.Module) else "eval"
        code = compile(
            tree, name, mode, flags=ast.PyCF_ALLOW_TOP_LEVEL_AWAIT, dont_inherit=True
        )
        value = eval(code, self.main.__dict__)
        return await value if code.co_flags & inspect.CO_COROUTINE else value


@contextmanager
def quietly() -> Iterator[None]:
    """Suppress errors from the garbage collection of unfinished coroutines.

    A simulation closes its tasks when it is freed. However, if it is part of a
    reference cycle, Python 3.14 may collect the tasks first, during an unrelated later
    cell.
    """
    previous_hook = sys.unraisablehook

    def hook(lost: sys.UnraisableHookArgs) -> None:
        if not (
            inspect.iscoroutine(lost.object)
            or "<coroutine object" in (lost.err_msg or "")
        ):
            previous_hook(lost)

    sys.unraisablehook = hook
    try:
        yield
    finally:
        sys.unraisablehook = previous_hook


def is_silenced(source: str) -> bool:
    """Whether the cell ends with a semicolon, which suppresses its result."""
    try:
        tokens = list(tokenize.generate_tokens(io.StringIO(source).readline))
    except (tokenize.TokenError, SyntaxError):
        return False
    words = [token.string for token in tokens if token.type not in NOT_CODE]
    return words[-1:] == [";"]


NOT_CODE = {
    tokenize.COMMENT,
    tokenize.NL,
    tokenize.NEWLINE,
    tokenize.ENDMARKER,
    tokenize.INDENT,
    tokenize.DEDENT,
}
