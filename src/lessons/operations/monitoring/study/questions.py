"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "We change the naive monitor so that it discards a host's samples when a scrape "
    "fails. Host b crashes. When does the rule load > 80 fire for b?",
    ["At once.", "After a few minutes.", "Never."],
    answer="C",
    why="No sample of b exceeds 80, so the result is the same as for a healthy host.",
)

PREDICTION_2 = Quiz(
    "Suddenly all requests fail. How soon does the error ratio over the last hour "
    "exceed 1.44%?",
    ["After about a minute.", "After 5 minutes.", "After an hour."],
    answer="A",
    why="With steady traffic, 1.44% of an hour's requests arrive in 52 seconds.",
)

QUESTION_1 = Quiz(
    "A rule has for = 90 s and is evaluated every 30 s. Its condition is true at 30 "
    "and 60 s, false at 90 s, and true from 120 s on. When does the alert fire?",
    answer="At 210 s.",
    why="The false evaluation resets the timer, which starts again at 120 s.",
)

QUESTION_2 = Quiz(
    "Why not run a TargetDown rule in the monitor to watch the monitor itself?",
    answer="A crashed monitor evaluates no rules.",
    why="Its failure must be noticed elsewhere, by a second monitor or by a dead man's "
    "switch that expects the watchdog alert.",
)

QUESTION_3 = Quiz(
    "Which of these deserves a page?",
    ["3% of logins fail.", "One of 50 replicas restarts.", "A CPU is 95% busy."],
    answer="A",
    why="It is the only one that users are certain to notice. With an SLO of 99.9%, "
    "its burn rate is 30, which exhausts a 30-day budget in one day.",
)
