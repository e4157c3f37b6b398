"""The room that a lab's picture has, and the line of narration below it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Any

LAPTOP = 1000  # Pixels.
PHONE = 356
NARROW_BELOW = 720
#: The front end asks for only these widths, and scales the result. A page stores a
#: recording for each, so that nothing moves when Python takes over.
WIDTHS = (LAPTOP, NARROW_BELOW, PHONE)
READING_TIME = 2.5  # Real seconds for which a sentence keeps out less important ones.
ROUTINE_DELAY = 8.0  # The same for routine sentences.


@dataclass(frozen=True)
class Stage:
    """The area in which a lab draws.

    Attributes:
        width: Its width in pixels: 330 to 480 if it is narrow, or else 720 to 1,000.
        height: Its height in pixels.
        options: The reader's display options (see :func:`option`).
    """

    width: int = LAPTOP
    height: int = 490
    options: Mapping[str, Any] = field(default_factory=dict)

    @property
    def narrow(self) -> bool:
        """Whether this is the layout for phones."""
        return self.width < NARROW_BELOW


class Importance(IntEnum):
    """Decides which sentence is shown when several things happen in a short time."""

    ROUTINE = 0
    MINOR = 1
    NORMAL = 2
    MAJOR = 3


@dataclass(frozen=True)
class Narration:
    """A sentence that says what happened and why.

    Args:
        text: The sentence.
        tone: "new", "ok", "pending", "failed" or "muted".
        importance: Less important sentences wait until this one has been read.
        code: A node or class, the name of its method, and part of the line to mark.
            By default, *Code* shows the method that handled the event.
    """

    text: str
    tone: str = "new"
    importance: Importance = Importance.NORMAL
    code: tuple[str | type, str, str] | None = None


class NarrationLine:
    """Shows one sentence at a time, and gives the reader time to read it."""

    def __init__(self) -> None:
        self.show(Narration(""))

    def show(self, narration: Narration) -> None:
        """Replace the sentence at once."""
        self.current = narration
        self._next: Narration | None = None
        self._age = 0.0

    def make_way(self) -> None:
        """Let any sentence replace this one, because the reader has acted."""
        self._age = ROUTINE_DELAY
        self._next = None

    def offer(self, narration: Narration) -> None:
        """Show a sentence, or queue it if a more important one is being read."""
        importance = narration.importance
        delay = READING_TIME if importance else ROUTINE_DELAY
        is_urgent = importance >= min(self.current.importance + 1, Importance.NORMAL)
        if self._age >= delay or (is_urgent and importance >= self.current.importance):
            self.show(narration)
        elif importance >= (self._next.importance if self._next else Importance.MINOR):
            self._next = narration

    def wait(self, seconds: float) -> None:
        """Let real time pass."""
        self._age += seconds
        if self._next and self._age >= READING_TIME:
            self.show(self._next)
