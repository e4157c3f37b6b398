"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "Suppose that the cloud stores every packet identifier that a device has used. It "
    "acknowledges a PUBLISH with a known identifier, but does not deliver it. Is every "
    "reading now delivered exactly once?",
    ["Yes.", "No, some are never delivered.", "No, some are still delivered twice."],
    answer="B",
    why="After a PUBACK, the device is free to use the same identifier for a new "
    "reading, and after 65,535 readings it must reuse one. The cloud would take that "
    "reading for a retransmission.",
)

PREDICTION_2 = Quiz(
    "While a lamp is offline, Alice taps on, off and on in her app. Each tap is queued "
    "as a QoS 2 command. What does the lamp do when it reconnects the next day?",
    ["Nothing.", "It turns on.", "It turns on, off and on again."],
    answer="C",
    why="Every command is delivered exactly once and in order. For a garage door, "
    "replaying yesterday's commands would be worse than losing them.",
)

QUESTION_1 = Quiz(
    "A QoS 2 sender has received PUBREC. What may it forget?",
    ["Nothing yet.", "The message, but not its packet identifier.", "Both."],
    answer="B",
    why="The receiver has the message, but keeps its identifier until PUBREL.",
)

QUESTION_2 = Quiz(
    "A sender reuses a packet identifier right after sending PUBREL, without waiting "
    "for PUBCOMP. How can it lose a reading?",
    answer="PUBREL is lost, so the receiver still holds the old reading under that "
    "identifier. It takes the new PUBLISH for a retransmission and keeps only one.",
    why="Only PUBCOMP tells the sender that the identifier is free on both sides.",
)

QUESTION_3 = Quiz(
    "Why is it safe to send the desired state without acknowledgements?",
    answer="It is lost only with its connection, and the next one resends it.",
    why="This would not work for changes alone, since no later message repeats them.",
)
