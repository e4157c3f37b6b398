"""The minimal clocks and snapshot, and the tasks that the lab sets."""

from random import Random

import pytest

from lessons.check import sweep
from lessons.foundations import clocks
from lessons.foundations.clocks.study import lab
from lessons.foundations.clocks.study.checks import naive
from lessons.foundations.clocks.study.checks.invariants import snapshot_total
from lessons.foundations.clocks.study.checks.scenarios import (
    busy_audit,
    chat,
    chat_room,
    conversation,
)
from lessons.foundations.clocks.study.checks.workload import (
    hybrid_clock,
    lamport_clock,
    vector_clock,
)
from lessons.foundations.clocks.study.minimal_checks import MINIMAL_INPUTS
from lessons.foundations.clocks.study.view import CHAT_VIEW
from lessons.minimal import clocks as minimal
from lessons.viz import play
from tests.effort import FURTHER

SEEDS = [range(20), pytest.param(range(20, 1000), marks=FURTHER)]


CLOCKS = {**lab.CLOCKS, "NTP": naive.SynchronisedClockOrder}


def room(clock="wall clock", skew=0.05, **options):
    return chat_room(clock=CLOCKS[clock], skew=skew, **options)


def test_the_offset_is_within_its_error_bound():
    assert minimal.estimate_offset(0, 140, 150, 130) == (80, 60)
    rng = Random(1)
    for _ in range(1000):
        request, response = rng.randint(0, 50), rng.randint(0, 50)
        true_offset = rng.randint(-500, 500)
        t2 = request + true_offset
        offset, error = minimal.estimate_offset(0, t2, t2 + 7, request + 7 + response)
        assert abs(offset - true_offset) <= error == (request + response) / 2


@pytest.mark.parametrize("seeds", SEEDS)
@pytest.mark.parametrize("clock", [lamport_clock, vector_clock, hybrid_clock])
def test_all_windows_agree_on_a_causal_order(clock, seeds):
    for seed in seeds:
        sim = chat(seed, clock)
        assert sim.run(until=3).violation is None
        (window,) = {node.window for node in sim.state.values()}
        assert len(window) == 9


@pytest.mark.parametrize("seeds", SEEDS)
def test_the_clocks_respect_happens_before_in_random_histories(seeds):
    assert sweep(MINIMAL_INPUTS, seeds).holds


def test_the_hybrid_clock_agrees_with_the_full_package():
    rng = Random(1)
    times = [step // 4 + rng.randint(0, 3) for step in range(1000)]
    ours, reference = minimal.HybridClock(iter(times).__next__), clocks.HybridClock()
    for now in times:
        if rng.random() < 0.5:
            (time, counter), expected = ours.tick(), reference.tick(now)
        else:
            sent, count = now + rng.randint(0, 2), rng.randint(0, 9)
            time, counter = ours.receive((sent, count))
            expected = reference.receive(clocks.first_timestamp(sent) + count, now)
        assert clocks.first_timestamp(time) + counter == expected


@pytest.mark.parametrize("seeds", SEEDS)
def test_the_snapshot_completes_with_every_coin(seeds):
    for seed in seeds:
        sim = busy_audit(seed)
        assert sim.run(until=3).violation is None
        assert snapshot_total(list(sim.state.values())) == 300


def test_the_snapshot_needs_fifo_channels():
    assert any(busy_audit(seed, fifo=False).run(until=3).violation for seed in range(9))


@pytest.mark.parametrize(
    ("settings", "holds"),
    [
        ({"skew": 0.05}, True),
        ({"skew": -0.05}, True),
        ({"skew": 0.15}, False),
        ({"skew": -0.15}, False),
        ({"clock": "NTP"}, True),
        ({"clock": "NTP", "request_delay": 0.195}, True),
        ({"clock": "NTP", "request_delay": 0.215}, False),
        ({"clock": "hybrid", "skew": 1.0}, True),
        ({"clock": "hybrid", "skew": -1.0}, True),
    ],
)
def test_skews_that_each_clock_tolerates(settings, holds):
    sim = room(**settings)
    sim.apply(conversation(apart=0.1))
    assert (sim.run(until=1.3).violation is None) == holds


def test_a_restarted_lamport_clock_reuses_timestamps():
    sim = room(clock="Lamport")
    sim.apply(conversation(apart=0.1))
    sim.at(1.3).restart("bob")
    sim.at(1.4).ask("bob", "write", ["No!"])
    violation = sim.run(until=1.5).violation
    assert "“No!” was written after reading “Hire Eve?”" in str(violation)
    assert [post.timestamp for post in sim.state["bob"].window] == [1]


def test_the_displayed_clock_includes_drift():
    sim = room(skew=0.6)
    sim.at(1.0).drift_clock("bob", 2.0)
    sim.at(1.5).drift_clock("bob", 1.0)
    sim.at(2.0).ask("bob", "write", ["No!"])
    player = play(sim.run(until=2.0), title="Chat", caption="A chat.", **CHAT_VIEW)
    assert sim.state["bob"].window[0].timestamp == pytest.approx(3.1)
    assert "clock 3.10 (+1.1 s)" in player._repr_mimebundle_()["text/html"]


@pytest.mark.parametrize("clock", CLOCKS)
def test_the_chat_is_drawn_with_every_clock_and_after_a_restart(clock):
    sim = room(clock=clock, skew=0.0)
    sim.apply(conversation(apart=0.1))
    sim.at(1.3).crash("bob")
    sim.at(1.4).restart("bob")
    sim.at(1.5).ask("bob", "write", ["No!"])
    player = play(sim.run(until=1.6), title="Chat", caption="A chat.", **CHAT_VIEW)
    assert "No!" in player._repr_mimebundle_()["text/html"]
