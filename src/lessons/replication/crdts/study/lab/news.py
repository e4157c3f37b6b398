"""What each phone says about the updates since Alice and Bob last agreed.

The remarks compare a replica's value with the updates that it has seen, so they stay
true on a naive or an edited design.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from itertools import groupby
from typing import Any, NamedTuple

from lessons.minimal.crdts import Vector
from lessons.replication.crdts.study.checks.audit import Update, latest
from lessons.replication.crdts.text.rga import RgaText
from lessons.replication.crdts.validation import Dot
from lessons.viz.draw.sketch import shorten

TONES = {"alice": 0, "bob": 1, "carol": 2}
CONFLICT = "pending"  # The tones of the rows that decide a merge.
HARM = "failed"


class Remark(NamedTuple):
    """A row on a phone: a part of the value, and what has happened to it."""

    subject: str
    note: str = ""
    tone: str = ""
    is_gone: bool = False

    @property
    def rank(self) -> int:
        """Its place if a phone cannot show every row."""
        return {HARM: 0, CONFLICT: 1, "": 3}.get(self.tone, 2)


class News(NamedTuple):
    """A phone's remarks, and the outcome of its merges with the reason for it."""

    remarks: Sequence[Remark] = ()
    verdict: str = ""
    reason: str = ""

    @property
    def rank(self) -> int:
        """The place of its most important remark."""
        return min((remark.rank for remark in self.remarks), default=4)


def listed(words: Iterable[str], most: int = 2) -> str:
    """Join words as in "jam and tea", or "jam, tea and 3 more"."""
    every = list(words)
    if len(every) > most:
        every[most:] = [f"{len(every) - most} more"]
    return " and ".join(filter(None, [", ".join(every[:-1]), *every[-1:]]))


def quoted(text: object, width: float = 110) -> str:
    """Quote the reader's text on one line, within about ``width`` pixels."""
    return f"“{shorten(' '.join(str(text).split()) or ' ', width)}”"


def signed(number: int) -> str:
    """Format a number as "+2" or "−2"."""
    return f"{number:+}".replace("-", "−")


class Reporter:
    """Writes the news of one device.

    Args:
        owner: The device's name.
        agreed: The updates that are old news, as a version vector.
        updates: All the updates that the device has seen.
    """

    def __init__(self, owner: str, agreed: Vector, updates: list[Update]) -> None:
        self.owner = owner
        self.agreed = agreed
        self.updates = updates

    def _is_new(self, replica: str, number: int) -> bool:
        return number > self.agreed.get(replica, 0)

    def _new(self, updates: list[Update]) -> list[Update]:
        return [each for each in updates if self._is_new(each.replica, each.number)]

    def _by(self, author: str, subject: str, verb: str, gone: bool = False) -> Remark:
        note = f"{author.title()} {verb} it" if gone else f"from {author.title()}"
        if author == self.owner:
            note = f"{verb} here"
        return Remark(subject, note, f"c{TONES[author]}", gone)

    def counter(self, value: int) -> News:
        """Split a counter's value into the agreed stock and each device's changes."""
        new = self._new(self.updates)
        expected = _total(self.updates)
        before = expected - _total(new)
        remarks = [Remark(str(before), "before")] if new else []
        terms = str(before)
        for author in TONES:
            if own := [each for each in new if each.replica == author]:
                change = signed(_total(own))
                remarks.append(self._by(author, change, "counted"))
                terms += f" {change[0]} {change[1:]}"
        if value != expected:
            remarks.append(Remark(signed(value - expected), "miscounted", HARM))
            reason = f"The updates add up to {expected}, but this design gives {value}."
            return News(remarks, "The count is wrong", reason)
        reason = "Each phone's changes are counted separately, so none is lost."
        if value < 0:
            reason = "No sale is lost, but no merge can keep the stock above zero."
        verdict = f"The stock is {terms} = {value}".replace("-", "−")
        return News(remarks, verdict if new else "", reason)

    def register(self, value: object) -> News:
        """List the writes that no later one has seen, and say which of them won."""
        rivals = latest(self.updates)
        losers = [each for each in rivals if each.args[0] != value]
        remarks = []
        for write in rivals if losers else self._new(rivals):
            title, author = str(write.args[0]), write.replica.title()
            if write in losers:
                remarks.append(Remark(title, f"{author}'s write is lost", HARM, True))
            elif losers:
                remarks.append(Remark(title, f"{author}'s write wins", CONFLICT))
            else:
                remarks.append(self._by(write.replica, title, "written"))
        if not losers:
            return News(remarks)
        lost = listed(quoted(each.args[0]) for each in losers)
        verb = "is" if len(losers) == 1 else "are"
        winner = "" if value is None else f"{quoted(value)} wins, and "
        return News(remarks, f"{winner}{lost} {verb} lost")

    def set(self, value: Any, dropped: Container[str]) -> News:
        """Remark on each item that has news, or that the design has got wrong.

        Only an item that this device has ``dropped`` can come back.
        """
        items = dict.fromkeys(each.args[0] for each in self.updates)
        reports = [self._item(item, item in value, item in dropped) for item in items]
        remarks = [remark for each in reports for remark in each.remarks]
        decisive = [each for each in reports if each.verdict]
        usual = News(reason="No edits conflict here, and all take effect.")
        first = min(decisive, key=lambda each: each.rank, default=usual)
        return first._replace(remarks=remarks)

    def _item(self, item: str, is_present: bool, had_left: bool) -> News:
        history = [each for each in self.updates if each.args == (item,)]
        last = latest(history)
        adders = [each.replica for each in last if each.name == "add"]
        removers = [each.replica for each in last if each.name == "remove"]
        if is_present and not adders:
            reason = (
                f"{removers[0].title()} removed it, and no new addition has arrived."
            )
            verdict = f"The removal of {item} is ignored"
            note = "is back" if had_left else "is still here"
            return News([Remark(item, note, HARM)], verdict, reason)
        if not is_present and not removers:
            reason = f"{adders[0].title()} added it, and no later removal has arrived."
            verdict = f"The addition of {item} is lost"
            return News([Remark(item, "is lost", HARM, True)], verdict, reason)
        new = self._new(last)
        if not new:
            return News()
        if adders and removers:
            return _conflict(item, adders[0].title(), removers[0].title(), is_present)
        authors = [each.replica for each in new]
        author = self.owner if self.owner in authors else authors[0]
        verb = "added" if is_present else "removed"
        return News([self._by(author, item, verb, not is_present)])

    def text(self, text: RgaText) -> News:
        """List what each author has typed or deleted, in the order of the text."""
        deleters = {
            edit.cause: dot[0]
            for dot, edit in sorted(text.entries.items())
            if not edit.letter and self._is_new(*dot)
        }

        def fate(dot: Dot) -> tuple[str, bool] | None:
            if dot in deleters:
                return deleters[dot], True
            return (dot[0], False) if self._is_new(*dot) else None

        remarks = []
        for key, dots in groupby(text.order, fate):
            if key:
                author, is_gone = key
                letters = quoted("".join(text.entries[dot].letter for dot in dots))
                verb = "deleted" if is_gone else "typed"
                remarks.append(self._by(author, letters, verb, is_gone))
        reason = "Each letter is attached to the one before it, so no edit is lost."
        return News(remarks, reason=reason)


def _total(updates: list[Update]) -> int:
    signs = {"increment": 1, "decrement": -1}
    return sum(signs[each.name] * each.args[0] for each in updates)


def _conflict(item: str, adder: str, remover: str, is_present: bool) -> News:
    if is_present:
        remark = Remark(item, f"{adder}'s add wins", CONFLICT)
        reason = f"{remover} removed it without having seen {adder}'s addition."
        return News([remark], f"Adding {item} wins", reason)
    remark = Remark(item, "removal wins", CONFLICT, True)
    reason = f"Yet {remover} had not seen {adder}'s addition."
    return News([remark], f"Removing {item} wins", reason)
