"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.foundations.failure_detection.study.view import TABLES_VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "A group grows from 10 to 1,000 members, each of which still sends one ping per "
    "period. How long does it now take until some member pings one that has crashed?",
    ["About as long as before.", "About 3 times as long.", "About 100 times as long."],
    answer="A",
    why="There are 100 times as many targets, but also 100 times as many probers. If "
    "m members each pick one of m targets, all miss the crashed one with probability "
    "(1 − 1/m)^m, which approaches 1/e ≈ 0.37. The first ping therefore comes after "
    "about 1 / (1 − 0.37) ≈ 1.6 periods on average.",
)

QUESTION_1 = Quiz(
    "A member receives these updates about n3, in this order: suspect #2, alive #2, "
    "dead #1. What does its table say afterwards?",
    ["suspect #2", "alive #2", "dead #1"],
    answer="A",
    why="Incarnation 2 overrides incarnation 1, and within it, suspect overrides "
    "alive. To clear the suspicion, n3 must announce alive #3.",
)

QUESTION_2 = Quiz(
    "A detector reports a phi of 3. What does that tell you?",
    [
        "The node is dead with probability 99.9%.",
        "According to the fitted distribution, 1 in 1,000 intervals is this long.",
        "Three heartbeats have been missed.",
    ],
    answer="B",
    why="Phi describes how unusual the silence is for a live node. If crashes are "
    "much rarer than 1 in 1,000 intervals, most such silences are false positives.",
)

QUESTION_3 = Quiz(
    "Why not let any member that gets an ack from a suspect increment the suspect's "
    "incarnation number?",
    answer="The ack may have been sent before a crash.",
    why="A delayed ack would then override a correct suspicion. Two members could also "
    "assign the same number at different times, so it would no longer identify a "
    "statement by the suspect itself.",
)

QUESTION_4 = Quiz(
    "A member's database is deadlocked, but the thread that answers pings still runs. "
    "What does SWIM report?",
    answer="That the member is alive.",
    why="This is a gray failure. A probe tests only the code that answers it, so "
    "services also need health checks that exercise their real work.",
)

EDITS = SuggestedEdits(
    "foundations/failure_detection",
    Edit(
        "SwimNode.apply", "== self.name", '== self.name and update.state == "suspect"'
    ),
    Edit("SwimNode.apply", "update.incarnation + 1", "update.incarnation + 100"),
    view=TABLES_VIEW,
)
