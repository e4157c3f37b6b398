"""The content of a lab's menus and advice, of *More* and of *Code*."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from lessons.lab.available_faults import AvailableAction
from lessons.lab.describe import program, sentence
from lessons.lab.designs import has
from lessons.lab.permalink import to_link
from lessons.lab.run import Run
from lessons.lab.simulation_run import SimulationRun
from lessons.lab.source import listing
from lessons.node import render
from lessons.node.compact_json import compact

MAX_LISTED = 60  # The number of actions and of events that the inspector shows.
MAX_LINE = 300  # Characters.
#: The faults that a node's menu shows before the reader asks for the others.
COMMON = ("ask", "crash", "restart", "pause", "resume", "isolate")


def matching(run: Run, wanted: Mapping[str, Any]) -> list[AvailableAction]:
    """Return the actions with a ``label``, on a ``send`` event, or on a ``node``."""
    if "label" in wanted:
        labels = [wanted["label"]]
        if labels == ["Restart"]:
            labels.append("Crash and restart")
        offers = list(run.offers())
        return [offer for label in labels for offer in offers if offer.label == label]
    if "send" in wanted:
        return [o for o in run.offers() if o.on.get("send", -1) == wanted["send"]]
    target = {"node": wanted["node"]} if wanted.get("node") else {}
    return [offer for offer in run.offers() if offer.on == target]


def menu(offers: list[AvailableAction], wanted: Mapping[str, Any]) -> dict[str, Any]:
    """Describe a menu of the actions that :func:`matching` returned."""
    items = []
    for offer in offers:
        item = {**offer.form(), "text": offer.label}
        item["command"] = {"do": "offer", "id": offer.id}
        if "label" in wanted and offer.on:
            item["text"] = f"{offer.on.get('node')}: {offer.label}"
        item["rare"] = bool(wanted.get("node")) and offer.name not in COMMON
        items.append(item)
    title = wanted.get("node") or offers[0].on.get("text", "")
    return {"title": title[:MAX_LINE], "items": items}


def more(run: Run) -> dict[str, Any]:
    """Describe the nodes, the messages and the history, for the inspector."""
    actions = run.state.actions[-MAX_LISTED:]
    if not isinstance(run, SimulationRun):
        return {"actions": [sentence(action) for action in actions]}
    messages = list(run.world.messages.values())[:MAX_LISTED]
    return {
        "actions": [f"{action.at:.3f} s: {sentence(action)}" for action in actions],
        "nodes": {
            name: [f"{k} = {render(v)}"[:MAX_LINE] for k, v in node.fields.items()]
            for name, node in run.moment.nodes.items()
        },
        "messages": [
            {"send": each.send, "text": f"{each.sender} to {each.to}: {each.text[:50]}"}
            for each in messages
        ],
        "events": [
            f"{event.time:.3f} {event.node} {event.sentence()}"[:MAX_LINE]
            for event in run.events[-MAX_LISTED:]
        ],
    }


def exported(run: Run, form: object) -> dict[str, Any]:
    """Return a run as a "link", a "program", or else the text of a file."""
    match form:
        case "link":
            text = to_link(run.state)
        case "program":
            text = program(run.lab, run.state)
        case _:
            text = compact(run.state.to_json())
    return {"as": form, "text": text}


def advice(run: Run, was_solved: bool) -> str:
    """Return the advice for a near miss, unless events have overtaken it."""
    if not run.counts:
        return "The challenge is not about this naive design. Switch back."
    if not run.challenge or run.solved or was_solved:
        return ""
    remedy = run.challenge.correct
    given = {**run.lab.defaults, **run.challenge.parameters}
    if has(run.parameters, remedy) and not has(given, remedy):
        return "This is the remedy. Switch back to solve the challenge."
    is_broken = isinstance(run, SimulationRun) and run.moment.violation
    if is_broken and not remedy:  # The advice assumes correct code.
        return ""
    return run.challenge.advice(run.view)


def timing_and_code(run: Run, options: Mapping[str, Any]) -> dict[str, Any]:
    """Describe how time passes, and *Code* if the reader has opened it."""
    parts: dict[str, Any] = {"rate": 0, "ended": False, "code": None}
    if isinstance(run, SimulationRun):
        parts.update(rate=round(run.rate, 6), ended=bool(run.ending))
        parts["atViolation"] = run.at_violation
        if options.get("code"):
            parts["code"] = code(run, options.get("event"))
    elif options.get("code"):
        parts["code"] = run.code(options.get("event"))
    return parts


def code(run: SimulationRun, selected: object) -> dict[str, Any]:
    """Describe the latest events, and the handler of the selected or narrated one."""
    events = dict(run.narrated)
    if not events:
        return run.code(selected)
    narrated = [index for index, each in events.items() if each == run.line.current]
    index = next((i for i in events if i == selected), (narrated or list(events))[-1])
    owner, method, highlight = events[index].code or ("", "", "")
    kind: type = run.sim.kinds[owner] if isinstance(owner, str) else owner
    is_node = isinstance(owner, str)
    return {
        "events": [[number, each.text] for number, each in events.items()],
        "selected": index,
        "title": f"{owner} ran {method}" if is_node else f"{kind.__name__}.{method}",
        **listing(kind, method, highlight),
    }
