"""Collect a cell's outputs in nbformat form, with size limits."""

from __future__ import annotations

import io
import re
import time
from collections.abc import Callable
from typing import Any

from lessons.page.display import bundle

Output = dict[str, Any]  # An nbformat 4 output, without unused keys.
MAX_PRINTED = 200_000  # characters of one cell
MAX_SHOWN = 16_000_000  # characters of one result
MAX_OUTPUTS = 1_000  # of one cell
MAX_PROGRESS = 200  # The maximum number of characters in a progress update.
PAUSE = 0.1  # The minimum interval between progress updates, in seconds.


class Outputs:
    """The outputs of one cell run. ``told`` periodically gets the latest text."""

    def __init__(self, told: Callable[[str], None] = lambda printed: None) -> None:
        self.all: list[Output] = []
        self._told = told
        self._next = time.monotonic() + PAUSE
        self._printed = self._displayed = 0

    def write(self, name: str, text: str) -> None:
        """Append text to "stdout" or "stderr", truncating it at the size limit.

        Progress updates continue after truncation, because they are how a cell that
        prints for ever gets stopped.
        """
        room = MAX_PRINTED - self._printed
        self._printed += len(text)
        if room >= 0:
            self._add(
                name,
                text
                if len(text) <= room
                else f"{text[:room]}\n... cut after {MAX_PRINTED:,} characters\n",
            )
        self._tell()

    def _add(self, name: str, text: str) -> None:
        if not (self.all and self.all[-1].get("name") == name):
            self.all.append({"output_type": "stream", "name": name, "text": ""})
        self.all[-1]["text"] += text
        if "\r" in text:  # As in Jupyter, a carriage return starts the line again.
            self.all[-1]["text"] = re.sub(r"(?m)^.*\r(?=.)", "", self.all[-1]["text"])

    def _tell(self) -> None:
        """Report the end of the printed text, at most once per ``PAUSE``."""
        if time.monotonic() >= self._next:
            texts = [str(output["text"]) for output in self.all if "text" in output]
            self._told(texts[-1][-MAX_PROGRESS:] if texts else "")
            self._next = time.monotonic() + PAUSE

    def display(self, *values: object) -> None:
        """Add an output for each value, up to ``MAX_OUTPUTS`` per cell."""
        for value in values:
            self._displayed += 1
            if self._displayed <= MAX_OUTPUTS:
                self.all.append(
                    {"output_type": "display_data", "data": bounded(bundle(value))}
                )
            elif self._displayed == MAX_OUTPUTS + 1:
                self._add(
                    "stdout", f"... output truncated after {MAX_OUTPUTS:,} outputs\n"
                )
            self._tell()

    def result(self, value: object) -> None:
        """Show the value of the last expression."""
        self.all.append(
            {"output_type": "execute_result", "data": bounded(bundle(value))}
        )

    def problem(self, problem: Output) -> None:
        """Add an error output."""
        self.all.append(problem)


def bounded(data: dict[str, str]) -> dict[str, str]:
    """Drop oversized representations, leaving a notice if none remains."""
    kept = {kind: text for kind, text in data.items() if len(text) <= MAX_SHOWN}
    return kept or {
        "text/plain": f"... not shown: longer than {MAX_SHOWN:,} characters"
    }


class Printed(io.TextIOBase):
    """The replacement for ``sys.stdout`` and ``sys.stderr`` while a cell runs."""

    def __init__(self, outputs: Outputs, name: str) -> None:
        self._outputs = outputs
        self._name = name

    def write(self, text: str) -> int:
        """Add ``text`` to the outputs."""
        self._outputs.write(self._name, text)
        return len(text)

    def writable(self) -> bool:
        """Return True."""
        return True
