"""Alice revokes Bob's access and then posts, while Bob and Carol keep looking."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Any, NamedTuple

from lessons.cases.revoked_access import designs
from lessons.cases.revoked_access.designs import Post
from lessons.minimal.cache import CacheNode, Delete
from lessons.minimal.consistency_models import Follower
from lessons.node import TimedOut
from lessons.sim import Constant, Link, Network, Simulation

BEGINS = 20  # The follower has the first permissions by then. Times count from here.
REVOKED = 4
LEADER_FAILS = 15
DURATION = 30
PATIENCE = 20  # How long the run continues, for the checks that are still waiting.
ONE_WAY = 0.1  # Seconds between Virginia and Sydney.
USERS = ("Bob", "Carol")
FAULTS = ("No fault", "Invalidation is lost", "Leader fails at 15 s")
DESIGNS = {
    "Leader reads": designs.LeaderReads,
    "Follower reads": designs.FollowerReads,
    "Cache": designs.CachedReads,
    "Signed token": designs.SignedTokens,
    "Consistency token": designs.ConsistencyTokens,
}


@dataclass(frozen=True)
class Story:
    """The conditions of a run. All times are in seconds.

    Attributes:
        fault: One of `FAULTS`.
        posted: When Alice writes her new post.
        lag: How long the leader's log takes to reach the follower.
        lifetime: How long a signed token or a cache entry lasts.
    """

    fault: str = FAULTS[0]
    posted: float = 6
    lag: float = 5
    lifetime: float = 10


class View(NamedTuple):
    """One attempt to see the latest post, whether it asked the leader, and its wait."""

    user: str
    time: float
    outcome: str = "unanswered"
    is_remote: bool = False
    wait: float = 0


class Alice(designs.Author):
    """Shares a post with Bob and Carol, and a later one with Carol alone."""

    def __init__(self, story: Story) -> None:
        super().__init__("leader")
        self.story = story

    async def session(self) -> None:
        for user in ("Alice", *USERS):
            await self.put(user, "allowed")
        await self._post("old")
        await self.sleep(max(0, BEGINS + REVOKED - self.now))
        await self.put("Bob", "denied")
        if self.story.fault != "Invalidation is lost":
            self.send("cache", Delete("Bob"))
        await self.sleep(max(0, BEGINS + self.story.posted - self.now))
        await self._post("new")

    async def _post(self, text: str) -> None:
        while True:
            with suppress(TimedOut):
                return await self.publish("Alice", text)

    def on_deleted(self, sender: str, reply: object) -> None:
        """Ignore the cache's acknowledgement, for which nobody waits."""


class Viewers(designs.LeaderReads):
    """Makes a web server serve each user about once a second, and judges it."""

    def __init__(self, seed: int | str) -> None:
        super().__init__()
        self.seed = seed
        self.latest: Post | None = None
        self._checks: dict[int, Any] = {}  # The coroutine of each view, by number.
        self.views: list[View] = []

    def start(self) -> None:
        super().start()
        rng = Random(self.seed)
        for second in range(DURATION):
            for user in USERS:
                self.spawn(self._view(user, second + 0.25 + rng.random() / 2))

    def on_post(self, sender: str, post: Post) -> Any:
        """Keep the latest post, and pass it on if the design handles posts too."""
        self.latest = post
        return getattr(super(), "on_post", lambda *_: None)(sender, post)

    def gather(self, to: Iterable[str], *arguments: Any, **options: Any) -> Any:
        """Note which view asks the leader: the running one, or else the newest."""
        to = list(to)
        if "leader" in to and self.views:
            running = (n for n, check in self._checks.items() if check.cr_running)
            self._note(next(running, -1), is_remote=True)
        return super().gather(to, *arguments, **options)

    def _note(self, number: int, **changes: Any) -> None:
        self.views[number] = self.views[number]._replace(**changes)

    async def _view(self, user: str, time: float) -> None:
        await self.sleep(BEGINS + time)
        number = len(self.views)
        self.views.append(View(user, time))
        if not (post := self.latest):
            return
        self._checks[number] = self.may_see(user, post)
        try:
            outcome = "shown" if await self._checks[number] else "denied"
        except TimedOut:
            outcome = "unanswered"
        if outcome == "shown" and user == "Bob" and time > REVOKED:
            outcome = "leaked" if post.text == "new" else "old post"
        self._note(number, outcome=outcome, wait=self.now - BEGINS - time)


def watch(design: str, story: Story, seed: int | str = 1) -> list[View]:
    """Run the story on one of the `DESIGNS`. The seed decides the times of views."""
    network = (
        Network(Link(Constant(0.001)))
        .between(["alice", "leader"], ["web", "cache"], Link(Constant(ONE_WAY)))
        .between(["alice"], ["follower"], Link(Constant(ONE_WAY)))
        .between(["leader"], ["follower"], Link(Constant(story.lag)))
    )
    sim = Simulation(seed, network=network)
    sim.add("leader", designs.Issuer, lifetime=story.lifetime)
    sim.add("follower", Follower, leader="leader", fetch_interval=2)
    sim.add("cache", CacheNode, ttl=story.lifetime)
    sim.add("web", type("WebServer", (Viewers, DESIGNS[design]), {}), seed=seed)
    sim.add("alice", Alice, story=story)
    if story.fault == "Leader fails at 15 s":
        sim.at(BEGINS + LEADER_FAILS).crash("leader")
    sim.run(until=BEGINS + DURATION + PATIENCE)
    return list(vars(sim.node("web"))["views"])


def total(views: list[View], outcome: str) -> int:
    """Count the views that had this outcome."""
    return sum(view.outcome == outcome for view in views)


def remote(views: list[View]) -> int:
    """Count the views that had to ask the leader."""
    return sum(view.is_remote for view in views)
