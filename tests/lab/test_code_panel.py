"""The Code panel lists the wrong design that has just run, wherever it is defined."""

import pytest

from lessons.classroom.editing import substituted, versions
from lessons.classroom.names import wrong_definitions
from lessons.lab.registry import find
from lessons.lab.session import Session


@pytest.mark.extended
@pytest.mark.parametrize(
    ("chapter", "challenge", "method"),
    [
        ("storage/search", 3, "ForgetfulMerge.finish_merge"),
        ("operations/deployment", 3, "StopsAtOnce.on_stop"),  # It extends an observer.
        ("operations/gateway", 3, "NoBreakers.choose"),  # Only the lab declares it.
        ("foundations/clocks", 1, "WallClockOrder.tick"),  # Only the chapter does.
        ("agreement/isolation", 1, "SnapshotsOnly.write_conflict"),  # A base class.
    ],
)
def test_the_panel_lists_the_wrong_method_and_no_observer(
    chapter: str, challenge: int, method: str
) -> None:
    session = Session(find(chapter))
    session.choose(challenge)
    session.perform({"do": "show"})
    while session.next_step():
        session.perform({"do": "show_next"})
    listed = [name for _, name in session.run.code(None)["events"]]
    assert method in listed
    assert "Watched" not in " ".join(listed)


def test_an_edit_that_breaks_the_wrong_designs_leaves_none_to_list() -> None:
    chapter = "partitioning/hash_ring"
    assert wrong_definitions(chapter)
    original, _ = versions(chapter)
    with substituted(chapter, original.replace("Ring", "Circle")):
        assert not wrong_definitions(chapter)
