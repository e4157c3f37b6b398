"""Text CRDT: time for 259,778 keystrokes, and document size with history."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from importlib import import_module
from typing import Any

from benchmarks.crdts.typist import Keystroke, keystrokes, typed
from benchmarks.report import Report, comparison, describe_speedups
from benchmarks.timing import Implementation, Work, absent, present, time_all
from lessons.replication.crdts.text import EgWalkerText
from lessons.replication.crdts.text.encoding import pack

KEYSTROKES = 259_778
PYCRDT, LORO, LORO_ONCE = (
    "pycrdt, one transaction per keystroke",
    "loro, one commit per keystroke",
    "loro, one commit in total",
)

Document = Any
Played = Callable[
    [Sequence[Keystroke]],
    tuple[Callable[[], object], Callable[[], str], Callable[[], int]],
]


def ours(
    strokes: Sequence[Keystroke],
) -> tuple[Callable[[], object], Callable[[], str], Callable[[], int]]:
    """Return functions that type into our text CRDT, read it and measure its size."""
    text = EgWalkerText()

    def play() -> None:
        for position, deleted, letters in strokes:
            if deleted:
                text.delete("ann", position, deleted)
            else:
                text.insert("ann", position, letters)

    return play, lambda: text.value, lambda: len(pack(text))


def pycrdt(
    strokes: Sequence[Keystroke],
) -> tuple[Callable[[], object], Callable[[], str], Callable[[], int]]:
    """Return the same three functions for pycrdt, which wraps Yjs's Rust port."""
    from pycrdt import Doc, Text

    document: Document = Doc()
    document["text"] = text = Text()

    def play() -> None:
        for position, deleted, letters in strokes:
            with document.transaction():
                if deleted:
                    del text[position : position + deleted]
                else:
                    text.insert(position, letters)

    return play, lambda: str(text), lambda: len(document.get_update())


def loro(
    each: bool, strokes: Sequence[Keystroke]
) -> tuple[Callable[[], object], Callable[[], str], Callable[[], int]]:
    """Return the same three functions for Loro. ``each`` commits every keystroke."""
    library: Any = import_module("loro")  # its stubs are not complete
    document = library.LoroDoc()
    text = document.get_text("text")

    def play() -> None:
        for position, deleted, letters in strokes:
            if deleted:
                text.delete(position, deleted)
            else:
                text.insert(position, letters)
            if each:
                document.commit()
        document.commit()

    return (
        play,
        lambda: str(text.to_string()),
        lambda: len(document.export(library.ExportMode.Snapshot())),
    )


def work(
    player: Played,
    strokes: Sequence[Keystroke],
    end: str,
    sizes: dict[str, int],
    name: str,
) -> Work:
    """Prepare an editing session, whose final text is checked and measured."""
    play, value, size = player(strokes)

    def count() -> int:
        sizes[name] = size()
        return len(strokes) if value() == end else 0

    return Work(play, count)


def measure(repetitions: int, long: bool, count: int = KEYSTROKES) -> Report:
    strokes = keystrokes(count)
    end, sizes = typed(strokes), dict[str, int]()

    def implementation(
        name: str, player: Played, package: str | None = None
    ) -> Implementation:
        return Implementation(
            name, partial(work, player, strokes, end, sizes, name), package
        )

    candidates = [
        implementation("EgWalkerText", ours),
        implementation(PYCRDT, pycrdt, "pycrdt"),
        implementation(LORO, partial(loro, True), "loro"),
        implementation(LORO_ONCE, partial(loro, False), "loro"),
    ]
    timings = time_all(present(candidates), repetitions)
    rows, ratios = comparison(timings, "keystrokes")
    return Report(
        name="crdt_text",
        title="text typed by one author",
        workload=(
            f"{count:,} keystrokes of a simulated session, "
            f"{sum(1 for s in strokes if s[1]):,} of them deletions, which leave "
            f"{len(end):,} characters. Each keystroke is a separate update."
        ),
        unit="keystrokes per second of processor time",
        rows=[
            {**row, "document, bytes": sizes[timing.implementation.name]}
            for row, timing in zip(rows, timings, strict=True)
        ],
        ratios=ratios,
        skipped=absent(candidates),
        conclusion=(
            f"Our text CRDT, written in Python, is {describe_speedups(ratios)}. Like "
            "the others, its document includes the whole history."
        ),
        repetitions=repetitions,
    )
