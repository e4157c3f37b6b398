"""The command that injects faults into a cluster of real processes."""

import asyncio
import json
from pathlib import Path
from shutil import rmtree
from tempfile import mkdtemp
from typing import Annotated

from typer import Argument, Option

from lessons.chaos.experiment import ChaosExperiment, Outcome, plan
from lessons.chaos.soak import find as find_soak
from lessons.chaos.soak import soak_chapters
from lessons.check.check_result import reports
from lessons.cli.cluster import Record
from lessons.cli.console import Exit, echo, usage_errors
from lessons.cli.supervisor import SETUP_ERRORS
from lessons.net import ClusterDirectory
from lessons.net.clusters import find as find_cluster
from lessons.sim import Action

MAX_VIOLATIONS_SHOWN = 10


def chaos(
    chapter: Annotated[
        str, Argument(help=f"A chapter with a soak test: {soak_chapters()}.")
    ],
    seconds: Annotated[float, Option(help="How long to inject faults.")] = 20.0,
    nodes: Annotated[int, Option(help="The number of servers.")] = 5,
    clients: Annotated[int, Option(min=1, help="The number of clients.")] = 8,
    seed: Annotated[int, Option(help="The seed that chooses the faults.")] = 0,
    actions: Annotated[
        Path | None, Option(help="A JSON file of faults that replace the seed's.")
    ] = None,
    at: Annotated[
        Path | None, Option(help="A new directory in which to keep disks and logs.")
    ] = None,
    record: Record = False,
) -> Exit:
    """Kill, pause and partition a real cluster, and check it."""
    with usage_errors(*SETUP_ERRORS):
        soak = find_soak(chapter)
        servers = find_cluster(chapter).servers(nodes)
        faults = _read_actions(actions) if actions else plan(seed, servers, seconds)
        path = at or Path(mkdtemp(prefix="chaos-")) / "cluster"
        experiment = ChaosExperiment(
            ClusterDirectory.make(path, chapter, servers),
            soak.clients(servers, clients),
            seed=seed,
            record=record,
        )
        outcome = asyncio.run(experiment.run(faults, soak.finish))
    violations = [
        found if isinstance(found, str) else f"not checked: {found.reason}"
        for check in soak.final_checks
        for found in reports(check, check(outcome))
    ]
    code = _report(outcome, violations)
    if code is Exit.OK:
        names = (getattr(check, "__name__", "unnamed") for check in soak.final_checks)
        echo(f"All checks passed: {', '.join(names)}.")
    if violations:
        echo(f"The servers' logs are in {path / 'logs'}")
    elif at is None:
        rmtree(path.parent)
    return code


def _read_actions(path: Path) -> list[Action]:
    items = json.loads(path.read_text(encoding="utf8"))
    return [Action.from_json(item) for item in items]


def _report(outcome: Outcome, violations: list[str]) -> Exit:
    succeeded = sum(operation.outcome == "ok" for operation in outcome.history)
    echo(
        f"{len(outcome.actions)} faults and repairs, {len(outcome.history):,} "
        f"operations, {succeeded:,} of them acknowledged."
    )
    if outcome.recovered is None:
        echo("Some clients were not served again after the last repair.")
    else:
        echo(f"All clients were served again after {outcome.recovered:.2f} s.")
    for violation in violations[:MAX_VIOLATIONS_SHOWN]:
        echo(f"VIOLATION: {violation}")
    if len(violations) > MAX_VIOLATIONS_SHOWN:
        echo(f"and {len(violations) - MAX_VIOLATIONS_SHOWN:,} more")
    if violations:
        return Exit.FAILED
    if not succeeded:
        echo("Nothing was checked, because no operation was acknowledged.")
        return Exit.NOTHING_CHECKED
    return Exit.OK
