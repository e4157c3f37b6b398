"""Regression tests for faults in the configuration chapter."""

from contextlib import suppress

import pytest

from lessons.agreement.configuration import (
    Agent,
    ConfigClient,
    ConfigNotFound,
    ConfigServer,
    Difference,
    is_on,
    rule,
    service,
)
from lessons.agreement.configuration.messages import SteerRollout
from lessons.agreement.replicated_kv import KVClient, KVServer, Limits
from lessons.node import Client, Rejected
from lessons.sim import Simulation
from tests.agreement.configuration.world import result
from tests.raising import must_not_raise


def test_server_survives_a_full_store_during_a_rollback():
    class ValidatingAgent(Agent):
        def use(self, value):
            if value == "bad":
                raise ValueError("invalid configuration")

    class User(KVClient):
        async def session(self):
            config = ConfigClient(self, ("c1",))
            await config.create("shop", rules=[rule("allow", "*", "read write rule")])
            await config.set("shop", "/rules", "good " * 200, 0)
            await self.sleep(5.0)
            await config.set("shop", "/rules", "bad", 1)
            # Fill the store, so that it has no room for the rollback.
            for size in (8000, 4000, 2000, 1000, 500):
                with suppress(Rejected):
                    for number in range(9):
                        await self.put(f"other/{size}/{number}", "x" * size)

    sim = Simulation(1)
    sim.add("n1", KVServer, voters=("n1",), limits=Limits(size=20_000))
    sim.add("c1", ConfigServer, servers=("n1",))
    sim.add(
        "p1", ValidatingAgent, services=("c1",), space="shop", path="/rules", period=0.5
    )
    sim.add("user", User, servers=("n1",))
    with must_not_raise(Rejected):
        sim.run(15.0)


def test_agent_reaches_the_latest_version_after_two_unrelated_restarts():
    class User(Client):
        async def session(self):
            config = ConfigClient(self, ("c1",))
            await config.create("shop", rules=[rule("allow", "*", "read write rule")])
            await config.set("shop", "/rules", "a harmless value", 0)

    sim = Simulation(1)
    sim.add("n1", KVServer, voters=("n1",))
    sim.add("c1", ConfigServer, servers=("n1",))
    sim.add("user", User)
    sim.run(2.0)
    sim.add(
        ["p1", "p2"], Agent, services=("c1",), space="shop", path="/rules", period=2.0
    )
    sim.at(2.3).restart("p2")  # The power fails twice while p2 tries the value.
    sim.at(2.6).restart("p2")
    sim.run(60.0)

    assert [sim.node(name).running for name in ("p1", "p2")] == [1, 1]


def test_inverted_constraint_with_an_unknown_operator_does_not_enable_a_flag():
    constraint = {
        "contextName": "version",
        "operator": "SEMVER_LT",
        "value": "2.0.0",
        "inverted": True,
    }
    flag = {
        "enabled": True,
        "strategies": [{"name": "default", "constraints": [constraint]}],
    }

    with suppress(ValueError):  # Rejecting the operator is also correct.
        assert not is_on(flag, {"properties": {"version": "1.0.0"}})


SHARED = [rule("allow", "*", "read write rule")]


@pytest.mark.parametrize(
    ("rollout", "expected"), [("100", True), ("99", False), ("all", False)]
)
def test_flag_is_on_for_anonymous_users_only_at_100_percent(rollout, expected):
    strategy = {"name": "flexibleRollout", "parameters": {"rollout": rollout}}
    assert is_on({"enabled": True, "strategies": [strategy]}, {}) is expected


@pytest.mark.parametrize("stickiness", ["random", "default", "", None])
@pytest.mark.parametrize("context", [{}, {"userId": "alice"}, {"random": "1"}])
@pytest.mark.parametrize("rollout", [0, 100])
def test_a_rollout_that_names_no_field_reaches_all_or_none(
    stickiness, context, rollout
):
    parameters = {"rollout": rollout, "stickiness": stickiness}
    strategy = {"name": "flexibleRollout", "parameters": parameters}
    assert is_on({"enabled": True, "strategies": [strategy]}, context) is bool(rollout)


@pytest.mark.parametrize("rest", [{}, {"strategies": []}, {"strategies": None}])
@pytest.mark.parametrize("enabled", [True, False])
def test_a_flag_without_strategies_is_on_if_it_is_enabled(rest, enabled):
    assert is_on({"enabled": enabled, **rest}, {"userId": "alice"}) is enabled


def test_two_versions_can_be_compared():
    async def work(config):
        await config.create("shop")
        await config.set("shop", "/a", {"db": {"on": 1, "port": 5}, "x/y": None}, 0)
        await config.set("shop", "/a", {"db": {"on": True, "port": 5}, "z": [1]}, 1)
        return await config.diff("shop", "/a", 1), await config.diff("shop", "/a", 2, 2)

    changed, unchanged = result(work)
    assert unchanged == []
    assert changed == [
        Difference("changed", "/db/on", 1, True),
        Difference("removed", "/x~1y"),
        Difference("added", "/z", new=[1]),
    ]


@pytest.mark.extended
def test_namespace_larger_than_a_message_can_be_listed_and_watched():
    paths = [f"/item{number:03d}" for number in range(150)]
    watched = []

    async def work(config):
        await config.create("shop")
        for path in paths:
            await config.set("shop", path, "x" * 29_000, 0)
        config.watch("shop", "/", lambda item: watched.append(item.path))
        return await config.names("shop")

    assert result(work, until=10.0) == tuple(paths)
    assert watched == ["/.space", *paths]


def test_delayed_rollback_does_not_affect_a_later_rollout():
    async def work(config):
        await config.create("shop", rules=SHARED)
        await config.set("shop", "/proxy/rules", 1, 0)
        await config.node.sleep(1.0)
        await config.set("shop", "/proxy/rules", 2, 1)
        await config.steer("shop", "/proxy/rules", "roll back")
        await config.set("shop", "/proxy/rules", 4, 3)
        duplicate = SteerRollout(config.who, "shop", "/proxy/rules", "roll back", 2)
        with pytest.raises(ConfigNotFound):
            await config.ask(duplicate)
        return (await config.get("shop", "/proxy/rules")).value

    assert result(work, proxies=2) == 4


def test_retired_agents_do_not_lock_out_new_ones(monkeypatch):
    monkeypatch.setattr(service, "MAX_AGENTS", 1)
    monkeypatch.setattr(service, "SILENCE_MS", 1000)

    async def work(config):
        await config.create("shop", rules=SHARED)
        await config.set("shop", "/a", 1, 0)
        recorded = []
        for name, delay in (("old", 0.0), ("new", 0.0), ("new", 1.5)):
            await config.node.sleep(delay)
            agent = ConfigClient(config.node, config.services, name)
            assert (await agent.run("shop", "/a", 1, True)).value == 1
            status = await config.steer("shop", "/a")
            recorded += [report.server for report in status.reports]
        return recorded

    assert result(work) == ["old", "old", "new"]
