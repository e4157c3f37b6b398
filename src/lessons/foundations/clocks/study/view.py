"""Pictures of runs: the chat windows, and the bank during a snapshot."""

from __future__ import annotations

from typing import Any

from lessons.foundations.clocks.study.checks.invariants import (
    inversions,
    snapshot_total,
)
from lessons.foundations.clocks.study.checks.scenarios import PEOPLE
from lessons.minimal.clocks import Marker, Post, Transfer
from lessons.trace import Changed, Faulted, Fired
from lessons.viz import Style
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
    Space,
    Text,
)


def format_timestamp(timestamp: object) -> str:
    """Format a wall-clock time in seconds, or a logical timestamp."""
    return f"{timestamp:.3f}" if isinstance(timestamp, float) else str(timestamp)


def accumulated_drift(moment: Moment, name: str) -> float:
    """Return the seconds that a node's clocks have gained by running too fast."""
    gained, rate = 0.0, 1.0
    for event in moment.events:
        match event:
            case Faulted(name="drift_clock") if event.node == name:
                gained += (event.args["rate"] - rate) * (moment.time - event.time)
                rate = event.args["rate"]
    return gained


def chat_window(moment: Moment, name: str, *, narrow: bool) -> Box:
    """Draw a user's clock and messages, with an arrow from a cause to its effect."""
    node = moment[name]
    logs = {user: moment[user].posts for user in PEOPLE}
    wrong = [pair for pair in inversions(logs) if set(pair) <= set(node.window)]
    keys = {post: f"{name} {number}" for number, post in enumerate(node.posts)}
    separator = "\n" if narrow else "  "
    posts = [
        Chip(
            format_timestamp(post.timestamp) + separator + post.text,
            key=keys[post],
            tone="failed" if any(post == cause for cause, _ in wrong) else None,
            cue=not narrow,
            width=70 if narrow else 130,
        )
        for post in node.window
    ]
    ahead = round(node.skew + accumulated_drift(moment, name), 3)
    time = f"{moment.time + ahead:.2f}"
    skew = f"({ahead:+g} s)" if ahead else " "
    clock = Text(
        f"clock {time}\n{skew}" if narrow else f"clock {time} {skew}".strip(),
        tone="pending" if ahead else "muted",
    )
    arrows = [
        Arrow(keys[cause], keys[effect], tone="failed", via="right")
        for cause, effect in wrong
    ]
    if narrow:
        arrows = []  # Three windows fit on a phone only without the arrows.
    messages = Row([Column(posts, gap=8), None if narrow else Space(22)], gap=0)
    return Box(name.title(), [clock, messages, arrows], node=name)


def draw_chat(moment: Moment) -> Content:
    """Draw the three chat windows side by side."""

    def windows(*, narrow: bool) -> Row:
        boxes = [chat_window(moment, name, narrow=narrow) for name in PEOPLE]
        return Row(boxes, gap=6 if narrow else 30, align="start", overflow="keep")

    shapes: list[Content] = [Responsive(windows(narrow=False), windows(narrow=True))]
    for cause, effect in inversions({user: moment[user].posts for user in PEOPLE})[:1]:
        explanation = f"“{effect.text}” was written after reading “{cause.text}”"
        shapes.append(Text(explanation, tone="failed", bold=True))
    return shapes


def branch(moment: Moment, name: str) -> Box:
    """Draw a branch's balance and its part of the snapshot."""
    node = moment[name]
    content: list[Content] = [Text(f"balance {node.balance}")]
    if node.recorded_balance is None:
        content.append(Text("not recorded", tone="muted"))
    else:
        content.append(Chip(f"recorded {node.recorded_balance}", tone="ok", cue=False))
    if node.recorded_in_flight:
        content.append(Chip(f"in flight {node.recorded_in_flight}", tone="new"))
    if node.awaiting:
        names = "\nand ".join(peer.title() for peer in sorted(node.awaiting))
        content.append(Text(f"awaits {names}", tone="pending"))
    return Box(name.title(), content, node=name)


def draw_bank(moment: Moment) -> Content:
    """Draw the branches and, once it is complete, the snapshot's total."""
    alice, bob, *others = (branch(moment, each.name) for each in moment.servers)
    pair = Responsive(
        Row([alice, bob], gap=220, align="start"),
        Row([alice, bob], gap=70, align="start"),
    )
    total = snapshot_total(moment.servers)
    result: Content = Text("snapshot incomplete", tone="muted")
    if total is not None:
        tone = "failed" if moment.violation else "ok"
        result = Chip(f"snapshot: {total} coins", tone=tone)
    below = [Row(others, gap=70, align="start")] if len(others) > 1 else others
    return [Column([pair, *below], gap=50), result]


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case Post(text=text):
            return text
        case Transfer(amount=amount):
            return f"{amount} coins"
        case Marker():
            return "marker"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name=name):
            return "gets a request" if name.startswith("ask") else "polls the server"
        case Changed(before=before) if not before:
            return "is ready"
        case Changed(after={"window": window}):
            return "shows " + ", ".join(f"“{post.text}”" for post in window)
        case Changed(after={"skew": skew}):
            return f"now has a skew of {skew:+g} s"
        case Changed(after={"recorded_balance": balance}):
            return f"records a balance of {balance}"
        case Changed(after={"balance": balance}):
            return f"has a balance of {balance}"
        case Changed(after={"awaiting": _}):
            return "stops recording that channel"
    return ""


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the chat and for the bank.
CHAT_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_chat, messages=False)],
}
BANK_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_bank)]}


def draw_either(moment: Moment) -> Content:
    """Draw the bank or the chat, whichever the run has."""
    is_bank = "balance" in moment["alice"].fields
    return draw_bank(moment) if is_bank else draw_chat(moment)


VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [
        Scene(
            draw_either, messages=lambda sent: None if isinstance(sent, Post) else "new"
        )
    ],
}
