"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "A merge copies the live documents of two segments into a new one. After it has "
    "copied document 7, Bob deletes that document, and the deletion is committed. The "
    "new segment then replaces the two old ones, and nothing else is done. Can a "
    "search find document 7?",
    ["No, because the deletion was committed.", "Yes.", "Only after a crash."],
    answer="B",
    why="The deletion was recorded in the bitmap of an old segment, which has now left "
    "the segment list. The copy is not marked.",
)

PREDICTION_2 = Quiz(
    "The documents are spread over three shards, and we want hits 11 to 20. How many "
    "hits must the coordinator request from each shard?",
    ["4", "10", "20", "60"],
    answer="C",
    why="The best 20 may all be on one shard, and no shard knows how many of its own "
    "hits belong on the first page.",
)

QUESTION_1 = Quiz(
    "The power fails during a commit, after the new segment files have been synced "
    "but before the rename. Which acknowledged writes are lost?",
    ["None.", "Those since the last refresh.", "Those since the last commit."],
    answer="A",
    why="Recovery starts from the old commit point, and the log still holds every "
    "later write.",
)

QUESTION_2 = Quiz(
    "In a document of average length, a term occurs once. By what factor does its "
    "contribution to the score grow if it occurs 100 times, at the same length?",
    answer="By a factor of about 2.2.",
    why="The weight rises from 1 / 2.2 = 0.45 to 100 / 101.2 = 0.99.",
)

QUESTION_3 = Quiz(
    "A merge has finished. Why can its input files not be deleted at once?",
    answer="An open searcher or the last commit point may still refer to them.",
    why="The searcher needs them for its next phase or page, and recovery starts from "
    "the commit point.",
)

QUESTION_4 = Quiz(
    "Which numbers must the shards share for their BM25 scores to be comparable?",
    answer="The number of documents, their total length, and the document frequency "
    "of each query term.",
    why="A document's length and term frequencies are already known on its own shard.",
)
