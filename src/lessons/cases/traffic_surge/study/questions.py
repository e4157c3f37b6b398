"""The questions, kept here so that the notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION = Quiz(
    "The clients retry twice, with exponential backoff and jitter. How long after "
    "the end of the surge does the service recover?",
    ["At once", "After about two minutes", "Never"],
    answer="C",
    why="While the queue is full, every attempt times out, so two users per second "
    "send six requests. The servers complete four, and the queue stays full. Backoff "
    "postpones the retries, but does not reduce their number.",
)

PROBLEM = Quiz(
    "A service gets 1,000 requests per second, of which 10% are purchases. A server "
    "handles 100 per second, and costs $0.10 an hour. Once a month, without warning, "
    "traffic jumps to 8,000 per second, and autoscaling from the usual 20 servers "
    "takes five minutes to add any. A failed purchase costs $0.50, and other failures "
    "cost nothing.\n\n"
    "(a) What does random shedding lose?\n\n"
    "(b) What would enough spare servers cost for a month of 720 hours?\n\n"
    "(c) Can you do better than both?",
    answer="(a) 6,000 × 300 = 1.8 million requests fail, including 180,000 purchases, "
    "which costs $90,000.\n\n"
    "(b) 60 more servers cost 60 × 720 × $0.10 = $4,320.",
    why="(c) Shed by priority: the 800 purchases per second fit on the usual servers. "
    "However, question the premise, because people who cannot browse will not buy. If "
    "that loses even 5% of those purchases, the spare servers are cheaper.",
)
