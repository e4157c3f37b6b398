"""Simulations of the minimal queue, in which a shop sends invoices to Alice."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from lessons.check import with_mixin
from lessons.minimal.delayed_tasks import (
    Ack,
    Claim,
    Enqueue,
    Extend,
    Fail,
    MailService,
    QueueServer,
    Task,
    Worker,
)
from lessons.node import Client, TimedOut, message
from lessons.operations.delayed_tasks.study.checks.invariants import (
    INVARIANTS,
    CompletedTasksStayCompleted,
    TaskSurvivesWorkerCrash,
)
from lessons.operations.delayed_tasks.study.checks.observation import WatchedServer
from lessons.operations.delayed_tasks.study.checks.workload import SHOP, STORE
from lessons.sim import Constant, Link, Simulation, observer, script

MAIL_SERVICE = "mail"
WORKERS = ("w1", "w2")
ORDER = "0.2 shop schedule invoice-7 1.7"
CRASH = f"{ORDER}; 2.6 crash w1"
STALL = f"{ORDER}; 2.6 pause w1; 7.5 resume w1"
LOST_ACK = f"{ORDER}; 2.6 cut w1 store; 3.6 heal"


@message
class Cancel:
    """Ask the server in the exercise to cancel a task."""

    id: str


@message
class Redrive:
    """Ask the server in the exercise to retry a dead task."""

    id: str


@message
class Result:
    """Whether a ``Cancel`` or ``Redrive`` request changed the task."""

    changed: bool


class DeletingServer(QueueServer):
    """A naive server that deletes a task when a worker claims it."""

    def on_claim(self, worker: str, request: Claim) -> None:
        """Hand the task over, and forget it."""
        super().on_claim(worker, request)
        for task in list(self.tasks.values()):
            if task.state == "leased":
                del self.tasks[task.id]
                self.disk.delete(task.id)
                self.disk.sync()


class UnfencedServer(QueueServer):
    """A naive server that believes every report."""

    def leased_task(self, report: Extend | Ack | Fail) -> Task | None:
        """Return the task, whatever its state and token."""
        return self.tasks.get(report.id)


class Shop(Client):
    """Enqueues invoices, and lists the accepted ones."""

    watched = ("accepted",)

    def start(self) -> None:
        self.accepted: tuple[str, ...] = ()
        super().start()

    async def ask_schedule(self, invoice: str = "invoice-8", delay: float = 1) -> None:
        """Schedule an invoice to be sent after "delay" seconds."""
        text, _, _ = invoice.partition("#")  # "a#1" and "a#2" have the same text.
        request = Enqueue(Task(invoice, text, due=self.now + delay))
        while invoice not in self.accepted:
            try:
                await self.call(STORE, request, timeout=0.5)
            except TimedOut:
                continue
            self.accepted += (invoice,)


class InvoiceWorker(Worker):
    """A worker that takes time to prepare an invoice, and may fail."""

    watched = ("job",)
    job = ""

    def __init__(
        self,
        duration: float,
        failure_rate: float,
        extends: bool,
        stable_key: bool,
        **settings: float,
    ) -> None:
        super().__init__(STORE, MAIL_SERVICE, **settings)
        self.duration = duration
        self.failure_rate = failure_rate
        self.extends = extends
        self.stable_key = stable_key

    def extend(self, task: Task) -> None:
        """Extend the lease, if extension is turned on."""
        if self.extends:
            super().extend(task)

    async def execute(self, task: Task) -> None:
        """Prepare the invoice, and send it with a stable key or a fresh one."""
        self.job = f"{task.id} (#{task.token})"
        await self.sleep(self.duration)
        self.job = ""
        if self.rng.random() < self.failure_rate:
            raise OSError("the invoice could not be rendered")
        if not self.stable_key:
            task = replace(task, id=f"{task.id}/{task.token}")
        await super().execute(task)


@observer
class Inbox(MailService):
    """The mail service, with its inbox watched."""

    watched = ("got",)

    @property
    def got(self) -> tuple[str, ...]:
        """The delivered invoices."""
        return tuple(self.disk.get("inbox", {}).values())


def add_server(sim: Simulation, design: Any) -> None:
    """Add a queue server of the given design, the shop and the mail service."""
    shown = (
        WatchedServer if design is QueueServer else with_mixin(design, WatchedServer)
    )
    sim.add(STORE, shown)
    sim.add(SHOP, Shop)
    sim.add(MAIL_SERVICE, Inbox)


def shop(
    seed: int | str = 1,
    *,
    design: Any = QueueServer,
    task_duration: float = 1.0,
    failure_rate: float = 0.0,
    extend_leases: bool = True,
    idempotency_keys: bool = False,
) -> Simulation:
    """Build a shop, a server, two workers and a mail service, 10 ms apart."""
    sim = Simulation(seed, network=Link(Constant(0.01)), invariants=INVARIANTS)
    add_server(sim, design)
    sim.add(
        WORKERS,
        InvoiceWorker,
        duration=task_duration,
        failure_rate=failure_rate,
        extends=extend_leases,
        stable_key=idempotency_keys,
    )
    return sim


def scripted(design: Any = QueueServer, story: str = ORDER, **more: Any) -> Simulation:
    """Build a shop that follows a script. Other arguments are passed to ``shop``."""
    sim = shop(design=design, **more)
    sim.apply(script(story))
    return sim


def faulty_worker(design: Any, story: str, invariant: Any) -> Simulation:
    """Build a scripted run in which worker 1 never succeeds."""
    sim = Simulation(1, network=Link(Constant(0.01)), invariants=[invariant])
    add_server(sim, design)
    settings = {"duration": 0.9, "extends": True, "stable_key": False}
    sim.add("w1", InvoiceWorker, failure_rate=1.0, **settings)
    sim.add("w2", InvoiceWorker, failure_rate=0.0, **settings)
    sim.apply(script(story))
    return sim


def worker_crash(design: Any) -> Simulation:
    """Build a run in which worker 1 crashes in the middle of a task."""
    return faulty_worker(design, CRASH, TaskSurvivesWorkerCrash)


def stale_report(design: Any) -> Simulation:
    """Build a run in which worker 1 stalls beyond its lease and then fails."""
    return faulty_worker(design, STALL, CompletedTasksStayCompleted)
