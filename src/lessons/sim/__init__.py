"""A deterministic simulator of networks, disks, clocks and faults.

The seed fixes every random choice, so a run can be repeated exactly. In this example a
node crashes and restarts, and recovers the counter that it had synced to disk:

>>> from lessons.node import Node
>>> from lessons.sim import Link, Simulation, Uniform
>>> class Server(Node):
...     watched = ("starts",)
...
...     def start(self):
...         self.starts = self.disk.get("starts", 0) + 1
...         self.disk.put("starts", self.starts)
...         self.disk.sync()
>>> sim = Simulation(seed=7, network=Link(Uniform(0.01, 0.05), loss=0.1))
>>> sim.add(["n1", "n2"], Server)
>>> sim.at(3.0).crash("n1")
>>> sim.at(4.0).restart("n1")
>>> trace = sim.run(until=10.0)
>>> sim.state["n1"].starts, sim.state["n2"].starts
(2, 1)
"""

from lessons.sim.actions import Action, script
from lessons.sim.disk import DiskModel, SimDisk
from lessons.sim.errors import EndlessRun, RunIsOver
from lessons.sim.faults import Faults
from lessons.sim.latency import Constant, Exponential, Latency, LogNormal, Uniform
from lessons.sim.nemesis import COMMON, KINDS, Nemesis
from lessons.sim.network import Link, Network
from lessons.sim.observers import observer
from lessons.sim.simulation import Simulation
from lessons.sim.state import NodeState, State

__all__ = [
    "COMMON",
    "KINDS",
    "Action",
    "Constant",
    "DiskModel",
    "EndlessRun",
    "Exponential",
    "Faults",
    "Latency",
    "Link",
    "LogNormal",
    "Nemesis",
    "Network",
    "NodeState",
    "RunIsOver",
    "SimDisk",
    "Simulation",
    "State",
    "Uniform",
    "observer",
    "script",
]
