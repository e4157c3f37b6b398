"""The questions, kept here so that the notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION = Quiz(
    "With consistency tokens, what can Bob see just after his access was revoked?",
    ["Nothing", "The old post, but not the new one", "Both posts"],
    answer="B",
    why="The old post carries an old position, which even a lagging follower has "
    "reached. The design protects only content that is written after the revocation.",
)

PROBLEM = Quiz(
    "A company's 60,000 active users each make one request per second. Its permission "
    "leader can answer 2,000 per second. A dismissed employee must lose all access "
    "within five minutes.\n\n"
    "(a) Which lifetimes of a signed token are possible?\n\n"
    "(b) The service must also survive two minutes without the leader. When should "
    "clients renew?\n\n"
    "(c) Can it survive ten minutes of a partition from the leader?",
    answer="(a) At least 60,000 / 2,000 = 30 s, and at most 300 s, less the error of "
    "the clocks.\n\n"
    "(b) A token must always have 120 s left. For example, let it last 290 s and renew "
    "it every 150 s, which makes 400 renewals per second.",
    why="(c) No. A server that hears nothing for ten minutes cannot know whether an "
    "employee was dismissed in the first of them. No design can tolerate a partition "
    "that is longer than its deadline for revocation.",
)
