"""Pictures of runs: the table with a gap, and the minimal partition."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from lessons.dataflow.message_queue.study.table import (
    AskEvents,
    EventsFound,
    StoreEvent,
)
from lessons.minimal import message_queue as minimal
from lessons.trace import Changed, Delivered, Fired, Invoked, Returned
from lessons.viz import Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)


def table_row(moment: Moment, number: int) -> list[Content]:
    """Draw one row of the orders table, and what Carol knows about it."""
    store, carol = moment["store"], moment["carol"]
    value = dict(enumerate(store.events, start=1)).get(number)
    note = Text("")
    if value is None:
        reserved = number <= store.drawn
        chip = Chip("uncommitted" if reserved else "", dashed=True, width=116)
    elif number in carol.seen:
        chip = Chip(f"order {value}" if number > 4 else "older", tone="ok", width=116)
        note = Text("read by Carol", tone="muted")
    elif number < carol.position:
        chip = Chip(f"order {value}", tone="failed", width=116)
        note = Text("never delivered", tone="failed", bold=True)
    else:
        chip = Chip(f"order {value}", tone="new", width=116)
    if number == carol.position:
        note = Text("← Carol's cursor", key="cursor", tone="new", bold=True)
    return [Text(f"row {number}"), chip, note]


def draw_table(moment: Moment) -> Content:
    """Draw the last rows of the orders table."""
    rows = [table_row(moment, number) for number in range(3, 8)]
    return Box("Orders table", Grid(rows, gap=10, align="start"))


def record_row(records: Sequence[tuple[str, int]], high_watermark: int) -> Content:
    """Draw pairs of a value and an epoch, in green below the high watermark."""
    chips = [
        Chip(
            f"{offset}: {value}\nepoch {epoch}",
            tone="ok" if offset < high_watermark else "pending",
            cue=offset >= high_watermark,
        )
        for offset, (value, epoch) in enumerate(records)
    ]
    lines = [Row(chips[start : start + 4], gap=4) for start in range(0, len(chips), 4)]
    return Column(lines, gap=4) if chips else Text("empty log", tone="muted")


def log_errors(moment: Moment, leader: str) -> list[Chip]:
    """Draw the records that a leader has appended twice, or has lost."""
    log = moment[leader].log
    origins = [(record.producer, record.sequence) for record in log]
    errors = [
        f"{offset}: {log[offset].value} is a duplicate"
        for offset, origin in enumerate(origins)
        if origin in origins[:offset]
    ]
    succeeded = [each for each in moment.operations if each.outcome == "ok"]
    acknowledged = [value for each in succeeded for value in each.args]
    for node in moment.servers:
        for offset, record in enumerate(node.fields.get("log", ())):
            is_promised = offset < node.high_watermark or record.value in acknowledged
            if is_promised and (record.producer, record.sequence) not in origins:
                errors.append(f"{offset}: {record.value} is missing")
    return [Chip(error, tone="failed") for error in dict.fromkeys(errors)]


def draw_broker(moment: Moment, name: str) -> Box:
    """Draw a broker with its log and high watermark."""
    node = moment[name]
    records = [(record.value, record.epoch) for record in node.log]
    summary = Text(
        f"high watermark {node.high_watermark}, log end {len(records)}", tone="muted"
    )
    is_wrong = moment.violation is not None and node.leading and node.up
    errors = log_errors(moment, name) if is_wrong else []
    return Box(
        f"Broker {name[1:]} ({name})",
        [record_row(records, node.high_watermark), errors, summary],
        node=name,
        badge="leader" if node.leading and node.up else "",
        tone="failed" if is_wrong else None,
        width=280,
    )


def status(moment: Moment, producer: str, idle: str = "idle") -> Content:
    """Draw the state of a producer's latest request."""
    operation = moment.last_operation(producer)
    if operation is None:
        return Text(idle, tone="muted")
    values = ", ".join(operation.args)
    if operation.returned is None:
        return Chip(f"sending {values}", tone="pending")
    return Chip(f"sent {values}", tone="ok" if operation.outcome == "ok" else None)


def arrange(clients: list[Box], brokers: list[Box], controller: Box) -> Content:
    """Put the brokers between their clients and the node that decides who leads."""
    logs = Column(brokers, gap=30)
    return Responsive(
        Row([Column(clients, gap=20), logs, controller], gap=50),
        Column([Row(clients, gap=6, overflow="wrap"), logs, controller], gap=36),
    )


def draw_partition(moment: Moment) -> Content:
    """Draw the clients, the brokers and the controller."""
    clients = []
    for node in moment.clients:
        is_consumer = "position" in node.fields
        text = f"position {node.position}" if is_consumer else status(moment, node.name)
        clients.append(Box(node.name.title(), text, node=node.name))
    brokers = [
        draw_broker(moment, node.name)
        for node in moment.servers
        if "log" in node.fields
    ]
    state = moment[minimal.CONTROLLER]
    facts = f"epoch {state.epoch}\nleader: {state.leader}\nISR: {', '.join(state.isr)}"
    controller = Box("Controller", facts, node=minimal.CONTROLLER)
    return arrange(clients, brokers, controller)


def label(message: object) -> str:
    """Return the text on a message, or "" for background traffic."""
    match message:
        case minimal.Produce(record=record):
            return record.value
        case minimal.Ack(offset=offset):
            return f"Ack {offset}"
        case minimal.Records(records=records):
            return ", ".join(record.value for record in records)
        case minimal.Diverging(epoch=epoch, end=end):
            return f"epoch {epoch} ends at {end}"
        case StoreEvent(text=text):
            return f"insert order {text}"
        case AskEvents(first=first):
            return f"rows from {first}?"
        case EventsFound(events=events):
            return ", ".join(f"row {number}" for number, _ in events) or "nothing new"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked(name=name, args=(value,)):
            return f"starts to {name} {value}"
        case Returned():
            return "has finished"
        case Delivered(message=minimal.PartitionState(epoch=epoch, leader=leader)):
            return f"hears that {leader or 'no broker'} leads in epoch {epoch}"
        case Fired():
            return "continues"
        case Changed(after={"events": _, "drawn": _}):
            return "holds four orders"
        case Changed(after={"events": _}):
            return "commits a row"
        case Changed(after={"drawn": number}):
            return f"assigns number {number}"
        case Changed(after={"log": log}):
            return f"holds {', '.join(record.value for record in log) or 'nothing'}"
        case Changed(after={"high_watermark": offset}):
            return f"has high watermark {offset}"
        case Changed(after={"isr": isr}):
            return f"sets the ISR to {', '.join(isr)}"
        case Changed(after={"epoch": epoch}):
            return f"enters epoch {epoch}"
        case Changed(after={"position": position}):
            return f"moves on to {position}"
        case Changed(after={"acknowledged": acknowledged}) if acknowledged:
            return "has an acknowledgement"
        case Changed():
            return "is ready"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the opening, and for the minimal partition.
TABLE_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_table)]}
VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_partition, messages=lambda m: "new" if label(m) else None)],
}
