"""The picture of a run: the proposers, the acceptors, and a row for each ballot."""

from functools import partial
from typing import Any

from lessons.agreement.paxos.study.checks.invariants import chosen_votes
from lessons.agreement.paxos.study.checks.workload import CUSTOMERS
from lessons.minimal.paxos import (
    Accept,
    Accepted,
    Prepare,
    Promise,
    Reject,
    Vote,
)
from lessons.trace import Changed, Fired, Trace
from lessons.viz import Mark, Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Grid,
    Moment,
    Region,
    Responsive,
    Row,
    Scene,
    Text,
)

MAX_ROWS = 4


def vote_chip(value: str, key: str | None = None) -> Chip:
    """Draw a vote, in the colour of its value."""
    return Chip(value, key=key, tone=0 if value == "Alice" else 1, width=54)


def proposer(moment: Moment, name: str, *, paxos: bool) -> Box:
    """Draw a proposer and its state."""
    fields = moment[name].fields
    status: Content = Text("idle", tone="muted")
    if decision := fields.get("decision"):
        text = f"learned {decision}" if paxos else f"ticket for {decision}"
        status = Chip(text, tone="failed" if moment.violation else "ok")
    elif ballot := fields.get("ballot"):
        status = Chip(f"ballot {ballot}" if paxos else "booking", tone="pending")
    customer = (fields.get("inputs") or [CUSTOMERS.get(name)])[0]
    return Box(f"{name}, for {customer}" if customer else name, status, node=name)


def acceptor(moment: Moment, name: str, *, paxos: bool) -> Box:
    """Draw an acceptor and its promise, or a replica and its latest value."""
    fields = moment[name].fields
    if paxos:
        return Box(name, f"promised\n{fields.get('promised') or 'nothing'}", node=name)
    votes = fields.get("votes")
    return Box(name, votes[-1].value if votes else "free", node=name, width=64)


def cell(moment: Moment, name: str, ballot: int) -> Content:
    """Draw what one acceptor has done in one ballot."""
    fields = moment[name].fields
    for vote in fields.get("votes", ()):
        if vote.ballot == ballot:
            return vote_chip(vote.value, key=f"{name} {ballot}")
    if ballot in fields.get("rejected", ()):
        return Chip("rejected", tone="failed", width=54)
    promised = ballot in fields.get("promises", ())
    return Chip("promise" if promised else "", tone="muted", dashed=True, width=54)


def draw(moment: Moment, *, paxos: bool = True) -> Content:
    """Draw the nodes above the latest ballots, and outline each majority of votes."""
    records = {
        name: moment[name].fields
        for name in moment.nodes
        if "votes" in moment[name].fields
    }
    chosen = chosen_votes([fields.get("votes", ()) for fields in records.values()])
    first_wins: dict[str, Vote] = {vote.value: vote for vote in reversed(chosen)}
    ballots = {1, 2}
    for fields in records.values():
        ballots.update(fields.get("promises", ()))
        ballots.update(vote.ballot for vote in fields.get("votes", ()))
    pinned = {vote.ballot for vote in first_wins.values()}
    shown = sorted(pinned.union(sorted(ballots - pinned)[len(pinned) - MAX_ROWS :]))

    tone = "failed" if len(first_wins) > 1 else "ok"
    rows: list[list[Content]] = [
        [None, *(acceptor(moment, name, paxos=paxos) for name in records)]
    ]
    for ballot in shown:
        title = f"{'ballot' if paxos else 'write'} {ballot}"
        heading = Text(title, tone="muted")
        if any(vote.ballot == ballot for vote in chosen):
            result = "chosen" if paxos else "majority"
            heading = Text(f"{title}\n{result}", tone=tone, bold=True)
        rows.append([heading, *(cell(moment, name, ballot) for name in records)])
    outlines = [
        Region(
            [f"{n} {vote.ballot}" for n in records if vote in records[n]["votes"]],
            tone=tone,
        )
        for vote in chosen
        if vote.ballot in shown
    ]
    proposers = [
        proposer(moment, name, paxos=paxos)
        for name in moment.nodes
        if name not in records
    ]
    layout = Responsive(
        Column([Row(proposers, gap=90), Grid(rows, gap=44, row_gap=17)], gap=68),
        Column([Row(proposers, gap=12), Grid(rows, gap=8, row_gap=22)], gap=70),
    )
    return [layout, outlines]


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case Prepare(ballot=ballot):
            return f"Prepare {ballot}"
        case Promise(ballot=ballot, vote=vote):
            return f"Promise {ballot}" + (f", voted {vote.value}" if vote else "")
        case Accept(ballot=ballot, value=value):
            return f"Accept {ballot} {value}"
        case Accepted(vote=vote):
            return f"Accepted {vote.ballot}"
        case Reject():
            return "Reject"
    return ""


def write_label(message: object) -> str:
    """Label a message of the opening, which comes before Paxos's terms."""
    return f"write {message.value}" if isinstance(message, Accept) else "stored"


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "stops waiting"
        case Changed(after=after):
            if after.get("decision"):
                return f"learns that the seat goes to {after['decision']}"
            if after.get("votes"):
                return f"has stored “{after['votes'][-1].value}”"
            if after.get("rejected"):
                return f"has refused to vote in ballot {after['rejected'][-1]}"
            if after.get("promised"):
                return f"has promised ballot {after['promised']}"
            if after.get("ballot"):
                return f"starts attempt number {after['ballot']}"
            return "is ready"
    return ""


def mark(trace: Trace, time: float, text: str) -> Mark:
    """Attach a remark to the last event at or before a time in seconds."""
    return Mark(max(e.index for e in trace.events if e.time <= time + 1e-9), text)


#: The options of ``play`` for Paxos, and for the opening.
VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw, partitions=False)],
}
OPENING_VIEW: dict[str, Any] = {
    "style": Style(label=write_label, narrate=narrate),
    "layout": [Scene(partial(draw, paxos=False), partitions=False)],
}
