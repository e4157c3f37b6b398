"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.agreement.locks.study.view import LEASE_VIEW
from lessons.classroom import Edit, SuggestedEdits
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Alice now reads her clock immediately before each write, and sends the write "
    "only if her lease has not expired. Is the document safe?",
    ["No.", "Yes, if her clock is accurate.", "Yes, if she also asks the server."],
    answer="A",
    why="She can be paused between the check and the write. Even without a pause, the "
    "network can delay her write until after Bob's. No check at the sender can "
    "control when a message arrives.",
)

PREDICTION_2 = Quiz(
    "The document is a counter with the value 5. Alice (token 1) reads it and pauses. "
    "Bob (token 2) reads it too. Then Alice writes 6, and finally Bob writes 6. If "
    "only writes are checked, which write is rejected?",
    ["Alice's", "Bob's", "Neither"],
    answer="C",
    why="When Alice's write arrives, storage has not yet recorded token 2.",
)

QUESTION_1 = Quiz(
    "A client sends a renewal at 200 s on its clock, and the grant arrives at 202 s. "
    "The TTL is 20 s, and its clock may be 5% slow. What is its deadline?",
    ["219 s", "220 s", "221 s", "222 s"],
    answer="A",
    why="It counts from the request: 200 + 20 × 0.95 = 219.",
)

QUESTION_2 = Quiz(
    "Alice's lease has expired, and Bob has been granted the lock but has not yet "
    "contacted storage. Alice's write arrives. Is it accepted, and is that a problem?",
    answer="It is accepted, and that is safe.",
    why="Storage has not seen Bob's token. Her write takes effect before anything "
    "that Bob does, exactly as if it had arrived on time.",
)

QUESTION_3 = Quiz(
    "A nightly job takes a lock, and then emails an invoice to each customer. Does "
    "the lock ensure that no customer receives two?",
    answer="No.",
    why="A paused holder can continue after another has taken over, and a mail server "
    "does not check tokens. The component that sends the mail would have to reject "
    "duplicates, for example by invoice number.",
)

EDITS = SuggestedEdits(
    "agreement/locks",
    Edit(
        "LockServer.on_release",
        "self.is_current(request.token)",
        "self.holder == sender",
    ),
    Edit("LockServer.on_release", "self.set_holder(None)", "self.holder = None"),
    view=LEASE_VIEW,
)
