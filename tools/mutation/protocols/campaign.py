"""Run each chapter's behavioural tests against its mutants, and save the results."""

from __future__ import annotations

import multiprocessing
import os
import re
import sys
from collections.abc import Collection, Iterable, Iterator
from functools import cache, partial
from hashlib import sha256
from pathlib import Path

import pytest
from _pytest.runner import runtestprotocol
from hypothesis import Phase, settings

from lessons.chapters import listing_path
from tools.environment import ROOT
from tools.mutation.protocols.mutants import (
    Instrumenter,
    MutatingFinder,
    Switches,
)
from tools.mutation.protocols.search import BrokenTest, killed_by, run_forked
from tools.mutation.runner import load_record, save_record

SOURCE = ROOT / "src"
#: Every minimal module is mutated, and so are these full implementations.
FULL_PACKAGES = (
    "agreement/",
    "dataflow/message_queue",
    "storage/file_system",
    "storage/storage_engine",
)
SHARED_TESTS = ("test_counterexamples.py", "test_sweeps.py")
#: These files pin what a page shows, so even a harmless change can make them fail.
PRESENTATION = re.compile(r"_(lab|view|landing|frames|figures|experiments|study)\b")
#: These run other processes or their own edits, instead of the mutant.
INDIRECT = re.compile(r"test_(serve|real_systems|edits)")
#: The files that kill the most mutants per second run first.
LIKELY_KILLERS = re.compile(r"test_(safeguards|figure_\d|minimal|counterexamples)")


def mutants_by_module(chapter: str) -> dict[str, list[str]]:
    """Return the mutants of a chapter such as "agreement/raft"."""
    paths = [SOURCE / listing_path(chapter)]
    if chapter.startswith(FULL_PACKAGES):
        paths += sorted((SOURCE / "lessons" / chapter).rglob("*.py"))
    found = {}
    for path in paths:
        parts = path.relative_to(SOURCE).with_suffix("").parts
        if {"study", "serve"}.isdisjoint(parts):
            module = ".".join(parts)
            if mutants := Instrumenter(module, path.read_text("utf8")).mutants:
                found[module] = mutants
    return found


class Campaign:
    """One chapter's mutants, and the progress of the search for their killers.

    Args:
        chapter: The chapter's full name.
        harmless: The mutants that need no test.
        record: The file of earlier results, to which the new ones are added.

    Attributes:
        killers: The test that last killed each mutant.
        versions: For each of those mutants, a hash of its module and of that test.
        missed: For each test and version of its file, the mutants that it has missed.
    """

    def __init__(self, chapter: str, harmless: Collection[str], record: Path) -> None:
        self.chapter = chapter
        self.harmless = harmless
        self.record = record
        self.module_of = {
            name: module
            for module, names in mutants_by_module(chapter).items()
            for name in names
        }
        self.load()

    def load(self) -> None:
        """Read the recorded results."""
        saved = load_record(self.record)
        self.killers: dict[str, str] = saved.get("killers", {})
        self.versions: dict[str, str] = saved.get("versions", {})
        self.missed: dict[str, list[str]] = saved.get("missed", {})

    def killer(self, mutant: str) -> str | None:
        """Return the test that killed a mutant, unless either has changed since."""
        if mutant in self.killers and self.versions[mutant] == self._version(mutant):
            return self.killers[mutant]
        return None

    def survivors(self) -> list[str]:
        """Return the mutants that are neither killed nor known to be harmless."""
        alive = (name for name in self.module_of if not self.killer(name))
        return [name for name in alive if name not in self.harmless]

    def test_files(self) -> list[Path]:
        """Return the chapter's own files of behavioural tests."""
        files = sorted((ROOT / "tests" / self.chapter).glob("test_*.py"))
        if not self.chapter.startswith(FULL_PACKAGES):
            files = [file for file in files if LIKELY_KILLERS.match(file.name)]
        files = [file for file in files if not INDIRECT.match(file.name)]
        return [file for file in files if not PRESENTATION.search(file.name)]

    def run(self, items: Iterable[pytest.Item], switches: Switches) -> None:
        """Try each test on the survivors that it has not met yet."""
        for item in sorted(items, key=self._priority, reverse=True):
            version = _hash(item.path) + _hash(ROOT / "tests" / "safeguards.py")
            missed = self.missed.setdefault(f"{item.nodeid} {version}", [])
            names = [name for name in self.survivors() if name not in missed]
            if not names:
                continue
            run = partial(run_forked, partial(_passes, item), switches)
            try:
                killed = killed_by(run, names)
            except BrokenTest:
                print(f"Ignoring {item.nodeid}, which fails anyway.", flush=True)
                continue
            for name in killed:
                self.killers[name] = item.nodeid
                self.versions[name] = self._version(name)
            missed.extend(name for name in names if name not in killed)
            kills = {"killers": self.killers, "versions": self.versions}
            save_record(self.record, {**kills, "missed": self.missed})

    def _priority(self, item: pytest.Item) -> tuple[bool, bool, bool]:
        has_killed = item.nodeid in self.killers.values()
        is_quick = not item.get_closest_marker("extended")
        return has_killed, is_quick, bool(LIKELY_KILLERS.match(item.path.name))

    def _version(self, mutant: str) -> str:
        module = SOURCE / f"{self.module_of[mutant].replace('.', '/')}.py"
        test_file, _, _ = self.killers[mutant].partition("::")
        return _hash(module) + _hash(ROOT / test_file)


@cache
def _hash(path: Path) -> str:
    return sha256(path.read_bytes()).hexdigest()[:12] if path.exists() else ""


def _passes(item: pytest.Item) -> bool:
    # Formatting a traceback would take longer than most tests do.
    item.repr_failure = lambda *_, **__: "failed"  # type: ignore[method-assign]
    return not any(report.failed for report in runtestprotocol(item, log=False))


class _Plugin:
    """Replaces pytest's main loop, once the tests have been imported."""

    def __init__(self, campaigns: list[Campaign], switches: Switches) -> None:
        self.campaigns = campaigns
        self.switches = switches

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed:  # A file could not be imported.
            return True
        for campaign in self.campaigns:
            items = [item for item in session.items if campaign.chapter in item.nodeid]
            campaign.run(items, self.switches)
            print(f"Tested {campaign.chapter}.", flush=True)
        return True


def _run_tests(campaigns: list[Campaign]) -> None:
    """Run the regular tests, in a process that has not imported any chapter."""
    switches = Switches()
    modules = [module for each in campaigns for module in each.module_of.values()]
    sys.meta_path.insert(0, MutatingFinder(modules, switches))
    # Bisection needs the same examples every time, and has no use for shrinking.
    os.environ.pop("LESSONS_LONG", None)
    phases = (Phase.explicit, Phase.generate)
    settings.register_profile("mutation", phases=phases)
    settings.load_profile("mutation")
    files = [file for campaign in campaigns for file in campaign.test_files()]
    files += [ROOT / "tests" / "chapters" / name for name in SHARED_TESTS]
    arguments = ["-qq", "--no-summary", "-m", "not long", *map(str, files)]
    sys.exit(pytest.main(arguments, [_Plugin(campaigns, switches)]))


def results(
    harmless: dict[str, dict[str, str]], records: Path
) -> Iterator[dict[str, str | None]]:
    """For each chapter, yield the test that kills each mutant, or None.

    Args:
        harmless: The chapters to test, each with the mutants to leave out.
        records: The folder of the results.
    """
    campaigns = [
        Campaign(chapter, reasons, records / f"{chapter}.json")
        for chapter, reasons in harmless.items()
    ]
    if unfinished := [campaign for campaign in campaigns if campaign.survivors()]:
        context = multiprocessing.get_context("spawn")
        process = context.Process(target=_run_tests, args=(unfinished,))
        process.start()
        process.join()
        if process.exitcode:
            raise RuntimeError("the tests of the protocols could not be run")
    for campaign in campaigns:
        campaign.load()
        yield {name: campaign.killer(name) for name in campaign.module_of}
