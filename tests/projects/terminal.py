"""Type into ``lessons project run``, as a student does."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Timer
from time import sleep
from urllib.request import ProxyHandler, Request, build_opener

import psutil
import pytest

from lessons.projects.folder import SOLUTION, Folder, source
from tests.effort import one_in
from tests.processes import stop_process
from tests.projects.mistakes.mistake import changed_reference, changed_second

SESSION_SECONDS = 300
#: Gives a test ``text``: the reference solution and, in the long run, the second.
BOTH_SOLUTIONS = pytest.mark.parametrize(
    "text", one_in(2, [changed_reference, changed_second]), ids=["reference", "second"]
)


class Terminal:
    """A running prompt, and the ``greeting`` that it has printed."""

    def __init__(self, folder: Folder, process: subprocess.Popen[str]) -> None:
        self.folder = folder
        self.process = process
        self.prompt = f"{folder.name}> "
        self.greeting = self._read()

    def _read(self) -> str:
        text = ""
        while not text.endswith(f"\n{self.prompt}"):
            if not (character := self.process.stdout.read(1)):
                break
            text += character
        return text.removesuffix(self.prompt)

    def type(self, line: str) -> str:
        """Return what a line prints."""
        print(line, file=self.process.stdin, flush=True)
        return self._read().removeprefix(f"{line}\n").rstrip()

    def replay(self, varies: str) -> list[str]:
        """Type the sessions under *Run it*, and return what each line has printed.

        That must be what the page shows, except for the matches of ``varies`` and the
        order of the lines.
        """

        def normal(text: str) -> list[list[str]]:
            return sorted(map(str.split, re.sub(varies, "*", text).strip().split("\n")))

        _, section = source(self.folder.name, "README.md").split("\n## Run it\n")
        outputs = []
        for block in re.findall(r"```text\n(.*?)```", section, re.DOTALL):
            for exchange in block.split(self.prompt)[1:]:
                line, _, shown = exchange.partition("\n")
                outputs.append(self.type(line))
                assert normal(outputs[-1]) == normal(shown), f"{line}\n{outputs[-1]}"
        assert outputs
        return outputs

    def press(self, method: str, path: str) -> bytes:
        """Send a request to the dashboard as its page does, and return the response."""
        (url,) = re.findall(r"http://\S+", self.greeting)
        fetch = build_opener(ProxyHandler({})).open
        headers = {"x-lessons-dashboard": "yes"}
        if password := os.environ.get("LESSONS_PASSWORD"):  # As through a hub's proxy.
            login = b64encode(f"lessons:{password}".encode()).decode()
            headers |= {"authorization": f"Basic {login}", "host": "hub.example.edu"}
        request = Request(url + path, headers=headers, method=method)
        with fetch(request, timeout=30) as response:
            return response.read()

    def background_successes(self) -> int:
        """Start the dashboard's client, and wait for its first three successes."""
        self.press("PUT", "client")
        for _ in range(300):
            summary = json.loads(self.press("GET", "view/600"))["summary"]
            if (count := int(re.findall(r"(\d+) succeeded", summary)[0])) >= 3:
                break
            sleep(0.1)
        return count


def folder_with(name: str, text: str, parent: Path) -> Folder:
    """Start a project, and put this solution in its folder."""
    folder = Folder.create(name, parent / name)
    (folder.path / SOLUTION).write_text(text, encoding="utf-8")
    return folder


@contextmanager
def running(folder: Folder, *options: str, timeout: float = 30) -> Iterator[Terminal]:
    """Run a project until the input ends, and check that no process stays behind."""
    command = [sys.executable, "-m", "lessons", "project", "run", *options]
    process = subprocess.Popen(
        [*command, f"--timeout={timeout}"],
        cwd=folder.path,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
    )
    limit = Timer(SESSION_SECONDS, process.terminate)
    limit.start()
    try:
        yield Terminal(folder, process)
        farewell, _ = process.communicate(timeout=SESSION_SECONDS)
    finally:
        limit.cancel()
        if process.poll() is None:
            stop_process(process)
    assert not farewell.strip(), farewell
    places = [each.info["cwd"] for each in psutil.process_iter(["cwd"])]
    assert str(folder.path.resolve()) not in places
