"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "A trace is kept because the database failed. "
    "Later its successful mail span arrives, and "
    "the collector samples it as if it were a new trace. What is usually stored?",
    [
        "All five spans",
        "Four spans, one of which has a missing parent",
        "Four spans that look like a complete trace",
    ],
    answer="C",
    why="On its own, the late span has no error, so it is usually dropped. It has no "
    "children that refer to it, so nothing reveals that it is missing.",
)

PREDICTION_2 = Quiz(
    "The search is the longest call. How much does the request gain if you halve it?",
    ["Nothing", "15 ms", "30 ms"],
    answer="A",
    why="The search runs alongside a sequence of 40 and 45 ms. When it returns, "
    "the front service is still waiting for the orders service.",
)

QUESTION_1 = Quiz(
    "The entry service samples 10%, and a tail sampler keeps every failed trace that "
    "it sees. What is the adjusted count of a stored failure?",
    answer="It is 10.",
    why="The tail sampler sees only a tenth of the failures, so the overall "
    "probability of keeping one is 0.1.",
)

QUESTION_2 = Quiz(
    "A load balancer spreads batches of spans over three tail-sampling collectors in "
    "turn. What goes wrong?",
    answer="Failed traces are stored incomplete.",
    why="Each collector sees only part of a trace. One that sees no failed span "
    "usually drops its part. Spans must be routed by trace ID.",
)

QUESTION_3 = Quiz(
    "The collector receives a batch, but its acknowledgement is lost, and the exporter "
    "sends the batch again. Why does no span appear twice?",
    answer="Spans are stored under their trace ID and span ID.",
    why="The second copy has the same key as the first, so it changes nothing.",
)
