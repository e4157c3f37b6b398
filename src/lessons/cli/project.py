"""The commands that start a project, check its stages and run it."""

import csv
import os
import re
import signal
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, chdir, contextmanager, suppress
from glob import glob
from importlib import import_module
from math import isnan
from pathlib import Path
from types import ModuleType
from typing import Annotated

from typer import Argument, BadParameter, Option, Typer

from lessons.cli import main
from lessons.cli.console import Exit, UsageError, echo, usage_errors, with_exit_code
from lessons.net.cluster_dir import check_platform
from lessons.node import LessonsError
from lessons.node.plain_data import counted
from lessons.projects.folder import FAILURE_PAGE, RUN_PAGE, SOLUTION, Folder
from lessons.projects.grading import PASSED, Limits, Result, feedback_pages, grade_all
from lessons.projects.progress import QuietRun
from lessons.projects.project import NAMES, Project, ProjectError, find
from lessons.projects.report import page, passing_page, report
from lessons.projects.runner import (
    Failure,
    broken_rule,
    explained,
    failing_trial,
    first_failure,
    quiet_run,
    stage_failure,
)
from lessons.projects.running.prompt import Prompt
from lessons.projects.script import Loss

project = Typer(help="Build a system yourself, in checked stages.")

NBGRADER_FOLDER = "submitted"  # It has a folder STUDENT/ASSIGNMENT for each submission.
# A spreadsheet may also start a new cell after a semicolon or a tab.
FORMULA_START = re.compile(r"(^|[;\t])(?=\s*[-+=@])")
ENDINGS = [signal.SIGINT]
if sys.platform != "win32":
    ENDINGS += [signal.SIGTERM, signal.SIGHUP]

Seeds = Annotated[
    int | None,
    Option(min=1, help="The number of runs; by default the stage's, or 1 with --seed."),
]
Lose = Annotated[
    tuple[str, str, str, int] | None,
    Option(metavar="CLASS FROM TO N", help="With --rule, lose the Nth such message."),
]


def _number(value: float) -> float:
    if isnan(value):  # It passes every test of a range.
        raise BadParameter("nan is not a number.")
    return value


@project.command()
@with_exit_code
def start(
    name: Annotated[str, Argument(help=f"One of: {', '.join(NAMES)}.")],
    path: Annotated[
        Path | None, Argument(help="The new folder; by default the project's name.")
    ] = None,
) -> Exit:
    """Create a folder with a specification and a skeleton."""
    with usage_errors(ProjectError, OSError):
        folder = Folder.create(name, path or Path(name))
    echo(f"{folder.project.title}\n")
    for number, stage in enumerate(folder.project.stages, start=1):
        echo(f"  Stage {number}: {stage.title}")
    echo(
        f"\nRead {folder.path / 'README.md'} and edit {folder.path / SOLUTION}.\n"
        "Run `lessons project check` in that folder to test the next stage."
    )
    return Exit.OK


@project.command()
@with_exit_code
def check(
    path: Annotated[Path, Argument(help="The project's folder.")] = Path(),
    stage: Annotated[int | None, Option(min=1, help="Check this stage.")] = None,
    every: Annotated[bool, Option("--all", help="Check all stages.")] = False,
    seed: Annotated[int | None, Option(min=0, help="The first seed.")] = None,
    seeds: Seeds = None,
    rule: Annotated[str | None, Option(help="Run only this rule's script.")] = None,
    lose: Lose = None,
    sequence: Annotated[int | None, Option(min=0, help="Run one sequence.")] = None,
    minimise: Annotated[
        bool, Option("--shrink/--no-shrink", help="Minimise the failing run.")
    ] = True,
    watch: Annotated[bool, Option("--watch", help="Replay a passing run.")] = False,
) -> Exit:
    """Test the next stage, and explain the first failure.

    This runs the code in the folder with your permissions.
    """
    if rule is not None and (stage or every or seeds or seed is not None):
        raise UsageError("Use --rule without --stage, --all, --seed and --seeds.")
    if sequence is not None and (not stage or seeds or seed is not None):
        raise UsageError("Use --sequence with --stage, and without --seed and --seeds.")
    if lose and rule is None:
        raise UsageError("Use --lose with --rule.")
    if watch and (rule is not None or sequence is not None):
        raise UsageError("--watch shows a random run. Omit --rule and --sequence.")
    with usage_errors(ProjectError):
        folder = Folder.open(path)
        numbers = _selected_stages(folder, stage, every)
        solution = folder.load_solution()
    with usage_errors(OSError):
        if rule is not None:
            loss = Loss(*lose) if lose else None
            return _check_rule(folder, solution, rule, loss, minimise)
        (path / FAILURE_PAGE).unlink(missing_ok=True)
        if sequence is not None:
            return _check_sequence(folder, solution, numbers[0], sequence, minimise)
        for number in numbers:
            if not _check_stage(folder, solution, number, seed, seeds, minimise):
                return Exit.FAILED
        if watch:
            html = passing_page(folder.project, numbers[-1], solution, seed or 0)
            (path / RUN_PAGE).write_text(html, encoding="utf-8")
            echo(f"Watch: {(path / RUN_PAGE).resolve().as_uri()}")
    echo(_next_step(folder, len(numbers)))
    return Exit.OK


def _next_step(folder: Folder, checked: int) -> str:
    stages = folder.project.stages
    if folder.passed < len(stages):
        return f"Next is stage {folder.passed + 1}: {stages[folder.passed].title}."
    verdict = "All stages passed."
    if checked < len(stages):
        verdict = "Run `lessons project check --all` to test all stages again."
    return (
        f"{verdict}\nNow start your system with `lessons project run`, and try to "
        'break it. See "Run it" in README.md.'
    )


def _selected_stages(folder: Folder, stage: int | None, every: bool) -> range:
    count = len(folder.project.stages)
    if stage is None:
        if every or folder.passed == count:
            return range(1, count + 1)
        stage = folder.passed + 1
    if every:
        raise UsageError("Use either --stage or --all.")
    if stage > count:
        raise UsageError(f"There is no stage {stage}: this project has {count}.")
    return range(stage, stage + 1)


def _check_rule(
    folder: Folder, solution: ModuleType, name: str, loss: Loss | None, minimise: bool
) -> Exit:
    """Run one script or situation once, and print the result."""
    rules = {
        rule.__name__: (number, rule)
        for number, stage in enumerate(folder.project.stages, start=1)
        for rule in (*stage.rules, *stage.situations)
    }
    if name not in rules:
        raise UsageError(f"{name} has no script. These rules do: {', '.join(rules)}.")
    number, rule = rules[name]
    is_situation = rule in folder.project.stages[number - 1].situations
    if loss and not (is_situation and folder.project.stages[number - 1].losses):
        raise UsageError(f"No message can be lost in {name}. Omit --lose.")
    (folder.path / FAILURE_PAGE).unlink(missing_ok=True)
    echo(folder.project.heading(number))
    if is_situation:
        script, failure = quiet_run(folder.project, QuietRun(rule, loss), solution)
        if loss and not script.lost:
            raise UsageError("This run has no such message to lose. Omit --lose.")
    else:
        failure = broken_rule(folder.project, [rule], solution)
    if failure:
        _fail(folder, solution, failure, number, minimise)
        return Exit.FAILED
    echo(f"Passed {name}.")
    return Exit.OK


def _check_sequence(
    folder: Folder, solution: ModuleType, number: int, sequence: int, minimise: bool
) -> Exit:
    """Run one of a stage's generated sequences, and print the result."""
    trials = folder.project.trials(number)
    if sequence >= len(trials):
        raise UsageError(f"Stage {number} has {len(trials)} sequences, counted from 0.")
    echo(folder.project.heading(number))
    if failure := failing_trial([trials[sequence]], solution):
        _fail(folder, solution, failure, number, minimise)
        return Exit.FAILED
    echo(f"Passed sequence {sequence}.")
    return Exit.OK


def _check_stage(
    folder: Folder,
    solution: ModuleType,
    number: int,
    seed: int | None,
    seeds: int | None,
    minimise: bool,
) -> bool:
    """Run one stage, print the result and update the student's progress."""
    project = folder.project
    stage = project.stages[number - 1]
    is_repetition = seed is not None and seeds is None
    first = seed or 0
    runs = range(first, first + (1 if is_repetition else seeds or stage.seeds))
    echo(project.heading(number))
    counts = {"random run": len(runs)}
    if is_repetition:
        failure = first_failure(stage, solution, runs)
    else:
        failure = stage_failure(project, number, solution, runs)
        sequences = len(project.trials(number))
        counts = {
            "script": len(stage.rules),
            "sequence": sequences,
            "situation": len(stage.situations),
            **counts,
        }
    if failure:
        _fail(folder, solution, failure, number, minimise)
        return False
    echo(f"Passed {', '.join(counted(n, kind) for kind, n in counts.items() if n)}.")
    is_complete = runs.start == 0 and len(runs) >= stage.seeds
    if is_complete and folder.passed == number - 1:
        folder.passed = number
        folder.save()
    elif folder.passed == number - 1:
        echo("To complete this stage, check it without --seed and --seeds.")
    return True


def _fail(
    folder: Folder, solution: ModuleType, failure: Failure, number: int, minimise: bool
) -> None:
    """Record that a stage has failed, and report the run."""
    echo("FAILED\n")
    folder.passed = min(folder.passed, number - 1)
    folder.save()
    small = explained(folder.project, failure, solution, minimise)
    echo(report(small, number))
    for warning in folder.shared.warnings():
        echo(f"Warning:   {warning}")
    html = page(small, folder.project, number)
    if html is not None:
        path = folder.path / FAILURE_PAGE
        path.write_text(html, encoding="utf-8")
        before = len(failure.trace or ())
        after = len(small.trace or ())
        events = counted(after, "event")
        reduced = f", shrunk from {before:,}" if after < before else ""
        echo(f"Watch:     {path.resolve().as_uri()} ({events}{reduced})")
    elif small.trace:
        echo(f"Watch:     This run is too long to play ({len(small.trace):,} events).")


@contextmanager
def _interrupted_by(endings: Sequence[int], resources: ExitStack) -> Iterator[None]:
    """Treat these signals as Ctrl-C, and ignore them while closing ``resources``."""
    with resources:
        for number in endings:
            previous = signal.signal(number, signal.default_int_handler)
            resources.callback(signal.signal, number, previous)
        try:
            yield
        finally:
            for number in endings:  # A second Ctrl-C must not leave processes behind.
                signal.signal(number, signal.SIG_IGN)


@project.command()
@with_exit_code
def run(
    path: Annotated[Path, Argument(help="The project's folder.")] = Path(),
    fresh: Annotated[
        bool, Option("--fresh", help="Discard the data of earlier runs.")
    ] = False,
    timeout: Annotated[
        float,
        Option(
            min=1, max=3600, callback=_number, help="Seconds to wait for an answer."
        ),
    ] = 5,
) -> Exit:
    """Start your solution as real processes, and use it from a prompt.

    This runs the code in the folder with your permissions.
    """
    with usage_errors(LessonsError):
        check_platform("Here, `lessons project check --watch` plays a simulated run.")
        folder = Folder.open(path.resolve())
        if fresh:
            folder.load_solution()  # The data stays if the solution cannot be loaded.
    live = import_module(f"lessons.projects.{folder.name}.live")
    prompt: Prompt = live.PROMPT(folder, timeout, main)
    with (
        chdir(folder.path),
        suppress(KeyboardInterrupt),
        _interrupted_by(ENDINGS, prompt.resources),
    ):
        with usage_errors(LessonsError, OSError):
            prompt.claim_data(fresh)
            prompt.open()
        prompt.cmdloop("Type help to list the words, and quit to stop.")
    return Exit.OK


@project.command()
@with_exit_code
def grade(
    submissions: Annotated[
        list[Path], Argument(readable=False, help="The students' folders.")
    ],
    table: Annotated[
        Path, Option("--csv", dir_okay=False, help="The new file for the points.")
    ],
    name: Annotated[
        str | None, Option("--project", help="By default, that of most submissions.")
    ] = None,
    stages: Annotated[str, Option(help="Those that are due, such as 1-3 or 4,5.")] = "",
    points: Annotated[
        str, Option(help="Each stage's points, such as 2,3,5; by default 1 each.")
    ] = "",
    seed: Annotated[int, Option(min=0, help="The first secret seed.")] = 0,
    timeout: Annotated[
        float,
        Option(callback=_number, min=1, max=86_400, help="Processor seconds a stage."),
    ] = 300,
    memory: Annotated[int, Option(min=256, help="Megabytes, on Linux.")] = 2048,
    jobs: Annotated[int | None, Option(min=1, help="By default, all cores.")] = None,
) -> Exit:
    """Give points for each stage, and write a feedback page for each student.

    This runs the code in the folders with your permissions.
    """
    submissions = [each for path in submissions for each in _expanded(path)]
    homes = _student_folders(submissions)
    students = [home.name.encode(errors="backslashreplace").decode() for home in homes]
    if len(set(students)) < len(students):
        raise UsageError("Two folders have the same name. Name each after its student.")
    name = name or _usual_project(submissions)
    with usage_errors(ProjectError):
        worth = _stage_points(points, _due_stages(stages, len(find(name).stages)))
    if table.exists():
        raise UsageError(f"{table} already exists. Delete it to grade again.")
    limits = Limits(timeout, memory)
    folders = [  # A student's whole folder may be a link, which is then left out.
        Folder(home if os.path.islink(home) else path, name)
        for home, path in zip(homes, submissions, strict=True)
    ]
    graded = grade_all(folders, list(worth), seed, limits, jobs)
    # Under nohup, grading goes on after its terminal has closed.
    endings = [each for each in ENDINGS if signal.getsignal(each) != signal.SIG_IGN]
    resources = ExitStack()
    with usage_errors(OSError), _interrupted_by(endings, resources):
        resources.callback(graded.close)
        _write_grades(find(name), students, graded, worth, table)
    return Exit.OK


def _expanded(path: Path) -> list[Path]:
    """Expand the wildcards ``*`` and ``?``, which Windows' shells leave as they are."""
    if os.path.lexists(path) or not {"*", "?"}.intersection(str(path)):
        return [path]
    pattern = str(path).replace("[", "[[]")  # A bracket is part of a name.
    if matches := glob(pattern):
        return sorted(map(Path, matches))
    raise UsageError(f"No folder matches {path}.")


def _student_folders(submissions: list[Path]) -> list[Path]:
    """Return each submission, or the folder above it that has its student's name."""
    for path in submissions:
        with usage_errors(OSError), suppress(PermissionError):
            path.lstat()
    paths = [Path(os.path.abspath(path)) for path in submissions]
    owners = [path.parent for path in paths]
    is_collected = {owner.parent.name for owner in owners} == {NBGRADER_FOLDER}
    if is_collected and len(set(owners)) == len(owners):
        paths = owners
    while len(set(paths)) > 1 and len({path.name for path in paths}) == 1:
        paths = [path.parent for path in paths]
    return paths


def _write_grades(
    project: Project,
    students: list[str],
    graded: Iterable[dict[int, Result]],
    worth: dict[int, int],
    table: Path,
) -> None:
    """Write each student's row and feedback as soon as the results arrive."""
    pages = table.with_name(f"{table.stem}-feedback")
    flagged = []
    unwritten = []
    with table.open("w", encoding="utf-8", newline="") as file:
        pages.mkdir(exist_ok=True)
        rows = csv.writer(file)
        rows.writerow(["student", "total", *(f"stage {n}" for n in worth), "review"])
        for done, (student, results) in enumerate(zip(students, graded, strict=True)):
            echo(f"[{done + 1}/{len(students)}] {student}")
            earned = _points(results, worth)
            feedback = feedback_pages(project, student, results, earned)
            for filename, html in feedback.items():
                try:
                    (pages / filename).write_text(html, "utf-8", "backslashreplace")
                except OSError as error:  # The folder's name may be too long.
                    unwritten.append(f"Could not write {filename}: {error.strerror}.")
            review = "; ".join(
                f"stage {n}: {each.review}"
                for n, each in results.items()
                if each.review
            )
            if review:
                flagged.append(f"  {student}: {review}")
            # After an apostrophe, a spreadsheet reads the cell as text.
            cell = FORMULA_START.sub(r"\1'", student)
            rows.writerow([cell, sum(earned.values()), *earned.values(), review])
            file.flush()
    echo("\n".join([f"Wrote {table}, and the feedback in {pages}.", *unwritten]))
    if flagged:
        echo("Correct work could also fail like this. Read these before you give a 0:")
        echo("\n".join(flagged))


def _points(results: dict[int, Result], worth: dict[int, int]) -> dict[int, int]:
    """Print the outcome of each stage, and return the points that it earns."""
    earned = {}
    for number, result in results.items():
        echo(f"  Stage {number}: {result.outcome}")
        earned[number] = worth[number] if result.outcome == PASSED else 0
    return earned


def _usual_project(submissions: list[Path]) -> str:
    names: Counter[str] = Counter()
    for path in submissions:
        with suppress(ProjectError):
            names[Folder.open(path).name] += 1
    for name, count in names.items():
        if count > names.total() / 2:
            return name
    raise UsageError("The folders do not say which project this is. Use --project.")


def _due_stages(text: str, count: int) -> list[int]:
    known = [str(number) for number in range(1, count + 1)]
    due: list[int] = []
    for part in (text or f"1-{count}").split(","):
        ends = [each.strip() for each in part.split("-", 1)]
        is_known = all(each in known for each in ends)
        if not is_known or not max(due, default=0) < int(ends[0]) <= int(ends[-1]):
            raise UsageError(
                f"--stages needs increasing numbers up to {count}, as in 1-3 or 4,5."
            )
        due += range(int(ends[0]), int(ends[-1]) + 1)
    return due


def _stage_points(text: str, due: list[int]) -> dict[int, int]:
    given = text.split(",") if text else ["1"] * len(due)
    if len(given) != len(due) or not all(each.strip().isdecimal() for each in given):
        needed = counted(len(due), "whole number")
        raise UsageError(f"--points needs {needed}, separated by commas.")
    return dict(zip(due, map(int, given), strict=True))
