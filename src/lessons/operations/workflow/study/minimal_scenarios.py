"""An online shop on the minimal engine, with its naive variants and scenarios."""

from __future__ import annotations

from collections.abc import Coroutine, Sequence
from contextlib import closing, suppress
from typing import Any

from lessons.check import invariant, log_uniform
from lessons.minimal import workflow as minimal
from lessons.minimal.workflow import Ack, Append, Event, History
from lessons.node import Client, Node, TimedOut, message
from lessons.operations.workflow.study.checks.invariants import DURABLE, ChargedOnce
from lessons.operations.workflow.study.checks.workload import NewOrderProgram
from lessons.operations.workflow.study.programs import program_of
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, observer, script

ORDER_ID = "order-7"
STEPS = "reserve,1,charge,ship"
RESULTS = {"reserve": "shelf 12", "charge": "paid", "ship": "sent", "mail": "mailed"}
WORKERS = ("w1", "w2")
FAULTS_END = 3.0  # Seconds.
INVARIANTS = (*DURABLE, ChargedOnce)


@message
class Charge:
    """Charge Alice $30, unless a request with this key has already done so."""

    key: str


class Bank(Node):
    """A payment service that recognises idempotency keys."""

    watched = ("charges",)

    def start(self) -> None:
        self.charges: tuple[str, ...] = self.disk.get("charges", ())

    def on_charge(self, sender: str, request: Charge) -> None:
        """Store the charge and its key in one write."""
        if not self.is_duplicate(request.key):
            self.charges += (request.key,)
            self.disk.put("charges", self.charges)
            self.disk.sync()
        self.reply(Ack())

    def is_duplicate(self, key: str) -> bool:
        """Return whether a charge with this key has been made."""
        return key in self.charges


def activity(name: str) -> minimal.Activity:
    """Return an activity that takes 0.2 s. Only "charge" contacts another node."""

    async def run(worker: Node, key: str, argument: Any) -> str:
        await worker.sleep(0.2)
        if name == "charge":
            await worker.call("bank", Charge(key), timeout=0.2)
        return RESULTS[name]

    return run


@observer
class Service(minimal.HistoryService):
    """The minimal service, with its histories recorded in the trace."""

    watched = ("histories",)


class ShopWorker(minimal.Worker):
    """A worker whose code can be replaced, and which shows the line it reached."""

    watched = ("code", "cursor", "blocked")

    def __init__(self) -> None:
        super().__init__({}, {name: activity(name) for name in RESULTS})
        self.cursor: int | None = None
        self.blocked = False

    async def start(self) -> None:
        self.deploy(self.disk.get("code", STEPS))
        await super().start()

    def deploy(self, code: str) -> None:
        """Use these steps for all later workflow tasks."""
        self.code = code
        self.programs["order"] = program_of(code)
        self.cursor = None
        self.blocked = False

    def on_new_order_program(self, sender: str, request: NewOrderProgram) -> None:
        """Install new code, so that it survives a crash."""
        self.disk.put("code", request.steps)
        self.disk.sync()
        self.deploy(request.steps)

    async def execute(self, task: minimal.Task) -> Event:
        try:
            event = await super().execute(task)
        except minimal.NondeterminismError:
            self.blocked = True
            raise
        if event.kind != "result":
            self.cursor = self.line_reached(task.history)
        return event

    def line_reached(self, history: History) -> int:
        """Return the line at which a workflow task has stopped, counting from 0."""
        return len(history) // 2


@observer
class WatchedFromTop(ShopWorker):
    """Shows the line of a worker that advances by one line in each workflow task."""

    def line_reached(self, history: History) -> int:
        return 0 if self.cursor is None else self.cursor + 1


class NoReplay(WatchedFromTop):
    """Keeps one workflow in memory, and starts it from the top after a crash."""

    coroutine: Coroutine[Any, Any, Any] | None = None

    def next_command(self, history: History) -> Event:
        if self.coroutine is None:  # This is also the case after a crash.
            self.coroutine = self.programs["order"](minimal.Flow(), None)
            return minimal.resume(self.coroutine, None)
        return minimal.resume(self.coroutine, history[-1].value)


class UncheckedReplay(ShopWorker):
    """Supplies recorded results by position, without comparing the commands."""

    def next_command(self, history: History) -> Event:
        with closing(self.programs["order"](minimal.Flow(), None)) as coroutine:
            issued = minimal.resume(coroutine, None)
            for result in history[2::2]:
                # Here, replay calls check_command(recorded, issued).
                if issued.kind != "complete":
                    issued = minimal.resume(coroutine, result.value)
        return issued


class NoLengthCheck(Service):
    """Appends a worker's event even if the history has grown in the meantime."""

    def on_append(self, sender: str, request: Append) -> None:
        self.append(request.workflow_id, request.event)
        self.reply(Ack())


class IgnoresKeys(Bank):
    """Treats every request as a new charge."""

    def is_duplicate(self, key: str) -> bool:
        return False


class Shopper(Client):
    """Starts one order, and can deploy new code to the workers."""

    async def session(self) -> None:
        """Start the order, retrying until the service acknowledges it."""
        request = Append(ORDER_ID, 0, Event("started", "order"))
        while True:
            with suppress(TimedOut):
                await self.call("service", request, timeout=0.2)
                return

    async def ask_deploy(self, steps: str = "reserve,charge,ship") -> None:
        """Deploy new code: up to six activities or seconds, separated by commas."""
        words = [word.strip() for word in steps.split(",")]
        valid = all(w in RESULTS or (w.isdecimal() and len(w) < 3) for w in words)
        if not valid or len(words) > 6:
            self.note(f"use up to six of {', '.join(RESULTS)} and 0 to 99 (seconds)")
            return
        workers = [name for name in self.peers if name in WORKERS]
        self.broadcast(NewOrderProgram(",".join(words)), workers)


def shop(
    design: type[Node] = ShopWorker,
    faults: str = "",
    *,
    workers: Sequence[str] = ("w1",),
    seed: int | str = 1,
    network: Link | None = None,
    invariants: Sequence[Any] = INVARIANTS,
) -> Simulation:
    """Build the shop. ``design`` replaces the node that it is a subclass of."""
    network = network or Link(Constant(0.01))
    sim = Simulation(seed, network=network, invariants=invariants)
    for names, default in (("service", Service), (workers, ShopWorker), ("bank", Bank)):
        sim.add(names, design if issubclass(design, default) else default)
    sim.add("alice", Shopper)
    sim.apply(script(faults) if faults else ())
    return sim


def crash_after_charge(design: type[Node]) -> Simulation:
    """Crash the worker just after the result of the charge is recorded."""
    return shop(design, "1.815 crash w1; 2.2 restart w1", invariants=[ChargedOnce])


def crash_before_report(design: type[Node]) -> Simulation:
    """Crash the worker after the bank's charge, before the result is recorded."""
    return shop(design, "1.795 crash w1; 2.2 restart w1")


def timer_removed(design: type[Node]) -> Simulation:
    """Deploy code without the timer while the order is waiting for it."""
    return shop(design, "0.8 alice deploy reserve,charge,ship")


def slow_worker(design: type[Node]) -> Simulation:
    """Pause a worker in an activity until another worker has repeated it."""
    return shop(design, "0.3 pause w1; 1.2 resume w1", workers=WORKERS)


def busy_shop(seed: int, design: type[Node] = ShopWorker) -> Simulation:
    """Run the order under three seconds of crashes, pauses and partitions."""
    network = Link(LogNormal(0.01, 0.8), loss=0.05, duplicate=0.05)
    sim = shop(design, workers=WORKERS, seed=seed, network=network)
    rng = sim.world.rng_for("faults")
    nemesis = Nemesis(("crash", "pause", "partition"), 0.5, log_uniform(rng, 0.05, 3.0))
    sim.apply(nemesis.plan(rng, ("service", "bank", *WORKERS), 0.0, FAULTS_END))
    return sim


def order_history(sim: Simulation) -> History:
    """Return the history of the order."""
    history: History = vars(sim.node("service"))["histories"].get(ORDER_ID, ())
    return history


@invariant("A completed order has been paid for exactly once.")
def CompletedOrderIsPaid(sim: Simulation) -> str | None:
    """Count the bank's charges, if the order has completed."""
    if not any(event.kind == "complete" for event in order_history(sim)):
        return None
    charges = len(vars(sim.node("bank"))["charges"])
    return None if charges == 1 else f"Alice was charged {charges} times"


def OrderCompletes(sim: Simulation) -> str | None:
    """The order completes after the last fault."""
    sim.run(max(sim.now, FAULTS_END))
    while sim.now < 90 and not sim.violation:
        sim.run(sim.now + 0.5)
        if any(event.kind == "complete" for event in order_history(sim)):
            return None
    return str(sim.violation or "its history records no completion")


def random_deployment(seed: int) -> Simulation:
    """Deploy code with a random selection of the steps, while an order is running."""
    sim = shop(seed=seed)
    rng = sim.world.rng_for("deployment")
    steps = rng.sample(STEPS.split(","), rng.randint(2, 4))
    time = rng.uniform(0.1, 3.0)
    if rng.random() < 0.3:  # The new code ends where the old code continued.
        steps = STEPS.split(",")[: rng.randint(1, 3)]
    sim.at(time).ask("alice", "deploy", [",".join(steps)])
    return sim


def BlockedOrdersResume(sim: Simulation) -> str | None:
    """Code with the recorded commands completes the order, whatever its timers."""
    commands = [each for each in order_history(sim)[1::2] if each.kind != "complete"]
    steps = [each.name or "2" for each in commands]
    sim.faults.ask("alice", "deploy", [",".join([*steps, "mail"])])
    return OrderCompletes(sim)
