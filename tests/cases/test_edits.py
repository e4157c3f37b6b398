"""The case studies judge an edited design by what it does."""

from contextlib import AbstractContextManager
from dataclasses import replace
from importlib import import_module
from typing import Any

import pytest

from lessons.lab import find
from tests.edits import edited, suggestions

POISON = "Poison requests"


def verdict(case: str, design: str, **settings: Any) -> list[str]:
    """Return the phrases beside a design's name in the lab."""
    board = find(f"cases/{case}").make()
    board.settings = replace(board.settings, **settings)
    return [text for text, _ in board.strip(design).verdict]


def suggested(case: str) -> AbstractContextManager[None]:
    """Make the edit of the page's section "Overturn our result"."""
    (edit,) = suggestions(case)
    return edited(case, *edit)


def test_escrow_wins_with_a_correct_forecast() -> None:
    row = ("last_ticket", "Escrow")
    assert verdict(*row) == ["7 refused early"]
    with suggested("last_ticket"):
        assert verdict(*row) == ["all answers correct"]
        assert verdict(*row, in_sydney=3) == ["15 refused early"]
        assert verdict(*row, fault="Virginia server down") == ["17 refused early"]


def test_a_ledger_with_a_short_memory_overbills_after_a_crash() -> None:
    row = ("click_billing", "Idempotent")
    assert verdict(*row) == ["exact", "delay 0.1 s", "48 writes"]
    with suggested("click_billing"):
        assert "5 overbilled" in verdict(*row)
        assert {"exact", f"{36 + 6} writes"} < {*verdict(*row, fault="No crash")}


def test_three_replicas_can_be_as_durable_as_six() -> None:
    row = ("lost_orders", "Three replicas")
    assert "1 lost" in verdict(*row, disaster="Zone and a disk")
    with suggested("lost_orders"):
        assert "0 lost" in verdict(*row, disaster="Zone and a disk")
        assert "writes stop" in verdict(*row, disaster="Dead disk")


@pytest.mark.extended
def test_a_shuffle_shard_with_four_copies_withstands_everything() -> None:
    row = ("noisy_tenant", "Shuffle sharding")
    assert "25 of 39 hurt" in verdict(*row, width=4, trouble=POISON)
    with suggested("noisy_tenant"):
        for trouble in ("Flood: 1,500/s", "Busy day: 180/s", POISON):
            assert "0 of 39 hurt" in verdict(*row, width=4, trouble=trouble)
        assert "10 of 39 hurt" in verdict(*row, width=4, load=0.6)


def test_a_follower_that_waits_is_safe_without_the_leader() -> None:
    row = ("revoked_access", "Follower reads")
    assert "3 leaked" in verdict(*row)
    with suggested("revoked_access"):
        assert verdict(*row) == ["0 leaked", "0 ask leader"]
        assert "18 unanswered" in verdict(*row, lag=16)


def test_a_short_queue_sheds_load() -> None:
    case = "traffic_surge"
    assert "stays down" in verdict(case, "Queue and retry")
    with suggested(case):
        assert verdict(case, "Queue") == verdict(case, "Shed load")
        assert verdict(case, "Queue and retry") == ["64.7% fail", "costs 96"]


def test_buyers_first_try_the_leader_wherever_it_is() -> None:
    with edited("last_ticket", "TicketServer", '"Virginia"', '"Sydney"'):
        model = import_module("lessons.cases.last_ticket.study.model")
        takings = model.sell("Raft", model.Sale("No fault"))
    assert takings.wait("Sydney") == 2 + 200  # To the leader, and on to Virginia.


RUNS_TWICE = """async def session(self):
        await self.batch()
        await self.sleep(20)
        await self.batch()

    async def batch"""
QUARANTINE = """(TENANTS)]
        self.sent = [0] * TENANTS

    def replicas(self, tenant, key):
        self.sent[tenant] += 1
        return ["s0"] if self.sent[tenant] > 100 else super().replicas(tenant, key)
"""
FORGETS_TOKENS = """def on_post(self, sender, post):
        self.cookies.clear()

    def start"""
ASKS_BOTH = """await self.gather(["leader", "follower"], Get(user, 0), first=1)
        return await"""
#: For a row of each lab: a definition, its old and new text, and part of the verdict.
EDITS = {
    ("last_ticket", "Escrow"): [("STOCK", "30", "300", "all answers correct")],
    ("last_ticket", "Raft"): [("RaftBuyer", "1000", "1", "5 unanswered")],
    ("last_ticket", "CRDT counter"): [("CounterServer", "GC", "PNC", "6 oversold")],
    ("click_billing", "Plain consumer"): [
        ("COMMIT_INTERVAL", "2.0", "0", "6 overbilled"),
    ],
    ("click_billing", "Stream job"): [
        ("COMMIT_INTERVAL", "2.0", "0", "5 missed"),
        ("BillingSink", "return clicks", "return sorted(clicks)", "5 missed"),
    ],
    ("click_billing", "Nightly batch"): [
        ("NightlyBatch", "= cutoff", "= 30", "exact"),
        ("NightlyBatch", "async def session", RUNS_TWICE, "exact"),
    ],
    ("lost_orders", "Three replicas"): [
        ("Replicas", '"b1", "c1"', '"a2", "a3"', "30 lost"),
        ("Replicas", "= 2", "= 1", "1 lost"),
        ("OneDisk", "= False", "= True", "5.6× space"),
    ],
    ("noisy_tenant", "Hashing + quota"): [
        ("QUOTA", "200", "2000", "39 of 39 hurt"),
        (
            "HashingWithQuota",
            "(TENANTS)]",
            QUARANTINE,
            "Alice loses 93%",
        ),
    ],
    ("revoked_access", "Signed token"): [
        ("SignedTokens", "def start", FORGETS_TOKENS, "0 leaked"),
    ],
    ("revoked_access", "Follower reads"): [
        ("FollowerReads", "return await", ASKS_BOTH, "60 ask leader"),
        ("FollowerReads", "return await", "return False and await", "30 locked out"),
    ],
    ("noisy_tenant", "Hashing"): [
        ("MAX_WAIT", "0.2", "100", "39 of 39 hurt"),
        ("TENANTS", "40", "10", "9 of 9 hurt"),
    ],
    ("revoked_access", "Leader reads"): [("TIMEOUT", "0.5", "0.05", "60 ask leader")],
    ("revoked_access", "Consistency token"): [
        ("ConsistencyTokens", "0.02", "5", "0 ask leader"),
        ("Author", "=self.token", "=0", "3 leaked"),
    ],
    ("traffic_surge", "Queue and retry"): [
        ("Retrying", "return rng", "return 0 * rng", "stays down"),
        ("Retrying", "randint", "uniform", "stays down"),
    ],
}


@pytest.mark.extended
@pytest.mark.parametrize(
    ("case", "design", "definition", "old", "new", "expected"),
    [(*row, *edit) for row, edits in EDITS.items() for edit in edits],
)
def test_the_verdict_follows_an_edit(
    case: str, design: str, definition: str, old: str, new: str, expected: str
) -> None:
    with edited(case, definition, old, new):
        assert expected in verdict(case, design)


@pytest.mark.parametrize(
    ("case", "design", "edit"),
    [
        ("click_billing", "Stream job", ("CHECKPOINT_INTERVAL", "2.0", "0")),
        ("lost_orders", "Three replicas", ("Replicas", "= 2", "= 4")),
        ("lost_orders", "Three replicas", ("Replicas", "c1", "d1")),
    ],
)
def test_an_impossible_design_is_refused(
    case: str, design: str, edit: tuple[str, str, str]
) -> None:
    with edited(case, *edit), pytest.raises(ValueError, match="it must be"):
        verdict(case, design)
