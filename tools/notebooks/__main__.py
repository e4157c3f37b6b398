"""Write, run and check the notebooks.

A notebook is given by its path or by the name of its chapter, such as "raft".
"""

import argparse
import subprocess
import sys
from pathlib import Path
from typing import Any
from zlib import crc32

from tools.notebooks.execute import run_all, run_and_report
from tools.notebooks.files import (
    GUIDES,
    NOTEBOOKS,
    ROOT,
    DamagedNotebook,
    Notebook,
    all_notebooks,
    read,
    source_of,
    text_of,
    write,
)
from tools.notebooks.links import (
    BIBLIOGRAPHY,
    GLOSSARY,
    bibliography_page,
    curriculum,
    glossary_page,
)
from tools.notebooks.normal import normalise
from tools.notebooks.rules import problems_in
from tools.notebooks.text import edited, from_text, to_text
from tools.notebooks.times import update_times


def main() -> int:
    """Run the command line. Return 1 if a notebook fails or breaks a rule."""
    options = _parser().parse_args()
    if options.command == "times":
        update_times()
        return 0
    if options.command == "export":
        sys.stdout.buffer.write(to_text(read(options.notebook)).encode())
        return 0
    if options.command == "outputs":
        _print_outputs(options.notebook)
        return 0
    if options.command == "textconv":
        sys.stdout.buffer.write(_for_diff(options.notebook).encode())
        return 0
    if options.command == "import":
        text = options.file.read_text(encoding="utf8")
        if options.slides_only:
            return import_slides(options.notebook, text)
        if not import_text(options.notebook, text):
            return 1
        return _ruff("check", options.notebook) | _check([options.notebook], failed=0)
    paths = options.notebooks or [*all_notebooks(), *GUIDES]
    if options.command == "check":
        return _check(paths, failed=0)
    pages = {BIBLIOGRAPHY: bibliography_page(), GLOSSARY: glossary_page()}
    for path, page in pages.items():
        if page != path.read_text(encoding="utf8"):
            path.write_text(page, encoding="utf8", newline="\n")
    return _check(paths, run_all(paths, options.workers))


def import_text(path: Path, text: str) -> bool:
    """Make a notebook from Markdown, run it and format it. Return whether it ran."""
    if not run_and_report(path, from_text(text)):
        return False
    _ruff("check", path, "--select=I", "--fix")
    _ruff("format", path)
    return True


def import_slides(path: Path, text: str) -> int:
    """Store the slides of a text without running it. Return 1 if more has changed."""

    def words(notebook: Notebook) -> list[str]:
        return [word for cell in notebook["cells"] for word in source_of(cell).split()]

    old = read(path)
    try:
        new = edited(old, text)
    except ValueError as error:
        print(error, file=sys.stderr)
        return 1
    if words(new) != words(old):
        print(f"the text differs from {path.name} outside its slides", file=sys.stderr)
        return 1
    write(path, normalise(new))
    return 0


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser("python -m tools.notebooks", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("times", help="update the reading times of pages and routes")
    for name, purpose in (
        ("run", "execute notebooks, store their outputs and check them"),
        ("check", "check notebooks without executing them"),
    ):
        command = commands.add_parser(name, help=purpose)
        command.add_argument("notebooks", nargs="*", type=_locate, help="default: all")
        command.add_argument("--workers", type=int, default=2)
    for name, purpose in (
        ("export", "print a notebook as Markdown"),
        ("outputs", "print the stored outputs of a notebook as text"),
        ("textconv", "print the sources and the text of the outputs, for git diff"),
        ("import", "replace a notebook with a Markdown file, then run and check it"),
    ):
        command = commands.add_parser(name, help=purpose)
        command.add_argument("notebook", type=_locate)
        if name == "import":
            command.add_argument("file", type=Path)
            command.add_argument(
                "--slides-only", action="store_true", help="do not run the notebook"
            )
    return parser


def _locate(name: str) -> Path:
    if name.endswith(".ipynb"):
        return Path(name).resolve()
    name = name.rpartition("/")[2]
    if name not in curriculum():
        raise argparse.ArgumentTypeError(f"book/curriculum.yml has no chapter {name!r}")
    part: str = curriculum()[name]["part"]
    return NOTEBOOKS / part / f"{name}.ipynb"


def _ruff(command: str, path: Path, *options: str) -> int:
    arguments = [sys.executable, "-m", "ruff", command, "--quiet", *options, str(path)]
    return subprocess.run(arguments, cwd=ROOT).returncode


def _check(paths: list[Path], failed: int) -> int:
    problems = [
        f"{path.relative_to(ROOT)}: {problem}"
        for path in paths
        for problem in problems_in(path)
    ]
    summary = f"{len(paths)} notebooks, {failed} failed, {len(problems)} problems"
    print("\n".join([*problems, summary]))
    return 1 if failed or problems else 0


def _print_outputs(path: Path) -> None:
    for number, cell in enumerate(read(path)["cells"], start=1):
        for output in cell.get("outputs", []):
            print(f"--- cell {number}\n{_plain(output)}")


def _plain(output: dict[str, Any]) -> str:
    return text_of(output.get("text") or output.get("data", {}).get("text/plain", ""))


def _for_diff(path: Path) -> str:
    try:
        cells = read(path)["cells"]
    except DamagedNotebook:  # A merge has left conflict markers.
        return path.read_text(encoding="utf8")
    lines = []
    for cell in cells:
        lines += [f"--- {cell['cell_type']} {cell['metadata']}", source_of(cell)]
        for output in cell.get("outputs", []):
            # The checksum reveals a picture that has changed under the same caption.
            lines += [f"--- output {crc32(ascii(output).encode()):08x}", _plain(output)]
    return "\n".join([*lines, ""])


if __name__ == "__main__":
    try:
        sys.exit(main())
    except DamagedNotebook as error:
        sys.exit(str(error))
