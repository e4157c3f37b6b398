"""Run a sweep on an existing or a temporary local Dask cluster."""

from __future__ import annotations

from importlib import import_module
from typing import Any

from lessons.check.sweeps.engines import Engine, EngineLost, cores
from lessons.check.sweeps.worker import ctrl_c_held_back
from lessons.resources import install_advice

CONNECT_TIMEOUT = 10  # Seconds to wait for the scheduler, and for its first worker.


class Cluster(Engine):
    """An engine that runs seeds on a Dask cluster.

    Args:
        address: The scheduler's address, or None to start a local cluster for the
            duration of the sweep.
        workers: The size of a local cluster. The default is one worker per core.

    Raises:
        ModuleNotFoundError: If Dask is not installed.
        EngineLost: If the scheduler is unreachable or has no workers.
    """

    def __init__(self, address: str | None, workers: int | None) -> None:
        distributed = load()
        self.address = address or "dask"
        self.client = (
            connect(distributed, address)
            if address
            else start_local_cluster(distributed, workers or cores())
        )
        self.deaths = (distributed.scheduler.KilledWorker,)
        super().__init__(self.client.get_executor())

    @property
    def width(self) -> int:
        """Two chunks per thread. It is recomputed because the cluster may grow."""
        threads: int = sum(self.client.nthreads().values())
        return 2 * max(1, threads)

    def renew(self) -> None:
        """Do nothing, because Dask restarts workers itself."""

    def close(self) -> None:
        """Disconnect, and shut the cluster down if this engine started it."""
        self.client.close()
        if self.client.cluster is not None:
            self.client.cluster.close()


def load() -> Any:
    """Import ``distributed``, with installation advice if it is missing."""
    try:
        import_module("cryptography")  # For the certificate of a local cluster.
        import_module("distributed.scheduler")
        return import_module("distributed")
    except ModuleNotFoundError as error:
        advice = install_advice("'.[sweeps]'", "sweeps")
        raise ModuleNotFoundError(
            f"engine 'dask' needs Dask: {advice} ({error})"
        ) from error


def connect(distributed: Any, address: str) -> Any:
    """Connect to the scheduler at ``address`` and wait for a worker."""
    try:
        client = distributed.Client(
            address, timeout=CONNECT_TIMEOUT, set_as_default=False
        )
    except (OSError, ValueError) as error:
        raise EngineLost(
            f"engine is {address!r}: no Dask scheduler answers there ({error})"
        ) from error
    return wait_for_worker(client, address)


def wait_for_worker(client: Any, address: str) -> Any:
    """Return ``client`` once its cluster has at least one worker."""
    try:
        client.wait_for_workers(1, timeout=CONNECT_TIMEOUT)
    except TimeoutError as error:
        client.close()
        raise EngineLost(
            f"engine is {address!r}: its scheduler has no worker"
        ) from error
    return client


def start_local_cluster(distributed: Any, workers: int) -> Any:
    """Start a cluster on the loopback interface and return its client."""
    settings: dict[str, Any] = {"distributed.scheduler.allowed-failures": 0}
    with ctrl_c_held_back(), import_module("dask").config.set(settings):
        cluster = distributed.LocalCluster(
            n_workers=workers,
            threads_per_worker=1,
            host="127.0.0.1",
            dashboard_address=None,
            security=True,  # Otherwise any user of this machine could run code as us.
        )
    return distributed.Client(cluster, set_as_default=False)
