"""The records of a partition that each node has reported or processed."""

from collections import defaultdict
from collections.abc import Iterator

from lessons.node import render
from lessons.projects.log.messages import (
    PARTITIONS,
    Assignment,
    CommitOffset,
    CommitResult,
    Metadata,
    Produce,
    Read,
)
from lessons.projects.log.properties import LOCATED, Place, Violation, claims
from lessons.projects.observe import prefix
from lessons.projects.progress import last_messages
from lessons.projects.story import actor
from lessons.projects.testbed import ADVERSARY
from lessons.trace import Faulted, Noted, Sent, Trace, TraceEvent, Violated
from lessons.viz.draw import Box, Chip, Content, Grid, Text

COLUMNS = 8  # The number of offsets shown.
MESSAGES_SHOWN = 10
LEGEND = (
    "Beside a broker: the records that it has acknowledged or served. Beside a "
    "consumer: those that it has processed."
)


class _Observer:
    def __init__(self, trace: Trace) -> None:
        self.names = [name for name in trace.nodes if name[1:].isdigit()]
        self.records: dict[Place, list[tuple[str, str]]] = defaultdict(list)
        self.roles: dict[tuple[str, int], str] = {}  # By node and partition.
        self.commits: dict[tuple[str, int], str] = {}
        self.focus = (0, 0)
        self.requested = 0  # The partition of the latest request of Alice or Bob.

    def add(self, name: str, place: Place, value: str) -> None:
        if (name, value) not in self.records[place]:
            self.records[place].append((name, value))
            self.focus = place

    def learn(self, event: Sent) -> None:
        match event.message:
            case Metadata(states):
                for partition, state in enumerate(states):
                    roles = {n: "not in the ISR" for n in self.names if n[0] == "b"}
                    roles |= dict.fromkeys(state.isr, "in the ISR")
                    roles[state.leader] = f"leads epoch {state.epoch}"
                    self.roles |= {(n, partition): role for n, role in roles.items()}
            case Assignment(_, generation, partitions):
                owned = ", ".join(map(str, partitions)) or "none"
                text = f"generation {generation}, partitions: {owned}"
                self.roles |= {(event.to, each): text for each in range(PARTITIONS)}
            case Produce(partition) | Read(partition) if event.node in ("alice", "bob"):
                self.requested = partition
            case CommitOffset(_, _, partition, offset):
                self.commits[event.node, partition] = f"commits offset {offset}"

    def locate(self, name: str, trace: Trace) -> None:
        """Turn to the place at which the named check has failed."""
        if ADVERSARY not in trace.nodes:  # A script works on one partition at a time.
            if self.focus[0] != self.requested:
                self.focus = (self.requested, 0)
            return
        for check in LOCATED:
            if check.__name__ == name:
                violation = next(check(trace), None)
                if isinstance(violation, Violation):
                    self.focus = violation.place

    def cell(self, name: str, place: Place) -> Content:
        records = self.records[place]
        own = [str(value) for node, value in records if node == name]
        tone = "failed" if len({value for _, value in records}) > 1 else "ok"
        return Chip("\n".join(own), tone=tone) if own else None

    def draw(self) -> Content:
        partition, last = self.focus
        offsets = range(last + 3)[-COLUMNS:]
        header = [Text(offset, tone="muted") for offset in offsets]
        rows: list[list[Content]] = [
            [Text(f"Partition {partition}", bold=True), *header]
        ]
        for name in self.names:
            lines = [each.get((name, partition)) for each in (self.roles, self.commits)]
            cells = [self.cell(name, (partition, offset)) for offset in offsets]
            rows.append([Box(name, lines, node=name), *cells])
        return [
            Grid(rows, gap=12, align="stretch"),
            Text(LEGEND, tone="muted", width=460),
        ]


def pictures(trace: Trace) -> Iterator[tuple[int, Content]]:
    """Draw the partition in which a new record was last seen, or a check failed."""
    observer = _Observer(trace)
    reported = defaultdict(list)
    for reply, place, value in claims(trace):
        reported[reply.index].append((place, value))
    yield 0, observer.draw()
    for event in trace:
        match event:
            case Sent():
                observer.learn(event)
                for place, value in reported[event.index]:
                    observer.add(event.node, place, value)
            case Noted(text="processes", facts={"checked": True, **facts}):
                observer.add(
                    event.node, (facts["partition"], facts["offset"]), facts["value"]
                )
            case Violated():
                observer.locate(event.invariant, trace)
            case _:
                continue
        yield event.index, observer.draw()


def steps(trace: Trace) -> Iterator[tuple[TraceEvent, str]]:
    """Tell of unrepeated records, new leaders, assignments and refused commits."""
    told = set()
    for event in trace:
        if (clause := _clause(event)) and clause not in told:
            told.add(clause)
            yield event, clause


def _clause(event: TraceEvent) -> str:
    match event:
        case Faulted(args={"operation": "produce_once", "args": [partition, value]}):
            producer = actor(event.args["client"])
            return f"{producer} sends {value!r} to partition {partition}"
        case Noted(node="controller", text="appoints", facts=facts):
            return "{leader} leads partition {partition} in epoch {epoch}".format(
                **facts
            )
        case Sent(message=Assignment(generation=generation, partitions=partitions)):
            share = f"the partitions {list(partitions)}"
            return f"{event.to} is assigned {share} in generation {generation}"
        case Sent(message=CommitResult(request, False)):
            return f"the coordinator refuses {event.to}'s {render(request)}"
    return ""


def replaced_record(trace: Trace) -> Iterator[str]:
    """List what a broker had heard when it reported a record that was replaced."""
    first: dict[Place, tuple[Sent, str]] = {}
    for reply, place, value in claims(trace):
        earlier, old = first.setdefault(place, (reply, value))
        if value != old:
            yield f"Until {earlier.node} first acknowledged or served {old}:"
            before = prefix(trace, earlier.index + 1)
            yield from last_messages(
                before, earlier.node, lambda _: True, MESSAGES_SHOWN
            )
            return
