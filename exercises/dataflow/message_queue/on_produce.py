"""Append and acknowledge a record.

Follow the rule *Leader* for `request.record`, and answer with
`self.reply(Ack(offset))`. A broker that cannot acknowledge the record stays silent, and
the producer retries.

- `self.leading`, `self.state.epoch` and `self.high_watermark` can all change while you
  wait. To wait for them, repeat `await self.sleep(POLL)`.
- `self.log` is a tuple of records, and `self.save(log)` replaces it durably.
  `replace(record, epoch=...)` returns a copy with another epoch.
- `self.find_duplicate(record)` returns the offset of an earlier copy, or `None`.
- `self.advance_high_watermark()` commits what all in-sync replicas have, which may be
  the leader alone.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.message_queue import (
    CONTROLLER,
    POLL,
    TIMEOUT,
    Ack,
    PartitionState,
    Produce,
    Record,
    ReplicaFetch,
)

FUNCTION = ListingFunction("dataflow/message_queue", "Broker.on_produce")
LEVEL = 2
MINUTES = 15
HINTS = [
    "A duplicate is not appended, but it has to wait for the high watermark like the "
    "original. Its offset may be 0.",
    "Remember the epoch before you wait, and check it before you acknowledge. In a "
    "later epoch, your offset may hold another record.",
]


async def on_produce(self, sender: str, request: Produce) -> None: ...


stub = on_produce
solution = FUNCTION.original()
BUGS = {
    "a follower appends": FUNCTION.changed("not self.leading", "False"),
    "misses a duplicate at offset 0": FUNCTION.changed("offset is None", "not offset"),
    "omits the epoch": FUNCTION.changed("epoch=epoch", "epoch=0"),
    "waits beyond its epoch": FUNCTION.changed("self.state.epoch == epoch", "True"),
    "waits as any leader": FUNCTION.changed("state.epoch == epoch", "leading"),
}
SUBTLE_BUGS = {
    "acknowledges too early": FUNCTION.changed("offset < self", "offset <= self"),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    epoch = rng.randint(1, 99)
    first = rng.randrange(1000)
    records = [Record(value, "alice", n) for n, value in enumerate("xy", first)]
    stored = [replace(record, epoch=epoch) for record in records]

    def produced(isr: tuple[str, ...], sent: list[Record]) -> dict[str, object]:
        """Send records to n1. The first in-sync replica leads."""
        run = Scripted(FUNCTION.class_with(attempt), ["alice", "n2", CONTROLLER])
        state = PartitionState(epoch, isr[0], isr)
        run.node.adopt(state)
        for record in sent:
            run.send(Produce(record))
            run.wait(POLL)
            run.send(ReplicaFetch(epoch, len(run.node.log), epoch), "n2")
            run.wait(TIMEOUT)
        return {"log": list(run.node.log), "replies": run.received("alice")}

    def replicated_records_are_acknowledged() -> None:
        expect_equal(
            produced(("n1", "n2"), records),
            {"log": stored, "replies": [Ack(0), Ack(1)]},
            given=f"the leader of epoch {epoch} receives x and y, and its follower "
            "copies each a little later",
        )

    def a_retry_gets_the_same_offset() -> None:
        expect_equal(
            produced(("n1",), records[:1] * 2),
            {"log": stored[:1], "replies": [Ack(0), Ack(0)]},
            given=f"the leader of epoch {epoch} receives `{records[0]}` twice",
        )

    def a_follower_stays_silent() -> None:
        expect_equal(
            produced(("n2", "n1"), records[:1]),
            {"log": [], "replies": []},
            given="a follower receives a record from a producer",
        )

    def a_later_epoch_does_not_acknowledge_a_lost_record() -> None:
        run = Scripted(FUNCTION.class_with(attempt), ["alice", "n2", CONTROLLER])
        run.node.adopt(PartitionState(epoch, "n1", ("n1", "n2")))
        run.send(Produce(records[0]))
        earlier = len(run.received("alice"))  # The search explains an early reply.
        run.node.adopt(PartitionState(epoch + 1, "n2", ("n1", "n2")))
        run.node.save((replace(records[1], epoch=epoch + 1),))
        run.node.adopt(PartitionState(epoch + 2, "n1", ("n1",)))
        run.wait(TIMEOUT)
        expect_equal(
            run.received("alice")[earlier:],
            [],
            given=f"the replies if the leader of epoch {epoch} appends x, and during "
            f"one sleep has it replaced by y and leads again in epoch {epoch + 2}",
        )

    yield replicated_records_are_acknowledged
    yield a_retry_gets_the_same_offset
    yield a_follower_stays_silent
    yield a_later_epoch_does_not_acknowledge_a_lost_record
