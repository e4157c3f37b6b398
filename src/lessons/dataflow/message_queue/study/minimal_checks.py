"""Short runs that begin after a random history of failovers."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import product
from random import Random
from string import ascii_lowercase, ascii_uppercase
from typing import Any

from lessons.check import Delivers, Sweep, input_sweep, invariant, variant
from lessons.check.observing import request_in_hand
from lessons.check.scripted_peers import Scripted
from lessons.check.sweeps.phases import plan_phases
from lessons.dataflow.message_queue.study.checks.log_invariants import LOG_INVARIANTS
from lessons.dataflow.message_queue.study.minimal_scenarios import (
    AtLeastOnce,
    InSyncReplicasAreComplete,
    WatchedBroker,
    WatchedConsumer,
    WatchedController,
    WatchedProducer,
    broker_names,
)
from lessons.minimal.message_queue import (
    CONTROLLER,
    Ack,
    Broker,
    PartitionState,
    Produce,
    Record,
    ReplicaFetch,
)
from lessons.sim import DiskModel, Link, Simulation, State, Uniform

Log = tuple[Record, ...]
FAULTS_END = 1.5  # Seconds.
NETWORKS = (Link(), Link(), Link(loss=0.25), Link(Uniform(0.001, 0.09)))


@dataclass
class Past:
    """The state that earlier epochs have left. The first member of the ISR leads."""

    logs: dict[str, Log]
    isr: tuple[str, ...]
    epoch: int = 1
    committed: Log = ()


def random_past(rng: Random, brokers: tuple[str, ...]) -> Past:
    """Draw the result of a few short epochs, which is faster than simulating them."""
    past = Past(dict.fromkeys(brokers, ()), brokers)
    values = enumerate(ascii_lowercase)
    for _ in range(rng.randint(1, 3)):
        leader = past.isr[0]
        for _ in range(rng.randint(1, 2)):
            sequence, value = next(values)
            past.logs[leader] += (Record(value, "earlier", sequence, past.epoch),)
        copies = [name for name in brokers if name == leader or rng.random() < 0.4]
        past.logs |= dict.fromkeys(copies, past.logs[leader])
        if rng.random() < 0.4:  # The ISR changes to the brokers that have caught up.
            past.isr, past.committed = tuple(copies), past.logs[leader]
        past.isr = tuple(rng.sample(past.isr, len(past.isr)))
        past.epoch += 1
    return past


class SeasonedBroker(WatchedBroker):
    """Starts with a given log, and shows the last acknowledgement that it sent."""

    watched = (*WatchedBroker.watched, "last_ack")
    first_log: Log = ()
    last_ack: tuple[int, str] | None = None

    def start(self) -> None:
        is_new = not self.disk.keys()
        super().start()
        if is_new:
            self.save(self.first_log)

    def reply(self, message: Any) -> None:
        """Send a reply, and record it if it acknowledges a record."""
        _, request = request_in_hand(self)
        if isinstance(request, Produce) and isinstance(message, Ack):
            self.last_ack = (message.offset, request.record.value)
        super().reply(message)


class SeasonedController(WatchedController):
    """Starts in a given epoch."""

    drawn_past: Past

    def start(self) -> None:
        is_new = not self.disk.keys()
        super().start()
        if is_new:
            past = self.drawn_past
            self.update(epoch=past.epoch, leader=past.isr[0], isr=past.isr)


@invariant("A broker acknowledges a record only with the offset at which it is stored.")
def AcksAreAccurate(state: State) -> str | None:
    """Judge even an acknowledgement that the producer is no longer waiting for."""
    for broker in state.watching("last_ack"):
        if broker.last_ack is not None:
            offset, value = broker.last_ack
            if [record.value for record in broker.log[offset:][:1]] != [value]:
                return (
                    f"{broker.name} has acknowledged “{value}” at offset {offset}, but "
                    "does not store it there"
                )
    return None


@invariant("A record appears in the log at most once, however often it is retried.")
def NoDuplicateRecords(sim: Simulation) -> Iterator[str]:
    """Compare the values, in case a producer gives its retry a new number."""
    for broker in sim.state.watching("log"):
        values = [record.value for record in broker.log]
        for value in values:
            if values.count(value) > 1:
                yield f"“{value}” was sent once, but {broker.name} has it twice"


def failing_brokers(seed: int) -> Simulation:
    """Several brokers fail at once in each phase, and producers write or give up."""
    rng = Random(seed)
    brokers = broker_names(rng.choice((2, 2, 3, 3, 3, 4)))
    past = random_past(rng, brokers)
    complete = variant(InSyncReplicasAreComplete, committed=past.committed)
    sim = Simulation(
        seed,
        network=rng.choice(NETWORKS),
        disk=DiskModel(keep=0.0),
        invariants=(*LOG_INVARIANTS, complete, AcksAreAccurate),
    )
    sim.add(CONTROLLER, variant(SeasonedController, drawn_past=past), brokers=brokers)
    for name, log in past.logs.items():
        sim.add(name, variant(SeasonedBroker, first_log=log))
    sim.add(("alice", "bob"), WatchedProducer)
    sim.add("carol", WatchedConsumer)
    values = iter(ascii_uppercase)
    period = (rng.choice((0.001, 0.1)), FAULTS_END)
    for start, end in plan_phases(sim, rng, brokers, CONTROLLER, period, timeout=0.35):
        for producer in rng.sample(("alice", "bob"), rng.randint(1, 2)):
            time = rng.choice((start, rng.uniform(start, end), end - 0.05))
            if rng.random() < 0.3:
                sim.at(time).restart(producer)
            sim.at(time + 0.001).ask(producer, "send", [next(values)])
        if rng.random() < 0.5:
            receiver = rng.choice((CONTROLLER, *brokers))
            sim.at(rng.uniform(start, end)).replay_messages(10, receiver)
    return sim


@invariant("A fetch from an earlier epoch commits nothing.")
def StaleFetchesAreIgnored(rng: Random) -> Iterator[str]:
    """The follower may since have truncated its log, under another leader."""
    run = Scripted(Broker, ("alice", "b2", CONTROLLER), "b1")
    first = rng.randint(1, 5)
    count = rng.randint(1, 3)
    run.node.adopt(PartitionState(first, "b1", ("b1", "b2")))
    for number in range(count):
        run.send(Produce(Record(ascii_lowercase[number], "alice", number)))
    run.node.adopt(PartitionState(first + 2, "b1", ("b1", "b2")))
    run.send(ReplicaFetch(first, rng.randint(1, count), first), "b2")
    if run.node.high_watermark:
        yield (
            f"the leader of epoch {first + 2} commits a record, although its follower "
            f"last reported having it in epoch {first}"
        )


@invariant("Each record has its own offset, even if another has the same value.")
def EqualValuesAreKept(rng: Random) -> Iterator[str]:
    """Only the producer and the sequence number tell a retry from a new record."""
    run = Scripted(Broker, ("alice", "bob", CONTROLLER), "b1")
    run.node.adopt(PartitionState(1, "b1", ("b1",)))
    offsets: dict[int, str] = {}
    for sequence, producer in product(range(3), ("alice", "bob")):
        record = Record(rng.choice(("", "A")), producer, sequence)
        reply = run.send(Produce(record), producer)
        if isinstance(reply, Ack):
            name = f"{producer.title()}'s record {sequence}"
            if (first := offsets.setdefault(reply.offset, name)) != name:
                yield f"{first} and {name} are acknowledged at offset {reply.offset}"


VALUE_SWEEP = input_sweep(EqualValuesAreKept)
FETCH_SWEEP = input_sweep(StaleFetchesAreIgnored)
PHASES_SWEEP = Sweep(
    failing_brokers,
    FAULTS_END + 0.4,
    (AtLeastOnce, NoDuplicateRecords),
    work=Delivers("Produce"),
)
