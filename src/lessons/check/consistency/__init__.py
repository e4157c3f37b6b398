"""Check a client history for linearizability, sequential or causal consistency.

Bob's read starts after Alice's write has completed, but returns the old value. That is
allowed by sequential consistency, but not by linearizability:

>>> from lessons.check import linearizable, models, parse_ascii_history
>>> from lessons.check import sequentially_consistent
>>> history = parse_ascii_history('''
...     alice  [write 1]
...     bob                [read = 0]
... ''')
>>> linearizable(history, models.Register(initial=0)).holds
False
>>> sequentially_consistent(history, models.Register(initial=0)).holds
True

To check a simulation, pass ``trace.history()`` as the history. In a final check, pass
``sim.history()``, which reports the check as not checked if no operation succeeded.
"""

from lessons.check.consistency import models
from lessons.check.consistency.ascii_history import parse_ascii_history
from lessons.check.consistency.causal import causally_consistent
from lessons.check.consistency.failing_window import Window
from lessons.check.consistency.linearizability import linearizable
from lessons.check.consistency.models import Model
from lessons.check.consistency.result import ConsistencyResult
from lessons.check.consistency.sequential import sequentially_consistent

__all__ = [
    "ConsistencyResult",
    "Model",
    "Window",
    "causally_consistent",
    "linearizable",
    "models",
    "parse_ascii_history",
    "sequentially_consistent",
]
