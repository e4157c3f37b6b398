"""A short day of clicks, some late and some sent twice, and a worker's crash."""

from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from random import Random
from statistics import median
from typing import Any, NamedTuple

from lessons.cases.click_billing import designs
from lessons.minimal import message_queue as queue
from lessons.minimal import stream_processing as stream
from lessons.node import require
from lessons.sim import Constant, Link, Simulation, observer

DAY = 12  # All times are in seconds.
CLICKS = 36
DOWNTIME = 1
LATEST = 10 * DAY  # A click that has not been billed by then counts as missed.
RESENT_AFTER = 0.3
DESIGNS = ("Plain consumer", "Idempotent", "Nightly batch", "Stream job")
FAULTS = ("Worker crashes", "No crash")
COUNTING = ("Job counts click IDs", "Job counts records")
#: What happens to successive clicks on their way to the log.
KINDS = ("Prompt", "Resent", "Prompt", "Prompt", "Late", "Prompt")


@dataclass(frozen=True)
class Day:
    """The conditions of a run.

    Attributes:
        fault: One of `FAULTS`.
        crash: When the worker crashes.
        lateness: How long a late click takes to reach the log.
        grace: How long the batch and the stream job wait for late clicks.
        counting: One of `COUNTING`.
    """

    fault: str = FAULTS[0]
    crash: float = 6
    lateness: float = 3
    grace: float = 1
    counting: str = COUNTING[0]


class Click(NamedTuple):
    """A click's kind and time, and the times at which it was billed."""

    kind: str
    time: float
    billed: tuple[float, ...] = ()

    @property
    def outcome(self) -> str:
        """Whether it was billed the right number of times."""
        return ("missed", "billed once", "overbilled")[min(2, len(self.billed))]


class Billed(NamedTuple):
    """A day's clicks, when a consumer saved its offset, and the number of writes."""

    clicks: list[Click]
    saves: Sequence[float]
    transactions: int


@observer
class WatchedConsumer(designs.PlainConsumer):
    """Notes when it saves its offset."""

    def __init__(self, report: Callable[[float], None]) -> None:
        super().__init__()
        self.report = report

    def commit(self) -> None:
        before = self.disk.get("offset")
        super().commit()
        if self.disk.get("offset") != before:
            self.report(self.now)


class Collector(queue.Producer):
    """Appends each click to the log when it arrives."""

    def __init__(self, arrivals: Sequence[tuple[float, str]]) -> None:
        self.arrivals = arrivals

    async def session(self) -> None:
        for time, click in self.arrivals:
            await self.sleep(max(0, time - self.now))
            await self.produce(click)


@observer
class WatchedLedger(designs.Ledger):
    """Counts a ledger's transactions, including those that charge nothing."""

    transactions = 0

    def on_charge(self, sender: str, request: designs.Charge) -> None:
        self.transactions += 1
        super().on_charge(sender, request)


@observer
class WatchedSink(designs.BillingSink):
    """Notes when each charge is published."""

    transactions = 0

    def start(self) -> None:
        rule = "at least 0.05 s, so that a checkpoint has time to complete"
        require(self.interval >= 0.05, "the interval", self.interval, rule)
        self.charges: list[tuple[str, float]] = []
        super().start()

    def commit_if_complete(self) -> None:
        super().commit_if_complete()
        new = Counter(self.billed()) - Counter(click for click, _ in self.charges)
        del new["other"]
        self.charges += [(click, self.now) for click in new.elements()]
        self.transactions += bool(new)


def arrivals(clicks: dict[str, Click], day: Day) -> list[tuple[float, str]]:
    """Return the time and the click of each record of the log, in order."""
    delays = {"Prompt": [0.0], "Resent": [0, RESENT_AFTER], "Late": [day.lateness]}
    return sorted(
        (click.time + delay, name)
        for name, click in clicks.items()
        for delay in delays[click.kind]
    )


def bill(design: str, day: Day, seed: int | str = 1) -> list[Click]:
    """Return the clicks of `run_day`."""
    return run_day(design, day, seed).clicks


def run_day(design: str, day: Day, seed: int | str) -> Billed:
    """Run a day on one of the `DESIGNS`. The seed decides the times of the clicks."""
    rng = Random(seed)
    times = [(slot + rng.uniform(0.2, 0.8)) * DAY / CLICKS for slot in range(CLICKS)]
    clicks = {
        f"click {slot}": Click(KINDS[slot % len(KINDS)], time)
        for slot, time in enumerate(times)
    }
    sim = Simulation(seed, network=Link(Constant(0.005)))
    saves: list[float] = []
    if design == "Stream job":
        worker, ledger = _add_stream_job(sim, clicks, day)
    else:
        worker, ledger = _add_consumer(sim, design, clicks, day, saves)
    if day.fault == "Worker crashes":
        sim.at(day.crash).crash(worker)
        sim.at(day.crash + DOWNTIME).restart(worker)
    sim.run(until=DAY + max(day.lateness, day.grace) + DOWNTIME + 1)
    books: Any = sim.node(ledger)
    # A stream job needs three intervals to notice a crash, and to recover.
    sim.run(until=min(LATEST, sim.now + 3 * getattr(books, "interval", 0)))
    _let_finish(sim, books, set() if design == "Stream job" else set(clicks))
    charges = books.charges
    billed = [
        click._replace(billed=tuple(time for each, time in charges if each == name))
        for name, click in clicks.items()
    ]
    return Billed(billed, saves, books.transactions)


def _let_finish(sim: Simulation, books: designs.Ledger, awaited: set[str]) -> None:
    """Keep running while a design is still billing, or might bill an awaited click."""
    while sim.now < LATEST:
        billed = dict(books.charges)
        is_quiet = billed and max(billed.values()) < sim.now - 3
        if is_quiet and (awaited <= billed.keys() or sim.now > 4 * DAY):
            return
        sim.run(until=sim.now + 1)


def _add_consumer(
    sim: Simulation, design: str, clicks: dict[str, Click], day: Day, saves: list[float]
) -> tuple[str, str]:
    sim.add(queue.CONTROLLER, queue.Controller, brokers=("broker",))
    sim.add("broker", queue.Broker)
    sim.add("collector", Collector, arrivals=arrivals(clicks, day))
    ledgers = {
        "Plain consumer": designs.Ledger,
        "Idempotent": designs.IdempotentLedger,
        "Nightly batch": designs.InvoiceLedger,
    }
    sim.add("ledger", type("Ledger", (WatchedLedger, ledgers[design]), {}))
    if design == "Nightly batch":
        sim.add("worker", designs.NightlyBatch, cutoff=DAY + day.grace)
    else:
        sim.add("worker", WatchedConsumer, report=saves.append)
    return "worker", "ledger"


def _add_stream_job(
    sim: Simulation, clicks: dict[str, Click], day: Day
) -> tuple[str, str]:
    records = [
        (time, stream.Record(name, int(1000 * clicks[name].time)))
        for time, name in arrivals(clicks, day)
    ]
    # Other advertisers' clicks keep the watermarks moving, also after midnight.
    others = [
        (second + 0.1, stream.Record("other", 1000 * second + 100))
        for second in range(2 * DAY)
    ]
    for number, source in enumerate(stream.SOURCES):
        log = sorted([*records[number::2], *others], key=lambda entry: entry[0])
        sim.add(source, stream.Source, log=log, out_of_orderness=int(1000 * day.grace))
    sim.add(stream.COUNTERS, stream.WindowCounter)
    sim.add(stream.SINK, WatchedSink, is_distinct=day.counting == COUNTING[0])
    return stream.COUNTERS[0], stream.SINK


def total(clicks: Sequence[Click], outcome: str) -> int:
    """Count the clicks that had this outcome."""
    return sum(click.outcome == outcome for click in clicks)


def delay(clicks: Sequence[Click]) -> float:
    """Return the median seconds from a click to its first charge, or 0 without any."""
    return median([each.billed[0] - each.time for each in clicks if each.billed] or [0])
