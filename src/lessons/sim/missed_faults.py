"""Tell a reader when their own ``drop`` or ``delay`` catches no message.

The trace records every miss, but an experiment may print only its result. The design
would then seem to have survived the fault. Sweeps and prepared scenarios stay quiet.
"""

from __future__ import annotations

import sys
from inspect import currentframe

from lessons.sim.actions import Action


def is_aimed_by_reader(action: Action) -> bool:
    """Return whether a cell or a script is now aiming this fault at one message."""
    if action.name not in ("drop", "delay"):
        return False
    frame = currentframe()
    while frame and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    return frame is not None and frame.f_globals.get("__name__") == "__main__"


def report_miss(action: Action) -> None:
    """Print that a fault had no effect, and how to find a better time for it."""
    message = "message {number} from {sender} to {to}".format_map(action.args)
    sys.stderr.write(
        f"The {action.name} at {action.at:g} s had no effect, because {message} was "
        "not in flight. The trace's transcript() gives the times of all messages.\n"
    )
