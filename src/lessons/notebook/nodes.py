"""The nodes of a simulation, and the table for those without a picture of their own."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from copy import copy
from dataclasses import dataclass, replace
from functools import partial
from inspect import signature
from typing import Any

from lessons.node import Future, Node, Task
from lessons.node.node import RepeatingTimer
from lessons.node.plain_data import counted
from lessons.node.runtime import TimerHandle
from lessons.notebook.picture import Picture, fitted, sentence
from lessons.notebook.table import CRDT, entry_for
from lessons.notebook.values import brief, public_fields, some
from lessons.sim import Simulation
from lessons.sim.machine import Machine
from lessons.sim.process import Process
from lessons.viz.draw import Column, Content, Grid, Responsive, Text
from lessons.viz.draw.metrics import text_width
from lessons.viz.draw.render import NARROW, WIDE

MAX_ROWS = 12
MAX_KINDS = 4
MAX_FIELDS = 6
GAP = 14
STATUS_TONES = {"up": "ok", "down": "failed", "paused": "pending"}
NOT_STATE = (Future, Task, TimerHandle, RepeatingTimer)

_cell = partial(Text, align="start")


@dataclass(frozen=True)
class Member:
    """A node of a picture.

    Attributes:
        name: Its name.
        kind: The name of its class.
        status: "up", "paused", "down" or "not started".
        node: The object, or None if no state is in memory.
    """

    name: str
    kind: str
    status: str
    node: Any


@dataclass(frozen=True)
class Nodes:
    """The nodes to draw together, with a title and sentences about their simulation."""

    title: str
    members: list[Member]
    notes: list[str]

    @classmethod
    def of(cls, sim: Simulation, names: Sequence[str]) -> Nodes:
        """Describe some nodes of a simulation, and mention the others."""
        members = [_member(sim.world.machine(name)) for name in names]
        others = [_member(sim.world.machine(n)) for n in sim.kinds if n not in names]
        up = sum(member.status == "up" for member in members + others)
        notes = []
        if violation := sim.violation:
            notes.append(f"The run violated {violation.invariant}.")
        notes += _partitions(sim)
        notes += mention("Other nodes", others)
        if any(member.status == "not started" for member in members):
            notes.append("Nodes start when the simulation runs.")
        total = counted(len(sim.kinds), "node")
        title = f"At {round(sim.now, 3):g} s, with {up:,} of {total} up"
        return cls(title, members, notes)

    @classmethod
    def of_one(cls, node: Node) -> Nodes:
        """Describe one node, which may not have started, or may since have crashed."""
        kind = type(node).__name__
        host = vars(node).get("_host")
        if host is None:
            advice = f'To run one, write sim.add("n1", {kind}, …).'
            return cls(kind, [Member("node", kind, "not started", None)], [advice])
        name = brief(node.name)
        title = f"{kind} {name}"
        if not isinstance(host, Process):
            return cls(title, [Member(name, kind, "up", node)], [])
        if host.machine.process is not host:
            note = (
                "This is its state when it crashed. After a restart, "
                f"sim.node({node.name!r}) returns a new object."
            )
            return cls(title, [Member(name, kind, "down", node)], [note])
        time = round(host.machine.time(), 3)
        return cls(f"{title} at {time:g} s", [_member(host.machine)], [])


def mention(heading: str, members: list[Member]) -> list[str]:
    """Return a note on any nodes that are left out, with the faulty ones first."""
    faulty = [member for member in members if member.status in ("down", "paused")]
    names = [f"{member.name} ({member.status})" for member in faulty]
    names += [member.name for member in members if member not in faulty]
    return [f"{heading}: {some(names, len(names))}."] if names else []


def _partitions(sim: Simulation) -> list[str]:
    """Describe the cut links, with one sentence for the senders that lost the same."""
    lost = defaultdict(list)
    for sender, receiver in sorted(sim.world.traffic.cuts):
        lost[sender].append(receiver)
    groups = defaultdict(list)
    for sender, receivers in lost.items():
        groups[tuple(receivers)].append(sender)
    if len(groups) > 3:
        return [f"{len(sim.world.traffic.cuts):,} links are cut."]
    sentences = []
    for others, senders in groups.items():
        one, other = (brief(set(side)) for side in (senders, others))
        if groups.get(tuple(senders)) != list(others):
            sentences.append(f"The links from {one} to {other} are cut.")
        elif senders < list(others):
            sentences.append(f"A partition separates {one} from {other}.")
    return sentences


def _member(machine: Machine) -> Member:
    name = brief(machine.name)
    if machine.process is None:
        status = "down" if machine.lives else "not started"
        return Member(name, machine.kind, status, None)
    status = "paused" if machine.paused else "up"
    return Member(name, machine.kind, status, machine.process.node)


def draw_fields(nodes: Nodes, fields: Sequence[str] | None = None) -> Picture:
    """Draw a table of who is up, and of the chosen fields or else the main ones."""
    if isinstance(fields, str):
        raise TypeError(f"fields is {fields!r}: write a list, [{fields!r}]")
    running = [member.node for member in nodes.members if member.node is not None]
    for name in fields or ():
        if running and not any(hasattr(node, name) for node in running):
            known = ", ".join(_main_fields(running[0])) or "none"
            raise ValueError(f"no node has a field {name!r}: the first has {known}")
    if len(nodes.members) == 1:
        return _draw_one(nodes, fields)
    kinds = defaultdict(list)
    for member in nodes.members:
        kinds[member.kind].append(member)
    groups = list(kinds.values())[:MAX_KINDS]
    while sum(map(len, groups)) > MAX_ROWS:
        largest = max(groups, key=len)
        largest.remove(max(reversed(largest), key=lambda member: member.status == "up"))
    tables = [_rows(group, fields) for group in groups]
    wide, narrow = (
        Column([_table(rows, width) for rows in tables], gap=18, align="start")
        for width in (WIDE, NARROW)
    )
    shown = {member.name for group in groups for member in group}
    hidden = [member for member in nodes.members if member.name not in shown]
    notes = mention("Not shown", hidden)
    alt = " ".join(_spoken(header, row) for header, *rows in tables for row in rows)
    return Picture(nodes.title, Responsive(wide, narrow), notes + nodes.notes, alt=alt)


def _main_fields(node: Node) -> list[str]:
    """Return the watched fields, then the rest of the state, then the settings."""
    found = public_fields(node)
    settings = signature(type(node)).parameters
    names = [name for name in found if not isinstance(found[name], NOT_STATE)]
    return [*dict.fromkeys([*node.watched, *sorted(names, key=settings.__contains__)])]


def _rows(members: list[Member], fields: Sequence[str] | None) -> list[list[str]]:
    """Return a header and a row for each node. The header may name further fields."""
    running = [member.node for member in members if member.node is not None]
    if fields is None:
        fields = [*dict.fromkeys(n for node in running for n in _main_fields(node))]
    names = [name for name in fields if any(hasattr(node, name) for node in running)]
    rows = [[members[0].kind, "status", *names]]
    for member in members:
        values = [getattr(member.node, name, "–") for name in names[:MAX_ROWS]]
        rows.append([member.name, member.status, *map(_text, values)])
    return rows


def _text(field: Any) -> str:
    """Write a field. Of a CRDT, there is only room for the value."""
    is_crdt = entry_for(type(field)) == CRDT
    return brief(copy(field).value if is_crdt else field)  # Reading may add an index.


def _spoken(header: list[str], row: list[str]) -> str:
    name, status, *values = row
    pairs = zip(header[2:], values[:MAX_FIELDS], strict=False)
    said = [f"{field} = {fitted(text, 260)}" for field, text in pairs if text != "–"]
    return ", ".join([f"{name} is {status}", *said]) + "."


def _table(rows: list[list[str]], width: float) -> Content:
    """Draw as many columns as fit, and name the others."""
    columns: list[list[str]] = []
    used = 0.0
    for texts in zip(*rows, strict=False):
        column = [fitted(text, width * 0.32) for text in texts]
        used += max(text_width(text, bold=True) for text in column) + GAP
        if used > width + GAP:
            break
        columns.append(column)
    header, *body = zip(*columns, strict=True)
    cells = [[_cell(text, bold=True) for text in header]]
    for name, status, *values in body:
        state = _cell(status, tone=STATUS_TONES.get(status))
        cells.append([_cell(name), state, *map(_cell, values)])
    grid = Grid(cells, gap=GAP, row_gap=5, align="start")
    return Column([grid, _more_fields(rows[0][len(columns) :])], gap=5, align="start")


def _more_fields(names: list[str]) -> Content:
    text = f"More fields: {some(names, len(names), 3)}"
    return replace(sentence(text, "muted"), align="start") if names else None


def _draw_one(nodes: Nodes, fields: Sequence[str] | None) -> Picture:
    header, row = _rows(nodes.members, fields)
    pairs = [(row[0], row[1]), *zip(header[2:], row[2:], strict=False)]

    def table(left: float, right: float) -> Grid:
        cells = [
            (_cell(fitted(a, left), bold=True), _cell(fitted(b, right)))
            for a, b in pairs
        ]
        return Grid(cells, gap=GAP, row_gap=5, align="start")

    tables = Responsive(table(200, 480), table(115, 200))
    content = [tables, _more_fields(header[len(row) :])]
    return Picture(nodes.title, content, nodes.notes, alt=_spoken(header, row))
