"""The input, output and checkpoints of a job, in the one form that invariants read.

There is an implementation for the minimal job, one for the full platform, and one for
a single task of the platform that is fed by scripted sources.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Hashable, Iterable, Iterator
from dataclasses import dataclass
from itertools import takewhile
from math import inf
from typing import TYPE_CHECKING, Any

from lessons.dataflow.stream_processing.runtime.messages import StreamBatch
from lessons.dataflow.stream_processing.study.checks import harness, workload
from lessons.minimal import stream_processing as minimal

if TYPE_CHECKING:
    from lessons.sim import State
    from lessons.sim.world import World

#: A key, and the start of a window in milliseconds.
Window = tuple[str, int]
#: How often each record is counted in each window. Records without an id share None.
Tally = Counter[tuple[Window, Hashable]]


@dataclass(frozen=True)
class InputRecord:
    """A record of the job's input, with its event time in milliseconds."""

    key: str
    time: int
    id: Hashable = None


class JobState:
    """What the invariants need to know. A node that is down contributes nothing."""

    #: The length of a window, in milliseconds.
    window = minimal.WINDOW
    #: The simulated time until which to wait for missing results.
    deadline = 20.0

    def __init__(self, world: World) -> None:
        self.machines = world.machines

    def node(self, name: str) -> Any:
        """Return a node, if it is up."""
        process = self.machines[name].process
        return process and process.node

    def window_of(self, record: InputRecord) -> Window:
        """Return the window to which a record belongs."""
        return record.key, record.time // self.window * self.window

    def name_of(self, window: Window) -> str:
        """Name a window as the pictures do, such as "home 1–2 s"."""
        key, start = window
        return f"{key} {start / 1000:g}–{(start + self.window) / 1000:g} s"

    def tally(self, records: Iterable[InputRecord]) -> Tally:
        """Count records as a batch job would."""
        return Counter((self.window_of(record), record.id) for record in records)

    def logs(self) -> list[list[InputRecord]]:
        """Return the records of each input partition, in order."""
        raise NotImplementedError

    def out_of_orderness(self) -> int | None:
        """Return the watermarks' lag, or None if any record may turn out late."""
        return 0

    def closed_before(self) -> float:
        """Return the event time before which all windows must close in the end."""
        return inf

    def unsent(self) -> int:
        """Return how many records have yet to be written to the input."""
        return 0

    def published(self) -> int:
        """Return the size of the output, which tells cheaply whether it has grown."""
        raise NotImplementedError

    def output(self) -> list[Hashable]:
        """Return a description of each item that must be published only once."""
        raise NotImplementedError

    def results(self) -> Iterator[tuple[Window, Tally]]:
        """Yield each published result. A later one for a window is a correction."""
        raise NotImplementedError

    def dropped(self) -> Tally:
        """Return the records that were reported as dropped."""
        return Counter()

    def may_expire(self) -> bool:
        """Return whether the log can delete a record before the job has read it."""
        return False

    def expired(self) -> Tally:
        """Return the records that expired from the log before the job read them."""
        return Counter()

    def unread(self) -> str | None:
        """If records may expire, describe any input that no checkpoint covers yet."""
        return None

    def new_checkpoint(self) -> tuple[list[int], Tally] | None:
        """Return the offsets of a new checkpoint, and the records that it reflects."""
        raise NotImplementedError

    def watermarks(self, state: State) -> Iterator[tuple[str, Hashable, int]]:
        """Yield each task's name, something that identifies its run, and watermark."""
        yield from ()


class MinimalJob(JobState):
    """The minimal job. The scenarios attach its input to the sink."""

    checked = 0

    def logs(self) -> list[list[InputRecord]]:
        """Return the logs that the sources read."""
        logs = self.node(minimal.SINK).logs
        return [[InputRecord(it.key, it.time) for _, it in log] for log in logs]

    def out_of_orderness(self) -> int:
        """Return the sources' bound."""
        return int(self.node(minimal.SINK).out_of_orderness)

    def closed_before(self) -> float:
        """Return the start of the window in which the final watermark lies."""
        newest = min(max(record.time for record in log) for log in self.logs())
        return minimal.window_start(newest - self.out_of_orderness())

    def published(self) -> int:
        """Return the length of the sink's output."""
        sink = self.node(minimal.SINK)
        return len(sink.published) if sink else 0

    def items(self, kind: type) -> list[Any]:
        """Return the published counts, or the records that were dropped."""
        sink = self.node(minimal.SINK)
        return [it for it in sink.published if isinstance(it, kind)] if sink else []

    def output(self) -> list[Hashable]:
        """Describe the counts. Two dropped records may rightly be equal."""
        counts = self.items(minimal.Count)
        return [f"the count of {self.name_of((it.key, it.start))}" for it in counts]

    def results(self) -> Iterator[tuple[Window, Tally]]:
        """Yield the published counts."""
        for count in self.items(minimal.Count):
            yield (count.key, count.start), self.total([count])

    def dropped(self) -> Tally:
        """Return the records in the output."""
        return self.total(self.items(minimal.Record))

    def total(self, items: Iterable[object]) -> Tally:
        """Add up records and counts."""
        total: Tally = Counter()
        for item in items:
            if isinstance(item, minimal.Record):
                total += self.tally([InputRecord(item.key, item.time)])
            elif isinstance(item, minimal.Count):
                total[(item.key, item.start), None] += item.count
        return total

    def new_checkpoint(self) -> tuple[list[int], Tally] | None:
        """Add up the open windows and the output of the latest checkpoint."""
        sink = self.node(minimal.SINK)
        if not sink or not sink.latest.snapshots or sink.completed == self.checked:
            return None
        self.checked = sink.completed
        saved = dict(sink.latest.snapshots)
        counts = [count for snapshot in saved.values() for count in snapshot.counts]
        offsets = [
            saved.get(name, minimal.Snapshot()).offset for name in minimal.SOURCES
        ]
        return offsets, self.total([*counts, *sink.latest.output])

    def watermarks(self, state: State) -> Iterator[tuple[str, Hashable, int]]:
        """Yield the watermarks. A task runs anew in each epoch."""
        for task in state.watching("watermark"):
            yield task.name, task.epoch, task.watermark


class PlatformJob(JobState):
    """Alice's job on the full platform. A click's id is its phone and its number."""

    window = workload.WINDOW
    checked: object = None

    def logs(self) -> list[list[InputRecord]]:
        """Return the clicks that each phone has sent."""
        logs: list[list[InputRecord]] = [[], []]
        for (phone, number), click in self.node("alice").sent.items():
            logs[phone].append(InputRecord(click["page"], click["at"], (phone, number)))
        return logs

    def out_of_orderness(self) -> int | None:
        """Return the job's bound. If inputs can be idle, any record may be late."""
        topology = self.node("alice").topology
        return None if topology.idle else int(topology.out_of_orderness)

    def unsent(self) -> int:
        """Return how many clicks the phones have yet to send."""
        alice = self.node("alice")
        return int(2 * alice.clicks - len(alice.sent))

    def read(self, stream: str) -> list[Any]:
        """Return the records that Alice has read from a stream."""
        return list(self.node("alice").results(stream)) if self.node("alice") else []

    def published(self) -> int:
        """Return how many panes and dropped clicks Alice has read."""
        return len(self.read("panes")) + len(self.read("dropped"))

    def output(self) -> list[Hashable]:
        """Describe the panes and the dropped clicks."""
        return [str(item) for item in (*self.read("panes"), *self.read("dropped"))]

    def results(self) -> Iterator[tuple[Window, Tally]]:
        """Yield the panes."""
        for pane in self.read("panes"):
            window = (pane["key"], pane["start"])
            yield window, Counter((window, tuple(click)) for click in pane["value"])

    def dropped(self) -> Tally:
        """Return the clicks in the stream of dropped records."""
        return self.total(item["event"] for item in self.read("dropped"))

    def total(self, clicks: Iterable[list[int]]) -> Tally:
        """Count the clicks with these ids."""
        logs = self.logs()
        return self.tally(logs[phone][number] for phone, number in clicks)

    def may_expire(self) -> bool:
        """Return whether the clicks have a short retention period."""
        return bool(self.node("alice").retention)

    def expired(self) -> Tally:
        """Return the clicks in reported gaps, and those before the first one read.

        The job reports gaps only after its first checkpoint. Until then, a restart
        begins at the oldest click that is still in the log.
        """
        if not self.may_expire():
            return Counter()
        read = {id for _, tally in self.results() for _, id in tally}
        read |= {id for _, id in self.dropped()}
        ids = {
            record.id
            for log in self.logs()
            for record in takewhile(lambda record: record.id not in read, log)
        }
        for gap in (item["event"] for item in self.read("gaps")):
            ids |= {(gap["partition"], n) for n in range(gap["offset"], gap["end"])}
        return self.tally(it for log in self.logs() for it in log if it.id in ids)

    def unread(self) -> str | None:
        """Describe a job that is stuck, whose missing results expiry would excuse."""
        if not self.may_expire():
            return None
        store = self.node("store")
        alice = self.node("alice")
        offsets = [
            offset
            for newest in store.checkpoints(alice.job)[-1:]
            for task in newest.tasks
            if "read" in task
            for offset, *_ in json.loads(store.state(newest, task)).values()
        ]
        if min(offsets, default=0) <= alice.clicks:
            return f"the job has checkpointed only the offsets {offsets}"
        return None

    def new_snapshots(self) -> dict[str, Any]:
        """Load the latest checkpoint if it is new or the store has restarted."""
        store = self.node("store")
        alice = self.node("alice")
        if not (alice and hasattr(store, "engine")):
            return {}
        if self.checked == (store, store.checkpoint):
            return {}
        self.checked = store, store.checkpoint
        return {
            task: json.loads(store.state(newest, task))
            for newest in store.checkpoints(alice.job)[-1:]
            for task in newest.tasks
        }

    def new_checkpoint(self) -> tuple[list[int], Tally] | None:
        """Return the sources' offsets, and the clicks that the counters have seen."""
        offsets: dict[int, int] = {}
        clicks = []
        for task, snapshot in self.new_snapshots().items():
            if "read" in task:
                offsets |= {int(name): at for name, (at, *_) in snapshot.items()}
            elif "count" in task:
                clicks += [it for row in snapshot["stores"]["seen"] for it in row[2]]
        if not offsets:
            return None
        alice = self.node("alice")
        read = [alice.records_before(phone, offsets[phone]) for phone in (0, 1)]
        return read, self.total(clicks)

    def tasks(self, state: State) -> list[Any]:
        """Return the tasks of all workers."""
        workers = [self.node(worker.name) for worker in state.watching("runs")]
        return [task for worker in workers for task in worker.tasks]

    def watermarks(self, state: State) -> Iterator[tuple[str, Hashable, int]]:
        """Yield the watermarks. Each attempt creates new task objects."""
        for task in self.tasks(state):
            yield task.name, task, task.operator.watermark


class StagedJob(JobState):
    """One task of the platform, which counts the clicks of two scripted phones."""

    def logs(self) -> list[list[InputRecord]]:
        """Return the clicks in each phone's script."""
        return [
            [
                InputRecord("clicks", time)
                for _, item in self.node(phone).script
                if isinstance(item, StreamBatch)
                for time, _, _ in json.loads(item.records)
            ]
            for phone in harness.PHONES
        ]

    def published(self) -> int:
        """Return the number of windows that have fired."""
        return len(self.node("counter").counts)

    def output(self) -> list[Hashable]:
        """Describe the counts."""
        return list(self.node("counter").counts.items())

    def results(self) -> Iterator[tuple[Window, Tally]]:
        """Yield the last count of each window."""
        for start, count in self.node("counter").counts.items():
            yield ("clicks", start), Counter({(("clicks", start), None): count})

    def new_checkpoint(self) -> tuple[list[int], Tally] | None:
        """Return what the nodes have saved. It all belongs to the first window."""
        *offsets, count = (self.node(it).saved for it in (*harness.PHONES, "counter"))
        if None in (*offsets, count):
            return None
        return offsets, Counter({(("clicks", 0), None): count})


def job_state(world: World) -> JobState:
    """Return the state of whichever job is being simulated."""
    if minimal.SINK in world.machines:
        return MinimalJob(world)
    return StagedJob(world) if "counter" in world.machines else PlatformJob(world)
