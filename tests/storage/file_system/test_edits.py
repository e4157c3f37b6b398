"""The chapter's checks follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, verdict_on
from tests.effort import one_in


@pytest.mark.extended
@pytest.mark.parametrize(
    ("definition", "old", "new", "outcome"),
    one_in(
        8,
        [
            (
                "ChunkServer.on_read",
                "self.is_current(request.handle)",
                "True",
                "violated",
            ),
            ("ChunkServer", "0.9 * ", "", "violated"),
            ("Master", "self.alive(chunk.servers) == survivors", "True", "violated"),
            ("Master.start", "self.monotonic", "-1.0", "violated"),
            ("ChunkServer.start", "self.monotonic", "self.monotonic + 0.4", "violated"),
            ("ChunkServer", " or mutation.serial != old.serial + 1", "", "violated"),
            ("ChunkServer", "write.chunk.version != old.version or ", "", "violated"),
            ("Master.new_version", "self.disk.sync()", "pass", "violated"),
            ("Master.save", "self.disk.sync()", "pass", "violated"),
            ("ChunkServer.save", "self.disk.sync()", "pass", "violated"),
            ("FileClient.read_chunk", "handle, start", "handle, 0", "violated"),
            ("Master.alive", "> cutoff", ">= 0", "stalled"),
        ],
    ),
)
def test_a_harmful_edit_is_exposed(
    definition: str, old: str, new: str, outcome: str
) -> None:
    report = verdict_on("file_system", definition, old, new)
    assert report.outcome == outcome, report


def test_the_lab_observes_the_replicas_and_the_use_of_leases() -> None:
    board = "lessons.storage.file_system.study.lab.board"
    assert import_module(board).FileBoard().status("c1") == ("has lease", "")
    with edited("file_system", "REPLICATION_FACTOR", "3", "2"):
        assert "2 of the servers" in import_module(board).FileBoard().caption
    with edited("file_system", "ChunkServer", "has_lease and ", ""):
        assert import_module(board).FileBoard().status("c1") == ("running", "")


def test_the_lab_notices_old_data_that_has_the_current_version() -> None:
    with edited("file_system", "ChunkServer.on_apply", "self.apply(mutation)", "True"):
        board = import_module("lessons.storage.file_system.study.lab.board").FileBoard()
        board.ask_read(board.chunk(0).servers[-1], 0)
    assert not board.stale(0) and board.violates("NoStaleReads")
