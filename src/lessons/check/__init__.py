"""Find bugs in protocols with invariants, seed sweeps and consistency checkers.

State an invariant, run the protocol under many seeds, and inspect a failure:

>>> from lessons.check import invariant, sweep
>>> from lessons.node import Node
>>> from lessons.sim import Simulation
>>> class Candidate(Node):
...     watched = ("leader",)
...     def start(self):
...         self.leader = self.rng.random() < 0.5  # Not a real election.
>>> @invariant("At most one node is the leader.")
... def OneLeader(state):
...     return sum(node.leader for node in state.values()) <= 1
>>> def build(seed):
...     sim = Simulation(seed, invariants=[OneLeader])
...     sim.add(["a", "b"], Candidate)
...     return sim
>>> result = sweep(build, range(20), until=1.0)
>>> result.holds, result.first.invariant
(False, 'OneLeader')

``shrink`` reduces a failing run to a small one, and ``Explorer`` checks every schedule
of a small system instead of a random sample. ``linearizable``,
``sequentially_consistent`` and ``causally_consistent`` check a client history against a
consistency model, and ``lessons.check.isolation`` does the same for transactions.
"""

from lessons.check.consistency import (
    ConsistencyResult,
    Model,
    Window,
    causally_consistent,
    linearizable,
    models,
    parse_ascii_history,
    sequentially_consistent,
)
from lessons.check.counterexamples import (
    Counterexample,
    ExhaustiveCheck,
    PropertyCheck,
    SimulationCheck,
    counterexample_for,
    variant,
    with_mixin,
)
from lessons.check.explore import ExplorationResult, Explorer
from lessons.check.invariant import invariant
from lessons.check.shrinking import ShrinkResult, replay, shrink
from lessons.check.sweeps import (
    Changes,
    Delivers,
    Failure,
    FaultSuite,
    Succeeds,
    Sweep,
    SweepResult,
    input_sweep,
    sweep,
)
from lessons.check.sweeps.heavy_tails import log_uniform
from lessons.check.violation import InvariantBroken, assert_invariants
from lessons.sim.state import NotChecked

__all__ = [
    "Changes",
    "ConsistencyResult",
    "Counterexample",
    "Delivers",
    "ExhaustiveCheck",
    "ExplorationResult",
    "Explorer",
    "Failure",
    "FaultSuite",
    "InvariantBroken",
    "Model",
    "NotChecked",
    "PropertyCheck",
    "ShrinkResult",
    "SimulationCheck",
    "Succeeds",
    "Sweep",
    "SweepResult",
    "Window",
    "assert_invariants",
    "causally_consistent",
    "counterexample_for",
    "input_sweep",
    "invariant",
    "linearizable",
    "log_uniform",
    "models",
    "parse_ascii_history",
    "replay",
    "sequentially_consistent",
    "shrink",
    "sweep",
    "variant",
    "with_mixin",
]
