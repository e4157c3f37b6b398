"""The counter's invariants, and the simulations that test them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator

from lessons.check import Sweep, input_sweep, invariant, log_uniform
from lessons.foundations.simulation.counter import Counter, CounterClient
from lessons.foundations.simulation.study.checks import random_inputs
from lessons.minimal import simulation as minimal
from lessons.node import Node
from lessons.sim import DiskModel, Link, Nemesis, NodeState, Simulation, State

LOSSY = Link(loss=0.1, duplicate=0.05)
NEMESIS = Nemesis(("crash", "pause", "partition", "storm"), every=0.2, duration=0.1)


def _clients(state: State) -> Iterable[NodeState]:
    return [node for node in state.values() if "acknowledged" in node]


@invariant("Every acknowledged addition is included in the total.")
def NoLostUpdates(state: State) -> str | None:
    """An acknowledged addition is never lost, even in a crash."""
    counter = state["counter"]
    acknowledged = sum(client.acknowledged for client in _clients(state))
    if counter.up and counter.total < acknowledged:
        return f"the total is {counter.total}, with {acknowledged} acknowledged"
    return None


@invariant("No addition is applied more than once.")
def AtMostOnce(state: State) -> str | None:
    """The total never exceeds the number of additions that clients have begun."""
    counter = state["counter"]
    begun = sum(client.begun for client in _clients(state))
    if counter.up and counter.total > begun:
        return f"the total is {counter.total}, with only {begun} begun"
    return None


def counter_run(
    seed: int,
    counter: type[Node] = Counter,
    client: type[CounterClient] = CounterClient,
    *,
    network: Link | None = None,
    nemesis: Nemesis | None = None,
    until: float = 1.0,
    invariants: Iterable[Callable[..., object]] = (NoLostUpdates, AtMostOnce),
    **parameters: float,
) -> Simulation:
    """Build a simulation of a counter and two clients, Alice and Bob.

    A sync takes 2 ms, and a write that was not synced survives a crash with probability
    1/2.

    Args:
        seed: Determines every random choice.
        counter: The server's class.
        client: The clients' class.
        network: The model of every link.
        nemesis: The random faults to inject, if any.
        until: The virtual time, in seconds, at which faults stop.
        invariants: The invariants to check during the run.
        **parameters: Passed to the clients.
    """
    sim = Simulation(
        seed, network=network, disk=DiskModel(sync=0.002), invariants=invariants
    )
    sim.add("counter", counter)
    sim.add(["alice", "bob"], client, **parameters)
    if nemesis is not None:
        sim.inject_random_faults(nemesis, until)
    return sim


def trial(
    seed: int,
    counter: type[Node] = Counter,
    client: type[CounterClient] = CounterClient,
    additions: tuple[str, ...] = ("alice", "bob") * 3,
) -> Simulation:
    """Build a simulation with a lossy network and one second of random faults.

    ``additions`` names the client of each addition, so that a failing run can be shrunk
    by removing additions.
    """
    sim = Simulation(
        seed,
        network=LOSSY,
        disk=DiskModel(sync=0.002),
        invariants=(NoLostUpdates, AtMostOnce),
    )
    sim.add("counter", counter)
    for name in dict.fromkeys(additions):
        sim.add(name, client, additions=additions.count(name))
    sim.inject_random_faults(NEMESIS, until=1.0)
    return sim


def AllAcknowledged(sim: Simulation) -> Iterator[str]:
    """Every addition is acknowledged once the faults have been repaired."""
    for client in _clients(sim.state):
        expected = sim.node(client.name).additions  # type: ignore[attr-defined]
        if client.acknowledged < expected:
            yield f"{client.name} has {client.acknowledged} of {expected} acknowledged"


def minimal_trial(seed: int) -> Simulation:
    """Test the minimal counter with many short faults, or with one long outage."""
    sim = Simulation(
        seed,
        network=LOSSY,
        disk=DiskModel(sync=0.002),
        invariants=(NoLostUpdates, AtMostOnce),
    )
    sim.add("counter", minimal.Counter)
    rng = sim.world.rng_for("scenario")
    longest = 3 if seed in range(40) else 40  # Look for a short failing run first.
    clients = ("alice", "bob", "carol")[: rng.randint(1, 3)]
    for name in clients:
        sim.add(name, minimal.CounterClient, additions=rng.randint(1, longest))
    if rng.random() < 0.3:  # Frequent enough for some crashes to interrupt a sync.
        sim.inject_random_faults(Nemesis(("crash",), every=0.02, duration=0.002), 0.5)
    elif rng.random() < 0.7:
        sim.inject_random_faults(NEMESIS, until=1.0)
    else:
        sim.at(rng.uniform(0.0, 0.05)).cut(*rng.sample(("counter", clients[0]), 2))
        sim.at(log_uniform(rng, 0.1, 20.0)).heal()
    sim.at(log_uniform(rng, 0.05, 100.0)).replay_messages(5)
    return sim


#: The sweeps that ``lessons sweep foundations/simulation`` runs.
SWEEPS = {
    "counter": Sweep(
        trial,
        until=30.0,
        final_checks=AllAcknowledged,
        operations=("additions",),
        aimed=True,
    ),
    "minimal": Sweep(
        minimal_trial, 120.0, AllAcknowledged, aimed=True, asynchronous=True
    ),
    "minimal_inputs": input_sweep(*random_inputs.CHECKS),
}
LISTING_SWEEPS = {"minimal": 160, "minimal_inputs": 100}
