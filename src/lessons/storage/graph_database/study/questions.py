"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "A large graph is partitioned by hashing. It grows, and we go from 4 shards to 8. "
    "What happens to the fraction of edges that are cut?",
    ["It rises from 3/4 to 7/8.", "It stays near 1/2.", "It falls from 1/4 to 1/8."],
    answer="A",
    why="Wherever one end of an edge is, the other end hashes to the same one of k "
    "shards with probability 1/k.",
)

PREDICTION_2 = Quiz(
    "A round trip takes 10 ms. Everyone has 100 friends, with almost no overlap. "
    "Fetching a person, their friends and their friends' friends one by one takes "
    "about 100 s. How fast could it be, if messages may be of any size?",
    ["10 ms", "30 ms", "About 1 s"],
    answer="B",
    why="Three rounds fetch 1, 100 and about 10,000 records. The coordinator cannot "
    "use fewer, because it learns each round's ids from the previous round.",
)

QUESTION_1 = Quiz(
    "A graph is hashed to 10 shards. What fraction of its edges is stored on two?",
    answer="About 90%.",
    why="Both ends of an edge have the same owner with probability 1/10.",
)

QUESTION_2 = Quiz(
    "Shards have a capacity of 100. A vertex has 4 neighbours on n1, whose load is 90, "
    "and 1 on n2, whose load is 50. Where does linear deterministic greedy put it?",
    answer="On n2.",
    why="n1 scores 4 × 0.1 = 0.4, and n2 scores 1 × 0.5 = 0.5.",
)

QUESTION_3 = Quiz(
    "All vertices of one worker have voted to halt, and it has sent no messages. Why "
    "can it not shut down?",
    answer="Another worker may still send a message that reactivates one of them.",
    why="Only the master, at the barrier, knows that no worker has work left.",
)
