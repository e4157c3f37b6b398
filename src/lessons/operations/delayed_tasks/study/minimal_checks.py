"""Random runs of the minimal queue, judged by the messages that the server sent."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from random import Random

from lessons.check import Changes, Sweep, invariant, log_uniform
from lessons.check.sweeps.liveness import eventually
from lessons.check.sweeps.work import sent
from lessons.minimal.delayed_tasks import Enqueue, Extend, Fail, Task
from lessons.operations.delayed_tasks.study.checks.invariants import INVARIANTS
from lessons.operations.delayed_tasks.study.checks.observation import (
    Card,
    WatchedServer,
)
from lessons.operations.delayed_tasks.study.checks.workload import SHOP, STORE
from lessons.operations.delayed_tasks.study.minimal_scenarios import (
    MAIL_SERVICE,
    Inbox,
    InvoiceWorker,
    Shop,
)
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation
from lessons.trace import Changed, Delivered, Sent


def random_shop(seed: int, network: Link, failure_rate: float) -> Simulation:
    """Draw the lease, the attempt limit, the workers, and invoices with delays."""
    sim = Simulation(seed, network=network, invariants=INVARIANTS)
    rng = sim.world.rng_for("shop")
    lease = log_uniform(rng, 0.7, 3.0)
    limit = rng.choice((1, 2, 3, 5, 8))
    sim.add(STORE, WatchedServer, lease=lease, max_attempts=limit, cap=1)
    sim.add(SHOP, Shop)
    sim.add(MAIL_SERVICE, Inbox)
    for number in range(rng.choice((1, 2, 3, 3))):
        duration = lease * log_uniform(rng, 0.1, 2.5)
        sim.add(
            f"w{number + 1}",
            InvoiceWorker,
            duration=duration,
            failure_rate=failure_rate,
            extends=True,
            stable_key=True,
            lease=lease,
        )
    for number in range(rng.randint(1, 5)):
        order = [f"i{number}", log_uniform(rng, 0.05, 4.0)]
        sim.at(rng.uniform(0, 3)).ask(SHOP, "schedule", order)
    return sim


def chaos(seed: int) -> Simulation:
    """Add message loss, late duplicates, and faults of any length on every server."""
    rng = Random(seed)
    network = Link(LogNormal(0.003, 0.5), loss=0.05, duplicate=0.05)
    sim = random_shop(seed, network, rng.choice((0.0, 0.2, 0.7)))
    kinds = ("crash", "pause", "partition")
    sim.inject_random_faults(Nemesis(kinds, 0.7, log_uniform(rng, 0.05, 5.0)), 8.0)
    sim.at(rng.uniform(2, 8)).replay_messages(rng.randint(1, 30))
    return sim


def long_stalls(seed: int) -> Simulation:
    """Let unreliable workers stall, often for longer than a lease."""
    rng = Random(seed)
    sim = random_shop(seed, Link(Constant(0.01)), failure_rate=0.5)
    workers = [name for name in sim.kinds if name.startswith("w")]
    nemesis = Nemesis(("pause",), every=1.5, duration=log_uniform(rng, 1.5, 8.0))
    sim.apply(nemesis.plan(rng, workers, 0.0, 12.0))
    return sim


def stale_reports(seed: int) -> Simulation:
    """Workers compete for a few identical tasks, and often outlast their leases."""
    rng = Random(seed)
    sim = Simulation(seed, network=Link(Constant(0.01)), invariants=INVARIANTS)
    lease = rng.uniform(1.5, 3.0)
    base = log_uniform(rng, 0.02, 1.0)
    sim.add(STORE, WatchedServer, lease=lease, max_attempts=6, base=base, cap=2 * base)
    sim.add(SHOP, Shop)
    sim.add(MAIL_SERVICE, Inbox)
    for name in ("w1", "w2", "w3"):
        sim.add(
            name,
            InvoiceWorker,
            duration=lease * rng.uniform(0.5, 1.5),
            failure_rate=rng.choice((0.0, 0.8, 0.8)),
            extends=True,
            stable_key=True,
            lease=lease,
        )
    for number in range(rng.randint(1, 2)):
        sim.at(0.1).ask(SHOP, "schedule", [f"reminder#{number}", rng.uniform(-1, 0.3)])
    time = 1.2
    for name in ("w1", rng.choice(("w2", "w3"))):  # The first claim is usually w1's.
        sim.at(time).pause(name)
        sim.at(time := time + lease + rng.uniform(0.5, 2.0)).resume(name)
    sim.at(rng.uniform(3, 10)).replay_messages(rng.randint(1, 30))
    return sim


def calm(seed: int) -> Simulation:
    """Run tasks, some longer than a lease, without any fault or failure."""
    return random_shop(seed, Link(Constant(0.01)), failure_rate=0.0)


def latest_cards(sim: Simulation) -> list[Card]:
    """Return each task as it was last seen, even if the server is now down."""
    shown = (each.after.get("cards", ()) for each in sim.trace.only(Changed))
    return list({card.id: card for cards in shown for card in cards}.values())


def EveryTaskEnds(sim: Simulation) -> str | None:
    """Every accepted task eventually completes or is dead-lettered."""

    def unfinished() -> list[str]:
        cards = sim.state[STORE].cards
        return [
            f"{c.id} is {c.state}" for c in cards if c.state not in ("done", "dead")
        ]

    eventually(sim, lambda: not unfinished(), within=400.0, every=1.0)
    return "; ".join(unfinished()) or None


def LeasesAreExtended(sim: Simulation) -> Iterator[str]:
    """Without faults, each task completes at its first attempt, however long it is."""
    for card in latest_cards(sim):
        if card.state != "done" or card.attempts > 1:
            yield f"{card.id} is {card.state} after attempt {card.attempts}"


@invariant("A task is not attempted more often than its limit, nor given up earlier.")
def AttemptsAreBounded(sim: Simulation) -> Iterator[str]:
    """Count the claims in the network, instead of trusting the server's count."""
    counts = Counter(each.message.id for each in sent(sim, Task))
    for card in latest_cards(sim):
        left = card.max_attempts - counts[card.id]
        if left < 0 or (left > 0 and card.state == "dead"):
            yield (
                f"{card.id} is {card.state} after {counts[card.id]} claims, "
                f"with a limit of {card.max_attempts}"
            )


@invariant("A task is not claimed again until its lease expires or its holder fails.")
def AtMostOneLease(sim: Simulation) -> Iterator[str]:
    """Follow each lease through the messages that the server sent and received."""
    if not sent(sim, Task):
        return
    lengths = {card.id: card.lease / 1000 for card in latest_cards(sim)}
    holders: dict[str, tuple[str, int]] = {}
    ends: dict[str, float] = {}
    for event in sim.trace:
        match event:
            case Sent(message=Task(id=id, token=token)):
                if event.time < ends.get(id, 0.0) - 0.001:
                    holder, _ = holders[id]
                    yield (
                        f"{event.to} claims {id} at {event.time:.2f} s, but {holder} "
                        f"has it until {ends[id]:.2f} s"
                    )
                holders[id] = (event.to, token)
                ends[id] = event.time + lengths[id]
            case Delivered(message=Extend(id=id) | Fail(id=id) as report):
                is_holder = holders.get(id) == (event.sender, report.token)
                if is_holder and event.time < ends[id] - 0.001:
                    extension = lengths[id] if isinstance(report, Extend) else 0.0
                    ends[id] = event.time + extension


@invariant("No task is claimed before the time that its producer asked for.")
def NeverClaimedEarly(sim: Simulation) -> Iterator[str]:
    """Take the due time from the request, instead of from the server's record."""
    due: dict[str, float] = {}
    for event in sent(sim, Enqueue, Task):
        match event.message:
            case Enqueue(task=task):
                due[task.id] = task.due
            case Task(id=id) if event.time < due[id] - 0.001:
                yield f"{id} is claimed at {event.time:.2f} s, before {due[id]:.2f} s"


@invariant("The inbox has each completed task's invoice, and no invoice twice.")
def EffectsHappenOnce(sim: Simulation) -> Iterator[str]:
    """A dead task may or may not have had its effect."""
    tasks = (each.message.task for each in sent(sim, Enqueue))
    texts = {task.id: task.payload for task in tasks}
    cards = latest_cards(sim)
    for inbox in sim.state.watching("got"):
        for text in dict.fromkeys(texts.values()):
            same = [card for card in cards if texts.get(card.id) == text]
            copies = inbox.got.count(text)
            if same and not sum(c.state == "done" for c in same) <= copies <= len(same):
                states = ", ".join(f"{card.id} is {card.state}" for card in same)
                found = "1 copy" if copies == 1 else f"{copies} copies"
                yield f"{states}, and the inbox has {found} of the invoice"


CHECKS = (
    EveryTaskEnds,
    NeverClaimedEarly,
    AtMostOneLease,
    AttemptsAreBounded,
    EffectsHappenOnce,
)
MINIMAL_SWEEP = Sweep(
    chaos,
    8.5,
    CHECKS,
    name="minimal",
    aimed=True,
    work=Changes("accepted"),
    asynchronous=True,
)
STALL_SWEEP = Sweep(long_stalls, 12.5, CHECKS, aimed=True, work=Changes("accepted"))
STALE_SWEEP = Sweep(stale_reports, 11.5, CHECKS, work=Changes("accepted"))
CALM_SWEEP = Sweep(calm, 4.0, (*CHECKS, LeasesAreExtended), work=Changes("got"))
