"""The ``sweep`` function."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import CancelledError, Executor
from contextlib import closing
from time import perf_counter
from typing import Any

from lessons.check.sweeps.case import FinalCheck, Seed, Sweep, as_sweep
from lessons.check.sweeps.dispatch import Dispatch
from lessons.check.sweeps.engines import EngineLost, open_engine
from lessons.check.sweeps.progress import Show, bar
from lessons.check.sweeps.result import SweepResult
from lessons.node import plain_number
from lessons.sim import Simulation


def sweep(
    build: Callable[..., Simulation] | Sweep,
    seeds: Iterable[Seed],
    *,
    until: float | None = None,
    final_checks: Callable[..., Any] | Sequence[FinalCheck] = (),
    parameters: Mapping[str, Any] | None = None,
    operations: Sequence[str] = (),
    engine: str | Executor = "serial",
    workers: int | None = None,
    chunk: int = 20,
    progress: bool | None = None,
) -> SweepResult:
    """Run a scenario once per seed and report the seeds that fail.

    The result does not depend on the engine. An exception during a run counts as a
    failure of that seed, and so does repeatedly crashing a worker process. After Ctrl-C
    or the loss of the cluster, the sweep returns a partial result.

    Args:
        build: A function that returns a ``Simulation`` for a seed, or a ``Sweep``. With
            a ``Sweep``, ``until`` replaces its end, and ``final_checks``,
            ``parameters`` and ``operations`` are added to its own.
        seeds: Distinct integers or strings.
        until: The end of each run in virtual seconds, or None for no limit.
        final_checks: One or more functions that check the finished run. See ``Sweep``.
        parameters: Keyword arguments for ``build``.
        operations: The names of the parameters that ``shrink`` may remove items from.
        engine: "serial" for this process, "processes" for local processes, "dask" for a
            temporary local Dask cluster, a Dask scheduler's address
            ("tcp://host:port"), or a ``concurrent.futures`` executor.
        workers: The number of local processes. The default is one per core.
        chunk: The number of seeds sent to a worker at a time.
        progress: Whether to show a progress bar. By default it is shown on a terminal.

    Raises:
        TypeError: If a seed has the wrong type, or ``build`` or a final check is not
            callable.
        ValueError: If a seed is repeated, a number is out of range, the engine is
            unknown or cannot use ``workers``, or worker processes could not import the
            functions.
        ModuleNotFoundError: If Dask or tqdm is requested but not installed.
        EngineLost: If the Dask scheduler is unreachable at the start.
    """
    scenario = as_sweep(build, until, final_checks, parameters, operations)
    return _run(scenario, distinct(seeds), engine, workers, chunk, progress)


def _run(
    scenario: Sweep,
    given: tuple[Seed, ...],
    engine: str | Executor,
    workers: int | None,
    chunk: int,
    progress: bool | None,
) -> SweepResult:
    """Open the engine, run the seeds on it and collect the findings."""
    if chunk < 1:
        raise ValueError(f"chunk is {chunk!r}: it must be at least 1 seed")
    started = perf_counter()
    with (
        closing(open_engine(engine, scenario, workers)) as opened,
        bar(len(given), progress) as show,
    ):
        work = Dispatch(opened, scenario, given, chunk)
        stopped = run_all(work, show)
    return SweepResult.of(
        scenario, given, work.found, stopped, perf_counter() - started
    )


def distinct(seeds: Iterable[Seed]) -> tuple[Seed, ...]:
    """Return the seeds as a tuple, after checking their types and uniqueness."""
    given = tuple(map(plain_number, seeds))
    for seed in given:
        if not isinstance(seed, int | str):
            raise TypeError(
                f"seeds has {seed!r}: a seed must be an integer or a string"
            )
    if len(set(given)) < len(given):
        twice = next(seed for place, seed in enumerate(given) if seed in given[:place])
        raise ValueError(f"seeds has {twice!r} twice: seeds must be distinct")
    return given


def run_all(work: Dispatch, show: Show) -> str:
    """Run the dispatcher and return the reason for stopping early, or ""."""
    try:
        for fresh in work.steps():
            show(fresh, f"{work.failed:,} failed")
    except KeyboardInterrupt:
        work.drain()
        return "interrupted"
    except (EngineLost, CancelledError, OSError) as error:
        return f"the engine was lost: {str(error) or type(error).__name__}"
    return ""
