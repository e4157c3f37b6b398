"""Pictures of runs: the regions, their logs, and the writes that were lost."""

from __future__ import annotations

from typing import Any

from lessons.agreement.multi_region.study.datacenters import PLACES
from lessons.agreement.multi_region.study.minimal_scenarios import lost_writes
from lessons.minimal import multi_region as minimal
from lessons.minimal.multi_region import Entry
from lessons.trace import Changed, Fired, Invoked, Operation, Returned, Trace
from lessons.viz import Style, Table, table
from lessons.viz.draw import (
    Bar,
    Box,
    Chip,
    Column,
    Content,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)

SHOWN = 3  # The number of writes that fit in a region's box on a phone.


def acknowledged(moment: Moment) -> list[Entry]:
    """Return the writes that have been acknowledged so far."""
    done = [op for op in moment.operations if op.outcome == "ok"]
    return [op.value for op in done if op.name == "write"]


def regions(moment: Moment) -> list[str]:
    """Return the regions of the run, starting with east."""
    return [name for name in PLACES if name in moment.nodes]


def logs(moment: Moment) -> dict[str, minimal.Log]:
    """Return each region's log."""
    return {name: moment[name].fields.get("log", ()) for name in regions(moment)}


def primaries(moment: Moment) -> list[str]:
    """Return the running regions that consider themselves primary."""
    return [
        n
        for n in regions(moment)
        if moment[n].up and moment[n].fields.get("is_primary")
    ]


def conflicts(moment: Moment) -> list[Entry]:
    """Return the acknowledged writes that a newer log or a rival primary lacks."""
    writes = acknowledged(moment)
    found = lost_writes(writes, logs(moment).values())
    if len(rivals := primaries(moment)) > 1:
        found += [e for e in writes if any(e not in moment[n].log for n in rivals)]
    return found


def region(moment: Moment, name: str) -> Box:
    """Draw a region with its role, its epoch and its latest writes."""
    writes = [entry for entry in logs(moment)[name] if entry.key]
    tones = dict.fromkeys(acknowledged(moment), "ok")
    tones |= dict.fromkeys(conflicts(moment), "failed")
    chips = [Chip(e.value, tone=tones.get(e, "pending")) for e in writes[-SHOWN:]]
    role: Content = Chip("replica", tone="muted")
    if name in primaries(moment):
        role = Chip("PRIMARY", tone="failed" if len(primaries(moment)) > 1 else "new")
    epoch = Text(f"epoch {moment[name].fields.get('epoch', 0)}", tone="muted")
    log = Row(chips, gap=3) if chips else Text("no writes", tone="muted")
    return Box(name.title(), [role, epoch, log], node=name)


def missed_write(moment: Moment, read: Operation) -> Entry | None:
    """Return the client's own write that a read has missed, in a failed run."""
    if moment.violation is None or read.name != "read":
        return None
    position = read.value.position if read.value else minimal.START
    for op in reversed(moment.operations):
        if op.client == read.client and op.name == "write" and op.outcome == "ok":
            entry: Entry = op.value
            if entry.key == read.args[0] and entry.position > position:
                return entry
    return None


def client(moment: Moment, name: str) -> Box | None:
    """Draw a client with the state of its latest operation, if it is in the run."""
    if name not in moment.nodes:
        return None
    operation = moment.last_operation(name)
    status: Content
    if operation is None:
        status = Text("idle", tone="muted")
    elif operation.returned is None:
        status = Chip("waiting", tone="pending")
    elif operation.value == "HistoryLost":
        status = Chip("history lost", tone="failed")
    elif operation.outcome != "ok":
        status = Chip("timed out", tone="pending")
    else:
        verb = "wrote" if operation.name == "write" else "read"
        value = operation.value.value if operation.value else "nothing"
        status = Chip(f"{verb} {value}", tone="ok" if operation.value else "pending")
        if missed := missed_write(moment, operation):
            status = [f"wrote {missed.value}", Chip(f"read {value}", tone="failed")]
    return Box(name.title(), status, node=name)


def draw(moment: Moment, extra: Content = None) -> Content:
    """Draw west and europe above east, with the clients next to their regions."""
    summary: Content
    if len(primaries(moment)) > 1:
        summary = Text("Two primaries, two different logs", tone="failed", bold=True)
    else:
        lost = len(conflicts(moment))
        tone = "failed" if lost else "muted"
        summary = Text(f"Acknowledged writes lost: {lost}", tone=tone, bold=bool(lost))
    bob = client(moment, "bob")
    carol = client(moment, "carol")
    boxes = [region(moment, name) for name in regions(moment)[1:]]
    others = boxes[:2]
    further = [Row(boxes[at : at + 2], gap=30) for at in range(2, len(boxes), 2)]
    east = [client(moment, "alice"), region(moment, "east")]
    wide = [Row([bob, Row(others, gap=64), carol, extra], gap=32), Row(east, gap=80)]
    top = Column([Row([bob, carol, extra], gap=30), Row(others, gap=30)], gap=22)
    narrow = [top, Row(east, gap=36), *further]
    if further:
        wide.append(Row(further, gap=30))
    return [Responsive(Column(wide, gap=80), Column(narrow, gap=56)), summary]


def draw_with_lease(moment: Moment) -> Content:
    """Draw the regions, and the lease server with its countdown."""
    fields = moment["leases"].fields
    left = fields.get("remaining", 0)
    countdown = Bar(left, fields.get("lease", 1), f"{left} s" if left else "free")
    return draw(moment, Box("Lease server", countdown, node="leases"))


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.Write(value=value):
            return f"Write {value}"
        case minimal.RequestLease(epoch=epoch):
            return "Renew" if epoch else "Acquire"
    return type(message).__name__


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked(args=args):
            return f"starts to write {args[1]}" if args[1:] else "starts to read"
        case Returned(outcome="ok", value=entry):
            return f"gets the result {entry.value if entry else 'nothing'}"
        case Returned(value="HistoryLost"):
            return "learns that a write has been lost"
        case Returned():
            return "times out"
        case Fired():
            return "wakes up"
        case Changed(after={"is_primary": is_primary}):
            return "is the primary" if is_primary else "is a replica"
        case Changed(after={"log": log}):
            return f"has a log that ends at {minimal.last(log)}"
        case Changed(after={"epoch": epoch}):
            return f"is in epoch {epoch}"
        case Changed(after={"remaining": seconds}):
            return f"has {seconds} s left on the lease"
        case Changed():
            return "records the result"
    return ""


def results(trace: Trace, caption: str) -> Table:
    """Tabulate the clients' operations, their results and their latencies."""
    rows = []
    for operation in trace.history():
        result = operation.value or "nothing"
        if result == "TimedOut":
            result = "timed out"
        elif isinstance(result, Entry):
            result = f"{result.value} at {result.position}"
        latency = round(1000 * ((operation.returned or 0) - operation.called))
        rows.append([operation.client.title(), operation.name, result, latency])
    return table(rows, caption, ["client", "operation", "result", "latency (ms)"])


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for a design without a lease, and for one with a lease.
NO_LEASE_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw, messages=lambda message: None)],
}
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_with_lease)]}
