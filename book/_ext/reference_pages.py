"""Generate reference pages from the code.

- ``{chapter-reference}`` fills the page ``book/reference/<chapter>.md``. Its content is
  the list of the package's limits, followed by any ``##`` sections on its cluster.
- ``{chapter-packages}`` lists those pages.
- ``{exports} package`` documents the names in its content. Without content, it
  documents the package's exports that the page has not listed yet.
"""

import inspect
import json
import re
from collections.abc import Iterable, Iterator
from dataclasses import is_dataclass
from enum import Enum
from functools import cache, cached_property
from importlib import import_module
from itertools import chain, takewhile
from types import FunctionType, ModuleType
from typing import Any, get_origin

from curriculum_data import Chapter, read_curriculum
from generated_markdown import MarkdownDirective, escaped, table
from internal_methods import INTERNAL_METHODS
from outdated_pages import note_code
from sphinx.application import Sphinx
from sphinx.ext.napoleon import Config
from sphinx.ext.napoleon.docstring import GoogleDocstring
from sphinx.util.inspect import stringify_signature

from lessons.chapters import declaration, listing_module
from lessons.check import FaultSuite
from lessons.check.detection import recorded_detections
from lessons.check.sweeps.standard_faults import STANDARD_FAULTS
from lessons.examples import find_example
from lessons.node import Node

METHOD_TYPES = (FunctionType, classmethod, staticmethod, property, cached_property)
#: Special methods, with the syntax that calls each and a default description.
OPERATORS = {
    "__contains__": ("{arguments} in {self}", "Test for membership."),
    "__getitem__": ("{self}[{arguments}]", "Look up one item."),
    "__setitem__": ("{self}[key] = value", "Store one item."),
    "__delitem__": ("del {self}[{arguments}]", "Delete one item."),
    "__len__": ("len({self})", "Return the number of items."),
    "__iter__": ("for item in {self}", "Iterate over the items."),
    "__aiter__": ("async for item in {self}", "Iterate over the items as they arrive."),
    "__enter__": ("with {self}", "Use it for a block, and clean up afterwards."),
    "__aenter__": ("async with {self}", "Hold it for a block, and then release it."),
    "__await__": ("await {self}", "Wait for the result."),
    "__call__": ("{self}({arguments})", "Call it as a function."),
    "__add__": ("{self} + {arguments}", "Return the sum."),
    "__sub__": ("{self} - {arguments}", "Return the difference."),
}
MAX_UNFOLDED = 8  # A server with more methods shows those that its docstring names.
#: The headings of a page's exports. What a user calls comes before what serves it.
KINDS = (
    "Client interface",
    "Errors",
    "Functions",
    "Classes",
    "Nodes",
    "Data classes",
    "Constants and types",
)


@cache
def chapters() -> dict[str, Chapter]:
    """Return the chapters by slug."""
    return {each.slug: each for part in read_curriculum() for each in part.chapters}


def summary(documented: object) -> str:
    """Return the first paragraph of a docstring as one line."""
    return " ".join((inspect.getdoc(documented) or "").partition("\n\n")[0].split())


def kind_of(export: object) -> str:
    """Return the heading under which an export is listed."""
    if not inspect.isclass(export):
        return "Functions" if inspect.isroutine(export) else "Constants and types"
    if issubclass(export, BaseException):
        return "Errors"
    if export.__name__.endswith("Client"):
        return "Client interface"
    if export.__module__.endswith("client") and not is_dataclass(export):
        return "Client interface"
    if issubclass(export, Node):
        return "Nodes"
    return "Data classes" if is_dataclass(export) else "Classes"


def is_exported(cls: type) -> bool:
    """Return whether a package above the module of a class exports the class."""
    package = cls.__module__
    while package := package.rpartition(".")[0]:
        if package.count(".") <= 2 and cls in vars(import_module(package)).values():
            return True
    return False


def methods(cls: type) -> Iterator[tuple[str, Any]]:
    """Yield a class's public methods, operators and properties.

    Those of base classes that are not exported are included, because a reader cannot
    look them up. A node's handlers are left out, because only the runtime calls them.
    """
    documented = {
        ancestor
        for base in cls.__mro__[1:]
        if not base.__module__.startswith("lessons.") or is_exported(base)
        for ancestor in base.__mro__
    }
    owners = [base for base in cls.__mro__ if base not in documented]
    for name in dict.fromkeys(name for owner in owners for name in vars(owner)):
        is_handler = issubclass(cls, Node) and (name == "start" or name[:3] == "on_")
        member = inspect.getattr_static(cls, name)
        if (name.startswith("_") and name not in OPERATORS) or is_handler:
            continue
        if isinstance(member, METHOD_TYPES):
            yield name, member


def readable_defaults(signature: str) -> str:
    """Replace defaults such as ``<function sha256>`` by their names, or by ``...``."""
    named = r"<(?:class|function|built-in function) '?(?:\w+\.)*(\w+)'?>"
    return re.sub(r"<[a-z](?:[^<>]|<\w+>)*>", "...", re.sub(named, r"\1", signature))


def clean_signature(
    app: Sphinx,
    what: str,
    name: str,
    obj: object,
    options: object,
    signature: str | None,
    returns: str | None,
) -> tuple[str, str | None] | None:
    """Make a signature valid Python, because Sphinx prints any other unformatted."""
    if not signature:
        return None
    # autodoc writes a ParamSpec as "~P" or "~typing.~P".
    signature = re.sub(r"(~typing\.)?~P\b", "P", signature)
    return readable_defaults(signature), returns


def method_heading(name: str, member: Any) -> str:
    """Return the signature of a method or property, without ``self``."""
    if isinstance(member, property | cached_property):
        return f"property {name}"
    function = getattr(member, "__func__", member)
    signature = inspect.signature(function)
    if not isinstance(member, staticmethod):
        signature = signature.replace(parameters=[*signature.parameters.values()][1:])
    heading = name + readable_defaults(stringify_signature(signature))
    heading = re.sub(r"\b(lessons|collections|typing)\.([a-z_]+\.)*", "", heading)
    if inspect.iscoroutinefunction(function):
        heading = f"async {heading}"
    return heading if function is member else f"{type(member).__name__} {heading}"


def definition(heading: str, docstring: str) -> Iterator[str]:
    """Yield one entry of a definition list in reStructuredText."""
    settings: Any = Config(napoleon_use_param=False)
    converted = str(GoogleDocstring(docstring, settings))
    # Sphinx formats fields only at the top level of an object's description.
    converted = re.sub(r"(?m)^:r(aises|eturns)", r":R\1", converted)
    yield from ("", f"``{heading}``")
    yield from (f"   {line}" for line in converted.splitlines())


def operator_list(cls: type) -> Iterator[str]:
    """Yield a class's special methods as a caller writes them: ``item in cache``."""
    instance = re.sub(r"(?<=.)(?=[A-Z][a-z])", "_", cls.__name__).lower()
    for name, member in methods(cls):
        if name in OPERATORS:
            syntax, description = OPERATORS[name]
            _, *parameters = inspect.signature(member).parameters.values()
            untyped = (each.replace(annotation=each.empty) for each in parameters)
            arguments = readable_defaults(", ".join(map(str, untyped)))
            heading = syntax.format(self=instance, arguments=arguments)
            yield from definition(
                heading, inspect.cleandoc(member.__doc__ or description)
            )


def method_list(cls: type) -> Iterator[str]:
    """Yield a class's methods in reStructuredText, and fold the internal ones.

    The chapters have thousands of methods, and autodoc's ``:members:`` would take
    about as long for them as the rest of the site takes to build.
    """
    yield from operator_list(cls)
    entries = {
        name: definition(method_heading(name, member), text)
        for name, member in methods(cls)
        if name not in OPERATORS and (text := inspect.getdoc(getattr(cls, name)))
    }
    is_server = kind_of(cls) == "Nodes"
    is_folded = is_server and len(entries) > MAX_UNFOLDED
    if internal := INTERNAL_METHODS.get(cls.__name__, "").split():
        is_folded = True
        for name in [name for name in entries if name not in internal]:
            yield from entries.pop(name)
    elif is_server:
        for name in re.findall(r"``(\w+)", cls.__doc__ or ""):
            yield from entries.pop(name, ())
    lines = chain.from_iterable(entries.values())
    if is_folded:
        title = f"{len(entries)} methods that implement the protocol"
        yield from ("", ".. raw:: html", "", f"   <details><summary>{title}</summary>")
        yield from (*lines, "", ".. raw:: html", "", "   </details>")
    else:
        yield from lines


def is_list_of_names(export: object) -> bool:
    """Return whether a constant is a tuple of names, or a dict with names as keys."""
    if not isinstance(export, tuple | dict) or not export:
        return False
    return all(isinstance(each, str) and each.isidentifier() for each in export)


def document(
    package: ModuleType, names: Iterable[str], compact: bool = False
) -> Iterator[str]:
    """Yield a block that documents some of a package's exports."""
    yield from ("```{eval-rst}", f".. currentmodule:: {package.__name__}", "")
    for name in names:
        export = getattr(package, name)
        if inspect.ismodule(export):
            continue
        if inspect.isclass(export):
            yield f".. autoclass:: {name}"
            if any(base.__module__.startswith("lessons.") for base in export.__bases__):
                yield "   :show-inheritance:"
            if compact and not issubclass(export, Enum):
                yield from (f"   {line}" for line in method_list(export))
            else:
                yield "   :members:"
                if issubclass(export, Enum):
                    yield "   :undoc-members:"
                yield from (f"   {line}" for line in operator_list(export))
        elif inspect.isroutine(export):
            yield f".. autofunction:: {name}"
        else:
            yield f".. py:data:: {name}"
            if isinstance(export, int | float | str) or get_origin(export):
                yield f"   :value: {export!r}"
            else:
                yield f"   :type: {type(export).__name__}"
                if is_list_of_names(export):
                    label = "Keys" if isinstance(export, dict) else "Items"
                    names_in_it = ", ".join(f"``{each}``" for each in export)
                    yield from ("", f"   {label}: {names_in_it}.")
        yield ""
    yield from ("```", "")


def fault_table(slug: str, suite: FaultSuite | None) -> Iterator[str]:
    """Yield the standard faults that a chapter is tested against or exempt from."""
    if suite is None:
        yield "This package has no fault-tolerant servers, so the standard fault suite"
        yield "does not apply."
        return
    start, end = suite.window
    yield "The [standard fault suite](../reference.md) injects these faults into"
    yield f"{listed(suite.servers)}, in a window from {start:g} s to {end:g} s of"
    yield f"simulated time. An outage lasts {suite.outage:g} s."
    yield ""
    tested = [name for name in STANDARD_FAULTS if name not in suite.opt_outs]
    rows = [(f"`{name}`", summary(STANDARD_FAULTS[name])) for name in tested]
    yield from table(("Tested against", "What the test does"), rows)
    if suite.opt_outs:
        rows = [(f"`{name}`", escaped(why)) for name, why in suite.opt_outs.items()]
        yield from table(("Exempt from", "Reason"), rows)
    if suite.volatile:
        yield from (
            f"The package promises no durability. {escaped(suite.volatile)}",
            "",
        )
    is_restricted = suite.link_ends or suite.redundant != suite.servers
    if "broken_link" in tested and is_restricted:
        other_ends = listed(suite.link_ends or suite.servers)
        yield f"The broken link has one end among {listed(suite.redundant)},"
        yield f"and the other among {other_ends}."
    yield f"Run the suite with `pytest tests/chapters/test_fault_suite.py -k {slug}`."


def detection_summary(chapter: str) -> Iterator[str]:
    """Yield how many naive designs the chapter's sweeps find, and name the others."""
    results = recorded_detections(chapter)
    if not results:
        return
    rows = [(f"`{key}`", str(each)) for key, each in results.items() if not each.seeds]
    yield ""
    yield f"The [random sweeps](../api/check.md) found {len(results) - len(rows)} of"
    yield f"the chapter's {len(results)} naive designs."
    if rows:
        yield from ("A passing sweep is no evidence against the other mistakes:", "")
        yield from table(("Naive design", "Random testing"), rows)


def further_designs(chapter: str) -> Iterator[str]:
    """Yield the wrong designs that the chapter does not show, and how to replay one."""
    module = "checks.counterexamples"
    shown = declaration(chapter, module, "SHOWN")
    declared = declaration(chapter, module, "COUNTEREXAMPLES")
    further = [each for each in declared if each not in shown]
    if not further:
        return
    yield from ("", "## More wrong designs", "")
    yield "The tests also reject these designs, which the chapter does not list."
    yield from ("To replay one, run this code with its title in any cell:", "")
    yield "```python"
    package = chapter.replace("/", ".")
    yield f"from lessons.{package}.study.checks import counterexamples"
    yield "from lessons.check import counterexample_for"
    yield from ("from lessons.classroom import wrong_designs", "")
    yield f"title = {json.dumps(further[0].title, ensure_ascii=False)}"
    yield "wrong_designs([counterexample_for(title, counterexamples.COUNTEREXAMPLES)])"
    yield from ("```", "")
    for each in further:
        yield f"- `{each.title}` violates {escaped(each.invariant)}."
        yield f"  {escaped(each.explanation)}"


def kinds_of(chapter: Chapter) -> dict[str, str]:
    """Return each export's heading. What the example uses is the client's interface."""
    package = import_module(chapter.package)
    example = find_example(chapter.slug)
    used = vars(import_module(example.module)) if example else {}
    return {
        name: KINDS[0] if name in used else kind_of(getattr(package, name))
        for name in package.__all__
    }


def client_example(slug: str) -> Iterator[str]:
    """Yield the program with which to try a chapter's cluster, if it has one."""
    if example := find_example(slug):
        yield from ("", "## Try it from Python", "")
        yield f"`lessons serve {slug}` starts the cluster on your machine, with a"
        yield "dashboard on which you can kill, pause and restart its processes (see"
        yield "[](../serve.md)). Run this program in a second terminal, from the same"
        yield from ("directory:", "", "```python", f'"""{example.summary}"""', "")
        yield from (*example.code.splitlines(), "```")


def listed(names: Iterable[str]) -> str:
    """Format names as code, separated by commas."""
    return ", ".join(f"`{name}`" for name in names)


class ChapterReference(MarkdownDirective):
    """A package's overview, example, limits, tested faults and exports."""

    has_content = True

    def markdown(self) -> Iterator[str]:
        """Write the page of the chapter that has the same name as the document."""
        self.assert_has_content()
        chapter = chapters()[self.env.docname.rpartition("/")[2]]
        package = import_module(chapter.package)
        note_code(self.env, chapter.package)
        yield from ("## Overview and example", "")
        yield f"`{chapter.package}` is the full implementation for the chapter"
        yield f"[{chapter.name}](/{chapter.page}.ipynb). The chapter's own, shorter"
        yield f"listing is the module `{listing_module(chapter.slug)}`."
        yield ""
        yield from ("```{eval-rst}", f".. automodule:: {chapter.package}", "```")
        yield from client_example(chapter.slug)
        limits = list(takewhile(lambda line: not line.startswith("## "), self.content))
        yield from ("", *self.content[len(limits) :])
        yield from ("", "## Limits", "", *limits, "", "## Faults", "")
        suite = declaration(
            f"{chapter.part}/{chapter.slug}", "checks.faults", "FAULT_SUITE"
        )
        yield from fault_table(chapter.slug, suite)
        yield from detection_summary(f"{chapter.part}/{chapter.slug}")
        yield from further_designs(f"{chapter.part}/{chapter.slug}")
        kinds = kinds_of(chapter)
        for kind in KINDS:
            if names := [name for name in kinds if kinds[name] == kind]:
                yield from ("", f"## {kind}", "")
                yield from document(package, names, compact=True)


class ChapterPackages(MarkdownDirective):
    """Links to the chapters' reference pages."""

    def markdown(self) -> Iterator[str]:
        """Write one table for each part."""
        for part in read_curriculum():
            rows = [
                (
                    f"[{chapter.name}](/{chapter.reference}.md)",
                    self._summary(chapter),
                )
                for chapter in part.chapters
                if chapter.ready
            ]
            yield from (f"## {part.name}", "")
            yield from table(("Package", "Contents"), rows)

    def _summary(self, chapter: Chapter) -> str:
        package = import_module(chapter.package)
        self.env.note_dependency(inspect.getfile(package))
        return summary(package)


class Exports(MarkdownDirective):
    """The listed exports of a package, or else all the remaining ones."""

    required_arguments = 1
    has_content = True

    def markdown(self) -> Iterator[str]:
        """Document the names, and remember them until the end of the page."""
        package = import_module(self.arguments[0])
        note_code(self.env, package.__name__)
        shown = self.env.temp_data.setdefault(f"exports:{package.__name__}", set())
        remaining = [name for name in package.__all__ if name not in shown]
        names = " ".join(self.content).split() or remaining
        if unknown := set(names) - set(remaining):
            raise self.error(f"not exported, or listed twice: {sorted(unknown)}")
        shown.update(names)
        return document(package, names)


def link_to_files(
    app: Sphinx, what: str, name: str, obj: Any, options: object, lines: list[str]
) -> None:
    """Link the files that a package's overview names to their source pages."""
    if what != "module" or not app.env.docname.startswith("book/reference/"):
        return
    for export in map(vars(obj).get, obj.__all__):
        if inspect.isclass(export) and export.__module__.rpartition(".")[0] == name:
            path = export.__module__.replace(".", "/")
            file = f"{path.rpartition('/')[2]}.py"
            link = f"`{file} <../../_modules/{path}.html>`__"
            lines[:] = [line.replace(f"``{file}``", link) for line in lines]


def setup(app: Sphinx) -> dict[str, object]:
    """Register the extension with Sphinx."""
    app.add_directive("chapter-reference", ChapterReference)
    app.add_directive("chapter-packages", ChapterPackages)
    app.add_directive("exports", Exports)
    app.connect("autodoc-process-signature", clean_signature)
    app.connect("autodoc-process-docstring", link_to_files, priority=600)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
