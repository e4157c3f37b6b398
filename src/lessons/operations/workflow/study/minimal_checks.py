"""Several random workflows at once, whose results depend on every earlier step."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from itertools import combinations
from random import Random

from lessons.check import NotChecked, Sweep, input_sweep, invariant, log_uniform
from lessons.check.sweeps.early_sends import last_messages
from lessons.check.sweeps.liveness import eventually
from lessons.check.sweeps.work import sent
from lessons.minimal.workflow import Ack, Append, Event, Flow, History, Task, Worker
from lessons.node import Client, Node, TimedOut, message
from lessons.operations.workflow.study.checks.invariants import (
    FinalStateIsPermanent,
    HistoryIsAppendOnly,
    OneResultPerCommand,
)
from lessons.operations.workflow.study.minimal_scenarios import Service
from lessons.sim import Link, LogNormal, Nemesis, Simulation
from lessons.trace import Changed

Steps = tuple[float, ...]  # A timer's duration, or 0 for an activity.
FAULTS_END = 4.0  # Seconds.


async def errands(flow: Flow, order: tuple[str, Steps]) -> tuple[int, ...]:
    """Perform the steps, and return the results of the activities."""
    name, steps = order
    results = []
    for number, seconds in enumerate(steps):
        if seconds:
            await flow.sleep(seconds)
        else:
            results.append(await flow.do("pay", (name, number)))
    return tuple(results)


@message
class Payment:
    """One attempt to pay for a workflow's step."""

    key: str
    workflow: str
    step: int


async def pay(worker: Node, key: str, purpose: tuple[str, int]) -> int:
    """Pay, sometimes more slowly than a lease allows, and return the step's number."""
    name, number = purpose
    await worker.sleep(log_uniform(worker.rng, 0.01, 0.8))
    await worker.call("alice", Payment(key, name, number), timeout=0.6)
    return number


class Merchant(Client):
    """Starts workflows, and confirms all payments except those of a stuck one."""

    async def ask_start(self, name: str, *steps: float) -> None:
        """Start a workflow, retrying until the service acknowledges it."""
        operation = self.begin("start", name, steps)
        request = Append(name, 0, Event("started", "errands", (name, steps)))
        while True:
            with suppress(TimedOut):
                await self.call("service", request, timeout=0.3)
                return operation.ok()

    def on_payment(self, sender: str, payment: Payment) -> None:
        """Confirm the payment, or let it time out."""
        if not payment.workflow.startswith("stuck"):
            self.reply(Ack())


def many_orders(seed: int) -> Simulation:
    """Draw the workers, the workflows and their steps, and faults of any length."""
    rng = Random(seed)
    noise = rng.choice((0.0, 0.05))  # A lost task would relieve a starved workflow.
    network = Link(LogNormal(0.01, 0.8), loss=noise, duplicate=noise)
    checks = (HistoryIsAppendOnly, OneResultPerCommand, FinalStateIsPermanent)
    sim = Simulation(seed, network=network, invariants=checks)
    sim.add("service", Service)
    workers = [f"w{number + 1}" for number in range(rng.randint(1, 3))]
    sim.add(workers, Worker, programs={"errands": errands}, activities={"pay": pay})
    sim.add("alice", Merchant)
    for number in range(rng.choice((0, 0, len(workers)))):
        sim.at(0.01).ask("alice", "start", [f"stuck-{number}", 0])
    for number in range(rng.randint(1, 3)):
        steps = rng.choices((0, 0, log_uniform(rng, 0.1, 3.0)), k=rng.randint(0, 5))
        sim.at(rng.uniform(0.02, 2.0)).ask(
            "alice", "start", [f"order-{number}", *steps]
        )
    nemesis = Nemesis(("crash", "pause", "partition"), 0.6, log_uniform(rng, 0.02, 3.0))
    sim.inject_random_faults(nemesis, FAULTS_END)
    return sim


def orders(sim: Simulation) -> Iterator[tuple[str, Steps, History]]:
    """Yield each workflow that Alice has started and that can finish."""
    for service in sim.state.watching("histories"):
        for name, steps in (each.args for each in sim.trace.history()):
            if not name.startswith("stuck"):
                yield name, steps, service.histories.get(name, ())


def WorkflowsComplete(sim: Simulation) -> str | None:
    """Every workflow completes, even if another one is stuck."""
    names = [name for name, _, _ in orders(sim)]

    def unfinished() -> list[str]:
        histories = sim.state["service"].histories
        done = {id for id, events in histories.items() if events[-1].kind == "complete"}
        return [name for name in names if name not in done]

    if eventually(sim, lambda: not unfinished(), within=180.0, every=1.0):
        return None
    return f"there is no completion of {', '.join(unfinished())}"


@invariant("A workflow ends as if its code had run once, without interruption.")
def HistoryReplays(sim: Simulation) -> Iterator[str]:
    """Compare the outcome with the steps that Alice asked for."""
    for name, steps, history in orders(sim):
        expected = tuple(number for number, seconds in enumerate(steps) if not seconds)
        if history and history[-1].kind == "complete" and history[-1].value != expected:
            yield f"{name} returns {history[-1].value} instead of {expected}"


@invariant("Unless the service's clock jumps, a timer never fires early.")
def TimersWait(sim: Simulation) -> Iterator[str]:
    """Take the times from the simulator, instead of from the history."""
    recorded: dict[tuple[str, int], float] = {}
    for event in sim.trace.only(Changed):
        for name, history in event.after.get("histories", {}).items():
            for index in range(len(history)):
                recorded.setdefault((name, index), event.time)
    for name, steps, history in orders(sim):
        for seconds, index in zip(steps, range(2, len(history), 2), strict=False):
            waited = recorded[name, index] - recorded[name, index - 1]
            if waited < seconds - 1e-6:
                yield f"{name} sleeps for {waited:.2f} s instead of {seconds:.2f} s"


@invariant("All attempts of an activity share an idempotency key that no other has.")
def ChargedOnce(sim: Simulation) -> Iterator[str]:
    """Otherwise a bank would repeat a payment, or ignore one."""
    payments = dict.fromkeys(each.message for each in sent(sim, Payment))
    for one, other in combinations(payments, 2):
        if one.key == other.key:
            yield f"two different payments have the key {one.key}"
        if (one.workflow, one.step) == (other.workflow, other.step):
            yield f"one payment has the keys {one.key} and {other.key}"


@invariant("Equal calls of an activity have different idempotency keys.")
def EqualCallsAreDistinct(rng: Random) -> Iterator[str]:
    """Pay the same amount several times, in a run without faults."""
    count = rng.randint(2, 4)
    keys = set()

    async def instalments(flow: Flow, order: object) -> None:
        for _ in range(count):
            await flow.do("pay", 30)

    async def record(worker: Node, key: str, amount: int) -> None:
        keys.add(key)

    sim = Simulation(rng.getrandbits(32))
    sim.add("service", Service)
    sim.add("w1", Worker, programs={"errands": instalments}, activities={"pay": record})
    sim.add("alice", Merchant)
    sim.at(0.01).ask("alice", "start", ["order"])
    sim.run(0.02)
    if not WorkflowsComplete(sim) and len(keys) < count:
        yield f"{count} payments of $30 have only the keys {sorted(keys)}"


@invariant("A recorded event never changes, not even its value or its time.")
def EventsNeverChange(sim: Simulation) -> str | NotChecked | None:
    """Compare whole events, because HistoryIsAppendOnly sees only kinds and names."""
    recorded: dict[tuple[str, int], Event] = {}
    for change in sim.trace.only(Changed):
        for name, history in change.after.get("histories", {}).items():
            for index, event in enumerate(history):
                if (first := recorded.setdefault((name, index), event)) != event:
                    return f"in the history of {name}, {first} becomes {event}"
    return None if recorded else NotChecked("no event was recorded")


@invariant("An event that a worker has been shown survives a crash of the service.")
def HistoriesAreDurable(sim: Simulation) -> Iterator[str]:
    """Compare each task with the history that the service recovers."""
    for event, _, recovered in last_messages(sim, Task):
        task = event.message
        kept = recovered["histories"].get(task.workflow_id, ())
        if len(kept) < len(task.history):
            yield (
                f"{event.to} is shown {len(task.history)} events of "
                f"{task.workflow_id}, but the service restarts with {len(kept)}"
            )


SYNC_SWEEP = Sweep(
    many_orders, FAULTS_END + 0.1, (HistoriesAreDurable, WorkflowsComplete, ChargedOnce)
).crashing_before_sync("service")
ORDERS_SWEEP = Sweep(
    many_orders,
    FAULTS_END + 0.1,
    (WorkflowsComplete, HistoryReplays, TimersWait, ChargedOnce, EventsNeverChange),
    aimed=True,
    asynchronous=True,
)
KEYS_SWEEP = input_sweep(EqualCallsAreDistinct)
