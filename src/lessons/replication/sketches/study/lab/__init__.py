"""A lab in which the reader chooses visitors that make each sketch err."""

from lessons.lab import BoardLab, Challenge, Choice, Step, ask
from lessons.replication.sketches.study.lab.board import (
    KINDS,
    SKETCHES,
    SketchBoard,
)
from lessons.replication.sketches.study.lab.view import NAMES


def _visit(name: str, number: int) -> Step:
    server = f"Server {number}"
    return Step(f"Drag {name.title()} to {server}.", ask("visit", name, server))


def _overestimates_carol(board: SketchBoard) -> bool:
    if board.kind != "Count-min":
        return False
    return bool(board.merged().count("carol") >= board.visits["carol"] + 2)


def _reports_six_for_three(board: SketchBoard) -> bool:
    if board.kind != "adds up counts":
        return False
    return len(board.visits) == 3 and bool(board.merged().count() == 6)


CHALLENGES = (
    Challenge(
        "Make the Bloom filter find Pia, who never visited.",
        situation="The filters are empty. Lines lead to each visitor's bits.",
        hint="Who else sets bits 0, 9 and 14?",
        explanation="A bit does not record who set it. “No” is certain, but “yes” may "
        "be a false positive.",
        goal=lambda board: board.kind == "Bloom" and board.is_wrong_about("pia"),
        near_misses=[
            (
                lambda board: "pia" in board.visits,
                "Now Pia has really visited. Undo that.",
            )
        ],
        solution=[_visit("alice", 1), _visit("carol", 2)],
        setup=[],
    ),
    Challenge(
        "Make count-min's estimate for Carol too high by 2.",
        situation="Dave has visited three times and shares cell 1 with Carol, yet her "
        "estimate is 0.",
        hint="The estimate is the smaller of her two counters.",
        explanation="An estimate is too high only if there is a collision in every "
        "row, so each further row makes that less likely.",
        goal=_overestimates_carol,
        near_misses=[
            (
                lambda board: "carol" in board.visits,
                "Her own visits are counted correctly. Who shares cell 14?",
            )
        ],
        solution=[_visit("erin", 2), _visit("erin", 2)],
        setup=[("visit", ["dave", "Server 1"])] * 3,
        parameters={"kind": "Count-min"},
    ),
    Challenge(
        "Make HyperLogLog count too few visitors.",
        situation="Each visitor has one of 16 cells, or registers, which keeps the "
        "highest rank.",
        hint="For small sets, the estimate depends on the number of empty registers.",
        explanation="Two visitors in one register look like one. The estimate allows "
        "for such collisions only on average.",
        goal=SketchBoard.misses_a_visitor,
        solution=[_visit("alice", 1), _visit("pia", 2)],
        setup=[],
        parameters={"kind": "HyperLogLog"},
    ),
    Challenge(
        "Make three people count as six visitors.",
        situation="Each server now counts its distinct visitors exactly, and reports "
        "that number.",
        hint="A server recognises its own returning visitors, but no others.",
        explanation="A count does not say who was counted, so counts are not "
        "mergeable.",
        goal=_reports_six_for_three,
        near_misses=[
            (lambda board: len(board.visits) > 3, "That is a fourth person. Undo.")
        ],
        solution=[
            _visit("alice", 2),
            _visit("bob", 1),
            _visit("carol", 1),
            _visit("carol", 2),
        ],
        parameters={"kind": "adds up counts"},
        correct={"kind": "HyperLogLog"},
        comparison="Both servers put the same rank in the same register, so the "
        "maximum counts nobody twice.",
    ),
)

LAB = BoardLab(
    "replication/sketches",
    SketchBoard,
    title="Send visitors to two servers, and watch the merge.",
    caption="Alice and Bob have set bits in different servers' Bloom filters.",
    instructions="Drag a visitor to a server. Lines lead to a visitor's cells, and are "
    "dashed if the cell is 0. The buttons change the sketch.",
    opening=[("visit", ["alice", "Server 1"]), ("visit", ["bob", "Server 2"])],
    challenges=CHALLENGES,
    asks={"visit": {"name": Choice(NAMES)}},
    alternatives=SKETCHES,
    parameters={"kind": Choice(tuple(KINDS))},
)
