"""A lab in which the reader edits leaves, repairs replicas and assembles a proof."""

from lessons.foundations.merkle_trees.study.checks.naive import (
    ForgetsTree,
    RepairSkipsTree,
)
from lessons.foundations.merkle_trees.study.lab.board import NODES, TreeBoard
from lessons.foundations.merkle_trees.study.lab.model import (
    BITS,
    KEYS,
    PROVED,
    REPLICAS,
)
from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Step,
    ask,
)
from lessons.minimal.merkle_trees import Replica


def _edit(key: str) -> Step:
    return Step(f"Click n2's value of {key}.", ask("edit", "n2", key))


def _pick(level: int) -> Step:
    text = "Click the next sibling on the way up."
    return Step(text, lambda board: ask("pick", board.pair.path()[level] ^ 1))


DESIGNS = {
    CORRECT: Replica,
    "repair skips the tree": RepairSkipsTree,
    "empty tree after a restart": ForgetsTree,
}
REPAIR = Step("Press Repair.", ask("repair"))
CHALLENGES = (
    Challenge(
        "Repair two keys in one round, with only seven hashes.",
        situation=f"n2 has a newer {PROVED}. All other keys are equal.",
        hint="Choose a key whose path to the root overlaps as much as possible.",
        explanation="Siblings share all their ancestors, so the second difference "
        "costs no further hashes.",
        goal=lambda board: board.cost(2) == 2 * BITS + 1,
        near_misses=[
            (
                lambda board: board.cost(2),
                "Those paths part too early. Try closer keys.",
            )
        ],
        solution=[_edit(KEYS[KEYS.index(PROVED) ^ 1]), REPAIR],
    ),
    Challenge(
        f"Make a round send all {NODES} hashes, with only four keys differing.",
        situation="The replicas are equal. A round skips every subtree that matches.",
        hint="Leave no pair of sibling leaves untouched.",
        explanation="Scattered differences leave nothing to skip. Merkle trees pay "
        "off when replicas are almost equal.",
        goal=lambda board: board.cost(4) == NODES,
        near_misses=[
            (
                lambda board: board.cost(4),
                "The grey hashes were skipped. Spread the edits.",
            )
        ],
        solution=[*map(_edit, KEYS[::2]), REPAIR],
        setup=[],
    ),
    Challenge(
        f"Click the hashes in n1's tree that prove its value of {PROVED}.",
        situation=f"A client has the entry for {PROVED}, and trusts only the root.",
        hint="Walk up from the leaf. Which other hash does each parent need?",
        explanation="The audit path has one sibling per level: three hashes for "
        "eight leaves, and only 30 for a billion.",
        goal=lambda board: board.pair.is_proved(),
        near_misses=[
            (
                lambda board: board.pair.proof.intersection(board.pair.path()),
                f"The client computes the hashes above {PROVED} itself. Send others.",
            )
        ],
        solution=[*map(_pick, range(BITS))],
        setup=[],
    ),
    Challenge(
        "Make Repair overlook a write, so that a replica keeps its old value.",
        situation="After a restart, these replicas keep their values, but begin with "
        "an empty tree.",
        hint="A round ends at once if the roots are equal. When are they equal here, "
        "whatever the values?",
        explanation="A round compares trees, not values. Two empty trees are equal, "
        "so this replica serves its old value until the key is written again.",
        goal=lambda board: board.pair.overlooked(),
        near_misses=[
            (
                lambda board: board.repaired and board.pair.compared,
                "That key was still in a tree, so the round found it. Edit again.",
            )
        ],
        solution=[
            _edit(PROVED),
            *(Step(f"Restart {name}.", ask("restart", name)) for name in REPLICAS),
            REPAIR,
        ],
        setup=[],
        parameters={"design": "empty tree after a restart"},
        correct={"design": CORRECT},
        comparison="Each replica rebuilds its tree from its disk, so the roots still "
        "differ, and the round repairs the value.",
    ),
)

LAB = BoardLab(
    "foundations/merkle_trees",
    TreeBoard,
    title="Edit a leaf, and let the trees find it.",
    caption=f"n2 has a newer value of {PROVED}, so one path of its tree differs.",
    instructions="Click a value in the middle to change it on one replica. Click "
    f"hashes in n1's tree to build a proof of {PROVED}.",
    opening=[("edit", ["n2", PROVED])],
    challenges=CHALLENGES,
    asks={
        "edit": {"replica": Choice(REPLICAS), "key": Choice(KEYS)},
        "restart": {"replica": Choice(REPLICAS)},
        "pick": {"node": IntegerField(1, NODES)},
    },
    parameters={"design": Choice(DESIGNS)},
)
