"""Submit chunks of seeds to an engine, collect results and handle worker crashes."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, CancelledError, wait
from contextlib import suppress

from lessons.check.sweeps.case import Seed, Sweep
from lessons.check.sweeps.engines import Chunk, Engine, Findings
from lessons.check.sweeps.verdict import Finding, Unchecked, worker_finding


class Dispatch:
    """Schedules the work of one sweep.

    When a worker dies, any chunk in flight may have caused it. The seeds of those
    chunks are therefore rerun one at a time. A seed that kills a worker again is
    reported as a failure, and the others complete normally.

    Attributes:
        found: The finding for each completed seed, or else its unchecked properties.
    """

    def __init__(
        self, engine: Engine, sweep: Sweep, seeds: Sequence[Seed], size: int
    ) -> None:
        self.engine = engine
        self.sweep = sweep
        self.found: dict[Seed, Finding | Unchecked] = {}
        self.failed = 0  # The number of completed seeds that failed.
        step = engine.longest(size)
        self.waiting: deque[Chunk] = deque(
            tuple(seeds[at : at + step]) for at in range(0, len(seeds), step)
        )
        self.suspects: deque[Chunk] = deque()
        self.in_flight: dict[Findings, Chunk] = {}
        self.alone = self.worker_died = False

    def steps(self) -> Iterator[int]:
        """Run all seeds, yielding the number of newly completed ones after each
        step.
        """
        while self.waiting or self.suspects or self.in_flight:
            self.fill()
            done, _ = wait(self.in_flight, return_when=FIRST_COMPLETED)
            before = len(self.found)
            for future in done:
                self.collect(future)
            yield len(self.found) - before

    def fill(self) -> None:
        """Submit as much work as the engine can take. Suspect seeds run alone."""
        if self.worker_died and not self.in_flight:
            self.engine.renew()
            self.worker_died = False
        self.alone = bool(self.suspects) and not self.in_flight
        if self.alone:
            self.submit(self.suspects)
        while (
            self.waiting
            and not (self.suspects or self.alone or self.worker_died)
            and self.has_room()
        ):
            self.submit(self.waiting)

    def has_room(self) -> bool:
        """Return whether the engine can take another chunk."""
        return len(self.in_flight) < self.engine.width

    def submit(self, queue: deque[Chunk]) -> None:
        """Submit the first chunk of a queue, or leave it there if a worker has died."""
        try:
            self.in_flight[self.engine.submit(self.sweep, queue[0])] = queue[0]
            queue.popleft()
        except self.engine.deaths:
            self.worker_died = True

    def collect(self, future: Findings) -> None:
        """Record the result of a completed chunk, or handle its worker's death."""
        chunk = self.in_flight[future]
        try:
            self.keep(chunk, future.result())
        except self.engine.deaths:
            self.worker_died = True
            if self.alone:
                self.keep(chunk, [worker_finding()])
            else:
                self.suspects.extend((seed,) for seed in chunk)
        del self.in_flight[future]

    def keep(self, chunk: Chunk, findings: Sequence[Finding | Unchecked]) -> None:
        """Record a chunk's findings, which are incomplete if it was stopped early."""
        self.found.update(zip(chunk, findings, strict=False))
        self.failed += sum(isinstance(finding, Finding) for finding in findings)

    def drain(self) -> None:
        """Stop early, keeping the partial results of the chunks in flight."""
        self.engine.stop()
        for future, chunk in self.in_flight.items():
            with suppress(CancelledError, *self.engine.deaths):
                if not future.cancel():
                    self.keep(chunk, future.result())
