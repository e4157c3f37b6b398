"""A lab in which the reader grows a block tree, and attempts a double spend."""

from lessons.agreement.blockchain.study.lab.board import ChainBoard
from lessons.agreement.blockchain.study.lab.view import CONTENTS
from lessons.agreement.blockchain.study.minimal_naive import LatestBlockWins
from lessons.lab import CORRECT, BoardLab, Challenge, Choice, Step, ask
from lessons.minimal.blockchain import BlockTree


def _mine(parent: str, content: str = "empty") -> Step:
    return Step(f"Click {parent}, and mine “{content}”.", ask("mine", parent, content))


PAID = [("mine", ["a0", "pay Bob"]), ("mine", ["a1", "empty"])]
CHALLENGES = (
    Challenge(
        "Pay Bob, and give the payment two confirmations.",
        situation="Alice has one output of 100. Bob sells her a car for 40, and a "
        "payment has a fee of 1.",
        hint="The payment's own block is its first confirmation.",
        explanation="Any block on top of a payment confirms it, because a rival "
        "branch must now outdo that block's work too.",
        goal=lambda board: board.confirmations >= 2,
        solution=[_mine("a0", "pay Bob"), _mine("a1")],
        setup=[],
    ),
    Challenge(
        "Make Alice pay Carol with the money that she has paid to Bob.",
        situation="Bob has seen two confirmations, and has delivered the car.",
        hint="Alice's output is spent in a1. Start a branch before that block.",
        explanation="No rule was broken. However, you had to outpace all other "
        "miners, which is unlikely with a small share of the hash rate.",
        goal=lambda board: board.balance("carol"),
        near_misses=[
            (
                lambda board: "pay Carol" in board.contents.values(),
                "Carol's branch needs more work than Bob's. A tie is not enough.",
            )
        ],
        solution=[_mine("a0", "pay Carol"), _mine("b1"), _mine("b2")],
        setup=PAID,
    ),
    Challenge(
        "Replace block a1, but leave Bob paid.",
        situation="Two honest miners have found a block at the same height.",
        hint="The payment is still valid on the other branch.",
        explanation="An ordinary fork only delays a payment, because the miners of "
        "the other branch can include it too.",
        goal=lambda board: "a1" not in board.chain and board.balance("bob"),
        near_misses=[
            (
                lambda board: board.balance("carol"),
                "This chain spends the output on Carol, so it cannot pay Bob. Undo.",
            ),
            (
                lambda board: "a1" not in board.chain,
                "Bob's payment is not in the new chain yet.",
            ),
        ],
        solution=[_mine("b1", "pay Bob")],
        setup=[("mine", ["a0", "pay Bob"]), ("mine", ["a0", "empty"])],
    ),
    Challenge(
        "Take Bob's payment back, without outdoing his chain.",
        situation="Bob has four confirmations, but his node follows the latest block.",
        hint="A new block may have any parent.",
        explanation="Proof of work protects a payment only if the fork choice adds it "
        "up.",
        goal=lambda board: board.is_cheated and board.violates(),
        solution=[_mine("a0", "pay Carol")],
        setup=[*PAID, ("mine", ["a2", "empty"]), ("mine", ["a3", "empty"])],
        parameters={"design": "latest block"},
        correct={"design": CORRECT},
        comparison="Bob stores your block, but stays on the branch with more work.",
    ),
)

LAB = BoardLab(
    "agreement/blockchain",
    ChainBoard,
    title="Grow the block tree, and decide who gets paid.",
    caption="Alice pays Bob in one branch and Carol in another, which has less work.",
    instructions="Click any block to mine a child of it. Bob's chain is solid, and "
    "stale blocks are dashed.",
    opening=[*PAID, ("mine", ["a0", "pay Carol"])],
    challenges=CHALLENGES,
    asks={"mine": {"content": Choice(tuple(CONTENTS))}},
    parameters={
        "design": Choice({CORRECT: BlockTree, "latest block": LatestBlockWins})
    },
)
