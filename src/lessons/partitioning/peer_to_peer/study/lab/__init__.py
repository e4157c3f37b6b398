"""A lab in which the reader drags a key through the tree, and follows its lookup."""

from lessons.lab import (
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Number,
    Step,
    ask,
)
from lessons.partitioning.peer_to_peer.study.lab.board import LookupBoard
from lessons.partitioning.peer_to_peer.study.lab.model import (
    HOUR,
    SLOTS,
    slot_of,
)
from lessons.partitioning.peer_to_peer.study.minimal_scenarios import NAMES

CHALLENGES = (
    Challenge(
        "Move the key as far from Ann as it can be.",
        situation="Ann is 0111 and the key is 1110, so their XOR distance is 9.",
        hint="XOR is largest when every bit differs. Watch the number beside Ann.",
        explanation="1000 is next to 0111 as a number, but their paths part at the "
        "root. XOR measures distance in the tree.",
        goal=lambda board: board.plan.slot ^ slot_of("ann") == SLOTS - 1,
        near_misses=[
            (
                lambda board: board.plan.slot in (0, SLOTS - 1),
                "That is far on the screen, but it shares bits with 0111.",
            )
        ],
        solution=[Step("Drag the key to 1000.", ask("move", 0b1000))],
        setup=[],
    ),
    Challenge(
        "Crash both original replicas, and still find the song.",
        situation="The song is on Ned and Fay. A tick marks each replica.",
        hint="Every hour, each replica stores the song at the closest running peers.",
        explanation="Republishing replaced the first replica before the second left. "
        "A value is lost only if all its replicas leave within one interval.",
        goal=lambda board: (
            board.search.found and set(board.search.original) <= set(board.plan.churn)
        ),
        near_misses=[
            (
                lambda board: board.plan.sybils,
                "Eve has taken a replica. Set her peers to 0 for this challenge.",
            ),
            (
                lambda board: not board.search.holders,
                "Nobody is left to republish it. Undo, and wait between the crashes.",
            ),
        ],
        solution=[
            Step("Crash Fay.", ask("crash", "fay")),
            Step("Press Wait an hour.", ask("wait")),
            Step("Crash Ned.", ask("crash", "ned")),
        ],
        setup=[],
    ),
    Challenge(
        "Hide the song without a crash, using as few of Eve's peers as possible.",
        situation="The slider puts Eve's peers beside the key before the song is "
        "stored. They accept it, but never return it.",
        hint="How many peers store each value?",
        explanation="Eve needs only one peer per replica, however large the network "
        "is. That is why identifiers must be expensive to choose.",
        goal=lambda board: (
            not board.search.found
            and board.plan.sybils <= 2
            and set(board.plan.churn) <= {HOUR}
        ),
        near_misses=[
            (lambda board: board.plan.sybils > 2, "Eve can do it with fewer."),
            (
                lambda board: set(board.plan.churn) - {HOUR},
                "No peer may crash. Click the crashed peer to take that back.",
            ),
        ],
        solution=[Step("Give Eve two peers.", ask("sybils", 2))],
        setup=[],
    ),
)

PEER = {"peer": Choice(NAMES)}
LAB = BoardLab(
    "partitioning/peer_to_peer",
    LookupBoard,
    title="Move a key, and follow its lookup.",
    caption="The song was stored at Ned and Fay. Fay has crashed, but Ann finds Ned.",
    instructions="Drag the key up or down. Click a peer to crash it, or to search "
    "from there. Ticked peers have the song.",
    opening=[("crash", ["fay"])],
    design="Correct",
    challenges=CHALLENGES,
    asks={
        "move": {"identifier": Number(-0.5, SLOTS - 0.5, 0.5)},
        "search": PEER,
        "crash": PEER,
        "sybils": {"count": IntegerField(0, 3)},
    },
)
