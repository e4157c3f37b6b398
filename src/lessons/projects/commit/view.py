"""The votes and decisions that each node has sent, by transaction."""

from collections.abc import Iterator

from lessons.projects.commit.messages import (
    COORDINATOR,
    PARTICIPANTS,
    Decision,
    Outcome,
    Prepare,
    Status,
    Vote,
)
from lessons.projects.commit.properties import announcements
from lessons.projects.progress import last_messages
from lessons.trace import Sent, Trace
from lessons.viz.draw import Box, Chip, Column, Content, Grid, Text

SHOWN = 4  # The number of transactions.
MESSAGES_SHOWN = 12
CONTRADICTIONS = ({"commit", "abort"}, {"commit", "votes no"})
#: For each transaction, the distinct pairs of a node and something that it has said.
Statements = dict[str, list[tuple[str, str]]]


def pictures(trace: Trace) -> Iterator[tuple[int, Content]]:
    """Draw the transactions that were mentioned last, and the reported balances."""
    statements: Statements = {}
    balances = dict.fromkeys((COORDINATOR, *PARTICIPANTS), "")
    yield 0, _draw(statements, balances)
    for event in trace.only(Sent):
        words = []
        match event.message:
            case Prepare(id):
                words = [(id, "prepare")]
            case Vote(id, yes):
                words = [(id, "votes yes" if yes else "votes no")]
            case Decision(id, commit) | Outcome(id, commit):
                words = [(id, "commit" if commit else "abort")]
            case Status(accounts, in_doubt):
                words = [(id, "in doubt") for id in in_doubt]
                shown = (
                    f"{name} = {accounts[name]}" for name in "xyz" if name in accounts
                )
                balances[event.node] = ", ".join(shown)
        for id, word in words:
            if (event.node, word) not in statements.get(id, []):
                statements[id] = [*statements.pop(id, []), (event.node, word)]
        yield event.index, _draw(statements, balances)


def _draw(statements: Statements, balances: dict[str, str]) -> Content:
    ids = sorted(list(statements)[-SHOWN:])
    rows: list[list[Content]] = [[None, *(Text(id, bold=True) for id in ids)]]
    for name, accounts in balances.items():
        cells = [_cell(name, statements[id]) for id in ids]
        rows.append([Box(name, accounts or None, node=name), *cells])
    legend = Text(
        "What each node has said about the latest transactions.", tone="muted"
    )
    return [Grid(rows, gap=14), legend]


def _cell(name: str, said: list[tuple[str, str]]) -> Content:
    words = {word for _, word in said}
    tones = {"prepare": "new", "votes yes": "pending", "commit": "ok"}
    for pair in CONTRADICTIONS:
        if pair <= words:
            tones |= dict.fromkeys(pair, "failed")
    chips = [Chip(word, tone=tones.get(word)) for node, word in said if node == name]
    return Column(chips, gap=3) if chips else None


def disputed_transaction(trace: Trace) -> Iterator[str]:
    """List a transaction's messages at the nodes that announced opposite outcomes."""
    first: dict[tuple[str, bool], str] = {}
    for event, id, commit in announcements(trace):
        first.setdefault((id, commit), event.node)
        if (id, not commit) in first:
            break
    else:
        return
    yield f"Both outcomes of {id} were announced. These messages concern it."
    for node in sorted({first[id, True], first[id, False]}):
        yield from last_messages(
            trace, node, lambda each: getattr(each, "id", None) == id, MESSAGES_SHOWN
        )
