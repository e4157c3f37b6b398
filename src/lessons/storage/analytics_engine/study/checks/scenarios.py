"""Scripted and randomised simulations of a coordinator, its workers and Alice."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from random import Random
from typing import Any

from lessons.check import Sweep, variant
from lessons.sim import Constant, Link, Nemesis, Simulation, Uniform
from lessons.storage.analytics_engine import (
    AnalyticsCoordinator,
    AnalyticsSettings,
    Warehouse,
)
from lessons.storage.analytics_engine.column_store import ColumnTable
from lessons.storage.analytics_engine.coordinator import (
    REPLICATION_FACTOR,
    preference_list,
)
from lessons.storage.analytics_engine.query_execution import JOINS
from lessons.storage.analytics_engine.study import minimal_scenarios
from lessons.storage.analytics_engine.study.checks.external_tables import (
    external_tables,
)
from lessons.storage.analytics_engine.study.checks.invariants import (
    INVARIANTS,
    AllQueriesAnswered,
)
from lessons.storage.analytics_engine.study.checks.random_inputs import INPUT_SWEEP
from lessons.storage.analytics_engine.study.checks.workload import Analyst, TimedWorker
from lessons.storage.analytics_engine.study.data import (
    QUESTIONS,
    STRIKES,
    SWEEP_QUESTIONS,
    Load,
    small_tables,
    warehouse_with,
)
from lessons.storage.analytics_engine.study.view import Counted, Timed
from lessons.storage.analytics_engine.worker import OUTPUT_RETENTION

RELIABLE_LINK = Link(Constant(0.005), reorder=0.0)


def build_cluster(
    version: type[Any],
    loads: tuple[Load, ...],
    script: tuple[Any, ...],
    *,
    seed: int | str = 1,
    questions: Mapping[str, str] = QUESTIONS,
    network: Link = RELIABLE_LINK,
    observer: type = Timed,
    output_retention: float = OUTPUT_RETENTION,
    **overrides: Any,
) -> Simulation:
    """Build a cluster whose tables already contain ``loads``, and Alice.

    ``version`` is a warehouse or coordinator class, and ``overrides`` are settings.
    """
    defaults = {
        "workers": 3,
        "row_group_size": 4,
        "task_timeout": 0.15,
        "max_running": 1,
    }
    options: dict[str, Any] = defaults | overrides
    settings = AnalyticsSettings(**options)
    warehouse_class = version if issubclass(version, Warehouse) else Warehouse
    base = AnalyticsCoordinator if issubclass(version, Warehouse) else version
    workers = tuple(f"w{number}" for number in range(1, settings.workers + 1))
    tables, files = place_tables(loads, workers, settings.row_group_size)

    def start(self: Any) -> None:
        super(coordinator, self).start()
        for table in tables:
            if table.name not in self.warehouse.tables:
                self.warehouse.commit(table, ())

    attributes = {"warehouse_class": warehouse_class, "start": start}
    coordinator: Any = variant(base, version.__name__, mixins=[observer], **attributes)
    worker = variant(TimedWorker, operators=warehouse_class.operators, preloaded=files)
    sim = Simulation(seed, network=network, invariants=INVARIANTS)
    sim.add("coordinator", coordinator, workers=workers, settings=settings)
    sim.add(workers, worker, timeout=0.05, output_retention=output_retention)
    sim.add("alice", Analyst, loads=loads, script=script, questions=questions)
    return sim


def place_tables(
    loads: tuple[Load, ...], workers: tuple[str, ...], row_group_size: int
) -> tuple[list[ColumnTable], dict[str, dict[str, bytes]]]:
    """Return the manifests, and each worker's files, as if ``loads`` had run."""
    source = warehouse_with(loads, row_group_size=row_group_size)
    files: dict[str, dict[str, bytes]] = {worker: {} for worker in workers}
    tables = []
    for table in source.tables.values():
        groups = []
        for group in table.groups:
            replicas = preference_list(workers, group.index)[:REPLICATION_FACTOR]
            groups.append(replace(group, replicas=replicas))
            for worker in replicas:
                files[worker][group.file] = source.disk.read(group.file)
        tables.append(replace(table, groups=tuple(groups)))
    return tables, files


def late_worker(version: type[Warehouse]) -> Simulation:
    """Crash w3 and pause w1, so that their tasks are retried elsewhere."""
    sim = build_cluster(version, small_tables(1), ("average",))
    sim.at(0.002).crash("w3")
    sim.at(0.015).pause("w1")
    sim.at(0.22).resume("w1")
    sim.at(0.23).restart("w3")
    return sim


def trial(
    seed: int, output_retention: float = OUTPUT_RETENTION, min_workers: int = 1
) -> Simulation:
    """Repeat a random query around a load, with random settings and faults."""
    rng = Random(seed)
    trips, planes = small_tables(seed, 8)
    # A join fails if one key exceeds the memory, so spilling runs avoid joins.
    spills = rng.random() < 0.25
    names = rng.sample(
        ["average", "second page", "union"] if spills else sorted(SWEEP_QUESTIONS), 2
    )
    sim = build_cluster(
        Warehouse,
        (trips, planes, STRIKES),
        (names[0], (*trips[:2], trips[2][:3]), [1, 5]),
        seed=seed,
        observer=Counted,
        output_retention=output_retention,
        questions={name: SWEEP_QUESTIONS[name] for name in names},
        network=Link(Uniform(0.001, 0.02), 0.03, 0.05),
        workers=rng.choice(range(min_workers, 5)),
        batch_size=rng.choice((1, 3, 1000)),
        join_strategy=rng.choice(JOINS),
        memory_rows=2 if spills else 1000,
    )
    sim.inject_random_faults(
        Nemesis(("crash", "pause", "partition"), every=0.2, duration=0.15), until=1.0
    )
    return sim


def busy_queue(seed: int) -> Simulation:
    """Submit more queries than may run at once, with random priorities."""
    rng = Random(seed)
    priorities = rng.choices(range(10), k=rng.randint(3, 5))
    network = Link(Uniform(0.001, 0.02), duplicate=0.05)
    tables = small_tables(seed, 8)
    return build_cluster(
        Warehouse, tables, (priorities,), seed=seed, observer=Counted, network=network
    )


SWEEPS = {
    "cluster": Sweep(trial, until=10.0, final_checks=AllQueriesAnswered, aimed=True),
    "external_tables": Sweep(external_tables, 10.0, AllQueriesAnswered, aimed=True),
    "minimal": minimal_scenarios.SWEEP,
    "queue": Sweep(busy_queue, 10.0, AllQueriesAnswered),
    "inputs": INPUT_SWEEP,
}
LISTING_SWEEPS = {"minimal": 200}
