"""Run notebooks concurrently in fresh kernels, and store the normalised results."""

import json
import re
from collections import defaultdict
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from time import perf_counter

import nbformat
from nbclient import NotebookClient
from nbclient.exceptions import CellExecutionError

from tools.notebooks.files import (
    ROOT,
    Cell,
    Notebook,
    is_compared,
    missing_dependency,
    read,
    source_of,
    write,
)
from tools.notebooks.kernels import reserved_ports
from tools.notebooks.links import expand
from tools.notebooks.listings import minimal_of, refresh, selector_of
from tools.notebooks.normal import normalise

TIMEOUT = 300  # Seconds that one cell may take.


def run_all(paths: Sequence[Path], workers: int = 2) -> int:
    """Run notebooks, `workers` at a time, and return how many failed."""
    with ThreadPoolExecutor(workers) as pool:
        return sum(not good for good in pool.map(run_and_report, paths))


def run_and_report(path: Path, draft: Notebook | None = None) -> bool:
    """Call `run` and print the result. Return whether the notebook ran."""
    start = perf_counter()
    name = path.relative_to(ROOT)
    try:
        changed = run(path, draft)
    except (CellExecutionError, LookupError, ValueError) as error:
        message = re.sub(r"\x1b\[[0-9;]*m", "", str(error))  # Remove terminal colours.
        print(f"{name}: failed; the file is unchanged\n{message}", flush=True)
        return False
    result = "changed" if changed else "unchanged"
    print(f"{name}: {result}, {perf_counter() - start:.1f} s", flush=True)
    return True


def run(path: Path, draft: Notebook | None = None) -> bool:
    """Update a notebook's links and listings, run it, and store it with its outputs.

    Args:
        path: The notebook's file. It is left unchanged if anything fails.
        draft: The notebook to run, if it is not the one in the file.

    Returns:
        Whether the file changed.

    Raises:
        CellExecutionError: A cell failed.
        LookupError: A role or a listing refers to something that does not exist.
    """
    new = normalise(execute(prepared(draft or read(path), path), path.parent))
    if path.is_file():
        keep_uncompared(read(path), new)
    return write(path, new)


def prepared(notebook: Notebook, path: Path) -> Notebook:
    """Return a notebook with current links and listings, and the IDs in its file."""
    cells = [
        cell | {"source": expand(source_of(cell))}
        if cell["cell_type"] == "markdown"
        else cell
        for cell in notebook["cells"]
    ]
    if minimal := minimal_of(path):
        cells = refresh(cells, path.stem, minimal)
    elif any(map(selector_of, cells)):
        raise LookupError(f"{path.stem} has listings, but no minimal module")
    if path.is_file():
        _keep_ids(read(path)["cells"], cells)
    return normalise(notebook | {"cells": cells})


def _keep_ids(old: list[Cell], new: list[Cell]) -> None:
    """Give each cell without an ID that of an old cell with the same source."""
    ids = defaultdict(list)
    for cell in old:
        if "id" in cell:
            ids[source_of(cell)].append(cell["id"])
    for cell in new:
        if unused := ids[source_of(cell)]:
            cell.setdefault("id", unused.pop(0))


def execute(notebook: Notebook, folder: Path) -> Notebook:
    """Return a copy of the notebook with the outputs of a run in a fresh kernel."""
    work = nbformat.reads(json.dumps(notebook), as_version=4)  # type: ignore[no-untyped-call]
    client = NotebookClient(
        work,
        config=reserved_ports(),
        timeout=TIMEOUT,
        # Else an output that a busy machine sends 4 s late is dropped without an error.
        iopub_timeout=TIMEOUT,
        raise_on_iopub_timeout=True,
        kernel_name="python3",
        record_timing=False,
        store_widget_state=False,
        # ipykernel warns on every start that its loopback sockets are not encrypted.
        extra_arguments=["--log-level=ERROR"],
        resources={"metadata": {"path": str(folder)}},
    )
    client.execute()
    done: Notebook = work
    return done


def keep_uncompared(old: Notebook, new: Notebook) -> None:
    """Keep the stored outputs of unchanged cells that vary or lack a library."""
    by_id = {cell["id"]: cell for cell in new["cells"]}
    for cell in old["cells"]:
        again = by_id.get(cell.get("id"))
        if not (again and cell.get("outputs") and source_of(cell) == source_of(again)):
            continue
        if missing := missing_dependency(again["outputs"]):
            print(f"A cell keeps its stored output. {missing}", flush=True)
        if missing or not is_compared(cell):
            again["outputs"] = cell["outputs"]
            for output in again["outputs"]:
                if "execution_count" in output:  # The cell may have moved.
                    output["execution_count"] = again["execution_count"]
