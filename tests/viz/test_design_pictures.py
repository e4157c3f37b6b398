"""The last frame of a wrong design shows its failure, in the words of its caption."""

from __future__ import annotations

import ast
import json
from functools import cache
from typing import Any, NamedTuple

import pytest

from lessons.agreement.locks.study.checks.counterexamples import SHOWN
from lessons.agreement.raft.study.checks import counterexamples as raft
from lessons.check import Counterexample
from lessons.classroom import wrong_designs
from lessons.trace import Trace
from lessons.viz.draw import Moment, Scene
from lessons.viz.draw.render import Frame
from tests.source import ROOT


@cache
def listed(chapter: str) -> tuple[list[Counterexample], Scene]:
    """Return the designs and the scene that a notebook passes to wrong_designs."""
    (path,) = ROOT.glob(f"notebooks/*/{chapter}.ipynb")
    names: dict[str, Any] = {}
    for cell in json.loads(path.read_text("utf-8"))["cells"]:
        source = "".join(cell["source"])
        if cell["cell_type"] != "code" or source.startswith("%"):
            continue
        for statement in map(ast.unparse, ast.parse(source).body):
            is_argument = f"wrong_designs({statement.split()[0]}," in source
            if statement.startswith("from lessons") or is_argument:
                exec(statement, names)
            elif statement.startswith("wrong_designs("):
                names["wrong_designs"] = lambda designs, **view: (designs, view)
                designs, view = eval(statement, names)
                return list(designs), view["layout"][0]
    raise LookupError(f"{chapter} lists no wrong designs")


class Ending(NamedTuple):
    """A design's caption, its last frame, and the last frame of the correct design."""

    caption: str
    picture: str
    correct_picture: str


def last_frame(scene: Scene, trace: Trace) -> str:
    """Return the text alternative of a run's last frame."""
    moment = Moment(trace)
    for event in trace.events:
        moment.advance(event)
    return "; ".join(Frame(scene.shapes(moment)).describe())


@cache
def ending(chapter: str, name: str) -> Ending:
    """Run a wrong design and the correct one."""
    designs, scene = listed(chapter)
    design = next(each for each in designs if each.naive.__name__ == name)
    failure = design.failure()
    assert failure is not None
    assert failure.trace is not None
    picture = last_frame(scene, failure.trace)
    return Ending(failure.reason, picture, last_frame(scene, design.run()))


@pytest.mark.parametrize(
    ("chapter", "design", "marked"),
    [
        ("failure_detection", "NeverRefutes", "suspect #1 ✗"),
        ("merkle_trees", "NoTieBreak", "still has fig=3"),
        ("system_models", "DeliversEveryCopy", "tea £4"),
        ("cache", "LeasePerMiss", "10 for Bob"),
        ("sketches", "AddsRegisters", "3, not 2"),
        ("sketches", "OrsRanks", "3, not 2"),
        ("sketches", "TrustsArrivalOrder", "0, not 2"),
        ("byzantine", "AcceptsTwice", "pay Carol"),
        ("configuration", "RewindsVersion", "earlier v2: 240"),
        ("coordination", "IgnoresZxid", "a = v1"),
        ("coordination", "lead_when_notified", "leads"),
        ("coordination", "TrustsItsHeartbeats", "leads"),
        ("isolation", "AlwaysWaits", "still waiting"),
        ("locks", "IgnoresDrift", "token 1"),
        ("locks", "ForgetsHolder", "token 1"),
        ("locks", "VolatileCounter", "Bob"),
        ("multi_region", "NoToken", "read nothing"),
        ("replicated_kv", "NoSavedResults", "→ False"),
        ("replicated_kv", "LocalReads", "get(x) → 1"),
        ("transactions", "NeverInquires", "prepared"),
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
    ],
)
def test_the_failure_is_marked_only_in_the_wrong_design(
    chapter: str, design: str, marked: str
) -> None:
    end = ending(chapter, design)
    assert f"{marked} (failed)" in end.picture
    assert f"{marked} (failed)" not in end.correct_picture


@pytest.mark.parametrize(
    ("chapter", "design", "words"),
    [
        ("system_models", "DeliversEveryCopy", "twice"),
        ("peer_to_peer", "EvictsOldest", "Dan"),
        ("cache", "PlainCache", "Carol"),
        ("cache", "LeasePerMiss", "queries"),
        ("consistency_models", "ArrivalOrder", "Follower 1"),
        ("consistency_models", "NeverFetches", "Follower 1"),
        ("crdts", "UnionSet", "Alice"),
        ("data_sync", "ErasingReplica", "milk"),
        ("byzantine", "TrustsRequests", "forged"),
        ("configuration", "RewindsVersion", "240"),
        ("coordination", "QueuesNotifications", "mixed"),
        ("coordination", "IgnoresZxid", "zxid 9"),
        ("isolation", "NoWaiting", "Carol"),
        ("isolation", "AlwaysWaits", "Alice"),
        ("locks", "VolatileCounter", "token 1"),
        ("multi_region", "NoToken", "c1"),
        ("raft", "RepliesBeforeCommit", "Alice"),
        ("replicated_kv", "NoSessions", "#2"),
        ("replicated_kv", "NoSavedResults", "cas(owner, None, alice)"),
        ("replicated_kv", "LocalReads", "get(x)"),
        ("transactions", "LogsLate", "Bank 2"),
        ("transactions", "NeverInquires", "Bank 2"),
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
    ],
)
def test_the_caption_and_the_picture_use_the_same_words(
    chapter: str, design: str, words: str
) -> None:
    end = ending(chapter, design)
    assert words in end.caption
    assert words in end.picture


@pytest.mark.parametrize(
    ("chapter", "design", "cause"),
    [
        ("system_models", "NoHoldBack", "out of order"),
        ("cache", "DeletesFirst", "Alice Set 10; Bob Update 12"),
        ("byzantine", "TrustsNewPrimary", "r1: faulty"),
        ("replicated_kv", "LocalReads", "Bob: put(x, 2)"),
        ("replicated_kv", "NoSavedResults", "owner = alice"),
    ],
)
def test_the_picture_shows_the_cause(chapter: str, design: str, cause: str) -> None:
    assert cause in ending(chapter, design).picture


@pytest.mark.parametrize(
    ("chapter", "design", "claim"),
    [
        ("merkle_trees", "NoTieBreak", "out of date"),
        ("byzantine", "NoCommitPhase", "pay Carol"),  # It belongs to another slot.
        ("sketches", "AddsRegisters", "true count: 18"),  # Only 12 have been merged.
        ("replicated_kv", "NoSavedResults", "n1 (leader)"),  # It has crashed.
    ],
)
def test_the_picture_makes_no_false_claim(
    chapter: str, design: str, claim: str
) -> None:
    assert claim not in ending(chapter, design).picture


@pytest.mark.parametrize(
    ("design", "step"),
    [
        (SHOWN[2], "Alice has a clock that runs at 0.92 times"),
        (raft.SHOWN[1], "Alice can reach both sides of a new"),
        (raft.SHOWN[1], "s: all links work again."),
    ],
)
def test_the_steps_before_the_failure_are_sentences(
    design: Counterexample, step: str
) -> None:
    assert step in wrong_designs([design]).html()
