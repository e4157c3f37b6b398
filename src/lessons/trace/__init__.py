"""The record of a run: its events, their causal order and the client history.

A simulation returns a ``Trace``. Checkers, transcripts and animations are all computed
from it.

>>> from lessons.node import Node, message
>>> from lessons.sim import Simulation
>>> from lessons.trace import Delivered, Sent
>>> @message
... class Ping:
...     pass
>>> class Peer(Node):
...     def start(self):
...         if self.name == "a":
...             self.send("b", Ping())
...     def on_ping(self, sender, ping):
...         pass
>>> sim = Simulation(seed=1)
>>> _ = sim.add(["a", "b"], Peer)
>>> trace = sim.run(until=1.0)
>>> sent, delivered = trace.only(Sent, Delivered)
>>> delivered.node, delivered.sender, delivered.message
('b', 'a', Ping())
>>> trace.happens_before(sent.index, delivered.index)
True
"""

from lessons.trace.events import (
    Changed,
    Delivered,
    Dropped,
    Faulted,
    Fired,
    Invoked,
    Noted,
    Returned,
    Sent,
    Started,
    TraceEvent,
    Violated,
)
from lessons.trace.history import History, Operation
from lessons.trace.trace import Difference, InvariantInfo, Trace

__all__ = [
    "Changed",
    "Delivered",
    "Difference",
    "Dropped",
    "Faulted",
    "Fired",
    "History",
    "InvariantInfo",
    "Invoked",
    "Noted",
    "Operation",
    "Returned",
    "Sent",
    "Started",
    "Trace",
    "TraceEvent",
    "Violated",
]
