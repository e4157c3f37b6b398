"""The ``sweep`` and ``replay`` commands: exit codes and output."""

from __future__ import annotations

import os
import re
import shlex
import signal
import subprocess
import sys
from contextlib import ExitStack
from functools import partial

import pytest

from lessons.check.sweeps.registry import UnknownWorld, find, find_one
from lessons.cli import main
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT, SRC

BALL = "tests.check.sweep_worlds:ball"
ENVIRONMENT = {**os.environ, "PYTHONPATH": os.pathsep.join([str(SRC), str(ROOT)])}


def sweep(*arguments: str) -> int:
    return main(["sweep", *arguments, "--engine", "serial", "--no-progress"])


# Exit codes


def test_sweep_exits_with_0_when_every_seed_passes(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert sweep("foundations/simulation:counter", "--seeds", "5") == 0
    said = capsys.readouterr()
    assert re.fullmatch(
        r"foundations/simulation:counter: 5 seeds: no failures\. \([\d.e+]+ seeds per "
        r"second\)\n",
        said.out,
    )
    assert said.err == ""


def test_sweep_exits_with_1_and_shrinks_the_first_failure(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert sweep(BALL, "--seeds", "100", "--until", "2") == 1
    lines = capsys.readouterr().out.splitlines()
    assert re.match(
        r"100 seeds: \d+ failed, first at seed 4: Fair is broken: ", lines[0]
    )
    assert lines[1].startswith("  seed 4: Fair is broken: ")
    assert lines[-2].startswith("Shrunk, seed 4: Fair is broken: ")
    assert lines[-1].startswith(f"lessons replay {BALL} 4 --until ")


def test_no_shrink_reports_the_failure_unshrunk(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert (
        sweep(BALL, "--from", "4", "--seeds", "1", "--until", "2", "--no-shrink") == 1
    )
    lines = capsys.readouterr().out.splitlines()
    assert len(lines) == 3 and lines[-1] == f"lessons replay {BALL} 4 --until 2.0"


def test_a_long_list_of_failures_is_truncated(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert (
        sweep(
            "tests.check.sweep_worlds:raises",
            "--seeds",
            "200",
            "--until",
            "1",
            "--no-shrink",
        )
        == 1
    )
    assert re.search(r"\n  and \d+ more\n", capsys.readouterr().out)


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (
            ["agreement/rafts"],
            "agreement/rafts declares no sweeps: the chapters that do are ",
        ),
        ([], "Name one scenario, or use --all."),
        (
            ["agreement/raft:nine"],
            "agreement/raft has no sweep 'nine': choose from three, five, seven",
        ),
        (
            ["no.module:name"],
            (
                "no.module:name must be a chapter, such as agreement/raft, or a name "
                "in a module"
            ),
        ),
        (
            ["tests.check.sweep_worlds:nothing"],
            "tests.check.sweep_worlds:nothing must be a chapter",
        ),
    ],
)
def test_sweep_exits_with_2_for_an_unknown_scenario(
    capsys: pytest.CaptureFixture[str], arguments: list[str], said: str
) -> None:
    assert sweep(*arguments) == 2
    assert capsys.readouterr().err.startswith(said)


def test_sweep_exits_with_2_for_an_unknown_engine(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["sweep", BALL, "--engine", "ray"]) == 2
    assert capsys.readouterr().err.startswith(
        "engine is 'ray': it must be 'serial', 'processes', 'dask', or an"
    )


@pytest.mark.parametrize(
    "option",
    [["--seeds", "0"], ["--seeds", "x"], ["--from", "-1"], ["--chunk", "0"], ["--bad"]],
)
def test_sweep_exits_with_2_for_invalid_options(option: list[str]) -> None:
    assert main(["sweep", BALL, *option]) == 2


def test_an_interrupted_sweep_exits_with_130_and_prints_partial_results(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert (
        sweep("tests.check.sweep_worlds:interrupts", "--seeds", "20", "--until", "2")
        == 130
    )
    said = capsys.readouterr().out
    assert said.startswith("5 seeds: 1 failed, first at seed 4: Fair is broken")
    assert "Stopped with 15 seeds left: interrupted." in said
    assert said.splitlines()[-1].startswith(
        "lessons replay tests.check.sweep_worlds:interrupts 4"
    )


@pytest.mark.parametrize("engine", ["serial", "processes"])
def test_sweep_exits_with_130_on_ctrl_c(engine: str) -> None:
    options = [
        "--seeds",
        "1000000",
        "--until",
        "2",
        "--progress",
        "--no-shrink",
        "--engine",
        engine,
    ]
    with (
        subprocess.Popen(
            [sys.executable, "-m", "lessons", "sweep", BALL, *options],
            cwd=ROOT,
            env=ENVIRONMENT,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=True,
            preexec_fn=partial(
                signal.signal, signal.SIGINT, signal.SIG_DFL
            ),  # background jobs ignore SIGINT
        ) as process,
        ExitStack() as stack,
    ):
        stack.callback(process.kill)
        assert process.stderr is not None
        drawn = b""
        while not re.search(rb" [1-9]\d*/1000000 ", drawn):
            drawn += os.read(process.stderr.fileno(), 4096) or pytest.fail(
                drawn.decode()
            )
        os.killpg(
            process.pid, signal.SIGINT
        )  # as a terminal does, signal the whole process group
        out, err = process.communicate(timeout=60)
    assert process.returncode == 130 and b"left: interrupted." in out
    if engine == "serial":  # a worker that is still starting prints its own traceback
        assert b"Traceback" not in err


def test_the_list_option_prints_the_chapters_that_declare_sweeps(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert sweep("--list") == 0
    assert {"agreement/raft", "foundations/simulation"} <= set(
        capsys.readouterr().out.split()
    )


# Finding scenarios by name


def test_a_scenario_is_found_by_chapter_and_name() -> None:
    listing = ("minimal", "minimal_rivals", "minimal_syncs", "minimal_small")
    assert [world.name for world in find("agreement/raft")] == [
        f"agreement/raft:{n}" for n in ("three", "five", "seven", *listing, "changes")
    ]
    assert find_one("agreement/raft:five").parameters == {"size": 5}
    assert find_one(BALL).build.__name__ == "ball"
    with pytest.raises(
        UnknownWorld,
        match="agreement/raft declares several sweeps: choose agreement/raft:three or ",
    ):
        find_one("agreement/raft")


def test_a_chapters_only_sweep_needs_no_name(monkeypatch: pytest.MonkeyPatch) -> None:
    only = {"counter": find_one("foundations/simulation:counter")}
    monkeypatch.setattr("lessons.check.sweeps.registry.offers", lambda _: only)
    assert find_one("foundations/simulation").name == "foundations/simulation:counter"


def test_a_name_that_is_not_a_scenario_is_a_usage_error(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert sweep("math:pi") == 2
    assert "math:pi must be a chapter" in capsys.readouterr().err


# replay


def test_the_printed_replay_command_reproduces_the_failure(
    capsys: pytest.CaptureFixture[str],
) -> None:
    sweep(BALL, "--seeds", "10", "--until", "2")
    *_, told, line = capsys.readouterr().out.splitlines()
    done = subprocess.run(
        [sys.executable, "-m", *shlex.split(line)],
        cwd=ROOT,
        env=ENVIRONMENT,
        capture_output=True,
        text=True,
        check=False,
        timeout=COMMAND_TIMEOUT,
    )
    assert done.returncode == 1
    assert done.stdout.strip() in told and done.stdout.startswith("Fair is broken: ")


def test_replay_prints_the_violation_and_the_requested_transcript(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["replay", BALL, "4", "--until", "2", "--transcript"]) == 1
    lines = capsys.readouterr().out.splitlines()
    assert "INVARIANT Fair is broken" in lines[-2] and lines[-1].startswith(
        "Fair is broken: "
    )


def test_replay_of_a_passing_run_exits_with_0(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["replay", "foundations/simulation:counter", "4"]) == 0
    assert capsys.readouterr().out == "no failure\n"


def test_replay_shows_where_an_exception_came_from(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["replay", "tests.check.sweep_worlds:raises", "7"]) == 1
    said = capsys.readouterr().out
    assert "in raises" in said and said.endswith("ZeroDivisionError: seed 7\n")


def test_replay_applies_the_named_final_checks() -> None:
    line = ["replay", BALL, "0", "--until", "2"]
    assert main(line) == 0
    assert main([*line, "--final-check", "tests.check.sweep_worlds:InPlay"]) == 1


def test_replay_accepts_string_seeds(capsys: pytest.CaptureFixture[str]) -> None:
    for text in ("abc", '"abc"'):
        assert main(["replay", BALL, text, "--until", "0.3", "--transcript"]) == 0
    one, other = capsys.readouterr().out.split("no failure\n", 1)
    assert other == f"{one}no failure\n"


@pytest.mark.parametrize(
    ("options", "said"),
    [
        (["--actions", "{"], "invalid --actions: "),
        (
            ["--actions", '[{"at":1}]'],
            "invalid --actions: action is {'at': 1}: it lacks do",
        ),
        (
            ["--actions", '[{"at":1,"do":"explode"}]'],
            "invalid --actions: name is 'explode'",
        ),
        (["--parameters", "[1]"], "invalid --parameters: "),
        (
            ["--parameters", '{"a":{"import":"os:nothing"}}'],
            "invalid --parameters: 'os:nothing' must be a name",
        ),
        (
            ["--parameters", '{"a":{"make":"os:system","with":{}}}'],
            "is not a parameter: it must name",
        ),
        (["--final-check", "os:nothing"], "'os:nothing' must be a name in a module"),
    ],
)
def test_replay_exits_with_2_for_invalid_options(
    capsys: pytest.CaptureFixture[str], options: list[str], said: str
) -> None:
    assert main(["replay", BALL, "4", *options]) == 2
    assert said in capsys.readouterr().err


def test_replay_exits_with_2_for_an_ambiguous_scenario(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["replay", "agreement/raft", "4"]) == 2
    assert capsys.readouterr().err.startswith("agreement/raft declares several sweeps")
