"""The recorded runs that the chapter plays, with their commentary."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from lessons.agreement.raft.raft import Raft
from lessons.agreement.raft.study import minimal_naive
from lessons.agreement.raft.study import minimal_scenarios as scenarios
from lessons.agreement.raft.study.checks import naive
from lessons.agreement.raft.study.checks.counterexamples import COUNTEREXAMPLES
from lessons.agreement.raft.study.checks.observation import watched
from lessons.agreement.raft.study.narration import message_tone
from lessons.agreement.raft.study.view import (
    STYLE,
    VIEW,
    draw_cluster,
    draw_servers,
)
from lessons.check import counterexample_for
from lessons.minimal.raft import RaftServer
from lessons.trace import Changed, Trace
from lessons.viz import Mark, Player, play
from lessons.viz.draw import Scene

FAILOVER_SEED = 29  # The first election after the crash is a split vote.

#: A node, a field, a time and a text, as the arguments of :func:`mark`.
Annotation = tuple[str, str, float, str]


def mark(
    trace: Trace, node: str, field: str, since: float, text: str, run: int = 0
) -> list[Mark]:
    """Mark the first change of a node's field after time ``since``.

    The list is empty if there is none, as may happen after a reader edits the code.
    """
    changes = trace.only(Changed, node=node)
    found = [e for e in changes if e.time > since and field in e.after]
    return [Mark(event.index, text, run) for event in found[:1]]


def marks(trace: Trace, *annotations: Annotation, run: int = 0) -> list[Mark]:
    """Return a mark for each tuple of a node, a field, a time and a text."""
    return [
        each for annotation in annotations for each in mark(trace, *annotation, run=run)
    ]


def ending(trace: Trace, text: str, run: int = 0) -> list[Mark]:
    """Mark the last event of a run."""
    return [Mark(len(trace.events) - 1, text, run)]


def lost_write() -> Player:
    """A leader that replies before replicating loses an acknowledged write."""
    trace = scenarios.lost_write(minimal_naive.RepliesBeforeCommit).run(until=0.6)
    annotations = marks(
        trace,
        (
            "alice",
            "acknowledged",
            0.2,
            "n1 is cut off, but stores x and tells Alice that it is committed.",
        ),
        (
            "n2",
            "voted_for",
            0.4,
            "n2 and n3 hear nothing from n1, so they vote for n3. Neither has x.",
        ),
        (
            "n1",
            "entries",
            0.42,
            "The partition has healed. n1 copies the new leader's log, and loses x.",
        ),
    )
    return play(
        trace,
        style=STYLE,
        layout=[
            Scene(
                partial(draw_cluster, with_progress=False),
                messages=message_tone,
                partitions=False,
            )
        ],
        marks=annotations
        + ending(trace, "Alice was promised x at index 2, but no log contains it."),
        opening=True,
        title="An acknowledged write is lost",
        caption="The leader replies before any follower has the write. The ring around "
        "a follower shows how much longer it will wait to hear from a leader.",
    )


def failover_run() -> Trace:
    """Return a run with an election, a crash, a split vote and another election."""
    return scenarios.failover(FAILOVER_SEED).run(until=0.8)


def election() -> Player:
    """Five servers elect a leader, lose it, split the vote and try again."""
    trace = failover_run()
    annotations = marks(
        trace,
        (
            "n1",
            "voted_for",
            0.1,
            "n3's timer expired first. It has started term 1, voted for itself, and "
            "asked the others for their votes.",
        ),
        (
            "n1",
            "entries",
            0.16,
            "Three votes of five made n3 the leader. Its heartbeats keep resetting "
            "the other timers.",
        ),
        (
            "n1",
            "role",
            0.4,
            "n3 has crashed. n5 and n1 time out almost together, and both start term "
            "2.",
        ),
        (
            "n1",
            "tally",
            0.48,
            "The vote splits two against two, so term 2 has no leader.",
        ),
        (
            "n2",
            "role",
            0.6,
            "With new random timeouts, n2 is well ahead of the others and starts term "
            "3.",
        ),
        ("n2", "role", 0.68, "n2 wins term 3."),
    )
    return play(
        trace,
        style=STYLE,
        layout=[Scene(draw_servers, messages=message_tone)],
        marks=annotations,
        title="Three elections",
        caption="The ring around each server is its election timer. A candidate fills "
        "a dot for each vote, and colours stand for terms.",
    )


def log_repair() -> Player:
    """A new leader repairs one log with missing entries and one with extra entries."""
    trace = scenarios.divergent_logs().run(until=0.32)
    annotations = marks(
        trace,
        (
            "n1",
            "role",
            0.12,
            "n1 wins term 5, appends a no-op, and guesses that each follower needs "
            "index 6 next.",
        ),
        (
            "n1",
            "next",
            0.14,
            "The consistency check fails, so the leader moves the next index back.",
        ),
        (
            "n3",
            "entries",
            0.14,
            "n3 matches at index 3. It replaces its three entries from term 3 with "
            "the leader's entry 4.",
        ),
        (
            "n2",
            "entries",
            0.14,
            "n2 matches at index 2, and starts to receive its missing entries.",
        ),
        (
            "n1",
            "commit_index",
            0.14,
            "The no-op from term 5 is on a majority, which commits all six entries.",
        ),
    )
    return play(
        trace,
        **VIEW,
        marks=annotations + ending(trace, "All three logs are identical."),
        title="Repairing two logs",
        caption="The line under a follower's log ends at the leader's match_index for "
        "it, and the triangle points at its next_index.",
    )


def election_restriction() -> Player:
    """A server that lacks a committed entry is the first to time out."""
    designs = {
        "Raft": RaftServer,
        "without the restriction": minimal_naive.NoElectionRestriction,
    }
    runs = {
        name: scenarios.stale_candidate(design).run(until=0.72)
        for name, design in designs.items()
    }
    correct, broken = runs.values()
    missed = (
        "alice",
        "acknowledged",
        0.2,
        "n1 and n2 store x, so n1 has committed it. n3 has missed it.",
    )
    annotations = marks(
        correct,
        missed,
        (
            "n2",
            "term",
            0.4,
            "n1 has crashed, and n3 asks for votes. n2 refuses, because its own log "
            "is more up-to-date.",
        ),
        ("n2", "role", 0.6, "n2 times out and wins, so x survives."),
    )
    candidate = ("n3", "role", 0.4, "n1 has crashed, and n3 asks for votes.")
    annotations += marks(broken, missed, candidate, run=1)
    return play(
        runs,
        **VIEW,
        marks=annotations
        + ending(
            broken,
            "n2 has voted for n3, which now leads without the committed entry x.",
            1,
        ),
        title="A candidate with a stale log",
        caption="Select the second run to see the same faults without the election "
        "restriction.",
    )


# The steps that all runs of Figure 8 share.
FIGURE_8_STEPS = (
    ("n2", "entries", 0.06, "(a) n1 leads term 2, and x reaches only n2."),
    ("n5", "entries", 0.12, "(b) n5 wins term 3, and stores its no-op at index 2."),
    ("n3", "entries", 0.2, "(c) n1 leads term 4. With n3, a majority now stores x."),
)


def figure_8() -> Player:
    """The paper's Figure 8 with the naive commit rule, and both endings in Raft."""
    broken = scenarios.figure_8(minimal_naive.CommitsOldTermEntries).run(until=0.5)
    overwritten = scenarios.figure_8(RaftServer).run(until=0.48)
    survives = scenarios.figure_8(RaftServer, crash_early=False).run(until=0.4)
    runs = {
        "commit by counting": broken,
        "Raft, ending (d)": overwritten,
        "Raft, ending (e)": survives,
    }
    endings = (
        "(d) n5 wins with the votes of n3 and n4, without the committed entry x.",
        "(d) n5 overwrites x. That is allowed, because x was never committed.",
        "n2 and n3 refuse to vote for n5, so it cannot win.",
    )
    unsafe_commit = "n1 counts three copies, and commits x."
    safe_commit = "(e) The entry from term 4 is on a majority, which also commits x."
    annotations = mark(broken, "n1", "commit_index", 0.2, unsafe_commit)
    annotations += mark(survives, "n1", "commit_index", 0.2, safe_commit, run=2)
    for run, trace in enumerate(runs.values()):
        annotations += marks(trace, *FIGURE_8_STEPS, run=run)
        annotations += ending(trace, endings[run], run)
    return play(
        runs,
        style=STYLE,
        layout=[
            Scene(
                partial(draw_cluster, with_clients=False),
                messages=False,
                partitions=False,
            )
        ],
        marks=sorted(
            annotations, key=lambda annotation: (annotation.run, annotation.event)
        ),
        title="Overwriting an entry that a majority stores",
        caption="Follow x at index 2. Messages are hidden. Unlike in the panels above, "
        "index 1 holds n1's no-op from term 2, and n2 receives n1's no-op from term 4. "
        "n5 therefore needs the votes of both n3 and n4.",
    )


def versus(
    design: type[Raft],
    title: str,
    *,
    shared: Sequence[Annotation],
    mistake: Annotation | None = None,
    failure: str,
    safeguard: Annotation,
    remedy: str,
) -> Player:
    """Play the counterexample of one of the full package's naive designs, and Raft.

    Args:
        design: The naive design.
        title: The player's title.
        shared: The commentary on the steps that both runs take.
        mistake: The naive design's wrong step, unless that ends its run.
        failure: The commentary at the end of the naive design's run.
        safeguard: The step that Raft takes instead.
        remedy: The commentary at the end of Raft's run.
    """
    example = counterexample_for(design, COUNTEREXAMPLES)
    broken = example.run(watched(design))
    correct = example.run(watched(Raft))
    return play(
        {example.title: broken, "Raft": correct},
        **VIEW,
        marks=[
            *marks(broken, *shared),
            *(mark(broken, *mistake) if mistake else []),
            *ending(broken, failure),
            *marks(correct, *shared, safeguard, run=1),
            *ending(correct, remedy, 1),
        ],
        title=title,
        caption=f"In the first run, {example.explanation}",
    )


def concurrent_changes() -> Player:
    """Two successive leaders each remove the other from the cluster."""
    return versus(
        naive.ReconfiguresBeforeCommit,
        "Two concurrent membership changes",
        shared=[
            (
                "n1",
                "commit_index",
                0.1,
                "n1 leads four servers, so a majority is three.",
            ),
            (
                "n1",
                "entries",
                0.19,
                "Alice asks n1 to remove n2. n1 is cut off, so only its own log "
                "has the change.",
            ),
            ("n2", "role", 0.34, "n2 wins term 2 with the votes of n3 and n4."),
        ],
        mistake=(
            "n2",
            "commit_index",
            0.38,
            "Bob asks n2 to remove n1. n2 commits that with n3 alone: they are two "
            "of the remaining three.",
        ),
        failure="n1 and n4 are also two of three, in n1's configuration. n1 wins "
        "term 3 without the entries that n2 committed.",
        safeguard=(
            "n1",
            "role",
            0.38,
            "Bob has asked n2 to remove n1. n2 has refused, because its no-op "
            "is not committed.",
        ),
        remedy="n1 has won term 3 and committed Alice's change. No committed entry "
        "is lost.",
    )


def stale_read() -> Player:
    """A deposed leader answers a read from its own state."""
    return versus(
        naive.ReadsLocally,
        "A read from a deposed leader",
        shared=[
            ("n1", "commit_index", 0.1, "n1 is the leader of term 1."),
            (
                "n2",
                "role",
                0.39,
                "n1 is cut off, and does not know that n2 has won term 2.",
            ),
            (
                "bob",
                "acknowledged",
                0.4,
                "n2 commits Bob's write of x. Next, Alice sends a read to n1.",
            ),
        ],
        failure="n1 answers from its own state, so Alice misses Bob's write.",
        safeguard=(
            "n1",
            "role",
            0.5,
            "n1 holds the read, because no majority confirms that it leads. When "
            "the partition heals, it steps down.",
        ),
        remedy="Alice has retried, and has read x from n2.",
    )
