"""Pictures of the minimal implementation: transactions beside version chains."""

from __future__ import annotations

from typing import Any

from lessons.agreement.isolation.study.checks.workload import CLIENTS, Step
from lessons.minimal.isolation import (
    Decision,
    GetTimestamp,
    Lock,
    Prepare,
    Read,
    Refusal,
    Release,
    Result,
    Timestamp,
    Vote,
)
from lessons.trace import Changed, Fired, Returned
from lessons.viz import Style
from lessons.viz.draw import (
    Arrow,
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


def label(message: Any) -> str:
    """Return the text on a message in flight."""
    match message:
        case GetTimestamp():
            return "timestamp?"
        case Read(time=time):
            return f"read at {time}"
        case Lock(exclusive=exclusive):
            return "exclusive lock" if exclusive else "shared lock"
        case Refusal():
            return "abort"
        case Release():
            return "release"
        case Prepare():
            return "prepare"
        case Decision(commit_time=time):
            return "abort" if time is None else f"commit at {time}"
        case Vote(yes=yes):
            return "yes" if yes else "no"
        case Result(rows=rows):
            return ", ".join(map(str, rows.values())) or "no rows"
        case Timestamp(time=time):
            return str(time)
    return ""


def describe(step: Step) -> str:
    """Describe a read and its result, or a write."""
    values = ", ".join(map(str, step.rows.values())) or "nothing"
    if step.kind == "write":
        return f"write #{step.low} = {values}"
    keys = f"#{step.low}" if step.low == step.high else f"#{step.low}-{step.high}"
    return f"read {keys}: {values}"


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Returned(value=result):
            return "commits" if result == "commit" else f"completes {result}"
        case Fired():
            return "takes its next step"
        case Changed(after={"answer": answer}) if answer:
            return f"computes the {answer}"
        case Changed(after={"status": status}):
            return "is idle" if status == "idle" else str(status)
        case Changed(after={"steps": [*_, step]}):
            return f"completes {describe(step)}"
        case Changed(after={"time": time}):
            return f"is at timestamp {time}"
        case Changed(after={"chains": _}):
            return "stores a version"
        case Changed(after={"pending": pending}):
            return "has a prepared write" if pending else "has no prepared write"
        case Changed():
            return "updates its state"
    return ""


def client(moment: Moment, name: str) -> Box:
    """Draw a client's latest transaction."""
    fields = moment[name].fields
    status = fields.get("status", "idle")
    steps = fields.get("steps", ())
    lines: list[Content] = [Text(describe(step), width=132) for step in steps]
    tone = "failed" if moment.violation else "ok"
    if answer := fields.get("answer"):
        lines.append(
            Chip(f"{answer}, not 200" if moment.violation else answer, tone=tone)
        )
    elif status.startswith("committed"):
        is_audit = "bob" not in moment.nodes
        lines.append(Chip(status, tone="ok" if is_audit else tone))
    else:
        lines.append(Text(status, tone="muted"))
        is_stuck = moment.violates("Progress")
        if is_stuck and status.startswith("began"):
            lines.append(Chip("still waiting", tone="failed"))
    return Box(name.title(), lines, node=name, width=156)


def audited(moment: Moment) -> dict[int, int]:
    """Return the rows that Carol has read, if she has just audited both accounts."""
    steps = moment["carol"].fields.get("steps") if "carol" in moment.nodes else ()
    if not steps or len(steps) > 1 or list(steps[0].rows) != [1, 2]:
        return {}
    rows: dict[int, int] = steps[0].rows
    for key, value in rows.items():
        chain = moment[f"s{key}"].fields.get("chains", {}).get(key, {})
        if [chain[time] for time in sorted(chain)[-3:]].count(value) != 1:
            return {}  # The picture does not show which version she saw.
    return rows


def locking_shard(moment: Moment, name: str) -> Box:
    """Draw each key's value, and the locks."""
    fields = moment[name].fields
    chips = [Chip(f"#{key} = {value}") for key, value in fields["rows"].items()]
    for lock in fields["locks"]:
        chips.append(Chip(f"{label(lock)} of transaction {lock.start}", tone="pending"))
    return Box(f"Shard {name}", chips, node=name, width=220)


def shard(moment: Moment, name: str) -> Box:
    """Draw each key's versions from oldest to newest, and then its prepared writes."""
    if "locks" in moment[name].fields:
        return locking_shard(moment, name)
    chains = moment[name].fields.get("chains", {})
    pending = moment[name].fields.get("pending", ())
    rows = []
    for key in sorted({*chains, *dict(pending)}):
        row: list[Content] = [Text(f"#{key}", bold=True)]
        for time, value in sorted(chains.get(key, {}).items())[-3:]:
            seen = audited(moment).get(key) == value
            tone = "failed" if moment.violation else "ok"
            text = f"{value}\nat {time}"
            is_unique = list(chains[key].values()).count(value) == 1
            has_key = seen or (is_unique and "carol" in moment.nodes)
            chip_key = f"v{key}.{value}" if has_key else None
            row.append(Chip(text, key=chip_key, tone=tone if seen else None, width=70))
        prepared = [value for other, value in pending if other == key]
        row += [Chip(f"{value}\nprepared", tone="pending") for value in prepared]
        rows.append(row)
    return Box(f"Shard {name}", Grid(rows, gap=8), node=name, align="start", width=220)


def draw_bank(moment: Moment) -> Content:
    """Draw the shards between the clients, and join the versions that Carol read."""
    left, *others = (client(moment, name) for name in CLIENTS if name in moment.nodes)
    right = Column(others)
    time = moment["oracle"].fields.get("time", 0)
    oracle = Box("Oracle", Text(f"last timestamp: {time}"), node="oracle")
    servers = Column([oracle, shard(moment, "s1"), shard(moment, "s2")], gap=28)
    shapes: list[Content] = [
        Responsive(
            Row([left, servers, right], gap=60, overflow="keep"),
            Column([Row([left, right], gap=8, overflow="keep"), servers], gap=36),
        )
    ]
    if rows := audited(moment):
        tone = "failed" if moment.violation else "ok"
        ends = (f"v1.{rows[1]}", f"v2.{rows[2]}")
        shapes.append(Arrow(*ends, "Carol's view", tone=tone, heads=0, bend=0))
    return shapes


VIEW: dict[str, Any] = {
    "style": Style(label=label, narrate=narrate),
    "layout": [Scene(draw_bank)],
}
