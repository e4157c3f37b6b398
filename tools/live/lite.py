"""Build JupyterLite, sharing Pyodide and the wheels with the book's pages."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from tools import sources
from tools.live import core

NOTEBOOKS = Path(__file__).resolve().parents[2] / "notebooks"
SETTINGS = NOTEBOOKS.parent / "book/_ext/jupyterlab/settings/overrides.json"
INSTALLED = Path(sys.prefix, "share", "jupyter", "labextensions")
#: JupyterLite gets only these, whatever else the environment has.
EXTENSIONS = (
    NOTEBOOKS.parent / "src/lessons/viz/jupyterlab/lessons-book",
    INSTALLED / "@jupyter-widgets/jupyterlab-manager",
    INSTALLED / "@jupyterlite/pyodide-kernel-extension",
    INSTALLED / "anywidget",
)
FOLDER = "lite"
KERNEL = "@jupyterlite/pyodide-kernel-extension:kernel"
# Loaded when a kernel starts, so that it does not request them from a package registry.
PRELOADED = (
    "micropip",
    "piplite",
    "ipykernel",
    "comm",
    "pyodide-kernel",
    "jedi",
    "ipython",
    "lessons",
    "networkx",
    "anywidget",
    "markdown-it-py",
    "tzdata",
)
OPTIONS = (
    "--no-unused-shared-packages",
    "--no-sourcemaps",
    "--no-libarchive",
    "--apps",
    "notebooks",
    "--apps",
    "tree",
    "--apps",
    "edit",  # The file browser opens text files in it.
)


def build(target: Path, built: core.Built) -> None:
    """Build JupyterLite in ``target``, using the distribution in the site's ``live/``.

    Raises RuntimeError with JupyterLite's output if the build fails.
    """
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        (work / "jupyter-lite.json").write_text(json.dumps(settings(built)))
        copy_notebooks(work)
        command = [sys.executable, "-m", "jupyterlite_core", "build", *OPTIONS]
        command += ["--contents", "files", "--output-dir", str(target)]
        choose_extensions(work)
        shutil.copy(SETTINGS, work)
        done = subprocess.run(
            command,
            cwd=work,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
    if done.returncode:
        raise RuntimeError(f"JupyterLite could not be built:\n{done.stdout[-3000:]}")


def choose_extensions(work: Path) -> None:
    """Make a build in ``work`` use ``EXTENSIONS``, and not all that are installed."""
    config = {
        "LiteBuildConfig": {
            "ignore_sys_prefix": ["federated_extensions"],
            "federated_extensions": [str(each) for each in EXTENSIONS],
        }
    }
    (work / "jupyter_lite_config.json").write_text(json.dumps(config))


def copy_notebooks(target: Path) -> None:
    """Copy the book's notebooks to ``target/files``."""
    for path in sources.notebooks():
        copy = target / "files" / path.relative_to(NOTEBOOKS)
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(path, copy)


def settings(built: core.Built) -> dict[str, Any]:
    """Return the settings that tell the kernel where to find Pyodide.

    Pyodide's URL is relative to lite/notebooks/, but the lock file's is relative to
    lite/.
    """
    live = built.described()["folder"]
    kernel = {
        "pyodideUrl": f"../../{live}{core.FOLDER}/pyodide.js",
        "disablePyPIFallback": True,
        "loadPyodideOptions": {
            "lockFileURL": f"../{live}{built.lock_of_notebooks}",
            "packages": PRELOADED,
        },
    }
    return {
        "jupyter-lite-schema-version": 0,
        "jupyter-config-data": {
            "litePluginSettings": {KERNEL: kernel},
            "lessonsFrontEnd": "lite",  # For the book's extension.
            "exposeAppInBrowser": True,  # For the browser tests.
        },
    }
