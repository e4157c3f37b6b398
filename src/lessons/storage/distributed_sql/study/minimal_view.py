"""The picture of a run of the minimal module: keys, prepared writes and records."""

from __future__ import annotations

from typing import Any

from lessons.minimal.distributed_sql import (
    SHARDS,
    Account,
    Found,
    Outcome,
    Prepare,
    Propose,
    Scan,
    Vote,
)
from lessons.minimal.isolation import Timestamp
from lessons.trace import Changed
from lessons.viz import Style
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Moment,
    NodeState,
    Row,
    Scene,
    Text,
)

ANSWER_TONES = {"waiting": "pending", "timed out": "failed", "aborted": "failed"}


def outcome_text(commit_time: int | None) -> str:
    """Describe an outcome."""
    return "aborted" if commit_time is None else f"committed at {commit_time}"


def label(message: Any) -> str:
    """Return the text on a message."""
    match message:
        case Scan(_, time, add_up):
            return f"{'sum' if add_up else 'read'} at {time}"
        case Found(pairs):
            return ", ".join(map(value_text, pairs.values())) or "none"
        case Prepare():
            return "prepare"
        case Vote(yes):
            return "yes" if yes else "no"
        case Propose(_, commit_time):
            return "abort?" if commit_time is None else "commit?"
        case Outcome(_, commit_time):
            return "aborted" if commit_time is None else "committed"
        case Timestamp(time):
            return str(time)
    return "timestamp?"


def value_text(value: object) -> str:
    """Describe a row or a number."""
    if isinstance(value, Account):
        return f"{value.owner} {value.balance}"
    return str(value)


def pair_text(key: str, value: object) -> str:
    """Describe a row or an index entry, without the name of its table or index."""
    _, _, rest = key.partition("/")
    return f"{rest}: {value_text(value)}" if isinstance(value, Account) else rest


def narrate(event: object) -> str:
    """Describe a change of state, or return "" to use the player's description."""
    if not isinstance(event, Changed):
        return ""
    if answer := event.after.get("answer"):
        return f"reports: {answer}"
    if ended := event.after.get("ended"):
        return f"ends T{max(ended)} as {outcome_text(ended[max(ended)])}"
    return "holds the writes" if event.after.get("prepared") else "updates its state"


def draw_pair(moment: Moment, key: str, value: object) -> Chip:
    """Draw a row or an index entry, in red if the violation is about its key."""
    text = pair_text(key, value)
    if moment.violation and moment.violation.reason.endswith(key):
        return Chip(f"{text}\nis stale", tone="failed")
    return Chip(text, height=22)


def draw_outcome(moment: Moment, start: int, commit_time: int | None) -> Content:
    """Draw how a shard ended a transaction, and mark it if the home shard differs."""
    verb, tone = ("aborted", "failed") if commit_time is None else ("committed", "ok")
    homes = [moment[name] for name in SHARDS if start in moment[name].records]
    if any(home.ended.get(start, commit_time) != commit_time for home in homes):
        return Chip(f"T{start} wrongly\n{verb}", tone="failed")
    if moment.violates("CommitsAreAtomic"):
        return Text(f"T{start} {verb}")  # Only the wrong outcome should be red.
    return Text(f"T{start} {verb}", tone=tone)


def draw_shard(moment: Moment, shard: NodeState) -> Box:
    """Draw a shard's latest pairs, its prepared writes and its outcomes."""
    is_index = shard.name == SHARDS[-1]
    content: list[Content] = [
        draw_pair(moment, key, value) for key, value in shard.latest.items()
    ]
    is_stuck = moment.violates("NothingStaysPrepared")
    state, tone = ("is stuck", "failed") if is_stuck else ("prepared", "pending")
    for start, writes in shard.prepared.items():
        content.append(Text(f"T{start} {state}", tone=tone))
        for key, value in writes.items():
            text = pair_text(key, value)
            content.append(Chip(text, tone=tone, struck=value is None, height=22))
    for start, time in shard.ended.items():
        content.append(draw_outcome(moment, start, time))
    for start, time in shard.records.items():
        decision = "abort" if time is None else f"commit at {time}"
        if time is not None and shard.ended.get(start, time) is None:
            content.append(Chip(f"record:\n{decision}\nafter abort", tone="failed"))
        else:
            content.append(Chip(f"record:\n{decision}", tone="new"))
    title = f"{shard.name}: {'by_owner' if is_index else 'accounts'}"
    return Box(title, Column(content, gap=3), node=shard.name)


def draw_server(server: NodeState) -> Box:
    """Draw a SQL server with its latest transaction."""
    content: list[Content] = [Text(server.task or "idle", tone="muted")]
    if server.answer and server.up:
        content.append(Chip(server.answer, tone=ANSWER_TONES.get(server.answer, "ok")))
    return Box(f"SQL server {server.name}", content, node=server.name)


def draw(moment: Moment) -> Content:
    """Draw the SQL servers and the oracle above the shards."""
    oracle = Box("Oracle", node="oracle")
    servers = [draw_server(moment["n1"]), oracle, draw_server(moment["n2"])]
    shards = [draw_shard(moment, moment[name]) for name in SHARDS]
    top = Row(servers, gap=30, overflow="keep")
    return Column([top, Row(shards, gap=8, align="start", overflow="keep")], gap=40)


VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw)],
}
