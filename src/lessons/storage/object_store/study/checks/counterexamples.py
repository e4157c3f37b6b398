"""A small, deterministic counterexample for each naive design."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import Counterexample, SimulationCheck, variant
from lessons.sim import Simulation
from lessons.storage.object_store import ObjectGateway, RepairService
from lessons.storage.object_store.study.checks import naive
from lessons.storage.object_store.study.checks.invariants import FINAL_CHECKS
from lessons.storage.object_store.study.checks.scenarios import scripted
from lessons.storage.object_store.study.minimal_naive import SHOWN

PUT = "0.1 alice put report v1"
FORTY_DAYS = 40 * 86_400


def scripted_check(events: str, until: float, **options: Any) -> SimulationCheck:
    """Return a check that runs a gateway or repair service through these events."""
    return SimulationCheck(
        partial(scripted, events=events, **options), until, FINAL_CHECKS
    )


def replaced_after_forty_days(repair: type[RepairService]) -> Simulation:
    """Replace an old version. A clock jump that counts at once stands for the wait."""
    trusts_clock = variant(repair, clock_grace=0)
    events = (
        "0.07 alice versioning; 0.2 alice put report v1; "
        f"0.3 step_clock gateway {FORTY_DAYS}; "
        f"0.3 step_clock repair {FORTY_DAYS}; 0.31 alice put report v2"
    )
    return scripted(trusts_clock, events, period=0.5)


COUNTEREXAMPLES = (
    Counterexample(
        "overwrites fragments",
        naive.OverwritesInPlace,
        ObjectGateway,
        "ObjectsAreIntact",
        scripted_check(
            f"{PUT}; 0.2 alice put report v2; 0.24 cut gateway d4; "
            "0.24 cut gateway d5; 0.24 cut gateway d6; 0.26 crash gateway; "
            "0.3 heal; 0.3 restart gateway; 0.35 alice get report",
            0.45,
        ),
        "The gateway crashes after overwriting 3 of the 6 fragments. Neither version "
        "has the 4 that it needs.",
        "the write hole of RAID",
    ),
    Counterexample(
        "check-then-write race",
        naive.ChecksThenWrites,
        ObjectGateway,
        "ConditionalPutIsExclusive",
        scripted_check("0.1 alice create report v1; 0.101 bob create report v2", 0.4),
        "Alice and Bob both find that the key is free, and both are told that they "
        "have created it.",
        "Amazon S3 User Guide, conditional writes",
    ),
    Counterexample(
        "path traversal",
        naive.TreatsKeysAsPaths,
        ObjectGateway,
        "KeysAreIsolated",
        scripted_check(
            f"{PUT}; 0.2 bob put bob/../report v2; 0.3 alice get report", 0.4
        ),
        "Bob writes a key that starts with bob/, but it replaces Alice's report.",
        "CWE-22, path traversal",
    ),
    Counterexample(
        "counts a failed write",
        naive.CountsFailedWrites,
        ObjectGateway,
        "FragmentsAreStored",
        scripted_check(f"0.05 limit_disk d6 5; {PUT}", 0.3),
        "The disk of d6 is full, but its reply is counted. The metadata now refers to"
        " a fragment that does not exist, so the object is less durable than it "
        "appears.",
        "rustfs/rustfs#4309",
    ),
    Counterexample(
        "lists from the disks",
        naive.ListsFromDisks,
        ObjectGateway,
        "DeletedKeysStayDeleted",
        scripted_check(
            f"{PUT}; 0.2 crash d6; 0.21 alice delete report; 0.3 restart d6; "
            "0.31 alice list",
            0.5,
        ),
        "The report is deleted while d6 is down. When d6 restarts, the key reappears "
        "in listings.",
        "minio/minio#9931",
    ),
    Counterexample(
        "collects a put in progress",
        naive.CollectsCurrentEpoch,
        RepairService,
        "FragmentsAreStored",
        scripted_check(
            "0.189 alice put report v1; 0.3 alice get report", 0.4, period=0.2
        ),
        "The repair service reads the metadata before a put commits, and scrubs the "
        "disks after the put has written its fragments.",
        "git-gc(1), on concurrent writers",
    ),
    Counterexample(
        "collects unreachable objects",
        naive.CollectsUnreachableObjects,
        RepairService,
        "FragmentsAreStored",
        scripted_check(
            f"{PUT}; 0.2 isolate d2; 0.2 isolate d3; 0.2 isolate d5; "
            "0.2 isolate d6; 0.6 heal",
            0.7,
            period=0.3,
        ),
        "Two zones are partitioned away. The repair service sees only 2 of the 6 "
        "fragments, and deletes them as garbage.",
        "minio/minio#14053",
    ),
    Counterexample(
        "resumes inside a common prefix",
        naive.ResumesAfterLastKey,
        ObjectGateway,
        "ListingsAreOrdered",
        scripted_check(
            "0.1 alice put a/1 v1; 0.1 alice put a/2 v2; 0.1 alice put b v3; "
            "0.2 alice list 1",
            0.4,
        ),
        "With one entry per page, the keys a/1, a/2 and b are listed as a/, a/, b.",
        "minio/minio#16108",
    ),
    Counterexample(
        "expires by creation time",
        naive.ExpiresByCreationTime,
        RepairService,
        "NoEarlyExpiry",
        SimulationCheck(replaced_after_forty_days, 0.7, FINAL_CHECKS),
        "Noncurrent versions should be kept for 30 days. A 40-day-old version is "
        "replaced, and the next round removes it.",
        "minio/minio#10444",
    ),
    *SHOWN,
)
