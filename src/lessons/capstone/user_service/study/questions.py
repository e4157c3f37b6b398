"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "The database can execute 20 queries per second, but 30 are requested. With 3 "
    "connections each, our two instances serve 20 and reject 10. We give each "
    "instance 10 connections, and an attempt still times out after 0.5 s. How many "
    "requests per second are served now?",
    ["None.", "Still 20.", "All 30."],
    answer="A",
    why="Twenty queries now queue in the database, so each takes 20 × 50 ms = 1 s. The "
    "gateway gives up after 0.5 s.",
)

QUESTION_1 = Quiz(
    "An instance commits an update, and crashes before it invalidates the cache. What "
    "removes the stale entry? Is FreshReads violated in the meantime?",
    answer="The relay removes it, and FreshReads is not violated.",
    why="The event was committed with the row, and stays in the outbox until the "
    "cache acknowledges. The client never received status 200.",
)

QUESTION_2 = Quiz(
    "Our service survives the loss of its only cache. Would it still do so with "
    "three times as many visitors?",
    answer="Not fully: it would have to reject about a third of the requests.",
    why="With the cache, 15 of the 30 requests per second reach the database. Without "
    "it, all 30 do, and the capacity is 20. Growth has made the cache essential, "
    "although no code has changed.",
)

QUESTION_3 = Quiz(
    "Both gateways crash. Does RequestsFailing fire?",
    answer="No, because the servers that count the failures are gone.",
    why="A complete set of alerts also needs a rule for missing data, or a probe that "
    "sends requests from outside, as a user would. You can try this in the lab.",
)
