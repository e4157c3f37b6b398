"""PBFT's rules, checked against messages that a faulty replica could construct."""

from collections import Counter
from dataclasses import replace

import pytest

from lessons.agreement.byzantine.study.checks import naive
from lessons.agreement.byzantine.study.checks.nodes import PAYMENTS, Payer
from lessons.agreement.byzantine.study.checks.scenarios import (
    cluster,
    lying_new_primary,
    names,
    slow_network,
)
from lessons.agreement.byzantine.study.twins import count_failures
from lessons.minimal.byzantine import (
    CAPACITY,
    NULL,
    Certificate,
    Commit,
    Keys,
    NewView,
    Prepare,
    PrePrepare,
    Replica,
    Request,
    ViewChange,
)
from lessons.sim import Simulation
from lessons.trace import Sent

BOB, CAROL = PAYMENTS.values()


@pytest.fixture
def sim() -> Simulation:
    started = cluster()
    started.run(until=0.001)
    return started


@pytest.fixture
def r3(sim: Simulation) -> Replica:
    node = sim.node("r3")
    assert isinstance(node, Replica)
    return node


def proposal(view: int, slot: int, request: Request) -> PrePrepare:
    return Keys(f"r{view % 4}").sign(PrePrepare(view, slot, request))


def certificate(view: int, slot: int, request: Request) -> Certificate:
    backups = [f"r{(view + step) % 4}" for step in (1, 2)]
    votes = tuple(Keys(name).sign(Prepare(view, slot, request)) for name in backups)
    return Certificate(proposal(view, slot, request), votes)


def report(name: str, view: int, *certificates: Certificate) -> ViewChange:
    return Keys(name).sign(ViewChange(view, certificates))


def test_a_signature_covers_the_signer_the_type_and_the_content() -> None:
    vote = Keys("r1").sign(Prepare(0, 0, BOB))
    keys = Keys("r2")
    assert keys.verify(vote)
    assert not keys.verify(replace(vote, signer="r2"))
    assert not keys.verify(replace(vote, request=CAROL))
    assert not keys.verify(Commit(0, 0, BOB, signer="r1", signature=vote.signature))


def test_quorums_are_the_smallest_that_share_a_correct_replica() -> None:
    for f in range(5):
        for n in range(3 * f + 1, 3 * f + 6):
            q = Replica(names(n), Keys("r0"), f).quorum
            assert 2 * (q - 1) - n <= f < 2 * q - n
            assert q <= n - f


def test_invalid_proposals_are_not_accepted(r3: Replica) -> None:
    for bad in (
        Keys("r1").sign(PrePrepare(0, 0, BOB)),
        PrePrepare(0, 0, BOB, signer="r0"),
        proposal(0, CAPACITY, BOB),
        proposal(0, -1, BOB),
        proposal(1, 0, BOB),
        proposal(0, 0, Keys("r0").sign(Request(1, "pay r0"))),
    ):
        r3.on_pre_prepare("r0", bad)
    assert r3.accepted == {}


def test_the_primary_and_outsiders_cannot_add_prepares(r3: Replica) -> None:
    r3.on_pre_prepare("r0", proposal(0, 0, BOB))
    for name in ("r0", "alice"):
        r3.on_prepare(name, Keys(name).sign(Prepare(0, 0, BOB)))
    r3.on_prepare("r0", Prepare(0, 0, BOB, signer="r1"))
    assert r3.prepared == {}
    r3.on_prepare("r1", Keys("r1").sign(Prepare(0, 0, BOB)))
    assert list(r3.prepared) == [0]


def test_commits_need_distinct_signers_in_one_view(r3: Replica) -> None:
    for name, view in (("r0", 0), ("r0", 0), ("r1", 0), ("r2", 1), ("alice", 0)):
        r3.on_commit(name, Keys(name).sign(Commit(view, 0, BOB)))
    r3.on_commit("r0", Commit(0, 0, BOB, signer="r2"))
    assert len(r3.log) == 0
    r3.on_commit("r2", Keys("r2").sign(Commit(0, 0, BOB)))
    assert list(r3.log) == [BOB]


def test_forged_certificates_are_rejected(r3: Replica) -> None:
    genuine = certificate(0, 0, BOB)
    vote = genuine.prepares[0]
    assert r3.valid_certificate(genuine)
    for second in (
        vote,
        replace(vote, signer="r2"),
        Keys("r0").sign(vote),
        Keys("r2").sign(Prepare(0, 0, CAROL)),
    ):
        forged = replace(genuine, prepares=(vote, second))
        assert not r3.valid_report(report("r1", 1, forged))


def test_the_highest_view_wins_and_gaps_become_null(r3: Replica) -> None:
    reports = [
        report("r0", 2, certificate(1, 0, CAROL)),
        report("r1", 2, certificate(0, 0, BOB), certificate(0, 2, BOB)),
    ]
    assert r3.choose(reports) == r3.choose(reports[::-1]) == [CAROL, NULL, BOB]


def test_a_new_view_needs_a_quorum_of_reports_and_the_right_choice(r3: Replica) -> None:
    informed = report("r2", 1, certificate(0, 0, BOB))
    empty = (report("r0", 1), report("r1", 1))
    honest = NewView(1, (*empty, informed), (proposal(1, 0, BOB),))
    for bad in (
        NewView(1, (*empty, empty[0]), ()),
        NewView(1, (*empty, report("r2", 5)), ()),
        NewView(1, (*empty, replace(informed, certificates=())), ()),
        replace(honest, proposals=(proposal(1, 0, CAROL),)),
        replace(honest, proposals=(PrePrepare(1, 0, BOB),)),
    ):
        r3.on_new_view("r1", Keys("r1").sign(bad))
    r3.on_new_view("r2", Keys("r2").sign(honest))
    assert r3.accepted == {}
    r3.on_new_view("r1", Keys("r1").sign(honest))
    assert (r3.view, r3.accepted[0].request) == (1, BOB)


def test_only_f_plus_one_replicas_can_force_a_view_change(r3: Replica) -> None:
    for view in (50, 51):
        r3.on_view_change("r0", report("r0", view))
    assert r3.active
    r3.on_view_change("r1", report("r1", 1))
    assert (r3.view, r3.active) == (1, False)


def test_a_replica_stops_voting_once_it_has_reported(r3: Replica) -> None:
    r3.on_pre_prepare("r0", proposal(0, 0, BOB))
    r3.change_view(1)
    r3.on_prepare("r1", Keys("r1").sign(Prepare(0, 0, BOB)))
    r3.on_pre_prepare("r1", proposal(1, 0, CAROL))
    assert r3.prepared == {}
    assert r3.accepted == {}


def test_a_lying_new_primary_is_replaced() -> None:
    sim = lying_new_primary()
    sim.run(until=1.0)
    states = {(node.view, node.log) for node in sim.state.watching("log")}
    assert states == {(2, (BOB, CAROL))}


@pytest.mark.parametrize("n", [4, 7])
def test_the_normal_case_sends_the_messages_of_the_paper(n: int) -> None:
    sim = cluster(n=n, f=(n - 1) // 3)
    sim.add("alice", Payer)
    sim.at(0.01).ask("alice", "submit", ["pay Bob"])
    sent = sim.run(until=1.0).only(Sent)
    assert Counter(type(each.message).__name__ for each in sent) == {
        "Request": n,
        "PrePrepare": n - 1,
        "Prepare": (n - 1) ** 2,
        "Commit": n * (n - 1),
    }


def test_twins_break_majorities() -> None:
    assert count_failures(naive.MajorityQuorum, n=3) == (8, 16)


@pytest.mark.long
@pytest.mark.extended
@pytest.mark.parametrize(
    ("design", "failures"),
    [
        (naive.AcceptsTwice, 20),
        (naive.NoCommitPhase, 2),
        (naive.IgnoresCertificates, 1),
        (naive.TrustsNewPrimary, 0),
    ],
)
def test_the_sweep_finds_what_the_chapter_says(
    design: type[Replica], failures: int
) -> None:
    runs = [slow_network(seed, design).run(until=20.0) for seed in range(100)]
    assert sum(run.violation is not None for run in runs) == failures
