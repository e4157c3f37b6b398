"""The last frame of a wrong design's run shows the failure that its caption names."""

from __future__ import annotations

import ast
import json
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from lessons.check import Counterexample
from lessons.check.counterexamples import Failure
from lessons.viz.draw import Moment, Scene
from lessons.viz.draw.render import Frame

NOTEBOOKS = Path(__file__).parents[2] / "notebooks"

# The label of a shape that must be red, and so has a cross on its corner.
MARKED = [
    ("distributed_sql", "WaitsForCoordinator", "T1 is stuck, 01: alice 90"),
    ("distributed_sql", "AbortsAlone", "carol 100, T1 wrongly aborted"),
    ("distributed_sql", "RecordsOnlyCommits", "record: commit at 2 after abort"),
    ("distributed_sql", "AnnouncesEarly", "carol 100, T1 wrongly committed"),
    ("distributed_sql", "KeepsOldIndexEntry", "alice/01 is stale"),
    ("file_system", "CopiesOnlySerial", "c3: old"),
    ("object_store", "TrustsFragments", "got a mixture"),
    ("object_store", "WaitsForFour", "v2: only 4 of 6 fragments"),
    ("compute", "StaticShares", "w1: idle for 15 s"),
    ("compute", "KeepsLostOutput", "r0: unfinished"),
    ("compute", "AcceptsDuplicates", "r1: duplicate output: attempts 3 and 4"),
    ("event_processing", "NeverRepeatsGrants", "never arrived: 2, 3"),
    ("event_processing", "NeverResendsItems", "never arrived: 0, 1, 2, 3"),
    ("machine_learning", "AveragingRingWorker", "w2: step 1"),
    ("machine_learning", "GathersInArrivalOrder", "w2: step 1"),
    ("machine_learning", "NoRetransmission", "waits for ever"),
    ("message_queue", "AcksOnAppend", "0: A is missing"),
    ("message_queue", "UncleanElection", "0: A is missing"),
    ("message_queue", "TruncatesToWatermark", "1: B is missing"),
    ("message_queue", "AppendsRetries", "1: A is a duplicate"),
    ("stream_processing", "CountsOnArrival", "home 1–2 s: 12 should be 20"),
    ("stream_processing", "NeverBlocks", "checkpoint 4, cart 1–2 s: 3 should be 2"),
    ("stream_processing", "PublishesAtOnce", "home 0–1 s: 7 duplicate"),
    ("autoscaling", "RatioOnly", "4 → 100 → 8 → 11"),
    ("autoscaling", "LowestInWindow", "4 → 16 → 4 → 6"),
    ("autoscaling", "Unbounded", "128 requested, 1 to 100 allowed"),
    ("delayed_tasks", "DeletingServer", "invoice-7 is not stored"),
    ("delayed_tasks", "UnfencedServer", "invoice-7"),
    ("delayed_tasks", "UnsyncedServer", "invoice-7 is not stored"),
    ("edge", "SendsOnlyOnChange", "lamp: off should be on"),
    ("gateway", "RetriesPosts", "POST sent 2 times"),
    ("gateway", "FullTimeouts", "0.51 s after the deadline"),
    ("gateway", "NoBudget", "5 retries: over budget"),
    ("monitoring", "SilencesResolutions", "never told that host a has recovered"),
    ("monitoring", "SendsOnce", "host a: not here, and not queued on disk"),
    ("monitoring", "OutboxInMemory", "host a: not here, and not queued on disk"),
    ("scheduler", "OldestOnly", "10 runnable, but never started"),
    ("scheduler", "AcceptsLateReports", "replaced by attempt 1"),
    ("service_registry", "RegistersOnce", "Registry"),
    ("service_registry", "SameLogId", "shop-4 is missing"),
    ("tracing", "IndependentTracer", "front: missing"),
    ("tracing", "KeepsOnlyErrorSpans", "mail: missing"),
    ("tracing", "ForgetfulCollector", "mail: missing"),
    ("tracing", "ClockAsTraceId", "front: request 2"),
    ("workflow", "UncheckedReplay", "ship"),
    ("workflow", "NoLengthCheck", "shelf 12 again"),
]

# Words that must occur both in the caption and in the picture.
SHARED = [
    ("distributed_sql", "RecordsOnlyCommits", "record"),
    ("file_system", "NoLeaseServer", "/log#0"),
    ("file_system", "CopiesOnlySerial", "/log#0"),
    ("file_system", "CopiesOnlySerial", "serial 2"),
    ("object_store", "TrustsFragments", "got a mixture"),
    ("machine_learning", "AveragingRingWorker", "1.06"),
    ("machine_learning", "AveragingRingWorker", "1.23"),
    ("stream_processing", "CountsOnArrival", "home 1–2 s"),
    ("stream_processing", "NeverBlocks", "cart 1–2 s"),
    ("stream_processing", "PublishesAtOnce", "home 0–1 s"),
    ("autoscaling", "Unbounded", "1 to 100"),
    ("deployment", "StopsAtOnce", "Bob"),
    ("gateway", "FullTimeouts", "0.51 s"),
    ("monitoring", "OutboxInMemory", "queued on disk"),
    ("scheduler", "SumOfShares", "Bob"),
    ("scheduler", "AcceptsLateReports", "task alice0"),
    ("workflow", "NoLengthCheck", "reserve"),
]


@cache
def listed(chapter: str) -> tuple[list[Counterexample], Scene]:
    """Return the designs and the scene that a notebook passes to wrong_designs."""
    (path,) = NOTEBOOKS.glob(f"*/{chapter}.ipynb")
    names: dict[str, Any] = {}
    for cell in json.loads(path.read_text("utf-8"))["cells"]:
        source = "".join(cell["source"])
        if cell["cell_type"] != "code" or source.startswith("%"):
            continue
        for statement in map(ast.unparse, ast.parse(source).body):
            if statement.startswith("from lessons"):
                exec(statement, names)
            elif statement.startswith("wrong_designs("):
                names["wrong_designs"] = lambda designs, **view: (designs, view)
                designs, view = eval(statement, names)
                return list(designs), view["layout"][0]
    raise LookupError(f"{chapter} lists no wrong designs")


@cache
def final_frame(chapter: str, name: str) -> tuple[Failure, str]:
    """Return a design's failure, and the text alternative of its last picture."""
    designs, scene = listed(chapter)
    failure = next(each for each in designs if each.naive.__name__ == name).failure()
    assert failure is not None
    assert failure.trace is not None
    moment = Moment(failure.trace)
    for event in failure.trace.events:
        moment.advance(event)
    return failure, "; ".join(Frame(scene.shapes(moment)).describe())


@pytest.mark.parametrize(("chapter", "design", "label"), MARKED)
def test_the_picture_marks_the_failure(chapter: str, design: str, label: str) -> None:
    _, picture = final_frame(chapter, design)
    assert f"{label} (failed)" in picture


@pytest.mark.parametrize(("chapter", "design", "words"), SHARED)
def test_the_caption_uses_the_words_of_the_picture(
    chapter: str, design: str, words: str
) -> None:
    failure, picture = final_frame(chapter, design)
    assert words in failure.reason
    assert words in picture
