"""A series whose samples the reader drags, above the bits that they cost."""

from __future__ import annotations

from decimal import Decimal
from math import isclose, isfinite

from lessons.lab import (
    CORRECT,
    Board,
    BoardLab,
    Button,
    Challenge,
    Choice,
    InvalidLabRequest,
    InvariantStatus,
    Picture,
    Plane,
    Slider,
    Stage,
    Step,
    arrow,
    ask,
    handle,
    refuse_unless,
)
from lessons.minimal.time_series import Chunk, XorCodec, encode_dod
from lessons.storage.time_series.study.minimal_naive import (
    LosslessEncoding,
    UncappedZeros,
)
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect

COUNT = 8
INTERVAL = 15_000  # Milliseconds.
JITTER = 5_000  # How far a sample can be from its scheduled time.
TOP = 24  # The highest value.
NAIVE = "no limit on leading zeros"


class ChunkBoard(Board):
    """Encodes and decodes the chunk again after each change."""

    def __init__(self, seed: int = 1, *, design: type = XorCodec) -> None:
        self.design = design
        self.times = [INTERVAL * (index + 1) for index in range(COUNT)]
        self.values = [12.0] * COUNT
        self.selected = 4
        self.values[self.selected] = 19.0
        self._encode()

    def _encode(self) -> None:
        chunk = Chunk()
        chunk.encoder = self.design()
        self.time_bits: list[str] = []
        self.value_bits: list[str] = []
        self.dods: list[int] = []
        for time, value in zip(self.times, self.values, strict=True):
            start = len(chunk.bits)
            dod = time - chunk.last_time - chunk.delta
            middle = start + (len(encode_dod(dod)) if chunk.count else 64)
            chunk.append(time, value)
            self.dods.append(dod)
            self.time_bits.append(chunk.bits[start:middle])
            self.value_bits.append(chunk.bits[middle:])
        self.size = len(chunk.bits)
        self.decoded = [value for _, value in chunk.samples()]

    def ask_move(self, sample: int = 4, second: float = 75, value: float = 12) -> None:
        """Move a sample towards a time and a value."""
        refuse_unless(0 <= sample < COUNT, "sample", sample, f"from 0 to {COUNT - 1}")
        refuse_unless(isfinite(second + value), "point", (second, value), "finite")
        scheduled = INTERVAL * (sample + 1)
        lateness = 1000 * second - scheduled
        self.times[sample] = scheduled + JITTER * round(
            min(max(lateness / JITTER, -1), 1)
        )
        self.values[sample] = float(round(min(max(value, 0), TOP)))
        self.selected = sample
        self._encode()

    def ask_select(self, sample: int = 4) -> None:
        """Show the bits of a sample, and let the buttons change it."""
        refuse_unless(0 <= sample < COUNT, "sample", sample, f"from 0 to {COUNT - 1}")
        self.selected = sample

    def ask_add_one(self) -> None:
        """Add 1 to the selected sample."""
        self._add(1.0)

    def ask_add_tenth(self) -> None:
        """Add 0.1 to the selected sample."""
        self._add(0.1)

    def ask_add_millionth(self) -> None:
        """Add 0.000001 to the selected sample."""
        self._add(0.000001)

    def _add(self, amount: float) -> None:
        value = round(self.values[self.selected] + amount, 6)
        if value > TOP:
            raise InvalidLabRequest(
                f"the plot ends at {TOP}, so drag the sample down first"
            )
        self.values[self.selected] = value
        self._encode()

    def misread(self) -> list[int]:
        """Return the samples whose decoded value is visibly wrong."""
        return [
            index
            for index, value in enumerate(self.values)
            if not isclose(value, self.decoded[index], abs_tol=1)
        ]

    def _story(self) -> str:
        for written, read in zip(self.values, self.decoded, strict=True):
            if written != read:
                return (
                    f"{written} is decoded as {read:.9g}: its bits land in the wrong "
                    "place."
                )
        if self.selected == 0:
            return "The first sample has no predecessor, so it is stored in full."
        bits = self.value_bits[self.selected]
        reasons = {
            "0": "repeats the previous one, so it takes 1 bit",
            "10": f"takes {len(bits)} bits: its XOR fits the previous position",
        }
        reason = reasons.get(
            bits[:2], f"takes {len(bits)} bits: its XOR needs a new position"
        )
        timing = "The interval is unchanged, which takes 1 bit."
        if dod := self.dods[self.selected]:
            size = len(self.time_bits[self.selected])
            timing = f"The interval changes by {dod:,} ms, which takes {size} bits."
        value = Decimal(str(self.values[self.selected]))
        return f"The value {value:f} {reason}. {timing}"

    def draw(self, stage: Stage) -> Picture:
        sketch = Sketch(stage.width, stage.height)
        plot = Rect(46, 22, stage.width - 60, 200)
        sketch.rect("frame", plot, "frame", 0)
        seconds = (0.5 * INTERVAL / 1000, (COUNT + 0.5) * INTERVAL / 1000)
        plane = Plane(sketch, "plot", plot, seconds, (0, TOP), (JITTER / 1000, 1))
        for value in (0, TOP // 2, TOP):
            sketch.text(
                f"level {value}",
                28,
                plane.y(value),
                str(value),
                "muted end",
            )
        previous = None
        for index, time in enumerate(self.times):
            sample = (time / 1000, self.values[index])
            point = plane.at(*sample)
            sketch.layer = 0
            self._draw_cost(sketch, plot, index)
            if previous:
                sketch.line(f"curve {index}", previous, point, "line new")
            previous = point
            sketch.layer = 1
            plane.put(
                sample,
                self._handle(index),
                f"Sample {index}",
                ask("move", index),
                click=ask("select", index),
            )
        sketch.text("times", 4, 362, "time", "bold start c0")
        sketch.text("values", 4, 380, "value", "bold start c4")
        total = f"{self.size} bits in all, instead of {128 * COUNT:,}"
        sketch.text("total", plot.cx, 274, total, "bold", 14)
        self._draw_bits(sketch)
        self._draw_misread(sketch, plane, plot)
        tone = "new" if self.decoded == self.values else "failed"
        return Picture(sketch, f"Eight samples take {total}.", self._story(), tone)

    def _draw_misread(self, sketch: Sketch, plane: Plane, plot: Rect) -> None:
        """Draw a spike from each wrongly decoded sample to the edge of the plot."""
        misread = self.misread()
        if not misread:
            return
        sketch.layer = 0
        for index in misread:
            x, y = plane.at(self.times[index] / 1000, self.values[index])
            start, end = y + 14, plot.bottom
            if self.decoded[index] > self.values[index]:
                start = max(y - 34, plot.y - 8)  # Above the sample's label.
                end = plot.y - 18
            arrow(sketch, f"decoded {index}", (x, start), (x, end), "failed thick")
        first = misread[0]
        text = f"✕ Alice's dashboard shows {self.decoded[first]:.3g}"
        y = plane.y(TOP * (0.15 if self.values[first] > TOP / 3 else 0.75))
        sketch.layer = 1
        sketch.pill("misread", plot.cx, y, text, "failed", filled=True)

    def _draw_bits(self, sketch: Sketch) -> None:
        bits = f"{self.time_bits[self.selected]} {self.value_bits[self.selected]}"
        sketch.text(
            "title", sketch.width / 2, 404, "The bits of the selected sample:", "muted"
        )
        for row, start in enumerate(range(0, len(bits), 43)):
            sketch.text(
                f"bits {row}",
                sketch.width / 2,
                422 + 15 * row,
                bits[start : start + 43],
                "mono",
                12,
            )

    def _handle(self, index: int) -> Sketch:
        value = self.values[index]
        text = f"{round(value, 1):g}" + "+" * (value != round(value, 1))
        is_selected = index == self.selected
        tone = "new" if is_selected else "muted"
        shape = handle(tone=tone if self.decoded[index] == value else "failed")
        y = 39 if value > TOP - 2 else -9  # There is no room above the highest values.
        shape.text("value", shape.width / 2, y, text, f"halo {'bold' * is_selected}")
        return shape

    def _draw_cost(self, sketch: Sketch, plot: Rect, index: int) -> None:
        x = plot.x + plot.width * (index + 0.5) / COUNT
        width = plot.width / COUNT / 3
        seconds = f"{self.times[index] // 1000} s"
        sketch.line(
            f"due {index}", (x, plot.y), (x, plot.y + plot.height), "rule dashed"
        )
        scheduled = f"{INTERVAL * (index + 1) // 1000} s"
        sketch.text(f"at {index}", x, 248, scheduled, "muted", 12)
        sizes = {"c0": len(self.time_bits[index]), "c4": len(self.value_bits[index])}
        for side, (tone, size) in enumerate(sizes.items()):
            bar = Rect(x + width * (side - 1), 350 - size * 0.85, width, size * 0.85)
            sketch.rect(f"bar {index} {side}", bar, f"solid {tone}", 0)
            sketch.text(f"size {index} {side}", x, 362 + 18 * side, str(size), tone)
        sketch.phrases.append(
            f"{self.values[index]} at {seconds}: {sum(sizes.values())} bits"
        )

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Add 1", ask("add_one")),
            Button("Add 0.1", ask("add_tenth")),
            Button("Add 0.000001", ask("add_millionth")),
        ]

    def invariants(self) -> list[InvariantStatus]:
        return [InvariantStatus.of(LosslessEncoding, self.decoded == self.values)]


def _one_costs_three(board: ChunkBoard) -> bool:
    unpunctual = sum(time % INTERVAL != 0 for time in board.times)
    return unpunctual == 1 and sum(dod != 0 for dod in board.dods[2:]) == 3


FLATTEN = Step("Drag the 19 down to 12.", ask("move", 4, 75, 12))
CHALLENGES = (
    Challenge(
        "Make each of the last six samples take only two bits.",
        situation="The bars show the bits for each timestamp and each value.",
        hint="The encoder predicts that nothing changes.",
        explanation="One bit says that the interval is unchanged, and one that the "
        "value is. The spike cost bits twice: going up, and coming back.",
        goal=lambda board: {*board.time_bits[2:], *board.value_bits[2:]} == {"0"},
        solution=[FLATTEN],
        near_misses=[
            (lambda board: any(board.dods[2:]), "Keep each sample on its line.")
        ],
    ),
    Challenge(
        "Move one sample so that three more timestamps become expensive.",
        situation="Every sample is on time, so most timestamps take one bit.",
        hint="Samples also move sideways.",
        explanation="One interval is too long and one too short, and the return to "
        "normal is a third change. Collectors therefore record the scheduled time.",
        goal=_one_costs_three,
        solution=[Step("Drag the 19 to the right.", ask("move", 4, 80, 19))],
    ),
    Challenge(
        "Make Alice's dashboard show a spike that never happened.",
        situation="The encoder XORs each value with the last, and counts the leading "
        "zeros in five bits, even above 31.",
        hint="Two neighbours must differ only in their last bits.",
        explanation="The XOR has more than 31 leading zeros, so their number "
        "overflows, and the decoder changes the exponent. Round test values never "
        "show this.",
        goal=lambda board: board.misread(),
        solution=[FLATTEN, Step("Press Add 0.000001.", ask("add_millionth"))],
        near_misses=[
            (
                lambda board: (
                    board.values[board.selected] % 1
                    and board.value_bits[board.selected].startswith("10")
                ),
                "This XOR reuses an earlier position, so no count of zeros is stored. "
                "Try a sample nearer the start.",
            ),
            (
                lambda board: board.values[board.selected] % 1,
                "That is decoded exactly. Make a tiny change to a flat series.",
            ),
        ],
        parameters={"design": NAIVE},
        correct={"design": CORRECT},
        comparison="The correct encoder counts 31 zeros, and stores the rest as "
        "meaningful bits.",
    ),
)

LAB = BoardLab(
    "storage/time_series",
    ChunkBoard,
    title="Reshape a series. What does each sample cost?",
    caption="A punctual, unchanged sample takes two bits, and a spike takes more.",
    instructions="Drag a sample up, down or sideways, or click it and use the buttons.",
    challenges=CHALLENGES,
    parameters={
        "design": Choice(
            {CORRECT: XorCodec, NAIVE: UncappedZeros},
            help="The listing, or a naive design.",
        )
    },
)
