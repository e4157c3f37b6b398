"""The lab's board: what the reader can do, and what the lab says about it."""

from __future__ import annotations

from lessons.lab import (
    Board,
    Button,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    ask,
    refuse_unless,
)
from lessons.minimal.search import IndexWriter, InvertedIndex, Segment, analyze, search
from lessons.storage.search.study.lab.view import IDS, IndexPicture, Text
from lessons.storage.search.study.minimal_checks import CrashableDisk

MAX_SEGMENTS = 5  # So that the picture fits.


class SegmentBoard(Board):
    """One shard, on which the query runs again after each action."""

    def __init__(self, seed: int = 1, *, design: type = IndexWriter) -> None:
        self.disk = CrashableDisk()
        self.writer: IndexWriter = design(self.disk)
        self.query = "fox"
        self.merging = False
        self.recovered: set[int] = set()  # Buffered when the power was last cut.
        self.written: dict[int, str] = {}
        self.numbers: dict[InvertedIndex, int] = {}
        self.ask_write(1, "red fox")
        self.ask_write(2, "red hen")
        self.ask_refresh()
        self.ask_write(3, "fox fox")
        self.ask_refresh()
        self.ask_write(4, "red fox")

    @property
    def segments(self) -> dict[int, Segment]:
        """The current segments by number, oldest first."""
        numbered = {self.numbers[each.index]: each for each in self.writer.segments}
        return dict(sorted(numbered.items()))

    def _number_segments(self) -> None:
        for segment in self.writer.segments:
            self.numbers.setdefault(segment.index, len(self.numbers) + 1)

    @property
    def hits(self) -> list[tuple[int, float, str]]:
        """The id, score and text of each hit, best first."""
        return list(search([self.writer.searcher()], self.query))

    @property
    def scores(self) -> dict[int, float]:
        """The score of each hit, best first."""
        return {id: score for id, score, _ in self.hits}

    @property
    def is_wrong(self) -> bool:
        """Whether the live documents differ from those at the last refresh."""
        live = [
            (id, each.index.texts[id])
            for each in self.writer.segments
            for id in each.live()
        ]
        return sorted(live) != sorted(self.refreshed.items())

    def ask_write(self, id: int = 1, text: Text = "owl") -> None:
        """Add or replace a document."""
        refuse_unless(id in IDS, "id", id, "from 1 to 4")
        self.writer.write(id, text)
        self.written[id] = text
        self.caption = (
            f"“{text}” is durable as document {id}, but searches ignore it, because "
            "it is only in the log and the buffer."
        )

    def ask_delete(self, id: int = 1) -> None:
        """Delete a document."""
        refuse_unless(id in IDS, "id", id, "from 1 to 4")
        self.writer.write(id, None)
        self.written.pop(id, None)
        self.caption = (
            f"The deletion of document {id} is logged. A refresh will make it visible."
        )

    def ask_refresh(self) -> None:
        """Publish the buffered writes."""
        if len(self.writer.segments) >= MAX_SEGMENTS and any(
            self.writer.buffer.values()
        ):
            self.caption = "The picture is full. Merge two segments first."
            return
        ids = [str(each) for each in sorted(self.writer.buffer)]
        self.writer.refresh()
        self._number_segments()
        self.refreshed = dict(self.written)
        self.caption = "The buffer is empty, so the refresh changes nothing."
        if ids:
            changes = f"change to Doc {ids[0]}"
            if len(ids) > 1:
                changes = f"changes to Docs {', '.join(ids[:-1])} and {ids[-1]}"
            self.caption = (
                f"Searches now see the {changes}. Every score uses the new "
                "collection statistics."
            )

    def ask_crash(self) -> None:
        """Cut the power, and recover from the synced log."""
        self.recovered = set(self.writer.buffer)
        self.disk = CrashableDisk(self.disk.synced)
        self.writer = type(self.writer)(self.disk)
        self._number_segments()
        self.refreshed = dict(self.written)
        self.merging = False
        self.caption = (
            f"Memory is lost. Recovery replays all {self.writer.next_record} log "
            "records into one segment."
        )

    def ask_merge(self, first: int = 1, second: int = 2) -> None:
        """Begin to merge two segments, which are numbered from 1."""
        numbered = self.segments.items()
        inputs = [each for number, each in numbered if number in (first, second)]
        if self.merging or not inputs:
            self.caption = "A merge needs existing segments, and no other merge."
            return
        self.writer.begin_merge(inputs)
        self.merging = True
        self.caption = (
            "The merge copies the live documents. Searches use its inputs until you "
            "finish it."
        )

    def ask_finish(self) -> None:
        """Replace the inputs of the merge with its output."""
        if not self.merging:
            self.caption = "No merge is running. Drag one segment onto another."
            return
        self.writer.finish_merge()
        self._number_segments()
        self.merging = False
        effect = "The same documents are live, so no score changes."
        if self.is_wrong:
            effect = "A deletion was marked only in an input."
        self.caption = f"Segment {len(self.numbers)} replaces the inputs. {effect}"

    def ask_query(self, words: str = "red fox") -> None:
        """Search for documents that contain any of these words."""
        self.query = words[:24]
        terms = analyze(self.query)
        stats = self.writer.searcher().statistics(terms)
        counts = ", ".join(
            f"“{term}” is in {count}"
            for term, count in stats.document_frequency.items()
        )
        self.caption = (
            f"Live documents: {stats.documents}. "
            f"{counts or 'The query has no term that is in any'} of them."
        )

    def draw(self, stage: Stage) -> Picture:
        sketch = IndexPicture(self, stage)
        if self.is_wrong:
            return self.picture(
                sketch, f"{self.caption} Searches can find removed text.", "failed"
            )
        return self.picture(sketch)

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Refresh", ask("refresh"), kind="primary"),
            Button("Cut the power", ask("crash")),
        ]

    def invariants(self) -> list[InvariantStatus]:
        description = "Exactly the refreshed documents are live."
        return [InvariantStatus("MatchesLastRefresh", description, not self.is_wrong)]
