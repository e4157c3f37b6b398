"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "We add a print statement as the first line of `order`. How often does it print "
    "during a whole order, if nothing crashes?",
    ["Once", "Four times", "Five times"],
    answer="C",
    why="Every workflow task runs the code from the top. There are four tasks in the "
    "table, and a fifth that completes the workflow. Only commands are protected "
    "from repetition, so side effects belong in activities.",
)

QUESTION_1 = Quiz(
    "A workflow has five activities. Three results are recorded, and the worker "
    "crashes just after executing the fourth. How many activities does the next "
    "worker execute?",
    ["1", "2", "5"],
    answer="B",
    why="Three results come from the history. The fourth activity has no recorded "
    "result, so it is executed again with the same key, followed by the fifth.",
)

QUESTION_2 = Quiz(
    "Orders have reserved their items and are waiting for the timer. Which change "
    "blocks them?",
    ["Renaming reserve", "Adding a final step", "Making the timer longer"],
    answer="A",
    why="Replay compares the kinds and names of the recorded commands. A timer that "
    "has already started keeps its original deadline.",
)

QUESTION_3 = Quiz(
    "An activity generates a random UUID and sends it to the bank as its idempotency "
    "key. Is Alice safe from a double charge?",
    answer="No.",
    why="Each attempt generates a new key, so the bank sees unrelated requests. The "
    "key must be determined by the history.",
)
