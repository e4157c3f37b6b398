"""A lab in which the reader stretches a pause, and tunes the detector against it."""

from lessons.foundations.failure_detection.study.lab.board import (
    DetectorBoard,
)
from lessons.foundations.failure_detection.study.lab.model import (
    END,
    OBSERVERS,
)
from lessons.lab import (
    BoardLab,
    Challenge,
    Choice,
    IntegerField,
    Number,
    Step,
    ask,
)

DEADLINE = 7  # Seconds in which the last challenge's crash must be detected.


def _has_set_faults(board: DetectorBoard) -> bool:
    plan = board.history.plan
    return plan.pause == 7 and plan.crash == 12 and plan.cut == {"n2", "n4"}


def _is_tuned(board: DetectorBoard) -> bool:
    history = board.history
    is_prompt = history.all_believe("dead") and history.detection_time <= DEADLINE
    return _has_set_faults(board) and is_prompt and not history.mistakes("dead")


CHALLENGES = (
    Challenge(
        "Get n3 declared dead, and then accepted as alive again.",
        situation="n3 pauses for 5 s. It is suspected, but refutes that in time.",
        hint="Drag “resume” to the right, until the pause outlasts the suspicion.",
        explanation="A long pause looks exactly like a crash. On resuming, n3 hears "
        "that it is dead, and overrides that with a higher incarnation.",
        goal=lambda board: (
            board.history.mistakes("dead") and board.history.all_believe("alive")
        ),
        near_misses=[
            (
                lambda board: board.history.all_believe("dead"),
                "n3 needs time, and a link, to announce that it is back.",
            )
        ],
        solution=[Step("Drag “resume” to about 10 s.", ask("resume", 10.5))],
    ),
    Challenge(
        "Stop all suspicion of n3, without repairing the link.",
        situation="n3 is healthy, but its link to n1 is broken.",
        hint="A longer suspicion does not prevent one. Who can still reach n3?",
        explanation="An indirect probe takes another path, so it tells a broken link "
        "from a failed member.",
        goal=lambda board: (
            "n1" in board.history.plan.cut
            and len(board.history.beliefs) == len(OBSERVERS)
        ),
        near_misses=[
            (
                lambda board: "n1" not in board.history.plan.cut,
                "Switch n1's link off again.",
            )
        ],
        solution=[Step("Raise Intermediaries to 1.", ask("intermediaries", 1))],
        setup=[("intermediaries", [0]), ("link", ["n1"])],
    ),
    Challenge(
        f"Get n3 declared dead by all within {DEADLINE} s of its crash, never before.",
        situation="n3 pauses for 7 s, crashes at 12 s, and has a link only to n1. "
        "Change only Suspicion and Intermediaries.",
        hint="The red bars have two causes. Which of them can you remove without "
        "waiting longer?",
        explanation="Indirect probes get round broken links. Only waiting tolerates a "
        "pause, and each second of it delays the detection of a crash.",
        goal=_is_tuned,
        near_misses=[
            (
                lambda board: not _has_set_faults(board),
                "Undo: the faults must stay as they were.",
            ),
            (
                lambda board: not board.history.mistakes("dead"),
                "That is accurate, but too slow.",
            ),
        ],
        solution=[
            Step("Raise Intermediaries to 2.", ask("intermediaries", 2)),
            Step("Set Suspicion to 5 s.", ask("timeout", 5)),
        ],
        setup=[
            ("timeout", [3]),
            ("intermediaries", [0]),
            ("link", ["n2"]),
            ("link", ["n4"]),
            ("resume", [7.5]),
            ("crash", [12]),
        ],
    ),
)

TIME = {"time": Number(0, END, 0.5, "s")}
LAB = BoardLab(
    "foundations/failure_detection",
    DetectorBoard,
    title="Slow or dead?",
    caption="n3 pauses for 5 s. The others suspect it, until it refutes that.",
    instructions="Drag n3's “resume” or “crash”. The switches cut its links, and "
    "the sliders tune the detector.",
    opening=[("resume", [5.5])],
    design="Correct",
    challenges=CHALLENGES,
    asks={
        "resume": TIME,
        "crash": TIME,
        "link": {"member": Choice(OBSERVERS)},
        "timeout": {"seconds": IntegerField(1, 10)},
        "intermediaries": {"count": IntegerField(0, 2)},
    },
)
