"""Operate a lab by mouse, touch or keyboard, and read what it shows."""

from __future__ import annotations

from collections.abc import Sequence
from math import cos, sin, tau
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from playwright.sync_api import Locator

TIMEOUT = 90_000  # Milliseconds, which include starting Python on a busy machine.
WAIT = """async (root, seconds) => {
    const lab = LessonLab.of(root.parentElement);
    lab.setVisible(false);
    lab.setVisible = () => {};
    for (let left = seconds; left > 0; left -= 0.25) {
        lab.advance(0.25);
        while (lab.requestedAt) await new Promise((done) => setTimeout(done, 5));
    }
}"""

LAID_OUT = """async () => {
    for (let frame = 0; frame < 4; frame += 1) await new Promise(requestAnimationFrame);
}"""
OVERFLOW = """(it) =>
    Math.max(it.scrollHeight - it.clientHeight, it.scrollWidth - it.clientWidth)"""


class Visitor:
    """A reader at one lab, who uses a "mouse", "touch" or the "keyboard"."""

    def __init__(self, lab: Locator, device: str = "mouse") -> None:
        self.lab = lab
        self.page = lab.page
        self.device = device

    def button(self, name: str) -> Locator:
        """Return the button with this accessible name, preferring one in a menu."""
        switch = self.lab.get_by_role("switch", name=name, exact=True)
        return self.lab.get_by_role("button", name=name, exact=True).or_(switch).last

    def press(self, *names: str) -> None:
        """Press buttons in turn, and wait for the reply to each."""
        for name in names:
            if self.device == "keyboard":
                self.button(name).press("Enter")
            elif self.device == "touch":
                self.button(name).tap()
            else:
                self.button(name).click()
            self.settle()

    def settle(self) -> None:
        """Wait until Python has answered every command."""
        self.lab.and_(self.page.locator("[data-settled=true]")).wait_for(
            timeout=TIMEOUT
        )

    def wait(self, seconds: float) -> None:
        """Let exactly this much real time pass in the lab, and no more afterwards."""
        self.lab.evaluate(WAIT, seconds)

    def resize(self, width: int, height: int) -> None:
        """Change the size of the window, and wait until the lab has adapted."""
        self.page.set_viewport_size({"width": width, "height": height})
        self.page.evaluate(LAID_OUT)
        self.settle()

    def hidden_pixels(self) -> int:
        """Return how far the picture or the frame extends beyond its own edge."""
        parts = (self.lab, self.lab.locator(".ll-picture"))
        return max(int(part.evaluate(OVERFLOW)) for part in parts)

    def slide(self, name: str, steps: int) -> None:
        """Move a slider to the right, with the keyboard."""
        for _ in range(steps):
            self.lab.get_by_role("slider", name=name).press("ArrowRight")
        self.settle()

    def type(self, label: str, text: str) -> None:
        """Type at the end of a text field."""
        self.lab.get_by_label(label, exact=True).press("Control+End")
        self.page.keyboard.type(text)
        self.settle()

    def sees(self, text: str, within: str = "*") -> None:
        """Wait until this text is visible in a part of the lab."""
        found = self.lab.locator(within).get_by_text(text).locator("visible=true")
        found.first.wait_for(timeout=TIMEOUT)

    def pictured(self, phrase: str) -> None:
        """Wait until the picture's text alternative has this phrase."""
        self.lab.locator(f'svg.ld[aria-label*="{phrase}"]').wait_for(timeout=TIMEOUT)

    def centre(self, control: Locator) -> tuple[float, float]:
        """Return the middle of a control, in the window."""
        box = control.bounding_box()
        assert box
        return box["x"] + box["width"] / 2, box["y"] + box["height"] / 2

    def on_ring(self, turn: float) -> tuple[float, float]:
        """Return the point at a fraction of the hash ring."""
        ring = self.button("The ring: add a node here")
        x, y = self.centre(ring)
        radius = ring.evaluate("it => it.getBoundingClientRect().width") / 2 - 22
        return x + radius * sin(turn * tau), y - radius * cos(turn * tau)

    def drag(self, name: str, target: tuple[float, float]) -> None:
        """Drag a shape with the mouse or a finger."""
        self.drag_from(self.centre(self.button(name)), target)

    def drag_from(self, start: Sequence[float], target: Sequence[float]) -> None:
        """Drag from one point in the window to another."""
        if self.device == "touch":
            screen = self.page.context.new_cdp_session(self.page)
            for kind, points in (("Start", [start]), ("Move", [target]), ("End", [])):
                touches = [{"x": x, "y": y} for x, y in points]
                event = {"type": f"touch{kind}", "touchPoints": touches}
                screen.send("Input.dispatchTouchEvent", event)
        else:
            self.page.mouse.move(*start)
            self.page.mouse.down()
            self.page.mouse.move(*target, steps=4)
            self.page.mouse.up()
        self.settle()
