"""Scenarios for the minimal partition, and the instrumentation that they need."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from random import Random
from typing import ClassVar

from lessons.check import invariant, log_uniform, with_mixin
from lessons.check.sweeps.liveness import eventually
from lessons.dataflow.message_queue.study.checks.log_invariants import LOG_INVARIANTS
from lessons.minimal.message_queue import (
    CONTROLLER,
    Broker,
    Consumer,
    Controller,
    Producer,
    Record,
)
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    State,
    Uniform,
    observer,
    script,
)

Design = type[Broker] | type[Controller] | type[Consumer]
STEADY = Link(Constant(0.005))
PATIENCE = 4.0  # Seconds for which a check waits for progress.


@observer
class WatchedBroker(Broker):
    """Shows its log and role to the pictures and invariants."""

    watched: ClassVar[tuple[str, ...]] = ("log", "high_watermark", "epoch", "leading")

    @property
    def epoch(self) -> int:
        """The latest leader epoch that this broker knows."""
        return self.state.epoch


@observer
class WatchedController(Controller):
    """Shows the partition's state, without its ever-changing version."""

    watched = ("epoch", "leader", "isr")

    @property
    def epoch(self) -> int:
        """The leader epoch."""
        return self.state.epoch

    @property
    def leader(self) -> str:
        """The name of the leader."""
        return self.state.leader

    @property
    def isr(self) -> tuple[str, ...]:
        """The names of the in-sync replicas."""
        return self.state.isr


@observer
class WatchedProducer(Producer):
    """Writes on request, or writes ``count`` records by itself."""

    watched = ("acknowledged",)
    acknowledged: tuple[tuple[int, str], ...] = ()

    def __init__(self, count: int = 0) -> None:
        super().__init__()
        self.count = count

    async def session(self) -> None:
        """Write records one after another."""
        for number in range(self.count):
            await self.sleep(self.rng.uniform(0, 0.1))
            await self.ask_send(f"{self.name} {number}")

    async def ask_send(self, value: str = "D") -> None:
        """Write a record."""
        operation = self.begin("send", value)
        offset = await self.produce(value)
        self.acknowledged = (*self.acknowledged, (offset, value))
        operation.ok(offset)


@observer
class WatchedConsumer(Consumer):
    """Takes 0.1 seconds for each record, and adds it to the history."""

    watched = ("position",)
    position = 0

    async def process(self, record: Record) -> None:
        """Work on a record."""
        await self.sleep(0.1)
        await super().process(record)
        self.begin("process", record.value).ok()


def broker_names(replicas: int) -> tuple[str, ...]:
    """Return b1, b2, and so on."""
    return tuple(f"b{number}" for number in range(1, replicas + 1))


def cluster(
    seed: int | str = 1,
    *,
    design: Design = Broker,
    replicas: int = 3,
    network: Link = STEADY,
    records: int = 0,
    producers: tuple[str, ...] = ("alice", "bob"),
    consumer: type[Consumer] = WatchedConsumer,
) -> Simulation:
    """Build a controller, brokers, the producers Alice and Bob, and the consumer Carol.

    Args:
        seed: The seed of the simulation.
        design: A class that replaces the broker, the controller or the consumer.
        replicas: The number of brokers.
        network: The behaviour of every link.
        records: How many records each producer writes without being asked.
        producers: Their names.
        consumer: The mixin that shows the consumer's progress.
    """

    def chosen(base: type, watcher: type) -> type:
        return with_mixin(design if issubclass(design, base) else base, watcher)

    sim = Simulation(
        seed, network=network, disk=DiskModel(keep=0.0), invariants=LOG_INVARIANTS
    )
    brokers = broker_names(replicas)
    sim.add(CONTROLLER, chosen(Controller, WatchedController), brokers=brokers)
    sim.add(brokers, chosen(Broker, WatchedBroker))
    sim.add(producers, WatchedProducer, count=records)
    sim.add("carol", chosen(Consumer, consumer))
    return sim


def scripted(plan: str, design: Design = Broker, replicas: int = 3) -> Simulation:
    """Build a cluster that follows a script."""
    sim = cluster(design=design, replicas=replicas)
    sim.apply(script(plan))
    return sim


def processed(sim: Simulation) -> list[str]:
    """Return the values that the consumer has processed, in order."""
    return [op.args[0] for op in sim.trace.history() if op.name == "process"]


def logs(sim: Simulation) -> str:
    """Describe each running broker's log on one line."""
    lines = []
    for broker in sim.state.watching("log"):
        records = ", ".join(f"{r.value} (epoch {r.epoch})" for r in broker.log)
        role = "leader" if broker.leading else "follower"
        lines.append(
            f"{broker.name} {role}: {records}; high watermark {broker.high_watermark}"
        )
    return "\n".join(lines)


def consumer_crash(design: Design = Consumer) -> Simulation:
    """Carol fetches A, B and C together, and crashes while she works on B."""
    return scripted(
        "0.01 crash carol; 0.1 alice send A; 0.2 alice send B; 0.3 alice send C; "
        "0.5 restart carol; 0.67 crash carol; 0.7 restart carol",
        design,
        replicas=1,
    )


def restart_then_failover(design: Design = Broker) -> Simulation:
    """Broker 2 restarts just after B is committed, and then broker 1 crashes."""
    return scripted(
        "0.05 alice send A; 0.25 alice send B; 0.45 restart b2; 0.47 crash b1",
        design,
        replicas=2,
    )


def lost_ack(design: Design = Broker) -> Simulation:
    """A is replicated, but broker 1 crashes before Alice is told, so she retries."""
    return scripted(
        "0.1 alice send A; 0.12 cut b1 alice; 0.28 crash b1", design, replicas=2
    )


@invariant("Every in-sync replica has every committed record.", cite="KIP-101")
class InSyncReplicasAreComplete:
    """Reports a state in which some election would lose a committed record.

    A random run rarely goes on to hold that very election.
    """

    committed: tuple[Record, ...] = ()

    def __call__(self, state: State) -> str | None:
        brokers = state.watching("log")
        for broker in brokers:
            if broker.leading and broker.high_watermark > len(self.committed):
                self.committed = broker.log[: broker.high_watermark]
        for controller in state.watching("isr"):
            for broker in brokers:
                prefix = broker.log[: len(self.committed)]
                if broker.name in controller.isr and prefix != self.committed:
                    return f"{broker.name} could be elected without a committed record"
        return None


def random_faults(seed: int, design: Design = Broker) -> Simulation:
    """Two producers write while brokers and the controller suffer random faults."""
    network = Link(Uniform(0.001, 0.02), loss=0.02, duplicate=0.02)
    rng = Random(seed)
    replicas = rng.choice((2, 3, 3, 4))
    sim = cluster(seed, design=design, replicas=replicas, network=network, records=5)
    sim.set_invariants((*LOG_INVARIANTS, InSyncReplicasAreComplete))
    outage = log_uniform(rng, 0.3, 1.2)
    nemesis = Nemesis(("crash", "pause", "partition"), every=0.3, duration=outage)
    servers = (*broker_names(replicas), CONTROLLER)
    sim.apply(nemesis.plan(sim.world.rng_for("faults"), servers, 0.0, 1.5))
    return sim


def crashing_consumer(seed: int) -> Simulation:
    """The consumer crashes and pauses at random while it processes ten records."""
    network = Link(Uniform(0.001, 0.02), loss=0.02, duplicate=0.02)
    sim = cluster(seed, replicas=1, network=network, records=5)
    nemesis = Nemesis(("crash", "pause"), every=0.4, duration=0.1)
    sim.apply(nemesis.plan(sim.world.rng_for("faults"), ("carol",), 0.0, 1.5))
    return sim


#: Races that random faults rarely produce, with their number of brokers. A broker sends
#: a heartbeat every 110 ms.
RACES = (
    (  # b2 fetches again after a crash, but never receives the committed record.
        2,
        "0.05 crash b2; 0.5 alice send A; 0.6 cut b1 b2; 0.6 restart b2; 0.7 crash b1",
    ),
    (  # The same happens to b3, when the leader has forgotten its high watermark.
        3,
        "0.05 crash b3; 0.5 alice send A; 0.7 crash b2; 0.7 restart b1; 0.7 cut b1 b3;"
        "0.7 restart b3; 0.85 crash b1",
    ),
    (  # b2 rejoins the ISR, but the leader is not told.
        2,
        "0.05 crash b2; 0.6 restart b2; 0.64 cut controller b1; 0.7 cut b1 b2;"
        "0.72 alice send A; 0.8 crash b1",
    ),
    (  # A proposal that includes b2 arrives after b2 has been removed.
        2,
        "0.6 cut b2 b1; 0.662 delay b1 controller 7 0.5; 1 alice send A; 1.1 crash b1",
    ),
    (  # Alice is still waiting for C when the deposed b1 replaces it with B.
        2,
        "0.05 alice send A; 0.3 cut b1 controller; 0.9 bob send B; 1.15 heal;"
        "1.22 alice send C",
    ),
    (  # b2 returns with a record of an epoch that the third leader never saw.
        3,
        "0.1 cut b1 b2; 0.1 alice send A; 0.2 crash b1; 0.2 restart alice;"
        "0.2 cut b2 b3; 0.6 bob send B; 0.7 crash b2; 1.3 heal; 1.3 restart b2",
    ),
    (  # Carol fetches while A is uncommitted, and B then takes its offset.
        2,
        "0.1 cut b1 b2; 0.1 alice send A; 0.25 crash b1; 0.25 restart alice;"
        "0.8 bob send B",
    ),
    (  # The old leader's reply with A reaches b2 after b2 has appended B.
        2,
        "0.34 pause b1; 0.35 alice send A; 0.36 crash alice; 0.36 cut b1 controller;"
        "0.775 bob send B; 0.795 resume b1",
    ),
    (  # After a failover, the controller, the brokers and Alice all lose power.
        2,
        "0.05 crash b1; 0.6 alice send A; 0.8 restart controller; 0.8 restart b1;"
        "0.8 restart b2; 0.8 restart alice; 0.9 alice send B",
    ),
)


def race(seed: int) -> Simulation:
    """Run one of ``RACES``. Later seeds repeat them with slightly different timing."""
    repetition, index = divmod(seed, len(RACES))
    replicas, plan = RACES[index]
    sim = cluster(seed, replicas=replicas)
    delay = Random(seed).uniform(0, 0.1) if repetition else 0
    sim.apply([replace(action, at=action.at + delay) for action in script(plan)])
    return sim


def acknowledged(sim: Simulation) -> dict[str, int]:
    """Return the offset of each value whose write has succeeded."""
    sends = [op for op in sim.history() if op.name == "send"]
    return {op.args[0]: op.value for op in sends if op.outcome == "ok"}


@invariant("The consumer may repeat committed records, but never skips one.")
def AtLeastOnce(sim: Simulation) -> Iterator[str]:
    """Compare the order of first processing with the acknowledged offsets."""
    order = list(dict.fromkeys(processed(sim)))
    for value, offset in acknowledged(sim).items():
        if offset < len(order) and order[offset] != value:
            yield (
                f"Carol processes “{order[offset]}” when “{value}”, at offset "
                f"{offset}, should come next"
            )


def RecordsAreDelivered(sim: Simulation) -> list[str]:
    """Once faults stop, every record is acknowledged and then processed."""

    def missing() -> list[str]:
        producers = [sim.node(it.name) for it in sim.state.watching("acknowledged")]
        return [
            f"{each.name} has {len(each.acknowledged)} of {each.count} acknowledgements"
            for each in producers
            if isinstance(each, WatchedProducer) and len(each.acknowledged) < each.count
        ] + [
            f"“{value}” is not processed"
            for value in sorted(acknowledged(sim).keys() - processed(sim))
        ]

    eventually(sim, lambda: not missing(), within=PATIENCE, every=0.3)
    return missing()


def SurvivesAnotherCrash(sim: Simulation) -> str | None:
    """All brokers rejoin the ISR, and a write then succeeds without one of them."""
    sim.faults.heal()
    for name in [node.name for node in sim.state.values() if not node.up]:
        sim.faults.restart(name)
    sim.run(sim.now + 0.1)
    brokers = sim.state.watching("log")

    def all_in_sync() -> bool:
        return len(sim.state[CONTROLLER].isr) == len(brokers)

    if not eventually(sim, all_in_sync, within=PATIENCE, every=0.1):
        return f"the ISR has only {', '.join(sim.state[CONTROLLER].isr)}"
    victim = sim.world.rng_for("victim").choice(brokers).name
    sim.faults.crash(victim)
    sim.faults.ask("bob", "send", ["Z"])
    if not eventually(sim, lambda: "Z" in acknowledged(sim), PATIENCE, every=0.2):
        return f"Bob's record is not acknowledged while {victim} is down"
    return None


def lone_leader(design: Design = Broker) -> Simulation:
    """Broker 1 appends A, and crashes before broker 2 has fetched it."""
    return scripted("0.11 alice send A; 0.14 crash b1", design, replicas=2)


def stale_survivor(design: Design = Controller) -> Simulation:
    """Broker 2 misses A, and returns when broker 1 has crashed."""
    plan = "0.05 crash b2; 0.5 alice send A; 0.6 crash b1; 0.65 restart b2"
    return scripted(plan, design, replicas=2)
