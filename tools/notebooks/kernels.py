"""Reserve the ports of the kernels that the tests and tools start."""

from jupyter_client.connect import port_names
from traitlets.config import Config

from lessons.ports import free_ports


def reserved_ports() -> Config:
    """Return a Jupyter configuration with reserved ports, for one kernel at a time.

    Jupyter itself picks ephemeral ports and closes them again. If another process is
    given one before the kernel has started, the kernel dies.
    """
    ports = dict(zip(port_names, free_ports(len(port_names)), strict=True))
    # With its cache of ports, the manager would replace ours.
    return Config({"KernelManager": {"cache_ports": False, **ports}})
