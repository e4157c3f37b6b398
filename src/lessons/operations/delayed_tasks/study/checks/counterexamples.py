"""A short, deterministic counterexample for each naive design."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import Counterexample, SimulationCheck
from lessons.operations.delayed_tasks import DelayQueue, TaskStore
from lessons.operations.delayed_tasks.study.checks import naive
from lessons.operations.delayed_tasks.study.checks.invariants import (
    ExpiredLeaseIsReleased,
)
from lessons.operations.delayed_tasks.study.checks.scenarios import scripted
from lessons.operations.delayed_tasks.study.minimal_naive import (
    SHOWN,
)


def scripted_check(story: str, until: float, **options: Any) -> SimulationCheck:
    """Return a check that runs a design through a scripted scenario."""
    return SimulationCheck(
        partial(scripted, story=story, **options), until, ExpiredLeaseIsReleased
    )


COUNTEREXAMPLES = (
    Counterexample(
        "delete on claim",
        naive.DeleteOnClaim,
        DelayQueue,
        "AcceptedTaskIsStored",
        scripted_check("1 shop schedule invoice-7; 2.3 crash w1", 7.0),
        (
            "The queue deletes the task when w1 claims it. Then w1 crashes, and the"
            " task is lost."
        ),
        "Sidekiq, wiki: Reliability",
    ),
    Counterexample(
        "non-atomic claim",
        naive.NonAtomicClaim,
        TaskStore,
        "AtMostOneLease",
        scripted_check("1 shop schedule invoice-7", 4.0),
        "Both workers read that the task is due, and both take it.",
        "laravel/framework#5707",
    ),
    Counterexample(
        "no fencing token",
        naive.NoFencingToken,
        DelayQueue,
        "CompletedTasksStayCompleted",
        scripted_check(
            "1 shop schedule invoice-7; 2.2 pause w1; 6 resume w1",
            8.0,
            effort=0.5,
            broken="w1",
        ),
        (
            "w1 stalls beyond its lease, and w2 sends the invoice. Then w1 resumes,"
            " and its stale failure report revives the task."
        ),
        "Kleppmann 2016, on fencing tokens",
    ),
    Counterexample(
        "count only reported failures",
        naive.CountsOnlyFailures,
        DelayQueue,
        "AttemptsAreBounded",
        scripted_check(
            (
                "1 shop schedule invoice-7 0 1 2; 1.3 restart w1; 2.3 restart w2; 3.3 "
                "restart w1"
            ),
            6.0,
        ),
        (
            "The task crashes every worker that claims it. No failure is reported, "
            "so it is retried for ever."
        ),
        "contribsys/faktory#99",
    ),
    Counterexample(
        "do not set the timer again",
        naive.OneShotTimer,
        TaskStore,
        "ExpiredLeaseIsReleased",
        scripted_check("1 shop schedule invoice-7; 2.3 crash w1", 6.0),
        (
            "The timer fires exactly when the lease ends, finds it still valid, and"
            " is never set again."
        ),
        "beanstalkd/beanstalkd#174 (a timer that was not set again)",
    ),
    Counterexample(
        "round due times down to whole seconds",
        naive.WholeSeconds,
        DelayQueue,
        "NeverClaimedEarly",
        scripted_check("1 shop schedule invoice-7 1.9", 4.0),
        "A due time of 2.9 s is stored as 2 s, so the task runs early.",
        "Redis documentation, sorted sets: a score may have a fraction",
    ),
    Counterexample(
        "acknowledge before sync",
        naive.AcknowledgeBeforeSync,
        TaskStore,
        "AcceptedTasksSurviveRestart",
        scripted_check("1 shop schedule invoice-7; 1.5 restart store", 4.0),
        "The store acknowledges the task and crashes before writing it to disk.",
        "Redis documentation, persistence",
    ),
    *SHOWN,
)
