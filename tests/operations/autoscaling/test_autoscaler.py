"""The autoscaler with a deployment: traffic, manual scaling, policies and failover."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any

import pytest

from lessons.agreement.replicated_kv import KVClient, Put
from lessons.node import Node
from lessons.operations.autoscaling import (
    ScalingPolicyStore,
    ScalingRateLimit,
    ScalingRules,
    UsageProbe,
    UsageReport,
    UsageTarget,
)
from lessons.operations.autoscaling.policy_store import POLICIES
from lessons.operations.autoscaling.study.checks.scenarios import SHOP, shop
from lessons.operations.deployment.study.checks.invariants import node_of
from lessons.operations.deployment.study.checks.scenarios import REGISTRIES, STORE
from lessons.operations.deployment.study.checks.workload import ShopVisitor
from lessons.operations.gateway import Gateway, Route
from lessons.sim import Simulation


def counts(sim: Simulation, *seconds: float) -> list[int]:
    found = []
    for second in seconds:
        sim.run(second)
        found.append(sim.state["alice"].count)
    return found


def with_clerk(sim: Simulation, work: Callable[[Any], Awaitable[None]]) -> Simulation:
    class Clerk(KVClient):
        async def session(self) -> None:
            await work(self)

    sim.add("carol", Clerk, servers=STORE)
    return sim


def test_count_follows_traffic_and_scaling_down_fails_no_request() -> None:
    sim = shop(policy=replace(SHOP, metrics=(UsageTarget("requests", 40, "average"),)))
    sim.add(
        "gateway",
        Gateway,
        registries=REGISTRIES,
        routes=(Route("/", "shop", attempts=1, attempt_timeout=1.0),),
    )
    sim.add("bob", ShopVisitor, pause=0.04, begin=1.4)
    assert counts(sim, 1.4, 4.5) == [2, 1]
    assert sorted(slot.runs for slot in sim.state.watching("runs")) == [
        "free",
        "free",
        "v1 ready",
    ]
    assert sim.state["bob"].lost == 0
    assert len(node_of(sim.world, "bob").answers) > 70


def test_manual_count_is_bounded_and_held() -> None:
    sim = shop(events="1.1 alice scale 9 5; 1.2 alice scale 3 2")
    assert counts(sim, 1.5, 3.1) == [3, 3]
    assert node_of(sim.world, "a1").decisions["shop"].limit == "hold"
    assert counts(sim, 4.2) == [2]
    assert "count is 9: it must be an integer from 1 to 3" in str(
        sim.trace.transcript()
    )


def test_dry_run_changes_nothing() -> None:
    sim = shop(events="0.5 alice load 3", policy=replace(SHOP, dry_run=True))
    assert counts(sim, 2.0) == [2]
    assert node_of(sim.world, "a1").decisions["shop"].count == 3


def test_new_leader_respects_the_rate_limit() -> None:
    policy = replace(
        SHOP, min_replicas=0, down=ScalingRules((ScalingRateLimit(6, instances=1),))
    )
    sim = shop(events="1.2 alice load 0; 2 crash a1", policy=policy)
    sim.set_invariants(())  # This policy has different bounds.
    assert counts(sim, 2.0, 6.0) == [1, 1]
    assert node_of(sim.world, "a2").decisions["shop"].limit == "down"
    assert counts(sim, 8.5) == [0]


def test_policies_change_at_run_time_and_an_invalid_one_is_isolated() -> None:
    listed = []

    async def work(carol: Any) -> None:
        policy_store = ScalingPolicyStore(carol)
        await carol.write(Put(POLICIES + "damaged", "{"))
        await carol.write(Put(POLICIES + "wrong", replace(SHOP, max_replicas=1).text()))
        await policy_store.set_policy(replace(SHOP, service="absent"))
        await policy_store.set_policy(replace(SHOP, min_replicas=3))
        await carol.sleep(1.5)
        await policy_store.remove_policy("shop")
        listed.extend(await policy_store.policies())

    sim = with_clerk(shop(events="2.5 crash a1"), work)
    assert counts(sim, 2.0, 6.0) == [
        3,
        3,
    ]  # the successor does not bring the first policy back
    assert listed == ["absent"]


def test_duplicate_probe_gets_the_same_rate() -> None:
    reports = []

    async def work(carol: Any) -> None:
        await carol.sleep(2.0)
        for _ in range(2):
            reports.extend(
                (await carol.gather(["n1"], UsageProbe("shop", reuse=0.2))).values()
            )

    sim = with_clerk(shop(), work)
    sim.add("gateway", Gateway, registries=REGISTRIES, routes=(Route("/", "shop"),))
    sim.add("bob", ShopVisitor, pause=0.04, begin=1.4)
    sim.run(2.2)
    first, second = reports
    assert first.usage == second.usage
    assert dict(first.usage)["requests"] > 0
    assert second.age > first.age


NONSENSE: Any = (1, 2)


@pytest.mark.parametrize(
    "answer",
    [
        UsageReport((("work", 3.0),), age=61.0),
        UsageReport(NONSENSE),
        UsageProbe("shop"),
    ],
)
def test_stale_and_malformed_reports_count_as_missing(answer: Any) -> None:
    class Stale(Node):
        def on_usage_probe(self, autoscaler: str, probe: UsageProbe) -> None:
            self.reply(answer)

    sim = shop()
    sim.add("queue", Stale)
    sim.run(0.1)
    node_of(sim.world, "a1").sources = ("queue",)
    assert counts(sim, 2.0) == [2]
    assert node_of(sim.world, "a1").decisions["shop"].reason == "no total of work"
