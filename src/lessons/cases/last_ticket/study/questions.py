"""The questions, kept here so that the notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION = Quiz(
    "No server fails, and no message is lost. Which designs can sell more than 30 "
    "tickets?",
    ["None", "Only the CRDT counter", "The counter and the quorum register"],
    answer="C",
    why="The register makes each read and each write atomic, but a purchase consists "
    "of one of each. Another purchase can happen between them.",
)

PROBLEM = Quiz(
    "An advertiser has a budget of 100,000 impressions. Each of our three regions "
    "shows 50 of them per second, and must decide within 10 ms. You may exceed the "
    "budget by 1% at your own expense.\n\n"
    "(a) Which designs are fast enough?\n\n"
    "(b) By how much does a CRDT counter overshoot if news of a sale takes 2 s to "
    "spread?\n\n"
    "(c) What if one region is cut off for the last minute of the budget, and stays "
    "so?\n\n"
    "(d) Keep within 1% under any partition.",
    answer="(a) Only the counter and escrow, since the shortest round trip is 70 "
    "ms.\n\n"
    "(b) Each region misses 2 × 2 × 50 = 200 impressions, and stops when the true "
    "total is about 100,200, or 0.2% too many.\n\n"
    "(c) 60 × 150 = 9,000 impressions remain, and each side shows them all, so the "
    "excess is 9%.",
    why="(d) Use escrow in small batches. A Raft group owns the budget, and grants "
    "each region 500 impressions whenever it has fewer than 100 left. That is one "
    "commit per region every 10 s, requested 2 s before it is needed. The budget is "
    "never exceeded, and a crashed region holds fewer than 600 impressions. However, a "
    "region that is cut off stops showing this advertisement within 12 s.",
)
