"""The chapter's questions, kept here so that its notebook does not show the answers."""

from lessons.classroom import Edit, SuggestedEdits
from lessons.replication.sketches.study.view import VISITORS_VIEW
from lessons.viz import Quiz

PREDICTION_1 = Quiz(
    "An aggregator merges every report into a running total. The network delivers "
    "one report twice. Which kinds of sketch are now wrong?",
    ["All four", "Count-min and DDSketch", "Bloom filter and HyperLogLog", "None"],
    answer="B",
    why="Repeating an OR or a maximum changes nothing, but repeating a sum counts "
    "every event in that report twice.",
)

QUESTION_1 = Quiz(
    "You keep one HyperLogLog per minute. How do you count the last hour's visitors?",
    answer="Merge the 60 sketches and query the result. Adding the 60 counts would "
    "count a visitor once for each minute in which they were active.",
)

QUESTION_2 = Quiz(
    "A Bloom filter has a false positive rate of 1%. You look up 10 items that are "
    "present and 1,000 that are absent. What fraction of its yes answers is wrong?",
    answer="About half: there are 10 true positives and about 10 false ones. The "
    "rate is a fraction of the absent items, not of the yes answers.",
)

QUESTION_3 = Quiz(
    "A count-min sketch with ε = 0.01 has seen a million requests, and estimates "
    "4,000 for Alice. What can you conclude?",
    answer="She sent at most 4,000. An overestimate of up to εN = 10,000 is within "
    "the error bound, so she may have sent none at all.",
)

EDITS = SuggestedEdits(
    "replication/sketches",
    Edit(
        "Server.start",
        'self.disk.get("incarnation", 0) + 1',
        "self.rng.getrandbits(48)",
    ),
    Edit(
        "DDSketch.quantile",
        "2 * self.gamma**bucket / (self.gamma + 1)",
        "self.gamma ** (bucket - 0.5)",
    ),
    view={**VISITORS_VIEW, "views": {"minimal_kinds": {"layout": ["lanes"]}}},
)
