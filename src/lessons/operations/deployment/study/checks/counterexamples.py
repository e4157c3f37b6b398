"""For each naive design, a small case that it fails and the correct design passes."""

from __future__ import annotations

from functools import partial
from typing import Any

from lessons.check import Counterexample, PropertyCheck, SimulationCheck
from lessons.operations.deployment import (
    BlueGreen,
    DeploymentController,
    RollingUpdate,
)
from lessons.operations.deployment.study.checks import naive
from lessons.operations.deployment.study.checks.invariants import (
    RollbackPossible,
)
from lessons.operations.deployment.study.checks.scenarios import profile, shop
from lessons.operations.deployment.study.checks.workload import ShopSlot
from lessons.operations.deployment.study.minimal_naive import SHOWN


def scripted_check(faults: str, until: float, **options: Any) -> SimulationCheck:
    """Return a check that runs a slot or controller class under a script."""
    return SimulationCheck(partial(shop, faults=faults, **options), until)


COUNTEREXAMPLES = (
    Counterexample(
        "schema change in one step",
        naive.in_one_step,
        naive.expand_first,
        "EveryRecordReadable",
        SimulationCheck(profile, 2.5),
        "Version 2 writes a record that version 1 cannot read.",
        "Rae et al. 2013",
    ),
    Counterexample(
        "no connection draining",
        naive.StopsWithoutDraining,
        ShopSlot,
        "NoLostRequest",
        scripted_check("1.2 alice deploy v2", 2.6, count=1, pause=0.04, begin=2.16),
        "The gateway has already chosen an instance, which stops before it responds.",
        "zalando/skipper#652",
    ),
    Counterexample(
        "no readiness check",
        naive.NoReadinessCheck,
        ShopSlot,
        "CapacityMaintained",
        scripted_check("1.2 alice deploy v2", 2.5),
        "An old instance is stopped while its replacement is still loading.",
        "Kubernetes documentation, readiness probes",
    ),
    Counterexample(
        "blue is removed before green is ready",
        naive.SwitchesBeforeReady,
        DeploymentController,
        "CapacityMaintained",
        scripted_check(
            "1.2 alice deploy broken", 3.5, strategy=BlueGreen(bake=0.0), pause=5.0
        ),
        "Green fails its first health check, but blue has already been stopped.",
        "Beyer et al. 2018, chapter 16",
    ),
    Counterexample(
        "configuration is not versioned",
        naive.SharedSettings,
        DeploymentController,
        "ConfigMatchesCode",
        scripted_check(
            "1.2 alice deploy broken; 2 alice command abort",
            3.0,
            strategy=RollingUpdate(0, 1),
            pause=5.0,
        ),
        "After the rollback, the old code starts with the new configuration.",
        "Beyer et al. 2016, chapter 8",
    ),
    Counterexample(
        "no fencing",
        naive.NoFencing,
        ShopSlot,
        "NoStaleCommands",
        scripted_check(
            "1.2 alice deploy v2; 1.32 pause c2; 2 alice command abort; "
            "2.2 alice scale 1; 4.5 resume c2",
            5.0,
            controllers=("c1", "c2"),
            pause=5.0,
        ),
        "c2 pauses during a reconciliation pass, and c1 takes over. When c2 resumes, "
        "it starts the aborted revision.",
        "Burrows 2006, section 2.4",
    ),
    Counterexample(
        "contracting too early",
        naive.drops_at_once,
        naive.five_releases,
        "RollbackPossible",
        PropertyCheck(RollbackPossible, lambda releases: (releases(),)),
        "The previous release still reads the removed field, so rollback is "
        "impossible.",
        "Rae et al. 2013",
    ),
    *SHOWN,
)
