"""The lab's picture: the messages in the network, and the table of all ballots."""

from __future__ import annotations

from typing import TYPE_CHECKING, cast

from lessons.agreement.paxos.study.checks.scenarios import ACCEPTORS
from lessons.agreement.paxos.study.checks.workload import CUSTOMERS
from lessons.agreement.paxos.study.view import label
from lessons.lab import DOWN, UP, Button, HeldMessage, Menu, On, Stage, ask, card
from lessons.minimal.paxos import Accepted, Acceptor, Proposer
from lessons.sim.event_loop import NUMBER
from lessons.viz.draw import Person, Server, Sketch
from lessons.viz.draw.geometry import Rect

if TYPE_CHECKING:
    from lessons.agreement.paxos.study.lab.board import PaxosBoard

SIDES = {"p1": -1, "p2": 1}
TONES = {"Alice": "c0", "Bob": "c1"}
CROSS = "M-4 -4L4 4M4 -4L-4 4"
SEAT = "M-30 6V-42q0 -10 10 -10h40q10 0 10 10V6M-42 6h84v7h-84zM-34 13v14M34 13v14"


def name_of(message: HeldMessage) -> str:
    """Identify a message, as in "Prepare 1 from p1 to a2"."""
    content = message.content
    ballot = content.vote.ballot if isinstance(content, Accepted) else content.ballot
    return f"{type(content).__name__} {ballot} from {message.sender} to {message.to}"


class PaxosPicture:
    """Draws the network beside the ballots or, on a phone, above them."""

    def __init__(self, board: PaxosBoard, stage: Stage) -> None:
        self.board = board
        self.is_narrow = stage.narrow
        self.sketch = Sketch(stage.width, stage.height)
        width = stage.width
        if stage.narrow:
            self.network = Rect(0, 0, width, 318)
            self.table = Rect(4, 324, width - 8, 96)
        else:
            self.network = Rect(4, 6, width * 0.57, 476)
            self.table = Rect(width * 0.6, 44, width * 0.39, 250)

    def draw(self) -> Sketch:
        """Return the whole picture."""
        area = self.network
        pitch = area.width / len(ACCEPTORS)
        first, step, end = (38, 25, 128) if self.is_narrow else (56, 35, 188)
        for column, name in enumerate(ACCEPTORS):
            x = area.x + (column + 0.5) * pitch
            for proposer, side in SIDES.items():
                self.sketch.layer = 0
                way = f"M0 {side * 24}V{side * end}H{area.cx - x:.0f}"
                self.sketch.path(f"{name} {proposer}", way, "rule", (x, area.cy))
                self.sketch.layer = 1
                for row, message in enumerate(self.board.link(proposer, name)):
                    y = area.cy + side * (first + step * row)
                    self._message(message, Rect.centred(x, y, pitch - 6, step - 3))
            self._acceptor(name, x, area.cy)
        for proposer, side in SIDES.items():
            self._proposer(proposer, area.cy + side * (144 if self.is_narrow else 214))
        self._seat(below=self._ballots())
        self._key()
        return self.sketch

    def _message(self, message: HeldMessage, rect: Rect) -> None:
        """Draw a message, in the colour of any value that it carries."""
        text = label(message.content)
        if rect.width < 180:
            text = text.replace(", voted", "")
        tone = next((TONES[value] for value in TONES if value in text), "")
        symbol = DOWN if message.sender == "p1" or message.to == "p2" else UP
        shape = card(text, rect.width if tone else 104, rect.height, tone, symbol)
        name = name_of(message)
        key = f"message {message.event[NUMBER]}"
        control = On(shape, f"Deliver {name}", key=key, click=ask("deliver", name))
        self.sketch.put(rect.cx, rect.cy, control)

    def _acceptor(self, name: str, x: float, y: float) -> None:
        sketch = self.sketch
        node = cast(Acceptor, self.board.sim.node(name))
        promise = f"promised {node.promised}" if node.promised else "no promise"
        vote = f"{node.vote.ballot}: {node.vote.value}" if node.vote else "no vote"
        tone = f"bold {TONES[node.vote.value]}" if node.vote else "muted"
        has_forgotten = node.promised < max(self.board.promises[name], default=0)
        menu = Menu(name, (Button("Crash and restart", ask("restart", name)),))
        icon = Server(name, width=32, height=38)
        sketch.put(x - 38, y, On(icon, f"Acceptor {name}", click=menu))
        style = "start failed" if has_forgotten else "start"
        sketch.text(f"{name} promise", x - 17, y - 9, promise, style)
        sketch.text(f"{name} vote", x - 17, y + 9, vote, f"start {tone}")
        sketch.phrases.append(f"{name}: {promise}, {'vote ' * bool(node.vote)}{vote}")

    def _proposer(self, name: str, y: float) -> None:
        sketch = self.sketch
        node = cast(Proposer, self.board.sim.node(name))
        status = "idle"
        if node.decision:
            status = f"learned {node.decision}"
        elif node.ballot:
            status = f"ballot {node.ballot}: {len(node.promises)}/2 promises"
        x = self.network.cx - 160
        customer = CUSTOMERS[name]
        title = f"{name}, for {customer}"
        sketch.text(name, x, y, title, f"bold start {TONES[customer]}")
        sketch.text(f"{name} status", x + 86, y, status, "start")
        command = ask("propose", name)
        button = Button(
            "New ballot", command, label=f"New ballot of {name}", width=92, height=26
        )
        sketch.put(x + 276, y, button)
        sketch.phrases.append(f"{title}: {status}")

    def _ballots(self) -> float:
        """Draw the latest ballots, and the first that chose each value.

        Returns:
            The lower edge of the last row.
        """
        sketch = self.sketch
        area = self.table
        pitch, count = (26, 3) if self.is_narrow else (46, 5)
        ballots = sorted(self.board.ballots, reverse=True)
        firsts = {self._winner(each): each for each in ballots if self._winner(each)}
        shown = list(dict.fromkeys([*firsts.values(), *ballots]))[:count]
        xs = [area.x + area.width * part for part in (0.33, 0.49, 0.65)]
        if not self.is_narrow:
            title = "What each acceptor has done"
            sketch.text("ballots", area.x, 22, title, "bold start", 15)
        for name, x in zip(ACCEPTORS, xs, strict=True):
            sketch.text(f"column {name}", x, area.y + 8, name, "bold")
        for row, ballot in enumerate(sorted(shown)):
            line = Rect(area.x, area.y + 18 + row * pitch, area.width, pitch - 2)
            key = f"ballot {ballot}"
            winner = self._winner(ballot)
            sketch.layer = 0
            sketch.rect(key, line, f"chip {TONES[winner]}" if winner else "band")
            sketch.layer = 1
            sketch.text(f"{key}:", line.x + 8, line.cy, key, "start")
            if winner:
                sketch.text(f"{key}.", line.right - 8, line.cy, "chosen", "bold end")
            for name, x in zip(ACCEPTORS, xs, strict=True):
                self._cell(ballot, name, x, line.cy)
        return area.y + 18 + len(shown) * pitch

    def _winner(self, ballot: int) -> str:
        values = [each[ballot] for each in self.board.votes.values() if ballot in each]
        return values[0] if len(values) >= 2 else ""

    def _cell(self, ballot: int, name: str, x: float, y: float) -> None:
        sketch = self.sketch
        key = f"{name} in {ballot}"
        radius = 10 if self.is_narrow else 15
        if value := self.board.votes[name].get(ballot):
            sketch.circle(key, x, y, radius, f"solid {TONES[value]}")
            sketch.text(f"{key} vote", x, y, value[0], "bold inverse")
            if (name, ballot) in self.board.broken:
                sketch.text(f"{key}!", x + radius + 6, y, "!", "bold failed", 20)
                sketch.phrases.append(f"{name} broke a promise in ballot {ballot}")
        elif self.board.sim.state[name].promised > ballot:
            sketch.path(key, CROSS, "line heavy", (x, y))
        elif ballot in self.board.promises[name]:
            sketch.circle(key, x, y, radius - 4, "frame heavy")

    def _key(self) -> None:
        sketch = self.sketch
        x = self.table.x + 8
        y = sketch.height - 10 if self.is_narrow else self.table.bottom + 10
        sketch.circle("key promise", x, y, 6, "frame heavy")
        sketch.circle("key vote", x + 88, y, 6, "solid c0")
        sketch.path("key closed", CROSS, "line heavy", (x + 152, y))
        for offset, text in ((10, "promised"), (98, "voted"), (162, "will not vote")):
            sketch.text(text, x + offset, y, text, "muted start")
        if self.board.broken and not self.is_narrow:
            text = "!  voted, although it had promised not to"
            sketch.text("key broken", x - 2, y + 22, text, "failed start")

    def _seat(self, below: float) -> None:
        sketch = self.sketch
        chosen = sorted(self.board.chosen)
        verdict = f"Chosen: {' and '.join(chosen) or 'nothing yet'}"
        verdict += ", for one seat" * (len(chosen) > 1)
        tone = ("muted", "ok", "failed")[min(2, len(chosen))]
        x = self.table.cx
        y = below + 12 if self.is_narrow else sketch.height - 34
        sketch.pill("chosen", x, y, verdict, tone)
        sketch.phrases.append(verdict)
        if self.is_narrow:
            return
        sketch.path("seat", SEAT, f"line heavy {tone}", (x, 410))
        sketch.text("seat name", x + 50, 392, "one seat", "muted start")
        if not chosen:
            sketch.text("seat state", x, 392, "free", "muted")
        for number, name in enumerate(chosen):
            person = Person(key=name, tone=list(TONES).index(name), width=42, height=52)
            sketch.put(x + 30 * number - 15 * (len(chosen) - 1), 390, person)
