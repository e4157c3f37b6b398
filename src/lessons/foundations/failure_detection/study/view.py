"""The picture of a group: its network, and what each member believes of the others."""

from __future__ import annotations

from typing import Any

from lessons.foundations.failure_detection import probing
from lessons.foundations.failure_detection.heartbeats import Heartbeat
from lessons.foundations.failure_detection.member_state import MemberState
from lessons.foundations.failure_detection.study.checks.naive import Dead
from lessons.foundations.failure_detection.swim import SyncReply, SyncRequest
from lessons.minimal import failure_detection as minimal
from lessons.trace import Changed, Fired, Sent
from lessons.viz import Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Graph,
    Grid,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
    Tone,
)
from lessons.viz.draw.moment import NodeState


def true_state(moment: Moment, node: NodeState) -> Chip:
    """Draw the state that a node is really in."""
    if node.liveness != "up":
        return Chip(node.liveness.replace(" ", "\n"), tone="muted", width=48)
    others = [each.name for each in moment.servers if each.name != node.name]
    if all((name, node.name) in moment.cuts for name in others):
        return Chip("cut\noff", tone="muted", width=48)
    return Chip("up", width=48)


def belief(observer: NodeState, subject: NodeState, *, detailed: bool) -> Content:
    """Draw one table entry.

    It is red if a running node is considered dead, or suspects itself.
    """
    table = observer.fields.get("members") or () if observer.up else ()
    entry = next((each for each in table if each.name == subject.name), None)
    if entry is None:
        return Chip("", tone="muted", width=48, height=40)
    text = entry.state.value
    tone: Tone = None
    if entry.state is MemberState.SUSPECT:
        tone = "failed" if observer.name == subject.name else "pending"
    elif entry.state is MemberState.DEAD and subject.up:
        tone = "failed"
    elif entry.gone:
        tone = "muted"
    elif entry.incarnation > 1:
        tone = "new"
    if detailed:
        text += f"\n#{entry.incarnation}"
        seconds = observer.fields.get("countdowns", {}).get(subject.name)
        if seconds and tone != "failed":
            text += f" · {seconds} s"
    if tone == "failed":
        text += " ✗" if detailed else "\n✗"
    return Chip(text, tone=tone, cue=False, width=48, height=40)


def matrix(moment: Moment, *, detailed: bool) -> Content:
    """Draw one row for each observer and one column for each subject."""
    nodes = moment.servers
    rows: list[list[Content]] = [[None, *(Text(n.name, bold=True) for n in nodes)]]
    for observer in nodes:
        cells = [belief(observer, subject, detailed=detailed) for subject in nodes]
        rows.append([Text(observer.name, bold=True), *cells])
    rows.append([Text("actual"), *(true_state(moment, node) for node in nodes)])
    legend = Text("rows: observer · columns: subject", tone="muted")
    return Column([legend, Grid(rows, gap=4, align="stretch")], gap=6)


def draw_group(moment: Moment, *, detailed: bool = True) -> Content:
    """Draw the network beside the matrix of beliefs."""
    boxes = [Box(node.name, node=node.name, shape="circle") for node in moment.servers]
    network = Graph(boxes, layout="circle", gap=90 if len(boxes) <= 4 else 56)
    parts = [network, matrix(moment, detailed=detailed)]
    return Responsive(Row(parts, gap=44), Column(parts, gap=20))


def draw_heartbeats(moment: Moment) -> Content:
    """Draw a group whose members have no incarnation numbers."""
    return draw_group(moment, detailed=False)


def label(message: object) -> str:
    """Return the name of a message."""
    match message:
        case Heartbeat():
            return "heartbeat"
        case Dead():
            return "dead!"
        case minimal.Ping() | probing.Ping():
            return "ping"
        case minimal.PingReq() | probing.PingRequest():
            return "ping-req"
        case probing.Ack(answered=False):
            return "nack"
        case minimal.Ack() | probing.Ack():
            return "ack"
        case SyncRequest() | SyncReply():
            return "table"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Sent(message=Dead(names=dead)):
            return f"tells {event.to} that these nodes are dead: {', '.join(dead)}"
        case Fired():
            return "handles a timer"
        case Changed(after={"members": members}):
            entries = [
                f"{each.name} {each.state.value}"
                for each in members or ()
                if each.state is not MemberState.ALIVE
            ]
            return f"lists {', '.join(entries) or 'every known member as alive'}"
        case Changed():
            return "updates its suspicion timers"
    return ""


def death_reports(message: object) -> Tone:
    """Show reports of deaths, and hide the twenty heartbeats of each second."""
    return "failed" if isinstance(message, Dead) else None


def news(message: object) -> str:
    """Return the suspicion or refutation that a message carries, or ""."""
    if isinstance(message, minimal.Ping | minimal.PingReq | minimal.Ack):
        for update in message.updates:
            if update.state != "alive" or update.incarnation > 1:
                return f"{update.state} #{update.incarnation}"
    return ""


def news_tone(message: object) -> Tone:
    """Colour a message by its news, and hide it if it carries none."""
    text = news(message)
    if not text:
        return None
    return "new" if text.startswith("alive") else "pending"


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for all-to-all heartbeats, and for SWIM.
HEARTBEAT_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_heartbeats, messages=death_reports)],
}
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_group)]}
#: The same picture of SWIM with only the gossip drawn, and with no messages at all.
GOSSIP_VIEW: dict[str, Any] = {
    "style": Style(label=news, narrate=narrate),
    "layout": [Scene(draw_group, messages=news_tone)],
}
TABLES_VIEW: dict[str, Any] = {**VIEW, "layout": [Scene(draw_group, messages=False)]}
