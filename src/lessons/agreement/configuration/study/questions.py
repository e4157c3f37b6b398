"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "A configuration server opens the next wave whenever the bake time passes "
    "without a failure report. A bad value freezes each machine that loads it, "
    "including its agent. How far does the value spread?",
    ["To the whole fleet.", "To half of the fleet.", "To the canary only."],
    answer="A",
    why="A frozen machine sends no failure report, so every wave appears to succeed.",
)

QUESTION_1 = Quiz(
    "Why does an agent count an attempt before it applies the value?",
    answer="The value may crash the agent too, leaving no chance to record it.",
    why="Without the count on disk, every restart would look like the first attempt.",
)

QUESTION_2 = Quiz(
    "Version 7 is stable, and version 8 fails on the canary. Which version does the "
    "fleet run after the rollback?",
    ["Version 7.", "Version 8, with the old value.", "Version 9, with the old value."],
    answer="C",
    why="Agents accept only higher versions, and version 8 must keep its meaning.",
)
