"""The lab's board: what the reader can do, and what the lab says about it."""

from dataclasses import replace
from typing import Any

from lessons.lab import (
    Board,
    Button,
    InvalidLabRequest,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    ask,
)
from lessons.partitioning.peer_to_peer.study.lab.model import (
    HOUR,
    SLOTS,
    Plan,
    Search,
)
from lessons.partitioning.peer_to_peer.study.lab.view import SearchPicture
from lessons.partitioning.peer_to_peer.study.minimal_scenarios import NAMES


class LookupBoard(Board):
    """A search, which is run afresh after each change."""

    explains_state = True

    def __init__(self, seed: int | str = 1) -> None:
        self.search = Search(Plan())
        self.news = ""  # A sentence about the latest change.

    @property
    def plan(self) -> Plan:
        """The reader's choices."""
        return self.search.plan

    def _change(self, news: str, **changes: Any) -> None:
        plan = replace(self.plan, **changes)
        if plan.searcher in plan.churn:
            raise InvalidLabRequest(
                "the searching peer must run, so search from another"
            )
        self.search = Search(plan)
        self.news = news

    def ask_move(self, identifier: float) -> None:
        """Give the song the nearest identifier of four bits."""
        slot = min(round(identifier), SLOTS - 1)
        self._change(f"The key is now {slot:04b}.", slot=slot)

    def ask_search(self, peer: str) -> None:
        """Search from this peer."""
        self._change("", searcher=peer)

    def ask_crash(self, peer: str) -> None:
        """Crash a peer, or take its crash back."""
        churn = self.plan.churn
        if peer in churn:
            others = tuple(step for step in churn if step != peer)
            self._change(f"{peer.title()}'s crash is undone.", churn=others)
        else:
            self._change(f"{peer.title()} has crashed.", churn=(*churn, peer))

    def ask_wait(self) -> None:
        """Let every peer refresh its buckets and republish its values."""
        hour = self.plan.churn.count(HOUR) + 1
        if hour > len(NAMES):
            raise InvalidLabRequest(
                f"the lab runs for {len(NAMES)} hours, so start again"
            )
        self._change(f"Hour {hour} passes.", churn=(*self.plan.churn, HOUR))
        if self.search.holders:
            self.news = f"The song was republished in hour {hour}."

    def ask_sybils(self, count: int) -> None:
        """Give an attacker this many peers next to the key."""
        peers = "1 peer" if count == 1 else f"{count} peers"
        self._change(f"Eve has {peers} from the start.", sybils=count)

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Wait an hour", ask("wait"), kind="primary"),
            Slider("Eve's peers", (0, 1, 2, 3), self.plan.sybils, ask("sybils")),
        ]

    def invariants(self) -> list[InvariantStatus]:
        is_stable = set(self.plan.churn) <= {HOUR} and not self.plan.sybils
        holds = self.search.found or not is_stable
        description = "Without crashes or attackers, a search succeeds."
        return [InvariantStatus("ValueAvailable", description, holds)]

    def draw(self, stage: Stage) -> Picture:
        sketch = SearchPicture(self.search, stage).draw()
        alt = f"Distances to the key. {'. '.join(sketch.phrases)}."
        caption = f"{self.news} {self._outcome()}".strip()
        return Picture(sketch, alt, caption, "ok" if self.search.found else "failed")

    def _outcome(self) -> str:
        search = self.search
        name = self.plan.searcher.title()
        asked = map(search.title, search.replies)
        route = f"{name} asks {', '.join(asked) or 'nobody'}"
        holders = " and ".join(map(str.title, search.holders))
        if not search.holders:
            return f"{route}, in vain: no honest running peer has the song."
        if not search.found:
            return f"{route}, but no reply leads to {holders}."
        if not search.replies:
            return f"{name} stores a replica of the song, and so asks nobody."
        if len(search.replies) == 1:
            return f"{route}, the contact closest to the key, and gets the song."
        return f"{route}, always the closest peer known, and gets the song."
