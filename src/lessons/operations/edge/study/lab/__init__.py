"""A lab in which the reader breaks the link under any packet of an exchange."""

from dataclasses import replace
from typing import Any, NamedTuple

from lessons.lab import (
    Board,
    BoardLab,
    Button,
    Challenge,
    Choice,
    IntegerField,
    InvariantStatus,
    Picture,
    Slider,
    Stage,
    Step,
    arrow,
    ask,
    card,
    setting,
)
from lessons.operations.edge.study.checks.invariants import (
    NoAcknowledgedReadingLost,
    NoDuplicateDelivery,
)
from lessons.operations.edge.study.minimal_naive import RestartsExchange
from lessons.operations.edge.study.minimal_scenarios import FireAndForget, Sensor, link
from lessons.sim import Simulation
from lessons.trace import Sent
from lessons.viz.draw import Sketch

MAX_CUTS = 2
LEVELS = ("QoS 0", "QoS 1", "QoS 2")
DESIGNS = {
    "QoS 0": (0, FireAndForget),
    "QoS 1": (1, Sensor),
    "QoS 2": (2, Sensor),
    "QoS 2, restarting from PUBLISH": (2, RestartsExchange),
}


class Transmission(NamedTuple):
    """A packet, and what its sender had stored when it was sent."""

    time: float
    sender: str
    kind: str
    stored: str


def _stored(node: Any) -> str:
    if node.name == "sensor":
        if node.stored:
            return "reading, id"
        return "only the id" if node.session["releasing"] else "nothing"
    return "reading, id" if node.stored else f"delivered {len(node.delivered)}"


class LinkBoard(Board):
    """The journey of one reading, which every action runs again."""

    explains_state = True

    def __init__(
        self,
        seed: int | str = 1,
        *,
        design: tuple[int, type[Sensor]] = DESIGNS["QoS 2"],
    ) -> None:
        self.qos, self.device = design
        self.cuts: list[float] = []  # When each lost packet was sent.
        self.refusal = ""
        self._run()

    def ask_cut(self, packet: int) -> None:
        """Lose or restore the packet with this number, and forget any later losses."""
        self.refusal = ""
        if packet > len(self.packets):
            return  # A click may be replayed on a design with fewer packets.
        time = self.packets[packet - 1].time
        earlier = [cut for cut in self.cuts if cut < time]
        if len(earlier) == MAX_CUTS:
            self.refusal = "There is room for two outages. Click a lost packet first."
            return
        self.cuts = earlier if time in self.cuts else [*earlier, time]
        self._run()

    def _simulation(self) -> Simulation:
        sim = link("", self.qos, 1, self.device, invariants=())
        for cut in self.cuts:
            sim.at(cut + 0.01).isolate("sensor")
            sim.at(cut + 0.03).heal()
        return sim

    def _run(self) -> None:
        sim = self._simulation()
        trace = sim.run(len(self.cuts) + 0.9)
        self.copies = len(sim.state["cloud"].delivered)
        self.packets: list[Transmission] = []
        replay = self._simulation()
        for sent in trace.only(Sent):
            segment = sent.message
            if segment.packet.kind.startswith("PUB"):
                replay.run(sent.time + 0.001)
                stored = _stored(replay.node(sent.node))
                self.packets.append(
                    Transmission(sent.time, sent.node, segment.packet.kind, stored)
                )

    def invariants(self) -> list[InvariantStatus]:
        """Check only the promises of the chosen QoS level."""
        at_least_once = InvariantStatus.of(NoAcknowledgedReadingLost, self.copies >= 1)
        at_most_once = InvariantStatus.of(NoDuplicateDelivery, self.copies <= 1)
        at_most_once = replace(
            at_most_once, description=f"QoS {self.qos} delivers at most once."
        )
        promises = ([at_most_once], [at_least_once], [at_least_once, at_most_once])
        return promises[self.qos]

    def _tone(self) -> str:
        if self.violates():
            return "failed"
        return "ok" if self.copies == 1 else "pending"

    def controls(self) -> list[Button | Slider]:
        return [
            Button(
                name,
                setting("design", name),
                pressed=DESIGNS[name] == (self.qos, self.device),
            )
            for name in LEVELS
        ]

    def _summary(self) -> str:
        if not self.cuts:
            if self.qos == 0:
                return "PUBLISH arrives. QoS 0 expects no reply, and never retransmits."
            if self.device is RestartsExchange:
                return "No packet is lost, and the fault shows only after an outage."
            return f"No packet is lost, so QoS {self.qos} has nothing to retransmit."
        *earlier, lost = (each.kind for each in self.packets if each.time in self.cuts)
        later = [each.kind for each in self.packets if each.time > self.cuts[-1]]
        if not later:
            return f"{lost} is lost, and the sensor has no copy to send again."
        again = " again" if lost in earlier else ""
        return (
            f"{lost} is lost{again}, so the sensor reconnects and sends {later[0]}. "
            f"{self._reception(later[0])}"
        )

    def _reception(self, resent: str) -> str:
        """Say what the cloud does with the first packet after the last outage."""
        replies = [
            each.kind
            for each in self.packets
            if each.sender == "cloud" and each.time <= self.cuts[-1]
        ]
        if not replies:
            return "The cloud sees the reading for the first time."
        is_holding = replies[-1] == "PUBREC"
        if resent == "PUBREL" and is_holding:
            return "The cloud has kept the reading on disk, and delivers it."
        if resent == "PUBREL":
            return "The cloud holds nothing to deliver, and only replies."
        if not is_holding:
            return f"With no record of the id, the cloud delivers copy {self.copies}."
        if self.copies > 1:
            return "The duplicate comes from the first outage."
        return "The cloud already holds that id, and keeps one copy."

    def _rows(self) -> int:
        """Count the rows of the longest exchange, so that an outage moves none."""
        repeated = 4 if self.device is RestartsExchange else 2  # Packets per outage.
        return max(len(self.packets), 4 + MAX_CUTS * repeated)

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        margin = max(90, stage.width * 0.22)
        ends = {"sensor": margin, "cloud": stage.width - margin}
        for name, x in ends.items():
            sketch.put(x, 18, card(f"{name.title()}'s disk", 120, 30))
            sketch.line(name, (x, 34), (x, stage.height - 34))
        sketch.layer = 1
        pitch = (stage.height - 76) / self._rows()
        for row in range(len(self.packets)):
            self._draw_packet(sketch, row + 1, ends, 38 + (row + 0.5) * pitch)
        tone = self._tone()
        result = f"Copies delivered: {self.copies}"
        if tone == "pending":
            result += f", which QoS {self.qos} allows"
        sketch.pill("result", stage.width / 2, stage.height - 16, result, tone)
        return Picture(
            sketch,
            ". ".join([*sketch.phrases, result]),
            self.refusal or self._summary(),
            "pending" if self.refusal else tone,
        )

    def _draw_packet(
        self, sketch: Sketch, number: int, ends: dict[str, float], y: float
    ) -> None:
        packet = self.packets[number - 1]
        is_lost = packet.time in self.cuts
        start = ends[packet.sender]
        middle = sketch.width / 2
        side = -45 if packet.sender == "sensor" else 45
        if is_lost:
            opposite = sketch.width - start - side
            sketch.text(f"break {number}", opposite, y, "link breaks", "failed")
            sketch.line(
                f"packet {number}", (start, y), (middle, y), "line failed dashed"
            )
        else:
            arrow(
                sketch, f"packet {number}", (start, y), (sketch.width - start, y), "new"
            )
        tone = "pending"
        if packet.stored.startswith("delivered"):
            tone = "ok" if packet.stored == "delivered 1" else self._tone()
        sketch.put(start + side, y, card(packet.stored, 84, 26, tone))
        text = f"✗ {packet.kind}" if is_lost else packet.kind
        label = f"{'Restore' if is_lost else 'Lose'} packet {number}, {packet.kind}"
        button = Button(
            text,
            ask("cut", number),
            kind="plain" if is_lost else "primary",
            label=label,
            key=f"cut {number}",
            width=106,
            height=28,
        )
        sketch.put(middle, y, button)
        sketch.phrases.append(f"The {packet.sender} ({packet.stored}) sends {text}")


def _lost_first_release(board: LinkBoard) -> bool:
    releases = (each.time for each in board.packets if each.stored == "only the id")
    return next(releases, None) in board.cuts


CHALLENGES = (
    Challenge(
        "Get the reading delivered twice.",
        situation="The sensor publishes one reading at QoS 1.",
        hint="Which loss hides from the sensor that the cloud has the reading?",
        explanation="The sensor cannot tell a lost PUBACK from a lost PUBLISH, so it "
        "must send again. QoS 1 allows such duplicates.",
        goal=lambda board: board.qos == 1 and board.copies > 1,
        near_misses=[
            (
                lambda board: board.qos != 1,
                "This challenge is about QoS 1. Choose it again.",
            ),
            (
                lambda board: board.cuts,
                "The cloud saw only one copy. Lose an acknowledgement instead.",
            ),
        ],
        solution=[Step("Click PUBACK.", ask("cut", 2))],
        parameters={"design": "QoS 1"},
        setup=[],
        correct={"design": "QoS 2"},
        comparison="At QoS 2, the cloud recognises the identifier and keeps one copy. "
        "The price is a second round trip.",
    ),
    Challenge(
        "Break the link while only the cloud holds the undelivered reading.",
        situation="This is QoS 2. Beside each packet is what its sender has stored.",
        hint="When does the sensor delete its copy?",
        explanation="PUBREC passed the responsibility to the cloud. Its session "
        "outlives the connection, so the reading is safe.",
        goal=_lost_first_release,
        near_misses=[
            (
                lambda board: board.qos != 2,
                "Only at QoS 2 does the cloud hold a reading back.",
            ),
            (
                lambda board: board.device is RestartsExchange,
                "The faulty sensor keeps its copy to the end. Choose QoS 2.",
            ),
            (
                lambda board: board.cuts,
                "The sensor still had a copy, or the cloud had delivered it.",
            ),
        ],
        solution=[Step("Click PUBREL.", ask("cut", 3))],
        setup=[],
    ),
    Challenge(
        "Cause a duplicate with a faulty QoS 2 sensor.",
        situation="After an outage, this sensor starts again from PUBLISH.",
        hint="When does the cloud forget the packet identifier?",
        explanation="PUBREL promises never to publish that reading again. The cloud "
        "relied on it, and forgot the identifier.",
        goal=lambda board: board.qos == 2 and board.copies > 1,
        near_misses=[
            (
                lambda board: board.device is not RestartsExchange,
                "This sensor follows the protocol. Choose the naive design.",
            ),
            (
                lambda board: board.cuts,
                "The cloud had not yet delivered the reading. Cut later.",
            ),
        ],
        solution=[Step("Click PUBCOMP.", ask("cut", 4))],
        parameters={"design": "QoS 2, restarting from PUBLISH"},
        setup=[],
        correct={"design": "QoS 2"},
        comparison="The sensor resumes with PUBREL, which is harmless to repeat.",
    ),
)

LAB = BoardLab(
    "operations/edge",
    LinkBoard,
    title="Break the link under a packet.",
    caption="PUBREC is lost, but the reading is delivered exactly once.",
    instructions="Click a packet to lose it, and again to restore it. Read downwards.",
    opening=[("cut", [2])],
    challenges=CHALLENGES,
    asks={"cut": {"packet": IntegerField(1, 16)}},
    alternatives=LEVELS,
    parameters={"design": Choice(DESIGNS)},
)
