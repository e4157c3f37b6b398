"""A forgotten ``await`` is named wherever a reader writes code, and only then."""

from importlib import import_module
from pathlib import Path
from runpy import run_path
from typing import Any

import pytest

from lessons.classroom import check
from lessons.classroom.editing import is_edited, run_listing
from lessons.classroom.sections import selected_text
from lessons.minimal.gateway import Gateway
from lessons.node.awaits import check_awaits
from lessons.node.errors import ForgottenAwait
from lessons.projects.folder import Folder
from lessons.projects.project import ProjectError
from lessons.sim import Simulation
from tests.source import ROOT

HINT = "Did you forget `await`"
MINIMAL = ROOT / "src/lessons/minimal"
SERVER = """\
from lessons.node import Condition, Node
class Server(Node):
    def start(self):
        self.changed = Condition(self)
        self.spawn(self.work(self, self))
    async def fetch(self): ...
    def fetch_later(self): return self.fetch()
    async def work(self, node: Node, unknown):
        {}
"""


def server(line: str, folder: Path) -> Any:
    (folder / "server.py").write_text(SERVER.format(line))
    return run_path(str(folder / "server.py"))["Server"]


@pytest.mark.parametrize(
    "call", ["self.sleep(1)", "super().call()", "node.gather()", "self.changed.wait()"]
)
@pytest.mark.parametrize(
    "use",
    [
        "while True: {}",
        "return {}",
        "if not {}: pass",
        "x = {}; self.reply(x)",
        "x = {}; unknown(x, x.term)",
    ],
)
def test_the_line_is_reported(call: str, use: str, tmp_path: Path) -> None:
    with pytest.raises(ForgottenAwait, match=f"{HINT}.*line 9"):
        check_awaits(server(use.format(call), tmp_path))
    check_awaits(server(use.format(f"await {call}"), tmp_path))


@pytest.mark.parametrize(
    "line",
    [
        "self.spawn(self.fetch())",
        "x = self.fetch(); print(x); await x",
        "x = self.fetch(); y = x; await y",
        "for x in [self.fetch()]: await x",
        "self.pending = self.fetch()",
        "self.after(1, lambda: self.fetch())",
        "await (self.fetch() if node else self.sleep(1))",
        "self.fetch().close()",
        "node = unknown; node.sleep(1)",
        "x = x.next(); x.sleep(1)",
    ],
)
def test_a_call_that_may_run_is_accepted(line: str, tmp_path: Path) -> None:
    check_awaits(server(line, tmp_path))


@pytest.mark.parametrize("use", ["x.term", "x + 1", "a, b = x", "self.send('a', x)"])
def test_the_simulator_explains_a_stray_coroutine(use: str, tmp_path: Path) -> None:
    sim = Simulation(0)
    sim.add("a", server(f"x = unknown.fetch(); x.close(); {use}", tmp_path))
    with pytest.raises((TypeError, AttributeError), match=HINT) as caught:
        sim.run()
    assert "@message" not in str(caught.value)


def test_an_exercise_quotes_the_line() -> None:
    class Forgetful(Gateway):
        async def forward(self, *args: Any, **more: Any) -> Any:
            return super().forward(*args)

    text = check("gateway/bulkhead", Forgetful).text()
    assert "Did you forget" in text and "return super().forward(*args)" in text


@pytest.mark.parametrize("module", ["solution", "forgetful_helper"])
def test_a_project_names_the_file(module: str, tmp_path: Path) -> None:
    (tmp_path / "solution.py").write_text("import forgetful_helper")
    (tmp_path / f"{module}.py").write_text(SERVER.format("self.sleep(1)"))
    with pytest.raises(ProjectError, match=f"{module}.py, line 9: .*{HINT}"):
        Folder(tmp_path, "raft").load_solution()


def test_an_edited_listing_is_refused() -> None:
    source = (MINIMAL / "gateway.py").read_text("utf8")
    text = selected_text(source, "Gateway.forward").replace("await ", "")
    with pytest.raises(ForgottenAwait, match=HINT):
        run_listing("gateway Gateway.forward", text, {})
    assert not is_edited("operations/gateway")


@pytest.mark.extended
def test_the_books_listings_are_accepted() -> None:
    for path in MINIMAL.glob("[!_]*.py"):
        check_awaits(import_module(f"lessons.minimal.{path.stem}"))
