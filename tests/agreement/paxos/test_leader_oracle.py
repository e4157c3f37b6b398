"""The chapter's proposer with a leader oracle terminates, whatever the delays."""

import json
from typing import Any

import pytest

from lessons.agreement.paxos.study.checks.scenarios import cluster
from lessons.minimal.paxos import Proposer
from lessons.sim import script
from tests.source import ROOT


@pytest.fixture(scope="module")
def design() -> Any:
    notebook = json.loads((ROOT / "notebooks/agreement/paxos.ipynb").read_text("utf8"))
    sources = ("".join(cell["source"]) for cell in notebook["cells"])
    (cell,) = (source for source in sources if "class FollowsOmega" in source)
    names = {"Agent": Proposer}
    exec(cell, names)
    return names["FollowsOmega"]


@pytest.mark.parametrize("latency", [0.01, 0.06, 0.7])
@pytest.mark.parametrize("settles", [0.0, 2.0])
@pytest.mark.parametrize("faults", ["1 heal", "0.001 isolate p2; 5 heal"])
def test_every_proposer_decides(
    design: Any, latency: float, settles: float, faults: str
) -> None:
    design.settles = settles
    sim = cluster(design, latency=latency)
    for name in ("p1", "p2"):
        sim.at(0).ask(name, "propose")
    sim.run(until=0)
    Proposer.prepare(sim.node("p2"))  # An earlier leader has left a higher ballot.
    sim.apply(script(faults))
    sim.run(until=15)
    assert sim.state["p1"].decision == sim.state["p2"].decision is not None
