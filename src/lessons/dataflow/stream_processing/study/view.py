"""Instrumented workers of the full package."""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any, ClassVar

from lessons.check import variant
from lessons.dataflow.stream_processing import (
    END_OF_TIME,
    CheckpointStore,
    InputWatermarks,
    SourceTask,
    StreamTask,
    StreamWorker,
    TransactionalSink,
)
from lessons.dataflow.stream_processing.runtime.messages import (
    CompleteCheckpoint,
    StreamBatch,
)
from lessons.sim import observer

IN_TIME, BEHIND, WATERMARK, PANE = 0, 1, 2, 7  # The kinds of observation.


class Plotted(StreamTask):
    """A task that reports its input and output to its worker, for display."""

    worker: Any
    operator: Any

    async def receive(self, sender: str, batch: StreamBatch) -> None:
        """Note the records, and the watermark if it moves."""
        before = self.operator.watermark
        for time, _, _ in json.loads(batch.records):
            [(_, end)] = self.operator.windows.assign(time)
            self.worker.plot(BEHIND if end <= before else IN_TIME, time)
        await super().receive(sender, batch)
        if (
            before != self.operator.watermark
            and abs(self.operator.watermark) < END_OF_TIME
        ):
            self.worker.plot(
                WATERMARK,
                self.operator.watermark,
                f"{self.deployment.attempt} {self.name}",
            )

    def route(self, edge: Any, records: Sequence[Any]) -> Any:
        """Record the panes for display."""
        for _, _, pane in records if edge.output == "main" else ():
            self.worker.plot(
                PANE,
                pane["start"],
                pane["end"],
                pane["value"] if type(pane["value"]) is int else "",
            )
        return super().route(edge, records)


class PlottingWorker(StreamWorker):
    """A worker that displays its tasks' reports."""

    watched: ClassVar[tuple[str, ...]] = ("seen", "runs")
    seen: Any = ()

    @property
    def runs(self) -> str:
        """The names of its tasks."""
        return " ".join([name for tasks in self.attempts.values() for name in tasks])

    def plot(self, tone: int, *facts: Any) -> None:
        """Record an observation with the current time."""
        self.seen += ((tone, round(self.now, 2), *facts),)


def worker_with(
    version: Any, base: type[PlottingWorker] = PlottingWorker
) -> type[PlottingWorker]:
    """Return a worker class in which ``version`` replaces one component."""
    task_classes = dict(base.task_classes)
    if issubclass(version, InputWatermarks):
        task_classes = {
            name: variant(kind, watermarks_class=version)
            for name, kind in task_classes.items()
        }
    else:
        sink = "sink" if issubclass(version, TransactionalSink) else ""
        task_classes["source" if issubclass(version, SourceTask) else sink] = version
    task_classes[""] = variant(task_classes[""], version.__name__, mixins=[Plotted])
    return variant(base, version.__name__, task_classes=task_classes)


@observer
class WatchedCheckpoints(CheckpointStore):
    """A store that shows the number of its latest complete checkpoint."""

    watched = ("checkpoint",)
    checkpoint = 0

    def on_complete_checkpoint(self, sender: str, complete: CompleteCheckpoint) -> None:
        """Show it, if it is complete now."""
        super().on_complete_checkpoint(sender, complete)
        self.checkpoint = max(
            (each.number for each in self.checkpoints(complete.checkpoint.job)),
            default=0,
        )
