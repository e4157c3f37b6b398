"""Lets an ordinary program use our tracer."""

from __future__ import annotations

import time
from random import Random

from lessons.node import Node


class PlainProgram(Node):
    """The minimum that a tracer without collectors needs: a name, RNG and clocks."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.rng = Random()

    @property
    def now(self) -> float:
        return time.time()

    @property
    def monotonic(self) -> float:
        return time.monotonic()
