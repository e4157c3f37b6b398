"""The lab's timeline, on which the reader stretches a pause and moves a request."""

from __future__ import annotations

from lessons.agreement.locks.study.lab.model import (
    END,
    PAUSE_START,
    Access,
    Outcome,
    Timing,
)
from lessons.agreement.locks.study.minimal_scenarios import TTL
from lessons.lab import Axis, Stage, arrow, ask, handle
from lessons.viz.draw import Sketch
from lessons.viz.draw.geometry import Rect, clamp

#: The title and the vertical position of each lane.
LANES = {
    "lock": (f"Lock server (TTL {TTL:g} s)", 48),
    "alice": ("Alice", 134),
    "storage": ("Counter", 256),
    "bob": ("Bob", 378),
}
COLOURS = {"alice": "c0", "bob": "c1"}
AXIS_Y = 446


def explain(outcome: Outcome) -> tuple[str, str]:
    """Return a sentence about a run, and its tone."""
    write = outcome.access("alice", "write")
    if write is None or not outcome.grants:
        return "With this code, Alice never gets to write.", "pending"
    end = outcome.grants[0].end
    when = f"Alice's lease ends at {end:.2f} s, and she writes at {write.time:.2f} s."
    if outcome.victim:
        return f"{when} Bob has read 0 too, so two increments give 1.", "failed"
    if outcome.cut_short:
        return (
            f"Alice counts on the lock until {outcome.deadline:.2f} s, but Bob gets it "
            f"at {outcome.grants[1].start:.2f} s."
        ), "failed"
    if violation := outcome.violation:
        return f"{violation.invariant} is violated: {violation.reason}.", "failed"
    if outcome.rejected:
        return (
            f"{when} Storage has seen Bob's higher token, and rejects hers.",
            "pending",
        )
    if outcome.late:
        return f"{when} Storage has seen no higher token, and accepts hers.", "ok"
    return (
        f"Alice writes at {write.time:.2f} s, within her lease. Bob goes second.",
        "ok",
    )


class Timeline(Sketch):
    """One lane for each node, with the counter between the two clients."""

    def __init__(self, stage: Stage, timing: Timing, outcome: Outcome) -> None:
        super().__init__(stage.width, stage.height)
        self.outcome = outcome
        self.narrow = stage.narrow
        self.left = 14 if stage.narrow else 40
        self.x = Axis(self, "x", (self.left, self.width - self.left), (0, END), 0.1)
        for second in range(int(END) + 1):
            x = self.x(second)
            self.line(f"tick {second}", (x, AXIS_Y - 18), (x, AXIS_Y - 10))
            self.text(f"second {second}", x, AXIS_Y, f"{second} s", "muted")
        self.line("axis", (self.x(0), AXIS_Y - 14), (self.x(END), AXIS_Y - 14))
        for lane, (title, y) in LANES.items():
            self.rect(lane, Rect(self.left, y - 18, END * self.x.scale, 36), "band")
            right = self.x(END)
            if lane == "storage" and self.x(timing.resume) > right - 66:
                right = self.x(1)  # Make way for Alice's write.
            self.text(
                f"{lane} title",
                right,
                y + (30 if lane == "alice" else -29),
                title,
                "bold end halo",
                14,
            )
        self._overlap()
        self.layer = 1
        self._leases(timing)
        self._counter()
        self.layer = 2
        self._bar(
            "pause", "alice", PAUSE_START, timing.resume, "paused", "pending dashed"
        )
        for access in outcome.accesses:
            self._access(access)
        self.layer = 3
        self._handle("End of Alice's pause", "resume", "alice", timing.resume)
        self._handle("Bob's start", "start", "bob", timing.start)

    def _bar(
        self, key: str, lane: str, start: float, end: float, text: str, tone: str
    ) -> None:
        _, y = LANES[lane]
        box = Rect(self.x(start), y - 18, max(2, (end - start) * self.x.scale), 36)
        self.rect(key, box, f"chip {tone}")
        room = box.width - (36 if lane in COLOURS else 0)  # A handle may cover one end.
        if room > 7 * len(text):
            self.text(f"{key} text", box.cx, y, text, "bold")
        self.phrases.append(f"{lane} from {start:.1f} to {end:.1f} s: {text}")

    def _overlap(self) -> None:
        """Draw a band behind both clients' rows, with its label below all others."""
        if not self.outcome.overlap:
            return
        start, end = self.outcome.overlap
        top = LANES["alice"][1] - 18
        bottom = LANES["bob"][1] + 18
        band = Rect(self.x(start), top, (end - start) * self.x.scale, bottom - top)
        self.rect("overlap", band, "band failed", 0)
        self.text("overlap text", band.cx, AXIS_Y - 24, "overlap", "bold failed")
        self.phrases.append(f"the sections overlap from {start:.1f} to {end:.1f} s")

    def _leases(self, timing: Timing) -> None:
        for number, grant in enumerate(self.outcome.grants):
            name = grant.holder
            text = f"token {grant.token}"
            if not self.narrow:
                text = f"{name.title()}, {text}"
            self._bar(
                f"lease {number}", "lock", grant.start, grant.end, text, COLOURS[name]
            )
            _, end = self.outcome.section(grant)
            text = "working" if name == "bob" else ""
            self._bar(f"work {number}", name, grant.start, end, text, COLOURS[name])
            if name == "bob":
                self._bar(
                    f"wait {number}",
                    name,
                    timing.start,
                    grant.start,
                    "refused",
                    "dashed",
                )
        deadline = self.outcome.deadline
        if self.outcome.grants:
            # A lease that ends after she resumes may have ended by her own release.
            is_unsafe = self.outcome.grants[0].end < min(deadline, timing.resume)
            tone = "failed" if is_unsafe else "muted"
            bottom = 116 if timing.resume > deadline else 94  # Above her handle's text.
            x = self.x(deadline)
            self.line("deadline", (x, 68), (x, bottom), f"line dashed {tone}")
            text = f"her deadline: {deadline:.2f} s"
            self.text("deadline text", x + 6, 88, text, f"start {tone}")

    def _counter(self) -> None:
        writes = [each for each in self.outcome.accesses if each.operation == "write"]
        values = {0.0: 0} | {each.time: each.value for each in writes if each.value}
        ends = [*values, END][1:]
        for number, (start, end) in enumerate(zip(values, ends, strict=True)):
            is_lost = self.outcome.victim and end == END
            text = f"{values[start]}, not 2" if is_lost else str(values[start])
            self._bar(
                f"value {number}",
                "storage",
                start,
                end,
                text,
                "failed" if is_lost else "ok",
            )

    def _access(self, access: Access) -> None:
        key = f"{access.client} {access.operation}"
        _, start = LANES[access.client]
        _, end = LANES["storage"]
        down = 1 if end > start else -1
        x = self.x(access.time)
        tone = "failed" if access.value is None else COLOURS[access.client]
        tip = (x, end - 19 * down)
        arrow(self, key, (x, start + 18 * down), tip, tone)
        text = (
            "✕ rejected"
            if access.value is None
            else f"{access.operation} {access.value}"
        )
        if access.operation == "write" and access.client == self.outcome.victim:
            text = f"✕ {text} is lost"
            tone = "failed"
        distance = 44 if access.operation == "read" else 72
        self.layer = 3
        self.pill(
            f"{key} label",
            clamp(x, 30, self.width - 60),
            start + distance * down,
            text,
            tone,
        )
        self.layer = 2
        self.phrases.append(f"{access.client.title()}: {text}")

    def _handle(self, name: str, request: str, lane: str, time: float) -> None:
        _, y = LANES[lane]
        caption = f"{request}s at {time:g} s"
        beside = y - 28 if lane == "alice" else y + 29
        left = 0.0
        if lane == "alice" and time > self.outcome.deadline:
            left = self.x(self.outcome.deadline) + 4  # Keep clear of her deadline.
        x = clamp(self.x(time), left + 52, self.width - 52)
        self.text(request, x, beside, caption, "new halo")
        self.x.put(time, y, handle(), name, ask(request))
