"""The questions, kept here so that the notebook does not show the answers."""

from lessons.viz import Quiz

PREDICTION = Quiz(
    "The log has idempotent producers, and the stream job has exactly-once output. "
    "If the job simply counts records, can it bill a click twice?",
    ["No", "Only after a crash", "Yes, even without a crash"],
    answer="C",
    why="When a phone sends a click again, the collector writes a new record with a "
    "new sequence number. The job counts each of the two records exactly once.",
)

PROBLEM = Quiz(
    "You receive 20,000 clicks per second, and phones may resend a click for up to "
    "seven days. Remembering an ID takes 50 bytes. Campaigns must stop within a minute "
    "of exhausting their budgets, and invoices are monthly.\n\n"
    "(a) How much state does an idempotent consumer need?\n\n"
    "(b) What must it do with a click that is eight days old?\n\n"
    "(c) 99.9% of duplicates come within ten minutes. Design something cheaper.",
    answer="(a) 20,000 × 604,800 × 50 bytes is about 600 GB.\n\n"
    "(b) Drop it. Its ID may have been forgotten, and missing a click is better than "
    "billing it twice.",
    why="(c) Enforce the budgets with a stream job that remembers ten minutes of IDs, "
    "which is 600 MB. Compute the invoices with a batch that runs seven days after the "
    "end of the month, and caps each at its budget. The job's rare duplicates then "
    "stop a campaign slightly early, but nobody pays for them.",
)
