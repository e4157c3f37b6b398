"""Run the chapters' naive designs through their random sweeps, and record the rates.

Each result is saved at once in the chapter's study/static/detection.json, so an
interrupted run continues where it stopped. A failure counts only if it is a symptom of
the design's mistake (see symptoms.yml), and a control without the mistake passes.
"""

from __future__ import annotations

import json
import os
import sys
from argparse import ArgumentParser
from dataclasses import asdict

from lessons.chapters import chapters_declaring, full_name
from lessons.check.detection import Detection, record_path, recorded_detections
from lessons.check.sweeps.registry import offers
from tools.detection.designs import designs
from tools.detection.measure import Budget, measure

LEGEND = """\
Not run: none of the chapter's sweeps executes that design's code.
Ignored: that check failed too, but is not a listed symptom of the design's mistake."""


def run_chapter(chapter: str, budget: Budget, fresh: bool) -> list[Detection]:
    """Measure and record a chapter's designs, and print those that are missed."""
    keys = designs(chapter)
    recorded = {} if fresh else recorded_detections(chapter)
    results = {key: result for key, result in recorded.items() if key in keys}
    for key in keys:
        results[key] = measure(chapter, key, budget, results.get(key))
        save(chapter, results)
    print(f"{chapter}: {summary(list(results.values()))}", flush=True)
    for key, result in results.items():
        if result.sweeps and not result.seeds:
            print(f"  {key}: {result}", flush=True)
        if result.ignored:
            print(f"  {key}: ignored {', '.join(result.ignored)}", flush=True)
    return list(results.values())


def save(chapter: str, results: dict[str, Detection]) -> None:
    """Write a chapter's record, with one line for each design."""
    lines = []
    for key, result in results.items():
        row = asdict(result)
        if not result.ignored:
            del row["ignored"]
        lines.append(f'  "{key}": {json.dumps(row)}')
    path = record_path(chapter)
    path.parent.mkdir(exist_ok=True)
    path.write_text("{\n" + ",\n".join(sorted(lines)) + "\n}\n", encoding="utf-8")


def summary(results: list[Detection]) -> str:
    """Count the designs that were found, missed and not run."""
    found = sum(bool(result.seeds) for result in results)
    run = sum(bool(result.sweeps) for result in results)
    return f"{found} found, {run - found} missed, {len(results) - run} not run"


def main(arguments: list[str]) -> None:
    """Run the command."""
    parser = ArgumentParser(prog="python -m tools.detection", description=__doc__)
    parser.add_argument("chapters", nargs="*", help="by default, all that have sweeps")
    parser.add_argument("--seeds", type=int, default=200, help="at most, per design")
    parser.add_argument(
        "--seconds", type=float, default=10, help="at most, for a design that is found"
    )
    parser.add_argument("--fresh", action="store_true", help="discard earlier results")
    options = parser.parse_args(arguments)
    if not hasattr(os, "fork"):
        parser.error("measuring detection needs Linux or macOS")
    if options.seeds < 1 or options.seconds <= 0:
        parser.error("--seeds and --seconds must be positive")
    names = options.chapters or chapters_declaring("checks.scenarios", "SWEEPS")
    selected = [full_name(name) or name for name in names]
    for chapter in selected:
        if not offers(chapter):
            parser.error(f"{chapter!r} is not a chapter that has sweeps")
    results: list[Detection] = []
    for chapter in selected:
        results += run_chapter(
            chapter, Budget(options.seeds, options.seconds), options.fresh
        )
    print(f"In total: {summary(results)}")
    print(LEGEND)


if __name__ == "__main__":
    main(sys.argv[1:])
