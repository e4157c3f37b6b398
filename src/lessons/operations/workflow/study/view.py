"""Pictures of runs: the workflow's code, its history and the bank statement."""

from __future__ import annotations

from typing import Any

from lessons.minimal import workflow as minimal
from lessons.node.plain_data import counted
from lessons.operations.workflow.history import AWAITED_COMMANDS, CANCELLATIONS, RESULTS
from lessons.operations.workflow.study.checks.workload import NewOrderProgram
from lessons.operations.workflow.study.minimal_scenarios import ORDER_ID, Charge
from lessons.sim import observer
from lessons.trace import Changed, Fired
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


class HistorySizes:
    """A mixin whose watched field changes with every event, to trigger invariants."""

    watched: tuple[str, ...] = ("state",)

    @property
    def state(self: Any) -> str:
        """The state of each workflow, and how many events it has."""
        return ", ".join(
            f"{each.state} {len(each.history)}+{len(each.inbox)}"
            for each in self.history_store.instances.values()
        )


@observer
class WatchedOrders:
    """A mixin that shows the state and commands of the full service's workflows."""

    watched: tuple[str, ...] = ("state", "commands")

    @property
    def state(self: Any) -> str:
        """The state of each workflow, or "blocked" after a nondeterminism error."""
        statuses = map(self.status, self.history_store.instances)
        return ", ".join(
            "blocked" if "NondeterminismError" in error else state
            for state, _, _, error, *_ in statuses
        )

    @property
    def commands(self: Any) -> dict[str, list[tuple[str, str]]]:
        """The name and outcome of each command, by workflow ID."""
        shown = {}
        for workflow in self.history_store.instances.values():
            events = workflow.history + workflow.inbox
            outcomes = {
                each.id: each.kind
                for each in events
                if each.kind in RESULTS + CANCELLATIONS
            }
            shown[workflow.id] = [
                (each.name or "timer", outcomes.get(each.id, "pending"))
                for each in events
                if each.kind in AWAITED_COMMANDS
            ]
        return shown


def draw_worker(moment: Moment, name: str, history: minimal.History) -> Box:
    """Draw a worker's code, with the line reached or the first mismatch."""
    worker = moment[name].fields
    steps = worker["code"].split(",") if "code" in worker else []
    recorded = [event.name or event.kind for event in history[1::2]]
    issued = ["timer" if step.isdecimal() else step for step in steps]
    cursor = worker.get("cursor") if moment[name].up else None
    blocked = worker.get("blocked") and moment[name].up
    if blocked:
        pairs = enumerate(zip(recorded, issued, strict=False))
        cursor = next((line for line, (old, new) in pairs if old != new), None)
    lines: list[Content] = []
    for line, step in enumerate(steps):
        call = f"sleep({step})" if step.isdecimal() else f'do("{step}")'
        if line == cursor:
            tone = "pending" if blocked else "new"
            lines.append(Chip(f"▶ await flow.{call}", mono=True, tone=tone))
        else:
            lines.append(Text(f"await flow.{call}", mono=True))
    if blocked:
        lines.append(Text("mismatch: safely blocked", tone="pending", bold=True))
    content = Column(lines, gap=3, align="start")
    return Box(f"Worker {name[1:]}", content, node=name, width=240)


def draw_history(moment: Moment, history: minimal.History) -> Box:
    """Draw each command of a history beside its result."""
    rows: list[list[Content]] = []
    for event in history[1:]:
        if rows and event.kind == "activity" and event.name == history[1].name:
            rows.append([Text("restarted", tone="failed", bold=True), None])
        if event.kind != "result":
            waiting = None if event.kind == "complete" else Text("…", tone="muted")
            rows.append([Chip(event.name or event.kind, width=70), waiting])
        elif rows and isinstance(rows[-1][1], Text):
            rows[-1][1] = Chip(event.value or "fired", tone="ok")
        else:
            rows.append([None, Chip(event.value or "fired", tone="failed")])
    # The invariants are checked after every event, so the last one is at fault.
    if rows and moment.violates("OneResultPerCommand"):
        rows[-1][1] = Chip(f"{history[-1].value or 'fired'}\nagain", tone="failed")
    elif rows and moment.violates("HistoryReplays") and history[-1].kind != "result":
        command = history[-1].name or history[-1].kind
        rows[-1][0] = Chip(command, tone="failed", width=70)
    header = [Text("command", tone="muted"), Text("result", tone="muted")]
    content: list[Content] = [Grid([header, *rows], gap=8)]
    if moment.violation and moment.violation.invariant != "ChargedOnce":
        content.append(Text("invalid history", tone="failed", bold=True))
    return Box("Service: history", content, node="service")


def draw_shop(moment: Moment) -> Content:
    """Draw the workers, the history of the order and Alice's bank statement."""
    history = moment["service"].fields.get("histories", {}).get(ORDER_ID, ())
    names = [node.name for node in moment.servers if node.name.startswith("w")]
    workers = Column([draw_worker(moment, name, history) for name in names], gap=26)
    charges = moment["bank"].fields.get("charges", ())
    statement: list[Content] = [
        Chip("−$30 again", tone="failed") if index else Chip("−$30", tone="ok")
        for index in range(len(charges))
    ]
    bank = Box("Bank", statement or Text("no charges", tone="muted"), node="bank")
    alice = Box("Alice", node="alice")
    service = draw_history(moment, history)
    return Responsive(
        Row([Column([alice, bank], gap=30), workers, service], gap=46),
        Column([Row([alice, bank], gap=30), workers, service], gap=36),
    )


def label(message: Any) -> str:
    """Return the text on a message in flight."""
    match message:
        case minimal.Append(event=event):
            return "result" if event.kind == "result" else event.name or event.kind
        case minimal.Task():
            return "task"
        case Charge():
            return "charge $30"
    return {
        minimal.Poll: "poll",
        minimal.NoTask: "no task",
        NewOrderProgram: "new code",
    }.get(type(message), "ok")


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Changed(after={"histories": histories}):
            return f"has recorded {counted(len(histories.get(ORDER_ID, ())), 'event')}"
        case Changed(after={"charges": charges}):
            return f"has charged Alice ${30 * len(charges)} in total"
        case Changed(after={"blocked": True}):
            return "finds a mismatch"
        case Changed(after={"cursor": int(cursor)}):
            return f"reaches line {cursor + 1}"
        case Changed():
            return "updates its state"
        case Fired():
            return "wakes up"
    return ""


def message_tone(message: object) -> str | None:
    """Hide polling and acknowledgements."""
    return None if label(message) in ("poll", "no task", "ok") else "new"


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the minimal engine.
VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_shop, messages=message_tone)],
}
