"""Scenarios for the minimal implementation, and the instrumentation that they need."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from random import Random
from typing import Any

from lessons.agreement.transactions.study.checks import invariants
from lessons.agreement.transactions.study.checks.invariants import SAFETY_INVARIANTS
from lessons.agreement.transactions.study.checks.workload import BANKS, COORDINATOR
from lessons.check import invariant, log_uniform, with_mixin
from lessons.check.sweeps.liveness import eventually, finish_plan
from lessons.minimal.transactions import (
    ABORTED,
    COMMITTED,
    PREPARED,
    Coordinator,
    Participant,
    Record,
)
from lessons.node import Client, Node, TimedOut, message
from lessons.sim import (
    Constant,
    DiskModel,
    Link,
    Nemesis,
    Simulation,
    Uniform,
    observer,
    script,
)
from lessons.trace import Delivered

TIMEOUT = Coordinator().timeout
INQUIRY_INTERVAL = Participant(100).inquiry_interval
#: The commit to bank2 is lost, and the coordinator crashes 12 ms after sending it.
LOST_COMMIT = (
    "0.01 alice transfer; 0.045 drop coordinator bank2 2; 0.052 crash coordinator"
)
LONG_OUTAGE = f"{LOST_COMMIT}; 0.5 restart coordinator"


@message
class Transfer:
    """A client's request to the coordinator."""

    changes: dict[str, int]


@message
class Outcome:
    """The coordinator's reply to the client."""

    outcome: str


@observer
class WatchedParticipant(Participant):
    """Exposes the same fields as the full package, so the same invariants apply."""

    watched = ("states", "values", "locks", "partners")

    def log(self) -> dict[str, Record]:
        """Return all log records, by transaction ID."""
        ids = self.disk.keys()
        return {tx: self.disk.get(tx) for tx in ids}

    @property
    def states(self) -> dict[str, str]:
        """The state of each transaction."""
        return {tx: record.state for tx, record in self.log().items()}

    @property
    def values(self) -> dict[str, int]:
        """The balance of the account."""
        return {"alice": self.balance()}

    @property
    def locks(self) -> dict[str, str]:
        """The transaction that has locked the account, if any."""
        prepared = list(self.records(PREPARED))
        return {"alice": prepared[0]} if prepared else {}

    @property
    def partners(self) -> dict[str, tuple[str, ...]]:
        """The participants of each transaction."""
        return {tx: tuple(record.changes) for tx, record in self.log().items()}


@observer
class WatchedCoordinator(Coordinator):
    """Serves clients, and exposes its memory and its log to the pictures."""

    watched = ("in_memory", "on_disk")

    @property
    def in_memory(self) -> dict[str, str]:
        """The transactions that the coordinator is working on."""
        voting = dict.fromkeys(sorted(self.voting), "voting")
        return voting | dict.fromkeys(self.unacknowledged, "commit")

    @property
    def on_disk(self) -> tuple[str, ...]:
        """The transactions that have a commit record."""
        return tuple(sorted(set(self.disk.keys()) - {"incarnation"}))

    async def on_transfer(self, sender: str, request: Transfer) -> None:
        """Run the transaction and report its outcome."""
        self.reply(Outcome(await self.execute(request.changes)))


class Customer(Client):
    """Requests transfers, and records their outcomes."""

    async def ask_transfer(self, amount: int = 10) -> None:
        """Move money from bank1 to bank2."""
        await self.submit({"bank1": -amount, "bank2": amount})

    async def submit(self, changes: dict[str, int]) -> None:
        """Submit one transaction."""
        operation = self.begin("transfer", max(changes.values()))
        try:
            reply = await self.call(COORDINATOR, Transfer(changes), timeout=1.0)
        except TimedOut:
            operation.unknown("unknown")
        else:
            operation.ok(reply.outcome)


class BusyCustomer(Customer):
    """Makes transfers between random pairs of three banks."""

    async def session(self) -> None:
        """Make four transfers."""
        for _ in range(4):
            await self.sleep(self.rng.uniform(0, 0.3))
            source, target = self.rng.sample([*BANKS, "bank3"], 2)
            amount = self.rng.randint(1, 80)
            await self.submit({source: -amount, target: amount})


class SharingCustomer(Customer):
    """Also makes payments that involve more than two banks."""

    async def ask_share(self, amount: int, payer: str, payees: list[str]) -> None:
        """Pay an amount to each of several banks."""
        changes = dict.fromkeys(payees, amount) | {payer: -amount * len(payees)}
        await self.submit(dict(sorted(changes.items())))


def add_servers(
    sim: Simulation,
    design: type[Node],
    banks: tuple[str, ...],
    inquiry_interval: float = INQUIRY_INTERVAL,
    **options: Any,
) -> None:
    """Add a coordinator and banks. ``design`` is the class of one or the other."""
    coordinator = design if issubclass(design, Coordinator) else Coordinator
    bank = design if issubclass(design, Participant) else Participant
    sim.add(COORDINATOR, with_mixin(coordinator, WatchedCoordinator), **options)
    sim.add(
        banks,
        with_mixin(bank, WatchedParticipant),
        opening_balance=100,
        inquiry_interval=inquiry_interval,
    )


def two_banks(
    steps: str = "",
    design: type[Node] = Coordinator,
    timeout: float = TIMEOUT,
    seed: int | str = 1,
    inquiry_interval: float = INQUIRY_INTERVAL,
) -> Simulation:
    """Build Alice, a coordinator and two banks with 100 each. A message takes 10 ms.

    Args:
        steps: A script of requests and faults.
        design: The class of the coordinator or of the banks.
        timeout: The coordinator's timeout, in seconds.
        seed: The seed of the simulation.
        inquiry_interval: The seconds between an in-doubt bank's inquiries.
    """
    sim = Simulation(
        seed,
        network=Link(Constant(0.01)),
        disk=DiskModel(keep=0.0),  # A crash loses everything that was not synced.
        invariants=SAFETY_INVARIANTS,
    )
    add_servers(sim, design, BANKS, inquiry_interval, timeout=timeout)
    sim.add("alice", Customer)
    if steps:
        sim.apply(script(steps))
    return sim


def lost_commit(design: type[Node] = Coordinator) -> Simulation:
    """The commit to bank2 is lost, and the coordinator crashes and restarts."""
    return two_banks(f"{LOST_COMMIT}; 0.15 restart coordinator", design)


def crash_during_vote(design: type[Node] = Coordinator) -> Simulation:
    """The coordinator crashes before the votes arrive, and restarts."""
    steps = "0.01 alice transfer; 0.035 crash coordinator; 0.15 restart coordinator"
    return two_banks(steps, design)


def slow_vote(design: type[Node] = Coordinator) -> Simulation:
    """bank1 inquires while the coordinator is still waiting for bank2's vote."""
    steps = "0.26 alice transfer; 0.275 delay coordinator bank2 1 0.05"
    return two_banks(steps, design)


def blocked(*, vote_lost: bool) -> Simulation:
    """Both banks vote yes. The coordinator decides, but neither bank hears it."""
    steps = "0.01 alice transfer; "
    decided = 0.04
    if vote_lost:
        steps += "0.035 drop bank2 coordinator 1; "
        decided = 0.12
    for bank in BANKS:
        steps += f"{decided + 0.005} drop coordinator {bank} 2; "
    return two_banks(f"{steps}{decided + 0.012} crash coordinator")


def busy_banks(seed: int, design: type[Node] = Coordinator) -> Simulation:
    """Two clients and three banks, with an unreliable network and random faults."""
    network = Link(Uniform(0.001, 0.04), loss=0.05, duplicate=0.05, reorder=0.05)
    sim = Simulation(seed, network=network, invariants=SAFETY_INVARIANTS)
    add_servers(sim, design, (*BANKS, "bank3"))
    sim.add(("alice", "bob"), BusyCustomer)
    nemesis = Nemesis(("crash", "partition"), every=0.25, duration=0.15)
    sim.inject_random_faults(nemesis, until=1.2)
    return sim


def restarting_coordinator(seed: int) -> Simulation:
    """One client makes transfers that rarely conflict, as the coordinator restarts."""
    network = Link(Uniform(0.001, 0.01), loss=0.1)
    sim = Simulation(seed, network=network, invariants=SAFETY_INVARIANTS)
    add_servers(sim, Coordinator, (*BANKS, "bank3"))
    sim.add("alice", BusyCustomer)
    for number in range(1, 12):
        sim.at(0.25 * number).ask("alice", "transfer", [1])
    nemesis = Nemesis(("crash",), every=0.1, duration=0.01)
    sim.apply(nemesis.plan(sim.world.rng_for("faults"), ("coordinator",), 0.0, 3.0))
    return sim


def interrupted_transfers(seed: int) -> Simulation:
    """Nodes restart or lose messages between the steps of a few transfers.

    In half of the runs, the last transfer meets an outage of up to 100 s instead.
    """
    rng = Random(seed)
    banks = (*BANKS, "bank3")[: rng.randint(2, 3)]
    sim = Simulation(
        seed,
        network=Link(Constant(0.01), duplicate=rng.choice((0.0, 0.3))),
        disk=DiskModel(keep=0.0),
        invariants=SAFETY_INVARIANTS,
    )
    add_servers(sim, Coordinator, banks)
    sim.add("alice", SharingCustomer)
    nodes = (COORDINATOR, *banks)
    has_outage = rng.random() < 0.5
    time = rng.uniform(0.01, INQUIRY_INTERVAL)
    transfers = rng.choice((1, 1, 1, 2)) if has_outage else rng.randint(2, 5)
    for left in reversed(range(transfers)):
        payer, *payees = rng.sample(banks, rng.choice((2, len(banks), len(banks))))
        amount = rng.choice((10, 10, 10, 20, 20, 150)) + left  # It is unique.
        sim.at(time).ask("alice", "share", [amount, payer, payees])
        if has_outage and not left:
            time = plan_outage(sim, rng, rng.choice(nodes), time)
            continue
        for step in range(1, 8):
            if rng.random() < 0.25:
                sim.at(time + 0.01 * step + 0.005).restart(rng.choice(nodes))
            elif rng.random() < 0.2:
                sim.at(time + 0.01 * step + 0.005).isolate(rng.choice(nodes))
        sim.at(time + 0.12).heal()
        time += 0.13
    sim.at(time + rng.choice((0.0, 0.5))).replay_messages(10)
    return sim


def plan_outage(sim: Simulation, rng: Random, node: str, start: float) -> float:
    """Take a node away while the votes or the decision travel, and return the end."""
    start += rng.choice((0.025, 0.035, 0.035, 0.035))
    end = start + log_uniform(rng, 0.5, 100.0)
    sim.at(start).isolate(node)
    if rng.random() < 0.3:
        sim.at(start).crash(node)
        sim.at(end).restart(node)
    sim.at(end).heal()
    return end


def Termination(sim: Simulation) -> str | None:
    """After the faults end, every transaction is decided and every lock is freed."""
    finish_plan(sim)
    patience = 10.0 + sim.now  # A node may have backed off during a long outage.
    eventually(sim, lambda: not invariants.Termination(sim), patience, every=0.4)
    return invariants.Termination(sim)


@invariant("The participants reach the outcome that the client was told.")
def Atomic(sim: Simulation) -> Iterator[str]:
    """Match transfers by their amounts. A duplicated request runs once more."""
    if not all(node.up for node in sim.state.values()):
        return
    requests = Counter(
        max(event.message.changes.values())
        for event in sim.trace.only(Delivered)
        if isinstance(event.message, Transfer)
    )
    found: dict[tuple[int, str], set[str]] = {}
    for each in sim.state.watching("states"):
        bank: Any = sim.node(each.name)
        for tx, record in bank.log().items():
            amount = max(record.changes.values(), default=0)
            found.setdefault((amount, record.state), set()).add(tx)
    for operation in sim.history():
        (amount,) = operation.args
        told = f"{operation.client.title()}'s transfer of {amount} is reported as"
        if operation.outcome != "ok" or not amount:
            continue  # An abort that overtook its Prepare has no amount either.
        if operation.value not in (COMMITTED, ABORTED):
            yield f"{told} {operation.value!r}, which is not an outcome"
        opposite = ABORTED if operation.value == COMMITTED else COMMITTED
        if len(found.get((amount, opposite), ())) >= requests[amount]:
            yield f"{told} {operation.value}, but a bank has {opposite} it"


MINIMAL_CHECKS = (Termination, invariants.NonTriviality, Atomic)
