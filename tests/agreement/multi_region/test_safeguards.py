"""Late messages, incomplete quorums and power cuts, one safeguard at a time."""

from dataclasses import replace

import pytest

from lessons.agreement.multi_region.craq import ChainRegion, ChainWrite
from lessons.agreement.multi_region.failover import RegionNode
from lessons.agreement.multi_region.log import RegionEntry
from lessons.agreement.multi_region.messages import (
    AskRegion,
    AskSetAside,
    FenceEpoch,
    FetchLogPage,
    FetchRegionLog,
    LogBatch,
    RegionAnswer,
    RegionHealth,
    RegionRead,
    RegionWrite,
    StepDown,
)
from lessons.agreement.multi_region.primary_lease import (
    PrimaryLeaseRecord,
    RegionConfig,
)
from lessons.agreement.replicated_kv import KVServer
from lessons.minimal import multi_region as minimal
from lessons.node import RequestId
from lessons.sim import DiskModel
from lessons.trace import Noted
from tests.safeguards import Scripted

REGIONS = ("n1", "n2", "n3")
FIRST = RegionEntry(1, 1, "k", "first")
SECOND = RegionEntry(1, 2, "k", "second")
WRITE = RegionWrite("k", "new", RequestId("alice", 1), (0, 0))


def test_a_minimal_region_never_returns_to_an_earlier_epoch():
    peers = ["n2", "n3", "leases"]
    region = Scripted(minimal.Region, peers, regions=REGIONS, sync_replicas=1, lease=9)
    region.answer("leases", minimal.RequestLease, minimal.Granted(2))
    region.send(minimal.Fence(3), "n3")
    assert region.send(minimal.Fence(1), "n2") is None
    region.answer("n2", minimal.Fence, minimal.Fenced(()))
    assert region.node.epoch == 3
    assert not region.node.is_primary


def test_a_chain_does_not_apply_a_write_twice_after_a_power_cut():
    head = Scripted(ChainRegion, disk=DiskModel(sync=0.01), chain=("n1",))
    head.send(ChainWrite("k", "v", "id"))
    head.cut_power(keep="key/")
    head.send(ChainWrite("k", "v", "id"))
    head.wait(0.1)
    assert head.node.versions("k")[-1].number == 1


class IdleRegion(RegionNode):
    """Leaves it to the test to start each step of a failover."""

    async def session(self):
        pass


@pytest.fixture
def region():
    peers = ["n2", "n3", "alice"]
    return Scripted(IdleRegion, peers, servers=("store",), rules=RegionConfig(REGIONS))


@pytest.fixture
def primary(region):
    region.node.learn(2, "n1")
    region.node.open_epoch(until=100.0)
    return region


def test_a_fence_is_durable_and_cannot_be_lowered(region):
    region.send(FenceEpoch(3, (0, 0)), "n2")
    region.cut_power()
    assert region.send(FenceEpoch(2, (0, 0)), "n3").epoch == 3
    assert region.send(FetchLogPage(2, 0), "n3").code == "wrong_epoch"


def test_a_primary_steps_down_only_for_a_later_epoch(primary):
    primary.send(StepDown(1), "n2")
    assert primary.send(AskRegion()).accepting
    primary.send(FenceEpoch(3, (0, 0)), "n2")
    assert primary.send(WRITE).code == "not_primary"


@pytest.mark.parametrize("fenced", [False, True])
def test_a_fenced_primary_acknowledges_no_write(primary, fenced):
    primary.send(WRITE)
    if fenced:
        primary.send(FenceEpoch(3, (0, 0)), "n2")
    primary.send(FetchRegionLog(primary.node.log.last, wait=False), "n3")
    assert bool(primary.received("alice", RegionAnswer)) is not fenced


@pytest.mark.parametrize("overtaken", [None, "source", "candidate"])
@pytest.mark.parametrize("page", [0, 1])
def test_a_takeover_stops_as_soon_as_it_meets_a_later_epoch(region, overtaken, page):
    outcome = region.spawn(region.node.fence(2, needed=2))
    region.answer("n3", FenceEpoch, LogBatch(3, (0, 0)))
    for number, entry in enumerate((FIRST, SECOND)):
        now = overtaken if number == page else None
        if now == "candidate":
            region.send(FenceEpoch(3, (0, 0)), "n3")
        epoch = 3 if now == "source" else 2
        region.answer("n2", FenceEpoch, LogBatch(epoch, SECOND.position, (entry,)))
        if now:
            break
    assert outcome == [overtaken is None]
    _, adopted = region.node.log.last
    assert adopted == (page if overtaken else 2)


@pytest.mark.parametrize("fenced", [False, True])
def test_a_copy_of_the_log_is_durable_unless_a_fence_interrupts_it(region, fenced):
    region.send(FenceEpoch(1, (0, 0)), "n2")
    batch = LogBatch(1, SECOND.position, (FIRST,), True, ((0, 0), (1, 2)))
    region.spawn(region.node.adopt("n2", batch))
    if fenced:
        region.send(FenceEpoch(2, (0, 0)), "n3")
    region.answer("n2", FetchLogPage, replace(batch, entries=(SECOND,)))
    region.cut_power()
    assert region.send(RegionRead("k", (0, 0))).entry == (None if fenced else SECOND)


def test_a_write_that_the_operator_has_settled_does_not_return(region):
    region.node.log.append((FIRST,))
    rival = RegionEntry(2, 1, "k", "rival")
    batch = LogBatch(2, rival.position, (rival,), True, ((0, 0), (2, 1)))
    region.spawn(region.node.adopt("n2", batch))
    assert region.send(AskSetAside()).entries == (FIRST,)
    region.send(AskSetAside(settled=(FIRST.position,)))
    region.cut_power()
    assert region.send(AskSetAside()).entries == ()


def test_a_planned_promotion_does_not_proceed_alone(region):
    region.sim.add("store", KVServer, voters=("store",))
    region.spawn(region.node.campaign(PrimaryLeaseRecord("n2", 0, False, "n1", False)))
    region.wait(2.0)
    assert "no region can take over" in [
        note.text for note in region.sim.trace.only(Noted)
    ]


@pytest.mark.parametrize("reachable", [["n2"], ["n2", "n3"]])
def test_a_degraded_primary_yields_only_if_a_quorum_could_replace_it(reachable):
    rules = RegionConfig((*REGIONS, "n4"), services=("web",), failure_threshold=1)
    region = Scripted(IdleRegion, rules.regions[1:], servers=("store",), rules=rules)
    region.sim.add("store", KVServer, voters=("store",))
    healthy = region.send(AskRegion(), "n2")
    region.send(RegionHealth(()), "n2")
    outcome = region.spawn(region.node.is_replaceable())
    region.expect("n2", AskRegion)
    for name in reachable:
        region.answer(name, AskRegion, healthy)
    region.wait(1.0)
    assert outcome == [len(reachable) == 2]


def test_a_lease_counts_from_the_request_and_allows_for_drift(region):
    region.sim.add("store", KVServer, voters=("store",))
    lease = region.node.primary_lease
    record = region.sim.complete("n1", lease.look())
    for request in (lambda: lease.take(record), lease.renew):
        sent = region.node.monotonic
        until = region.sim.complete("n1", request())
        assert until - sent == pytest.approx(9.0)  # 10 s, less 10% for drift.
