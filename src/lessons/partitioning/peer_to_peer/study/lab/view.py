"""The lab's picture: the tree of identifiers, with a key to drag along its leaves."""

from lessons.lab import (
    Axis,
    Button,
    Menu,
    On,
    Stage,
    arrow,
    ask,
    card,
    handle,
)
from lessons.partitioning.peer_to_peer.study.lab.model import SLOTS, Search, slot_of
from lessons.partitioning.peer_to_peer.study.minimal_scenarios import NAMES
from lessons.viz.draw import Person, Sketch
from lessons.viz.draw.geometry import Rect

TOP = 40
PEER_WIDTH = 78
EVE_WIDTH = 28  # In a row that she shares.


class SearchPicture:
    """Draws one row for each identifier, and one column for each request."""

    def __init__(self, search: Search, stage: Stage) -> None:
        self.search = search
        self.plan = search.plan
        self.narrow = stage.narrow
        self.sketch = Sketch(stage.width, stage.height)
        self.y = Axis(
            self.sketch, "down", (TOP, stage.height - 38), (-0.5, SLOTS - 0.5)
        )
        self.leaves = 24 if stage.narrow else stage.width * 0.3 - 150
        self.peers = self.leaves + (134 if stage.narrow else 280)

    def draw(self) -> Sketch:
        """Return the whole picture."""
        sketch = self.sketch
        self._buckets()
        self._tree()
        sketch.layer = 1
        x = self.leaves + 66
        self.y.put(self.plan.slot, x, handle("key"), "The song's key", ask("move"))
        for name in NAMES:
            self._peer(name)
        if self.plan.sybils:
            self._eve()
        sketch.text("peers", self.peers + 39, 28, "peer: distance to key", "muted end")
        self._requests()
        self._footer()
        return sketch

    def _buckets(self) -> None:
        sketch = self.sketch
        if not self.narrow:
            owner = f"{self.plan.searcher.title()}'s buckets"
            sketch.text("buckets", self.peers - 108, 28, owner, "bold end")
        for index in range(4):
            first = (slot_of(self.plan.searcher) >> index ^ 1) << index
            slots = range(first, first + 2**index)
            area = Rect(
                self.leaves,
                self.y(first - 0.45),
                self.peers + 43 - self.leaves,
                (len(slots) - 0.1) * self.y.scale,
            )
            sketch.rect(f"bucket {index}", area, "band")
            if not self.narrow:
                known = [
                    self.search.title(name)
                    for name in self.search.contacts
                    if slot_of(name) in slots
                ]
                text = f"bucket {index}: {', '.join(known) or 'empty'}"
                sketch.text(
                    f"contacts {index}",
                    self.peers - 46,
                    self.y(first),
                    text,
                    "muted end",
                )

    def _tree(self) -> None:
        step = (self.leaves - 4) / 4
        for node in range(2, 2 * SLOTS):
            depth = node.bit_length() - 1
            size = SLOTS >> depth
            first = node * size - SLOTS
            y = self.y(first + (size - 1) / 2)
            parent = y + self.y.scale * size * (0.5 - node % 2)
            on_path = first <= self.plan.slot < first + size
            x = 4 + depth * step
            self.sketch.line(
                f"edge {node}",
                (x - step, parent),
                (x, y),
                "line heavy new" if on_path else "rule",
            )
            if size == 1:
                self.sketch.text(f"bits {first}", x + 20, y, f"{first:04b}", "mono")

    def _peer(self, name: str) -> None:
        text = f"{name.title()}: {slot_of(name) ^ self.plan.slot}"
        tone = "new" if name == self.plan.searcher else ""
        buttons = [
            Button("Search from here", ask("search", name)),
            Button("Crash", ask("crash", name)),
        ]
        if name in self.search.holders:
            text, tone = f"✓ {text}", "ok"
        if name in self.plan.churn:
            text, tone = f"✕ {text}", "failed"
            buttons = [Button("Take the crash back", ask("crash", name))]
        menu = Menu(name.title(), tuple(buttons))
        self.sketch.phrases.append(text)
        width = PEER_WIDTH
        if self.plan.sybils and slot_of(name) == self.plan.slot:
            width -= EVE_WIDTH + 2
            text = text.partition(":")[0]
        self.sketch.put(
            self.peers - (PEER_WIDTH - width) / 2,
            self.y(slot_of(name)),
            On(card(text, width, 24, tone), menu.title, click=menu),
        )

    def _eve(self) -> None:
        """Draw Eve's peers in the key's row, which an honest peer may share."""
        text = "Eve: 0"
        self.sketch.phrases.append(text)
        width = PEER_WIDTH
        if self.plan.slot in map(slot_of, NAMES):
            text = "Eve"
            width = EVE_WIDTH
        x = self.peers + (PEER_WIDTH - width) / 2
        self.sketch.put(x, self.y(self.plan.slot), card(text, width, 24, "failed"))

    def _requests(self) -> None:
        """Draw the subtree that is left after each request, as a shrinking bar."""
        sketch = self.sketch
        names = [self.plan.searcher, *self.search.replies]
        left = self.peers + 48
        pitch = (sketch.width - left - 2) / max(3, len(names))
        sizes_y = sketch.height - 28
        sketch.text("left", left - 9, sizes_y, "identifiers left", "bold end")
        for number, slots in enumerate(self.search.subtrees()):
            top = self.y(slots[0] - 0.5)
            bar = Rect(left + number * pitch, top, pitch - 3, len(slots) * self.y.scale)
            sketch.layer = 0
            sketch.rect(f"subtree {number}", bar, "region new", 4)
            sketch.text(f"size {number}", bar.cx, sizes_y, str(len(slots)), "bold new")
            self._request(number, names[number], bar)
            sketch.phrases.append(f"Identifiers left: {len(slots)}")
        sketch.layer = 0
        y = self.y(self.plan.slot)
        end = left + len(names) * pitch - 3
        sketch.line("target", (left, y), (end, y), "line dashed new")

    def _request(self, number: int, name: str, bar: Rect) -> None:
        sketch = self.sketch
        result, tone = self._result(name) if number else ("searches", "new")
        title = self.search.title(name)
        y = self.y(slot_of(name))
        if name in NAMES and number:
            arrow(
                sketch, f"request {number}", (bar.cx - 9, y), (self.peers + 41, y), tone
            )
        sketch.layer = 1
        if number:
            sketch.circle(f"disc {number}", bar.cx, y, 9, f"solid {tone}")
            sketch.text(f"number {number}", bar.cx, y, str(number), "bold inverse")
            sketch.phrases.append(f"Request {number} to {title}: {result}")
        else:
            self._searcher(bar, y)
        if bar.width < 64:
            result = {"ok": "✓", "failed": "✕"}.get(tone, "")
        heading = title if bar.width > 36 else title[: 3 if bar.width > 27 else 1]
        sketch.text(f"asked {number}", bar.cx, 11, heading, f"bold {tone}", 12)
        sketch.text(f"result {number}", bar.cx, 28, result, tone, 12)

    def _searcher(self, bar: Rect, y: float) -> None:
        """Draw the person who searches, with the outcome beside them."""
        sketch = self.sketch
        tone = "ok" if self.search.found else "failed"
        text = "✓ song" if self.search.found else "✕ no song"
        sketch.phrases.append(f"{self.plan.searcher.title()}: {text}")
        sketch.put(bar.cx, y, Person(tone=tone, width=16, height=18))
        y += 23 if y < bar.cy or y < self.y(1) else -23
        shown = text if bar.width > 80 else text[0]
        sketch.pill("outcome", bar.cx, y, shown, tone, filled=True)

    def _result(self, name: str) -> tuple[str, str]:
        reply = self.search.replies[name]
        if reply is None:
            return "no reply", "failed"
        if reply.value:
            return "the song", "ok"
        if name not in NAMES:
            return "no song", "failed"
        if not reply.contacts:
            return "no contact", "new"
        return f"“try {self.search.title(reply.contacts[0])}”", "new"

    def _footer(self) -> None:
        text, tone = "Each bit shared with the key halves the search.", "muted"
        if self.plan.sybils:
            taken = sum(name not in NAMES for name in self.search.original)
            peers = "peer" if self.plan.sybils == 1 else f"{self.plan.sybils} peers"
            text = f"Eve's {peers} beside the key got {taken} of 2 replicas."
            tone = "failed bold"
        sketch = self.sketch
        sketch.text("footer", sketch.width / 2, sketch.height - 10, text, tone)
