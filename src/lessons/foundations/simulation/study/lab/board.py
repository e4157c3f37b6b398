"""The lab's board: what the reader can do, and what the lab says about it."""

from lessons.foundations.simulation.study.checks.scenarios import (
    AtMostOnce,
    NoLostUpdates,
)
from lessons.foundations.simulation.study.lab.model import Event, ManualRun
from lessons.foundations.simulation.study.lab.view import draw_run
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
from lessons.minimal.simulation import Counter

MAX_EVENTS = 200  # For one press, since edited code may never fall silent.
HARMS = {
    "NoLostUpdates": "An acknowledged addition was lost.",
    "AtMostOnce": "An addition was counted twice.",
}


class QueueBoard(Board):
    """The minimal simulator, which runs only when the reader asks it to."""

    def __init__(self, seed: int | str = 1, *, design: type[Counter] = Counter) -> None:
        self.run = ManualRun(seed, design)
        self.summary = "Click Alice or Bob to add 1."

    def ask_add(self, client: str) -> None:
        """Let a client add 1."""
        self.summary = self.run.add(client)

    def ask_step(self) -> None:
        """Run the earliest event."""
        self.summary = "The queue is empty. Click Alice or Bob to add 1."
        if self.run.queue():
            self.summary = self.run.step()

    def ask_finish(self) -> None:
        """Run until the queue is empty or an invariant is violated."""
        before = set(self.run.violated)
        for _ in range(MAX_EVENTS):
            if not self.run.queue():
                total = self.run.nodes["counter"].total
                self.summary = f"Every event has run, and the total is {total}."
                return
            self.ask_step()
            if self.run.violated != before:
                return

    def ask_lose(self, place: int) -> None:
        """Lose the message at this place in the queue, counted from 0."""
        self.summary = self.run.reschedule(self._event(place), None)

    def ask_move(self, place: int, target: int) -> None:
        """Move a message just past the event at another place."""
        time = self._event(target).time
        times = [self.run.sim.events.now, *(each.time for each in self.run.queue())]
        if target > place:
            limit = min([time + 0.004, *(each for each in times if each > time)])
        else:
            limit = max((each for each in times if each < time), default=time)
        self.summary = self.run.reschedule(self._event(place), (time + limit) / 2)

    def ask_restart(self) -> None:
        """Crash and restart the counter."""
        self.summary = self.run.restart()

    def _event(self, place: int) -> Event:
        events = self.run.queue()
        if place >= len(events):
            raise InvalidLabRequest(f"the queue has no event at place {place}")
        return events[place]

    def controls(self) -> list[Button | Slider]:
        return [
            Button("Next event", ask("step"), kind="primary"),
            Button("Run all", ask("finish")),
            Button("Crash counter", ask("restart")),
        ]

    def invariants(self) -> list[InvariantStatus]:
        return [
            InvariantStatus.of(each, each.__name__ not in self.run.violated)
            for each in (NoLostUpdates, AtMostOnce)
        ]

    def draw(self, stage: Stage) -> Picture:
        sketch = draw_run(self.run, stage)
        verdicts = [HARMS[name] for name in sorted(self.run.violated)]
        caption = " ".join([self.summary, *verdicts])
        return self.picture(sketch, caption, "failed" if verdicts else "new")
