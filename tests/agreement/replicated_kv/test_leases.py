"""Key leases in the state machine."""

from __future__ import annotations

from hypothesis import given
from hypothesis import strategies as st

from lessons.agreement.replicated_kv.codec import to_text
from lessons.agreement.replicated_kv.commands import (
    Append,
    Command,
    Delete,
    Get,
    Grant,
    KeepAlive,
    LeaseStatus,
    Put,
    Revoke,
    Tick,
    Txn,
)
from lessons.agreement.replicated_kv.leases import Leases
from lessons.agreement.replicated_kv.responses import (
    Changed,
    Denied,
    Event,
    Granted,
    LeaseNotFound,
    LeaseTimeToLiveResponse,
    RangeResponse,
)
from lessons.agreement.replicated_kv.state_machine import KVMachine
from tests.agreement.replicated_kv.harness import Harness


def leased(ttl: float = 10.0, time: float = 100.0) -> tuple[Harness, int]:
    """A store with a lease, granted at ``time``, and keys x and y that hang on it."""
    harness = Harness()
    harness.time = time
    lease = harness.do(Grant(ttl)).lease
    for key in ("x", "y"):
        harness.do(Put(key, "1", lease))
    harness.do(Put("z", "1"))
    return harness, lease


def test_expiry_deletes_keys_in_one_revision() -> None:
    harness, _ = leased()
    harness.time = 109.9
    harness.do(Tick())
    assert harness.keys == ["x", "y", "z"]
    harness.time = 110.0
    harness.do(Tick())
    assert harness.keys == ["z"]
    assert harness.events[-2:] == [Event(4, "x", None), Event(4, "y", None)]


def test_expiry_precedes_the_command_that_triggers_it() -> None:
    harness, lease = leased()
    harness.time = 110.0
    assert harness.do(Get("x")) == RangeResponse(4, ())
    assert harness.do(KeepAlive(lease)) == LeaseNotFound(lease)


def test_keep_alive_renews_the_full_ttl() -> None:
    harness, lease = leased()
    harness.time = 109.0
    assert harness.do(KeepAlive(lease)) == Granted(lease, 10.0)
    harness.time = 118.9
    assert harness.do(Get("x")).records != ()
    harness.time = 119.0
    assert harness.do(Get("x")).records == ()


def test_revoke_ends_a_lease_immediately() -> None:
    harness, lease = leased()
    assert harness.do(Revoke(lease)) == Changed(4, 2)
    assert harness.keys == ["z"]
    assert harness.do(Revoke(lease)) == LeaseNotFound(lease)


def test_lease_status_reports_remaining_time_and_keys() -> None:
    harness, lease = leased()
    harness.time = 104.0
    harness.do(Tick())
    assert harness.ask(LeaseStatus(lease)) == LeaseTimeToLiveResponse(
        lease, 10.0, 6.0, ("x", "y")
    )
    assert harness.ask(LeaseStatus(99)) == LeaseNotFound(99)


def test_put_replaces_the_lease_of_a_key() -> None:
    harness, _ = leased()
    harness.do(Put("x", "2"))
    other = harness.do(Grant(50.0)).lease
    harness.do(Put("y", "2", other))
    harness.time = 110.0
    harness.do(Tick())
    assert harness.keys == ["x", "y", "z"]
    harness.time = 150.0
    harness.do(Tick())
    assert harness.keys == ["x", "z"]


def test_append_keeps_the_lease_and_delete_detaches_it() -> None:
    harness, lease = leased()
    harness.do(Append("x", "2"))
    harness.do(Delete("y"))
    assert harness.ask(LeaseStatus(lease)).keys == ("x",)
    harness.do(Put("y", "again"))
    harness.time = 110.0
    harness.do(Tick())
    assert harness.keys == ["y", "z"]


def test_put_with_a_missing_lease_is_rejected() -> None:
    harness = Harness()
    assert harness.do(Put("x", "1", 5)) == LeaseNotFound(5)
    assert harness.do(Txn(then=(Put("y", "1"), Put("x", "1", 5)))) == LeaseNotFound(5)
    assert harness.keys == []


def test_leases_expire_in_deadline_order() -> None:
    harness = Harness()
    long, short = harness.do(Grant(2.0)).lease, harness.do(Grant(1.0)).lease
    harness.do(Put("long", "1", long))
    harness.do(Put("short", "1", short))
    harness.time = 5.0
    harness.do(Tick())
    assert [event.key for event in harness.events[-2:]] == ["short", "long"]
    assert [event.revision for event in harness.events[-2:]] == [3, 4]


def test_a_lease_without_keys_ends_without_a_revision() -> None:
    harness = Harness()
    harness.do(Grant(1.0))
    harness.time = 1.0
    harness.do(Tick())
    assert harness.revision == 0 and harness.machine.leases.all == {}


def test_time_never_goes_back() -> None:
    harness, lease = leased()
    harness.time = 50.0
    harness.do(Tick())
    assert harness.machine.time == 100.0
    assert harness.do(KeepAlive(lease)) == Granted(lease, 10.0)
    assert harness.ask(LeaseStatus(lease)).left == 10.0


def test_number_of_leases_is_limited() -> None:
    harness = Harness(leases=2)
    harness.do(Grant(1.0))
    harness.do(Grant(2.0))
    assert isinstance(harness.do(Grant(3.0)), Denied)
    harness.time = 1.0
    assert isinstance(harness.do(Grant(3.0)), Granted)


def test_snapshot_includes_leases_and_their_keys() -> None:
    harness, lease = leased()
    data, harness.machine = (
        harness.machine.snapshot(),
        KVMachine(harness.machine.limits),
    )
    harness.machine.restore(data)
    assert harness.ask(LeaseStatus(lease)) == LeaseTimeToLiveResponse(
        lease, 10.0, 10.0, ("x", "y")
    )
    harness.time = 110.0
    harness.do(Tick())
    assert harness.keys == ["z"]


def test_next_deadline_covers_leases_and_sessions() -> None:
    harness = Harness(idle=30.0)
    assert harness.machine.next_deadline() == float("inf")
    harness.register()
    assert harness.machine.next_deadline() == 30.0
    lease = harness.do(Grant(10.0)).lease
    assert harness.machine.next_deadline() == 10.0
    harness.time = 5.0
    harness.do(KeepAlive(lease))
    assert harness.machine.next_deadline() == 15.0
    harness.do(Revoke(lease))
    assert harness.machine.next_deadline() == 30.0


@given(
    st.lists(st.tuples(st.integers(1, 5), st.integers(1, 9)), max_size=60),
    st.integers(0, 20),
)
def test_heap_agrees_with_a_linear_search(
    sets: list[tuple[int, int]], now: int
) -> None:
    leases, deadlines = Leases(), {}
    for step, (lease, ttl) in enumerate(sets):
        leases.set(lease, ttl, step / 10 + ttl)
        deadlines[lease] = step / 10 + ttl
    taken = []
    while (lease := leases.pop_expired(now)) is not None:
        taken.append(lease)
    due = sorted(
        (deadline, lease) for lease, deadline in deadlines.items() if deadline <= now
    )
    assert taken == [lease for _, lease in due]
    assert set(leases.all) == set(deadlines) - set(taken)


@given(st.sampled_from((3.0, 10.0)), st.lists(st.floats(0, 30), max_size=10))
def test_replicas_expire_a_lease_at_the_same_command(
    ttl: float, ticks: list[float]
) -> None:
    one, other = KVMachine(), KVMachine()
    for command in (
        Command(Grant(ttl)),
        Command(Put("x", "1", 1)),
        *(Command(Tick(), time=time) for time in ticks),
    ):
        text = to_text(command)
        assert one.apply(text) == other.apply(text)
        assert one.snapshot() == other.snapshot()
    assert ("x" in one.keyspace.records) == (max(ticks, default=0.0) < ttl)
