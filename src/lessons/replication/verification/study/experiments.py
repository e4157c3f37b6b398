"""The work of the checker, with and without memoisation."""

from collections.abc import Hashable

from lessons.minimal.verification import Checker, Operation
from lessons.replication.verification.study.histories import concurrent_writes


class CountingChecker(Checker):
    """Counts the configurations whose candidates it tries."""

    memoise = True
    expanded = 0

    def was_visited(self, remaining: tuple[Operation, ...], value: Hashable) -> bool:
        if self.memoise and super().was_visited(remaining, value):
            return True
        self.expanded += 1
        return False


def search_cost(writes: int, *, memoise: bool) -> int:
    """Return the configurations searched to refute a history of concurrent writes."""
    checker = CountingChecker()
    checker.memoise = memoise
    checker.check(concurrent_writes(writes))
    return checker.expanded
