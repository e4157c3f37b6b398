"""Apply each addition exactly once.

Apply a request unless it has been applied before. The client retransmits it until it is
acknowledged, and an acknowledged addition must survive a crash. Replace `pass` below
with your code, in which `self` is the counter, and run the cell.

- `request` has an `amount` and a sequence `number`. Each client counts from 1.
- `self.total` is the total. The dictionary `self.last_applied`, which starts empty,
  maps a client's name to its latest applied number.
- `self.save()` writes both to disk, and syncs.
- `self.reply(Ack(number))` acknowledges a request.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.simulation import (
    Ack,
    Add,
)

FUNCTION = ListingFunction("foundations/simulation", "Counter.on_add")
LEVEL = 2
MINUTES = 15
HINTS = [
    "`self.last_applied.get(sender, 0)` also works for a new client. A request is new"
    " if its number is higher.",
    "Update both fields before you save them. Acknowledge a duplicate too, because "
    "the first `Ack` may have been lost.",
]


def on_add(self, sender: str, request: Add) -> None: ...


stub = on_add
solution = FUNCTION.original()
BUGS = {
    "always adds 1": FUNCTION.changed("request.amount", "1"),
    "applies a duplicate": FUNCTION.changed("number > self", "number >= self"),
    "does not acknowledge a duplicate": FUNCTION.changed(
        "self.reply", "    self.reply"
    ),
}
SUBTLE_BUGS = {
    "does not save": FUNCTION.changed("self.save()", "pass"),
    "applies an old duplicate": FUNCTION.changed("number > self", "number != self"),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    first, second, third = rng.sample(range(2, 99), 3)

    def expect(requests: list[tuple[str, Add]], total: int) -> None:
        run = Scripted(FUNCTION.class_with(attempt), ["alice", "bob"])
        replies = [run.send(request, client) for client, request in requests]
        expect_equal(
            {"total": run.node.total, "replies": replies},
            {"total": total, "replies": [Ack(each.number) for _, each in requests]},
            given=", then ".join(f"`{each}` from {name}" for name, each in requests),
        )

    def new_requests_are_applied_and_acknowledged() -> None:
        requests = [("alice", Add(first, 1)), ("alice", Add(second, 2))]
        expect([*requests, ("bob", Add(third, 1))], first + second + third)

    def a_duplicate_is_only_acknowledged() -> None:
        expect([("alice", Add(first, 1))] * 2, first)

    yield new_requests_are_applied_and_acknowledged
    yield a_duplicate_is_only_acknowledged
