"""Every declared solution can be performed on the screen, with real input events."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest

from lessons.lab import Session, ask, chapters, find
from lessons.lab.api import LabApi
from tests.effort import SAMPLE, one_in, sampled
from tests.lab.browser.conftest import Visit
from tests.lab.browser.visitor import Visitor
from tests.lab.scripted_session import MAIN_LABS
from tests.source import ROOT

NAMES = chapters()
# The regular run solves each sampled lab once: in test_solutions_in_pages.py, in
# test_challenges.py, or here.
ON_THE_SITE = ("foundations/simulation", "cases/last_ticket")
HERE = set(SAMPLE) - {*ON_THE_SITE, *MAIN_LABS}
# On a short phone, the reader may have to scroll to the control.
GESTURE = """(root, command) => {
    const { demo } = LessonLab.of(root.parentElement);
    const control = demo.gestureFor(command)?.el;
    const part = control?.closest(".ll-picture") ?? control;
    part?.scrollIntoView({ block: "nearest", behavior: "instant" });
    return demo.gestureFor(command);
}"""


def perform(reader: Visitor, command: dict[str, Any]) -> None:
    """Use the control that gives a command."""
    found = reader.lab.evaluate_handle(GESTURE, command)
    gesture = found.evaluate("it => it && { ...it, el: null }")
    assert gesture, f"no control gives {command}"
    control: Any = found.get_property("el").as_element()
    is_touch = reader.device == "touch"
    match gesture["how"]:
        case "drag":
            reader.drag_from(reader.centre(control), gesture["point"])
        case "track":
            tap = reader.page.touchscreen.tap if is_touch else reader.page.mouse.click
            tap(*gesture["point"])
        case "slider":
            slide(reader, control, gesture["spec"], command)
        case "input":
            control.query_selector("input").fill(command["args"][-1])
            if gesture["spec"]["button"]:
                reader.page.keyboard.press("Enter")
        case "editor":
            reader.type(gesture["spec"]["label"], command["args"][-1])
        case how:
            (control.tap if is_touch else control.click)()
            if how == "menu":
                reader.lab.locator(".ll-popup button").nth(gesture["item"]).click()
    reader.settle()
    reader.page.mouse.move(0, 0)  # Time slows down while it rests on a message.


def slide(reader: Visitor, control: Any, spec: Any, command: dict[str, Any]) -> None:
    """Click on the place of a slider that has the command's value."""
    value = command[spec["argument"]] if spec["argument"] else command["args"][-1]
    part = spec["values"].index(value) / (len(spec["values"]) - 1)
    box = control.query_selector("input").bounding_box()
    thumb = 16
    x = box["x"] + thumb / 2 + part * (box["width"] - thumb)
    reader.page.mouse.click(x, box["y"] + box["height"] / 2)


def wait_until(reader: Visitor, condition: Callable[[], object]) -> None:
    """Watch the lab for up to half a minute."""
    for _ in range(120):
        if condition():
            return
        reader.wait(0.25)
    pytest.fail(f"waited in vain, and the lab shows:\n{reader.lab.inner_text()}")


def solve(reader: Visitor, session: Session) -> None:
    """Perform the solution of the current challenge."""
    assert session.challenge
    for step in session.challenge.solution:
        view = session.run.view
        if step.when:
            wait_until(reader, partial(step.when, view))
        command = step.command(view) if callable(step.command) else step.command
        perform(reader, command.to_json())
        reader.wait(0.25)
    wait_until(reader, lambda: session.run.solved)


@pytest.mark.parametrize("device", one_in(2, ["mouse", "touch"]))
@pytest.mark.parametrize("name", sampled(NAMES, HERE))
def test_a_reader_can_perform_the_solutions(
    visit: Visit, name: str, device: str
) -> None:
    lab = find(name)
    api = LabApi()
    reader = visit(lab, device, api=api)
    reader.wait(0)
    for number, challenge in enumerate(lab.challenges, start=1):
        reader.press(f"Challenge {number}")
        (session,) = api.sessions.values()
        solve(reader, session)
        reader.sees("✓ Solved.")
        assert reader.hidden_pixels() <= 1
        if challenge.correct:
            reader.press("Replay with the remedy")
            reader.sees("With the remedy.")


#: A challenge, and drags after which the picture has marks that it lacked at first.
DRAGS = {
    "agreement/isolation": (3, [ask("move", "bob", 0, 0), ask("move", "bob", 1, 3)]),
    "agreement/locks": (
        1,
        [
            *(ask("resume", time) for time in (1.0, 1.2, 1.8, 4.0)),
            *(ask("start", time) for time in (4.0, 2.0, 1.2)),
        ],
    ),
}


@pytest.mark.parametrize("device", one_in(2, ["mouse", "touch"]))
@pytest.mark.parametrize("name", DRAGS)
def test_marks_that_appear_during_play_do_not_cross_labels(
    visit: Visit, name: str, device: str
) -> None:
    reader = visit(find(name), device, api=LabApi(), reduced_motion="reduce")
    reader.page.evaluate((ROOT / "tools/figures/checks.js").read_text("utf-8"))
    reader.wait(0)
    number, commands = DRAGS[name]
    reader.press(f"Challenge {number}")
    for command in commands:
        perform(reader, command.to_json())
        reader.wait(0.5)
        assert reader.lab.evaluate("root => findFigureProblems(root, 11)") == []
    reader.sees("✓ Solved.")
