"""The questions, kept here so that the notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION = Quiz(
    "A zone is destroyed, and so is one disk in another zone. What happens to the "
    "orders on three replicas, and to those under the erasure code?",
    ["Both keep all", "Both lose all", "The replicas keep most, and the code none"],
    answer="C",
    why="The code has two disks in each zone, so only three fragments remain. One "
    "replica remains, although it may lack the newest orders.",
)

PROBLEM = Quiz(
    "A database of 2 TB writes 100 GB of log per day, and takes a base backup every "
    "week. A restore copies the base at 250 MB/s, and then replays the log at 25 "
    "MB/s.\n\n"
    "(a) How long can a restore take?\n\n"
    "(b) Bring that below four hours.\n\n"
    "(c) How much storage do you then need to restore to any time in the last 30 "
    "days?\n\n"
    "(d) What would undo a DELETE within 15 minutes, if it is noticed within an hour?",
    answer="(a) The base takes 8,000 s, and a week's log takes 28,000 s, which makes "
    "ten hours.\n\n"
    "(b) With a daily base, it takes 8,000 + 4,000 s, or 3 h 20 min.\n\n"
    "(c) 31 bases and their logs take about 65 TB, unless the bases share their "
    "unchanged blocks.",
    why="(d) No restore can, because copying the base takes too long. Keep a replica "
    "that receives the log at once, but applies it two hours late. It can replay those "
    "8.3 GB, stopping before the DELETE, in under six minutes.",
)
