"""The sweeps reject designs that are safe, but break a chapter's promise of progress.

Most of these designs work at first, and stall only after a fault or a change of roles.
Evidence that the system has done some work therefore does not expose them.
"""

from dataclasses import replace
from math import inf

import pytest

from lessons.agreement.blockchain import Miner
from lessons.agreement.byzantine.ledger import LedgerReplica
from lessons.agreement.multi_region import RegionNode
from lessons.check import sweep
from lessons.check.sweeps.registry import find_one
from lessons.minimal import blockchain, byzantine, multi_region, sharding
from lessons.node import TimedOut
from lessons.partitioning.sharding import ShardServer
from lessons.partitioning.sharding.primary import PrimaryRole

STALLS = []


def stalls_in(name, marks=()):
    """Return a decorator that declares a stall which the named sweep must reject.

    The decorated function replaces a method, and receives the correct method as its
    first argument. It must fail ``check`` with ``seed``.
    """

    def replaces(owner, method, check, seed=0):
        def declare(stall):
            case = (name, owner, method, stall, check, seed)
            STALLS.append(
                pytest.param(*case, id=f"{name}-{stall.__name__}", marks=marks)
            )
            return stall

        return declare

    return replaces


# Sharding: every migration finishes, and new requests are then answered.

minimal = stalls_in("partitioning/sharding:minimal")
full = stalls_in("partitioning/sharding:shop", pytest.mark.extended)


@minimal(sharding.Server, "start", "EveryMigrationFinishes", seed=2)
def forgets_its_migration_in_a_crash(start, server):
    pass


@minimal(sharding.Server, "migrate", "EveryMigrationFinishes")
async def never_sends_the_snapshot(migrate, server, shard):
    pass


@minimal(sharding.Server, "migrate", "EveryMigrationFinishes")
async def cancels_every_migration(migrate, server, shard):
    if shard.primary == server.name and shard.joining:
        cancelled = replace(shard, joining=None, epoch=shard.epoch + 1)
        request = sharding.CompareAndSet(shard, cancelled)
        reply = await sharding.call_until_answered(server, "config", request)
        server.learn(reply.shards[shard.name])


@minimal(sharding.Server, "on_request", "NewRequestsAreAnswered")
async def ignores_requests_after_a_migration(on_request, server, sender, request):
    if request.shard.epoch < 3:
        await on_request(server, sender, request)


@full(PrimaryRole, "backfill", "MigrationsFinish")
async def never_backfills(backfill, role, shard):
    pass


@full(PrimaryRole, "promote", "MigrationsFinish")
async def cancels_instead_of_cutting_over(promote, role, shard):
    await role.remove_replicas(shard, {shard.joining})


@full(ShardServer, "answer", "RequestsAreAnswered")
async def refuses_requests_after_a_migration(answer, server, shard, request):
    if shard.epoch >= 3:
        raise ValueError("the shard is moving")
    return await answer(server, shard, request)


# Multi-region: some region becomes the primary, and acknowledges writes.

minimal = stalls_in("agreement/multi_region:failovers")
full = stalls_in("agreement/multi_region:regions", pytest.mark.extended)
lost_primary = stalls_in("agreement/multi_region:lagging", pytest.mark.extended)


@minimal(multi_region.LeaseServer, "start", "WritesResume", seed=2)
def never_expires_a_lease_after_a_restart(start, server):
    start(server)
    if server.epoch:
        server.lease = server.expires = inf


@minimal(multi_region.Region, "take_over", "WritesResume", seed=1)
async def takes_over_only_in_the_first_epoch(take_over, region):
    if region.lease_epoch == 1:
        await take_over(region)


@minimal(multi_region.Region, "replicate", "WritesResume", seed=1)
async def stops_replicating_after_a_failover(replicate, region):
    if region.epoch > 1:
        raise TimedOut("replication", multi_region.TIMEOUT)
    await replicate(region)


@full(RegionNode, "campaign", "converges")
async def campaigns_only_for_the_first_epoch(campaign, region, record):
    if record.epoch == 0:
        await campaign(region, record)


@lost_primary(RegionNode, "candidates", "WritesResume")
def waits_for_the_old_primary(candidates, region, record, reports):
    return [record.last]


@lost_primary(RegionNode, "is_replicated", "WritesResume")
@full(RegionNode, "is_replicated", "WritesResume")
def acknowledges_nothing_after_a_failover(is_replicated, region, position):
    return region.epoch == 1 and is_replicated(region, position)


# Byzantine: a request that reaches all correct replicas is executed.

minimal = stalls_in("agreement/byzantine:minimal")
lies = stalls_in("agreement/byzantine:lies")
full = stalls_in("agreement/byzantine:ledger", pytest.mark.extended)
twins = stalls_in("agreement/byzantine:twins", pytest.mark.extended)


@lies(byzantine.Replica, "start_timer", "Progress", seed=1)
@twins(LedgerReplica, "start_timer", "LedgersMatchReceipts", seed=4)
def never_suspects_the_primary(start_timer, replica):
    pass


@minimal(byzantine.Replica, "offer_new_view", "Progress")
def never_begins_the_next_view(offer_new_view, replica):
    pass


@minimal(byzantine.Replica, "propose", "Progress")
def proposes_only_in_the_first_view(propose, replica):
    if replica.view == 0:
        propose(replica)


@full(LedgerReplica, "on_status", "LedgersMatchReceipts", seed=1)
def never_retransmits(on_status, replica, sender, status):
    pass


# Blockchain: the chain keeps growing, and confirms a payment that has no rival.

minimal = stalls_in("agreement/blockchain:minimal")
full = stalls_in("agreement/blockchain:storm", pytest.mark.extended)


@minimal(blockchain.Miner, "try_nonce", "ConfirmsNewPayment")
def stops_mining_at_height_two(try_nonce, miner):
    if len(miner.tree.chain(miner.tree.tip)) <= 2:
        try_nonce(miner)


@minimal(blockchain.Miner, "select", "ConfirmsNewPayment")
def mines_only_empty_blocks(select, miner, candidates):
    return [], 0


@full(Miner, "search", "ConfirmsNewPayment")
def stops_mining_when_the_difficulty_changes(search, miner):
    if miner.chain.tip.height < miner.rules.period:
        search(miner)


@full(Miner, "accept_transaction", "ConfirmsNewPayment")
def ignores_payments_when_the_difficulty_changes(accept, miner, *arguments):
    if miner.chain.tip.height < miner.rules.period:
        accept(miner, *arguments)


@pytest.mark.extended
@pytest.mark.parametrize(("name", "owner", "method", "stall", "check", "seed"), STALLS)
def test_a_sweep_rejects_a_stall(name, owner, method, stall, check, seed, monkeypatch):
    scenario = find_one(name)
    assert sweep(scenario, [seed]).holds
    correct = getattr(owner, method)
    monkeypatch.setattr(owner, method, lambda *arguments: stall(correct, *arguments))
    assert [each.invariant for each in sweep(scenario, [seed]).failures] == [check]
