"""The command that writes exercise notebooks for a class."""

import json
from pathlib import Path
from secrets import token_hex
from typing import Annotated

from typer import Argument, Option

from lessons.chapters import ALIASES, full_name
from lessons.classroom import BadExercise, NoExercise
from lessons.classroom.handout import handout as notebook_for
from lessons.classroom.variants import GENERATORS, generate, sheet
from lessons.cli.console import Exit, UsageError, echo, usage_errors


def handout(
    chapters: Annotated[list[str], Argument(help="Chapters, such as quorums.")],
    output: Annotated[
        Path, Option(help="The assignment's folder, such as source/week1.")
    ],
    seed: Annotated[
        int, Option(min=0, help="The secret seed of the inputs or problems.")
    ],
    private: Annotated[
        Path | None,
        Option(
            exists=True,
            file_okay=False,
            help="A folder with your own exercises, as CHAPTER/NAME.py.",
        ),
    ] = None,
    written: Annotated[
        bool,
        Option("--written", help=f"Generate problems on {', '.join(GENERATORS)}."),
    ] = False,
) -> Exit:
    """Write exercise notebooks or written problems."""
    names = [(full_name(each) or each).rpartition("/")[2] for each in chapters]
    if written and private:
        raise UsageError("Use either --written or --private.")
    if written:
        _write_problems(names, output, seed)
    else:
        _write_notebooks(names, output, seed, private)
    return Exit.OK


def _write_problems(names: list[str], output: Path, seed: int) -> None:
    with usage_errors(LookupError):
        problems = [generate(name, seed) for name in names]
    _write_new(
        {
            output / "problems.html": sheet(problems, answers=False),
            output / "answers.html": sheet(problems, answers=True),
        }
    )


def _write_new(files: dict[Path, str]) -> None:
    """Write all of the files, or none if one of them exists."""
    for path in files:
        if path.exists():
            raise UsageError(f"{path} already exists. Delete it to write it again.")
    with usage_errors(OSError):
        for path, text in files.items():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf8")
            echo(f"Wrote {path}")


def _write_notebooks(
    names: list[str], output: Path, seed: int, private: Path | None
) -> None:
    assignment = output.resolve()
    is_in_course = assignment.parent.name == "source"
    course = assignment.parents[1] if is_in_course else Path.cwd()
    settings = f"grading/{assignment.name}-{token_hex(4)}.json"
    with usage_errors(NoExercise, BadExercise):
        # With this suffix, nbgrader warns if a student hands in the chapter instead.
        notebooks = {
            output / f"{name}_exercises.ipynb": notebook_for(name, settings, private)
            for name in names
        }
    if private:
        for alias, name in ALIASES.items():
            if name in names and (private / alias).exists():
                raise UsageError(f"Rename {private / alias} to {private / name}.")
        if not any(any(private.glob(f"{name}/[!_]*.py")) for name in names):
            raise UsageError(f"{private} has no CHAPTER/NAME.py for these chapters.")
        if private.resolve().is_relative_to(output.resolve()):
            raise UsageError(f"Move {private} out of {output}, which students receive.")
    if course.is_relative_to(assignment):
        raise UsageError(
            "Run this in the course's directory, with --output source/NAME."
        )
    secrets = {"seed": seed, "private": str(private.resolve()) if private else ""}
    files = notebooks | {course / settings: secrets}
    _write_new(
        {path: json.dumps(each, indent=1) + "\n" for path, each in files.items()}
    )
    echo(
        f"Grading needs {settings}, which holds the seed. To make the students' "
        f"version, run `nbgrader generate_assignment {assignment.name}`."
    )
