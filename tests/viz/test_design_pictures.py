"""The last frame of a wrong design shows its failure, in the words of its caption."""

from __future__ import annotations

from functools import cache
from importlib import import_module
from typing import NamedTuple

import pytest

from lessons.agreement.locks.study.counterexamples import LEASE_COUNTEREXAMPLES
from lessons.agreement.raft.study import counterexamples as raft
from lessons.check import Counterexample
from lessons.classroom import wrong_designs
from lessons.trace import Trace
from lessons.viz.draw import Moment, Scene
from lessons.viz.draw.render import Frame

MINIMAL = "MINIMAL_COUNTEREXAMPLES"
#: The designs and the view that each chapter passes to ``wrong_designs``.
CHAPTERS = {
    "foundations.failure_detection": ("MINIMAL", "view.TABLES_VIEW"),
    "foundations.merkle_trees": ("MINIMAL", "view.VIEW"),
    "foundations.system_models": ("COUNTEREXAMPLES", "view.VIEW"),
    "partitioning.peer_to_peer": ("MINIMAL", "view.TREE_VIEW"),
    "replication.cache": (MINIMAL, "view.VIEW"),
    "replication.consistency_models": ("COUNTEREXAMPLES", "view.VIEW"),
    "replication.crdts": (MINIMAL, "view.VIEW"),
    "replication.data_sync": ("REPLICA_COUNTEREXAMPLES", "minimal_view.TIMELINE_VIEW"),
    "replication.sketches": (MINIMAL, "view.VISITORS_VIEW"),
    "agreement.byzantine": ("PBFT_COUNTEREXAMPLES", "view.VIEW"),
    "agreement.configuration": (MINIMAL, "view.GAUGE_VIEW"),
    "agreement.coordination": (MINIMAL, "view.TREE_VIEW"),
    "agreement.isolation": ("COUNTEREXAMPLES", "view.VIEW"),
    "agreement.locks": ("LEASE_COUNTEREXAMPLES", "view.LEASE_VIEW"),
    "agreement.multi_region": (MINIMAL, "view.NO_LEASE_VIEW"),
    "agreement.raft": (MINIMAL, "view.VIEW"),
    "agreement.replicated_kv": (MINIMAL, "minimal_view.CLUSTER_VIEW"),
    "agreement.transactions": (MINIMAL, "view.VIEW"),
}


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
    (package,) = (each for each in CHAPTERS if each.endswith(f".{chapter}"))
    listed, view = CHAPTERS[package]
    study = f"lessons.{package}.study"
    designs = getattr(import_module(f"{study}.counterexamples"), listed)
    module, options = view.split(".")
    (scene,) = getattr(import_module(f"{study}.{module}"), options)["layout"]
    design = next(each for each in designs if each.naive.__name__ == name)
    failure = design.failure()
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
    ],
)
def test_the_picture_makes_no_false_claim(
    chapter: str, design: str, claim: str
) -> None:
    assert claim not in ending(chapter, design).picture


@pytest.mark.parametrize(
    ("design", "step"),
    [
        (LEASE_COUNTEREXAMPLES[2], "Alice now has a clock that runs at 0.92 times"),
        (raft.MINIMAL_COUNTEREXAMPLES[1], "Alice can reach both sides of a new"),
    ],
)
def test_the_steps_before_the_failure_are_sentences(
    design: Counterexample, step: str
) -> None:
    assert step in wrong_designs([design]).html()
