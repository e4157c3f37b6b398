"""Pictures and tables of runs: who heard what from whom, and what they executed."""

from itertools import zip_longest
from typing import Any

from lessons.minimal.byzantine import PrePrepare, Request, Vote
from lessons.sim import Simulation
from lessons.trace import Changed, Fired, Trace
from lessons.viz import Mark, Style, Table, table
from lessons.viz.draw import (
    Arrow,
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
from lessons.viz.draw.tones import Tone

TONES = {"pay Bob": 0, "pay Carol": 1}


def disputed_slot(moment: Moment) -> int:
    """Return the first slot in which the logs differ, or 0."""
    logs = [node.fields.get("log", ()) for node in moment.servers]
    slots = enumerate(zip_longest(*logs))
    return next((slot for slot, each in slots if len(set(each) - {None}) > 1), 0)


def correct_replica(moment: Moment, name: str) -> Box:
    """Draw the votes that a replica has seen for slot 0, and what it executed."""
    node = moment[name]
    votes: list[Content] = []
    for operation in sorted({operation for _, operation in node.received}):
        signers = [signer for signer, voted in node.received if voted == operation]
        slots = [
            Chip(signer, tone=TONES.get(operation), width=28) for signer in signers
        ]
        slots += [Chip("·", tone="muted", width=28)] * (node.needed - len(signers))
        votes += [Text(operation), Row(slots, gap=1, overflow="keep")]
    outcome: Content = Text("nothing executed", tone="muted")
    violated = moment.violation.invariant if moment.violation else ""
    prepared = [request for _, slot, request in node.certified if slot == 0]
    shown = disputed_slot(moment)
    if len(node.log) > shown:
        tone = "failed" if moment.violation else "ok"
        title = f"executed in slot {shown}" if shown else "executed"
        outcome = [Text(title, bold=True), Chip(node.log[shown].operation, tone=tone)]
        if violated == "RequestValidity":
            outcome = [outcome, Text("forged", tone="failed", bold=True)]
    elif shown:
        outcome = Text(f"nothing in slot {shown}", tone="muted")
    elif prepared:
        tone = "failed" if violated == "UniquePrepared" else "pending"
        outcome = [Text("prepared", bold=True), Chip(prepared[0].operation, tone=tone)]
    heading = Text(f"needs {node.needed}\nmatching votes", tone="muted")
    return Box(f"Replica {name}", Column([heading, votes, outcome], gap=4), node=name)


def draw(moment: Moment) -> Content:
    """Draw the faulty replicas above the correct ones."""
    faulty = []
    correct = []
    for node in moment.servers:
        if "certified" not in node.fields:  # The invariants judge only correct ones.
            title = "Primary r0" if node.name == "r0" else f"Replica {node.name}"
            lies = Text("faulty", tone="failed", bold=True)
            faulty.append(Box(title, lies, node=node.name, dashed=True))
        elif "received" in node.fields:
            correct.append(correct_replica(moment, node.name))
        else:
            correct.append(Box(f"Replica {node.name}", node=node.name))
    liars = Row(faulty, gap=40)
    # The gaps on a phone leave room for a partition's wall and its label.
    pairs = [
        Row(correct[at : at + 2], gap=8, align="start")
        for at in range(0, len(correct), 2)
    ]
    return Responsive(
        Column([liars, Row(correct, gap=70, overflow="wrap", align="start")], gap=70),
        Column([liars, Column(pairs, gap=50)], gap=70),
    )


def draw_opening(moment: Moment) -> Content:
    """Add an arrow for each proposal that a backup has accepted."""
    proposals = [
        Arrow("r0", node.name, operation, tone=TONES[operation])
        for node in moment.servers
        for signer, operation in node.fields.get("received", ())
        if signer == "r0"
    ]
    return [draw(moment), proposals]


def only_proposals(message: object) -> Tone:
    """Hide the messages in flight, except for the primary's proposals."""
    return "new" if isinstance(message, PrePrepare) else None


def label(message: object) -> str:
    """Return the text on a message in flight."""
    if isinstance(message, Vote):
        payee = message.request.operation.removeprefix("pay ")
        return f"{type(message).__name__} {payee}"
    if isinstance(message, Request):
        return message.operation
    return type(message).__name__


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name):
            return "chooses what to send" if name.startswith("ask") else "times out"
        case Changed(after={"log": [*_, request]}):
            return f"executes “{request.operation}”"
        case Changed(after={"certified": [*_, (_, _, request)]}):
            return f"is prepared for “{request.operation}”"
        case Changed(after={"received": [_, *_]}):
            return "counts a vote"
        case Changed():
            return "waits for a proposal"
    return ""


def milestones(trace: Trace) -> list[Mark]:
    """Mark each event at which a replica prepares or executes, and the run's end."""
    marks = [
        Mark(event.index, f"{event.node} {narrate(event)}.")
        for event in trace.only(Changed)
        if event.after.get("certified") or event.after.get("log")
    ]
    return [Mark(0, "The run starts."), *marks, Mark(len(trace) - 1, "The run ends.")]


def outcome(sim: Simulation, caption: str) -> Table:
    """Tabulate the state of the correct replicas that are running."""
    rows = []
    for node in sim.state.watching("log"):
        prepared = ", ".join(request.operation for _, _, request in node.certified)
        executed = ", ".join(request.operation for request in node.log)
        rows.append(
            [node.name, node.view, prepared or "nothing", executed or "nothing"]
        )
    return table(rows, caption, ["replica", "view", "prepared", "executed"])


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the opening and for the lab.
OPENING_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_opening, messages=only_proposals)],
}
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw)]}
