"""Raft's picture for the reader's own store, with the commands decoded."""

from __future__ import annotations

from dataclasses import fields

from lessons.agreement.raft.study.objects import draw_commands
from lessons.agreement.replicated_kv.codec import from_text
from lessons.agreement.replicated_kv.commands import Command
from lessons.agreement.replicated_kv.validation import BadCommand
from lessons.minimal import replicated_kv as listing
from lessons.notebook.nodes import Nodes
from lessons.notebook.picture import Picture
from lessons.notebook.values import brief


def draw_listing(nodes: Nodes, first: int | None = None) -> Picture:
    """Draw the logs of the listing's servers."""
    return draw_commands(nodes, _listing_command, first)


def draw_full(nodes: Nodes, first: int | None = None) -> Picture:
    """Draw the logs of the full package's servers."""
    return draw_commands(nodes, _full_command, first)


def _listing_command(text: str) -> str:
    try:
        command = listing.Command.decode(text)
    except (ValueError, TypeError):  # A client can propose any text.
        return brief(text)
    return " ".join(map(brief, [command.operation, *command.args]))


def _full_command(text: str) -> str:
    try:
        operation = from_text(text, Command).operation
    except BadCommand:
        return brief(text)
    words = [type(operation).__name__]
    for field in fields(operation):
        if (value := getattr(operation, field.name)) != field.default:
            words.append(brief(value))
    return " ".join(words)
