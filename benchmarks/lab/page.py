"""Operate the labs on the pages of the built site."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

from benchmarks.page.boot import served
from lessons.lab import find
from lessons.lab.designs import chapter_of
from tests.browser import chromium_path
from tools.site import HTML

if TYPE_CHECKING:
    from playwright.sync_api import Page

START = """async (id) => {
  globalThis.lab = LessonLab.of(document.getElementById(id));
  lab.root.closest("details")?.setAttribute("open", "");
  lab.root.scrollIntoView({ block: "center", behavior: "instant" });
  await lab.wake();
}"""
# Drags the timeline across the run, and returns the mean milliseconds per frame.
REWIND = """async () => {
  const { start } = lab.present.timeline;
  const begin = performance.now();
  for (let step = 29; step >= 0; step -= 1) {
    lab.timeline.go(start + ((lab.timeline.end - start) * step) / 30);
    do await new Promise(requestAnimationFrame); while (lab.timeline.isMissing);
  }
  const taken = performance.now() - begin;
  lab.timeline.go(lab.present.now);
  return taken / 30;
}"""
# Returns the milliseconds from an action until the frame with its result is painted.
REPAINT = """async (command) => {
  await new Promise((done) => setTimeout(done, 400));
  const begin = performance.now();
  lab.act(command);
  do await new Promise(requestAnimationFrame); while (!lab.isSettled);
  await new Promise((done) => setTimeout(done));
  if (!lab.isLive || lab.display.refused || lab.display.error) throw lab.root.innerText;
  return performance.now() - begin;
}"""
FAST_FORWARD = """async (all) => {
  lab.isPaused = true;
  for (const commands of all.flatMap((command) => [[command], []]))
    lab.show(await lab.host.request({ session: lab.session, commands, seconds: 1 }));
  lab.isPaused = false;
}"""
# Moves the pressed handle in every frame, and returns the new pictures per second.
DRAG = """async () => {
  let updates = 0;
  lab.host.onChange = ({ primitives }) => (updates += Boolean(primitives));
  const begin = performance.now();
  for (let step = 0; step < 180; step += 1) {
    const place = { clientX: 450 + 2 * step, clientY: 150 };
    lab.picture.pressed.el.dispatchEvent(new PointerEvent("pointermove", place));
    await new Promise(requestAnimationFrame);
  }
  return (1000 * updates) / (performance.now() - begin);
}"""
HEAP = """async () => {
  const source = "import pyodide_js; pyodide_js._module.HEAP8.length";
  const { outputs } = await LessonPython.request("run", { cell: 1, source });
  const python = Number(outputs[0].data["text/plain"]);
  return (python + performance.memory.usedJSHeapSize) / 1e6;
}"""


@contextmanager
def opened() -> Iterator[Callable[[str], Page]]:
    """Yield a function that opens a chapter's lab in Chromium, with Python ready."""
    from playwright.sync_api import sync_playwright

    with (
        served(HTML) as address,
        sync_playwright() as playwright,
    ):
        chromium = playwright.chromium.launch(executable_path=chromium_path())
        page = chromium.new_page(viewport={"width": 1366, "height": 640})

        def visit(name: str) -> Page:
            lab = find(name)
            page.goto(f"{address}/notebooks/{chapter_of(lab.name)}.html")
            page.evaluate(START, lab.id)
            return page

        yield visit
        chromium.close()
