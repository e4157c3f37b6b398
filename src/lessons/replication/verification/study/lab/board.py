"""The lab's board: what the reader can do, and what the lab says about it."""

from __future__ import annotations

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
from lessons.minimal.verification import (
    Checker,
    ServerModel,
    State,
    explore,
    is_linearizable,
    shrink,
)
from lessons.replication.verification.study.checks.naive import EagerModel
from lessons.replication.verification.study.lab.model import (
    HISTORIES,
    MAX_STEPS,
    ModelRun,
    Ordering,
)
from lessons.replication.verification.study.lab.view import (
    draw_ordering,
    draw_run,
)

FAULTY = "reads from memory"
BOUND = 3  # Of writes, and of reads.


class VerificationBoard(Board):
    """A history to put in order, and a run of the server's model."""

    def __init__(
        self, seed: int | str = 1, *, server: type[ServerModel] = EagerModel
    ) -> None:
        self.ordering = Ordering("Two writes")
        self.run = ModelRun(server(BOUND, BOUND))
        self.tab = "history"
        self.sentence = (f"The register starts at {self.ordering.values[0]}.", "new")
        self.by_hand = True  # Until the reader hands the work to a program.

    def ask_open(self, tab: str) -> None:
        """Switch between the history and the model."""
        self.tab = tab
        self.sentence = ("Look for an order that explains every response.", "new")
        if tab == "model":
            self.sentence = ("Look for a run whose history is not linearizable.", "new")

    def ask_choose(self, history: str) -> None:
        """Start to order another history."""
        self.ordering = Ordering(history)
        self.ask_open("history")

    def ask_place(self, operation: int) -> None:
        """Put an operation next in the order, or take it back."""
        if operation >= len(self.ordering.history):
            raise InvalidLabRequest(f"this history has no operation {operation}")
        self.tab = "history"
        self.sentence = self.ordering.click(self.ordering.history[operation])

    def ask_check(self) -> None:
        """Let the checker search for an order."""
        checker = Checker()
        order = checker.check(self.ordering.history)
        self.ask_choose(self.ordering.title)
        self.ordering.order = order or []
        self.by_hand = False
        text = f"The checker tried {len(checker.visited)} configurations, and"
        self.sentence = (f"{text} found this order.", "ok")
        if order is None:
            self.sentence = (f"{text} all were dead ends: not linearizable.", "failed")

    def ask_take(self, step: str) -> None:
        """Add a step to the run."""
        if len(self.run.steps) == MAX_STEPS:
            raise InvalidLabRequest(
                f"there is room for {MAX_STEPS} steps, so press Clear"
            )
        if step not in self.run.model.steps(self.run.states[-1]):
            raise InvalidLabRequest(f"the model is bounded to {BOUND} {step}s")
        self.run.steps.append(step)
        verdict = " No order explains the reads." * self.run.fails
        self._report(self.run.explain_last_step() + verdict)

    def ask_toggle(self, number: int) -> None:
        """Remove a step from the run, or put it back."""
        run = self.run
        if number >= len(run.steps):
            raise InvalidLabRequest(f"the run has no step {number}")
        step = run.steps[number]
        if number in run.removed and step not in run.model.steps(run.states[-1]):
            raise InvalidLabRequest(f"the model is bounded to {BOUND} {step}s")
        failed = run.fails
        run.removed ^= {number}
        verdict = "fails" if run.fails else "passes"
        if number not in run.removed:
            self._report(f"With that {step} restored, the run {verdict}.")
        elif run.fails:
            still = "still" if failed else "now"
            self._report(
                f"The run {still} fails without that {step}. {run.length} steps remain."
            )
        elif failed:
            self._report(
                f"Without that {step}, the run passes, so the failure depended on it."
            )
        else:
            self._report(f"The run passes with or without that {step}.")

    def ask_clear(self) -> None:
        """Return to the model's initial state."""
        self.run = ModelRun(self.run.model)
        self._report("Memory and disk hold 0, and the history is empty.")

    def ask_explore(self) -> None:
        """Let the model checker search for a failing run."""
        path, states = explore(State(), self.run.model.steps, is_linearizable)
        text = (
            f"All {states:,} states with up to {BOUND} writes and {BOUND} reads pass."
        )
        if path is not None:
            self.ask_clear()
            self.run.steps = list(path)
            text = f"After {states} states, the search finds this shortest failure."
        self._report(text, by_hand=False)

    def ask_shrink(self) -> None:
        """Let the shrinker remove steps."""
        run = self.run
        text = "This run passes, so there is no failure to shrink."
        if run.fails:
            kept = [n for n in range(len(run.steps)) if n not in run.removed]
            run.fails_with(shrink(kept, run.fails_with))
            text = (
                f"{run.length} of {len(kept)} steps remain, and the failure needs each."
            )
        self._report(text, by_hand=False)

    def _report(self, text: str, by_hand: bool = True) -> None:
        self.tab = "model"
        self.by_hand &= by_hand
        self.sentence = (text, "failed" if self.run.fails else "new")

    def has_ordered(self, title: str) -> bool:
        """Return whether the reader has found a legal order of a history."""
        return self.by_hand and self.ordering.title == title and self.ordering.finished

    def controls(self) -> list[Button | Slider]:
        if self.tab == "history":
            choices = [
                Button(
                    title, ask("choose", title), pressed=title == self.ordering.title
                )
                for title in HISTORIES
            ]
            return [*choices, Button("Check", ask("check"))]
        return [
            Button("Explore", ask("explore")),
            Button("Shrink", ask("shrink")),
            Button("Clear", ask("clear")),
        ]

    def invariants(self) -> list[InvariantStatus]:
        if self.tab == "history":
            return []
        description = "The run's history has a legal order."
        return [InvariantStatus("Linearizable", description, not self.run.fails)]

    def draw(self, stage: Stage) -> Picture:
        if self.tab == "history":
            sketch = draw_ordering(self.ordering, stage)
        else:
            sketch = draw_run(self.run, stage)
        return Picture(
            sketch, f"A history. {'. '.join(sketch.phrases)}.", *self.sentence
        )
