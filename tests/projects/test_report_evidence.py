"""Reports state the observations that explain a surprising result."""

from pathlib import Path
from types import ModuleType

import pytest

from lessons.projects.commit.messages import Decision, DecisionRequest
from lessons.projects.log.messages import Read, Records
from lessons.projects.lsm.messages import Files
from lessons.projects.lsm.script import EngineScript
from lessons.projects.project import find
from lessons.projects.script import Peer, Script
from tests.projects.mistakes.mistake import changed_reference, load

pytestmark = pytest.mark.extended


def evidence(project: str, script: Script) -> str:
    """Return the last lines that a report of the script's run would have."""
    lines = find(project).evidence
    return "\n".join(lines(script.sim.trace)) if lines else ""


def exchange(*messages: tuple[str, str, object]) -> Script:
    """Send each message from its sender to its receiver, among n1 and n2."""
    script = Script(ModuleType("solution"))
    script.sim.add(["n1", "n2"], Peer)
    script.wait(0.01)
    for sender, receiver, message in messages:
        script.send(sender, receiver, message)
        script.wait(0.01)
    return script


@pytest.fixture
def engine(tmp_path: Path) -> EngineScript:
    script = EngineScript(load("lsm", changed_reference("lsm", {}), tmp_path))
    script.begin(memtable_bytes=50)
    return script


def test_opposite_outcomes_are_shown_with_the_transactions_messages() -> None:
    start = [
        ("n2", "n1", DecisionRequest("t1")),
        ("n1", "n2", Decision("t1", False)),
        ("n1", "n2", Decision("t2", True)),
    ]
    assert not evidence("commit", exchange(*start))
    text = evidence("commit", exchange(*start, ("n1", "n2", Decision("t1", True))))
    assert "from n2: DecisionRequest(id='t1')" in text
    assert "t2" not in text


def test_a_replaced_record_is_shown_with_the_messages_before_it() -> None:
    start = [("n2", "n1", Read(0, 0)), ("n1", "n2", Records(0, 0, ("old",)))]
    assert not evidence("log", exchange(*start, *start))
    text = evidence("log", exchange(*start, ("n2", "n1", Records(0, 0, ("new",)))))
    assert "from n2: Read(" in text
    assert "new" not in text


def test_a_script_tells_which_files_appear_and_are_read(engine: EngineScript) -> None:
    engine.write({"a": "." * 100})
    files = engine.machine.files
    assert engine.story[-1] == f"The disk now has {', '.join(files.names())}."
    engine.read("get", "a")
    (table,) = files.cost["reads"]
    assert engine.story[-1] == f"The checks call get('a'). The last call reads {table}."
    engine.write({"b": ""})
    engine.read("get", "a", "b")
    assert engine.story[-1].endswith("get('b'). The last call reads no file.")


def test_only_the_changes_of_the_last_recovery_are_shown(engine: EngineScript) -> None:
    class Engine:
        def __init__(self, files: Files, memtable_bytes: int) -> None:
            self.files = files
            files.append("marker", b"up")

        def get(self, key: str) -> None:
            self.files.append("later", b"get")

    vars(engine.solution)["Engine"] = Engine
    engine.reopen()
    engine.reopen()
    expected = "When it last opens, the engine appends 2 bytes to marker."
    assert evidence("lsm", engine) == expected


def test_a_recovery_that_only_syncs_is_not_shown(engine: EngineScript) -> None:
    class Engine:
        def __init__(self, files: Files, memtable_bytes: int) -> None:
            files.sync()

        def get(self, key: str) -> None: ...

    vars(engine.solution)["Engine"] = Engine
    engine.reopen()
    assert evidence("lsm", engine) == ""
