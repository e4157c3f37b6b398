"""The chapter's checks follow a reader's edit of the listing."""

from importlib import import_module

import pytest

from tests.edits import edited, verdict_on


@pytest.mark.extended
@pytest.mark.parametrize(
    ("definition", "old", "new", "outcome"),
    [
        ("WriteAheadLog", "self.disk.truncate(self.name, offset)", "pass", "violated"),
        ("merge_live", "value is not None", "value", "violated"),
        ("LsmTree", 'manifest["last_file"]', "1", "violated"),
        ("LsmTree.scan", "sorted(", "list(", "violated"),
        ("LsmTree.write", "= True", "= False", "violated"),
        ("LsmTree.flush", "self.compact()", "pass", "stalled"),
        ("LsmTree.flush", "not self.memtable", "True", "stalled"),
    ],
)
def test_a_harmful_edit_is_exposed(
    definition: str, old: str, new: str, outcome: str
) -> None:
    report = verdict_on("storage_engine", definition, old, new)
    assert report.outcome == outcome, report


def test_the_lab_uses_the_edited_memtable_size() -> None:
    with edited("storage_engine", "LsmTree", "int = 4", "int = 1"):
        model = import_module("lessons.storage.storage_engine.study.lab.model")
        assert "write 2.sst" in model.Recording(model.LsmTree, "log").names
