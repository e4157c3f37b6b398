"""Edits that need a rare race are exposed, and scenarios use the edited constants."""

import re
from importlib import import_module

import pytest

from lessons.classroom import check_edit
from tests.edits import edited, report_on, verdict_on
from tests.effort import one_in

PAXOS = "ConsensusAgreement"
PBFT = "ByzantineAgreement"
UNSAFE = [
    ("paxos", "Acceptor", "save(request.ballot, v", "save(self.promised, v", PAXOS),
    ("paxos", "select_value", "max(", "min(", PAXOS),
    ("paxos", "Learner", "(accepted.vote,", "(accepted.vote.value,", PAXOS),
    ("replicated_kv", "KVClient", "self.disk.sync()", "pass", "Linearizable"),
    ("locks", "LockServer", "self.holder is not None and ", "", "LeaseSafety"),
    ("isolation", "Shard", "while (start", "if (start", "Serializable"),
    ("isolation", "Shard", "keys.update(other.writes)", "pass", "Serializable"),
    ("isolation", "Transaction", "read.covers(key)", "False", "Serializable"),
    ("byzantine", "Replica", "len(signers) >= self.quorum and ", "", PBFT),
    ("byzantine", "Replica", "f: int = 1", "f: int = 0", PBFT),
    ("byzantine", "Replica", "self.accepted = {}", "pass", "VotesAreBinding"),
    ("byzantine", "Replica", ": proposal.view)", ": -proposal.view)", PBFT),
]
STALLING = [
    ("transactions", "Coordinator", "self.voting.remove(tx)", "pass"),
    ("transactions", "Coordinator", "float = 0.1", "float = 0.015"),
    ("paxos", "Learner", " // 2 + 1", ""),
    ("replicated_kv", "KVClient", "timeout = 0.1", "timeout = 0.002"),
    ("locks", "LeaseClient", "self.spawn(self.keep_alive(lease))", "pass"),
    ("locks", "Storage.on_write", " < ", " <= "),
    ("isolation", "Shard", "reply(Vote(yes))", "reply(Vote(False))"),
    ("byzantine", "Replica", "self.change_view(min(later))", "pass"),
]


@pytest.mark.extended
@pytest.mark.parametrize(
    ("chapter", "definition", "old", "new", "name"), one_in(8, UNSAFE)
)
def test_an_unsafe_edit_is_exposed(chapter, definition, old, new, name):
    report = verdict_on(chapter, definition, old, new)
    assert (report.outcome, report.name) == ("violated", name), report


@pytest.mark.extended
@pytest.mark.parametrize(("chapter", "definition", "old", "new"), one_in(8, STALLING))
def test_lost_progress_is_not_called_a_violation(chapter, definition, old, new):
    report = verdict_on(chapter, definition, old, new)
    assert report.outcome == "stalled", report


def test_the_lock_and_its_lab_use_the_edited_ttl():
    with edited("locks", "LockServer", "float = 1.0", "float = 2.0"):
        lab = "lessons.agreement.locks.study.lab"
        board = import_module(f"{lab}.board").LockBoard()
        board.ask_resume(3.0)
    first = board.outcome.grants[0]
    assert first.end - first.start == pytest.approx(2.0)


def test_the_lab_of_pbft_uses_the_edited_number_of_faults():
    with edited("byzantine", "Replica", "f: int = 1", "f: int = 2"):
        board = import_module("lessons.agreement.byzantine.study.lab.board").LiarBoard()
    assert board.replica("r1").quorum == 4


def test_the_servers_keep_the_store_that_the_listing_creates():
    store = 'Store(); self.store.data["list"] = "salt "'
    with edited("replicated_kv", "KVServer", "Store()", store):
        lab = import_module("lessons.agreement.replicated_kv.study.lab.board")
        board = lab.RetryBoard()
        board.ask_send("n1")
    assert board.items("n1") == ["salt", "milk"]
    assert len(board.server("n1").effects) == 1


def test_raft_finds_its_initial_log_in_the_edited_format():
    saved = '"state", (self.term, self.voted_for, self.log)'
    with edited("raft", "RaftServer.persist", saved, '"other", self.log'):
        study = import_module("lessons.agreement.raft.study.minimal_scenarios")
        sim = study.divergent_logs()
        sim.run(0.01)
    assert "state" not in list(sim.node("n2").disk.keys())
    assert sim.node("n2").last_index == 2


def test_the_lab_of_two_phase_commit_uses_the_edited_timeout():
    with edited("transactions", "Coordinator", "float = 0.1", "float = 0.015"):
        lab = import_module("lessons.agreement.transactions.study.lab.board")
        assert lab.CommitBoard().run.told == "aborted"


@pytest.mark.extended
def test_committing_on_any_vote_is_shown_in_a_short_run():
    with edited("transactions", "Coordinator.execute", "all(", "any("):
        view = import_module("lessons.agreement.transactions.study.view").VIEW
        report = check_edit("transactions", **view)
    assert (report.outcome, report.name) == ("violated", "Atomic")
    assert int(re.search(r"(\d+) events", report.failing_run.text())[1]) < 150
    assert "Bank 2" in report.failing_run.html() and "cannot draw" not in report.html()


@pytest.mark.extended
def test_a_report_agrees_with_its_player() -> None:
    report = report_on("transactions", "Participant.on_prepare", "locked or ", "")
    assert "the locks there belong to T" in report.text()
    assert report.failing_run
    assert list(report.failing_run.scene.runs) == ["Your code", "The book's code"]
