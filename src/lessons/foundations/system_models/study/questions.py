"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.foundations.system_models.study.view import VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Alice sends the idempotent request “set the price to £4” to a server that "
    "executes everything it receives. The reply is lost. Bob then sets the price to "
    "£5. Finally, Alice's retry arrives. What is the price?",
    ["£4", "£5"],
    answer="A",
    why="The retry overwrites Bob's change. Idempotence covers only repetitions with "
    "nothing in between, so even an idempotent operation may need the next step.",
)

QUESTION_1 = Quiz(
    "Alice's client crashes, restarts with its counter at 0, and makes a new deposit. "
    "What does our server do?",
    answer="It returns the result of her first deposit, and ignores the new one.",
    why="The ID alice/1 is already in the reply table. We assumed crash-stop clients. "
    "A client that restarts must keep its counter on disk, or use a new name.",
)

QUESTION_2 = Quiz(
    "Reliable broadcast achieves agreement over links that lose messages. Why does "
    "that not contradict the two generals theorem?",
    answer="It has no deadline.",
    why="One node may deliver a message arbitrarily long before another does. The "
    "generals must both have decided by dawn.",
)

QUESTION_3 = Quiz(
    "To save traffic, a node relays an update only if it has not heard from the origin "
    "for a second. Does agreement depend on that timeout being accurate?",
    answer="No, provided that the node relays all of the origin's updates when the "
    "origin falls silent, including any that reach it later from other nodes.",
    why="A crashed origin stays silent, so its updates are eventually relayed. If the "
    "origin is merely slow, the only harm is some unnecessary copies.",
)

EDITS = SuggestedEdits(
    "foundations/system_models",
    Edit(
        "ReliableBroadcast.receive",
        "update.origin != self.name",
        "update.origin == sender != self.name",
    ),
    Edit(
        "BestEffortBroadcast.send_to_peers",
        "self.peers",
        "sorted(set(self.peers) - {update.origin})",
    ),
    view=VIEW,
)
