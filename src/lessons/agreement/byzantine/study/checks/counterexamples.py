"""For each naive design, a short run in which it violates an invariant."""

from functools import partial

from lessons.agreement.byzantine.bracha import Bracha
from lessons.agreement.byzantine.study.checks import naive, scenarios
from lessons.agreement.byzantine.study.checks.invariants import Totality
from lessons.check import Counterexample, SimulationCheck
from lessons.minimal.byzantine import Replica

SHOWN = (
    Counterexample(
        "uses majorities as quorums",
        naive.MajorityQuorum,
        Replica,
        "ByzantineAgreement",
        SimulationCheck(partial(scenarios.equivocation, n=5), until=0.2),
        "Two majorities of five replicas share only the faulty primary.",
        "Dwork et al. 1988",
    ),
    Counterexample(
        "accepts two proposals for a slot",
        naive.AcceptsTwice,
        Replica,
        "UniquePrepared",
        SimulationCheck(scenarios.two_proposals, until=0.2),
        "The correct replica in both quorums votes for both payments.",
        "Castro and Liskov 1999",
    ),
    Counterexample(
        "executes when prepared",
        naive.NoCommitPhase,
        Replica,
        "ByzantineAgreement",
        SimulationCheck(scenarios.lone_certificate, until=0.5),
        "The view change misses the only replica with a certificate.",
        "Castro and Liskov 1999",
    ),
    Counterexample(
        "starts each view afresh",
        naive.IgnoresCertificates,
        Replica,
        "ByzantineAgreement",
        SimulationCheck(scenarios.uninformed_primary, until=0.5),
        "The new primary reuses a slot that was decided without it.",
        "Castro and Liskov 1999",
    ),
    Counterexample(
        "does not check NewView",
        naive.TrustsNewPrimary,
        Replica,
        "ByzantineAgreement",
        SimulationCheck(scenarios.lying_new_primary, until=1.0),
        "A faulty primary leaves a decided request out of the new view.",
        "Castro and Liskov 1999",
    ),
    Counterexample(
        "does not check the client's signature",
        naive.TrustsRequests,
        Replica,
        "RequestValidity",
        SimulationCheck(scenarios.forged_request, until=0.2),
        "The replicas agree on a payment that the primary invented.",
        "Castro and Liskov 1999",
    ),
)
COUNTEREXAMPLES = (
    *SHOWN,
    Counterexample(
        "omits Bracha's f + 1 rule",
        naive.NoAmplification,
        Bracha,
        "Totality",
        SimulationCheck(scenarios.selective_broadcast, 0.2, Totality),
        "r1 delivers with the source's help, and the others never do.",
        "Bracha 1987",
    ),
)
