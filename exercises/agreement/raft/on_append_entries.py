"""Handle AppendEntries.

Follow the rules *Every server* and *On AppendEntries*, and remember who leads.

- `request` has `term`, `prev_log_index`, `prev_log_term`, `entries` and
  `leader_commit`.
- `self` has `term`, `role` (such as `Role.FOLLOWER`), `leader`, `last_index` and the
  list `log`. Each entry has a `term`, and `log[0]` is a placeholder.
- Its helpers are `update_term(term)`, which adopts a higher term,
  `reset_election_timer()`, `persist()` and `commit_to(index)`, which ignores a lower
  index.
- Always answer with `self.reply(AppendEntriesResponse(term, success, index))`. On
  success, `index` is the last one that the request covers. Otherwise it is
  `prev_log_index`.
"""

from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from lessons.check.scripted_peers import Scripted
from lessons.classroom import ListingFunction, expect_equal
from lessons.minimal.raft import (
    AppendEntries,
    AppendEntriesResponse,
    Entry,
    RequestVote,
    Role,
)

FUNCTION = ListingFunction("agreement/raft", "RaftServer.on_append_entries")
LEVEL = 2
MINUTES = 15
HINTS = [
    "There are two reasons to reject a request: an old term, and a missing or "
    "different previous entry. In the second case, the sender is still your leader.",
    "A request may be a delayed duplicate, so delete entries only if one has another "
    "term than the request's. Your entries beyond the request have not been checked, "
    "so neither commit nor acknowledge them.",
]


def on_append_entries(self, leader: str, request: AppendEntries) -> None: ...


stub = on_append_entries
solution = FUNCTION.original()
BUGS = {
    "forgets who leads": FUNCTION.changed("self.leader = leader", "pass"),
    "stays a candidate": FUNCTION.changed("self.role = Role.FOLLOWER", "pass"),
    "does not reset the timer": FUNCTION.changed("self.reset_election_timer()", "pass"),
    "obeys an old leader": FUNCTION.changed("request.term < self.term", "False"),
    "stores only one entry": FUNCTION.changed(
        "in request.entries", "in request.entries[:1]"
    ),
    "commits unchecked entries": FUNCTION.changed(
        "leader_commit, index", "leader_commit, self.last_index"
    ),
    "never commits": FUNCTION.changed("min(request.leader_commit, index)", "0"),
}
SUBTLE_BUGS = {
    "truncates without a conflict": FUNCTION.changed(
        "self.log[index].term != entry.term", "True"
    ),
    "does not save the entries": FUNCTION.changed("self.persist()", "pass"),
}


def samples(attempt: Any, rng: Random) -> Iterator[Callable[[], None]]:
    server = FUNCTION.class_with(attempt)
    term = rng.randint(3, 99)
    entries = tuple(Entry(term, command) for command in rng.sample("uvwxyz", 2))

    def the_entries_that_a_request_covers_are_stored_and_committed() -> None:
        run = Scripted(server, ["n2", "n3"])
        request = AppendEntries(term, 0, 0, entries, leader_commit=1)
        reply = run.send(request, "n2")
        given = f"a new server receives `{request}`"
        expect_equal(reply, AppendEntriesResponse(term, True, 2), given=given)
        expect_equal(
            {"log[1:]": run.node.log[1:], "applied": run.node.applied},
            {"log[1:]": list(entries), "applied": [entries[0].command]},
            given=given,
        )
        heartbeat = AppendEntries(term + 1, 1, term, (), leader_commit=2)
        reply = run.send(heartbeat, "n3")
        expect_equal(
            {"reply": reply, "commit_index": run.node.commit_index},
            {"reply": AppendEntriesResponse(term + 1, True, 1), "commit_index": 1},
            given=f"a server with two entries of term {term} receives `{heartbeat}`, "
            "which covers only the first",
        )

    def an_old_term_or_a_gap_is_rejected() -> None:
        old = AppendEntries(term - 1, 0, 0, (), 0)
        gap = AppendEntries(term, rng.randint(1, 9), term, entries, 0)
        for request in (old, gap):
            run = Scripted(server, ["n2", "n3"])
            run.node.term = term
            run.send(request, "n2")
            rejection = AppendEntriesResponse(term, False, request.prev_log_index)
            expect_equal(
                {"replies": run.received("n2")},
                {"replies": [rejection]},
                given=f"a server in term {term} with no entries receives `{request}`",
            )

    def a_candidate_follows_the_leader_of_its_term() -> None:
        for index, fit in enumerate(["match", "do not match"]):
            run = Scripted(server, ["n2", "n3"])
            run.expect("n2", RequestVote)
            for _ in range(10):
                run.send(AppendEntries(1, index, index, (), 0), "n2")
                run.wait(0.05)
            node = run.node
            expect_equal(
                {"term": node.term, "role": node.role, "leader": node.leader},
                {"term": 1, "role": Role.FOLLOWER, "leader": "n2"},
                given="for 0.5 s, a candidate in term 1 gets heartbeats of that term "
                f"from n2, which {fit} its log",
            )

    yield the_entries_that_a_request_covers_are_stored_and_committed
    yield an_old_term_or_a_gap_is_rejected
    yield a_candidate_follows_the_leader_of_its_term
