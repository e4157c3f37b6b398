"""Wrong ways to handle a restart of the minimal registry."""

from lessons.check import Counterexample, SimulationCheck
from lessons.node import Node
from lessons.operations.service_registry.study import minimal_checks
from lessons.operations.service_registry.study.checks.invariants import ListsConverge
from lessons.operations.service_registry.study.minimal_checks import (
    GUARANTEES,
    SLOWNESS,
)
from lessons.operations.service_registry.study.minimal_scenarios import (
    Gateway,
    RegistersOnce,
    Registry,
    Shop,
    TrustsSnapshots,
    cluster,
)
from lessons.sim import Simulation, script


class SameLogId(Registry):
    """Counts revisions afresh after a restart, without saying so."""

    def start(self) -> None:
        super().start()
        self.log = 1  # Replaces the random id, so a restart goes unnoticed.


def after_faults(faults: str, until: float, wait: bool = False) -> SimulationCheck:
    """Return a check that runs four instances through a script.

    With ``wait``, the lists may converge later than ``until``.
    """

    def build(design: type[Node]) -> Simulation:
        sim = cluster(design, 4, invariants=GUARANTEES)
        sim.apply(script(faults))
        return sim

    converges = minimal_checks.ListsConverge if wait else ListsConverge
    return SimulationCheck(build, until * SLOWNESS, converges)


SHOWN = (
    Counterexample(
        "registers only once",
        RegistersOnce,
        Shop,
        "ListsConverge",
        after_faults("8 restart registry", 30.0),
        "The restarted registry stays empty, although heartbeats keep arriving.",
        "Eureka, renewal",
    ),
    Counterexample(
        "reuses its log id",
        SameLogId,
        Registry,
        "WatchHasNoGaps",
        after_faults(
            "0.5 crash shop-4; 12 crash shop-1; 12 restart shop-4; 12 restart registry",
            70.0,
            wait=True,  # An edited client may retain shop-1 for longer.
        ),
        "The gateway and the registry are both at revision 3, with different lists.",
        "hashicorp/consul#2621",
    ),
    Counterexample(
        "trusts any snapshot",
        TrustsSnapshots,
        Gateway,
        "CacheNeverEmpty",
        after_faults("16 crash registry; 26 restart registry", 40.0),
        "The gateway copies the list before any instance has registered again.",
        "alibaba/nacos#4470, apache/dubbo#9213",
    ),
)
