"""The picture of a broadcast: a server, three shops and their price lists."""

from __future__ import annotations

from typing import Any

from lessons.foundations.system_models.study.checks.invariants import display_name
from lessons.minimal.system_models import Ack, Balance, Deposit, Packet, Update
from lessons.trace import Changed, Fired, Trace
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
    Text,
    Tone,
)

INITIAL_PRICES = {"tea": "tea £2", "coffee": "coffee £3"}


def prices(delivered: tuple[Update, ...]) -> dict[str, str]:
    """Return the price list that results from applying updates in this order."""
    return INITIAL_PRICES | {each.text.split()[0]: each.text for each in delivered}


def price_list(moment: Moment, name: str) -> Box:
    """Draw a node's prices, and mark those with a missing or repeated update."""
    node = moment[name]
    missing = {
        update.text.split()[0]
        for other in moment.servers
        for update in other.delivered
        if other.up and node.up and update not in node.delivered
    }
    repeated = {each.text for each in node.delivered if node.delivered.count(each) > 1}
    content: list[Content] = []
    for product, text in prices(node.delivered).items():
        if text in repeated:
            content.append(Chip(text, tone="failed", width=80))
        elif product in missing:
            tone = "failed" if moment.violation else "pending"
            content.append(Chip(text, tone=tone, width=80))
        elif text != INITIAL_PRICES[product]:
            content.append(Chip(text, tone="new", width=80))
        else:
            content.append(Chip(text, width=80))
    if repeated:
        content.append(Text("delivered\ntwice", tone="failed", bold=True))
    elif missing and moment.violation:
        is_early = moment.violation.invariant == "FifoOrder"
        fault = "out of\norder" if is_early else "missed an\nupdate"
        content.append(Text(fault, tone="failed", bold=True))
    content += [Text(f"holds back\n{each.text}", tone="pending") for each in node.held]
    return Box(display_name(name), content, node=name)


def draw(moment: Moment) -> Content:
    """Draw the server above the shops."""
    server, *shops = [price_list(moment, each.name) for each in moment.servers]
    if len(shops) > 3:
        return Column(
            [server, Row(shops, gap=24, align="start", overflow="wrap")], gap=80
        )
    return Responsive(
        Column([server, Row(shops, gap=100, align="start")], gap=80),
        Column([server, Row(shops, gap=4, align="start", overflow="keep")], gap=80),
    )


def draw_opening(moment: Moment) -> Content:
    """Draw the shops, and each lost packet while its effect lasts."""
    if moment["server"].awaiting == ("shop1",) and not moment["shop1"].delivered:
        lost = Arrow("server", "shop1", "lost", lost=True)
        return [draw(moment), None if moment.messages else lost]
    lost = Arrow("server", "shop3", "lost, never resent", lost=True)
    return [draw(moment), lost if moment.violation else None]


def draw_relay(moment: Moment) -> Content:
    """Draw the shops, and the lost price of coffee once its copies have arrived."""
    lost = Arrow("server", "shop3", "lost", lost=True)
    has_coffee = len(moment["shop1"].delivered) == 2
    return [draw(moment), lost if has_coffee else None]


def draw_either(moment: Moment) -> Content:
    """Draw the account or the shops, whichever the run has."""
    if not moment.clients:
        return draw(moment)
    tone = "failed" if moment.violation else None
    clients = [
        Box(each.name.title(), Chip(f"paid in £{each.requested}"), node=each.name)
        for each in moment.clients
    ]
    balance = Chip(f"balance £{moment['server'].balance}", tone=tone)
    return Column([Row(clients, gap=30), Box("Server", balance, node="server")], gap=90)


def updates_only(message: object) -> Tone:
    """Hide the acknowledgements."""
    return "new" if isinstance(message, Packet) else None


def label(message: object) -> str:
    """Return the text on a message in flight."""
    match message:
        case Packet(update=update):
            return update.text
        case Deposit(number=number):
            return f"deposit no. {number}"
        case Balance(value=value):
            return f"balance £{value}"
        case Ack():
            return "Ack"
    return ""


def narrate(event: object) -> str:
    """Describe an event, or return "" to use the player's own description."""
    match event:
        case Fired(name="transmit"):
            return "checks whether a packet has been acknowledged"
        case Changed(after={"balance": balance}):
            return f"has a balance of £{balance}"
        case Changed(after={"requested": amount}):
            return f"has paid in £{amount}"
        case Fired(name=name) if name.startswith("ask"):
            return "is asked to change a price"
        case Changed(after={"delivered": [*_, latest]}):
            return f"has delivered “{latest.text}”"
        case Changed(after={"held": [*_, latest]}):
            return f"holds back “{latest.text}”"
        case Changed(after={"awaiting": [_, *_] as names}):
            return f"awaits an Ack from {', '.join(map(display_name, names))}"
        case Changed():
            return "has nothing to retransmit"
    return ""


def event_at(trace: Trace, time: float) -> int:
    """Return the index of the last event up to ``time``, for use in a ``Mark``."""
    return max(event.index for event in trace if event.time <= time)


STYLE = Style(label=label, narrate=narrate)
#: The options of ``play`` for the opening, for a run with relaying, and for any run.
OPENING_VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_opening)]}
RELAY_VIEW: dict[str, Any] = {
    "style": STYLE,
    "layout": [Scene(draw_relay, messages=updates_only)],
}
VIEW: dict[str, Any] = {"style": STYLE, "layout": [Scene(draw_either)]}
