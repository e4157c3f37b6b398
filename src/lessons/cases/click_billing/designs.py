"""Four ways to turn a log of clicks into charges. A record holds a click's ID."""

from lessons.minimal import compute, stream_processing
from lessons.minimal.message_queue import Consumer, Fetch, Record
from lessons.node import Node, message

COMMIT_INTERVAL = 2.0  # Seconds between saving offsets.
CHECKPOINT_INTERVAL = 2.0  # A checkpoint that takes longer than this is abandoned.


@message
class Charge:
    """Charge the advertiser for these clicks, in one transaction."""

    clicks: tuple[str, ...]


@message
class Charged:
    """The transaction has committed."""


class Ledger(Node):
    """The billing database, which does not fail in our model."""

    def start(self) -> None:
        self.charges: list[tuple[str, float]] = []  # Each click, and when we billed it.

    def add(self, click: str) -> None:
        """Record one charge."""
        self.charges.append((click, self.now))

    def on_charge(self, sender: str, request: Charge) -> None:
        """Record the charges, and acknowledge them."""
        for click in request.clicks:
            self.add(click)
        self.reply(Charged())


class PlainConsumer(Consumer):
    """Charges for each record, and saves its offset from time to time."""

    committed_at = 0.0

    async def process(self, record: Record) -> None:
        await self.call("ledger", Charge((record.value,)))

    def commit(self) -> None:
        if self.monotonic - self.committed_at >= COMMIT_INTERVAL:
            self.committed_at = self.monotonic
            super().commit()


class IdempotentLedger(Ledger):
    """Has a unique index on the ID of the click."""

    def start(self) -> None:
        super().start()
        self.seen: set[str] = set()

    def add(self, click: str) -> None:
        if click not in self.seen:
            self.seen.add(click)
            super().add(click)


class NightlyBatch(Consumer):
    """Reads the whole day's log at the time ``cutoff``, and writes one invoice."""

    def __init__(self, cutoff: float) -> None:
        self.cutoff = cutoff

    async def session(self) -> None:
        await self.sleep(max(0, self.cutoff - self.now))
        log = await self.call_leader(Fetch(offset=0))
        groups = compute.reduce_by_key((record.value, 1) for record in log.records)
        await self.call("ledger", Charge(tuple(click for click, _ in groups)))


class InvoiceLedger(Ledger):
    """Replaces the day's invoice, so that running the batch again does no harm."""

    def on_charge(self, sender: str, request: Charge) -> None:
        self.charges.clear()
        super().on_charge(sender, request)


class BillingSink(stream_processing.Sink):
    """The end of a job that counts the records of each click in each window."""

    def __init__(self, is_distinct: bool) -> None:
        super().__init__(interval=CHECKPOINT_INTERVAL)
        self.is_distinct = is_distinct

    def billed(self) -> list[str]:
        """Return the charges in the output that the checkpoints have published."""
        clicks = []
        for item in self.latest.output:
            if isinstance(item, stream_processing.Count):  # The others came too late.
                clicks += [item.key] * (1 if self.is_distinct else item.count)
        return clicks
