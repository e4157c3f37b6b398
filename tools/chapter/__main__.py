"""Create a small working chapter for an entry of book/curriculum.yml."""

import argparse
import os
import re
import subprocess
import sys
from pathlib import Path
from string import Template
from typing import Any

import yaml

from lessons.chapters import ASSEMBLY, listing_module
from tools.notebooks.__main__ import import_text
from tools.notebooks.files import ROOT
from tools.notebooks.links import curriculum
from tools.notebooks.times import update_times

TEMPLATE = Path(__file__).parent / "template"


def main() -> int:
    """Write a chapter's files, add it to the contents, and run its notebook."""
    parser = argparse.ArgumentParser("python -m tools.chapter", description=__doc__)
    parser.add_argument("name", help="PART/CHAPTER, such as agreement/locks")
    name = parser.parse_args().name
    fields = template_fields(name)
    files = {
        destination(path, name): Template(path.read_text("utf8")).substitute(fields)
        for path in TEMPLATE.rglob("*.txt")
    }
    if existing := [str(path.relative_to(ROOT)) for path in files if path.exists()]:
        sys.exit(f"{name} already exists: {', '.join(existing)}")
    list_in_contents(name, fields["name"])
    list_in_minimal(fields["part"])
    list_in_readme(fields["part"])
    notebook = ROOT / "notebooks" / f"{name}.ipynb"
    text = files.pop(notebook)
    part = ROOT / "src" / "lessons" / fields["part"] / "__init__.py"
    if not part.exists():
        files[part] = f'"""The chapters of the part {fields["part"]}."""\n'
    for path, code in files.items():
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(code, encoding="utf8")
    modules = [str(path) for path in files if path.suffix == ".py"]
    # The order of imports and the line breaks depend on the chapter's name.
    for command in (["check", "--select=I", "--fix"], ["format"]):
        ruff = [sys.executable, "-m", "ruff", *command, "--quiet", *modules]
        subprocess.run(ruff, cwd=ROOT, check=True)
    if hasattr(os, "fork"):
        detection = [sys.executable, "-m", "tools.detection", name]
        subprocess.run(detection, cwd=ROOT, check=True)
    else:
        print(f"To finish, run 'make detection ONLY={name}' on Linux or macOS.")
    notebook.parent.mkdir(exist_ok=True)
    if not import_text(notebook, text):
        return 1
    update_times()
    return 0


def template_fields(name: str) -> dict[str, str]:
    """Return the values of the templates' placeholders. Exit for an unknown chapter."""
    part, _, slug = name.partition("/")
    chapter = curriculum().get(slug)
    if chapter is None or chapter["part"] != part:
        sys.exit(f"{name!r} is not in book/curriculum.yml: add it there first")
    links = " and ".join(f"{{chapter}}`{needed}`" for needed in chapter["needs"])
    return {
        "part": part,
        "slug": slug,
        "name": chapter["name"],
        "subtitle": chapter["claim"].removesuffix(".") + ".",
        "prerequisites": f" Read {links} first." if links else "",
    }


def destination(template: Path, name: str) -> Path:
    """Return the path of the file that is made from a template."""
    inner = template.relative_to(TEMPLATE).with_suffix("")
    if inner.name == "notebook.md":
        return ROOT / "notebooks" / f"{name}.ipynb"
    if inner.name == "minimal.py":
        return ROOT / "src" / "lessons" / "minimal" / f"{Path(name).name}.py"
    if inner.name == "reference.md":
        return ROOT / "book" / "reference" / f"{Path(name).name}.md"
    if inner.parts[0] == "exercise":
        return ROOT / "exercises" / name / inner.name
    if inner.parts[0] == "tests":
        return ROOT / "tests" / name / inner.name
    return ROOT / "src" / "lessons" / name / inner


def list_in_contents(name: str, title: str) -> None:
    """Add the chapter to _toc.yml in curriculum order. Exit if its part is missing."""
    part = name.partition("/")[0]
    contents = ROOT / "_toc.yml"
    lines = contents.read_text(encoding="utf8").splitlines()
    if f"      - file: book/{part}" not in lines:
        sys.exit(
            f"_toc.yml has no book/{part}: write the page of the part first, and list "
            "it there"
        )
    start = lines.index(f"      - file: book/{part}") + 1
    end = next(
        at
        for at, line in enumerate(lines[start:], start)
        if not line.startswith("       ")
    )
    listed = re.findall(r"- file: (\S+)\n +title: (.+)", "\n".join(lines[start:end]))
    pages = dict([*listed, (f"notebooks/{name}", title)])
    order = [f"notebooks/{row['part']}/{slug}" for slug, row in curriculum().items()]
    rows = [
        f"          - file: {page}\n            title: {pages[page]}"
        for page in order
        if page in pages
    ]
    lines[start:end] = ["        sections:", *rows]
    contents.write_text("\n".join(lines) + "\n", encoding="utf8")


def chapters_of(part: str) -> list[dict[str, Any]]:
    """Return the curriculum's entries for the chapters of a part."""
    parts = yaml.safe_load((ROOT / "book" / "curriculum.yml").read_text("utf8"))
    return next(each["chapters"] for each in parts if each["part"] == part)


def list_in_minimal(part: str) -> None:
    """Rewrite a part's list of modules in the docstring of ``lessons.minimal``."""
    path = ROOT / "src" / "lessons" / "minimal" / "__init__.py"
    text = path.read_text("utf8")
    heading = f"\n{part.title()}:\n\n"
    if heading not in text:
        text = text.removesuffix('"""\n') + heading + '"""\n'
    rows = "".join(
        f"- ``{each['slug']}``: {each['name']}\n"
        for each in chapters_of(part)
        if listing_module(each["slug"]) != ASSEMBLY
    )
    text = re.sub(f"{heading}(- .*\n)*", lambda _: heading + rows, text)
    path.write_text(text, encoding="utf8")


def list_in_readme(part: str) -> None:
    """Rewrite a part's row of the README's table, which has a column for each stage."""
    stages: dict[str, list[str]] = {"principles": [], "systems": [], "electives": []}
    for each in chapters_of(part):
        stages[each.get("stage", "electives")].append(each["name"])
    cells = "".join(f" {', '.join(names)} |" for names in stages.values())
    path = ROOT / "README.md"
    row = rf"(?m)^(\| \[{part.title()}\].*?\|).*"
    text = re.sub(row, lambda found: found[1] + cells, path.read_text("utf8"))
    path.write_text(text, encoding="utf8")


if __name__ == "__main__":
    sys.exit(main())
