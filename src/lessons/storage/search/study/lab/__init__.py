"""An index whose segments the reader merges while editing its documents."""

from __future__ import annotations

from lessons.lab import (
    CORRECT,
    BoardLab,
    Challenge,
    Choice,
    Step,
    ask,
)
from lessons.minimal.search import IndexWriter, analyze
from lessons.storage.search.study.lab.board import SegmentBoard
from lessons.storage.search.study.lab.view import IDS
from lessons.storage.search.study.minimal_checks import ForgetfulMerge

NAIVE = "merge loses deletions"


def _scores_highly(board: SegmentBoard) -> bool:
    is_unchanged = (
        analyze(board.query) == ["fox"] and board.refreshed.get(1) == "red fox"
    )
    return is_unchanged and board.scores.get(1, 0) > 0.2


REFRESH = Step("Refresh.", ask("refresh"))
BUFFERED = (lambda board: board.writer.buffer, "That change is only buffered so far.")
CHALLENGES = (
    Challenge(
        "Cut the power before a refresh. What becomes of document 4?",
        situation="Document 4 contains “fox”, but it is still in the buffer.",
        hint="The buffer is in memory. Where else is the write?",
        explanation="The write was durable before it was visible. Recovery replays "
        "the log, and ends with a refresh.",
        goal=lambda board: 4 in board.recovered and 4 in board.refreshed,
        solution=[Step("Cut the power.", ask("crash"))],
        near_misses=[(lambda board: 4 in board.refreshed, "Undo that refresh.")],
        predictions=("Lost", "Still buffered", "Searchable"),
        answer="Searchable",
    ),
    Challenge(
        "Raise document 1's score for “fox” above 0.2, without changing its text.",
        situation="Three of the four documents contain “fox”.",
        hint="A rare term is worth more than a common one.",
        explanation="A score depends on the other documents, through the collection "
        "statistics. That is why shards must add up theirs before they score.",
        goal=_scores_highly,
        solution=[
            Step("Write “red hen” to document 3.", ask("write", 3, "red hen")),
            REFRESH,
        ],
        near_misses=[BUFFERED],
        setup=[("refresh", [])],
    ),
    Challenge(
        "Make a deleted document reappear in Bob's results.",
        situation="This writer's merge ignores whatever happens to its input segments "
        "after it has copied them.",
        hint="Delete a document after a merge has copied it.",
        explanation="The refresh marked the deletion in an input of the merge, which "
        "the unmarked copy then replaced.",
        goal=lambda board: board.scores.keys() - board.refreshed.keys(),
        solution=[
            Step("Drag segment 1 onto segment 2.", ask("merge", 1, 2)),
            Step("Delete document 1.", ask("delete", 1)),
            REFRESH,
            Step("Click Finish merge.", ask("finish")),
        ],
        near_misses=[
            BUFFERED,
            (
                lambda board: board.is_wrong,
                "An old text is back. Bob must search for a deleted document.",
            ),
            (
                lambda board: len(board.refreshed) < len(IDS) and not board.merging,
                "That deletion is safe. Delete and refresh while a merge of the "
                "document's segment is unfinished.",
            ),
        ],
        setup=[("refresh", [])],
        parameters={"design": NAIVE},
        correct={"design": CORRECT},
        comparison="The correct merge marks every copy that is no longer live in its "
        "inputs.",
    ),
)

LAB = BoardLab(
    "storage/search",
    SegmentBoard,
    title="Edit and merge an index. What does a search see?",
    caption="A search for “fox” finds documents 3 and 1, but not the buffered 4.",
    instructions="Click a Doc to change it. Drag one segment onto another to begin a "
    "merge. Type any query.",
    challenges=CHALLENGES,
    parameters={
        "design": Choice(
            {CORRECT: IndexWriter, NAIVE: ForgetfulMerge},
            help="The listing, or a naive design.",
        )
    },
)
