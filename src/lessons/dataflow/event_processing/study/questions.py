"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "The server from the opening gets a queue with capacity 30, and discards requests "
    "that do not fit. It is again slow from 2 s to 4 s. When does goodput recover?",
    ["At 4 s", "A few seconds later", "Not while the clients keep sending"],
    answer="C",
    why="A request at the back of a full queue waits for 3 s, and its client times out "
    "after 0.8 s. Every request is retried, so the queue stays full.",
)

PREDICTION_2 = Quiz(
    "A source sends every order to an archive and to a dashboard. Both edges block "
    "when their small queues are full. The dashboard crashes, and Alice submits 12 "
    "orders. How many reach the healthy archive?",
    ["All 12", "Only the first few", "None"],
    answer="B",
    why="The source must keep each order until the dashboard has it. Once it holds as "
    "many as it can, it accepts no more, and the archive gets no more either.",
)

QUESTION_1 = Quiz(
    "A sensor reports a temperature ten times per second to a display that sometimes "
    "hangs. Which overflow policy fits?",
    ["Block", "Reject", "Drop newest", "Drop oldest"],
    answer="D",
    why="Only recent values matter, and the sensor can neither wait nor retry.",
)

QUESTION_2 = Quiz(
    "A sender has sent 6 items. It receives a grant with limit 8, and then a delayed "
    "one with limit 5. How many more items may it send?",
    ["None", "2", "5", "7"],
    answer="B",
    why="It keeps the highest limit, so its credit is 8 − 6 = 2.",
)

QUESTION_3 = Quiz(
    "In a pipeline A → B → C → D, the input queues of B and C are always full, and "
    "that of D is empty. Which stage should you speed up?",
    answer="C.",
    why="C has input and its output is not blocked. B is only waiting for C's credit.",
)

QUESTION_4 = Quiz(
    "After an outage, a colleague doubles the capacity of every queue. What gets "
    "better, and what gets worse?",
    answer="Larger bursts are absorbed, but under overload the wait doubles.",
    why="If the wait now exceeds the timeout, the change can turn a brief overload "
    "into a metastable failure.",
)
