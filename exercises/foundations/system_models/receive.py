"""Receive a broadcast message.

Deliver each update once, and make sure that every correct node gets it, even if other
nodes crash. This method is called for each copy from another node. The origin also
calls it, after sending its update to all the others.

- `update` has an `origin`, a `sequence` number and a `text`. `self.name` is this node.
- `self.seen` is a set of updates, which starts empty.
- `self.send_to_peers(update)` sends it to all other nodes over reliable links.
- `self.deliver(update)` hands it to the next layer, which takes care of FIFO order.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.system_models import (
    Packet,
    Update,
)

FUNCTION = ListingFunction("foundations/system_models", "ReliableBroadcast.receive")
LEVEL = 2
MINUTES = 15
HINTS = [
    "Several nodes may send you the same update. Act only on the first copy.",
    "The sender may have crashed after reaching only you, whether it is the origin or"
    " not. Relay the update in both cases.",
]


def receive(self, sender: str, update: Update) -> None: ...


stub = receive
solution = FUNCTION.original()
BUGS = {
    "delivers every copy": FUNCTION.changed("self.seen.add(update)", "pass"),
    "does not relay": FUNCTION.changed("self.send_to_peers(update)", "pass"),
    "the origin does not deliver": FUNCTION.changed("self.deliver", "    self.deliver"),
}
SUBTLE_BUGS = {
    "relays only the origin's copy": FUNCTION.changed(
        "update.origin !=", "update.origin == sender !="
    ),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    member = FUNCTION.class_with(attempt)
    text = f"order {rng.randrange(1000)}"

    def an_update_is_relayed_and_delivered_once() -> None:
        run = Scripted(member, ["n2", "n3", "n4"])
        update = Update("n2", 1, text)
        run.send(Packet(1, update), "n2")
        run.send(Packet(1, update), "n3")
        relayed = [packet.update for packet in run.received("n4", Packet)]
        expect_equal(
            {"delivered": list(run.node.delivered), "sent to n4": relayed},
            {"delivered": [update], "sent to n4": [update]},
            given=f"n1 receives `{update}` from n2, and then from n3",
        )

    def the_origin_delivers_its_own_updates() -> None:
        run = Scripted(member, ["n2"])
        for _ in range(2):
            run.node.start_broadcast(text)
        expect_equal(
            run.node.delivered,
            (Update("n1", 1, text), Update("n1", 2, text)),
            given=f"the updates that n1 delivers when it broadcasts “{text}” twice",
        )

    yield an_update_is_relayed_and_delivered_once
    yield the_origin_delivers_its_own_updates
