"""Engines, which run the seeds of a sweep on a ``concurrent.futures`` executor."""

from __future__ import annotations

import os
import pickle
import sys
from collections.abc import Sequence
from concurrent.futures import BrokenExecutor, Executor, Future
from typing import Any

from lessons.check.sweeps.case import Seed, Sweep, name_of
from lessons.check.sweeps.verdict import Finding, Unchecked
from lessons.check.sweeps.worker import ctrl_c_held_back, prepare, run_chunk
from lessons.node import LessonsError

Chunk = tuple[Seed, ...]
Findings = Future[list[Finding | Unchecked]]


class EngineLost(LessonsError):
    """The engine of a sweep is unreachable, or cannot recover from a failure."""


class Engine:
    """Runs chunks of seeds on an executor.

    Attributes:
        deaths: The exceptions with which the executor reports that a worker died.
    """

    deaths: tuple[type[Exception], ...] = (BrokenExecutor,)

    def __init__(self, executor: Executor) -> None:
        self.executor = executor

    @property
    def width(self) -> int:
        """The number of chunks to keep in flight."""
        return 2 * cores()

    def longest(self, chunk: int) -> int:
        """Return the chunk size to use, given the requested size ``chunk``."""
        return chunk

    def submit(self, sweep: Sweep, chunk: Sequence[Seed]) -> Findings:
        """Submit a chunk of seeds and return the future of its findings."""
        return self.executor.submit(run_chunk, sweep, chunk)

    def renew(self) -> None:
        """Recover from the death of a worker.

        Raises:
            EngineLost: If this engine cannot recover.
        """
        raise EngineLost(
            "a worker died and broke the executor: use engine='processes' to recover "
            "from worker crashes"
        )

    def stop(self) -> None:
        """Ask the chunks in flight to stop early, if the engine supports it."""

    def close(self) -> None:
        """Release the engine's resources."""


class Serial(Engine):
    """An engine that runs one seed at a time in the current process."""

    def __init__(self) -> None:
        super().__init__(InlineExecutor())

    @property
    def width(self) -> int:
        """One, because a chunk completes as soon as it is submitted."""
        return 1

    def longest(self, chunk: int) -> int:
        """Return 1, so that Ctrl-C does not discard any completed seed."""
        return 1


class InlineExecutor(Executor):
    """An executor that runs each function immediately in the calling thread."""

    def submit(self, fn: Any, /, *args: Any, **kwargs: Any) -> Future[Any]:
        """Call ``fn``. The future captures exceptions, but Ctrl-C propagates."""
        future: Future[Any] = Future()
        try:
            future.set_result(fn(*args, **kwargs))
        except Exception as error:
            future.set_exception(error)
        return future


class Processes(Engine):
    """An engine that uses a pool of local processes, by default one per core."""

    def __init__(self, sweep: Sweep, workers: int | None) -> None:
        from multiprocessing import get_context  # Unavailable in the browser.

        check_importable(sweep)
        self.workers = workers or cores()
        self.context = get_context("spawn")
        self.event = self.context.Event()
        super().__init__(self.pool())

    def pool(self) -> Executor:
        """Create a pool, whose processes start on demand."""
        # Unavailable in the browser.
        from concurrent.futures import ProcessPoolExecutor

        return ProcessPoolExecutor(self.workers, self.context, prepare, (self.event,))

    @property
    def width(self) -> int:
        """One more than the number of processes, so that none of them is idle."""
        return self.workers + 1

    def submit(self, sweep: Sweep, chunk: Sequence[Seed]) -> Findings:
        """Submit a chunk. Ctrl-C is deferred because this may start a process."""
        with ctrl_c_held_back():
            return super().submit(sweep, chunk)

    def renew(self) -> None:
        """Replace the broken pool with a new one."""
        self.executor.shutdown(wait=False, cancel_futures=True)
        self.executor = self.pool()

    def stop(self) -> None:
        """Tell the processes to stop after their current seed."""
        self.event.set()

    def close(self) -> None:
        """Shut the processes down after their current seed."""
        self.stop()
        self.executor.shutdown(cancel_futures=True)


def check_importable(sweep: Sweep) -> None:
    """Raise ValueError if a worker process could not import the sweep's functions."""
    main = sys.modules["__main__"]
    is_file = getattr(main, "__spec__", None) or getattr(main, "__file__", None)
    for function in (sweep.build, *sweep.checks):
        try:
            pickle.dumps(function)
            reachable = getattr(function, "__module__", "") != "__main__" or is_file
        except (pickle.PicklingError, AttributeError, TypeError):
            reachable = False
        if not reachable:
            raise ValueError(
                f"{name_of(function)} can't be imported by other processes: define it "
                "in a module, "
                "or use engine='serial' or 'dask', which accept functions defined in "
                "a notebook"
            )


def cores() -> int:
    """Return the number of cores available to this process."""
    return (
        len(os.sched_getaffinity(0))
        if hasattr(os, "sched_getaffinity")
        else os.cpu_count() or 1
    )


def open_engine(engine: str | Executor, sweep: Sweep, workers: int | None) -> Engine:
    """Create an engine from a name, a Dask scheduler's address or an executor.

    Raises:
        ValueError: If the name is unknown, ``workers`` is less than 1 or would have no
            effect, or worker processes could not import the sweep's functions.
        ModuleNotFoundError: If the engine needs Dask and it is not installed.
        EngineLost: If the Dask scheduler is unreachable or has no workers.
    """
    if workers is not None and workers < 1:
        raise ValueError(
            f"workers is {workers!r}: it must be at least 1, or None for all cores"
        )
    is_fixed = isinstance(engine, Executor) or engine == "serial" or "://" in engine
    if workers is not None and is_fixed:
        raise ValueError(
            f"workers is {workers!r}: only the engines 'processes' and 'dask' start "
            "workers"
        )
    if isinstance(engine, Executor):
        return Engine(engine)
    if engine == "serial":
        return Serial()
    if engine == "processes":
        return Processes(sweep, workers)
    if engine == "dask" or "://" in engine:
        from lessons.check.sweeps.dask_engine import Cluster

        return Cluster(None if engine == "dask" else engine, workers)
    raise ValueError(
        f"engine is {engine!r}: it must be 'serial', 'processes', 'dask', or an "
        "address 'tcp://host:port'"
    )
