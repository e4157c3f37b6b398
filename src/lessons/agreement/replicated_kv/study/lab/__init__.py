"""A lab in which the reader sends and retries requests by dragging them to servers."""

from lessons.agreement.replicated_kv.study.lab.board import RetryBoard
from lessons.agreement.replicated_kv.study.minimal_naive import LocalReads, NoSessions
from lessons.agreement.replicated_kv.study.minimal_scenarios import SERVERS
from lessons.lab import CORRECT, BoardLab, Challenge, Choice, Step, ask
from lessons.minimal.replicated_kv import KVServer

DESIGNS = {CORRECT: KVServer, "no sessions": NoSessions, "local reads": LocalReads}


def _send(server: str) -> Step:
    return Step(f"Drag the request to {server}.", ask("send", server))


SENT = [("send", ["n1"])]
CUT_OFF = Step("Cut off n1.", ask("toggle", "n1"))
CHALLENGES = (
    Challenge(
        "Get one request executed twice.",
        situation="These servers never use their session table. Drag Alice's request "
        "to a server.",
        hint="Send it to the leader. Then retry, as if the response had been lost.",
        explanation="Raft applied each entry once, but one request became two entries.",
        goal=lambda board: board.violates("ExactlyOnce"),
        solution=[_send("n1"), _send("n1")],
        setup=[],
        parameters={"design": "no sessions"},
        correct={"design": CORRECT},
        comparison="The retry still enters the log, but every server skips it.",
    ),
    Challenge(
        "Get the result of the same request from a different server.",
        situation="n1 has executed request 1. Suppose that its “OK” never reached "
        "Alice.",
        hint="Only a leader answers. Make the others elect a new one.",
        explanation="The session table is built from the log, so the new leader "
        "recognises a request that was first sent to another server.",
        goal=lambda board: len(board.answered_by) > 1,
        solution=[CUT_OFF, _send("n2")],
        setup=SENT,
    ),
    Challenge(
        "Get milk on the list twice, despite the session table.",
        situation="The servers are correct, and have executed request 1.",
        hint="How do the servers recognise a retry? Look at the buttons below.",
        explanation="With a new number, it is a new request. An application that "
        "gives up and submits again loses exactly-once semantics.",
        goal=lambda board: any(board.items(name).count("milk") > 1 for name in SERVERS),
        near_misses=[
            (
                lambda board: "milk " not in board.request.args,
                "This request is not for milk. Undo, and try another button.",
            )
        ],
        solution=[Step("Press Renumber.", ask("new", "same")), _send("n1")],
        setup=SENT,
    ),
    Challenge(
        "Make a read miss an acknowledged append.",
        situation="These leaders answer a get from their own list, without using the "
        "log.",
        hint="Append at a new leader, and then ask the old one.",
        explanation="A leader that is cut off does not know that it has been replaced.",
        goal=lambda board: board.violates("NoStaleReads"),
        near_misses=[
            (
                lambda board: board.acknowledged and not board.isolated,
                "Every server has that item. Cut off the leader before the next "
                "append.",
            )
        ],
        solution=[
            CUT_OFF,
            _send("n2"),
            Step("Press New get.", ask("new", "get")),
            _send("n1"),
        ],
        setup=[],
        parameters={"design": "local reads"},
        correct={"design": CORRECT},
        comparison="The old leader cannot commit the read, so Alice gets a timeout "
        "instead of a wrong answer.",
    ),
)

LAB = BoardLab(
    "agreement/replicated_kv",
    RetryBoard,
    title="You are the client library. Send, retry and fail over.",
    caption="Alice has sent request 1 twice, and every server has skipped the retry.",
    instructions="Drag the request to any server, even one that is cut off, and again "
    "to retry. The upright bar is the session table, meant to stop repeats.",
    opening=SENT * 2,
    challenges=CHALLENGES,
    parameters={"design": Choice(DESIGNS)},
)
