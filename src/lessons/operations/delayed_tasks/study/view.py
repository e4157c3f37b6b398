"""The task board: where each task is, who is running it, and what Alice receives."""

from __future__ import annotations

from math import ceil
from typing import Any

from lessons.minimal import delayed_tasks as minimal
from lessons.operations.delayed_tasks import Claim, messages
from lessons.operations.delayed_tasks.study.checks.observation import Card
from lessons.operations.delayed_tasks.study.checks.workload import SHOP, STORE, Invoice
from lessons.trace import Changed, Faulted, Fired, Invoked, Returned, Trace
from lessons.viz import Style, Table, table
from lessons.viz.draw import (
    Bar,
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Group,
    Moment,
    Responsive,
    Row,
    Scene,
    Space,
    Text,
)

COLUMNS = {
    "Scheduled": ("scheduled",),
    "Ready": ("ready",),
    "Leased": ("leased",),
    "Finished": ("done", "dead", "cancelled"),
}
TONES = {"ready": "new", "leased": "muted", "done": "ok", "dead": "failed"}


def draw_card(moment: Moment, card: Card) -> list[Content]:
    """Draw a task, with its due time, the rest of its lease or its outcome."""
    if moment.violation and moment.violation.reason.startswith(f"{card.id} was done"):
        revived = Chip(card.id, key=f"task {card.id}", tone="failed")
        return [revived, Text("was done", tone="failed", bold=True)]
    chip = Chip(card.id, key=f"task {card.id}", tone=TONES.get(card.state))
    if card.state == "leased":
        lease = card.lease / 1000
        left = min(lease, max(0, ceil(card.due / 1000 - moment.time)))
        return [chip, Bar(left, lease, f"{left:g} s", tone="pending", width=50)]
    if card.state == "scheduled":
        return [chip, Text(f"due {card.due / 1000:.1f} s", tone="muted")]
    return [chip, None if card.state == "ready" else Text(card.state, tone="muted")]


def draw_queue(moment: Moment, *, wide: bool) -> Box:
    """Draw the server's tasks by state."""
    cards = moment[STORE].fields.get("cards", ())
    columns = {
        title: [draw_card(moment, card) for card in cards if card.state in states]
        for title, states in COLUMNS.items()
    }
    board: Content
    if wide:
        groups = [
            Group(title, Column([Space(90, 1), drawn], gap=4))
            for title, drawn in columns.items()
        ]
        board = Row(groups, gap=6, align="start")
    else:
        rows = [
            [Text(title), Column([Row(parts) for parts in drawn] or Space(170, 26))]
            for title, drawn in columns.items()
        ]
        board = Grid(rows, align="start", row_gap=4)
    missing = []
    if moment.violates("AcceptedTaskIsStored", "AcceptedTasksSurviveRestart"):
        lost = set(moment[SHOP].accepted) - {card.id for card in cards}
        missing = [Chip(f"{id} is not stored", tone="failed") for id in sorted(lost)]
    return Box("Queue server", [missing, board], node=STORE)


def draw_inbox(moment: Moment) -> Box:
    """Draw the delivered invoices, with duplicates in red."""
    node = moment["mail" if "mail" in moment.nodes else "alice"]
    got = node.fields.get("got", ())
    chips: list[Content] = []
    for invoice in dict.fromkeys(got):
        if got.count(invoice) == 1:
            chips.append(Chip(invoice, tone="ok"))
        else:
            chips.append(Chip(f"{invoice}, {got.count(invoice)} copies", tone="failed"))
    return Box("Alice's inbox", chips or Text("empty", tone="muted"), node=node.name)


def draw_worker(moment: Moment, name: str) -> Box:
    """Draw a worker, with the task that it is running."""
    job = moment[name].fields.get("job") if moment[name].up else None
    status = Chip(job, tone="new") if job else Text("no task", tone="muted")
    if moment.violation and not moment[name].up and moment[name].fields.get("job"):
        status = Chip(f"lost {moment[name].job.split()[0]}", tone="failed")
    return Box(f"Worker {name[1:]}", status, node=name, width=100)


def draw(moment: Moment) -> Content:
    """Draw the shop, the queue, the workers and the inbox."""
    accepted = len(moment[SHOP].fields.get("accepted", ()))
    shop = Box("Shop", f"{accepted} accepted", node=SHOP)
    first, *others = (
        draw_worker(moment, name) for name in moment.nodes if name.startswith("w")
    )
    inbox = draw_inbox(moment)
    wide = [shop, draw_queue(moment, wide=True), Row([first, inbox, *others], gap=60)]
    narrow = [
        draw_queue(moment, wide=False),
        Row([first, *others], gap=40),
        Row([shop, inbox], gap=24),
    ]
    return Responsive(Column(wide, gap=36), Column(narrow, gap=17))


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.Enqueue() | messages.AddTask():
            return "enqueue"
        case minimal.Claim() | messages.ClaimTask():
            return "claim"
        case minimal.Task(id=id) | messages.TaskAnswer(Claim(id=id)):
            return id
        case minimal.Extend() | messages.ExtendClaim():
            return "extend"
        case minimal.Ack() | messages.CompleteTask():
            return "ack"
        case minimal.Fail() | messages.FailTask():
            return "fail"
        case minimal.Email() | Invoice():
            return "email"
        case messages.CancelTask():
            return "cancel"
        case messages.LeaseLost():
            return "lease lost"
        case minimal.Empty() | messages.TaskAnswer(None):
            return "empty reply"
    return "ok"


def message_tone(message: object) -> str | None:
    """Return the tone of a message in flight, or None to hide routine polling."""
    return None if label(message) in ("claim", "empty reply") else "new"


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"cards": cards}):
            states = [f"{card.id} as {card.state}" for card in cards]
            return f"records {', '.join(states) or 'no tasks'}"
        case Changed(after={"job": job}):
            return f"starts {job}" if job else "is not running a task"
        case Changed(after={"got": got}):
            return f"has delivered {', '.join(got) or 'nothing'}"
        case Changed(after={"accepted": accepted}):
            return f"knows that the queue accepted {', '.join(accepted) or 'nothing'}"
        case Faulted(name="crash" | "pause" | "resume" as fault):
            return {"crash": "crashes", "pause": "stalls", "resume": "resumes"}[fault]
        case Fired():
            return "wakes up"
        case Invoked():
            return "makes a request"
        case Returned():
            return "completes its request"
    return ""


def history(trace: Trace, caption: str) -> Table:
    """Tabulate the changes to the first task's record."""
    rows = []
    for event in trace.only(Changed):
        for card in event.after.get("cards", ())[:1]:
            timed = card.state in ("scheduled", "leased")
            due = f"{card.due / 1000:.2f} s" if timed else "–"
            rows.append([f"{event.time:.2f} s", card.state, due, card.token])
    return table(rows, caption, ["time", "state", "due", "token"])


#: The options of ``play`` for runs of either queue.
VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw, messages=message_tone)],
}
