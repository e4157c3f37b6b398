"""A conversation of four posts, with the skews and times that the reader has chosen."""

from itertools import combinations

from lessons.foundations.clocks.study.checks.invariants import inversions
from lessons.foundations.clocks.study.checks.scenarios import PEOPLE
from lessons.foundations.clocks.study.checks.workload import ClockFactory, WatchedChat
from lessons.minimal.clocks import Post
from lessons.sim import Constant, Link, Simulation

AUTHORS = {
    "Hire Eve?": "alice",
    "Yes!": "bob",
    "Fire Carl?": "alice",
    "Lunch?": "carol",
}
# All times are in seconds.
FIRST = 1.0
LAST = 2.2
SLOT = 0.2  # Posts are written at multiples of this.
LATENCY = 0.3


class Conversation:
    """Runs the chat, and keeps its posts.

    Args:
        clock: Creates each node's clock.
        skews: How far each user's wall clock is ahead.
        times: The true time at which each text is posted.
    """

    def __init__(
        self, clock: ClockFactory, skews: dict[str, float], times: dict[str, float]
    ) -> None:
        sim = Simulation(1, network=Link(Constant(LATENCY)))
        sim.add(PEOPLE, WatchedChat, clock=clock, members=PEOPLE)
        for name, skew in skews.items():
            sim.at(0.0).step_clock(name, skew)
        for text, time in times.items():
            sim.at(time).ask(AUTHORS[text], "write", [text])
        sim.run(until=LAST + 2 * LATENCY)
        self.skews = skews
        self.times = times
        self.window: tuple[Post, ...] = sim.state["carol"].window
        self.logs = {name: sim.state[name].posts for name in PEOPLE}
        self.inversions = inversions(self.logs)

    def concurrent(self) -> list[tuple[Post, Post]]:
        """Return the pairs that were written unaware of each other, in window order."""
        return [
            (first, second)
            for first, second in combinations(self.window, 2)
            if not self._had_read(first, second) and not self._had_read(second, first)
        ]

    def _had_read(self, cause: Post, effect: Post) -> bool:
        log = self.logs[effect.author]
        return cause in log[: log.index(effect)]

    def out_of_time(self) -> list[tuple[Post, Post]]:
        """Return the concurrent pairs in which the later post is displayed first."""
        return [
            (first, second)
            for first, second in self.concurrent()
            if self.times[first.text] > self.times[second.text]
        ]

    def lead(self, post: Post) -> int:
        """Return the milliseconds by which a hybrid timestamp leads its wall clock."""
        wall = self.times[post.text] + self.skews[post.author]
        time, _counter = post.timestamp
        return int(time - round(wall * 1000))
