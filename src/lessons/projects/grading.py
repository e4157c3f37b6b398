"""Test a stage of a submission in its own process, with limited time and memory."""

from __future__ import annotations

import errno
import json
import multiprocessing
import os
import re
import signal
import sys
from collections.abc import Generator, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import replace
from io import TextIOWrapper
from math import ceil
from multiprocessing.connection import Connection
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Event
from time import monotonic, process_time
from typing import NamedTuple
from urllib.parse import quote

import lessons
from lessons.projects.folder import SOLUTION, Folder, copy_sources
from lessons.projects.progress import QuietRun
from lessons.projects.project import Project, ProjectError, Scenario
from lessons.projects.report import PAGE_STYLE, page, report
from lessons.projects.runner import (
    LIMITS,
    MISSING,
    Failure,
    explained,
    first_failure,
    reached_limit,
    stage_failure,
    stalled_situation,
)
from lessons.viz.html_helpers import escape

PASSED = "passed"
ONLY_PLAYED = "failed only scripts or sequences"
LEFT_OUT = "a link or an unreadable file was left out"
NOT_LOADED = "it raised an exception while loading"
PASSED_BEFORE = "project.json records it as passed"
MAX_FEEDBACK = 10_000  # Characters for one stage.
REAL_TIME_FACTOR = 10
EXIT_SECONDS = 5  # For a process that has closed its pipe.
POLL_SECONDS = 0.1
PROCESS_STATUS = Path("/proc/self/status")


class Limits(NamedTuple):
    """The processor time and, on Linux, the address space that one stage may use."""

    seconds: float = 300
    megabytes: int = 2048

    @property
    def real_seconds(self) -> float:
        """The limit on real time, which is the only one that Windows has."""
        return self.seconds * (1 if sys.platform == "win32" else REAL_TIME_FACTOR)


class Result(NamedTuple):
    """The result of one stage.

    Attributes:
        outcome: ``PASSED``, or a few words on why the stage failed.
        feedback: The report for the student.
        replay: A page that plays the failure, or "".
        review: Why correct work could also have failed in this way, or "".
    """

    outcome: str
    feedback: str = ""
    replay: str = ""
    review: str = ""


def grade_all(
    folders: Sequence[Folder],
    stages: Sequence[int],
    seed: int,
    limits: Limits,
    jobs: int | None = None,
) -> Generator[dict[int, Result], None, None]:
    """Yield each submission's results by stage, in the order of ``folders``.

    Up to ``jobs`` stages run at once, by default one on each available core. Closing
    or interrupting the generator stops them.
    """
    cores = len(os.sched_getaffinity(0)) if sys.platform == "linux" else os.cpu_count()
    pool = ThreadPoolExecutor(jobs or cores or 1)  # Each thread waits for a process.
    stop = Event()
    try:
        pending = [
            {
                number: pool.submit(grade_stage, folder, number, seed, limits, stop)
                for number in stages
            }
            for folder in folders
        ]
        while pending:
            yield {number: job.result() for number, job in pending.pop(0).items()}
    finally:
        stop.set()
        pool.shutdown(cancel_futures=True)


def grade_stage(
    folder: Folder, number: int, seed: int, limits: Limits, stop: Event | None = None
) -> Result:
    """Test one stage. The result mentions neither the seed nor the teacher's paths.

    Args:
        folder: The submission. A copy of its source files is run, and its recorded
            progress earns nothing.
        number: The stage, counted from 1.
        seed: The first secret seed. The seeds that students use are tried before it.
        limits: When to stop the submission.
        stop: Another thread sets this to abandon the stage, and discards the result.
    """
    with TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        copy = Folder(Path(scratch).resolve(), folder.name)
        left_out = "\n".join(copy_sources(folder.path, copy.path))
        result = _in_own_process(copy, number, seed, limits, stop or Event())
    if not left_out:
        return result
    feedback = f"{left_out[:MAX_FEEDBACK]}\n\n{result.feedback}".strip()
    review = ", ".join(filter(None, [LEFT_OUT, result.review]))
    return result._replace(
        feedback=feedback, review="" if result.outcome == PASSED else review
    )


def _in_own_process(
    folder: Folder, number: int, seed: int, limits: Limits, stop: Event
) -> Result:
    """Return the last result that the process sends, and why it ended if too early."""
    context = multiprocessing.get_context("spawn")
    receiver, sender = context.Pipe(duplex=False)
    arguments = (folder, number, seed, limits, sender)
    process = context.Process(target=_report, args=arguments)
    process.start()
    sender.close()
    deadline = monotonic() + limits.real_seconds
    result = None
    try:
        while monotonic() < deadline and not stop.is_set():
            if not receiver.poll(POLL_SECONDS):
                continue
            message = receiver.recv_bytes()
            if result and not message:
                return result
            result = Result(*map(str, json.loads(message)))
        outcome, reason = "timed out", f"real-time limit of {limits.real_seconds:g} s"
    except (EOFError, OSError, TypeError, ValueError):  # Or it has sent nonsense.
        process.join(EXIT_SECONDS)
        outcome, reason = _ending(process.exitcode, limits)
    finally:
        if sys.platform != "win32" and process.pid:
            with suppress(OSError):  # Also stop any processes that it has started.
                os.killpg(process.pid, signal.SIGKILL)
        process.kill()
        process.join()
        receiver.close()
    result = result or Result(outcome)
    feedback = f"{result.feedback}\n\nThe checks did not finish: {reason}.".strip()
    return result._replace(feedback=feedback, review=reason)


def _ending(exit_code: int | None, limits: Limits) -> tuple[str, str]:
    """Return the outcome of a process that has ended early, and the reason."""
    if sys.platform != "win32" and exit_code == -signal.SIGXCPU:
        return "timed out", f"processor time limit of {limits.seconds:g} s"
    if exit_code == errno.ENOMEM:
        return "exited", LIMITS[MemoryError]
    if exit_code and exit_code < 0:
        return "exited", f"killed by signal {-exit_code}, perhaps for lack of memory"
    return "exited", "its process exited"


def _report(
    folder: Folder, number: int, seed: int, limits: Limits, sender: Connection
) -> None:
    """Send each of a stage's results, and then an empty message."""
    _isolate(limits, folder.path)
    roots = (folder.path, Path(lessons.__file__).parents[1], sys.base_prefix)
    try:
        for outcome, feedback, replay, review in _results(folder, number, seed):
            for private in roots:
                feedback = feedback.replace(f"{private}{os.sep}", "")
                replay = replay.replace(escape(f"{private}{os.sep}"), "")
            if outcome != PASSED and _was_short_of_memory(limits):
                review = LIMITS[MemoryError]
            fields = [outcome, feedback[:MAX_FEEDBACK], replay, review]
            sender.send_bytes(json.dumps(fields).encode())
    except MemoryError:
        os._exit(errno.ENOMEM)
    sender.send_bytes(b"")


def _isolate(limits: Limits, copy: Path) -> None:
    """Keep this process's output, files, children and limits from affecting others."""
    # The inherited streams may need a Windows console, or have a narrow encoding.
    sys.stdout = sys.__stdout__ = _silenced(1)  # type: ignore[misc]
    sys.stderr = sys.__stderr__ = _silenced(2)  # type: ignore[misc]
    _forget_modules(Path.cwd().resolve())
    os.chdir(copy)
    if sys.platform != "win32":
        import resource

        os.setsid()
        # The soft limit on time sends SIGXCPU, which would otherwise dump core.
        seconds = ceil(process_time() + limits.seconds)
        wanted = {resource.RLIMIT_CPU: seconds, resource.RLIMIT_CORE: 0}
        if sys.platform == "linux":
            wanted[resource.RLIMIT_AS] = limits.megabytes * 2**20
        for kind, soft in wanted.items():
            with suppress(ValueError):  # The administrator's limit is lower.
                resource.setrlimit(kind, (soft, soft + 1))


def _silenced(descriptor: int) -> TextIOWrapper:
    """Discard a descriptor's output, and return a stream to it that takes any text."""
    os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
    return open(descriptor, "w", encoding="utf-8", errors="replace", closefd=False)


def _forget_modules(folder: Path) -> None:
    """Keep the modules in the teacher's folder from replacing the student's."""
    names = set()
    for name, module in list(sys.modules.items()):
        if "." not in name and name not in ("__main__", lessons.__name__):
            places = getattr(module, "__path__", [getattr(module, "__file__", None)])
            if any(each and Path(each).parent.resolve() == folder for each in places):
                names.add(name)
    for name in list(sys.modules):
        if name.partition(".")[0] in names:
            del sys.modules[name]
    sys.path[:] = [each for each in sys.path if Path(each).resolve() != folder]


def _was_short_of_memory(limits: Limits) -> bool:
    """Return whether this process has come near its limit, by using half of it.

    The solution may then have caught a MemoryError, and failed in some other way.
    """
    with suppress(OSError):  # Only Linux has this file, and the limit.
        if peak := re.search(rb"VmPeak:\s*(\d+) kB", PROCESS_STATUS.read_bytes()):
            return int(peak[1]) > limits.megabytes * 1024 / 2
    return False


def _is_recorded(folder: Folder, number: int) -> bool:
    """Return whether a submission claims to have passed a stage's public checks."""
    try:
        record = Folder.open(folder.path)
    except ProjectError:
        return False
    return record.name == folder.name and record.passed >= number


def _results(folder: Folder, number: int, seed: int) -> Iterator[Result]:
    """Yield a stage's result, and then better ones, which a limit may cut short."""
    # The student's machine may differ from this one in ways that we cannot list.
    doubt = PASSED_BEFORE if _is_recorded(folder, number) else ""
    try:
        solution = folder.load_solution()
    except ProjectError as error:
        review = reached_limit(error) if (folder.path / SOLUTION).exists() else MISSING
        if not review and isinstance(error.__cause__, Exception):
            review = NOT_LOADED  # It may have been written for a newer Python.
        yield Result("not loaded", str(error), review=review or doubt)
        return
    project = folder.project
    public = range(project.stages[number - 1].seeds)
    seeds = dict.fromkeys([*public, *range(seed, seed + len(public))])
    failure = stage_failure(project, number, solution, seeds)
    if failure is None:
        yield Result(PASSED)
        return
    is_secret = failure.case is not None and failure.case.seed not in public
    if is_secret:
        doubt = ""  # The public checks have passed here too.
    result = Result(f"failed: {failure.name}", review=failure.limit or doubt)
    shown = _hidden(failure) if is_secret else failure
    yield result._replace(feedback=report(shown, number, is_secret))
    shown = explained(project, failure, solution)
    shown = _hidden(shown) if is_secret else shown
    replay = page(shown, project, number, is_secret) or ""
    result = result._replace(feedback=report(shown, number, is_secret), replay=replay)
    yield result
    is_played = not isinstance(failure.source, QuietRun | Scenario)
    if project.plays_peers and is_played and not failure.limit:
        stage = project.stages[number - 1]
        other = stalled_situation(project, stage, solution)
        other = other or first_failure(stage, solution, seeds)
        review = other.limit if other else ONLY_PLAYED
        yield result._replace(review=review or doubt)


def _hidden(failure: Failure) -> Failure:
    """Remove the seed that the simulator adds to the traceback of an exception."""
    traceback = re.sub(r"seed \d+", "a hidden seed", failure.traceback)
    return replace(failure, traceback=traceback)


def feedback_pages(
    project: Project,
    student: str,
    results: Mapping[int, Result],
    points: Mapping[int, int],
) -> dict[str, str]:
    """Return a student's page of results and its linked replays, by file name."""
    title = escape(f"{project.title}: feedback for {student}")
    pages = {}
    sections = []
    for number, result in results.items():
        sections.append(
            f"<h2>{escape(project.heading(number))}</h2>"
            f"<p>Points: {points[number]} ({escape(result.outcome)})</p>"
            f"<pre>{escape(result.feedback)}</pre>"
        )
        if result.replay:
            name = f"{student}.stage-{number}.html"
            pages[name] = result.replay
            link = f'<a href="{quote(name)}">Replay the failure of stage {number}</a>'
            sections.append(f"<p>{link}</p>")
    pages[f"{student}.html"] = (
        '<!doctype html>\n<html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width, initial-scale=1">'
        f"<title>{title}</title><style>{PAGE_STYLE}</style><main><h1>{title}</h1>"
        f"<p>Total: {sum(points.values())}</p>{''.join(sections)}</main></html>\n"
    )
    return pages
