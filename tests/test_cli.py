"""The ``lessons`` command as a whole: its help, and the commands the book prints."""

from __future__ import annotations

import json
import re
import shlex
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
import typer

from lessons.chapters import ALIASES
from lessons.cli import COMMANDS, application, main
from lessons.cli.cluster import open_or_create
from lessons.cli.console import reliable_interrupts
from lessons.cli.simulation import _resolve
from tests.processes import COMMAND_TIMEOUT
from tests.source import ROOT

COMMAND_LINE = re.compile(r"(?:^(?:\$ |exec )?|`)lessons ([a-z][^`#\n]*)", re.MULTILINE)


def test_the_overview_lists_every_command_in_full(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["--help"]) == 0
    listing = capsys.readouterr().out.partition("Commands:\n")[2].splitlines()
    assert sorted(line.split()[0] for line in listing) == sorted(COMMANDS)
    assert [line for line in listing if line.endswith("...")] == []


@pytest.mark.parametrize("name", COMMANDS)
def test_every_command_has_help(name: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main([name, "--help"]) == 0
    assert capsys.readouterr().out.startswith(f"Usage: lessons {name} ")


def test_an_unknown_command_is_a_usage_error(
    capsys: pytest.CaptureFixture[str],
) -> None:
    assert main(["clusters"]) == 2
    assert "No such command 'clusters'" in capsys.readouterr().err


@pytest.mark.parametrize(
    "line",
    [
        "chaos replicated_kv --clients 0",
        "cluster raft --port 70000",
        "cluster raft --port 65535",
    ],
)
def test_a_number_out_of_range_is_a_usage_error(
    line: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    words = line.split()
    assert main([*words, "--at", str(tmp_path)]) == 2
    error = capsys.readouterr().err
    assert words[2] in error and "listen" not in error


def test_a_scenario_can_be_named_without_its_part() -> None:
    assert main(["replay", "simulation:counter", "4"]) == 0


@pytest.mark.parametrize(("alias", "name"), ALIASES.items())
def test_an_alias_names_its_chapter_in_every_kind_of_command(
    alias: str, name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert _resolve(f"{alias}:suite") == f"dataflow/{name}:suite"
    assert main(["handout", alias, "--seed=1", "--output=week1"]) == 0
    assert (tmp_path / f"week1/{name}_exercises.ipynb").is_file()
    first = open_or_create(None, name, None)
    assert open_or_create(None, alias, None).path == first.path


def test_a_folder_of_private_exercises_under_an_alias_is_not_ignored(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "own/mapreduce").mkdir(parents=True)
    assert (
        main(["handout", "mapreduce", "--seed=1", "--private=own", "--output=o"]) == 2
    )
    assert str(Path("own/compute")) in capsys.readouterr().err


def test_finding_a_cluster_imports_no_unrelated_chapter() -> None:
    program = (
        "import sys; from lessons.net.clusters import find; find('simulation');"
        "assert 'lessons.agreement.raft' not in sys.modules"
    )
    subprocess.run([sys.executable, "-c", program], check=True, timeout=COMMAND_TIMEOUT)


def documented_commands() -> list[str]:
    texts = [path.read_text("utf8") for path in ROOT.glob("*.md")]
    texts += [path.read_text("utf8") for path in ROOT.glob("book/*.md")]
    for path in ROOT.glob("notebooks/*/*.ipynb"):
        cells = json.loads(path.read_text("utf8"))["cells"]
        texts += ["".join(cell["source"]) for cell in cells]
    return COMMAND_LINE.findall("\n".join(texts).replace("\\\n", " "))


def test_the_commands_in_the_book_exist_and_have_the_options_shown() -> None:
    lines = documented_commands()
    assert len(lines) > 10
    root = typer.main.get_command(application())
    for line in lines:
        command, words = root, shlex.split(line.partition(" -- ")[0])
        while words and hasattr(command, "commands") and words[0] != "--help":
            assert words[0] in command.commands, line
            command = command.commands[words.pop(0)]
        known = {"--help"}
        for parameter in command.params:
            known.update(parameter.opts, parameter.secondary_opts)
        assert {word for word in words if word.startswith("--")} <= known, line


def test_an_interrupt_during_a_finalizer_is_not_lost() -> None:
    class Interrupted:
        def __del__(self) -> None:
            raise KeyboardInterrupt

    # A test run that was started in the background ignores SIGINT.
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt), reliable_interrupts():
            Interrupted()
            for _ in range(1000):
                time.sleep(0.01)
    finally:
        signal.signal(signal.SIGINT, previous)
