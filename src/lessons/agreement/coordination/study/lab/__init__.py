"""A lab in which the reader drags clients onto znodes to run the recipes."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from functools import partial

from lessons.agreement.coordination.study import minimal_naive as naive
from lessons.agreement.coordination.study.lab.model import (
    OrderCharged,
    PlaceOrder,
)
from lessons.agreement.coordination.study.lab.view import CLIENTS, ORDER, TreeView
from lessons.agreement.coordination.study.minimal_scenarios import (
    INVARIANTS,
    Design,
    User,
    add_servers,
)
from lessons.lab import CONTINUE, CORRECT, Challenge, Choice, Lab, Step, ask, do
from lessons.minimal.coordination import Session, SessionLost
from lessons.node import Task
from lessons.sim import Constant, Link, Simulation, script

DESIGNS = {
    CORRECT: Session,
    "leads when notified": naive.lead_when_notified,
    "does not send its zxid": naive.IgnoresZxid,
    "trusts its heartbeats": naive.TrustsItsHeartbeats,
}
PUBLISHED = "0.01 dave publish 1; 0.2 alice lead"


class LabUser(User):
    """Runs one recipe at a time, and opens a session whenever it has none."""

    watched = (*User.watched, "server", "charged_by")
    charged_by: tuple[str, ...] = ()  # For the latest order.
    ordered = 0.0
    task: Task | None = None

    @property
    def server(self) -> str:
        """The server that answers our reads."""
        return self.current.servers[0]

    @property
    def is_busy(self) -> bool:
        """Whether a recipe is still running."""
        return self.task is not None and not self.task.done

    def run_recipe(self, recipe: Callable[[], Awaitable[None]]) -> None:
        """Start a recipe, unless the session is still busy with another."""

        async def run() -> None:
            try:
                if not self.current.alive:
                    await self.open_session()
                await recipe()
            except SessionLost:
                self.reset()
                self.note("gives up the session, because n1 has not answered in time")

        if self.is_busy:
            self.note("is still in a recipe, and a session runs only one at a time")
        else:
            self.task = self.spawn(run())

    async def ask_lead(self) -> None:
        """Join the election."""
        if self.leads:
            self.note("already leads")
        else:
            self.run_recipe(super().ask_lead)

    async def ask_start(self) -> None:
        """Read the configuration."""
        if not self.is_busy:
            self.settings = None
        self.run_recipe(super().ask_start)

    async def ask_publish(self, value: int = 2) -> None:
        """Give both settings a new value."""
        if self.name == "dave":
            self.run_recipe(partial(super().ask_publish, value))
        else:
            self.note("may not publish, because the recipe allows only one publisher")

    async def ask_order(self) -> None:
        """Place an order, for which the elected client charges."""
        self.ordered = self.monotonic
        self.charged_by = ()
        for name in CLIENTS:
            self.send(name, PlaceOrder(self.ordered))
        placed = self.ordered
        await self.sleep(0.05)  # Longer than a round trip.
        if placed == self.ordered and not self.charged_by:
            self.note("is not charged, because no leader has answered the order")

    def on_place_order(self, sender: str, order: PlaceOrder) -> None:
        """Charge the customer, if we lead."""
        if self.leads:
            self.send(sender, OrderCharged(order.placed))

    def on_order_charged(self, sender: str, charge: OrderCharged) -> None:
        """Record each client that has charged for the latest order."""
        if charge.placed == self.ordered and sender not in self.charged_by:
            self.charged_by += (sender,)

    async def ask_close(self) -> None:
        """End the session. The next recipe opens a new one."""
        if self.task:
            self.task.cancel()
        session = self.current
        if not session.id:
            self.note("has no session to close")
        self.reset()
        await session.close()


def ensemble(seed: int | str = 1, *, design: Design = Session) -> Simulation:
    """Build three servers and four clients, with messages that take 10 ms."""
    sim = Simulation(seed, network=Link(Constant(0.01)), invariants=INVARIANTS)
    add_servers(sim)
    sim.add(CLIENTS, LabUser, design=design)
    return sim


SUCCESSION = Challenge(
    "Get Bob elected.",
    situation="Alice leads, because her ephemeral znode c0 is first in the queue. Bob "
    "is not a candidate yet.",
    hint="Drag Bob onto /election. Then click Alice, and crash her.",
    explanation="Alice's znode was deleted with her session. Bob leads because his "
    "znode is now first. A waiting candidate learns that from his watch.",
    goal=lambda view: view.moment["bob"].leads,
    solution=[
        Step("Drag Bob onto /election.", ask("lead", client="bob")),
        Step(
            "Crash Alice.",
            do("crash", node="alice"),
            when=lambda view: view.moment["bob"].watching,
        ),
    ],
    setup=script(PUBLISHED),
)
STALE_READ = Challenge(
    "Make a client read old settings after Dave has published new ones.",
    situation="All three servers have v1. Clients write at n1, but read at n2.",
    hint="Cut the link between n1 and n2. Press Publish, wait for Dave to finish, "
    "and drag Alice onto /config.",
    explanation="Reads are local, so they may be stale. No guarantee is broken: this "
    "client has seen nothing newer, and a and b match.",
    goal=lambda view: view.stale_read,
    solution=[
        Step("Cut the link from n1 to n2.", do("cut", sender="n1", to="n2")),
        Step("Publish v2.", ask("publish", 2, client="dave")),
        Step(
            "Drag Alice onto /config.",
            ask("start", client="alice"),
            when=lambda view: view.published == "v2",
        ),
    ],
    setup=script(PUBLISHED),
    near_misses=[
        (
            lambda view: any(each.server != "n2" for each in view.moment.clients),
            "That client has seen a newer zxid (opening a session is a write too), so "
            "it left n2. Try one that has not.",
        )
    ],
)
TWO_LEADERS = Challenge(
    "Get Dave charged twice for one order.",
    situation="Whoever leads charges for orders. These naive candidates lead as soon "
    "as their watch fires, without listing the queue again.",
    hint="Queue Carol behind Bob. Whose departure does she hear about?",
    explanation="A znode can also leave from the middle of the queue, so a "
    "notification does not mean that you are first.",
    goal=lambda view: len(view.moment["dave"].charged_by) > 1,
    solution=[
        Step("Drag Carol onto /election.", ask("lead", client="carol")),
        Step(
            "Crash Bob.",
            do("crash", node="bob"),
            when=lambda view: view.moment["carol"].watching,
        ),
        CONTINUE,
        Step("Press Order.", ORDER),
    ],
    parameters={"design": "leads when notified"},
    near_misses=[
        (lambda view: len(view.leaders) > 1, "Two clients lead. Now press Order."),
        (
            lambda view: view.moment["bob"].leads,
            "Bob really was first. You need three candidates, and the first must stay.",
        ),
    ],
    correct={"design": CORRECT},
    comparison="The correct candidate lists the queue again, finds the leader's znode "
    "still there, and watches that instead. Dave is charged once.",
)

LAB = Lab(
    "agreement/coordination",
    ensemble,
    title="Four clients share one tree. Run the recipes, and disturb them.",
    caption="Alice has been elected, Bob watches her znode, and Dave has published v1.",
    instructions="Drag a client onto /election or /config. Click a client or a "
    "server to pause or crash it.",
    horizon=0.6,
    ahead=1.5,
    opening=script(f"{PUBLISHED}; 0.35 bob lead"),
    view=TreeView,
    challenges=(SUCCESSION, STALE_READ, TWO_LEADERS),
    parameters={"design": Choice(DESIGNS, help="The listing, or a naive client.")},
)
