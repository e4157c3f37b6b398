"""Scripted and randomised simulations of the workflow engine."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from random import Random
from typing import Any

from lessons.check import Changes, Sweep, input_sweep, variant, with_mixin
from lessons.operations.workflow import (
    GraphWorkflow,
    Program,
    Replayer,
    ReplicatedWorkflowService,
    WorkflowEvent,
    WorkflowHistoryStore,
    WorkflowService,
    WorkflowTask,
)
from lessons.operations.workflow.history import Events
from lessons.operations.workflow.study import minimal_checks
from lessons.operations.workflow.study.checks.invariants import (
    DURABLE,
    OnlyEndedWorkflowsExpire,
    OutcomesAreCorrect,
    applied_index,
    instances,
    replay_error,
)
from lessons.operations.workflow.study.checks.workload import (
    OrderWorker,
    RetryingUser,
    WorkflowUser,
)
from lessons.operations.workflow.study.minimal_scenarios import (
    BlockedOrdersResume,
    CompletedOrderIsPaid,
    OrderCompletes,
    busy_shop,
    random_deployment,
)
from lessons.operations.workflow.study.programs import DIAMOND, collector, interpret
from lessons.operations.workflow.study.view import (
    HistorySizes,
    WatchedOrders,
)
from lessons.sim import Constant, Link, LogNormal, Nemesis, Simulation, script

NEMESIS = Nemesis(("crash", "pause", "partition", "one_way"), every=0.5, duration=0.8)
TRIAL = 3.0  # Simulated seconds during which faults occur.
REPLICAS = ("s1", "s2", "s3")
NAMES = [task.name for task in DIAMOND]


def begin(id: str, name: str, argument: Any = None) -> list[Any]:
    """The requests that define a workflow and start it."""
    return [("define", name), ("start", id, name, argument)]


def scripted(
    version: Any = Replayer,
    faults: str = "",
    requests: Sequence[Any] = tuple(begin("order 7", "order")),
    *,
    workers: Sequence[str] = ("w1",),
    events: int = 10_000,
    seed: int | str = 1,
    concurrency: int = 1,
    **options: Any,
) -> Simulation:
    """Build a deterministic simulation with a variant of replayer or history store."""
    sim = Simulation(seed, network=Link(Constant(0.005)), invariants=DURABLE)
    history_store, replayer = (
        (version, Replayer)
        if issubclass(version, WorkflowHistoryStore)
        else (WorkflowHistoryStore, version)
    )
    sim.add(
        "service",
        variant(
            WorkflowService, mixins=[WatchedOrders], history_store_class=history_store
        ),
        events=events,
    )
    sim.add(
        workers,
        variant(OrderWorker, replayer_class=replayer, watched=("replayed", "text")),
        concurrency=concurrency,
        **options,
    )
    sim.add("alice", WorkflowUser, requests=requests, workers=workers)
    sim.apply(script(faults) if faults else ())
    return sim


def record_history(
    program: Program, *turns: Events, kind: type[Replayer] = Replayer
) -> list[WorkflowEvent]:
    """Return the history of a program that receives these batches of events."""
    history: list[WorkflowEvent] = []
    with closing(kind(program)) as replayer:
        for time, new_events in enumerate([[WorkflowEvent("began")], *turns]):
            history += [
                *new_events,
                WorkflowEvent("turn", time=time),
                *replayer.turn(new_events, time),
            ]
    return history


def answered(program: Program, pick: Any = min) -> list[WorkflowEvent]:
    """Return a history in which activities succeed in the order chosen by ``pick``."""
    history = list[WorkflowEvent]()
    open = list[int]()
    replayer = Replayer(program)
    new_events = WorkflowEvent("began")
    while True:
        commands = replayer.turn([new_events], 0.0)
        history += [new_events, WorkflowEvent("turn"), *commands]
        open += [each.id for each in commands if each.kind == "scheduled"]
        if not open:
            return history
        open.remove((new_events := WorkflowEvent("completed", pick(open))).id)


def graph_history(
    version: type[GraphWorkflow], tasks: Sequence[WorkflowTask]
) -> list[WorkflowEvent]:
    """The history of a graph whose activities end in the order in which they began."""
    return answered(version(tasks, [task.kind for task in tasks]))


def trial(seed: int, replicated: bool = False, **settings: Any) -> Simulation:
    """Run three workflows under crashes, pauses and partitions.

    The service is a single server or three replicas, which are given ``settings``.
    """
    sim = Simulation(
        seed,
        network=Link(LogNormal(0.005, 0.8), loss=0.02, duplicate=0.02),
        invariants=(*DURABLE, OnlyEndedWorkflowsExpire, OutcomesAreCorrect),
    )
    rng = sim.world.rng_for("trial")
    servers = REPLICAS if replicated else ("service",)
    if replicated:
        replica = with_mixin(ReplicatedWorkflowService, HistorySizes)
        sim.add(servers, replica, voters=servers, **settings)
    else:
        sim.add(servers, with_mixin(WorkflowService, HistorySizes), **settings)
    programs = {"graph": GraphWorkflow(DIAMOND, NAMES), "collector": collector}
    options = {
        "programs": programs,
        "kinds": (*NAMES, "ship"),
        "service": servers,
        "concurrency": 1,
        "cache_size": rng.choice((0, 100)),
    }
    sim.add(("w1", "w2"), OrderWorker, steps="1+ship", **options)
    signals = [("signal", "items", "item", number) for number in (1, 2, 3)]
    sim.add(
        "alice",
        RetryingUser,
        service=servers,
        requests=[*begin("g", "graph"), *begin("o", "order"), 0.2, ("cancel", "o")][
            : rng.choice((2, 4, 6))
        ],
    )
    sim.add(
        "bob",
        RetryingUser,
        service=servers,
        requests=[*begin("items", "collector", []), rng.uniform(0, 2), *signals],
    )
    sim.apply(NEMESIS.plan(rng, (*servers, "w1", "w2"), 0.1, TRIAL))
    return sim


def all_ended(sim: Simulation) -> str | None:
    """Check that every workflow ends after the last fault."""

    def left() -> list[str]:
        users = [name for name in ("alice", "bob") if not vars(sim.node(name))["done"]]
        services = [sim.node(each.name) for each in sim.state.watching("state")]
        latest = instances(sim, max(services, key=applied_index).name)
        return users or [id for id, each in latest.items() if each.state == "running"]

    while sim.now < 300 and not sim.violation and left():
        sim.run(sim.now + 2)
    if sim.violation or left():
        return str(sim.violation or f"{left()} have not ended")
    return None


def replicated_trial(seed: int) -> Simulation:
    """Run workflows on three replicas under faults, and then lose one for good."""
    sim = trial(seed, replicated=True)
    sim.at(TRIAL + 0.1).crash("s1")
    return sim


def survivors_agree(sim: Simulation) -> str | None:
    """Check that both remaining replicas eventually have the same workflows."""
    deadline = sim.now + 30
    while instances(sim, "s2") != instances(sim, "s3"):
        if sim.now > deadline or sim.violation:
            return "the replicas differ"
        sim.run(sim.now + 0.5)
    return None


def fan_out(seed: int) -> Simulation:
    """Run a workflow that starts up to 150 concurrent timers."""
    rng = Random(seed)
    steps = [
        ["all", [[["sleep", rng.randint(1, 3)]] for _ in range(rng.randint(1, 150))]]
    ]
    programs = {"wide": lambda flow, _: interpret(flow, steps)}
    return scripted(requests=begin("w", "wide"), seed=seed, programs=programs)


def only_the_same_code_replays(rng: Random) -> str | None:
    """Record concurrent branches, and replay them with the same and with other code."""
    verbs = rng.choices(("do", "wait"), k=3)

    def program(prefix: str) -> Program:
        branches = [
            [[verb, f"s{at}"], ["do", f"{prefix}{at}"]] for at, verb in enumerate(verbs)
        ]
        return lambda flow, _: interpret(flow, [["all", branches]])

    original = program("old")
    started = [each for each in record_history(original) if each.kind == "scheduled"]
    events = [WorkflowEvent("completed", each.id) for each in started]
    events += [WorkflowEvent("signal", name=f"s{at}") for at in range(len(verbs))]
    rng.shuffle(events)
    split = rng.randrange(len(events))
    history = record_history(original, events[:split], events[split:])
    if replay_error(program("new"), history) is None:
        return "code with other activities replays the history"
    return replay_error(original, history)


SWEEPS = {
    "workflows": Sweep(trial, TRIAL, all_ended, name="workflows", aimed=True),
    "replicated": Sweep(
        replicated_trial,
        TRIAL + 0.2,
        (all_ended, survivors_agree),
        name="replicated",
        aimed=True,
    ),
    "minimal": Sweep(
        busy_shop,
        TRIAL,
        (OrderCompletes, CompletedOrderIsPaid),
        name="minimal",
        aimed=True,
        asynchronous=True,
    ),
    "fan_out": Sweep(fan_out, 4.0, work=Changes("state")),
    "deployment": Sweep(
        random_deployment, 8.0, BlockedOrdersResume, work=Changes("cursor")
    ),
    "inputs": input_sweep(only_the_same_code_replays),
    "orders": minimal_checks.ORDERS_SWEEP,
    "minimal_syncs": minimal_checks.SYNC_SWEEP,
    "minimal_keys": minimal_checks.KEYS_SWEEP,
}
LISTING_SWEEPS = {
    "minimal": 30,
    "deployment": 20,
    "orders": 40,
    "minimal_syncs": 5,
    "minimal_keys": 2,
}
