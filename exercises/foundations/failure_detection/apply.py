"""Apply a membership update.

Follow the rules *Apply an update*, *Suspect* and *Refute*.

- An `Update(name, state, incarnation)` has the state `"alive"`, `"suspect"` or
  `"dead"`.
- `self.table` maps each member, including `self.name`, to its latest update.
  `merge(self.table, update)` stores an update if it is greater, and returns whether it
  was.
- `self.spread(name)` queues a member's entry for gossip.
- `self.after(self.suspicion_timeout, function, argument)` starts a timer. Your own
  function is available as `self.apply`.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.failure_detection import (
    Update,
)

FUNCTION = ListingFunction("foundations/failure_detection", "SwimNode.apply")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Return at once if `merge` rejects the update. Every other case ends with "
    "`spread`.",
    "Let the timer apply a “dead” update with the suspected incarnation. You need not"
    " cancel it, because `merge` rejects that update after a refutation.",
]


def apply(self, update: Update) -> None: ...


stub = apply
solution = FUNCTION.original()
BUGS = {
    "does not gossip": FUNCTION.changed("self.spread(update.name)", "pass"),
    "acts on old news": FUNCTION.changed("return\n", "pass\n"),
    "refutes in the same incarnation": FUNCTION.changed(" + 1", ""),
    "declares death at once": FUNCTION.changed("self.suspicion_timeout", "0"),
}
SUBTLE_BUGS = {
    "does not refute its death": FUNCTION.changed(
        "== self.name", '== self.name and update.state == "suspect"'
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    incarnation = rng.randint(2, 99)

    def applied(update: Update) -> Scripted:
        member = FUNCTION.class_with(attempt)
        run = Scripted(member, ["n2", "n3"], suspicion_timeout=0.5)
        run.node.apply(update)
        return run

    def expect(run: Scripted, entry: Update, queued: list[str], given: str) -> None:
        node = run.node
        expect_equal(
            {"entry": node.table[entry.name], "gossip": list(node.gossip_queue)},
            {"entry": entry, "gossip": queued},
            given=given,
        )
        node.gossip_queue.clear()

    def only_news_is_stored_and_spread() -> None:
        new = Update("n2", "alive", incarnation)
        old = Update("n2", "suspect", incarnation - 1)
        run = applied(new)
        expect(run, new, ["n2"], f"n1 applies `{new}`")
        run.node.apply(old)
        run.wait(0.6)
        expect(run, new, [], f"n1 applies `{old}`, having spread `{new}`")

    def a_suspect_is_declared_dead_after_the_timeout() -> None:
        update = Update("n2", "suspect", incarnation)
        run = applied(update)
        for moment, state in (("before", "suspect"), ("after", "dead")):
            run.wait(0.4)
            given = f"n1 has applied `{update}`; shortly {moment} the timeout"
            expect(run, Update("n2", state, incarnation), ["n2"], given)

    def a_member_refutes_a_suspicion_of_itself() -> None:
        update = Update("n1", "suspect", incarnation)
        run = applied(update)
        higher = max(incarnation + 1, run.node.table["n1"].incarnation)
        expect(run, Update("n1", "alive", higher), ["n1"], f"n1 applies `{update}`")

    yield only_news_is_stored_and_spread
    yield a_suspect_is_declared_dead_after_the_timeout
    yield a_member_refutes_a_suspicion_of_itself
