"""Test mutants in separate processes, and record each result as soon as it is known."""

from __future__ import annotations

import json
import multiprocessing
import signal
from collections.abc import Iterable
from hashlib import sha256
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any

from tools.mutation.mutant import Mutant

TIME_LIMIT = "the time limit"


def results(mutants: Iterable[Mutant], record: Path) -> dict[str, str | None]:
    """Return the check that catches each mutant, or None if the mutant survives.

    Args:
        mutants: The mutants of one chapter.
        record: The file of earlier results, to which the new ones are added.
    """
    known = load_record(record)
    found = {}
    for mutant in mutants:
        version = sha256(mutant.version.encode()).hexdigest()
        if known.get(mutant.name, {}).get("version") != version:
            known[mutant.name] = {"version": version, "caught_by": in_child(mutant)}
            save_record(record, known)
        found[mutant.name] = known[mutant.name]["caught_by"]
    return found


def load_record(record: Path) -> dict[str, Any]:
    """Return the results in a file, which need not exist."""
    return json.loads(record.read_text("utf-8")) if record.exists() else {}


def save_record(record: Path, known: dict[str, Any]) -> None:
    """Replace a file of results atomically."""
    record.parent.mkdir(parents=True, exist_ok=True)
    temporary = record.with_suffix(".tmp")
    temporary.write_text(json.dumps(known, indent=1), "utf-8")
    temporary.replace(record)


def in_child(mutant: Mutant) -> str | None:
    """Test a mutant in a new process, and return the result or ``TIME_LIMIT``."""
    context = multiprocessing.get_context("fork")
    receiver, sender = context.Pipe(duplex=False)
    with receiver, sender:
        process = context.Process(target=_test_in_child, args=(mutant, sender))
        process.start()
        process.join()
        if process.exitcode == -signal.SIGPROF:
            return TIME_LIMIT
        if process.exitcode:
            raise RuntimeError(f"the mutant {mutant.name!r} could not be tested")
        caught_by: str | None = receiver.recv()
        return caught_by


def _test_in_child(mutant: Mutant, sender: Connection) -> None:
    signal.setitimer(signal.ITIMER_PROF, mutant.seconds)  # SIGPROF ends the process.
    sender.send(mutant.test())
