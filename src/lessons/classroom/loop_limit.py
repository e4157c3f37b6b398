"""End an example in which the reader's function loops for ever."""

from __future__ import annotations

from traceback import walk_stack
from types import FrameType

from lessons.classroom.explanation.steps import Tracer

#: The reader's lines, plus all calls. Unlike a time, this is the same on any computer.
MAX_WORK = 1_500_000
WATCHED_WORK = 100_000  # The last part of that, which shows where the loop is.


class EndlessLoop(BaseException):
    """Ends a loop, even one that catches ``Exception``, and says where it begins."""

    def __init__(self, frame: FrameType, line: int) -> None:
        super().__init__("your code did not finish, so this loop probably never ends")
        self.frame = frame
        self.line = line


class LoopLimit:
    """A tracer that raises EndlessLoop if one call of an attempt does too much work."""

    def __init__(self, attempt: object) -> None:
        self.module = getattr(attempt, "__module__", None)
        self.code = getattr(attempt, "__code__", None)
        self.work = 0
        self.depth = 0  # The number of the reader's functions on the stack.
        self.first_lines: dict[FrameType, int] = {}
        self.latest: FrameType | None = None  # The reader's function that ran last.

    def __call__(self, frame: FrameType, event: str, _: object) -> Tracer | None:
        """Count a call, and follow it if it is the reader's."""
        self.work += 1
        if frame.f_globals.get("__name__") != self.module:
            return None
        is_resumed = frame.f_trace is not None
        if frame.f_code is self.code and not self.depth and not is_resumed:
            self.work = 0  # An example may call a slow but correct answer many times.
        self.depth += 1
        return self._follow

    def _follow(self, frame: FrameType, event: str, _: object) -> Tracer:
        self.work += 1
        self.latest = frame
        self.depth -= event == "return"
        if event == "line" and self.work > MAX_WORK - WATCHED_WORK:
            line = frame.f_lineno
            self.first_lines[frame] = min(line, self.first_lines.get(frame, line))
            if self.work > MAX_WORK:
                # The loop is in the outermost function that is still executing lines.
                busy = [f for f, _ in walk_stack(frame) if f in self.first_lines]
                raise EndlessLoop(busy[-1], self.first_lines[busy[-1]])
        return self._follow
