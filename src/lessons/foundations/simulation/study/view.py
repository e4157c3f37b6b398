"""Pictures of runs: the lost update, the counter's memory and disk, and the pool."""

from __future__ import annotations

from typing import Any

from lessons.foundations.simulation.counter import Total
from lessons.foundations.simulation.study.checks.naive import ReadTotal, WriteTotal
from lessons.minimal import simulation as minimal
from lessons.trace import Changed, Delivered, Fired, Invoked, Returned, Sent
from lessons.viz import Style
from lessons.viz.draw import (
    Action,
    Box,
    Chip,
    Column,
    Content,
    Group,
    Message,
    Moment,
    Row,
    Scene,
    SequenceDiagram,
    Text,
)


def label(message: object) -> str:
    """Return the text on a message."""
    match message:
        case minimal.Ack(number=number):
            return f"Ack no. {number}"
        case minimal.Add(number=number):
            return f"Add no. {number}"
        case Total(value=value):
            return f"total is {value}"
        case ReadTotal():
            return "read"
        case WriteTotal(value=value):
            return f"write {value}"
    return type(message).__name__


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked():
            return "starts to add 1"
        case Returned():
            return "completes the addition"
        case Fired(name=name):
            return "times out" if name == "on_timeout" else "wakes up"
        case Changed(after={"total": total}):
            return f"has a total of {total}"
        case Changed(after={"acknowledged": int(number)}) if number:
            return f"has an acknowledgement for addition {number}"
        case Changed(after={"begun": int(number)}) if number:
            return f"waits for the reply to addition {number}"
        case Changed():
            return "is ready"
    return ""


def tally(moment: Moment) -> Chip:
    """Compare the total with the additions that were begun and acknowledged."""
    total = moment["counter"].total
    begun = sum(client.begun for client in moment.clients)
    acknowledged = sum(client.acknowledged for client in moment.clients)
    tone = "failed" if moment.violation else None
    if total > begun:
        return Chip(f"begun {begun}, stored {total}", tone=tone)
    return Chip(f"acknowledged {acknowledged}, stored {total}", tone=tone)


def draw_lost_update(moment: Moment) -> Content:
    """Draw the requests and replies so far, in the order of the counter's events."""
    steps: list[Message | Action] = []
    total = 0
    for event in moment.events:
        match event:
            case Sent(node="counter", to=client, message=reply):
                text = label(reply)
                steps.append(Message("Counter", client.title(), text, tone="muted"))
            case Delivered(node="counter", sender=client, message=request):
                steps.append(Message(client.title(), "Counter", label(request)))
                if isinstance(request, WriteTotal):
                    tone = "failed" if request.value <= total else "ok"
                    text = f"{total} → {request.value}"
                    steps.append(Action("Counter", text, tone=tone))
                    total = request.value
    diagram = SequenceDiagram(["Alice", "Counter", "Bob"], steps)
    return Column([tally(moment), diagram], gap=10)


def memory_and_disk(moment: Moment) -> Box:
    """Draw the counter, with its memory and, if that is watched, its disk."""
    counter = moment["counter"]
    absent = "erased" if counter.liveness == "down" else "empty"
    memory: list[Content] = [Text(absent, tone="muted")]
    if counter.up:
        tone = "failed" if moment.violation else None
        memory = [Chip(f"total {counter.total}", tone=tone)]
        for client, number in counter.fields.get("table", {}).items():
            memory.append(Text(f"{client.title()}: no. {number}"))
        if counter.fields.get("table") == {}:
            memory.append(Text("empty table", tone="muted"))
    parts = [Group("Memory", Column(memory, gap=4))]
    if "written" in counter.fields:
        disk = [Chip(f"written: {counter.written}")]
        parts.append(Group("Disk", Column(disk, gap=4)))
    return Box("Counter", Row(parts, gap=10, align="start"), node="counter")


def draw_counter(moment: Moment) -> Content:
    """Draw the clients above the counter."""
    clients = []
    for client in moment.clients:
        status: Content = Text("idle", tone="muted")
        if client.begun > client.acknowledged:
            status = Chip(f"no. {client.begun} pending", tone="pending")
        elif client.acknowledged:
            status = Chip(f"no. {client.acknowledged} done", tone="ok")
        clients.append(Box(client.name.title(), status, node=client.name))
    nodes = Column([Row(clients, gap=30), memory_and_disk(moment)], gap=70)
    return Column([nodes, tally(moment)], gap=12)


def draw_pool(moment: Moment) -> Content:
    """Draw a pool's queue and its workers."""
    pool = moment.servers[0]
    blocked = "failed" if moment.violation else "pending"
    states = [
        *[Chip("waits for a queued job", tone=blocked)] * pool.stuck,
        *[Chip("busy", tone="new")] * (pool.workers - pool.idle - pool.stuck),
        *[Chip("idle", tone="muted")] * pool.idle,
    ]
    workers = [Box(f"Worker {n}", state) for n, state in enumerate(states, start=1)]
    jobs = [Chip("job", tone="new") for _ in range(pool.queued)]
    queue = Box("Queue", Row(jobs, gap=4) if jobs else Text("empty", tone="muted"))
    return Row([queue, Column(workers, gap=12)], gap=40)


def pool_says(event: object) -> str:
    """Describe a change of the pool or of its client."""
    return "updates its job counts" if isinstance(event, Changed) else ""


STYLE = Style(label=label, narrate=narrate)
OPENING_VIEW: dict[str, Any] = {
    "layout": [Scene(draw_lost_update, messages=False)],
    "style": STYLE,
}
VIEW: dict[str, Any] = {"layout": [Scene(draw_counter)], "style": STYLE}
POOL_VIEW: dict[str, Any] = {
    "layout": [Scene(draw_pool, messages=False)],
    "style": Style(label=label, narrate=pool_says),
}
