"""Staged rollouts, automatic rollback and the last known good value."""

from __future__ import annotations

import itertools
from typing import Any

import pytest

from lessons.agreement.configuration import (
    ConfigClient,
    ConfigItem,
    Forbidden,
    Invalid,
    Rollout,
    RolloutInProgress,
    ServerReport,
    next_step,
    rollout_order,
    rule,
)
from lessons.agreement.configuration.rollouts import active_agents
from lessons.sim import Simulation
from tests.agreement.configuration.test_items import refused
from tests.agreement.configuration.world import SERVICES, STORE, Proxy, result, world

PLACE = ("shop", "/proxy/rules")
SERVERS = tuple(f"p{number}" for number in range(100))


async def begun(alice: ConfigClient) -> None:
    """Publish 120 proxy rules, which all proxies run after two seconds."""
    await alice.create("shop", rules=[rule("allow", "*", "read write rule")])
    await alice.set(*PLACE, 120, 0)
    await alice.node.sleep(2.0)


def proxies(sim: Simulation, count: int) -> list[Any]:
    """The proxies of a world."""
    return [sim.node(f"p{number + 1}") for number in range(count)]


def test_waves_are_nested_and_each_release_has_its_own_canary() -> None:
    waves = [
        Rollout(1, 2, rollout_order("a", SERVERS), wave=wave).members
        for wave in range(4)
    ]
    assert [len(members) for members in waves] == [1, 10, 50, 100]
    assert all(set(few) < set(more) for few, more in itertools.pairwise(waves))
    assert len({rollout_order(str(release), SERVERS)[0] for release in range(100)}) > 50


def test_wave_advances_only_on_healthy_reports() -> None:
    rollout = Rollout(1, 2, SERVERS, wave=1)
    well = {server: ServerReport(server, 2, True) for server in SERVERS[:9]}
    hurt = {SERVERS[0]: ServerReport(SERVERS[0], 2, False)}
    older = {server: ServerReport(server, 1, True) for server in SERVERS}
    assert next_step(rollout, well, 0.5) == "wait"
    assert next_step(rollout, well, 1.0) == "grow"
    assert next_step(Rollout(1, 2, SERVERS[:9], wave=3), well, 1.0) == "finish"
    assert next_step(rollout, well | hurt, 0.1) == "roll back"
    assert next_step(rollout, older, 1.0) == "wait"
    assert next_step(rollout, older, 6.0) == "roll back"


def test_silent_agents_are_excluded_unless_all_are_silent() -> None:
    reports = {
        name: ServerReport(name, 1, True, time)
        for name, time in (("p1", 100_000), ("p2", 10_000))
    }
    assert active_agents(reports, 101_000) == ("p1",)
    assert active_agents(reports, 900_000) == ("p1", "p2")


@pytest.mark.parametrize(
    "given",
    [
        {"servers": ()},
        {"waves": (0.5, 0.1, 1.0)},
        {"waves": (0.5,)},
        {"bake": 0.0},
        {"waves": ()},
    ],
)
def test_invalid_rollouts_are_rejected(
    given: dict[str, Any],
) -> None:
    with pytest.raises(Invalid):
        Rollout(1, 2, **({"servers": SERVERS} | given))


def test_bad_value_crashes_one_agent_and_is_rolled_back() -> None:
    async def alice(client: ConfigClient) -> Any:
        await begun(client)
        await client.set(*PLACE, 240, 1)
        return await refused(client.set(*PLACE, 130, 2))

    sim = world(proxies=6, alice=alice)
    sim.run(6.0)
    assert sim.node("alice").result[0] is RolloutInProgress  # type: ignore[attr-defined]
    assert sorted(proxy.seen for proxy in proxies(sim, 6)) == [[120]] * 5 + [
        [120, 240, 240, 120]
    ]
    assert {(proxy.serving, proxy.running) for proxy in proxies(sim, 6)} == {(True, 3)}


@pytest.mark.extended
def test_good_value_reaches_all_agents_in_waves() -> None:
    async def alice(client: ConfigClient) -> Any:
        await begun(client)
        await client.set(*PLACE, 130, 1)
        await client.node.sleep(0.5)
        return (await client.steer(*PLACE)).rollout

    sim = world(proxies=6, alice=alice)
    sim.run(12.0)
    assert len(sim.node("alice").result.members) == 1  # type: ignore[attr-defined]
    assert [proxy.seen for proxy in proxies(sim, 6)] == [[120, 130]] * 6


def test_emergency_rollout_needs_an_approver_and_a_canary() -> None:
    async def alice(client: ConfigClient) -> Any:
        await begun(client)
        alone = await refused(client.set(*PLACE, 130, 1, second="alice"))
        await client.set(*PLACE, 240, 1, second="bob")
        return alone[0]

    sim = world(proxies=6, alice=alice)
    sim.run(6.0)
    assert sim.node("alice").result is Forbidden  # type: ignore[attr-defined]
    assert sum(240 in proxy.seen for proxy in proxies(sim, 6)) == 1


def test_rollout_can_be_paused_and_rolled_back() -> None:
    async def alice(client: ConfigClient) -> Any:
        await begun(client)
        await client.set(*PLACE, 130, 1)
        await client.steer(*PLACE, "pause")
        await client.node.sleep(3.0)
        held = (await client.steer(*PLACE)).rollout
        return (
            held.wave,
            (await client.steer(*PLACE, "roll back")).rollout,
            (await client.get(*PLACE)).value,
        )

    sim = world(proxies=3, alice=alice)
    sim.run(8.0)
    assert sim.node("alice").result == (0, None, 120)  # type: ignore[attr-defined]
    assert {proxy.running for proxy in proxies(sim, 3)} == {3}


def test_agent_starts_from_last_known_good_without_the_service() -> None:
    sim = world(proxies=2, alice=begun)
    sim.run(3.0)
    for name in (*STORE, *SERVICES, "p1"):
        sim.at(3.0).crash(name)
    sim.at(3.1).restart("p1")
    sim.run(3.2)
    assert [(proxy.serving, proxy.running) for proxy in proxies(sim, 2)] == [
        (True, 1)
    ] * 2


def test_agent_falls_back_after_repeated_crashes() -> None:
    async def alice(client: ConfigClient) -> None:
        await begun(client)
        await client.set(*PLACE, 130, 1)

    sim = world(proxies=1, alice=alice)
    for at in (2.5, 2.8):  # each time within the trial
        sim.at(at).crash("p1")
        sim.at(at + 0.05).restart("p1")
    sim.run(5.0)
    (proxy,) = proxies(sim, 1)
    assert (proxy.serving, proxy.running, proxy.kept.refused) == (True, 3, 2)


def test_rollback_retries_after_a_concurrent_write() -> None:
    async def alice(client: ConfigClient) -> Any:
        await begun(client)
        await client.set(*PLACE, 130, 1)
        client.node.spawn(client.steer(*PLACE, "pause"))
        return (await client.steer(*PLACE, "roll back")).rollout, (
            await client.get(*PLACE)
        ).value

    assert result(alice, 4.0, proxies=1) == (None, 120)


def test_late_report_does_not_hide_a_failure() -> None:
    async def alice(client: ConfigClient) -> Any:
        await begun(client)
        for service, version, good in (
            ("c2", 0, True),
            ("c1", 2, False),
            ("c2", 1, True),
            ("c2", 2, True),
        ):
            await ConfigClient(client.node, (service,), "p1").run(*PLACE, version, good)
        return [
            (report.version, report.good)
            for report in (await client.steer(*PLACE)).reports
        ]

    assert result(alice, 4.0) == [(2, False)]


def test_agent_reports_a_value_that_fails_after_its_trial() -> None:
    class Fragile(Proxy):
        def use(self, value: Any) -> None:
            if value == 130 and not self.kept.trying:
                raise MemoryError("only when it starts")

    async def alice(client: ConfigClient) -> None:
        await begun(client)
        await client.set(*PLACE, 130, 1)

    sim = world(bake=3.0, alice=alice)
    sim.add("p1", Fragile, services=SERVICES, space=PLACE[0], path=PLACE[1])
    sim.at(3.5).crash("p1")
    sim.at(3.6).restart("p1")
    sim.run(6.0)
    assert [(proxy.serving, proxy.running) for proxy in proxies(sim, 1)] == [(True, 3)]


def test_the_crashes_of_earlier_values_do_not_count_against_a_good_one() -> None:
    class Hurried(Proxy):
        async def listen(self) -> None:
            for version, text in enumerate(("240", "250", "120"), 1):
                self.receive(ConfigItem(self.path, version, text, "alice", 0))

    sim = Simulation(1)
    sim.add("p1", Hurried, services=SERVICES, space=PLACE[0], path=PLACE[1])
    sim.run(1.0)
    assert [(proxy.seen, proxy.running) for proxy in proxies(sim, 1)] == [
        ([240, 250, 120], 3)
    ]
