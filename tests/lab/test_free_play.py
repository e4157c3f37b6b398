"""Away from the challenges, a lab's sentence and picture still show the result."""

from typing import Any

import pytest

from lessons.lab import CORRECT, Command, Session, ask, do, find, setting
from tests.lab.playing import play

pytestmark = pytest.mark.extended

NO_LEADER = [do("crash", node="controller"), 2, do("crash", node="b1"), 2]
#: For each lab, commands or seconds of waiting, and a fact that it must then tell.
TOLD: dict[str, tuple[list[Any], str]] = {
    "agreement/byzantine": ([setting("liars", 2)], "twice"),
    "dataflow/compute": (
        [
            ask("speculate"),
            ask("slow_down", 5),
            ask("crash", "w3", 3),
            ask("crash", "w4", 0.5),
        ],
        "m0 and m2",
    ),
    "dataflow/message_queue": (NO_LEADER, "No election"),
    "foundations/system_models": (
        [
            ask("lose", "server", "shop1", 5, 4),
            ask("crash", "shop2", 10),
            ask("crash", "server", 30),
        ],
        "£4 and £5",
    ),
    "operations/gateway": ([ask("toggle", f"s{n}") for n in "1234"], "44"),
    "replication/cache": (
        [ask("deliver", "bob"), ask("start", "carol"), ask("deliver", "alice")],
        "Carol",
    ),
    "replication/consistency_models": ([setting("design", CORRECT)], "token"),
    "storage/distributed_sql": ([ask("statement", "owner")], "abort"),
}
#: The same, for further results, which must be told in whatever order they arose.
NO_READY = [
    *(ask("publish", 2, client="dave"), 1, do("crash", node="dave"), 6),
    *(ask("start", client="carol"), 5),
]
CUTS = [do("cut", sender="n1", to=name) for name in ("n2", "n3")]
NO_LEASE = [setting("design", "no lease"), setting("lease", 6)]
CRASHES = [ask("worker", name, "crashed") for name in ("w1", "w2", "w3")]
BROKEN = [ask("toggle", f"s{n}") for n in "1234"]
CLICKS = [(2, 1500), (1, 2600), (1, 500), (1, 500)]
LATE = [step for it in CLICKS for step in (ask("click", *it, client="phones"), 4)]
ALSO_TOLD: list[tuple[str, list[Any], str]] = [
    (
        "agreement/byzantine",
        [ask("support", "pay Bob", "r3"), setting("liars", 2)],
        "twice",
    ),
    ("agreement/coordination", NO_READY, "waits"),
    (
        "agreement/coordination",
        [do("cut", sender="dave", to="alice"), ask("order", client="dave"), 2],
        "not charged",
    ),
    (
        "agreement/coordination",
        [*CUTS, ask("publish", 2, client="dave"), 6],
        "majority",
    ),
    ("agreement/multi_region", [*NO_LEASE, ask("move", "heal", 8)], "West"),
    (
        "agreement/multi_region",
        [setting("sync_replicas", 2), setting("lease", 2)],
        "4 failovers",
    ),
    (
        "dataflow/stream_processing",
        [*LATE, ask("roll_back", client="sink"), 10],
        "5, not 3",
    ),
    ("operations/deployment", [ask("stop", "n1")], "CapacityMaintained"),
    ("operations/gateway", [*BROKEN, ask("faulty_page")], "server"),
    ("operations/gateway", [*BROKEN[:2], ask("faulty_page")], "server"),
    ("storage/analytics_engine", [*CRASHES, ask("after", 3)], "No worker"),
]
#: The same, for a label that must appear in the picture.
DRAWN: dict[str, tuple[list[Command], str]] = {
    "agreement/locks": ([ask("rate", 0.9)], "her deadline"),
    "agreement/replicated_kv": ([ask("new", "append"), ask("send", "n1")] * 3, "milk"),
    "foundations/failure_detection": (
        [
            *(ask("link", n) for n in ("n1", "n2", "n4")),
            ask("timeout", 1),
            ask("crash", 10),
        ],
        "dead",
    ),
    "foundations/simulation": ([ask("add", "alice")] * 2, "0 of 3"),
}


def labels(display: dict[str, Any]) -> list[str]:
    return [shape[5] for shape in display["primitives"].values() if shape[0] == "t"]


@pytest.mark.parametrize(
    ("lab", "steps", "fact"), [*((lab, *it) for lab, it in TOLD.items()), *ALSO_TOLD]
)
def test_the_sentence_includes_the_main_result(
    lab: str, steps: list[Any], fact: str
) -> None:
    assert fact in play(Session(find(lab)), *steps)["story"]["text"]


@pytest.mark.parametrize("lab", DRAWN)
def test_the_picture_includes_the_main_result(lab: str) -> None:
    steps, label = DRAWN[lab]
    assert any(it.startswith(label) for it in labels(play(Session(find(lab)), *steps)))


def test_a_reader_who_finds_no_ready_is_drawn_as_waiting() -> None:
    display = play(Session(find("agreement/coordination")), *NO_READY)
    assert "Carol: waits" in display["alt"]


def test_correct_always_selects_settings_that_are_safe() -> None:
    session = Session(find("operations/autoscaling"))
    for design in (CORRECT, "ratio formula"):
        designs = play(session, setting("design", design), setting("window", 0))[
            "designs"
        ]
        assert designs["options"][designs["selected"]]["tone"] == "pending"
        (correct,) = (each for each in designs["options"] if each["tone"] == "ok")
        play(session, do("design", parameters=correct["parameters"]))
        assert session.run.parameters["window"]


def test_a_write_clears_the_replies_to_the_last_read() -> None:
    session = Session(find("replication/quorums"))
    assert "replied" in labels(play(session, ask("read")))
    assert "replied" not in labels(play(session, ask("write")))


def test_a_producer_that_finds_no_leader_still_takes_the_next_letter() -> None:
    session = Session(find("dataflow/message_queue"))
    display = play(session, *NO_LEADER)
    for letter in "DEF":
        session.perform(display["bar"][0]["command"])
        display = play(session, 10)
        assert f"{letter} not confirmed" in labels(display)
        assert f" {letter}" in display["story"]["text"]
