"""Tests of SWIM: joining, leaving, failures, partitions and gossip."""

from __future__ import annotations

import pytest

from lessons.foundations.failure_detection import (
    DisseminationQueue,
    Heartbeats,
    MemberEvent,
    MembershipUpdate,
    MemberState,
    Swim,
    SwimMember,
    SwimOptions,
    TimeoutDetector,
)
from lessons.foundations.failure_detection.heartbeats import Heartbeat
from lessons.foundations.failure_detection.study.checks.common import names
from lessons.foundations.failure_detection.study.checks.invariants import (
    INVARIANTS,
    Complete,
    GossipStops,
    ViewsConverge,
    accurate,
)
from lessons.foundations.failure_detection.study.checks.scenarios import group
from lessons.node import Client
from lessons.sim import Link, Simulation, Uniform
from lessons.trace import Noted

NODES = names(5)


def beliefs(sim: Simulation, about: str) -> set[str]:
    """Return the entries that the other running nodes have for a member."""
    tables = {
        node.name: node.members
        for node in sim.state.values()
        if node.up and node.name != about
    }
    return {
        str(each)
        for members in tables.values()
        for each in members
        if each.name == about
    }


def converged(sim: Simulation) -> bool:
    return not [*Complete(sim), *ViewsConverge(sim)] and not sim.violation


def test_one_reachable_seed_is_enough_to_join() -> None:
    sim = group(1)
    sim.at(0.0).crash("n1")
    sim.at(0.0).crash("n2")
    sim.run(10.0)
    assert {each.name for each in sim.state["n5"].members} == {"n3", "n4", "n5"}


def test_members_join_when_a_seed_becomes_reachable() -> None:
    sim = group(1)
    sim.at(0.0).isolate("n1")
    sim.at(0.0).crash("n2")
    sim.at(0.0).crash("n3")
    sim.at(20.0).heal()
    sim.run(35.0)
    assert {each.name for each in sim.state["n5"].members} == {"n1", "n4", "n5"}


def test_crash_is_detected_by_all_within_the_time_bound() -> None:
    options = SwimOptions()
    longest = (
        2 * len(NODES) - 1
    ) * options.period + 6 * options.suspicion_periods * options.period
    for seed in range(10):
        sim = group(seed)
        sim.at(10.0).crash("n4")
        sim.run(10.0 + longest)
        assert beliefs(sim, "n4") == {"n4 dead 1"}


def test_restarted_member_has_a_higher_incarnation() -> None:
    sim = group(1)
    sim.at(5.0).crash("n4")
    sim.at(40.0).restart("n4")
    sim.at(45.0).restart("n4")  # too fast to be detected
    sim.run(44.0)
    assert beliefs(sim, "n4") == {"n4 alive 2"}
    sim.run(50.0)
    assert beliefs(sim, "n4") == {"n4 alive 3"}
    assert converged(sim)


def test_leaving_is_not_reported_as_a_failure() -> None:
    sim = group(1)
    sim.run(5.0)
    swim = sim.node("n1")
    assert isinstance(swim, Swim)
    events: list[MemberEvent] = []
    swim.listen(lambda event, member: events.append(event))
    leaving = sim.node("n4")
    assert isinstance(leaving, Swim)
    leaving.spawn(leaving.leave())
    sim.at(5.5).crash("n4")
    sim.run(60.0)
    assert beliefs(sim, "n4") == {"n4 left 1"}
    assert events == [MemberEvent.LEFT]


def test_paused_member_refutes_its_suspicion() -> None:
    sim = group(1, invariants=(*INVARIANTS, accurate(*NODES)))
    sim.at(5.0).pause("n3")
    sim.at(9.0).resume("n3")
    sim.run(9.0)
    assert "n3 suspect 1" in beliefs(sim, "n3")
    sim.run(12.0)
    assert beliefs(sim, "n3") == {"n3 alive 2"}
    assert converged(sim)


def test_member_that_cannot_receive_evicts_no_healthy_member() -> None:
    for seed in (1, 2, 11, 31, 32, 40):
        sim = group(seed, invariants=(*INVARIANTS, accurate("n1", "n2", "n3", "n4")))
        for name in NODES[:4]:
            sim.at(2.5).cut(name, "n5")
        sim.run(60.0)
        assert sim.violation is None
        assert beliefs(sim, "n5") == {"n5 dead 1"}


def test_group_merges_after_a_long_partition() -> None:
    sim = group(3, members=6, sync_interval=5.0)
    sim.at(5.0).partition(["n4", "n5", "n6"])
    sim.at(60.0).heal()
    sim.run(60.0)
    assert beliefs(sim, "n1") == {"n1 alive 1", "n1 dead 1"}
    sim.run(80.0)
    assert converged(sim)


def test_latest_tags_reach_every_member() -> None:
    sim = group(1)
    sim.run(5.0)
    swim = sim.node("n2")
    assert isinstance(swim, Swim)
    swim.set_tags({"zone": "west"})
    swim.set_tags({"zone": "east"})
    with pytest.raises(ValueError, match="tag 'zone'"):
        swim.set_tags({"zone": "x" * 1000})
    sim.run(10.0)
    assert {
        dict(each.tags)["zone"]
        for node in sim.state.values()
        for each in node.members
        if each.name == "n2"
    } == {"east"}


def test_name_conflict_is_resolved_when_the_owner_dies() -> None:
    sim = Simulation(1, network=Link(Uniform(0.001, 0.01)))
    sim.add("n1", Swim)
    sim.add(["a", "b"], Swim, seeds=("n1",), member="cache")
    sim.run(10.0)
    owner = next(
        each.address for each in sim.state["n1"].members if each.name == "cache"
    )
    (other,) = {"a", "b"} - {owner}
    assert {event.node for event in sim.trace if isinstance(event, Noted)} == {other}
    sim.faults.crash(owner)
    sim.run(40.0)
    cache = next(each for each in sim.state["n1"].members if each.name == "cache")
    assert (cache.address, cache.state.value, cache.incarnation) == (other, "alive", 2)


def test_member_refutes_a_forged_high_incarnation() -> None:
    sim = group(1, invariants=())
    sim.run(5.0)
    swim = sim.node("n1")
    assert isinstance(swim, Swim)
    for member in (
        SwimMember("n3", "n3", incarnation=2**60),
        SwimMember("n3", "n3", MemberState.DEAD, 2**60 + 9),
    ):
        swim.receive_updates([MembershipUpdate(member)])
        sim.run(sim.now + 10.0)
    assert beliefs(sim, "n3") == {f"n3 alive {2**60 + 10}"}


def test_large_tables_are_synchronised_in_pages() -> None:
    sim = group(1, members=4, sync_interval=1e6)
    sim.run(5.0)
    for node, letter in {"n1": "a", "n2": "b"}.items():
        swim = sim.node(node)
        assert isinstance(swim, Swim)
        for number in range(180):
            swim.table.merge(SwimMember(f"{letter}{number}", "n9"))
    swim.spawn(swim.sync_with("n1"))
    sim.run(5.2)
    assert [len(sim.node(name).members) for name in ("n1", "n2")] == [364, 364]  # type: ignore[attr-defined]


def test_anti_entropy_does_not_renew_tombstones() -> None:
    sim = group(1, members=4, sync_interval=5.0, tombstone_ttl=60.0)
    sim.at(5.0).crash("n4")
    sim.at(50.0).restart("n3")  # It receives the tombstone with its age.
    sim.run(140.0)
    assert beliefs(sim, "n4") == set()
    assert sim.violation is None


@pytest.mark.long
@pytest.mark.extended
def test_no_false_positive_in_an_hour_of_message_loss() -> None:
    failures: list[str] = []

    class Listening(Swim):
        """A member without watched fields, which runs faster."""

        watched = ()

        def start(self) -> None:
            """Record every failure event."""
            super().start()
            self.listen(
                lambda event, member: (
                    event is MemberEvent.FAILED and failures.append(str(member))
                )
            )

    sim = group(
        5,
        Listening,
        members=4,
        network=Link(Uniform(0.001, 0.01), loss=0.05),
        invariants=(),
    )
    sim.run(3600.0)
    assert failures == []


def test_queue_sends_least_sent_updates_first_up_to_the_limit() -> None:
    updates, sent = DisseminationQueue(factor=3.0), dict.fromkeys(names(20), 0)
    for name in sent:
        updates.add(MembershipUpdate(SwimMember(name, name)))
    while carried := updates.pick(members=20, max_updates=8):
        for update in carried:
            sent[update.member.name] += 1
        assert max(sent.values()) - min(sent.values()) <= 1
    assert set(sent.values()) == {updates.limit(20)} == {10}


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"period": 0.5}, "period is 0.5: it must be at least 3 timeouts"),
        ({"timeout": 0}, "timeout is 0"),
        ({"suspicion_periods": 0.5}, "suspicion_periods is 0.5"),
        ({"indirect_probes": -1}, "indirect_probes is -1"),
        ({"max_health_score": 1.5}, "max_health_score is 1.5"),
    ],
)
def test_invalid_options_are_rejected(given: dict[str, float], words: str) -> None:
    with pytest.raises(ValueError, match=words):
        SwimOptions(**given)  # type: ignore[arg-type]


def test_invalid_seeds_tags_and_timeouts_are_rejected() -> None:
    with pytest.raises(ValueError, match="duplicates"):
        Swim(seeds=("n1", "n2", "n1"))
    with pytest.raises(
        ValueError, match=r"timeout is 0.5: it must be at least the period \(2 s\)"
    ):
        Heartbeats(lambda: TimeoutDetector(0.5), period=2.0)
    with pytest.raises(TypeError, match="a tuple of addresses"):
        Swim(seeds="n1")
    with pytest.raises(ValueError, match="tag 'zone'"):
        Swim(tags={"zone": "x" * 1000})


def test_heartbeat_from_a_non_member_is_ignored() -> None:
    class Stranger(Client):
        async def session(self) -> None:
            self.send("n1", Heartbeat())

    sim = group(1, Heartbeats, members=2)
    sim.add("stranger", Stranger)
    sim.run(2.0)
    assert [each.name for each in sim.state["n1"].members] == ["n2"]


def test_rejected_update_is_noted_in_the_trace() -> None:
    sim = group(1, members=2)
    sim.run(1.0)
    swim = sim.node("n1")
    assert isinstance(swim, Swim)
    swim.receive_updates(
        [MembershipUpdate(SwimMember("n2", "n2", MemberState.LEFT, 2**60))]
    )
    assert [event.node for event in sim.run(2.0).only(Noted)] == ["n1"]


def test_endless_gossip_is_detected(monkeypatch: pytest.MonkeyPatch) -> None:
    def complaints() -> list[str]:
        sim = group(1, members=2, max_health_score=0)
        sim.run(until=1.0)
        return list(GossipStops(sim))

    assert not complaints()
    monkeypatch.setattr(
        DisseminationQueue, "_transmit", lambda self, name, limit: self._updates[name]
    )
    assert complaints()
