"""Pictures of the minimal store: requests, logs, values and session tables."""

from __future__ import annotations

import json
from typing import Any

from lessons.agreement.replicated_kv.study.minimal_invariants import call, unexplained
from lessons.minimal.raft import NotLeader, ProposalResult, Propose
from lessons.minimal.replicated_kv import Command
from lessons.trace import Changed, Fired, Invoked, Operation, Returned, Trace
from lessons.viz import Style, Table, table
from lessons.viz.draw import (
    Box,
    Chip,
    Column,
    Content,
    Group,
    Moment,
    Responsive,
    Row,
    Scene,
    Text,
)


def request_label(text: str) -> str:
    """Label an encoded command with its sequence number and its last argument."""
    command = Command.decode(text)
    return f"#{command.sequence} {command.operation} {str(command.args[-1]).strip()}"


def log(server: Any) -> Content:
    """Draw a server's commands, and mark what became of each duplicate."""
    executed = {index for index, _, _ in server.effects}
    seen = set()
    chips = []
    for index, command in server.commands:
        label = request_label(command)
        if index > server.last_applied:
            chips.append(Chip(label, tone="pending"))
        elif index not in executed:
            chips.append(Chip(label, tone="muted", struck=True))
        else:
            chips.append(Chip(label, tone="failed" if command in seen else "ok"))
        seen.add(command)
    return Column(chips or [Text("empty", tone="muted")], gap=5)


def shopping_list(server: Any) -> list[Content]:
    """Draw each item on the list, in red if it is a repetition."""
    items = dict(server.contents).get("list", "").split()
    chips: list[Content] = [
        Chip(item, tone="failed" if item in items[:position] else None, width=64)
        for position, item in enumerate(items)
    ]
    return chips or [Text("empty", tone="muted")]


def contents(server: Any) -> Content:
    """Draw a server's shopping list, or else its keys and values."""
    if "list" in dict(server.contents):
        return Row([Text("list:", tone="muted"), *shopping_list(server)], gap=6)
    chips = [Chip(f"{key} = {value}") for key, value in server.contents]
    return chips or Text("no keys", tone="muted")


def operation_label(operation: Operation) -> str:
    """Format an operation, with its result if it is a completed get or cas."""
    text = call(operation.name, operation.args)
    if operation.outcome == "ok" and operation.name.startswith(("get", "cas")):
        text += f" → {str(operation.value).strip()}"
    return text


def client(moment: Moment, name: str) -> Box:
    """Draw a client with its latest operation."""
    operation = moment.last_operation(name)
    status: Content = Text("idle", tone="muted")
    if operation is not None:
        tone = "ok" if operation.outcome == "ok" else "pending"
        if moment.violation and operation == unexplained(moment.operations):
            tone = "failed"
        status = Chip(operation_label(operation), tone=tone)
    return Box(name.title(), status, node=name)


def draw_leader(moment: Moment) -> Content:
    """Draw Alice, and the leader's log and shopping list."""
    leader = moment["n1"]
    parts = [
        Group("Log", log(leader)),
        Group("Shopping list", Column(shopping_list(leader), gap=5)),
    ]
    server = Box("Leader (n1)", Row(parts, gap=10, align="start"), node="n1")
    boxes = [client(moment, "alice"), server]
    return Responsive(Row(boxes, gap=170), Column(boxes, gap=80))


def draw_cluster(moment: Moment) -> Content:
    """Draw the clients above the three servers, with their session tables."""
    boxes = []
    for server in moment.servers:
        sessions = [Chip(row, tone="new") for row in server.session_table]
        parts = [
            contents(server),
            Text("session table", tone="muted"),
            sessions or Chip("empty", tone="muted"),
            Text("log", tone="muted"),
            log(server),
        ]
        title = f"{server.name} ({server.role.value})" if server.up else server.name
        boxes.append(Box(title, Column(parts, gap=4), node=server.name))
    servers = Row(boxes, gap=24, align="start")
    names = [node.name for node in moment.clients]
    active = [name for name in names if name == "alice" or moment.last_operation(name)]
    clients = Row([client(moment, name) for name in active], gap=24)
    return Column([clients, servers], gap=84)


def label(message: object) -> str:
    """Return the text on a message between a client and a server."""
    match message:
        case Propose(command=command):
            return request_label(command)
        case ProposalResult(result=result):
            return str(json.loads(result))
        case NotLeader(leader=leader):
            return f"try {leader}" if leader else "no leader"
    return type(message).__name__


def client_traffic(message: object) -> str | None:
    """Colour requests and responses, and hide the messages between servers."""
    tones = {Propose: "new", ProposalResult: "ok", NotLeader: "muted"}
    return tones.get(type(message))


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Invoked(name=name, args=args):
            return f"calls {call(name, args)}"
        case Returned(outcome="ok", value=value):
            return f"receives the result {value}"
        case Fired(name=name) if name.startswith("ask"):
            return "has an operation to perform"
        case Changed(after={"contents": [("list", value), *_]}):
            return f"now has the list “{value.strip()}”"
        case Changed(after={"contents": [(key, value), *_]}):
            return f"now has {key} = {value}"
        case Changed(after={"last_applied": index}) if index:
            return f"has applied the log up to index {index}"
        case Changed(after={"role": role}):
            return f"is now a {role.value}"
        case Changed(after={"has_finished": finished}):
            return "has finished" if finished else "has work to do"
        case Changed():
            return "appends an entry to its log"
    return ""


def results(traces: dict[str, Trace], caption: str) -> Table:
    """Tabulate the results of the same operations under several designs."""
    histories = [trace.history() for trace in traces.values()]
    rows = [
        [
            same[0].client.title(),
            call(same[0].name, same[0].args),
            *(str(operation.value) for operation in same),
        ]
        for same in zip(*histories, strict=False)
    ]
    return table(rows, caption, ["client", "operation", *traces])


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for one server, and for all three.
LEADER_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_leader, messages=client_traffic, partitions=False)],
}
CLUSTER_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_cluster, messages=client_traffic, partitions=False)],
}
