"""The memory and processor time that ``lessons serve user_service`` needs to start."""

from __future__ import annotations

import os
import re
import time
from contextlib import closing, suppress
from http.client import HTTPConnection
from pathlib import Path

from benchmarks.report import Report, Row, rounded
from benchmarks.services.harness import served
from lessons.ports import LOOPBACK
from lessons.real import Missing

PROC = Path("/proc")
TIMEOUT = 300.0  # Seconds.
METHODS = {"one interpreter each (--no-fork)": ("--no-fork",), "forked": ()}


def descendants(ancestor: int) -> dict[int, float]:
    """Return the seconds of processor time of each descendant of a process."""
    found = {}
    for path in PROC.glob("[0-9]*/stat"):
        with suppress(OSError):  # An unrelated process may have exited.
            fields = path.read_text().rpartition(")")[2].split()  # See proc(5).
            if int(fields[1]) == ancestor:
                pid = int(path.parent.name)
                user, system = map(int, fields[11:13])
                found[pid] = (user + system) / os.sysconf("SC_CLK_TCK")
                found |= descendants(pid)
    return found


def megabytes(pid: int) -> float:
    """Return a process's memory, with each shared page divided among its users."""
    summary = (PROC / str(pid) / "smaps_rollup").read_text()
    (kibibytes,) = re.findall(r"^Pss: +(\d+)", summary, re.MULTILINE)
    return int(kibibytes) * 1024 / 1e6


def wait_for_success(port: int, path: str) -> None:
    """Repeat an HTTP request until it succeeds."""
    deadline = time.monotonic() + TIMEOUT
    while time.monotonic() < deadline:
        with closing(HTTPConnection(LOOPBACK, port, TIMEOUT)) as connection:
            connection.request("GET", path)
            if connection.getresponse().status == 200:
                return
        time.sleep(0.25)
    raise TimeoutError(f"GET {path} did not succeed within {TIMEOUT:g} s")


def start(chapter: str, path: str, *options: str) -> Row:
    """Serve a chapter, and measure its processes after the first successful request."""
    unrelated = descendants(os.getpid()).keys()
    with served(chapter, *options, timeout=TIMEOUT) as port:
        wait_for_success(port, path)
        seconds = descendants(os.getpid())
        ours = seconds.keys() - unrelated
        return {
            "processor time (s)": rounded(sum(seconds[pid] for pid in ours)),
            "memory (MB)": rounded(sum(map(megabytes, ours))),
        }


def measure(
    repetitions: int, long: bool, chapter: str = "user_service", path: str = "/users"
) -> Report:
    if not (PROC / "self" / "smaps_rollup").exists():
        raise Missing("This benchmark needs Linux's /proc.")
    costs = {name: start(chapter, path, *options) for name, options in METHODS.items()}
    separate, forked = costs.values()
    time = "processor time (s)"
    saving = rounded(float(separate[time]) / float(forked[time]))
    return Report(
        name="start_up",
        title="starting the user service",
        workload=(
            "All processes together, up to the first successful request. A page of "
            "memory that several processes share is counted once."
        ),
        unit="seconds of processor time, and megabytes",
        rows=[{"servers": name, **cost} for name, cost in costs.items()],
        ratios={"one interpreter each": saving},
        conclusion="Forked servers share the modules that their parent has imported.",
        repetitions=1,
    )
