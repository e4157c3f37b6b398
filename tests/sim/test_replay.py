"""A seed and its actions determine a run, whether replayed, split or stepped."""

from __future__ import annotations

import json

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lessons.node import Client, Node
from lessons.sim import (
    Action,
    Constant,
    Exponential,
    Link,
    Network,
    Simulation,
    Uniform,
)
from lessons.trace import Changed, Delivered, Faulted, Trace
from tests.sim.worlds import (
    END,
    NODES,
    PROPERTY_SETTINGS,
    Counter,
    Gossip,
    Ping,
    Plan,
    Talker,
    plans,
)


def same(one: Trace, other: Trace) -> bool:
    """Assert that two traces are identical; return whether their end times match."""
    difference = one.diff(other)
    assert difference is None, difference
    assert one.transcript() == other.transcript()
    assert one.to_json() == other.to_json()
    return one.end == other.end


@pytest.mark.extended
@given(plans())
@PROPERTY_SETTINGS
def test_the_same_seed_and_actions_give_the_same_run(plan: Plan) -> None:
    assert same(plan.run(), plan.run())


@pytest.mark.extended
@pytest.mark.parametrize("kind", [Gossip, Counter])
def test_different_seeds_give_different_runs(kind: type[Node]) -> None:
    runs = {Plan(seed, kind).run().transcript() for seed in range(20)}
    assert len(runs) == 20


@pytest.mark.parametrize(
    ("one", "other"), [("a", "b"), (1, 2), (1, -1), ("", "a"), (10**30, 10**30 + 1)]
)
def test_distinct_integers_and_strings_are_distinct_seeds(
    one: int | str, other: int | str
) -> None:
    def first_draw(seed: int | str) -> list[float]:
        sim = Simulation(seed)
        sim.add(["a", "b"], Talker, most=1)
        return [event.time for event in sim.run().only(Delivered)]

    assert first_draw(one) == first_draw(one) != first_draw(other)


@pytest.mark.long
@pytest.mark.extended
@given(plans())
@PROPERTY_SETTINGS
def test_the_actions_of_a_run_replayed_in_a_fresh_world_give_the_same_run(
    plan: Plan,
) -> None:
    sim = plan.build()
    first = sim.run(END)
    again = plan.bare()
    again.apply(sim.actions)
    assert same(first, again.run(END))


@pytest.mark.extended
@given(plans())
@PROPERTY_SETTINGS
def test_actions_that_went_through_json_give_the_same_run(plan: Plan) -> None:
    sim = plan.build()
    first = sim.run(END)
    again = plan.bare()
    again.apply(json.loads(json.dumps([action.to_json() for action in sim.actions])))
    assert same(first, again.run(END))
    assert list(again.actions) == list(sim.actions)


def test_sets_and_tuples_of_nodes_in_a_fault_become_lists_in_a_fixed_order() -> None:
    sim = Simulation(1)
    sim.add(NODES, Talker)
    sim.at(1.0).partition({"n3", "n1", "n2"}, ("n4",))
    sim.at(2.0).bridge("n1", left={"n3", "n2"}, right=iter(["n4"]))
    assert [dict(action.args) for action in sim.actions] == [
        {"groups": [["n1", "n2", "n3"], ["n4"]]},
        {"node": "n1", "left": ["n2", "n3"], "right": ["n4"]},
    ]
    json.dumps([action.to_json() for action in sim.actions])


def test_an_action_serializes_to_flat_json() -> None:
    action = Action(3.0, "set_link", {"loss": 0.5, "latency": Uniform(0.1, 0.2)})
    assert action.to_json() == {
        "at": 3.0,
        "do": "set_link",
        "loss": 0.5,
        "latency": {"type": "Uniform", "low": 0.1, "high": 0.2},
    }


# Manual faults


def test_manual_faults_are_replayed() -> None:
    def build() -> Simulation:
        sim = Simulation(5)
        sim.add(NODES, Gossip)
        return sim

    sim = build()
    sim.run(1.01)
    sim.faults.crash("n1")
    sim.run(2.03)
    sim.faults.partition(["n2"])
    sim.faults.restart("n1")
    sim.run(3.07)
    sim.faults.heal()
    again = build()
    again.apply(sim.actions)
    assert same(sim.run(5.0), again.run(5.0))


def test_manual_faults_at_the_time_of_other_events_are_replayed() -> None:
    def build() -> Simulation:
        sim = Simulation(5, network=Link(Constant(0.5)))
        sim.add(NODES, Talker, every=0.5)
        return sim

    sim = build()
    sim.run(1.0)
    sim.faults.crash("n1")
    sim.run(2.0)
    sim.faults.restart("n1")
    sim.faults.isolate("n2")
    sim.run(3.0)
    again = build()
    again.apply(sim.actions)
    assert same(sim.trace, again.run(3.0))


def test_simultaneous_manual_faults_replay_with_the_events_between_them() -> None:
    class Hasty(Talker):
        def start(self) -> None:
            super().start()
            self.talk()

    def build() -> Simulation:
        sim = Simulation(5, network=Link(Constant(0.0)))
        sim.add(NODES, Hasty)
        return sim

    sim = build()
    sim.faults.restart("n1")
    sim.faults.isolate("n2")
    sim.run(0.05)
    sim.faults.restart("n3")
    sim.faults.crash("n4")
    again = build()
    again.apply(sim.actions)
    assert same(sim.run(1.0), again.run(1.0))
    pings = [
        event for event in sim.trace.only(Delivered, node="n4") if event.time == 0.05
    ]
    assert [event.sender for event in pings] == ["n3"], "it came before the crash"


def test_a_fault_between_two_steps_is_replayed() -> None:
    def build() -> Simulation:
        sim = Simulation(5, network=Link(Constant(0.5)))
        sim.add(NODES, Talker, every=0.5)
        return sim

    sim = build()
    for _ in range(9):
        sim.step()
    sim.faults.crash("n1")
    again = build()
    again.apply(sim.actions)
    assert same(sim.run(2.0), again.run(2.0))


def test_a_fault_planned_during_a_run_is_replayed() -> None:
    def build() -> Simulation:
        sim = Simulation(5)
        sim.add(NODES, Talker, every=2.0)
        return sim

    sim = build()
    sim.run(1.0)
    sim.at(2.0).crash("n1")
    sim.run(3.0)
    again = build()
    again.apply(sim.actions)
    assert same(sim.trace, again.run(3.0))


def test_a_manual_fault_is_recorded_at_the_current_time() -> None:
    sim = Simulation(1)
    sim.add(NODES, Talker)
    sim.run(1.25)
    sim.faults.pause("n1")
    (fault,) = sim.trace.only(Faulted)
    assert (fault.time, fault.name, sim.actions) == (
        1.25,
        "pause",
        [Action(1.25, "pause", {"node": "n1"})],
    )


# Partial runs and single steps


@pytest.mark.extended
@given(plans(), st.lists(st.floats(0, END), max_size=4).map(sorted))
@PROPERTY_SETTINGS
def test_running_in_stages_equals_running_at_once(
    plan: Plan, stops: list[float]
) -> None:
    sim = plan.build()
    for stop in stops:
        assert sim.run(stop).end == sim.now == stop
    assert same(sim.run(END), plan.run())


@pytest.mark.extended
@given(plans())
@PROPERTY_SETTINGS
def test_a_partial_run_is_a_prefix_of_the_whole_run(plan: Plan) -> None:
    half = plan.build().run(END / 2)
    whole = plan.run()
    assert half.lines() == whole.lines()[: len(half)]
    assert all(event.time > END / 2 for event in whole.events[len(half) :])


@pytest.mark.extended
@given(plans())
@PROPERTY_SETTINGS
def test_single_stepping_equals_running_at_once(plan: Plan) -> None:
    sim = plan.build()
    whole = plan.run()
    while sim.step() and sim.now <= END:
        pass
    stepped = [event for event in sim.trace if event.time <= END]
    assert Trace.of(stepped, nodes=whole.nodes).lines() == whole.lines()


def test_step_returns_false_at_the_end_of_the_run() -> None:
    def build() -> Simulation:
        sim = Simulation(4)
        sim.add(["a", "b"], Talker, most=3)
        return sim

    sim = build()
    assert sim.step() is True and sim.now == 0.0 and len(sim.trace) == 2
    while sim.step():
        pass
    assert sim.step() is False
    assert same(sim.trace, build().run())


def test_a_run_goes_up_to_and_including_its_end() -> None:
    sim = Simulation(1)
    sim.add(["a", "b"], Talker, every=1.0)
    assert sim.run(0.999).end == 0.999
    assert not [event for event in sim.trace if event.time > 0]
    assert sim.run(1.0)[-1].time == 1.0
    assert sim.run(1.0).end == 1.0, "running to the present moment changes nothing"


def test_looking_at_a_run_does_not_change_it() -> None:
    def build() -> Simulation:
        sim = Simulation(4)
        sim.add(["a", "b"], Talker, most=9)
        return sim

    sim = build()
    looked = 0
    while sim.step():
        looked += (
            len(sim.trace.transcript()) + len(sim.trace.to_json()) + len(sim.state)
        )
    assert looked and same(sim.trace, build().run())


def test_a_trace_is_a_snapshot() -> None:
    sim = Simulation(4)
    sim.add(["a", "b"], Talker)
    early = sim.run(1.0)
    length = len(early.events)
    sim.run(2.0)
    assert (len(early), early.end) == (length, 1.0)
    late = sim.trace
    sim.run(3.0)
    assert late.events[-1].time <= 2.0, "also when it is read only later"


# Independent random streams


def state_changes(trace: Trace, node: str) -> list[object]:
    return [event.after for event in trace.only(Changed, node=node)]


class Dicer(Node):
    """Broadcasts random numbers and ignores incoming messages."""

    watched = ("thrown",)

    def start(self) -> None:
        self.thrown = 0
        self.every(0.1, self.throw)

    def throw(self) -> None:
        self.thrown = self.rng.randrange(10**6)
        self.broadcast(Ping(self.thrown))

    def on_ping(self, sender: str, ping: Ping) -> None:
        pass


def test_network_behaviour_does_not_affect_the_random_streams_of_nodes() -> None:
    def run(link: Link) -> Trace:
        sim = Simulation(8, network=link)
        sim.add(["a", "b"], Dicer)
        return sim.run(5.0)

    calm, stormy = (
        run(Link()),
        run(Link(Exponential(0.1), loss=0.4, duplicate=0.4, reorder=0.0)),
    )
    assert calm.diff(stormy) is not None
    for node in ("a", "b"):
        assert state_changes(calm, node) == state_changes(stormy, node)


def test_loss_on_one_link_does_not_affect_other_links() -> None:
    def lost(links: dict[tuple[str, str], Link]) -> int:
        sim = Simulation(8, network=Network(Link(Constant(0.01)), links))
        sim.add(["a", "b", "c"], Talker)
        return sum(event.sender == "a" for event in sim.run(5.0).only(Delivered))

    assert lost({}) == 98 and lost({("b", "c"): Link(Constant(0.01), loss=0.5)}) == 98


def test_adding_a_node_does_not_affect_the_random_streams_of_others() -> None:
    def run(*names: str) -> list[object]:
        sim = Simulation(8)
        sim.add(names, Dicer)
        return state_changes(sim.run(3.0), "a")

    assert run("a") == run("a", "b") == run("b", "a")


def test_each_node_has_its_own_random_stream() -> None:
    sim = Simulation(8)
    sim.add(["a", "b"], Dicer)
    trace = sim.run(3.0)
    assert state_changes(trace, "a") != state_changes(trace, "b")


class Shopper(Client):
    """Buys what it is asked to."""

    watched = ("bought",)

    def start(self) -> None:
        self.bought: tuple[str, ...] = ()

    async def ask_buy(self, what: str, times: int = 1) -> None:
        for _ in range(times):
            await self.sleep(0.1)
            self.bought += (what,)


def a_shopper() -> Simulation:
    sim = Simulation(1)
    sim.add("ann", Shopper)
    sim.run(1.0)
    return sim


def test_a_requested_client_operation_runs_and_is_replayed() -> None:
    sim = a_shopper()
    sim.faults.ask("ann", "buy", ["tea", 2])
    sim.at(1.5).ask("ann", "buy", ["milk"])
    sim.run(2.0)
    assert sim.state["ann"].bought == ("tea", "tea", "milk")
    again = a_shopper()
    again.apply(action.to_json() for action in sim.actions)
    assert same(sim.trace, again.run(2.0))


class Phone(Node):
    """A local list that its user can add to."""

    watched = ("items",)

    def start(self) -> None:
        self.items: tuple[str, ...] = ()

    def ask_add(self, item: str) -> None:
        self.items += (item,)


def test_a_manually_driven_node_runs_operations_and_remains_a_peer() -> None:
    sim = Simulation(1)
    sim.add(["ann", "bob"], Phone)
    sim.at(0.5).isolate("ann")
    sim.at(1.0).ask("ann", "add", ["tea"])
    sim.run(2.0)
    assert sim.state["ann"].items == ("tea",) and sim.state["bob"].items == ()
    assert sim.node("bob").peers == ("ann",)


def test_a_client_that_is_down_does_nothing_when_it_is_asked() -> None:
    sim = a_shopper()
    sim.faults.crash("ann")
    sim.faults.ask("ann", "buy", ["tea"])
    sim.faults.restart("ann")
    sim.run(2.0)
    assert sim.state["ann"].bought == ()


def test_a_paused_client_runs_a_requested_operation_when_resumed() -> None:
    sim = a_shopper()
    sim.faults.pause("ann")
    sim.faults.ask("ann", "buy", ["tea"])
    sim.run(2.0)
    assert sim.state["ann"].bought == ()
    sim.faults.resume("ann")
    sim.run(3.0)
    assert sim.state["ann"].bought == ("tea",)


@pytest.mark.parametrize(
    ("operation", "args", "error", "text"),
    [
        (
            "sell",
            [],
            ValueError,
            "ann has no operation 'sell'; available operations: buy",
        ),
        ("start", [], ValueError, "ann has no operation 'start'"),
        ("buy", [], TypeError, "what"),
        ("buy", ["tea", 1, 2], TypeError, "too many"),
    ],
)
def test_an_invalid_operation_request_is_rejected(
    operation: str, args: list[object], error: type[Exception], text: str
) -> None:
    sim = a_shopper()
    with pytest.raises(error, match=text):
        sim.faults.ask("ann", operation, args)
    assert sim.actions == []
