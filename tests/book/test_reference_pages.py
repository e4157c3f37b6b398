"""The reference pages and the benchmarks page cover the code and the results."""

from __future__ import annotations

import re
from dataclasses import replace
from importlib import import_module
from pathlib import Path

import pytest
from benchmark_results import RESULTS
from curriculum_data import ROOT
from internal_methods import INTERNAL_METHODS
from reference_pages import chapters, document, fault_table, further_designs

from lessons import chapters as discovery
from lessons.agreement.raft.study.checks.faults import FAULT_SUITE

BOOK = ROOT / "book"


def directives(name: str, page: Path) -> list[tuple[str, str]]:
    """Return the argument and the content of each use of a directive."""
    return re.findall(rf"```{{{name}}} ?(.*?)\n(.*?)```", page.read_text("utf8"), re.S)


def test_every_chapter_has_a_reference_page_with_limits() -> None:
    pages = list((BOOK / "reference").glob("*.md"))
    assert {page.stem for page in pages} == set(chapters())
    for page in pages:
        ((_, limits),) = directives("chapter-reference", page)
        assert limits.startswith("- "), page.name


def test_a_page_with_generated_content_has_a_comment_for_plain_markdown() -> None:
    # In a reader's own build, git-clone produces nothing.
    generated = re.compile(r"^[`:]{3,}\{(?!git-clone)|\{\{ ", re.M)
    template = ROOT / "tools/chapter/template/reference.md.txt"
    for page in (*BOOK.rglob("*.md"), template):
        text = page.read_text("utf8")
        if generated.search(text):
            assert re.search(r"^% .*`make book`", text, re.M), page


def test_the_kits_pages_list_only_exported_names() -> None:
    for page in (BOOK / "api").glob("*.md"):
        for package, names in directives("exports", page):
            assert set(names.split()) <= set(import_module(package).__all__), page.name


def test_the_benchmarks_page_shows_every_result_once() -> None:
    sections = directives("benchmark-results", BOOK / "benchmarks.md")
    shown = [name for _, names in sections for name in names.split()]
    assert sorted(shown) == sorted(path.stem for path in RESULTS.glob("*.json"))


def test_an_exempt_fault_is_not_reported_as_tested() -> None:
    tested, exempt = "\n".join(fault_table("raft", FAULT_SUITE)).split("Exempt from")
    assert "full_disk" in tested and "full_disk" not in exempt
    assert "late_replay" in exempt and "late_replay" not in tested


def test_a_package_without_durability_says_so() -> None:
    suite = replace(FAULT_SUITE, volatile="It stores nothing.")
    assert "no durability. It stores nothing." in "".join(fault_table("raft", suite))
    assert "no durability" not in "".join(fault_table("raft", FAULT_SUITE))


def entry(package: str, name: str, compact: bool = True) -> str:
    return "\n".join(document(import_module(f"lessons.{package}"), [name], compact))


@pytest.mark.parametrize("compact", [True, False])
@pytest.mark.parametrize(
    ("package", "name", "syntax"),
    [
        ("replication.sketches", "BloomFilter", "item in bloom_filter"),
        ("agreement.locks", "Lock", "async with lock"),
        ("storage.spatial_database", "SpatialDatabase", "spatial_database[name]"),
    ],
)
def test_special_methods_are_shown_as_they_are_used(
    package: str, name: str, syntax: str, compact: bool
) -> None:
    assert f"``{syntax}``" in entry(package, name, compact)


def test_a_server_shows_its_public_methods_and_folds_the_others() -> None:
    shown, folded = entry("agreement.raft", "Raft").split("<details>")
    assert re.findall(r"(?m)^   ``(?:async )?(\w+)", shown) == ["propose", "read_index"]
    assert "init_reads" in folded
    assert "<details>" not in entry("storage.search", "SearchClient")


@pytest.mark.parametrize("client", INTERNAL_METHODS)
def test_a_client_folds_exactly_its_internal_methods(client: str) -> None:
    packages = [chapter.package for chapter in chapters().values()]
    (package,) = (it for it in packages if client in import_module(it).__all__)
    _, folded = entry(package.removeprefix("lessons."), client).split("<details>")
    names = re.findall(r"(?m)^   ``(?:\w+ )*(\w+)", folded)
    assert sorted(names) == sorted(INTERNAL_METHODS[client].split())


def test_every_project_is_linked_from_a_chapter() -> None:
    linked = {chapter.project for chapter in chapters().values() if chapter.project}
    assert linked == {page.stem for page in (BOOK / "projects").glob("*.md")}


def test_each_chapter_links_to_a_page_with_all_its_exports(site: Path) -> None:
    for chapter in chapters().values():
        lesson = (site / f"{chapter.page}.html").read_text("utf8")
        (links,) = re.findall(r'"lesson-menu">.*?</details>', lesson, re.S)
        assert f"{chapter.reference}.html" in links
        assert 'class="ll-thumbnail" href="#lab-' in lesson
        (deck,) = re.findall(r"slides/\w+\.html", links)
        assert (site / deck).is_file()
        assert ("projects/" in links) == bool(chapter.project)
        reference = (site / f"{chapter.reference}.html").read_text("utf8")
        for name in import_module(chapter.package).__all__:
            assert f'id="{chapter.package}.{name}"' in reference


def test_inherited_methods_and_the_models_are_documented(site: Path) -> None:
    raft = (site / "book/reference/raft.html").read_text("utf8")
    assert "~lessons." not in raft  # A signature that Sphinx could not parse.
    assert 'agreement/raft/raft.html">raft.py</a>' in raft
    assert ">propose(command:" in raft
    assert ">on_propose(" not in raft and ">spawn(" not in raft
    assert 'models.CASRegister"' in (site / "book/api/check.html").read_text("utf8")


def test_the_example_and_the_client_come_before_the_servers(site: Path) -> None:
    page = (site / "book/reference/locks.html").read_text("utf8")
    anchors = ("try-it-from-python", "lessons.agreement.locks.LockClient", "nodes")
    example, client, servers = (page.index(f'id="{name}"') for name in anchors)
    assert example < client < servers


@pytest.mark.parametrize("chapter", discovery.chapters())
def test_every_wrong_design_is_listed_in_one_place(chapter: str) -> None:
    notebook = (ROOT / "notebooks" / f"{chapter}.ipynb").read_text("utf8")
    assert re.search(r"wrong_designs\((\w+\.)?SHOWN\b", notebook)
    declared, shown = (
        [
            each.title
            for each in discovery.declaration(chapter, "checks.counterexamples", name)
        ]
        for name in ("COUNTEREXAMPLES", "SHOWN")
    )
    further = re.findall(r"\n- `(.+)` violates", "\n".join(further_designs(chapter)))
    assert sorted(shown + further) == sorted(declared)


@pytest.mark.parametrize("chapter", ["agreement/locks", "partitioning/hash_ring"])
def test_the_printed_code_replays_a_further_design(chapter: str) -> None:
    lines = list(further_designs(chapter))
    *setup, last = lines[lines.index("```python") + 1 : lines.index("```")]
    names = {}
    exec("\n".join(setup), names)
    assert names["title"].lower() in eval(last, names).html().lower()
