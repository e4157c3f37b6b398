"""Start nbval's kernels with settings that suit a test run."""

import gc
import runpy
import sys
from tempfile import TemporaryFile
from typing import Any

# Imports and simulations allocate millions of long-lived objects, which the garbage
# collector would rescan too often at its default threshold.
GC_THRESHOLD = 50_000


def use_for_nbval() -> None:
    """Give nbval's kernels reserved ports, and say why one of them fails to start.

    With ``--nbval-current-env``, they also start through this file.
    """
    import nbval.kernel
    import pytest

    from tools.notebooks.kernels import reserved_ports

    class SpecManager(nbval.kernel.NbvalKernelspecManager):
        def get_kernel_spec(self, kernel_name: str) -> Any:
            spec = super().get_kernel_spec(kernel_name)
            if kernel_name == nbval.kernel.CURRENT_ENV_KERNEL_NAME:
                spec.argv = [sys.executable, "-P", __file__, "-f", "{connection_file}"]
                spec.argv.append("--HistoryManager.enabled=False")
            return spec

    manager = nbval.kernel.KernelManager
    nbval.kernel.KernelManager = lambda kernel_name, **_: manager(
        kernel_name=kernel_name,
        kernel_spec_manager=SpecManager(),
        config=reserved_ports(),
    )
    start = nbval.kernel.start_new_kernel

    def start_or_explain(*, stderr: Any, **options: Any) -> Any:
        stderr.close()  # nbval has opened the null device.
        with TemporaryFile("w+", encoding="utf8", errors="replace") as errors:
            try:
                return start(stderr=errors, **options)
            except RuntimeError as error:
                errors.seek(0)
                reason = f"{error}. Its error output:\n{errors.read()}"
        pytest.fail(reason, pytrace=False)  # Every cell repeats it, so keep it short.

    nbval.kernel.start_new_kernel = start_or_explain


if __name__ == "__main__":
    gc.set_threshold(GC_THRESHOLD)
    # The debugger is optional, and importing it takes a quarter of the startup time.
    sys.modules["debugpy"] = None
    runpy.run_module("ipykernel_launcher", run_name="__main__")
